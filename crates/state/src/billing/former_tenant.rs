//! Keeps the names of deleted tenants, so that their invoices, ledger and payments stay readable.

use tandem_encoding::Record;

use super::money::Money;
use super::{Account, Billing, Claims, EntryKind, legacy};
use crate::apply::ApplyStep;
use crate::config::Common;
use crate::ids::TenantId;

const CLOSING_REASON: &str = "reverses what was booked after the tenant's deletion";

/// A deleted tenant that had an account.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct FormerTenant {
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub currency: String,
    #[n(3)]
    pub reseller: Option<TenantId>,
    #[n(4)]
    pub(super) claims: Claims,
    /// The number of its ledger entries, which a restored tenant continues.
    #[n(240)]
    entries: u64,
    #[n(241)]
    billed_legacy: Money,
    /// It was the old copy of a tenant that has moved to another cluster.
    #[n(350, since = 5)]
    has_moved: bool,
}

impl Billing {
    /// Notes a tenant that is about to be removed.
    pub(crate) fn keep_former_tenant(&mut self, common: &Common, tenant: TenantId) {
        let is_kept = !legacy::keeps_deleted_accounts(common) && self.accounts.contains_key(&tenant);
        let Some(config) = common.tenant(tenant).filter(|_| is_kept) else { return };
        let (name, currency) = (config.name.clone(), config.currency.clone());
        let (reseller, claims) =
            (common.reseller(tenant), self.claims_on(tenant).cloned().unwrap_or_default());
        let account = self.accounts.get(&tenant);
        let (entries, billed_legacy) =
            account.map(|one| (one.entries, one.books.billed_legacy)).unwrap_or_default();
        let has_moved = common.has_moved(tenant);
        let former = FormerTenant { name, currency, reseller, claims, entries, billed_legacy, has_moved };
        self.former_tenants.insert(tenant, former);
    }

    /// Whether another cluster has taken over the tenant's whole ledger and its invoices. Reports on money leave it
    /// out, so that those of all clusters add up.
    pub fn has_books_elsewhere(&self, common: &Common, tenant: TenantId) -> bool {
        match common.tenant(tenant) {
            Some(_) => common.has_moved(tenant),
            None => self.former_tenants.get(&tenant).is_some_and(|former| former.has_moved),
        }
    }

    /// Gives a deleted tenant that returns from a backup the settled account with which it has left.
    pub(crate) fn reopen_account(&mut self, tenant: TenantId) {
        let Some(former) = self.former_tenants.get(&tenant) else { return };
        let mut account = Account { entries: former.entries, ..Account::default() };
        (account.books.billed_legacy, account.books.claims) = (former.billed_legacy, former.claims.clone());
        self.accounts.entry(tenant).or_insert(account);
    }

    /// Whether a late charge or refund is booked for a payer. Version 4 keeps a deleted tenant's account, and books it
    /// there.
    pub(crate) fn takes_entries(&self, common: &Common, payer: TenantId) -> bool {
        self.accounts.contains_key(&payer)
            && (legacy::keeps_deleted_accounts(common) || common.tenant(payer).is_some())
    }

    /// Brings the accounts of tenants that version 4 has deleted back to zero. No invoice can have such a balance, and
    /// no payment can settle it.
    pub(crate) fn close_former_accounts(&mut self, common: &Common, step: &mut ApplyStep<'_>) {
        let closed = self.accounts.iter().filter(|(tenant, _)| !self.takes_entries(common, **tenant));
        let balances: Vec<_> = closed.map(|(tenant, account)| (*tenant, account.balance)).collect();
        for (tenant, balance) in balances {
            self.book(common, step, tenant, EntryKind::Adjustment, balance.negated(), CLOSING_REASON);
        }
    }

    /// A tenant's name. That of a deleted one ends with its ID, as in `acme#2`, because another can take the name.
    pub fn account_name(&self, common: &Common, tenant: TenantId) -> String {
        let former = self.former_tenants.get(&tenant);
        former.map_or_else(|| common.tenant_name(tenant), |former| format!("{}#{tenant}", former.name))
    }

    /// The currency of a tenant, also of a deleted one. Empty if it is unknown.
    pub fn account_currency<'a>(&'a self, common: &'a Common, tenant: TenantId) -> &'a str {
        let own = common.tenant(tenant).map(|config| config.currency.as_str());
        own.or_else(|| self.former_tenants.get(&tenant).map(|former| former.currency.as_str()))
            .unwrap_or_default()
    }

    /// The deleted tenant that has this [`Billing::account_name`], or else the last that had this plain name.
    pub fn former_tenant_by_name(&self, common: &Common, name: &str) -> Option<TenantId> {
        let Some((_, id)) = name.rsplit_once('#') else {
            return self.former_tenants.iter().rev().find(|(_, one)| one.name == name).map(|(id, _)| *id);
        };
        let id = TenantId(id.parse().ok()?);
        // A tenant that was deleted before version 5 has left only its invoices and its ledger.
        let is_known = self.former_tenants.contains_key(&id) || common.invoices_of(id).next().is_some();
        (is_known && self.account_name(common, id) == name).then_some(id)
    }
}
