//! Conversations with outside numbers, whose members and messages are those of a DID's SMS service.

use super::MessageId;
use crate::apply::ApplyStep;
use crate::bounds::invalid;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

impl State {
    pub(super) fn did_members(&self, _tenant: TenantId, _did: &str) -> Vec<String> {
        Vec::new()
    }

    /// The DIDs from which an extension can send SMS. Its phones use the first.
    pub fn chat_dids(&self, _tenant: TenantId, _extension: &str) -> Vec<String> {
        Vec::new()
    }

    pub(super) fn send_by_sms(
        &mut self,
        _step: &mut ApplyStep<'_>,
        _tenant: TenantId,
        _extension: &str,
        _did: &str,
        _remote: &str,
        _text: &str,
    ) -> Result<MessageId, Refusal> {
        Err(invalid("conversation", "has no SMS"))
    }
}
