//! The commands of the integrations, and their dispatch. Each is atomic: a refusal changes nothing.

use tandem_encoding::Record;

use crate::Counterpart;
use crate::apply::ApplyStep;
use crate::command::Command;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// A command about an integration.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum IntegrationAction {
    /// Records a counterpart's last error, or clears it with an empty text.
    #[n(1)]
    NoteError(#[n(1)] Counterpart, #[n(2)] String),
    #[n(2)]
    Webhook(#[n(1)] crate::webhook::WebhookAction),
    #[n(3)]
    Identity(#[n(1)] crate::identity::IdentityAction),
    #[n(4)]
    Stream(#[n(1)] crate::streams::StreamAction),
    #[n(6)]
    Speech(#[n(1)] crate::speech::SpeechAction),
    #[n(7)]
    Crm(#[n(1)] crate::crm::CrmAction),
    #[n(8)]
    Chat(#[n(1)] crate::messaging::chat::ChatAction),
    #[n(9)]
    Sms(#[n(1)] crate::sms::SmsAction),
    #[n(10)]
    Push(#[n(1)] Box<crate::push::PushAction>),
    /// Publishes a quality report from one of the tenant's phones.
    #[n(14)]
    QualityReport(#[n(1)] crate::ids::TenantId, #[n(2)] Box<crate::phones::PhoneReport>),
    #[n(15)]
    LineTest(#[n(1)] Box<crate::line_test::LineTestAction>),
    /// A command about the object store with this name.
    #[n(12)]
    ObjectStore(#[n(1)] String, #[n(2)] crate::object_store::ObjectStoreAction),
    /// Marks the position at which a quorum was forced.
    #[n(16, since = 5)]
    NoteRecovery,
    /// Reports that a voicemail message or a fax for this tenant was not taken, for lack of room.
    #[n(25, since = 5)]
    NoteFullMailbox(#[n(1)] crate::ids::TenantId),
    /// Counts a mailbox's PIN that a caller has entered.
    #[n(100, since = 5)]
    TryMailboxPin(#[n(1)] Box<crate::messaging::PinAttempt>),
    /// Reports on a task of the outbox.
    #[n(68, since = 5)]
    Task(#[n(1)] Box<crate::outbox::TaskReport>),
    #[n(69, since = 5)]
    Skipped(#[n(1)] crate::outbox::SkippedAction),
    #[n(330, since = 5)]
    Certificate(#[n(1)] Box<crate::certificates::CertificateAction>),
    #[n(331, since = 6)]
    Bundle(#[n(1)] Box<crate::bundles::BundleCommand>),
    /// A command about a test of the trunk with this name.
    #[n(332, since = 7)]
    TrunkTest(#[n(1)] String, #[n(2)] Box<crate::trunks::test_runs::TestAction>),
    #[n(333, since = 7)]
    Warrant(#[n(1)] Box<crate::warrants::WarrantAction>),
    /// Begins one occurrence of a scheduled call with a timetable.
    #[n(334, since = 7)]
    Repeat(#[n(1)] crate::calls::repeats::Occurrence),
}

impl From<IntegrationAction> for Command {
    fn from(action: IntegrationAction) -> Command {
        Command::Integration(Box::new(action))
    }
}

impl State {
    pub(crate) fn integration_action(
        &mut self,
        step: &mut ApplyStep<'_>,
        action: &IntegrationAction,
    ) -> Outcome {
        self.atomically(step, |state, step| integrate(state, step, action))
    }
}

fn integrate(state: &mut State, step: &mut ApplyStep<'_>, action: &IntegrationAction) -> Outcome {
    match action {
        IntegrationAction::Webhook(action) => {
            state.webhooks.webhook_action(&state.common, &mut state.cursors, step, action)
        }
        IntegrationAction::Identity(action) => state.identity_action(step, action),
        IntegrationAction::Stream(action) => state.stream_action(step, action),
        IntegrationAction::Crm(action) => state.crm_action(action),
        IntegrationAction::Speech(action) => {
            state.speech.speech_action(&state.common, &mut state.commerce, &mut state.outbox, step, action)
        }
        IntegrationAction::Push(action) => {
            state.push.push_action(&state.common, &mut state.registrations, step, action)
        }
        IntegrationAction::Chat(action) => state.chat_action(step, action),
        IntegrationAction::Sms(action) => state.sms_action(step, action),
        IntegrationAction::QualityReport(tenant, report) => state.publish_phone_report(step, *tenant, report),
        IntegrationAction::LineTest(action) => state.line_tests.line_test_action(&state.common, step, action),
        IntegrationAction::ObjectStore(store, action) => {
            state.object_stores.object_store_action(&state.common, step, store, action)
        }
        IntegrationAction::Task(report) => {
            crate::outbox::apply_report(state, step, report);
            Ok(Reply::Done)
        }
        IntegrationAction::Skipped(action) => {
            state.outbox.skipped_action(&state.common, &state.commerce, step, action)
        }
        IntegrationAction::TryMailboxPin(attempt) => {
            crate::messaging::mailbox::pin::try_pin(&mut state.common, step, attempt)
        }
        IntegrationAction::Certificate(action) => crate::certificates::apply(state, step, action),
        IntegrationAction::Bundle(command) => crate::bundles::apply(state, step, command),
        IntegrationAction::TrunkTest(trunk, action) => state.trunk_test_action(step, trunk, action),
        IntegrationAction::Warrant(action) => state.warrants.warrant_action(&state.common, step, action),
        IntegrationAction::Repeat(occurrence) => {
            occurrence.begin(&mut state.common, step);
            Ok(Reply::Done)
        }
        IntegrationAction::NoteRecovery => {
            state.archive.note_recovery(step.position);
            Ok(Reply::Done)
        }
        IntegrationAction::NoteFullMailbox(tenant) => {
            crate::shares::note_full_mailbox(state, step, *tenant);
            Ok(Reply::Done)
        }
        IntegrationAction::NoteError(counterpart, error) => {
            state.counterparts.note_error(&state.common, counterpart, error, step.now);
            Ok(Reply::Done)
        }
    }
}
