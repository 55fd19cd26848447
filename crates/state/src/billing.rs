//! Owns the money of calls and plans: rate decks, plans, accounts, reservations, the ledger, invoices, fraud detection and CDR feeds.

pub(crate) mod account;
pub(crate) mod address;
mod audit;
pub(crate) mod backfill;
pub(crate) mod bill;
mod calendar;
pub(crate) mod carrier_cost;
pub(crate) mod cdr_feed;
pub(crate) mod charge;
mod claims;
pub(crate) mod contract;
pub mod currency;
pub(crate) mod dating;
mod day;
mod elsewhere;
mod entry;
pub(crate) mod exchange_rate;
pub(crate) mod features;
mod former_tenant;
pub(crate) mod fraud;
pub(crate) mod free_minutes;
mod inbound_cost;
pub(crate) mod invoice;
pub(crate) mod issuer;
pub(crate) mod ledger;
mod ledger_action;
pub mod legacy;
pub(crate) mod markup;
mod meter;
pub mod money;
pub(crate) mod month;
mod node_allowance;
mod opening;
pub mod origin;
mod parts;
pub(crate) mod peppol;
mod period;
pub(crate) mod plan;
pub(crate) mod rate;
pub(crate) mod rate_deck;
pub(crate) mod rate_table;
pub mod rates;
mod receivable;
mod refund_room;
mod reissue;
pub(crate) mod reservation;
mod reversal;
mod sealed;
mod source;
pub(crate) mod spend_cap;
pub(crate) mod strict_classes;
mod tax;
pub(crate) mod tax_rule;
pub(crate) mod terms;

use crate::billing::money::Money;
use crate::calls::{Call, Initiator};
use crate::config::{Common, DynResource, Kind, Plan, Product, RateTable};
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use tandem_encoding::Record;

pub use account::{
    Account, CallerCounters, ClosedMonth, Exposure, FraudBlock, FraudReason, Period, PeriodBounds,
    PlanSubscription, Spend,
};
pub use audit::{Audit, LedgerSums};
pub use backfill::{InvoiceBackfill, InvoiceBuyer};
pub use bill::{InvoiceFiles, IssuerTax, MonthBill};
pub use calendar::{BillingCalendar, ZONE_SLACK_MS};
pub use carrier_cost::{CarrierCost, CarrierRate};
pub(crate) use charge::nearest_second;
pub use charge::{Charge, PriceStep, ResellerCharge, WHOLE_TENANT};
pub use claims::{Claims, Creditor, CreditorBalance, UnpaidSince};
pub use contract::{
    AgreedPrice, BundleBalance, BundleUnit, BundleUse, CallPriceNotice, Charged, Contracts, DatedPrice,
    Destination, Discount, MinimumTerm, MinuteBundle, MonthEnd, Notice, NoticeGiver, PriceNotice,
    RecurringAmounts, RecurringByCustomer, RecurringRevenue, Repricing, Returned, Settlement, TermKind,
    TermLine, TerminationQuote,
};
pub use dating::DatedLink;
pub use day::{Day, LocalDay, LocalDays};
pub use entry::{Booking, CallUsage, Corrected, Correction, EntryKind, LedgerEntry, NewEntry};
pub use former_tenant::FormerTenant;
pub use free_minutes::PlanStart;
pub use inbound_cost::InboundUsage;
pub use issuer::NumberSeries;
pub use ledger_action::LedgerAction;
pub(crate) use meter::MoreLines;
pub use meter::{Fee, FeeItem, FeeKind, Meter, MeterKey};
pub use node_allowance::NodeAllowance;
pub use parts::{InvoicePart, ReversedLine, ReversedSubject, UsageRest};
pub use peppol::{check_peppol_id, is_retired_peppol_id};
pub use period::{BillingPeriod, Books, Coverage, Legacy};
pub(crate) use receivable::REOPENED_MS;
pub use receivable::{PaymentStatus, Receivable};
pub use refund_room::RefundRoom;
pub use reissue::{Reissue, Replacement};
pub use sealed::SealedInvoices;
pub use source::LedgerSource;
pub use tax::{
    ChargeKind, GENERAL_TAX, Surcharge, SurchargeUnit, Tax, TaxCategory, TaxSum, Treatment, levy_title,
};

