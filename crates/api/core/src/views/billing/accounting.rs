//! JSON types for the journal, and for the reports on balances, receivables, tax and sales.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serialize;
use tandem_billing::accounting::bank::journal::{BankSubject, BankTransaction};
use tandem_billing::accounting::creditors::first_creditor;
use tandem_billing::accounting::reports::{Aged, Levy, TaxKey, TaxTotals};
use tandem_billing::accounting::transaction::{PlainText, Subject, Transaction, currency_of};
use tandem_state::billing::TaxCategory;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::{non_empty, variant_name};

const KIND_BROUGHT_FORWARD: &str = "brought_forward";
/// The subaccount for a time without invoices. No issuer can have this name.
const NO_ISSUER: &str = "no issuer";

/// A row of the journal. It debits one account and credits another with the same amount. In a summary, the transaction
/// of a document has a row for each account.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct JournalEntryView {
    /// ID. The ID of the ledger entry. A balance brought forward has that of the entry before the period, and `-b`.
    /// A document has its number. Example: `"1-42"`.
    id: String,
    /// Date. The accounting date. Example: `"2026-01-15"`.
    date: String,
    /// Time. When the entry was posted.
    #[schema(format = DateTime)]
    time: String,
    /// Value date. The day on which a bank transfer arrived, if it is known. Example: `"2026-01-14"`.
    value_date: Option<String>,
    /// Tenant. A deleted tenant's name ends with `#` and its ID. It is empty in the rows of bank accounts.
    /// Example: `"acme"`.
    tenant: String,
    /// Reseller. The reseller in whose books the entry is. Example: `"partner"`.
    reseller: Option<String>,
    /// Issuer. The issuer in whose books the entry is. Example: `"tandem-ltd"`.
    issuer: Option<String>,
    /// Kind. The kind of the ledger entry, or `brought_forward`. Bank accounts have `bank_opening`, `bank_line`,
    /// `bank_assignment` and `gateway_fee`. Example: `"top_up"`.
    kind: String,
    /// Debit account. The account that is debited. Example: `"assets:payments"`.
    debit: String,
    /// Credit account. The account that is credited. Example: `"assets:receivable:acme"`.
    credit: String,
    /// Amount. Always positive, with up to six decimal places. Example: `"25.00"`.
    #[schema(value_type = String)]
    amount: Money,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    currency: String,
    /// Balance. The tenant's balance with this issuer and reseller after the entry was booked. It is negative for a
    /// debt. A summary omits it. Example: `"31.55"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = String, required = false)]
    balance: Option<Money>,
    /// Invoice. The document with which the entry was booked. Example: `"00000017"`.
    invoice: Option<String>,
    /// CDR ID. The call that the entry refers to. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130-1"`.
    cdr: Option<String>,
    /// Reason. The entry's text. Example: `"bank transfer 1768469400000"`.
    reason: String,
}

/// A transaction of the journal.
#[derive(Debug, Clone)]
pub struct TransactionView {
    pub rows: Vec<JournalEntryView>,
    /// The account that is one side of each row: the tenant's, or that which a bank's transaction debits.
    own: String,
    /// The tenant, or the bank account.
    payee: String,
    /// The only row is a balance that a statement gives.
    is_assertion: bool,
}

