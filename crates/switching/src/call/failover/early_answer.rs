//! Proposes an immediate answer behind the call's pending creation, so that both share a Raft log entry. `apply`
//! refuses the answer if it has refused the creation.

use tandem_state::{Refusal, Reply};

type Outcome = Option<Result<Reply, Refusal>>;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct EarlyAnswer(Progress);

#[derive(Debug, Clone, Default)]
enum Progress {
    #[default]
    Unproposed,
    InFlight,
    /// Its outcome has arrived before that of the creation.
    Decided(Box<Outcome>),
}

/// The call's next step for its answer.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::call) enum Next {
    Wait,
    Propose,
    Handle(Outcome),
}

impl EarlyAnswer {
    pub(in crate::call) fn note_proposed(&mut self) {
        self.0 = Progress::InFlight;
    }

    /// The creation is committed.
    pub(in crate::call) fn on_created(&mut self) -> Next {
        match std::mem::take(&mut self.0) {
            Progress::Unproposed => Next::Propose,
            Progress::Decided(outcome) => Next::after(*outcome),
            Progress::InFlight => {
                self.note_proposed();
                Next::Wait
            }
        }
    }

    /// Takes the outcome of any answer.
    pub(in crate::call) fn on_outcome(&mut self, outcome: Outcome, is_creation_pending: bool) -> Next {
        match std::mem::take(&mut self.0) {
            Progress::InFlight if is_creation_pending => {
                self.0 = Progress::Decided(Box::new(outcome));
                Next::Wait
            }
            Progress::InFlight => Next::after(outcome),
            Progress::Unproposed | Progress::Decided(_) => Next::Handle(outcome),
        }
    }
}

impl Next {
    /// Each proposal has a task of its own, so the answer can overtake the creation.
    fn after(outcome: Outcome) -> Next {
        if outcome == Some(Err(Refusal::NoCall)) { Next::Propose } else { Next::Handle(outcome) }
    }
}
