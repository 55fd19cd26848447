//! A termination on a date. Its charge is agreed when notice is given, and booked when the service ends.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::{Billing, ChargeKind, Day, EntryKind, NewEntry};
use crate::bounds::{ACTION_MAX, check_len, check_non_blank_len, invalid};
use crate::commerce::customer::set_standing;
use crate::commerce::{CommerceEvent, Standing, Topic};
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// Far above any real charge, and far below an overflow.
const CHARGE_MAX: Money = Money(1_000_000_000_000_000);

/// The party that has given notice: the `customer`, its `reseller` or the `provider`. Only that party or a later one in
/// this list can change or withdraw it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum NoticeGiver {
    #[n(1)]
    Customer,
    #[n(2)]
    Reseller,
    #[n(3)]
    Provider,
}

/// The termination that a tenant or its staff have asked for.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Notice {
    #[n(1)]
    pub by: NoticeGiver,
    /// The day from which the notice period counts. `apply` sets it.
    #[n(2)]
    pub given: Day,
    #[n(3)]
    pub last_day: Day,
    /// A price, to which the invoice may add tax.
    #[n(4)]
    pub charge: Money,
    /// The charge's line on the invoice.
    #[n(5)]
    pub text: String,
    #[n(6)]
    pub reason: String,
}

fn refuse<T>(why: Reason) -> Result<T, Refusal> {
    Err(Refusal::Conflict(why))
}

impl Billing {
    pub fn notice(&self, tenant: TenantId) -> Option<&Notice> {
        self.accounts.get(&tenant)?.contracts.notice.as_ref()
    }

    fn replace_notice(&mut self, tenant: TenantId, notice: Option<Notice>) -> Option<Notice> {
        let contracts = &mut self.accounts.get_mut(&tenant)?.contracts;
        contracts.is_extended = false;
        std::mem::replace(&mut contracts.notice, notice)
    }

    fn check_giver(&self, tenant: TenantId, by: NoticeGiver) -> Result<(), Refusal> {
        match self.notice(tenant) {
            Some(earlier) if earlier.by > by => refuse(reason!(
                NotAllowed as ask_provider,
                "your provider has set the end of the service; ask it"
            )),
            _ => Ok(()),
        }
    }

    /// Books the agreed charge of a tenant that is being terminated.
    pub(crate) fn settle_notice(&mut self, common: &Common, step: &mut ApplyStep<'_>, tenant: TenantId) {
        if self.notice(tenant).is_some()
            && let Some(Notice { charge, text, .. }) = self.replace_notice(tenant, None)
        {
            let entry = NewEntry::of(EntryKind::Charge, charge.negated(), text);
            self.book_charge(common, step, tenant, entry, ChargeKind::OneTime, None);
        }
    }
}

impl Notice {
    /// Staff can choose any day and any charge. A customer must keep the notice period, and accept the quote.
    fn check(
        &self,
        State { common, billing, commerce, .. }: &State,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        billing.account_of(common, tenant)?;
        billing.check_giver(tenant, self.by)?;
        check_len("reason", &self.reason, ACTION_MAX)?;
        check_non_blank_len("text", &self.text, ACTION_MAX)?;
        if commerce.customer(tenant).standing() == Standing::Terminated {
            return refuse(reason!(WrongState, "the tenant is terminated already"));
        }
        let (today, currency) = (billing.today(common, tenant), billing.account_currency(common, tenant));
        if self.last_day < today {
            return Err(invalid("last_day", reason!(OutOfRange, "must not be before today, {today}")));
        }
        if !(Money(0)..=CHARGE_MAX).contains(&self.charge) || self.charge != self.charge.rounded(currency) {
            return Err(invalid(
                "charge",
                reason!(OutOfRange, "must be a payable amount, and not below zero"),
            ));
        }
        let quote = billing.termination_quote(common, tenant, Some(self.last_day));
        match quote.earliest_day {
            _ if self.by > NoticeGiver::Customer => Ok(()),
            None => refuse(reason!(NotAllowed as ask_provider, "ask your provider to end the service")),
            Some(day) if self.last_day < day => Err(invalid(
                "last_day",
                reason!(OutOfRange, "must not be before the notice period ends, on {day}"),
            )),
            Some(_) if self.charge != quote.charge => {
                let charge = quote.charge.in_currency(currency);
                Err(invalid("charge", reason!(Mismatch, "must be the quoted {charge} {currency}")))
            }
            Some(_) => Ok(()),
        }
    }

    pub(crate) fn give(
        &self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        self.check(state, tenant)?;
        let State { common, billing, commerce, outbox, .. } = state;
        let given = billing.notice(tenant).map_or(billing.today(common, tenant), |earlier| earlier.given);
        billing.replace_notice(tenant, Some(Notice { given, ..self.clone() }));
        commerce.queue_mail(common, outbox, step, tenant, Topic::Notice);
        step.commerce_event(tenant, CommerceEvent::Notice(true));
        Ok(())
    }

    pub(crate) fn withdraw(
        state: &mut State,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        by: NoticeGiver,
    ) -> Result<(), Refusal> {
        state.billing.check_giver(tenant, by)?;
        if state.billing.replace_notice(tenant, None).is_none() {
            return refuse(reason!(WrongState, "no notice has been given"));
        }
        step.commerce_event(tenant, CommerceEvent::Notice(false));
        Ok(())
    }

    /// Terminates a tenant whose last day has ended by `now`. Call it before the month is closed, so that no new period
    /// is charged. While a port order is in progress, the service and its fees go on, and each midnight tries again.
    pub(in crate::billing) fn end_if_due(
        state: &mut State,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        now: ClusterTime,
    ) {
        let Some(account) = state.billing.accounts.get(&tenant) else { return };
        let Some((notice, days)) = account.contracts.notice.clone().zip(account.days) else { return };
        let was_extended = account.contracts.is_extended;
        let ends = days.tenant.end_of(notice.last_day);
        if now < ends {
            return;
        }
        let hold = state.commerce.customer(tenant).hold.as_ref();
        let by_operator = notice.by == NoticeGiver::Provider || hold.is_some_and(|hold| hold.by_operator);
        let running = state.billing.running_fees(&state.common, tenant);
        let ended = state.atomically(step, |state, step| {
            set_standing(state, step, tenant, (Standing::Terminated, &notice.reason, by_operator))
        });
        match (ended, state.billing.accounts.get_mut(&tenant)) {
            (Err(_), Some(account)) => account.contracts.is_extended = true,
            _ if was_extended => {}
            _ => state.billing.backdate_ends(&state.common, tenant, running, ends),
        }
    }
}