fn timestamp(time: ClusterTime) -> Timestamp {
    i64::try_from(time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
}

/// The day of a time, such as `2026-01-15`.
pub fn local_date(time: ClusterTime, zone: &TimeZone) -> String {
    zone.to_datetime(timestamp(time)).date().to_string()
}

/// The start of a time's hour, such as `2026-01-15T09:00:00+01:00`.
pub fn local_hour(time: ClusterTime, zone: &TimeZone) -> String {
    timestamp(time).to_zoned(zone.clone()).strftime("%Y-%m-%dT%H:00:00%:z").to_string()
}

fn reseller_name(state: &State, seller: Option<TenantId>) -> Option<String> {
    seller.map(|reseller| state.billing.account_name(&state.common, reseller))
}

impl JournalEntryView {
    pub const COLUMNS: [&'static str; 16] = [
        "id",
        "date",
        "time",
        "value_date",
        "tenant",
        "reseller",
        "issuer",
        "kind",
        "debit",
        "credit",
        "amount",
        "currency",
        "balance",
        "invoice",
        "cdr",
        "reason",
    ];
}

impl TransactionView {
    /// `seller` reads the journal. The accounts of any other are below `resellers:NAME`.
    pub fn of(state: &State, seller: Option<TenantId>, one: &Transaction) -> TransactionView {
        let (tenant, reseller) = (
            state.billing.account_name(&state.common, one.tenant),
            reseller_name(state, one.creditor.reseller),
        );
        let foreign = reseller.as_ref().filter(|_| one.creditor.reseller != seller);
        let books = foreign.map(|name| format!("resellers:{name}:")).unwrap_or_default();
        let issuer = match one.creditor.issuer.as_str() {
            issuer if issuer == first_creditor(state, one.tenant).issuer => String::new(),
            "" => format!(":{NO_ISSUER}"),
            issuer => format!(":{issuer}"),
        };
        let receivable = format!("{books}assets:receivable:{tenant}{issuer}");
        let row = |(account, amount): &(String, Money)| {
            let (customer, contra) = (receivable.clone(), format!("{books}{account}"));
            let (debit, credit) = if *amount > Money(0) { (contra, customer) } else { (customer, contra) };
            JournalEntryView {
                id: one.id.clone(),
                date: one.date.to_string(),
                time: rfc3339(one.at),
                value_date: non_empty(&one.value_date),
                tenant: tenant.clone(),
                reseller: reseller.clone(),
                issuer: non_empty(&one.creditor.issuer),
                kind: match one.subject {
                    Subject::BroughtForward => KIND_BROUGHT_FORWARD.to_owned(),
                    Subject::Entry(kind) => variant_name(kind),
                },
                debit,
                credit,
                amount: amount.negated().max(*amount),
                currency: currency_of(state, one.tenant).to_owned(),
                balance: one.balance,
                invoice: non_empty(&one.invoice),
                cdr: non_empty(&one.cdr),
                reason: one.reason.clone(),
            }
        };
        let rows = one.postings.iter().map(row).collect();
        TransactionView { rows, own: receivable, payee: tenant, is_assertion: false }
    }

    /// Like [`TransactionView::of`], for a bank account.
    pub fn of_bank(state: &State, seller: Option<TenantId>, one: BankTransaction) -> TransactionView {
        let owner = Some(one.seller).filter(|owner| *owner != TenantId::PROVIDER);
        let reseller = reseller_name(state, owner);
        let books = reseller.as_ref().filter(|_| owner != seller).map(|name| format!("resellers:{name}:"));
        let [own, other] =
            [one.debit, one.credit].map(|name| format!("{}{name}", books.as_deref().unwrap_or("")));
        let (debit, credit) = if one.amount < Money(0) { (other, own.clone()) } else { (own.clone(), other) };
        let row = JournalEntryView {
            id: one.id,
            date: one.date.to_string(),
            time: rfc3339(one.at),
            value_date: None,
            tenant: String::new(),
            reseller,
            issuer: non_empty(&one.issuer),
            kind: variant_name(one.subject),
            debit,
            credit,
            amount: one.amount.negated().max(one.amount),
            currency: one.currency,
            balance: None,
            invoice: None,
            cdr: None,
            reason: one.reason,
        };
        let is_assertion = one.subject == BankSubject::BankBalance;
        TransactionView { rows: vec![row], own, payee: one.account, is_assertion }
    }

    /// The transaction as hledger reads it. Debits come first.
    pub fn plain_text(&self) -> String {
        let Some(first) = self.rows.first() else { return String::new() };
        let tags = [
            ("issuer", &first.issuer),
            ("invoice", &first.invoice),
            ("cdr", &first.cdr),
            ("value_date", &first.value_date),
        ]
        .map(|(name, value)| (name, value.as_deref().unwrap_or_default()));
        let description = format!("{} | {} {}", self.payee, first.kind, first.reason);
        let text = PlainText {
            date: &first.date,
            code: &first.id,
            description: &description,
            tags: &tags,
            currency: &first.currency,
        };
        let others = self.rows.iter().map(|row| match row.credit == self.own {
            true => (row.debit.as_str(), row.amount),
            false => (row.credit.as_str(), row.amount.negated()),
        });
        let mut postings: Vec<(&str, Money)> = others.collect();
        let debt = postings.iter().map(|(_, amount)| amount.negated()).sum();
        if self.is_assertion {
            return text.assertion(&self.own, debt);
        }
        if let Some((other, _)) = postings.first().filter(|_| first.kind == KIND_BROUGHT_FORWARD) {
            return text.assignment(&self.own, other, debt);
        }
        postings.push((&self.own, debt));
        postings.sort_by_key(|(_, amount)| *amount < Money(0));
        text.postings(postings.into_iter())
    }
}

/// A tenant's balance at a closing date.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct ClosingBalanceView {
    /// Tenant. A deleted tenant's name ends with `#` and its ID. Example: `"acme"`.
    tenant: String,
    /// Reseller. The reseller in whose books the tenant is. Example: `"partner"`.
    reseller: Option<String>,
    /// Balance. Positive for credit, and negative for a debt. Example: `"-28.45"`.
    balance: String,
    /// Currency. The ISO 4217 code of the balance. Example: `"GBP"`.
    currency: String,
}

