//! The content of invoices and credit notes, with amounts in the currency's minor unit.

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_state::billing::currency::decimals;
use tandem_state::billing::money::Money;
use tandem_state::config::{InvoiceSettings, Issuer, PostalAddress, Pricing};
use tandem_state::{ClosedMonth, ClusterTime, State, TenantId};

use super::amount::{Amount, WHOLE, trimmed};
use super::line::{Line, LineKind, MonthLines, REFUNDS, RERATING};
use super::{CallTotals, Document, PlanLine, Usage, day};

/// The content of an invoice or credit note, without its number. Its JSON has every field of a [`Document`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statement {
    /// The tenant's name in the configuration.
    pub tenant: String,
    /// The issuer's address lines.
    pub issuer: Vec<String>,
    /// The page footer.
    pub foot: String,
    /// The recipient's address lines.
    pub address: Vec<String>,
    /// ISO 4217.
    pub currency: String,
    /// The date of issue.
    pub issued: String,
    /// The first day of the billed month.
    pub from: String,
    /// The last day of the billed month.
    pub until: String,
    /// Repeats the lines for calls.
    pub usage: Vec<Usage<Amount>>,
    /// Repeats the line for re-rated calls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rated_anew: Option<Amount>,
    /// Repeats the line for refunds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refunds: Option<Amount>,
    /// Repeats the lines for the tenant's own plans.
    pub plans: Vec<PlanLine<Amount>>,
    /// Includes tax. It is negative for a credit note.
    pub total: Amount,
    /// Zero for reverse charge.
    pub tax_percent: Money,
    pub tax: Amount,
    pub net: Amount,
    pub pricing: Pricing,
    pub reverse_charge: bool,
    pub lines: Vec<Line>,
    pub seller: Party,
    pub buyer: Party,
    pub buyer_reference: String,
    pub iban: String,
    pub bic: String,
    /// The due date. A credit note and a preview have none.
    pub due: Option<String>,
    /// The part of the total that the account's balance covered on the date of issue.
    pub prepaid: Amount,
    /// The rest of the total.
    pub amount_due: Amount,
    /// For a credit note: the invoice that it corrects.
    pub corrects: Option<CorrectedInvoice>,
}

/// The legal identity of the seller or the buyer. A text that is not configured is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    pub postal_address: Option<PostalAddress>,
    pub vat_id: String,
    pub registration_number: String,
    pub email: String,
}

/// A reference to an earlier invoice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorrectedInvoice {
    pub number: String,
    /// Its date of issue.
    pub issued: String,
}

impl Statement {
    /// Builds the invoice for a month, without its payment terms. A tenant without `invoices` settings gets the lines
    /// and the total, with no issuer and no tax.
    pub fn of(state: &State, tenant: TenantId, month: &ClosedMonth, calls: &CallTotals) -> Option<Statement> {
        let config = state.tenant(tenant)?;
        let settings = config.account.as_ref()?.invoices.clone().unwrap_or_default();
        let (zone, currency) = (zone_of(state, tenant), config.currency.as_str());
        let builder = MonthLines { state, month, zone: &zone, currency };
        let mut statement = Statement {
            issued: day(&zone, state.time, false),
            from: day(&zone, month.from, false),
            until: day(&zone, month.until, true),
            lines: builder.all(calls),
            ..Statement::blank(&config.name, currency)
        };
        if let Some(issuer) = issuer_of(state, tenant) {
            statement.set_seller(issuer);
        }
        statement.set_buyer(settings);
        statement.add_up();
        statement.repeat_lines(&builder, calls);
        Some(statement)
    }

