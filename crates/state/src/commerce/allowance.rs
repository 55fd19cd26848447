//! A tenant's daily limits on the provider's mail relays and speech services.

use tandem_encoding::Record;

use super::{Commerce, legacy};
use crate::bounds::DAY_MS;
use crate::config::Common;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

const MAILS_PER_DAY: u32 = 10_000;
const PROBATION_MAILS_PER_DAY: u32 = 200;
const PROBATION_SPEECH_PER_DAY: u32 = 100;

/// A service of which a tenant has a daily amount.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Allowance {
    /// Voicemail, faxes and invitations by e-mail. The provider's own mail and emergency notifications do not count.
    #[n(1)]
    Mails,
    /// Texts that are spoken, and files that are transcribed.
    #[n(2)]
    Speech,
}

/// A tenant's use in one UTC day.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct DailyUse {
    /// Days since the Unix epoch.
    #[n(1)]
    day: u64,
    #[n(2)]
    mails: u32,
    #[n(3)]
    speech: u32,
}

impl Allowance {
    /// The key in a tenant's `limits`.
    pub fn name(self) -> &'static str {
        match self {
            Allowance::Mails => "mails_per_day",
            Allowance::Speech => "speech_per_day",
        }
    }

    /// The tenant's limit. If it is `None`, nothing is counted.
    pub fn limit(self, state: &State, tenant: TenantId) -> Option<u32> {
        self.limit_of(&state.common, &state.commerce, tenant)
    }

    fn limit_of(self, common: &Common, commerce: &Commerce, tenant: TenantId) -> Option<u32> {
        let limits = common.tenant(tenant).filter(|_| !legacy::predates_allowances(common))?.limits;
        match (self, commerce.customers.get(&tenant).is_some_and(|customer| customer.probation.is_some())) {
            (Allowance::Mails, true) => limits.mails_per_day.or(Some(PROBATION_MAILS_PER_DAY)),
            (Allowance::Mails, false) => limits.mails_per_day.or(Some(MAILS_PER_DAY)),
            (Allowance::Speech, true) => limits.speech_per_day.or(Some(PROBATION_SPEECH_PER_DAY)),
            (Allowance::Speech, false) => limits.speech_per_day,
        }
    }

    /// Counts one use, or refuses it at the limit.
    pub(crate) fn take(
        self,
        common: &Common,
        commerce: &mut Commerce,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        let Some(limit) = self.limit_of(common, commerce, tenant) else { return Ok(()) };
        let day = common.time.0 / DAY_MS;
        let today = commerce
            .customers
            .get(&tenant)
            .and_then(|customer| customer.daily_use)
            .filter(|known| known.day == day);
        let mut today = today.unwrap_or(DailyUse { day, ..DailyUse::default() });
        let used = match self {
            Allowance::Mails => &mut today.mails,
            Allowance::Speech => &mut today.speech,
        };
        if *used >= limit {
            return Err(Refusal::LimitReached { name: self.name().to_owned(), limit });
        }
        *used += 1;
        commerce.customers.entry(tenant).or_default().daily_use = Some(today);
        Ok(())
    }
}
