//! Says what a change would cost. It tries the change on a copy of the state, so it has no money rule of its own.

use tandem_callflow::reason;

use super::OrderLine;
use super::fulfil::deliver_items;
use super::funds::Funds;
use crate::apply::ApplyStep;
use crate::billing::money::Money;
use crate::billing::{ChargeKind, MoreLines};
use crate::bounds::invalid;
use crate::command::{Origin, Principal};
use crate::commerce::{PortDirection, PortState, plan_change};
use crate::config::{Extension, NumberTarget};
use crate::ids::{Incarnation, NodeId, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// A change that a tenant considers.
#[derive(Debug, Clone, Copy, Default)]
pub struct QuoteRequest<'a> {
    pub order: &'a [OrderLine],
    /// The extensions to add. Negative for those to remove.
    pub extensions: i32,
    /// The port order to submit.
    pub port: Option<u64>,
}

/// The cost of a change. All amounts include tax.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Quote {
    /// The fees of a whole month, at today's prices.
    pub monthly_before: Money,
    pub monthly_after: Money,
    /// Set-up and porting fees.
    pub one_time: Money,
    /// The change is refused with less available credit. Zero if it needs none.
    pub credit_needed: Money,
}

fn funds(state: &State, tenant: TenantId) -> Funds<'_> {
    Funds { common: &state.common, billing: &state.billing, commerce: &state.commerce, tenant }
}

impl Quote {
    /// An order that would be refused for another reason than credit gets that refusal.
    pub fn of(state: &State, tenant: TenantId, request: QuoteRequest<'_>) -> Result<Quote, Refusal> {
        state.billing.account_of(&state.common, tenant)?;
        let (mut quote, mut after) = (Quote::default(), state.clone());
        if !request.order.is_empty() {
            quote.add_order(&mut after, tenant, request.order)?;
        }
        let dids = request.port.map(|id| quote.add_port(state, tenant, id)).transpose()?.unwrap_or(0);
        let present = state.all_of::<Extension>(tenant).count();
        if usize::try_from(-i64::from(request.extensions)).is_ok_and(|removed| removed > present) {
            return Err(invalid(
                "extensions",
                reason!(OutOfRange, "removes more than the tenant's {present}"),
            ));
        }
        let more = MoreLines { extensions: request.extensions, dids };
        quote.monthly_before =
            state.billing.monthly_total(&state.common, &state.commerce, tenant, MoreLines::default());
        quote.monthly_after = quote.monthly_after.plus(after.billing.monthly_total(
            &after.common,
            &after.commerce,
            tenant,
            more,
        ));
        Ok(quote)
    }

    fn add_order(&mut self, state: &mut State, tenant: TenantId, lines: &[OrderLine]) -> Result<(), Refusal> {
        let origin = Origin { node: NodeId(0), incarnation: Incarnation(0), seq: 0, low_water: 0 };
        let (principal, position, now) = (Principal::Node(origin.node), state.position, state.time);
        let step =
            &mut ApplyStep { origin: &origin, principal: &principal, position, now, effects: Vec::new() };
        // The destination of a number does not change its price.
        let any =
            state.all_of::<Extension>(tenant).next().map(|one| NumberTarget::Extension(one.number.clone()));
        let routed = |line: &OrderLine| {
            let to = line.to.clone().or_else(|| any.clone().filter(|_| !line.number.is_empty()));
            OrderLine { to, ..line.clone() }
        };
        let lines = &Vec::from_iter(lines.iter().map(routed));
        // An order that waits for a payment needs no credit.
        let id = state.place_order(step, tenant, lines, true)?;
        let order = state.commerce.known_order(tenant, id)?;
        self.one_time = order.items.iter().map(|item| funds(state, tenant).setup(tenant, item)).sum();
        self.credit_needed = funds(state, tenant).for_order(tenant, &order);
        deliver_items(state, step, tenant, &order)?;
        if lines.iter().any(|line| !line.plan.is_empty()) {
            plan_change::start_next(state, step, tenant);
        }
        Ok(())
    }

    /// Returns how many DIDs the port order brings.
    fn add_port(&mut self, state: &State, tenant: TenantId, id: u64) -> Result<usize, Refusal> {
        let port = state.commerce.port_order(tenant, id).filter(|port| port.direction == PortDirection::In);
        let port = port.ok_or_else(|| Refusal::NoSuch(format!("port order {id}")))?;
        let (currency, funds) = (&state.known_tenant(tenant)?.currency, funds(state, tenant));
        let open = || port.numbers.iter().filter(|one| one.state <= PortState::ActionRequired);
        let fees_in = |is_counted: fn(PortState) -> bool| -> Money {
            let numbers = open().filter(|one| is_counted(one.state));
            let products = numbers.filter_map(|one| state.number_product(currency, &one.number));
            products.map(|product| state.price(tenant, product).porting).sum()
        };
        // The fees of numbers that are submitted again are reserved already.
        let unreserved = fees_in(|state| state == PortState::Draft);
        let fees = state.billing.with_added_tax(tenant, ChargeKind::OneTime, fees_in(|_| true));
        self.one_time = self.one_time.plus(fees);
        self.credit_needed = self.credit_needed.plus(funds.for_port(tenant, port, unreserved));
        self.monthly_after = open().map(|one| funds.ported_monthly(tenant, one)).sum();
        Ok(open().count())
    }
}
