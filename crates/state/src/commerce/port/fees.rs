//! Reserves the porting fees of the numbers that are on their way.

use super::{PortDirection, PortOrder, PortState};
use crate::billing::money::Money;
use crate::commerce::{Commerce, legacy};
use crate::config::Common;
use crate::ids::TenantId;

impl Commerce {
    /// Reserves the fees of the port's numbers whose state passes the filter, in place of its earlier reservation.
    pub(super) fn hold_port_fees(
        &mut self,
        common: &Common,
        tenant: TenantId,
        port: &mut PortOrder,
        filter: impl Fn(PortState) -> bool,
    ) {
        let Some(config) = common.tenant(tenant) else { return };
        if legacy::predates_port_holds(common) || port.direction != PortDirection::In {
            return;
        }
        let numbers = port.numbers.iter().filter(|one| filter(one.state));
        let products: Vec<_> =
            numbers.filter_map(|one| common.number_product(&config.currency, &one.number)).collect();
        let own: Money = products.iter().map(|product| common.price(tenant, product).porting).sum();
        let wholesale: Money = products.iter().map(|product| product.wholesale().porting).sum();
        let fees = std::iter::once((tenant, own)).chain(common.reseller(tenant).map(|by| (by, wholesale)));
        for (payer, amount) in std::mem::take(&mut port.held) {
            self.add_hold(payer, amount.negated());
        }
        port.held = fees.filter(|(_, amount)| !amount.is_zero()).collect();
        port.held.iter().for_each(|(payer, amount)| self.add_hold(*payer, *amount));
    }
}
