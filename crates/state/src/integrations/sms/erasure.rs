//! Drops the SMS of an erased person that are still under way.

use super::Stage;
use super::progress::fail_sms;
use crate::apply::ApplyStep;
use crate::ids::TenantId;
use crate::tables::State;

impl State {
    /// A message that no gateway has seen is refunded. Later receipts of the others are ignored.
    pub(crate) fn drop_sms_of(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        is_own: &dyn Fn(&str) -> bool,
    ) {
        for (id, sms) in &self.sms.outbound.clone() {
            if sms.tenant != tenant || !(is_own(&sms.remote) || is_own(&sms.extension)) {
                continue;
            }
            match sms.stage {
                Stage::Queued => fail_sms(self, step, *id, sms, "the message was erased"),
                Stage::Sending | Stage::Sent | Stage::Unknown => self.sms.take(*id),
            }
        }
    }
}