impl ClosingBalanceView {
    pub fn of(
        state: &State,
        tenant: TenantId,
        seller: Option<TenantId>,
        balance: Money,
    ) -> ClosingBalanceView {
        ClosingBalanceView {
            tenant: state.billing.account_name(&state.common, tenant),
            reseller: reseller_name(state, seller),
            balance: balance.to_string(),
            currency: currency_of(state, tenant).to_owned(),
        }
    }
}

/// A tenant's debt, by the time since it was due.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct AgedReceivableView {
    /// Tenant. The tenant that owes. Example: `"acme"`.
    tenant: String,
    /// Reseller. The reseller in whose books the tenant is. Example: `"partner"`.
    reseller: Option<String>,
    /// Not due. Unpaid invoices that are not due yet. Example: `"28.45"`.
    not_due: String,
    /// Up to 30 days. Invoices that are overdue by up to 30 days. Example: `"30.10"`.
    overdue_1_30: String,
    /// Up to 60 days. Invoices that are overdue by 31 to 60 days. Example: `"0.00"`.
    overdue_31_60: String,
    /// Up to 90 days. Invoices that are overdue by 61 to 90 days. Example: `"0.00"`.
    overdue_61_90: String,
    /// Over 90 days. Invoices that are overdue by more than 90 days. Example: `"0.00"`.
    overdue_over_90: String,
    /// On no invoice. Debt such as an opening balance, or that of a tenant without invoices. Example: `"0.00"`.
    uninvoiced: String,
    /// Total. The sum of the other amounts. Example: `"58.55"`.
    total: String,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    currency: String,
}

impl AgedReceivableView {
    pub fn of(state: &State, tenant: TenantId, seller: Option<TenantId>, aged: &Aged) -> AgedReceivableView {
        let currency = currency_of(state, tenant);
        let [overdue_1_30, overdue_31_60, overdue_61_90, overdue_over_90] =
            aged.overdue.map(|sum| sum.in_currency(currency));
        AgedReceivableView {
            tenant: state.billing.account_name(&state.common, tenant),
            reseller: reseller_name(state, seller),
            not_due: aged.not_due.in_currency(currency),
            overdue_1_30,
            overdue_31_60,
            overdue_61_90,
            overdue_over_90,
            uninvoiced: aged.uninvoiced.in_currency(currency),
            total: aged.total().in_currency(currency),
            currency: currency.to_owned(),
        }
    }
}

/// The subject of a row of the tax report. `calls` is the revenue of one jurisdiction.
#[derive(Debug, Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TaxRowKind {
    Tax,
    Surcharge,
    Calls,
}