subject_tables! {
    /// The replicated billing tables.
    pub struct Billing {
        stored {
            /// The accounts of the tenants that are charged for calls.
            12 accounts: OrdMap<TenantId, Account> =>
                Owner::Key(|tenant| tenant),
                Bound::Rule("a tenant has one row"),
                Travel::ArchiveAndTrash(Restore::Current);
            /// The cost of all tenants' calls together, by currency. Spend caps apply to it.
            15 provider_spend: OrdMap<String, Spend> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is the provider's");
            /// The recurring fees of the running month, other than those of the tenants' own plans.
            19 meters: OrdMap<MeterKey, Meter> =>
                Owner::Key(|tenant| (tenant, TenantId(0), FeeItem::FIRST)),
                Bound::Follows(Share::Numbers),
                Travel::Archive(Restore::Current, "the restore of a resource makes or brings its row");
            /// The unpaid invoices, by tenant and invoice number.
            20 receivables: OrdMap<(TenantId, String), Receivable> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Rule("a tenant has one row for each day or invoice"),
                Travel::ArchiveAndTrash(Restore::Current);
            /// The deleted tenants that had an account.
            47 former_tenants: OrdMap<TenantId, FormerTenant> =>
                Owner::Provider, Bound::Rule("a tenant has one row"), Travel::Stays("it is the provider's");
            /// The part of each invoice that write-offs and adjustments have settled, by its number.
            48 written_off: OrdMap<String, Money> =>
                Owner::Provider,
                Bound::Rule("a tenant has one row for each day or invoice"),
                Travel::Archive(Restore::Untouched, "the rows outlive their tenant");
            /// The first day that is not closed, by the seller that has closed it and by issuer, or "" for all.
            64 closed_books: OrdMap<(TenantId, String), Day> =>
                Owner::Key(|seller| (seller, String::new())),
                Bound::Rule("a seller has one row for each issuer"),
                Travel::ArchiveAndTrash(Restore::Merged);
            /// The sums and stubs of the invoices that are in bundles. They outlive their tenant.
            79 sealed: OrdMap<TenantId, std::sync::Arc<SealedInvoices>> =>
                Owner::Provider,
                Bound::Rule("a tenant has one row for each day or invoice"),
                Travel::Stays("the rows of a bundle travel like those in the state");
            /// The credit that each node may spend without a quorum. A row outlives its node.
            82 allowances: OrdMap<(TenantId, NodeId), NodeAllowance> =>
                Owner::Key(|tenant| (tenant, NodeId(0))),
                Bound::Rule("a tenant has one row for each node"),
                Travel::Stays("it is about this cluster");
            /// The customers at the end of the last months, by each month's first day. The rows outlive a tenant.
            1022 month_ends: OrdMap<(Day, TenantId), MonthEnd> =>
                Owner::Provider,
                Bound::Rule("a tenant has one row for each of the last months"),
                Travel::Stays("it is the provider's");
        }
        derived {
            /// The credit reserved for active calls, by tenant, paying number and initiator.
            reservations: OrdMap<(TenantId, String, Initiator), Exposure>,
            /// Each tenant's reservations for active calls.
            reserved: OrdMap<TenantId, Reserved>,
            /// The seconds of each bundle among those reservations.
            reserved_bundles: OrdMap<(TenantId, String), u32>,
            /// The sum of the allowances under each spend cap.
            allowances_by_cap: OrdMap<String, Money>,
            /// The tenant of each sealed invoice, in blocks of the numbers that differ only in their last two digits.
            /// The provider stands for a number that is not sealed.
            sealed_owners: OrdMap<String, std::sync::Arc<[TenantId; 100]>>,
        }
        head {
            /// The first CDR that the latest restore wrote for the calls that were active in its backup, and their
            /// number.
            restored_cdrs: Option<(u64, u64)>,
        }
    }
}

impl Billing {
    /// Lets each account follow a change of a plan or a tax rule.
    pub(crate) fn follow_shared_terms(&mut self, common: &Common) {
        let all = self.accounts.keys().copied().filter(|_| !legacy::shares_no_terms(common));
        for tenant in Vec::from_iter(all.filter(|tenant| !common.is_moving(*tenant))) {
            self.follow_tax_rules(common, tenant);
            self.sync_bundles(common, tenant);
        }
    }

    /// Marks the CDRs of the calls that a restore has ended.
    pub fn note_restored_cdrs(&mut self, first: u64, count: u64) {
        self.restored_cdrs = Some((first, count));
    }
}

impl Subject for Billing {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Tenant) {
            self.remove_allowances_of(change.owner);
        }
    }

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        match kind {
            // The account lives on in the other cluster.
            Kind::Tenant if state.has_moved(owner) => None,
            Kind::Tenant => self.unsettled_reason(state, &state.commerce, owner).map(|why| why.to_string()),
            Kind::Plan => state.find::<Plan>(owner, key)?.removal_blocker(state),
            Kind::Invoice if !legacy::deletes_invoices(state) => {
                Some("is issued, and must be kept".to_owned())
            }
            Kind::Issuer => {
                let (tenant, _) =
                    self.accounts.iter().find(|(_, one)| one.awaits_invoice_of(|by| by == key))?;
                Some(format!(
                    "still has to invoice tenant {}: delete it after that",
                    state.tenant_name(*tenant)
                ))
            }
            _ => None,
        }
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        if by_ms >= 0 {
            return;
        }
        for tenant in self.accounts.keys().copied().collect::<Vec<_>>() {
            let Some(account) = self.accounts.get_mut(&tenant) else { continue };
            account.callers.shift_times(by_ms);
            account.forwarded.shift_times(by_ms);
            // The day is opened again, and keeps its spend.
            (account.day.ends, account.days) = (ClusterTime(0), None);
        }
    }
}

