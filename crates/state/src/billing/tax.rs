//! Taxes and surcharges: a tenant's settings, the treatment that a ledger entry keeps, and the sums of a document.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::address::check_line;
use super::money::Money;
use super::origin::Jurisdiction;
use crate::config::{InvoiceSettings, Pricing, ValidationError};
use crate::numbers::class::NumberClass;

/// The name of the tax that `tax_percent` sets.
pub const GENERAL_TAX: &str = "Tax";
/// A rate of 100 percent.
pub(super) const WHOLE: Money = Money(100_000_000);
/// The most taxes of a tenant, and the most surcharges. Each ledger entry repeats the taxes.
const TAXES_MAX: usize = 16;

/// The kind of product that a charge is for. It selects the taxes. `calls` includes `interstate_calls` and
/// `intrastate_calls`, which go by the US states of both numbers, and `international_calls`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChargeKind {
    #[n(1)]
    Plan,
    #[n(2)]
    Extensions,
    #[n(3)]
    Number,
    #[n(4)]
    Addon,
    #[n(5)]
    Calls,
    #[n(6)]
    Sms,
    #[n(7)]
    OneTime,
    #[n(8)]
    Hardware,
    #[n(9)]
    Surcharge,
    #[n(10, since = 6)]
    InterstateCalls,
    #[n(11, since = 6)]
    IntrastateCalls,
    #[n(12, since = 6)]
    InternationalCalls,
}

impl ChargeKind {
    const OF_CALLS: [ChargeKind; 4] = [
        ChargeKind::Calls,
        ChargeKind::InterstateCalls,
        ChargeKind::IntrastateCalls,
        ChargeKind::InternationalCalls,
    ];

    pub fn is_calls(self) -> bool {
        ChargeKind::OF_CALLS.contains(&self)
    }
}

/// The tax category of EN 16931. All but `standard` say why there is no tax. The setting `reverse_charge` selects that
/// category.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum TaxCategory {
    #[default]
    #[n(1)]
    Standard,
    #[n(2)]
    ZeroRated,
    #[n(3)]
    Exempt,
    #[n(4)]
    OutsideScope,
    #[n(5)]
    Export,
    #[n(6)]
    ReverseCharge,
}

/// A tax that is a percentage of the net amount.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Tax {
    /// Name. It is printed on invoices. Example: `"State sales tax"`.
    #[n(1)]
    pub name: String,
    /// Rate. In percent, above 0 and up to 100. Example: `"6.25"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub percent: Money,
    /// Taxed charges. The kinds of charge that the tax applies to. If omitted, it applies to all.
    #[n(3)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub on: Vec<ChargeKind>,
    /// Place. The state, city or other authority that gets the tax. The tax report has a row for each. Example:
    /// `"US-TX"`.
    #[n(4, since = 6)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub place: String,
}

/// A monthly fee for each line, such as an E911 fee.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Surcharge {
    /// Name. It is printed on invoices. Example: `"E911 fee"`.
    #[n(1)]
    pub name: String,
    /// Monthly amount. The fee of one line for a whole month. Example: `"1.50"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Line. Whether each DID or each extension is a line.
    #[n(3)]
    pub per: SurchargeUnit,
    /// Place. The state, city or other authority that gets the surcharge. Example: `"US-TX"`.
    #[n(4, since = 6)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub place: String,
    /// Whole months. The amount is due in full for the most lines that the month has had, and not pro rata.
    #[n(5, since = 6)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub whole_months: bool,
}

/// The unit of a surcharge: each DID (`number`), or each `extension` while the tenant has a plan or a DID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SurchargeUnit {
    #[n(1)]
    Number,
    #[n(2)]
    Extension,
}

/// The issuer that invoices a charge, and its taxes.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Treatment {
    /// Empty if the tenant gets no invoices.
    #[n(1)]
    pub issuer: String,
    #[n(2)]
    pub pricing: Pricing,
    #[n(3)]
    pub category: TaxCategory,
    #[n(4)]
    pub exemption_reason: String,
    /// Each has a rate above zero.
    #[n(5)]
    pub taxes: Vec<Tax>,
}

/// One tax at one rate on an invoice or credit note. Untaxed lines have a row without a name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct TaxSum {
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub percent: Money,
    #[n(3)]
    pub category: TaxCategory,
    /// The net amount of the lines that it applies to.
    #[n(4)]
    pub net: Money,
    #[n(5)]
    pub tax: Money,
    /// The part of `tax` that gross prices include.
    #[n(6)]
    pub included: Money,
    #[n(7, since = 6)]
    pub place: String,
    /// The invoice has net prices, and its tax is rounded to zero. `included` cannot tell that.
    #[n(8, since = 7)]
    pub hides_net_prices: bool,
}