/// The sums of one tax or surcharge at one rate on an issuer's invoices and credit notes.
#[derive(Debug, Clone, Serialize, ToSchema)]
pub struct TaxReportView {
    /// Issuer. Null for older documents whose issuer is not known. Example: `"tandem-ltd"`.
    issuer: Option<String>,
    /// Kind. A tax, a surcharge, or the revenue of calls.
    kind: TaxRowKind,
    /// Name. That of the tax or surcharge, or the kind of calls. Null for lines without a tax. Example: `"Tax"`.
    name: Option<String>,
    /// Place. The authority that gets the tax or surcharge, if the settings name one. Example: `"US-TX"`.
    place: Option<String>,
    /// Country. With `by=country`, that of the buyers, if their documents state one. Example: `"NL"`.
    country: Option<String>,
    /// Monthly amount. For a surcharge, the amount for one line. Example: `"1.50"`.
    monthly: Option<String>,
    /// Lines. For a surcharge, the number of lines. A part of a month counts pro rata. Example: `"120.00"`.
    lines: Option<String>,
    /// Amount. The tax or the surcharge, which is owed to its authority. Example: `"200.00"`.
    amount: String,
    /// Rate. The percentage. Null for a surcharge, and for older documents whose taxes are not stored yet, and then
    /// `net` is their total. Example: `"20.00"`.
    percent: Option<String>,
    /// Category. The tax category of the lines.
    category: Option<TaxCategory>,
    /// Documents. The number of invoices and credit notes. Example: `120`.
    documents: u64,
    /// Net. The amount on which the tax is levied. A line with several taxes counts in each of their rows. A
    /// surcharge counts in the rows of its taxes, or else in its own.
    /// Example: `"1000.00"`.
    net: String,
    /// Tax. The tax as the documents state it. Example: `"200.00"`.
    tax: String,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    currency: String,
    /// Issuer's currency. Set if the documents also state their tax in it. Example: `"EUR"`.
    issuer_currency: Option<String>,
    /// Net in the issuer's currency. It is converted at each document's exchange rate. Example: `"1150.00"`.
    issuer_net: Option<String>,
    /// Tax in the issuer's currency. The converted tax as the documents state it. Example: `"230.00"`.
    issuer_tax: Option<String>,
}

impl TaxReportView {
    pub fn of((key, totals): (TaxKey<'_>, TaxTotals)) -> TaxReportView {
        let (kind, name, place, percent, category, monthly) = match key.levy {
            Levy::Unknown => (TaxRowKind::Tax, None, "", None, None, None),
            Levy::Tax { name, percent, category, place } => {
                (TaxRowKind::Tax, non_empty(name), place, Some(percent), Some(category), None)
            }
            Levy::Surcharge { name, place, monthly, untaxed } => {
                (TaxRowKind::Surcharge, non_empty(name), place, None, untaxed, Some(monthly))
            }
            Levy::Calls(kind) => (TaxRowKind::Calls, Some(variant_name(kind)), "", None, None, None),
        };
        TaxReportView {
            issuer: non_empty(key.issuer),
            kind,
            name,
            place: non_empty(place),
            country: non_empty(key.country),
            monthly: monthly.map(|amount| amount.to_string()),
            lines: monthly.map(|_| totals.lines.to_string()),
            amount: totals.owed.in_currency(key.currency),
            percent: percent.map(|percent| percent.to_string()),
            category,
            documents: totals.documents,
            net: totals.net.in_currency(key.currency),
            tax: totals.tax.in_currency(key.currency),
            currency: key.currency.to_owned(),
            issuer_currency: key.issuer_currency.map(str::to_owned),
            issuer_net: key.issuer_currency.map(|currency| totals.issuer_net.in_currency(currency)),
            issuer_tax: key.issuer_currency.map(|currency| totals.issuer_tax.in_currency(currency)),
        }
    }
}

/// The revenue of a day or hour other than that of calls, in one currency. Gross prices include their tax.
#[derive(Debug, Clone, Default, Serialize, ToSchema)]
pub struct SalesView {
    /// Key. The date, or the start of the hour. Example: `"2026-01-15"`.
    pub key: String,
    /// Recurring fees. The fees for plans, numbers, extensions and add-ons, on the day that their month is billed.
    /// Example: `"310.00"`.
    #[schema(value_type = String)]
    pub recurring: Money,
    /// One-off sales. Set-up and porting fees, handsets and one-off charges, less discounts and undone orders.
    /// Example: `"89.00"`.
    #[schema(value_type = String)]
    pub one_off: Money,
    /// SMS. The prices of sent messages. Example: `"1.20"`.
    #[schema(value_type = String)]
    pub sms: Money,
    /// Currency. The ISO 4217 code of the amounts. Example: `"GBP"`.
    pub currency: String,
}
