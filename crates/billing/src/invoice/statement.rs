//! The content of invoices and credit notes, with amounts in the currency's minor unit.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::billing::InvoiceBuyer;
use tandem_state::billing::currency::decimals;
use tandem_state::billing::money::Money;
use tandem_state::config::{InvoiceSettings, Issuer, PostalAddress, Pricing};
use tandem_state::{ClosedMonth, Language, State, TenantId};

use super::amount::{Amount, trimmed};
use super::charges::Subject;
use super::line::{Line, MonthLines};
use super::{Charges, ConvertedTax, Document, PlanLine, TaxLine, Usage, day, printed_name};
use crate::accounting::period::{date_at, tenants_zone};
use crate::texts::Locale;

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
    /// The rate, if there is one tax. Otherwise the tenant's `tax_percent`, which is zero for reverse charge.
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
    /// The issuer's name in the configuration. An older document has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub issuer_name: String,
    /// An older document has none; see [`Statement::tax_lines`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taxes: Vec<TaxLine>,
    /// The earlier debt on the date of issue. It is not a part of `total` or `amount_due`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brought_forward: Option<Amount>,
    /// The part of `brought_forward` that is overdue on the date of issue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub overdue: Option<Amount>,
    /// The other parts of `brought_forward` that are due before `due`, by their due dates.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub due_earlier: BTreeMap<String, Amount>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub converted_tax: Option<ConvertedTax>,
    /// The language of the lines and of the PDF. `None` for English.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<Language>,
    /// An older document has none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub customer_number: String,
    /// The wrong invoice whose place this one takes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<CorrectedInvoice>,
    /// The last digits of the account from which a direct debit collects it, if one does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub debited_account: Option<String>,
}

/// The legal identity of the seller or the buyer. A text that is not configured is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    pub postal_address: Option<PostalAddress>,
    pub vat_id: String,
    pub registration_number: String,
    pub email: String,
    /// A scheme, a colon and an identifier.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub peppol_id: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub telephone: String,
}

impl Party {
    /// The buyer as the state keeps it.
    pub fn summary(&self) -> InvoiceBuyer {
        let country = self.postal_address.as_ref().map(|address| address.country.clone());
        InvoiceBuyer { vat_id: self.vat_id.clone(), country: country.unwrap_or_default() }
    }
}

/// A reference to an earlier invoice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorrectedInvoice {
    pub number: String,
    /// Its date of issue.
    pub issued: String,
}

impl Statement {
    /// Builds the invoice for a month that has a period, without its payment terms. A period without an issuer gets the
    /// lines and the total, and no tax.
    pub fn of(state: &State, tenant: TenantId, month: &ClosedMonth, charges: &Charges) -> Option<Statement> {
        let (config, period) = (state.tenant(tenant)?, month.period.as_ref()?);
        let (zone, currency) = (tenants_zone(state, tenant), config.currency.as_str());
        let creditor = state.billing.creditor_of(state, tenant, &period.treatment.issuer);
        let t = Locale::new(config.language);
        let builder =
            MonthLines { state, tenant, month, zone: &zone, currency, treatment: &period.treatment, t };
        let mut statement = Statement {
            language: t.language(),
            issued: date_at(state, tenant, &creditor, state.time).to_string(),
            from: day(&zone, period.from, false),
            until: day(&zone, period.until, period.from < period.until),
            ..Statement::blank(&config.name, currency)
        };
        statement.add_up(builder.all(charges), &period.treatment);
        statement.repeat_lines(&builder, charges);
        statement.set_parties(state, tenant, &period.treatment.issuer);
        Some(statement)
    }

