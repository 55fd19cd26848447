//! The outbox: every task that a job on the leader must do at another system, and the items that ordered deliveries
//! have skipped (decision 0086).
//!
//! `apply` queues a [`Task`] in the same log entry as the record that needs it, and a job answers with a [`TaskReport`].
//! Versions before 5 have a table and a command for each kind of task, which `outbox/legacy.rs` translates.

mod invitations;
pub mod legacy;
mod report;
pub(crate) mod skipped;
#[cfg(test)]
mod tests;

use tandem_encoding::Record;

use crate::Counterpart;
use crate::bounds::{ACTION_MAX, truncate};
use crate::commerce::Work;
use crate::config::{Common, Kind, Mail};
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::privacy::Person;
use crate::shares::Share;
use crate::speech::{AudioKey, withdrawn_transcripts};
use crate::tables::{Counts, OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use invitations::Mailing;
pub(crate) use invitations::queue_invitation;
pub(crate) use report::apply_report;
pub use report::{TaskReport, TaskResult};
pub use skipped::{Skipped, SkippedAction, SkippedItem};

subject_tables! {
    /// The tasks at other systems.
    pub struct Outbox {
        stored {
            /// Sorted by kind, so that each job reads only its own. A task at a supplier can outlive its tenant.
            95 tasks: OrdMap<Task, TaskStatus> =>
                Owner::Provider,
                Bound::Rule("transcripts and notices have shares, and any other task belongs to one record"),
                Travel::Stays("pending work finishes where it is");
            /// The items that webhooks, CRMs and CDR feeds have refused, by ID.
            96 skipped: OrdMap<u64, Skipped> =>
                Owner::Row(|one| Some(one.receiver.tenant)),
                Bound::Share(Share::SkippedDeliveries),
                Travel::Stays("deliveries refer to this cluster's events and CDR numbers");
        }
        derived {
            /// The IDs of each receiver's skipped items.
            by_receiver: OrdMap<(Counterpart, u64), ()>,
            per_tenant: OrdMap<(TenantId, Share), u32>,
            totals: OrdMap<Share, u32>,
        }
        head {
            /// The last ID of a skipped item.
            last_skipped_id: u64,
        }
    }
}

/// A task for a job. It stays in the outbox until it is finished, so the next leader continues it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Task {
    /// An action at a supplier, gateway or redirect service, or a notice about one.
    #[n(1)]
    Commerce(#[n(1)] Work),
    /// Sends the e-mail with a voicemail message, a fax or an invoice. The text is [`Mail::message`].
    #[n(2)]
    Mail(#[n(1)] TenantId, #[n(2)] String),
    #[n(3)]
    Transcript(#[n(1)] AudioKey),
    /// Offers the skipped item with this ID to its receiver once more.
    #[n(4)]
    Redelivery(#[n(1)] TenantId, #[n(2)] u64),
    /// Sends the e-mail with the link whose token has this ID.
    #[n(195, since = 5)]
    Invitation(#[n(1)] TenantId, #[n(2)] String),
    /// Sends the e-mails and the text about a call, if it was missed.
    #[n(196, since = 7)]
    MissedCall(#[n(1)] TenantId, #[n(2)] CallId),
}

impl Task {
    /// `None` for the provider's own tasks.
    pub fn tenant(&self) -> Option<TenantId> {
        let tenant = match self {
            Task::Commerce(work) => work.tenant()?,
            Task::Mail(tenant, _)
            | Task::Redelivery(tenant, _)
            | Task::Invitation(tenant, _)
            | Task::MissedCall(tenant, _) => *tenant,
            Task::Transcript(audio) => audio.tenant,
        };
        (tenant != TenantId::PROVIDER).then_some(tenant)
    }

    /// Whether the task waits for its tenant's activation. Money that is on its way is followed all the same.
    pub fn is_held(&self, common: &Common) -> bool {
        let tenant = match self {
            Task::Commerce(Work::Payment(..)) => None,
            Task::Commerce(Work::Redirect(mac)) => {
                common.index().claims.get(&(Kind::Device, mac.clone())).map(|(tenant, _)| *tenant)
            }
            _ => self.tenant(),
        };
        tenant.is_some_and(|tenant| common.is_staged(tenant))
    }

    /// The share that the task counts towards. Any other task is never refused: it belongs to one record, such as an
    /// order or a voicemail message, and those have limits of their own.
    fn share(&self) -> Option<(TenantId, Share)> {
        match self {
            Task::Commerce(Work::Mail(_, tenant, _)) | Task::MissedCall(tenant, _) => {
                Some((*tenant, Share::PendingNotices))
            }
            Task::Transcript(audio) => Some((audio.tenant, Share::PendingTranscripts)),
            Task::Commerce(_) | Task::Mail(..) | Task::Redelivery(..) | Task::Invitation(..) => None,
        }
    }
}

/// The progress of a task.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct TaskStatus {
    #[n(1)]
    pub since: ClusterTime,
    /// Changes whenever commerce queues the task again, so that a job cannot finish it on the basis of an older request.
    #[n(2)]
    pub version: u64,
    /// The last failure, or empty.
    #[n(3)]
    pub error: String,
    /// The address of a [`Task::Mail`].
    #[n(4, since = 5)]
    pub recipient: String,
    /// Whether a user has asked for a [`Task::Transcript`]. Otherwise the tenant's settings did.
    #[n(5, since = 5)]
    pub is_requested: bool,
}

impl Subject for Outbox {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        for audio in withdrawn_transcripts(common, self, change) {
            self.remove(&Task::Transcript(audio));
        }
        if change.removes(Kind::VoicemailMessage) {
            self.remove_mails_with(change.owner, change.key);
        }
        if change.removes(Kind::Mail) {
            self.remove(&Task::Mail(change.owner, change.key.to_owned()));
        }
        if change.removes(Kind::Tenant) {
            self.remove_mails_of(common, change.owner);
        }
        self.withdraw_invitations(change);
        self.forget_skipped_of(change);
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, person: &Person) {
        self.erase_skipped_errors(person);
    }

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.tasks.shift_times(by_ms);
    }
}

impl Outbox {
    /// The tasks of commerce.
    pub fn work(&self) -> impl Iterator<Item = (&Work, &TaskStatus)> {
        self.tasks.iter().map_while(|(task, status)| match task {
            Task::Commerce(work) => Some((work, status)),
            _ => None,
        })
    }

    pub fn work_status(&self, work: &Work) -> Option<&TaskStatus> {
        self.tasks.get(&Task::Commerce(work.clone()))
    }

    pub fn has_work(&self, work: &Work) -> bool {
        self.work_status(work).is_some()
    }

    /// The last failure of a task, if it is still in the outbox.
    pub fn work_error(&self, work: &Work) -> Option<&str> {
        self.work_status(work).map(|status| status.error.as_str()).filter(|error| !error.is_empty())
    }

    /// The tasks that are a [`Task::MissedCall`].
    pub fn missed_calls(&self) -> impl Iterator<Item = &Task> {
        let rows = self.tasks.range(Task::MissedCall(TenantId::PROVIDER, CallId(0))..);
        rows.map(|(task, _)| task).take_while(|task| matches!(task, Task::MissedCall(..)))
    }

    /// The tenant and the message of each [`Task::Mail`].
    pub fn mails(&self) -> impl Iterator<Item = (TenantId, &str)> {
        self.mails_from(TenantId::PROVIDER)
    }

    fn mails_from(&self, first: TenantId) -> impl Iterator<Item = (TenantId, &str)> {
        self.tasks.range(Task::Mail(first, String::new())..).map_while(|(task, _)| match task {
            Task::Mail(tenant, message) => Some((*tenant, message.as_str())),
            _ => None,
        })
    }

    /// The audio that waits for its transcript.
    pub fn transcripts(&self) -> impl Iterator<Item = (&AudioKey, &TaskStatus)> {
        self.transcripts_from(TenantId::PROVIDER)
    }

    pub(crate) fn transcripts_of(&self, tenant: TenantId) -> impl Iterator<Item = (&AudioKey, &TaskStatus)> {
        self.transcripts_from(tenant).take_while(move |(audio, _)| audio.tenant == tenant)
    }

    fn transcripts_from(&self, first: TenantId) -> impl Iterator<Item = (&AudioKey, &TaskStatus)> {
        self.tasks.range(Task::Transcript(AudioKey::first(first))..).map_while(|(task, status)| match task {
            Task::Transcript(audio) => Some((audio, status)),
            _ => None,
        })
    }

    pub fn transcript_status(&self, audio: &AudioKey) -> Option<&TaskStatus> {
        self.tasks.get(&Task::Transcript(audio.clone()))
    }

    /// The tasks that are a [`Task::Redelivery`].
    pub fn redeliveries(&self) -> impl Iterator<Item = &Task> {
        let rows = self.tasks.range(Task::Redelivery(TenantId::PROVIDER, 0)..).map(|(task, _)| task);
        rows.take_while(|task| matches!(task, Task::Redelivery(..)))
    }

    /// How much of one of the outbox's shares a tenant uses.
    pub(crate) fn used_by(&self, tenant: TenantId, share: Share) -> usize {
        self.per_tenant.count(&(tenant, share)) as usize
    }

    pub(crate) fn total(&self, share: Share) -> usize {
        self.totals.count(&share) as usize
    }

    /// Adds a task, or replaces its status.
    pub(crate) fn insert(&mut self, task: Task, status: TaskStatus) {
        let share = task.share();
        if self.tasks.insert(task, status).is_none()
            && let Some(share) = share
        {
            self.count_in(share);
        }
    }

    /// Returns whether the task was in the outbox.
    pub(crate) fn remove(&mut self, task: &Task) -> bool {
        let was_queued = self.tasks.remove(task).is_some();
        if let Some(share) = task.share().filter(|_| was_queued) {
            self.count_out(share);
        }
        was_queued
    }

    pub(crate) fn remove_work(&mut self, work: Work) {
        self.remove(&Task::Commerce(work));
    }

    pub(crate) fn note_error(&mut self, task: &Task, error: &str) {
        if let Some(status) = self.tasks.get_mut(task) {
            truncate(error, 2 * ACTION_MAX).clone_into(&mut status.error);
        }
    }

    fn insert_mail(&mut self, tenant: TenantId, Mail { message, to }: Mail, since: ClusterTime) {
        self.insert(
            Task::Mail(tenant, message),
            TaskStatus { since, recipient: to, ..TaskStatus::default() },
        );
    }

    /// Removes the mails that carry this voicemail message.
    fn remove_mails_with(&mut self, tenant: TenantId, id: &str) {
        let following = self.tasks.range(Task::Mail(tenant, id.to_owned())..).map(|(task, _)| task);
        let is_own = |task: &&Task| matches!(task, Task::Mail(of, key) if *of == tenant && Mail::voicemail_in(key) == id);
        let tasks: Vec<Task> = following.take_while(is_own).cloned().collect();
        for task in &tasks {
            self.remove(task);
        }
    }

    /// Whether a transcript or an e-mail waits for the audio.
    pub(crate) fn needs_audio(&self, key: &AudioKey) -> bool {
        let is_own = |(task, _): (&Task, _)| matches!(task, Task::Mail(of, mail) if *of == key.tenant && Mail::voicemail_in(mail) == key.id);
        self.transcript_status(key).is_some()
            || self.tasks.range(Task::Mail(key.tenant, key.id.clone())..).next().is_some_and(is_own)
    }

    /// Removes the mails that carry a voicemail message or a fax to one of these addresses. An invoice is the tenant's,
    /// so its mail stays.
    pub(crate) fn remove_voicemail_to(&mut self, tenant: TenantId, is_meant: &dyn Fn(&str) -> bool) {
        let own = self.mails_from(tenant).take_while(|(of, _)| *of == tenant);
        let tasks: Vec<Task> = own
            .filter(|(_, message)| Mail::invoice_in(message).is_none())
            .map(|(_, message)| Task::Mail(tenant, message.to_owned()))
            .filter(|task| self.tasks.get(task).is_some_and(|status| is_meant(&status.recipient)))
            .collect();
        for task in &tasks {
            self.remove(task);
        }
    }

    fn remove_mails_of(&mut self, common: &Common, tenant: TenantId) {
        let mails = self.mails_from(tenant).take_while(|(of, _)| *of == tenant);
        let mut tasks: Vec<Task> = mails.map(|(_, message)| Task::Mail(tenant, message.to_owned())).collect();
        tasks.extend(self.missed_calls().filter(|task| task.tenant() == Some(tenant)).cloned());
        if !legacy::keeps_orphaned_notices(common) {
            let notices =
                self.work().filter(|(work, _)| matches!(work, Work::Mail(_, of, _) if *of == tenant));
            tasks.extend(notices.map(|(work, _)| Task::Commerce(work.clone())));
        }
        for task in &tasks {
            self.remove(task);
        }
    }

    fn count_in(&mut self, (tenant, share): (TenantId, Share)) {
        self.per_tenant.increment((tenant, share));
        self.totals.increment(share);
    }

    fn count_out(&mut self, (tenant, share): (TenantId, Share)) {
        self.per_tenant.decrement((tenant, share));
        self.totals.decrement(share);
    }

    pub(crate) fn rebuild_derived(&mut self) {
        (self.by_receiver, self.per_tenant, self.totals) = Default::default();
        for share in self.tasks.clone().keys().filter_map(Task::share) {
            self.count_in(share);
        }
        for (id, skipped) in &self.skipped.clone() {
            self.index_skipped(*id, &skipped.receiver);
        }
    }
}

/// Queues the e-mail with a voicemail message, a fax or an invoice.
pub(crate) fn queue_mail(state: &mut State, tenant: TenantId, mail: Mail) {
    if legacy::predates_outbox(state) {
        return legacy::queue_mail(state, tenant, mail);
    }
    state.common.take_resource::<Mail>(tenant, &mail.message);
    state.outbox.insert_mail(tenant, mail, state.common.time);
}

/// Queues a [`Mail`] that a command has put, which is how it arrives together with its voicemail message.
pub(crate) fn adopt_mail(state: &mut State, change: ResourceChange<'_>) {
    if change.kind == Kind::Mail
        && let Some(mail) = state.find::<Mail>(change.owner, change.key).cloned()
    {
        queue_mail(state, change.owner, mail);
    }
}
