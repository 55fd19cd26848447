//! The commands and events of SMS.

use tandem_encoding::Record;

use super::expiry::expire_sms;
use super::inbound::receive_sms;
use super::progress::{report_sms, take_receipt};
use super::{InboundSms, Progress, Receipt};
use crate::IntegrationAction;
use crate::apply::ApplyStep;
use crate::command::Command;
use crate::ids::TenantId;
use crate::messaging::chat::{DeliveryState, MessageId, SmsDetails};
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// A command about SMS.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum SmsAction {
    /// Charges and queues a program's message. The reply is [`Reply::SmsQueued`].
    #[n(1)]
    Send(#[n(1)] NewSms),
    /// Records the progress of a message under the claim with this token.
    #[n(2)]
    Report {
        #[n(1)]
        id: MessageId,
        #[n(2)]
        claim: u64,
        #[n(3)]
        progress: Progress,
    },
    #[n(3)]
    Receipt(#[n(1)] Receipt),
    /// Stores an inbound message or part. `NoSuch` and `Invalid` refuse it for good.
    #[n(4)]
    Receive(#[n(1)] InboundSms),
    /// Ends the waits that are over.
    #[n(5)]
    Expire,
    /// Like `Send`, for the caller of a missed call. It does nothing if that caller has got such a text within a day.
    #[n(6, since = 7)]
    TextCaller(#[n(1)] NewSms),
}

/// A message that a program sends.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewSms {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub did: String,
    /// In E.164 form.
    #[n(3)]
    pub remote: String,
    #[n(4)]
    pub text: String,
    /// The author, who must be listed on the DID. It is empty for a program.
    #[n(5)]
    pub extension: String,
}

impl From<SmsAction> for Command {
    fn from(action: SmsAction) -> Command {
        IntegrationAction::Sms(action).into()
    }
}

/// An SMS has arrived, or has a new state.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SmsEvent {
    #[n(1)]
    pub id: MessageId,
    #[n(2)]
    pub did: String,
    #[n(3)]
    pub remote: String,
    /// Only an inbound message has its text here.
    #[n(4)]
    pub text: String,
    #[n(5)]
    pub details: SmsDetails,
}

impl SmsEvent {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self.details.state {
            DeliveryState::Queued => "sms.queued",
            DeliveryState::Sent => "sms.sent",
            DeliveryState::Delivered => "sms.delivered",
            DeliveryState::Failed => "sms.failed",
            DeliveryState::Unknown => "sms.unknown",
            DeliveryState::Received => "sms.received",
        }
    }
}

impl State {
    pub(crate) fn sms_action(&mut self, step: &mut ApplyStep<'_>, action: &SmsAction) -> Outcome {
        match action {
            SmsAction::TextCaller(sms) => return super::missed_call::text_caller(self, step, sms),
            SmsAction::Send(NewSms { tenant, did, remote, text, extension }) => {
                return self.send_sms(step, *tenant, extension, did, remote, text).map(Reply::SmsQueued);
            }
            SmsAction::Report { id, claim, progress } => report_sms(self, step, *id, *claim, progress)?,
            SmsAction::Receipt(receipt) => take_receipt(self, step, receipt),
            SmsAction::Receive(inbound) => receive_sms(self, step, inbound)?,
            SmsAction::Expire => expire_sms(self, step),
        }
        Ok(Reply::Done)
    }
}
