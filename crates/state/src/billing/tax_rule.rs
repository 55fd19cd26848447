//! Taxes that all customers in a place share, with dated rates. They become a part of each account's [`Treatment`], so
//! a ledger entry keeps the rate of its day.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::address::check_line;
use super::money::Money;
use super::tax::WHOLE;
use super::{ChargeKind, Day, GENERAL_TAX, Tax, TaxCategory, Treatment};
use crate::bounds::TAX_RULES_MAX;
use crate::config::{
    Common, InvoiceSettings, Issuer, Kind, PostalAddress, Reference, Resource, ValidationError, check_name,
};
use crate::ids::TenantId;

const ITEMS_MAX: usize = 64;

/// A tax for all customers whose postal address is in a place. It applies in addition to a tenant's own `taxes`, and
/// not to a tenant with reverse charge or a tax category without tax.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TaxRule {
    /// Name. The name of the rule. Example: `"texas"`.
    #[n(1)]
    pub name: String,
    /// Title. It is printed on invoices. Of the rules with one title, that with the narrowest place applies, and a
    /// tenant's own tax of that name replaces them. If omitted, it is `name`. Example: `"State sales tax"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// General tax. The rule is the VAT or GST, and replaces the tenants' `tax_percent`. It has no title.
    #[n(3)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub general: bool,
    /// Place. A country code, or that with a hyphen and the `region` of the address. Required. Example: `"US-TX"`.
    #[n(4)]
    pub place: String,
    /// Postcodes. The rule applies only to postcodes that begin with one of these. Example: `["787"]`.
    #[n(5)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub postcodes: Vec<String>,
    /// Rates. In the order of their dates. Each lasts until the next, and 0 ends the tax. Required.
    #[n(6)]
    pub rates: Vec<TaxRate>,
    /// Taxed charges. The kinds of charge that the tax applies to. If omitted, it applies to all.
    #[n(7)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub on: Vec<ChargeKind>,
    /// Taxed taxes. The titles of other taxes whose amount this one taxes too. Example: `["Federal USF"]`.
    #[n(8)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub on_taxes: Vec<String>,
    /// Reverse charge. A customer that has a VAT ID owes the tax itself. Only for a general tax.
    #[n(9)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reverse_charge: bool,
    /// Issuers. The issuers that collect the tax. If omitted, these are all of the provider's, and none of a reseller.
    /// Example: `["tandem-ltd"]`.
    #[n(10)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub issuers: Vec<String>,
}

/// The rate of a tax from a date on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TaxRate {
    /// First day. In the tenant's time zone. Only the first rate can omit it. Example: `"2028-01-01"`.
    #[n(1)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Date)]
    pub from: Option<Day>,
    /// Rate. In percent, from 0 to 100. Example: `"6.25"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub percent: Money,
}

/// Without case and spaces.
fn plain(text: &str) -> String {
    text.chars().filter(|c| !c.is_whitespace()).flat_map(char::to_uppercase).collect()
}

impl TaxRule {
    fn label(&self) -> &str {
        match self.general {
            true => GENERAL_TAX,
            false if self.title.is_empty() => &self.name,
            false => &self.title,
        }
    }

    /// How narrow the rule is, if it applies to an issuer's customer at this address.
    fn rank(&self, issuer: &Issuer, address: &PostalAddress) -> Option<(usize, usize, bool)> {
        let region = self.place.strip_prefix(address.country.as_str())?.trim_start_matches('-');
        let collects = if self.issuers.is_empty() {
            issuer.reseller.is_empty()
        } else {
            self.issuers.contains(&issuer.name)
        };
        let postcodes = self.postcodes.iter().map(|start| plain(start));
        let digits = postcodes
            .filter(|start| plain(&address.postcode).starts_with(start))
            .map(|start| start.len())
            .max();
        let is_inside = (region.is_empty() || plain(region) == plain(&address.region))
            && (self.postcodes.is_empty() || digits.is_some());
        (collects && is_inside).then_some((digits.unwrap_or(0), region.len(), !self.issuers.is_empty()))
    }

    fn percent_on(&self, day: Day) -> Option<Money> {
        self.rates.iter().rfind(|rate| rate.from <= Some(day)).map(|rate| rate.percent)
    }

    /// The rules in force for a customer, by title.
    fn chosen<'a>(
        common: &'a Common,
        settings: &InvoiceSettings,
        day: Day,
    ) -> BTreeMap<&'a str, &'a TaxRule> {
        let issuer = common.find::<Issuer>(TenantId::PROVIDER, &settings.issuer);
        let Some((issuer, address)) = issuer.zip(settings.postal_address.as_ref()) else {
            return BTreeMap::new();
        };
        let ranked = common
            .all_of::<TaxRule>(TenantId::PROVIDER)
            .filter_map(|one| Some((one.rank(issuer, address)?, one)));
        let mut ranked = Vec::from_iter(ranked.filter(|(_, rule)| rule.percent_on(day).is_some()));
        ranked.sort_by_key(|(rank, _)| *rank);
        ranked.into_iter().map(|(_, rule)| (rule.label(), rule)).collect()
    }
}

impl Tax {
    /// This tax on the amount of another, as a rate on the charges that both apply to.
    fn upon(&self, other: &Tax) -> Option<Tax> {
        let both =
            self.on.iter().chain(&other.on).copied().filter(|kind| self.is_on(*kind) && other.is_on(*kind));
        let mut on = Vec::from_iter(both);
        on.sort_unstable();
        on.dedup();
        let (name, percent) =
            (format!("{} on {}", self.name, other.name), self.percent.share(other.percent, WHOLE));
        let is_due = percent > Money(0) && (!on.is_empty() || (self.on.is_empty() && other.on.is_empty()));
        is_due.then(|| Tax { name, percent, on, place: self.place.clone() })
    }
}