    /// A statement without parties, dates and lines.
    pub(super) fn blank(tenant: &str, currency: &str) -> Statement {
        let zero = Amount::rounded(Money(0), decimals(currency));
        Statement {
            tenant: tenant.to_owned(),
            issuer: Vec::new(),
            foot: String::new(),
            address: vec![tenant.to_owned()],
            currency: currency.to_owned(),
            issued: String::new(),
            from: String::new(),
            until: String::new(),
            usage: Vec::new(),
            rated_anew: None,
            refunds: None,
            plans: Vec::new(),
            total: zero,
            tax_percent: Money(0),
            tax: zero,
            net: zero,
            pricing: Pricing::Gross,
            reverse_charge: false,
            lines: Vec::new(),
            seller: Party::default(),
            buyer: Party::default(),
            buyer_reference: String::new(),
            iban: String::new(),
            bic: String::new(),
            due: None,
            prepaid: zero,
            amount_due: zero,
            corrects: None,
        }
    }

    fn set_seller(&mut self, issuer: &Issuer) {
        self.issuer = letterhead(issuer);
        let Issuer { foot, postal_address, vat_id, registration_number, iban, bic, email, .. } =
            issuer.clone();
        self.seller = Party { postal_address, vat_id, registration_number, email };
        (self.foot, self.iban, self.bic) = (foot, iban, bic);
    }

    fn set_buyer(&mut self, settings: InvoiceSettings) {
        let InvoiceSettings { address, postal_address, vat_id, email, reverse_charge, .. } = settings;
        let lines = postal_address.as_ref().map_or(address, PostalAddress::lines);
        if !lines.is_empty() {
            self.address = lines;
        }
        self.buyer = Party { postal_address, vat_id, email, ..Party::default() };
        self.tax_percent = if reverse_charge { Money(0) } else { settings.tax_percent };
        (self.pricing, self.reverse_charge) = (settings.pricing.unwrap_or_default(), reverse_charge);
        self.buyer_reference = settings.buyer_reference;
    }

    /// Rounds the sum of the exact lines once, computes the tax from it, and rounds the lines to match.
    fn add_up(&mut self) {
        let (places, rate) = (self.total.places(), self.tax_percent);
        let exact: Vec<Money> = self.lines.iter().map(|line| line.amount.value()).collect();
        let sum = Amount::rounded(exact.iter().copied().sum(), places);
        let base = if self.pricing == Pricing::Gross { WHOLE.plus(rate) } else { WHOLE };
        self.tax = Amount::share(sum.value(), (rate, base), places);
        self.net = if self.pricing == Pricing::Gross { sum.minus(self.tax) } else { sum };
        self.total = self.net.plus(self.tax);
        self.amount_due = self.total;
        let amounts = sum.apportion(&exact);
        let without_tax = |amount: &Amount| Amount::share(amount.value(), (WHOLE, base), 6).value();
        let nets = self.net.apportion(&amounts.iter().map(without_tax).collect::<Vec<_>>());
        for (line, rounded) in self.lines.iter_mut().zip(amounts.into_iter().zip(nets)) {
            (line.amount, line.net) = rounded;
        }
    }

    /// Fills the fields of a [`Document`] from the rounded lines.
    fn repeat_lines(&mut self, builder: &MonthLines<'_>, calls: &CallTotals) {
        let of_kind = |kind: LineKind| self.lines.iter().filter(move |line| line.kind == kind);
        let plans = builder.month.subscriptions.iter().zip(of_kind(LineKind::Plan)).map(|(one, line)| {
            let (from, until) = builder.days_of(one);
            PlanLine { plan: one.plan.clone(), from, until, cost: line.amount }
        });
        let usage = calls.by_class.iter().zip(of_kind(LineKind::Calls));
        let usage = usage.map(|((&class, &(calls, seconds, _)), line)| Usage {
            class,
            calls,
            seconds,
            cost: line.amount,
        });
        let correction = |text: &str| {
            of_kind(LineKind::Correction).find(|line| line.description == text).map(|line| line.amount)
        };
        let (plans, usage, corrections) =
            (plans.collect(), usage.collect(), [RERATING, REFUNDS].map(correction));
        (self.plans, self.usage, [self.rated_anew, self.refunds]) = (plans, usage, corrections);
    }