/// The name of a tax or surcharge in the ledger.
pub fn levy_title(name: &str, place: &str) -> String {
    if place.is_empty() { name.to_owned() } else { format!("{name} ({place})") }
}

impl Tax {
    pub(super) fn is_on(&self, kind: ChargeKind) -> bool {
        self.on.is_empty()
            || self.on.contains(&kind)
            || (kind.is_calls() && self.on.contains(&ChargeKind::Calls))
    }
}

impl Treatment {
    /// The treatment without tax rules.
    pub fn of(settings: Option<&InvoiceSettings>) -> Treatment {
        let Some(settings) = settings else { return Treatment::default() };
        let category = match settings.reverse_charge {
            true => TaxCategory::ReverseCharge,
            false => settings.tax_category.unwrap_or_default(),
        };
        let general = Tax { name: GENERAL_TAX.to_owned(), percent: settings.tax_percent, ..Tax::default() };
        let taxes = std::iter::once(general).chain(settings.taxes.iter().flatten().cloned());
        let is_taxed = category == TaxCategory::Standard;
        Treatment {
            issuer: settings.issuer.clone(),
            pricing: settings.pricing.unwrap_or_default(),
            category,
            exemption_reason: settings.tax_exemption_reason.clone().filter(|_| !is_taxed).unwrap_or_default(),
            taxes: taxes.filter(|tax| is_taxed && tax.percent > Money(0)).collect(),
        }
    }

    pub fn is_invoiced(&self) -> bool {
        !self.issuer.is_empty()
    }

    pub fn taxes_on(&self, kind: ChargeKind) -> impl Iterator<Item = &Tax> {
        self.taxes.iter().filter(move |tax| tax.is_on(kind))
    }

    /// The sum of all rates on a kind of charge.
    pub fn percent_on(&self, kind: ChargeKind) -> Money {
        self.taxes_on(kind).map(|tax| tax.percent).sum()
    }

    /// The unrounded tax that an invoice adds to a price. It is zero for gross prices.
    pub fn added_tax(&self, kind: ChargeKind, amount: Money) -> Money {
        amount.share(self.added_percent(kind), WHOLE)
    }

    /// A price without the tax that it includes.
    pub(super) fn without_included_tax(&self, kind: ChargeKind, amount: Money) -> Money {
        amount.share(WHOLE, WHOLE.plus(self.percent_on(kind)).minus(self.added_percent(kind)))
    }

    /// The price of the calls or SMS that `funds` pay for, together with their added tax.
    pub(super) fn usage_within(&self, funds: Money) -> Money {
        let percent = self.most_added_percent(ChargeKind::Calls).max(self.added_percent(ChargeKind::Sms));
        funds.share(WHOLE, WHOLE.plus(percent))
    }

    /// Like [`Treatment::added_tax`], for a price of calls whose jurisdiction is not known yet.
    pub(super) fn most_added_tax(&self, kind: ChargeKind, amount: Money) -> Money {
        amount.share(self.most_added_percent(kind), WHOLE)
    }

    fn most_added_percent(&self, kind: ChargeKind) -> Money {
        let kinds = ChargeKind::OF_CALLS.into_iter().filter(|_| kind == ChargeKind::Calls);
        kinds.map(|one| self.added_percent(one)).fold(self.added_percent(kind), Money::max)
    }

    /// The kind of a call's charge. International calls differ from others only where a tax names them.
    pub(super) fn kind_of_call(&self, jurisdiction: Option<Jurisdiction>, class: NumberClass) -> ChargeKind {
        let is_named = || self.taxes.iter().any(|tax| tax.on.contains(&ChargeKind::InternationalCalls));
        match jurisdiction {
            Some(Jurisdiction::Interstate) => ChargeKind::InterstateCalls,
            Some(Jurisdiction::Intrastate) => ChargeKind::IntrastateCalls,
            _ if is_foreign(class) && is_named() => ChargeKind::InternationalCalls,
            _ => ChargeKind::Calls,
        }
    }

    fn added_percent(&self, kind: ChargeKind) -> Money {
        if self.pricing == Pricing::Net { self.percent_on(kind) } else { Money(0) }
    }
}

fn is_foreign(class: NumberClass) -> bool {
    matches!(class, NumberClass::International | NumberClass::Satellite | NumberClass::HighRisk)
}

impl Money {
    /// The fraction `part / whole` of this amount, truncated towards zero. A `whole` of zero needs a `part` of zero.
    #[must_use]
    pub fn share(self, part: Money, whole: Money) -> Money {
        let product = i128::from(self.0) * i128::from(part.0);
        let share = product.checked_div(i128::from(whole.0)).unwrap_or(product);
        Money(i64::try_from(share).unwrap_or(self.0))
    }
}

