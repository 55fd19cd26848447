//! Conversations with outside numbers, whose members and messages are those of a DID's SMS service.

use super::MessageId;
use crate::apply::ApplyStep;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

impl State {
    pub(super) fn did_members(&self, tenant: TenantId, did: &str) -> Vec<String> {
        self.sms_members(tenant, did)
    }

    /// The DIDs from which an extension can send SMS. Its phones use the first.
    pub fn chat_dids(&self, tenant: TenantId, extension: &str) -> Vec<String> {
        self.sms_numbers_of(tenant, extension)
    }

    pub(super) fn send_by_sms(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        extension: &str,
        did: &str,
        remote: &str,
        text: &str,
    ) -> Result<MessageId, Refusal> {
        self.send_sms(step, tenant, extension, did, remote, text)
    }
}
