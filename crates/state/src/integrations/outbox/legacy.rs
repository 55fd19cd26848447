//! The tasks and their commands as versions before 5 encode them.
//!
//! The state holds the common table at every version. Before version 5, a snapshot has the tasks of commerce and the
//! transcripts in two tables, and each [`Task::Mail`] is the copy of a resource. Such a task has only what its old row
//! has, so a node that has loaded a snapshot agrees with one that has applied the log.

use tandem_encoding::Record;

use super::{Outbox, Task, TaskReport, TaskResult, TaskStatus};
use crate::bounds::MESSAGES_MAX;
use crate::commerce::{Action, Work};
use crate::config::{Common, ConfigChange, Kind, Mail};
use crate::ids::{ClusterTime, TenantId};
use crate::speech::{AudioKey, SpeechAction};
use crate::tables::{OrdMap, State, Table};
use crate::{Command, IntegrationAction};

crate::before_version! { 5:
    /// Each kind of task has a table and a command of its own. Invitations and skipped items have none.
    pub fn predates_outbox;
    /// A removed tenant's notices stay until the job finds that they have no recipient.
    pub(super) fn keeps_orphaned_notices;
}

const COMMON_TABLE: u64 = super::Outbox::TABLE.tasks;
/// A resource does not say when it was queued.
const UNKNOWN_TIME: ClusterTime = ClusterTime(0);

#[derive(Debug, Clone, Record)]
struct PendingTranscript {
    #[n(1)]
    since: ClusterTime,
    #[n(2)]
    is_requested: bool,
}

/// The tasks in the tables of a snapshot before version 5.
#[derive(Debug, Default)]
pub(crate) struct SeparateTasks {
    work: OrdMap<Work, TaskStatus>,
    transcripts: OrdMap<AudioKey, PendingTranscript>,
}

impl SeparateTasks {
    /// `None` if the active version stores the common table.
    pub(crate) fn of(common: &Common, outbox: &Outbox) -> Option<SeparateTasks> {
        if !predates_outbox(common) {
            return None;
        }
        let mut tables = SeparateTasks::default();
        for (work, status) in outbox.work() {
            tables.work.insert(work.clone(), status.clone());
        }
        for (audio, status) in outbox.transcripts() {
            let pending = PendingTranscript { since: status.since, is_requested: status.is_requested };
            tables.transcripts.insert(audio.clone(), pending);
        }
        Some(tables)
    }

    /// Puts these tables in the place of the common one.
    pub(crate) fn replace_in<'a>(&'a self, tables: &mut Vec<(u64, &'a dyn Table)>) {
        tables.retain(|(number, _)| *number != COMMON_TABLE);
        tables.push((29, &self.work));
        tables.push((37, &self.transcripts));
    }

    pub(crate) fn table_mut(&mut self, number: u64) -> Option<&mut dyn Table> {
        match number {
            29 => Some(&mut self.work),
            37 => Some(&mut self.transcripts),
            _ => None,
        }
    }

    pub(crate) fn move_into(self, common: &Common, outbox: &mut Outbox) {
        for (work, status) in self.work {
            outbox.insert(Task::Commerce(work), status);
        }
        for (audio, PendingTranscript { since, is_requested }) in self.transcripts {
            outbox
                .insert(Task::Transcript(audio), TaskStatus { since, is_requested, ..TaskStatus::default() });
        }
        if predates_outbox(common) {
            for ((tenant, _), mail) in common.config().mails.iter() {
                outbox.insert_mail(*tenant, Mail::clone(mail), UNKNOWN_TIME);
            }
        }
    }
}

pub(super) fn queue_mail(state: &mut State, tenant: TenantId, mail: Mail) {
    state.common.put_resource(tenant, mail.clone());
    state.outbox.insert_mail(tenant, mail, UNKNOWN_TIME);
}

/// Replaces the mail resources with their tasks, once version 5 is active.
pub(crate) fn migrate_mails(state: &mut State) {
    if !predates_outbox(state) {
        for ((tenant, _), mail) in state.config().mails.clone().iter() {
            super::queue_mail(state, *tenant, Mail::clone(mail));
        }
    }
}

/// Finishes a mail whose resource a job removes just after the migration. Returns whether the change is such a one.
pub(crate) fn finishes_mail(state: &mut State, change: &ConfigChange) -> bool {
    let ConfigChange::Remove { tenant, kind: Kind::Mail, key } = change else { return false };
    let Some((tenant, _)) = state.tenant_by_name(tenant) else { return false };
    !predates_outbox(state) && state.outbox.remove(&Task::Mail(tenant, key.clone()))
}

impl TaskReport {
    /// The command for this report that all nodes can decode at the active version. `None` if that version has nowhere
    /// to store it.
    pub fn into_command(self, common: &Common) -> Option<Command> {
        if !predates_outbox(common) {
            return Some(IntegrationAction::Task(Box::new(self)).into());
        }
        Some(match (self.task, self.result) {
            (Task::Commerce(work), TaskResult::Pending(error)) => Action::NoteError(work, error).into(),
            (Task::Commerce(work), _) => Action::Finish(work, self.version).into(),
            (Task::Transcript(audio), TaskResult::Transcribed(transcript)) => {
                IntegrationAction::Speech(SpeechAction::Finish(audio, transcript)).into()
            }
            (Task::Mail(tenant, message), TaskResult::Done | TaskResult::GivenUp(_)) => {
                let removal = ConfigChange::remove::<Mail>(common.tenant(tenant)?.name.clone(), message);
                Command::Configure { changes: vec![removal] }
            }
            _ => return None,
        })
    }
}

/// Whether the tasks of commerce have a table of their own, which has no room for a notice.
pub(crate) fn is_work_table_full(common: &Common, outbox: &Outbox) -> bool {
    predates_outbox(common) && outbox.work().nth(MESSAGES_MAX - 1).is_some()
}
