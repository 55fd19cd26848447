//! The coming prices of a tenant's plans and calls, their notice by e-mail, and the tenants that a new price concerns.

use tandem_encoding::Record;

use super::Month;
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::month::has_fees;
use crate::billing::{Billing, Day, FeeItem, FeeKind, legacy};
use crate::commerce::{Topic, recipients};
use crate::config::{AnyResource, Common, ConfigChange, Plan, RateDeck};
use crate::ids::{ClusterTime, TenantId};
use crate::shares::Share;
use crate::tables::State;

/// A coming change of what a tenant pays for one of its plans.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PriceNotice {
    #[n(1)]
    pub plan: String,
    #[n(2)]
    pub from: Day,
    #[n(3)]
    pub monthly: Money,
    #[n(4)]
    pub per_extension: Money,
    #[n(5)]
    pub former_monthly: Money,
    #[n(6)]
    pub former_per_extension: Money,
}

/// A coming change of a tenant's call prices.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct CallPriceNotice {
    #[n(1)]
    #[calendar_date]
    pub from: ClusterTime,
    #[n(2)]
    pub percent: Money,
    /// Some of the tenant's rates keep their price.
    #[n(3)]
    pub is_partial: bool,
}

/// The tenants whose prices a new version of a plan or a rate deck changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Repricing {
    pub customers: usize,
    /// Those that get an e-mail before the first day.
    pub notified: usize,
    /// The first day for any of them. For calls, it is in UTC.
    pub from: Day,
}

/// The layers of the rate decks of a tenant's outbound calls, and then of its inbound calls.
fn decks_of(common: &Common, tenant: TenantId) -> impl Iterator<Item = Vec<&RateDeck>> {
    let terms = common.tenant(tenant).and_then(|config| config.account.as_deref());
    let names = terms.into_iter().flat_map(|terms| {
        let inbound = terms.inbound_rate_deck.as_ref().filter(|name| **name != terms.rate_deck);
        std::iter::once(&terms.rate_deck).chain(inbound)
    });
    names.filter_map(move |name| Some(common.find::<RateDeck>(TenantId::PROVIDER, name)?.layers(common)))
}

impl Billing {
    /// The changes of a tenant's plan prices after the running month.
    pub fn coming_prices(&self, common: &Common, tenant: TenantId) -> Vec<PriceNotice> {
        let plans = common.plans_of(tenant).filter(|_| !legacy::omits_price_notices(common));
        plans.flat_map(|plan| self.coming_prices_of(common, tenant, plan)).collect()
    }

    fn coming_prices_of(&self, common: &Common, tenant: TenantId, plan: &Plan) -> Vec<PriceNotice> {
        let next = self.month_of(common, tenant).plus(1).first;
        let dates = plan.prices.iter().flatten().map(|one| one.from).filter(|from| *from > next);
        let (mut notices, mut former) = (Vec::new(), self.running_prices(common, tenant, plan));
        for from in std::iter::once(next).chain(dates) {
            let (monthly, per_extension) = common.plan_price_in(tenant, plan, Month::of(from));
            let (former_monthly, former_per_extension) =
                std::mem::replace(&mut former, (monthly, per_extension));
            if former != (former_monthly, former_per_extension) {
                let plan = plan.name.clone();
                notices.push(PriceNotice {
                    plan,
                    from,
                    monthly,
                    per_extension,
                    former_monthly,
                    former_per_extension,
                });
            }
        }
        notices
    }

    /// A running fee keeps its price until the month ends, whatever the plan says by now.
    fn running_prices(&self, common: &Common, tenant: TenantId, plan: &Plan) -> (Money, Money) {
        let (monthly, each) = common.plan_price_in(tenant, plan, self.month_of(common, tenant));
        let mut subscriptions = self.accounts.get(&tenant).into_iter().flat_map(|one| &one.subscriptions);
        let running = subscriptions.find(|one| one.plan == plan.name && one.until.is_none());
        let item = FeeItem { kind: FeeKind::Extensions, name: plan.name.clone(), number: String::new() };
        let meter = self.meters.get(&(tenant, tenant, item));
        (running.map_or(monthly, |one| one.monthly), meter.map_or(each, |meter| meter.monthly))
    }
}