    /// Names the parties as they are now. Call it when the taxes are known.
    pub(super) fn set_parties(&mut self, state: &State, tenant: TenantId, issuer: &str) {
        self.address =
            state.tenant(tenant).map(|config| printed_name(config).to_owned()).into_iter().collect();
        if let Some(issuer) = state.find::<Issuer>(TenantId::PROVIDER, issuer) {
            let settings = state.billing.recipient(state, tenant).cloned().unwrap_or_default();
            self.customer_number = settings.customer_number(tenant);
            self.set_seller(issuer);
            self.set_buyer(settings);
            self.converted_tax = self.convert_tax(state, issuer);
        }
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
            issuer_name: String::new(),
            taxes: Vec::new(),
            brought_forward: None,
            overdue: None,
            due_earlier: BTreeMap::new(),
            converted_tax: None,
            language: None,
            customer_number: String::new(),
            replaces: None,
            debited_account: None,
        }
    }

    fn set_seller(&mut self, issuer: &Issuer) {
        (self.issuer, self.issuer_name) = (letterhead(issuer), issuer.name.clone());
        let Issuer { foot, postal_address, vat_id, registration_number, iban, bic, email, .. } =
            issuer.clone();
        let [peppol_id, telephone] =
            [&issuer.peppol_id, &issuer.telephone].map(|text| text.clone().unwrap_or_default());
        self.seller = Party { postal_address, vat_id, registration_number, email, peppol_id, telephone };
        (self.foot, self.iban, self.bic) = (foot, iban, bic);
    }

    fn set_buyer(&mut self, settings: InvoiceSettings) {
        let InvoiceSettings { address, postal_address, vat_id, email, .. } = settings;
        let lines = postal_address.as_ref().map_or(address, PostalAddress::lines);
        if !lines.is_empty() {
            self.address = lines;
        }
        let peppol_id = settings.peppol_id.unwrap_or_default();
        self.buyer = Party { postal_address, vat_id, email, peppol_id, ..Party::default() };
        self.buyer_reference = settings.buyer_reference;
    }

    fn convert_tax(&self, state: &State, issuer: &Issuer) -> Option<ConvertedTax> {
        let own =
            issuer.currency.as_ref().filter(|own| **own != self.currency && !self.tax.value().is_zero())?;
        let convert = |amount: Money| state.convert(amount, &self.currency, own);
        let tax = Amount::rounded(convert(self.tax.value())?, decimals(own));
        Some(ConvertedTax { currency: own.clone(), tax, rate: convert(Money(1_000_000))? })
    }

    /// Fills the fields of a [`Document`] from the rounded lines.
    fn repeat_lines(&mut self, builder: &MonthLines<'_>, charges: &Charges) {
        let plans = builder.month.subscriptions.iter().zip(&self.lines).map(|(one, line)| {
            let (from, until) = builder.days_of(one);
            PlanLine { plan: one.plan.clone(), from, until, cost: line.amount }
        });
        self.plans = plans.collect();
        let (places, fees) = (self.total.places(), self.lines.len().saturating_sub(charges.lines.len()));
        let costs: Vec<Money> = self.lines.iter().skip(fees).map(|line| line.amount.value()).collect();
        let usage =
            charges.by_class(costs.iter().copied()).into_iter().map(|(class, (calls, seconds, cost))| {
                Usage { class, calls, seconds, cost: Amount::rounded(cost, places) }
            });
        self.usage = usage.collect();
        let sum_of = |is_counted: fn(&Subject) -> bool| {
            let own = charges.lines.keys().zip(&costs).filter(|(key, _)| is_counted(&key.subject));
            own.map(|(_, cost)| *cost).reduce(Money::plus).map(|sum| Amount::rounded(sum, places))
        };
        self.rated_anew = sum_of(|subject| matches!(subject, Subject::Rerating { .. }));
        self.refunds = sum_of(|subject| matches!(subject, Subject::Refunds));
    }

    /// Sets the due date, and splits the account's `debt` into the unpaid part of the total and the earlier debt.
    pub(super) fn set_terms(&mut self, due: String, debt: Money) {
        let (places, total) = (self.total.places(), self.total.value());
        self.due = Some(due);
        self.amount_due = Amount::rounded(debt.min(total), places);
        self.prepaid = self.total.minus(self.amount_due);
        self.brought_forward =
            (debt > total.max(Money(0))).then(|| Amount::rounded(debt.minus(total), places));
    }

    /// Notes the earlier invoices whose own due dates come first, since dunning keeps to those. `unpaid` has the due date
    /// and the open amount of each. A credit pays the oldest first, so the balance brought forward is the newest.
    pub(super) fn keep_earlier_terms(&mut self, mut unpaid: Vec<(String, Money)>) {
        let places = self.total.places();
        let mut rest =
            self.brought_forward.map_or(Money(0), |all| all.value().min(self.balance_due().value()));
        unpaid.sort();
        for (due, open) in unpaid.into_iter().rev() {
            let part = Amount::rounded(open.min(rest), places);
            rest = rest.minus(part.value());
            if part.value() <= Money(0) || Some(&due) >= self.due.as_ref() {
                continue;
            }
            if due < self.issued {
                self.overdue = Some(self.overdue.map_or(part, |sum| sum.plus(part)));
            } else {
                self.due_earlier.entry(due).and_modify(|sum| *sum = sum.plus(part)).or_insert(part);
            }
        }
    }

    /// Asks for each part of the balance due by its own date.
    fn payment_request(&self, due: &str) -> String {
        let t = self.locale();
        let money = |amount: Amount| t.money(&self.currency, &amount);
        let sooner = || self.overdue.iter().chain(self.due_earlier.values());
        let without_sooner = |all: Amount| {
            Some(sooner().fold(all, |rest, part| rest.minus(*part))).filter(|rest| rest.value() > Money(0))
        };
        let request = without_sooner(self.balance_due()).map(|amount| {
            t.tr_with("Please pay {amount} by {day}.", &[("amount", &money(amount)), ("day", &t.day(due))])
        });
        let included = match self.total.value() < Money(0) && !self.is_of_format_4() {
            true => self.brought_forward.map(|_| {
                let amount = money(self.total.negated());
                t.tr_with(
                    "This credit of {amount} is set against your earlier invoices.",
                    &[("amount", &amount)],
                )
            }),
            false => self.brought_forward.and_then(without_sooner).map(|amount| {
                t.tr_with("That includes {amount} brought forward.", &[("amount", &money(amount))])
            }),
        };
        let overdue = self.overdue.map(|amount| {
            t.tr_with(
                "{amount} from earlier invoices is overdue. Please pay that at once.",
                &[("amount", &money(amount))],
            )
        });
        let earlier = self.due_earlier.iter().map(|(day, amount)| {
            t.tr_with(
                "{amount} from earlier invoices remains due by {day}.",
                &[("amount", &money(*amount)), ("day", &t.day(day))],
            )
        });
        request.into_iter().chain(included).chain(overdue).chain(earlier).collect::<Vec<_>>().join(" ")
    }

    /// The amount due together with the balance brought forward.
    pub fn balance_due(&self) -> Amount {
        self.brought_forward.map_or(self.amount_due, |earlier| self.amount_due.plus(earlier))
    }

    /// The tax rate in percent, such as `7.7`.
    pub fn tax_rate(&self) -> String {
        trimmed(self.tax_percent)
    }

    /// Whether a release with format 3 or 4 has issued it. Its forms stay as they were then.
    pub(super) fn is_of_format_4(&self) -> bool {
        self.taxes.is_empty() && self.issuer_name.is_empty()
    }

    /// True also for a month with a negative total.
    pub fn is_credit_note(&self) -> bool {
        self.corrects.is_some() || (self.total.value() < Money(0) && !self.is_of_format_4())
    }

    /// `Invoice` or `Credit note`.
    pub fn title(&self) -> &'static str {
        if self.is_credit_note() { "Credit note" } else { "Invoice" }
    }

    /// Writes in the document's language.
    pub fn locale(&self) -> Locale {
        Locale::new(self.language)
    }

    /// The title and the number, in the document's language.
    pub fn heading(&self, number: &str) -> String {
        match self.is_credit_note() {
            true => self.locale().tr_with("Credit note {number}", &[("number", &number)]),
            false => self.locale().tr_with("Invoice {number}", &[("number", &number)]),
        }
    }

    /// A sentence that says whether and when the recipient has to pay.
    pub fn payment_terms(&self) -> String {
        let (t, amount) = (self.locale(), self.balance_due());
        let money = |amount: Amount| t.money(&self.currency, &amount);
        match &self.due {
            _ if amount.value() < Money(0) => {
                t.tr_with("{amount} has been credited to your account.", &[("amount", &money(amount.negated()))])
            }
            Some(_) if amount.value() == Money(0) => {
                t.tr("This invoice has been paid from your account's balance. Nothing is due.").to_owned()
            }
            Some(due) => self.debit_notice().unwrap_or_else(|| self.payment_request(due)),
            None => t
                .tr("This preview is not an invoice. It has the calls and one-time fees so far, and the monthly fees \
                     up to the end of the month.")
                .to_owned(),
        }
    }

    /// Replaces the payment terms in the mail to a customer whose saved card is charged. `None` if nothing is due.
    pub fn collection_notice(&self, last4: &str) -> Option<String> {
        let (t, amount) = (self.locale(), self.balance_due());
        (self.due.is_some() && amount.value() > Money(0)).then(|| {
            t.tr_with(
                "We will charge {amount} to your saved card ending in {digits}. You do not need to do anything. If \
                 the payment fails, we will send you an e-mail.",
                &[("amount", &t.money(&self.currency, &amount)), ("digits", &last4)],
            )
        })
    }

    /// A sentence with the bank account, if an amount is due and the issuer has an IBAN.
    pub fn transfer_details(&self, number: &str) -> Option<String> {
        let is_payable = self.due.is_some() && self.balance_due().value() > Money(0) && !self.iban.is_empty();
        let is_payable = is_payable && (self.debited().is_none() || self.earlier_debt().is_some());
        let bic = if self.bic.is_empty() { String::new() } else { format!(", BIC {}", self.bic) };
        let (t, account) = (self.locale(), format!("IBAN {}{bic}", self.iban));
        is_payable.then(|| {
            t.tr_with(
                "Bank transfer: {account}, reference {number}.",
                &[("account", &account), ("number", &number)],
            )
        })
    }

    /// The logo of the tenant's issuer, as a data URL. It is empty if the statement has another letterhead.
    pub fn logo<'a>(&self, state: &'a State, tenant: TenantId) -> &'a str {
        let named = state.find::<Issuer>(TenantId::PROVIDER, &self.issuer_name);
        let issuer =
            named.or_else(|| issuer_of(state, tenant)).filter(|issuer| has_letterhead(issuer, &self.issuer));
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

pub(super) fn issuer_of(state: &State, tenant: TenantId) -> Option<&Issuer> {
    let settings = state.tenant(tenant)?.account.as_ref()?.invoices.as_ref()?;
    state.find::<Issuer>(TenantId::PROVIDER, &settings.issuer)
}

pub(super) fn letterhead(issuer: &Issuer) -> Vec<String> {
    issuer.postal_address.as_ref().map_or_else(|| issuer.address.clone(), PostalAddress::lines)
}

/// The place of the postcode has changed between releases, so the order of the words does not count.
pub(super) fn has_letterhead(issuer: &Issuer, lines: &[String]) -> bool {
    let words = |lines: &[String]| {
        let mut words: Vec<String> =
            lines.iter().flat_map(|line| line.split_whitespace()).map(str::to_owned).collect();
        words.sort();
        words
    };
    words(&letterhead(issuer)) == words(lines)
}

#[cfg(test)]
mod tests;
