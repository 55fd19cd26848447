//! Finds the issuer and the reseller in whose books an entry or an invoice is.

use tandem_state::billing::money::Money;
use tandem_state::billing::{Creditor, CreditorBalance};
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, LedgerEntry, State, TenantId};

/// The reseller in whose books a tenant is, also after the tenant's deletion.
pub fn seller_of(state: &State, tenant: TenantId) -> Option<TenantId> {
    state.reseller(tenant).or_else(|| state.billing.former_tenants().get(&tenant)?.reseller)
}

/// The tenant's reseller just before a time.
pub fn seller_before(state: &State, tenant: TenantId, time: ClusterTime) -> Option<TenantId> {
    let known = state.billing.claims_on(tenant).and_then(|claims| claims.creditor_before(time));
    known.map_or_else(|| seller_of(state, tenant), |creditor| creditor.reseller)
}

/// Whether the tenant is or was a customer of this reseller, or with `None` of the provider.
pub fn was_customer(state: &State, tenant: TenantId, seller: Option<TenantId>) -> bool {
    let claims = state.billing.claims_on(tenant);
    claims.map_or_else(|| seller_of(state, tenant) == seller, |claims| claims.has_seller(seller))
}

/// The creditor of all that precedes the start of the tenant's books.
pub fn first_creditor(state: &State, tenant: TenantId) -> Creditor {
    let known = state.billing.claims_on(tenant).and_then(|claims| claims.first_creditor());
    known.cloned().unwrap_or_else(|| {
        let settings = state.tenant(tenant).and_then(|config| config.account.as_ref()?.invoices.as_ref());
        let issuer = settings.map(|settings| settings.issuer.clone()).unwrap_or_default();
        Creditor { issuer, reseller: seller_of(state, tenant) }
    })
}

pub fn seller_of_invoice(state: &State, invoice: &Invoice) -> Option<TenantId> {
    if invoice.coverage.is_some() { invoice.reseller } else { first_creditor(state, invoice.tenant).reseller }
}

pub(crate) fn creditor_of_invoice(state: &State, invoice: &Invoice) -> Creditor {
    Creditor { issuer: invoice.issuer.clone(), reseller: seller_of_invoice(state, invoice) }
}

pub fn creditor_of(state: &State, entry: &LedgerEntry) -> Creditor {
    match entry.booking.as_deref() {
        Some(booking) => Creditor { issuer: entry.issuer().to_owned(), reseller: booking.reseller },
        None => first_creditor(state, entry.tenant),
    }
}

/// Each creditor's share of the balance after an entry. The first is that of the entry's own creditor.
pub(super) fn shares_after(state: &State, entry: &LedgerEntry) -> Vec<CreditorBalance> {
    let others = entry.booking.as_deref().map_or(&[][..], |booking| &booking.other_balances);
    let balance = entry.balance.minus(others.iter().map(|one| one.balance).sum::<Money>());
    let own = CreditorBalance { creditor: creditor_of(state, entry), balance };
    std::iter::once(own).chain(others.iter().cloned()).collect()
}