impl CallPriceNotice {
    /// In the order of their times.
    pub fn coming(state: &State, tenant: TenantId) -> Vec<CallPriceNotice> {
        let mut notices = Vec::new();
        let decks = decks_of(state, tenant).filter(|_| has_fees(state, &state.commerce, tenant));
        for (nth, layers) in decks.enumerate() {
            let mut is_partial = nth > 0;
            for layer in layers.into_iter().rev() {
                let coming = layer.price_changes.iter().flatten().filter(|one| one.from > state.time);
                notices.extend(coming.map(|one| CallPriceNotice {
                    from: one.from,
                    percent: one.percent,
                    is_partial,
                }));
                is_partial |= !layer.rates.is_empty() || state.rate_tables(&layer.name).next().is_some();
            }
        }
        notices.sort_by_key(|one| one.from);
        notices
    }
}

impl PriceNotice {
    /// Mails the coming prices, if the tenant has not been notified of one. A mail without room is tried the next day.
    pub(crate) fn announce(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
        let calls = CallPriceNotice::coming(state, tenant);
        let State { common, outbox, commerce, billing, .. } = state;
        let plans = billing.coming_prices(common, tenant);
        let Some(known) = billing.accounts.get(&tenant).map(|account| &account.contracts) else { return };
        if known.announced == plans && known.announced_calls == calls {
            return;
        }
        if plans.iter().any(|one| !known.announced.contains(one))
            || calls.iter().any(|one| !known.announced_calls.contains(one))
        {
            let queued = outbox.used_by(tenant, Share::PendingNotices);
            commerce.queue_mail(common, outbox, step, tenant, Topic::ComingPrices);
            if outbox.used_by(tenant, Share::PendingNotices) == queued {
                return;
            }
        }
        if let Some(account) = billing.accounts.get_mut(&tenant) {
            (account.contracts.announced, account.contracts.announced_calls) = (plans, calls);
        }
    }
}

/// A tenant, the first day of its new prices, and whether its next midnight is before that.
type Repriced = (TenantId, Day, bool);

fn repriced_by_plan(state: &State, plan: &Plan) -> Option<Vec<Repriced>> {
    let (former, billing) = (state.find::<Plan>(TenantId::PROVIDER, &plan.name)?, &state.billing);
    let repriced = |tenant: TenantId| {
        state.plans_of(tenant).find(|own| own.name == plan.name)?;
        let known = billing.coming_prices_of(state, tenant, former);
        let new =
            billing.coming_prices_of(state, tenant, plan).into_iter().find(|one| !known.contains(one))?;
        Some((tenant, new.from, new.from > billing.today(state, tenant).plus(1)))
    };
    Some(billing.accounts.keys().copied().filter_map(repriced).collect())
}

fn repriced_by_deck(state: &State, deck: &RateDeck) -> Option<Vec<Repriced>> {
    let former = state.find::<RateDeck>(TenantId::PROVIDER, &deck.name)?;
    let known = former.price_changes.as_deref().unwrap_or_default();
    let dated = deck.price_changes.iter().flatten().filter(|one| !known.contains(one)).map(|one| one.from);
    let from = dated.chain((former.markup != deck.markup).then_some(state.time)).min()?.max(state.time);
    let is_payer = |tenant: TenantId| decks_of(state, tenant).flatten().any(|layer| layer.name == deck.name);
    let payers = state.billing.accounts.iter().filter(|(tenant, _)| is_payer(**tenant));
    let repriced =
        payers.map(|(tenant, account)| (*tenant, Day::in_utc(from), from > account.day.ends.max(state.time)));
    Some(repriced.collect())
}

impl Repricing {
    /// `state` is from before the change. `None` if no tenant pays other prices.
    pub fn of(state: &State, change: &ConfigChange) -> Option<Repricing> {
        let mut all = match change {
            ConfigChange::Put { resource: AnyResource::Plan(plan), .. } => repriced_by_plan(state, plan)?,
            ConfigChange::Put { resource: AnyResource::RateDeck(deck), .. } => repriced_by_deck(state, deck)?,
            _ => return None,
        };
        all.retain(|(tenant, ..)| has_fees(state, &state.commerce, *tenant));
        let is_notified = |(tenant, _, is_in_time): &&Repriced| {
            *is_in_time
                && !legacy::omits_price_notices(state)
                && recipients::mailed_at(state, *tenant).is_some()
        };
        let from = all.iter().map(|(_, from, _)| *from).min()?;
        Some(Repricing { customers: all.len(), notified: all.iter().filter(is_notified).count(), from })
    }
}