impl InvoiceSettings {
    pub(super) fn check_taxes(&self) -> Result<(), ValidationError> {
        let taxes = self.taxes.as_deref().unwrap_or_default();
        let surcharges = self.surcharges.as_deref().unwrap_or_default();
        let general = (self.tax_percent > Money(0)).then_some(GENERAL_TAX);
        check_names("taxes", taxes.len(), taxes.iter().map(|tax| tax.name.as_str()).chain(general))?;
        check_names("surcharges", surcharges.len(), surcharges.iter().map(|one| one.name.as_str()))?;
        let mut places = taxes.iter().map(|tax| &tax.place).chain(surcharges.iter().map(|one| &one.place));
        places.try_for_each(|place| check_line("account", place))?;
        if taxes.iter().any(|tax| tax.percent <= Money(0) || tax.percent > WHOLE) {
            return error(
                reason!(OutOfRange as at_most(most = 100), "has a tax that is not above 0 and at most {most} percent"),
            );
        }
        if taxes.iter().any(|tax| tax.on.iter().collect::<BTreeSet<_>>().len() < tax.on.len()) {
            return error(reason!(Duplicate, "has a tax that lists a kind of charge twice"));
        }
        if surcharges.iter().any(|one| one.monthly <= Money(0)) {
            return error(reason!(OutOfRange, "has a surcharge that is not above zero"));
        }
        self.check_category(general.is_some() || !taxes.is_empty())
    }

    fn check_category(&self, has_taxes: bool) -> Result<(), ValidationError> {
        let why = self.tax_exemption_reason.as_deref().unwrap_or_default();
        check_line("account", why)?;
        match self.tax_category.unwrap_or_default() {
            TaxCategory::Standard => Ok(()),
            TaxCategory::ReverseCharge => error(reason!(
                NotApplicable,
                "has the `tax_category` reverse_charge: set `reverse_charge` instead"
            )),
            _ if has_taxes || self.reverse_charge => error(reason!(
                NotApplicable,
                "has a `tax_category` without tax, and also a tax or reverse charge: choose the category standard"
            )),
            TaxCategory::Exempt if why.trim().is_empty() => {
                error(reason!(Required, "needs a `tax_exemption_reason` for the category exempt"))
            }
            _ => Ok(()),
        }
    }
}

fn error(why: Reason) -> Result<(), ValidationError> {
    Err(ValidationError::new("account", why))
}

fn check_names<'a>(
    list: &str,
    count: usize,
    names: impl Iterator<Item = &'a str>,
) -> Result<(), ValidationError> {
    if count > TAXES_MAX {
        return error(reason!(BadList as at_most(most = TAXES_MAX), "has more than {TAXES_MAX} {list}"));
    }
    let mut seen = BTreeSet::new();
    for name in names {
        check_line("account", name)?;
        if name.trim().is_empty() || !seen.insert(name) {
            return error(reason!(Duplicate, "needs a name of its own for each of its {list}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn settings(mut given: Value) -> InvoiceSettings {
        given["issuer"] = "us".into();
        serde_json::from_value(given).unwrap()
    }

    #[test]
    fn an_update_keeps_the_taxes_that_it_omits_and_removes_an_empty_list() {
        let former = settings(json!({"taxes": [{"name": "State", "percent": "5"}],
            "surcharges": [{"name": "E911", "monthly": "1", "per": "number"}]}));
        let mut update = settings(json!({"surcharges": []}));
        update.keep_omitted(Some(&former));
        assert_eq!((update.taxes, update.surcharges), (former.taxes, None));
    }

    #[test]
    fn contradictory_tax_settings_are_refused() {
        for (given, is_valid) in [
            (json!({"tax_category": "exempt", "tax_exemption_reason": "Article 132"}), true),
            (json!({"tax_category": "exempt"}), false),
            (json!({"tax_category": "outside_scope", "tax_percent": "20"}), false),
            (json!({"tax_category": "reverse_charge"}), false),
            (json!({"taxes": [{"name": "Tax", "percent": "5"}]}), true),
            (json!({"taxes": [{"name": "Tax", "percent": "5"}], "tax_percent": "20"}), false),
            (json!({"taxes": [{"name": "State", "percent": "0"}]}), false),
            (json!({"surcharges": [{"name": " ", "monthly": "1", "per": "number"}]}), false),
        ] {
            assert_eq!(settings(given.clone()).check_taxes().is_ok(), is_valid, "{given}");
        }
    }
}