    /// Sets the due date, and the part of the total that the account's balance does not cover.
    pub(super) fn set_terms(&mut self, due: String, unpaid: Money) {
        self.due = Some(due);
        if self.total.value() > Money(0) {
            self.amount_due = Amount::rounded(unpaid, self.total.places());
            self.prepaid = self.total.minus(self.amount_due);
        }
    }

    /// The tax rate in percent, such as `7.7`.
    pub fn tax_rate(&self) -> String {
        trimmed(self.tax_percent)
    }

    /// `Invoice` or `Credit note`.
    pub fn title(&self) -> &'static str {
        if self.corrects.is_some() { "Credit note" } else { "Invoice" }
    }

    /// A sentence that says whether and when the recipient has to pay.
    pub fn payment_terms(&self) -> String {
        let (currency, amount) = (&self.currency, self.amount_due);
        match &self.due {
            _ if amount.value() < Money(0) => {
                format!("{currency} {} has been credited to your account.", amount.negated())
            }
            Some(_) if amount.value() == Money(0) => {
                "This invoice has been paid from your account's balance. Nothing is due.".to_owned()
            }
            Some(due) => format!("Please pay {currency} {amount} by {due}."),
            None => "This preview is not an invoice. It has the calls and one-time fees so far, and the monthly fees \
                up to the end of the month."
                .to_owned(),
        }
    }

    /// Replaces the payment terms in the mail to a customer whose saved card is charged. `None` if nothing is due.
    pub fn collection_notice(&self, last4: &str) -> Option<String> {
        let (currency, amount) = (&self.currency, self.amount_due);
        (self.due.is_some() && amount.value() > Money(0)).then(|| {
            format!(
                "We will charge {currency} {amount} to your saved card ending in {last4}. You do not need to do \
                anything. If the payment fails, we will send you an e-mail."
            )
        })
    }

    /// A sentence with the bank account, if an amount is due and the issuer has an IBAN.
    pub fn transfer_details(&self, number: &str) -> Option<String> {
        let is_payable = self.due.is_some() && self.amount_due.value() > Money(0) && !self.iban.is_empty();
        let bic = if self.bic.is_empty() { String::new() } else { format!(", BIC {}", self.bic) };
        is_payable.then(|| format!("Bank transfer: IBAN {}{bic}, reference {number}.", self.iban))
    }

    /// The logo of the tenant's issuer, as a data URL. It is empty if the statement has another letterhead.
    pub fn logo<'a>(&self, state: &'a State, tenant: TenantId) -> &'a str {
        let issuer = issuer_of(state, tenant).filter(|issuer| letterhead(issuer) == self.issuer);
        issuer.map_or("", |issuer| issuer.logo.as_str())
    }

    /// Serialises the statement for storage.
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec_pretty(self).unwrap_or_default()
    }
}

/// The stored content of an issued invoice or credit note.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum StoredDocument {
    Rounded(Box<Statement>),
    /// Issued by state machine version 2 or earlier.
    Unrounded(Box<Document>),
}

impl StoredDocument {
    pub fn from_bytes(bytes: &[u8]) -> Option<StoredDocument> {
        serde_json::from_slice(bytes).ok()
    }
}

fn issuer_of(state: &State, tenant: TenantId) -> Option<&Issuer> {
    let settings = state.tenant(tenant)?.account.as_ref()?.invoices.as_ref()?;
    state.find::<Issuer>(TenantId::PROVIDER, &settings.issuer)
}

fn letterhead(issuer: &Issuer) -> Vec<String> {
    issuer.postal_address.as_ref().map_or_else(|| issuer.address.clone(), PostalAddress::lines)
}

fn zone_of(state: &State, tenant: TenantId) -> TimeZone {
    state.tenant(tenant).and_then(|config| TimeZone::get(&config.timezone).ok()).unwrap_or(TimeZone::UTC)
}

/// The date at `at` in the tenant's time zone.
pub(super) fn local_date(state: &State, tenant: TenantId, at: ClusterTime) -> String {
    day(&zone_of(state, tenant), at, false)
}

#[cfg(test)]
mod tests;
