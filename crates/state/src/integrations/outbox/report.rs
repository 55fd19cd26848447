//! The one command by which a job reports on a task.

use tandem_encoding::Record;

use super::Task;
use super::invitations::give_up_invitation;
use crate::apply::ApplyStep;
use crate::commerce::finish_work;
use crate::speech::Transcript;
use crate::tables::State;

/// A job's report on a task. It has no effect if the task is gone.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct TaskReport {
    #[n(1)]
    pub task: Task,
    /// The task's version before the job began.
    #[n(2)]
    pub version: u64,
    #[n(3)]
    pub result: TaskResult,
}

/// The result of one try.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum TaskResult {
    #[n(1)]
    Done,
    /// The task stays, with this last error. The text is empty if it only waits for the other system.
    #[n(2)]
    Pending(#[n(1)] String),
    /// The task ends with this error.
    #[n(3)]
    GivenUp(#[n(1)] String),
    /// Ends a [`Task::Transcript`], with its text or its error.
    #[n(4)]
    Transcribed(#[n(1)] Transcript),
}

pub(crate) fn apply_report(state: &mut State, step: &mut ApplyStep<'_>, report: &TaskReport) {
    let TaskReport { task, version, result } = report;
    match (task, result) {
        (_, TaskResult::Pending(error)) => state.outbox.note_error(task, error),
        (Task::Commerce(work), _) => finish_work(state, work, *version),
        (Task::Transcript(audio), TaskResult::Transcribed(transcript)) => {
            state.speech.finish_transcript(&state.common, &mut state.outbox, step, audio, transcript);
        }
        (Task::Transcript(_), _) => {}
        (Task::Invitation(owner, id), TaskResult::GivenUp(_)) => give_up_invitation(state, *owner, id),
        (Task::Mail(..) | Task::Invitation(..) | Task::MissedCall(..), _) => _ = state.outbox.remove(task),
        (Task::Redelivery(_, id), TaskResult::GivenUp(error)) => state.outbox.note_refusal(*id, error),
        (Task::Redelivery(_, id), _) => state.outbox.remove_skipped(*id),
    }
}
