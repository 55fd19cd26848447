use super::*;
use crate::archive::{ArchivePayload, Stream};
use crate::privacy::PrivacyAction;
use crate::queues::QueueAction;
use crate::queues::log::{OPEN_MS, QueueRecord, QueueResult};

/// Agent 101 has answered call 11 after 3 s. Returns the ID of the stay.
fn talking() -> (Run, u64) {
    let mut run = Run::of(queue(&["101"]));
    run.0.common.apply_version = 6;
    run.0.common.put_resource(ACME, Queue { outcomes: Some(vec!["sale".into()]), ..queue(&["101"]) });
    run.at(2_000, caller(11));
    run.at(5_000, answered(11, "101", 5_000));
    let id = run.0.calls.active()[&CallId(11)].queued.as_ref().unwrap().position;
    (run, id)
}

fn outcome(id: u64, outcome: &str, note: &str) -> Command {
    QueueAction::SetOutcome { id, outcome: outcome.into(), note: note.into() }.of(ACME)
}

impl Run {
    fn archived_by(&mut self, now: u64, command: Command) -> Result<Vec<QueueRecord>, Refusal> {
        self.1 += 1;
        let mut applied = run_at(&mut self.0, now, propose(1, self.1, command));
        let records = applied.archive.into_iter().filter_map(|one| match one.record.payload {
            ArchivePayload::Queue(record) => Some(*record),
            _ => None,
        });
        applied.outcomes.remove(0).map(|_| records.collect())
    }
}

#[test]
fn a_call_takes_an_outcome_until_it_is_archived() {
    let (mut run, id) = talking();
    assert!(run.archived_by(6_000, outcome(id, "other", "")).is_err());
    run.at(6_000, outcome(id, "sale", "A router"));
    run.at(9_000, end_call(11, CallChange::default()));
    run.at(9_500, QueueAction::Score(CallId(11), 4).of(ACME));
    assert_eq!(run.archived_by(8_999 + OPEN_MS, Command::Tick), Ok(Vec::new()));
    let record = run.archived_by(9_000 + OPEN_MS, Command::Tick).unwrap().remove(0);
    let call = record.call().unwrap();
    assert_eq!([&record.agent, &call.caller, &call.outcome, &call.note], ["101", "+441", "sale", "A router"]);
    assert_eq!(
        (call.result, call.waited_ms, call.talked_ms, call.score),
        (QueueResult::InTime, 3_000, 4_000, Some(4))
    );
    assert!(run.archived_by(9_001 + OPEN_MS, outcome(id, "sale", "")).is_err());
    assert!(run.0.queues.open().is_empty());
}

#[test]
fn an_erasure_reaches_an_open_call() {
    let (mut run, id) = talking();
    run.at(9_000, end_call(11, CallChange::default()));
    run.at(9_100, outcome(id, "sale", "Lives next door"));
    run.at(9_200, PrivacyAction::Erase(ACME, "101".into()).into());
    let record = run.archived_by(9_000 + OPEN_MS, Command::Tick).unwrap().remove(0);
    let call = record.call().unwrap();
    assert_eq!([&record.agent, &call.note, &call.outcome], ["", "", "sale"]);
}

#[test]
fn version_5_logs_nothing() {
    let mut run = Run::of(queue(&["101"]));
    run.0.common.apply_version = 5;
    let logout =
        Command::SetAgentStatus { tenant: ACME, number: "101".into(), absence: Some(Absence::LoggedOut) };
    for command in [caller(11), unanswered(11, 1), end_call(11, CallChange::default()), logout, Command::Tick]
    {
        run.at(2_000, command);
    }
    assert_eq!((run.0.archive.count(Stream::Queues), run.0.queues.open().len()), (0, 0));
}
