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
        self.atomically(step, |state, step| state.integrate(step, action))
    }

    fn integrate(&mut self, step: &mut ApplyStep<'_>, action: &IntegrationAction) -> Outcome {
        match action {
            IntegrationAction::Webhook(action) => self.webhooks.webhook_action(&self.common, step, action),
            IntegrationAction::Identity(action) => self.identity_action(step, action),
            IntegrationAction::Stream(action) => self.stream_action(step, action),
            IntegrationAction::Crm(action) => self.crm_action(action),
            IntegrationAction::Speech(action) => {
                self.speech.speech_action(&self.common, &mut self.commerce, step, action)
            }
            IntegrationAction::Push(action) => {
                self.push.push_action(&self.common, &self.nodes, &mut self.registrations, step, action)
            }
            IntegrationAction::Chat(action) => self.chat_action(step, action),
            IntegrationAction::Sms(action) => self.sms_action(step, action),
            IntegrationAction::QualityReport(tenant, report) => {
                self.publish_phone_report(step, *tenant, report)
            }
            IntegrationAction::LineTest(action) => {
                self.line_tests.line_test_action(&self.common, step, action)
            }
            IntegrationAction::ObjectStore(store, action) => {
                self.object_stores.object_store_action(&self.common, step, store, action)
            }
            IntegrationAction::NoteRecovery => {
                self.archive.recovered_at.get_or_insert(step.position);
                Ok(Reply::Done)
            }
            IntegrationAction::NoteError(counterpart, error) => {
                self.counterparts.note_error(&self.common, counterpart, error, step.now);
                Ok(Reply::Done)
            }
        }
    }
}