/// The reservations of a tenant's active calls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Reserved {
    pub credit: Money,
    /// Seconds of free minutes, including those of bundles.
    pub free_s: u32,
}

/// An upper bound for the start time of any rate deck version.
const SINCE_MAX: u64 = 1_000_000_000_000_000 - 1;

impl Common {
    /// The imported versions of a rate deck, latest first.
    pub fn rate_tables(&self, deck: &str) -> impl Iterator<Item = &RateTable> {
        let id = |since| (TenantId::PROVIDER, RateTable::id_of(deck, ClusterTime(since)));
        let rows = self.config().rate_tables.range(id(0)..id(SINCE_MAX)).rev();
        rows.map(|(_, table)| table)
    }

    /// A paid feature that the resource needs and the tenant lacks: some plan or add-on includes it, but none of
    /// the tenant's does.
    pub fn missing_paid_feature(&self, tenant: TenantId, one: &DynResource) -> Option<&'static str> {
        if self.config().plans.is_empty() && self.config().products.is_empty() {
            return None;
        }
        let has = |plan: &Plan, feature: &str| plan.has_feature(self, feature);
        let terms = self.tenant(tenant).and_then(|config| config.account.as_deref());
        let own = || terms.into_iter().flat_map(|terms| &terms.plans);
        let is_missing = |feature: &&str| {
            let sold = self.all_of::<Plan>(TenantId::PROVIDER).any(|plan| has(plan, feature));
            let mut own = own().filter_map(|name| self.find::<Plan>(TenantId::PROVIDER, name));
            let adds = |addon: &Product| addon.features.iter().any(|sold| sold == feature);
            let sold = sold || self.all_of::<Product>(TenantId::PROVIDER).any(adds);
            sold && !own.any(|plan| has(plan, feature)) && !self.addon_products(tenant).any(adds)
        };
        one.features().into_iter().find(is_missing)
    }
}

impl Billing {
    pub fn reserved_by(&self, tenant: TenantId) -> Reserved {
        self.reserved.get(&tenant).copied().unwrap_or_default()
    }

    /// Adds a call's reserved credit and free seconds to the derived totals (`sign` 1), or removes them (-1).
    pub(crate) fn update_reservations(&mut self, call: &Call, sign: i64) {
        self.add_reserved(call.tenant, Reserved { credit: Money(0), free_s: call.free_s() }, sign);
        for (bundle, seconds) in call.bundled_s() {
            let row = (call.tenant, bundle.to_owned());
            let former = self.reserved_bundles.remove(&row).unwrap_or(0);
            let sum = if sign > 0 { former.saturating_add(seconds) } else { former.saturating_sub(seconds) };
            self.reserved_bundles.extend((sum > 0).then_some((row, sum)));
        }
        for (reseller, credit) in call.reseller_reservations() {
            self.add_reserved(reseller, Reserved { credit, free_s: 0 }, sign);
        }
        for (payer, one) in call.reservations().filter(|(_, one)| *one != Exposure::default()) {
            self.add_reserved(call.tenant, Reserved { credit: one.reserved, free_s: 0 }, sign);
            let row = (call.tenant, payer.to_owned(), call.initiator(payer));
            let sum = self.reservations.remove(&row).unwrap_or_default().with(one, sign);
            if sum != Exposure::default() {
                self.reservations.insert(row, sum);
            }
        }
    }

    pub(crate) fn clear_reservations(&mut self) {
        (self.reservations, self.reserved, self.reserved_bundles) = Default::default();
    }

    fn add_reserved(&mut self, tenant: TenantId, more: Reserved, sign: i64) {
        if more == Reserved::default() {
            return;
        }
        let Reserved { credit, free_s } = self.reserved.entry(tenant).or_default();
        *credit = Money(credit.0.saturating_add(more.credit.0.saturating_mul(sign)));
        *free_s =
            if sign > 0 { free_s.saturating_add(more.free_s) } else { free_s.saturating_sub(more.free_s) };
        if (*credit, *free_s) == (Money(0), 0) {
            self.reserved.remove(&tenant);
        }
    }
}