impl Treatment {
    /// The treatment of a customer's charges on a day: that of its own settings, with the tax rules of its place.
    pub fn on_day(common: &Common, settings: Option<&InvoiceSettings>, day: Day) -> Treatment {
        let mut own = Treatment::of(settings);
        let Some(settings) = settings.filter(|_| own.category == TaxCategory::Standard) else { return own };
        let mut rules = TaxRule::chosen(common, settings, day);
        if let Some(general) = rules.get(GENERAL_TAX) {
            if general.reverse_charge && !settings.vat_id.is_empty() {
                return Treatment { category: TaxCategory::ReverseCharge, taxes: Vec::new(), ..own };
            }
            own.taxes.retain(|tax| tax.name != GENERAL_TAX);
        }
        rules.retain(|title, _| own.taxes.iter().all(|tax| tax.name != *title));
        let tax_of = |rule: &TaxRule| {
            let percent = rule.percent_on(day).filter(|percent| *percent > Money(0))?;
            Some(Tax {
                name: rule.label().to_owned(),
                percent,
                on: rule.on.clone(),
                place: rule.place.clone(),
            })
        };
        let shared = Vec::from_iter(rules.values().filter_map(|rule| Some((*rule, tax_of(rule)?))));
        own.taxes.extend(shared.iter().map(|(_, tax)| tax.clone()));
        let upon = |(rule, tax): &(&TaxRule, Tax)| {
            let taxed = own.taxes.iter().filter(|other| rule.on_taxes.contains(&other.name));
            Vec::from_iter(taxed.filter_map(|other| tax.upon(other)))
        };
        let compound = Vec::from_iter(shared.iter().flat_map(upon));
        own.taxes.extend(compound);
        own
    }
}

impl Resource for TaxRule {
    const NOUN: &'static str = "tax rule";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = TAX_RULES_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn refers_to(&self) -> Vec<Reference> {
        self.issuers.iter().map(|name| Reference { kind: Kind::Issuer, key: name.clone() }).collect()
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_line("title", &self.title)?;
        check_line("place", &self.place)?;
        self.postcodes.iter().try_for_each(|one| check_line("postcodes", one))?;
        self.on_taxes.iter().try_for_each(|one| check_line("on_taxes", one))?;
        let (country, region) =
            self.place.split_once('-').map_or((&*self.place, None), |(one, rest)| (one, Some(rest)));
        let lists = [
            ("postcodes", self.postcodes.len()),
            ("rates", self.rates.len()),
            ("on", self.on.len()),
            ("on_taxes", self.on_taxes.len()),
            ("issuers", self.issuers.len()),
        ];
        let (field, why) = if country.len() != 2
            || !country.bytes().all(|b| b.is_ascii_uppercase())
            || region == Some("")
        {
            (
                "place",
                reason!(BadCountry as expects(example = "DE, US-TX"), "must be a place such as {example}"),
            )
        } else if let Some((field, _)) = lists.into_iter().find(|(_, count)| *count > ITEMS_MAX) {
            (field, reason!(BadList as at_most(most = ITEMS_MAX), "has more than {most} items"))
        } else if self.rates.is_empty() || !self.rates.is_sorted_by(|one, next| one.from < next.from) {
            (
                "rates",
                reason!(
                    OutOfRange,
                    "must have a rate, and be in the order of their dates, each with another"
                ),
            )
        } else if self.rates.iter().any(|rate| !(Money(0)..=WHOLE).contains(&rate.percent)) {
            (
                "rates",
                reason!(OutOfRange as out_of_range(least = 0, most = 100), "must be {least} to {most} percent"),
            )
        } else if self.postcodes.iter().any(|one| one.trim().is_empty()) {
            ("postcodes", reason!(BadFormat, "has an empty postcode"))
        } else if self.general != (self.label() == GENERAL_TAX) || (self.general && !self.title.is_empty()) {
            ("title", reason!(NotApplicable, "is not for the general tax: set only `general`"))
        } else if self.reverse_charge && !self.general {
            ("reverse_charge", reason!(NotApplicable, "needs `general: true`"))
        } else if self.on_taxes.iter().any(|title| title == self.label()) {
            ("on_taxes", reason!(NotApplicable, "names the rule's own tax"))
        } else {
            return Ok(());
        };
        Err(ValidationError::new(field, why))
    }

    /// Of two rules that are equally narrow, neither would be sure to apply.
    fn check_against_state(&self, state: &crate::tables::State, _: TenantId) -> Result<(), ValidationError> {
        let overlap =
            |own: &[String], other: &[String]| own == other || own.iter().any(|one| other.contains(one));
        let is_twin = |other: &&TaxRule| {
            (other.label(), &other.place) == (self.label(), &self.place)
                && other.name != self.name
                && overlap(&self.postcodes, &other.postcodes)
                && overlap(&self.issuers, &other.issuers)
        };
        match state.all_of::<TaxRule>(TenantId::PROVIDER).find(is_twin) {
            Some(other) => Err(ValidationError::new(
                "place",
                reason!(Duplicate, "has this tax by rule {} already: add a dated rate there", other.name),
            )),
            None => Ok(()),
        }
    }
}
