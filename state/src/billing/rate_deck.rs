//! Price lists.

use serde::{Deserialize, Serialize};
use tandem_callflow::step::Schedule;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::money::{Increments, Money, Tariff};
use crate::bounds::{RATE_DECKS_MAX, RATES_MAX, shown};
use crate::config::{Edge, Kind, Reference, Resource, Unfit, check_name, e164};
use crate::ids::TenantId;
use crate::numbers::class::NumberClass;
use crate::tables::State;

/// What calls to outside cost, by the number that is called: the row with the longest prefix has the price.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RateDeck {
    /// Such as `retail-gbp`.
    #[n(1)]
    pub name: String,
    /// ISO 4217: whoever pays by it has an account in that.
    #[n(2)]
    pub currency: String,
    /// A number that no row fits can't be called.
    #[n(3)]
    pub rates: Vec<Rate>,
    /// Outside of these hours the `off_peak` price of a rate counts, by the clock of the tenant who calls. It is written as that of the callflow step
    /// `schedule`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peak: Option<Schedule>,
    /// Tenants who pay by it may call where every carrier costs more than they pay.
    #[n(5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub below_cost: bool,
    /// Numbers that it has no price for cost what another deck says, and so much more. A price of its own counts where its prefix is as long.
    #[n(6, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub markup: Option<Markup>,
}

/// Prices that follow those of a carrier.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Markup {
    /// The rate deck whose prices count.
    #[n(1)]
    pub on: String,
    /// What is added to each, such as `"20"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub percent: Money,
}

impl Markup {
    /// The price of another deck as this one has it. What is not whole is rounded up.
    pub fn applied(&self, rate: Rate) -> Rate {
        let more = |Money(amount)| {
            let percent = i128::from(self.percent.0) + HUNDRED;
            let raised = (i128::from(amount) * percent + HUNDRED - 1).div_euclid(HUNDRED);
            Money(i64::try_from(raised).unwrap_or(i64::MAX))
        };
        let Rate { per_minute, connect, minimum, off_peak, .. } = rate;
        Rate {
            per_minute: more(per_minute),
            connect: more(connect),
            minimum: more(minimum),
            off_peak: off_peak.map(more),
            ..rate
        }
    }
}

/// Percent, as an amount has them.
const HUNDRED: i128 = 100_000_000;

/// A row of a price list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Rate {
    /// How the numbers begin, such as `+4490`.
    #[n(1)]
    pub prefix: String,
    /// For a minute, such as `"0.012"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub per_minute: Money,
    /// For being connected; nothing when left out.
    #[n(3)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub connect: Money,
    /// How talk is counted: `"60/1"` is 60 seconds at least, and then each one. `"1/1"` when left out.
    #[n(4)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub increments: Increments,
    /// The least that an answered call costs.
    #[n(5)]
    #[serde(default)]
    #[schema(value_type = String)]
    pub minimum: Money,
    /// What kind of number it is. Left out, the switch knows premium rate, satellite and other such numbers by itself, and the rest by
    /// their country.
    #[n(6)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<NumberClass>,
    /// For a minute outside of the deck's `peak` hours.
    #[n(7)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub off_peak: Option<Money>,
}

impl Rate {
    /// What a call costs by it.
    pub fn tariff(&self) -> Tariff {
        let Rate { per_minute, connect, increments, minimum, .. } = *self;
        Tariff { per_minute, connect, increments, minimum }
    }

    /// Nobody is paid for calling.
    pub fn is_below_zero(&self) -> bool {
        let Rate { per_minute, connect, minimum, off_peak, .. } = self;
        let amounts = [per_minute, connect, minimum].into_iter().chain(off_peak);
        amounts.into_iter().any(|amount| *amount < Money(0))
    }
}

impl Resource for RateDeck {
    const NOUN: &'static str = "rate deck";
    const KEY: &'static str = "name";
    const IS_OF_PROVIDER: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = RATE_DECKS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        if self.rates.len() > RATES_MAX {
            return Err(Unfit::new("rates", format!("are more than {RATES_MAX}")));
        }
        for rate in &self.rates {
            e164("rates", &rate.prefix).map_err(|unfit| {
                Unfit::new("rates", format!("have {:?}, which {}", shown(&rate.prefix), unfit.why))
            })?;
            if rate.is_below_zero() {
                return Err(Unfit::new("rates", format!("have a price below zero for {}", rate.prefix)));
            }
        }
        if self.peak.as_ref().is_some_and(|peak| peak.open.is_empty()) {
            return Err(Unfit::new("peak", "has no hours, such as \"Mon-Fri 08:00-18:00\""));
        }
        let least = Money(0)..=Money(1_000_000_000);
        if self.markup.as_ref().is_some_and(|markup| !least.contains(&markup.percent)) {
            return Err(Unfit::new("markup", "has no percentage of 0 to 1000"));
        }
        let twice = self.rates.windows(2).find_map(|two| match two {
            [one, other] if one.prefix >= other.prefix => Some(&other.prefix),
            _ => None,
        });
        twice.map_or(Ok(()), |prefix| Err(Unfit::new("rates", format!("have {prefix} twice"))))
    }

    fn goes_with(&self, state: &State, _: TenantId) -> Result<(), Unfit> {
        let former = state.find::<RateDeck>(TenantId::PROVIDER, &self.name);
        let is_other = former.is_some_and(|former| former.currency != self.currency);
        if is_other && state.rate_tables(&self.name).next().is_some() {
            return Err(Unfit::new(
                "currency",
                "can't change: the deck has imported price lists; make another one",
            ));
        }
        let own = Reference { kind: Kind::RateDeck, key: self.name.clone() };
        let users = || state.referring_to(TenantId::PROVIDER, &own);
        if let Some(markup) = &self.markup {
            let on = state.find::<RateDeck>(TenantId::PROVIDER, &markup.on);
            let is_on_markup = on.is_none_or(|on| on.markup.is_some() || on.name == self.name);
            if is_on_markup || users().any(|by| by.kind == Kind::RateDeck) {
                return Err(Unfit::new("markup", "is on a deck that has one too"));
            }
            if on.is_some_and(|on| on.currency != self.currency) {
                return Err(Unfit::new("markup", "is on a deck in another currency"));
            }
        }
        check_currency_of_payers(state, &own, &self.currency)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let on = self.markup.iter().map(|markup| markup.on.clone());
        on.map(|key| Reference { kind: Kind::RateDeck, key }).collect()
    }

    fn complete(&mut self, _former: Option<&RateDeck>, _domain: &str, _edge: &dyn Edge) -> Result<(), Unfit> {
        self.rates.sort_by(|one, other| one.prefix.cmp(&other.prefix));
        Ok(())
    }
}

impl RateDeck {
    /// The row of a number: the one with the longest prefix.
    pub fn rate(&self, number: &str) -> Option<&Rate> {
        let lengths = (1..=number.len()).rev();
        let mut prefixes = lengths.filter_map(|length| number.get(..length));
        prefixes.find_map(|prefix| {
            let found = self.rates.binary_search_by(|rate| rate.prefix.as_str().cmp(prefix));
            self.rates.get(found.ok()?)
        })
    }
}

pub(crate) fn check_currency(currency: &str) -> Result<(), Unfit> {
    if currency.len() == 3 && currency.bytes().all(|b| b.is_ascii_uppercase()) {
        return Ok(());
    }
    Err(Unfit::new("currency", "is no ISO 4217 code, such as GBP"))
}

/// A rate deck or a plan has the currency of all tenants who pay by it.
pub(crate) fn check_currency_of_payers(state: &State, of: &Reference, currency: &str) -> Result<(), Unfit> {
    let tenants = state.referring_to(TenantId::PROVIDER, of).filter(|by| by.kind == Kind::Tenant);
    let mut payers = tenants.filter_map(|by| state.tenant_by_name(&by.key));
    match payers.find(|(_, tenant)| tenant.currency != currency) {
        Some((_, tenant)) => Err(Unfit::new(
            "currency",
            format!("is another than that of tenant {}, who pays by it", tenant.name),
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Told;

    #[test]
    fn a_markup_is_rounded_up() {
        let markup = Markup { on: "carrier-a".into(), percent: "12.5".parse().unwrap() };
        let rate: Rate =
            serde_json::from_str(r#"{"prefix":"+49","per_minute":"0.000001","connect":"0.08"}"#).unwrap();
        let sold = markup.applied(rate);
        assert_eq!((sold.per_minute, sold.connect, sold.minimum), (Money(2), Money(90_000), Money(0)));
    }

    fn deck(prefixes: &[&str]) -> RateDeck {
        let row = |prefix: &&str| format!(r#"{{"prefix":{prefix:?},"per_minute":"0.01"}}"#);
        let rates = prefixes.iter().map(|prefix| serde_json::from_str(&row(prefix)).unwrap()).collect();
        let mut deck =
            RateDeck { name: "retail".into(), currency: "GBP".into(), rates, ..RateDeck::default() };
        deck.complete(None, "", &Told).unwrap();
        deck
    }

    #[test]
    fn the_longest_prefix_has_the_price() {
        let deck = deck(&["+44", "+1", "+1234", "+447"]);
        assert_eq!(deck.check(), Ok(()));
        let of = |number| deck.rate(number).map(|rate| rate.prefix.as_str());
        assert_eq!(
            [of("+12345678"), of("+1999"), of("+4420"), of("+49")],
            [Some("+1234"), Some("+1"), Some("+44"), None]
        );
    }

    #[test]
    fn odd_rows_are_refused() {
        for odd in [&["44"][..], &["+44", "+44"], &["+"], &["+4a"]] {
            assert_eq!(deck(odd).check().map_err(|unfit| unfit.field), Err("rates"), "{odd:?}");
        }
        let mut below = deck(&["+44"]);
        below.rates[0].connect = Money(-1);
        assert!(below.check().is_err());
    }

    #[test]
    fn a_row_is_written_as_one() {
        let row =
            r#"{"prefix":"+44","per_minute":"0.012","connect":"0.00","increments":"60/1","minimum":"0.00"}"#;
        let rate: Rate = serde_json::from_str(row).unwrap();
        assert_eq!(serde_json::to_string(&rate).unwrap(), row);
        assert_eq!(rate.tariff().price(61).unwrap().to_string(), "0.0122");
        for odd in [r#"{"prefix":"+44"}"#, r#"{"prefix":"+44","per_minut":"1"}"#] {
            assert!(serde_json::from_str::<Rate>(odd).is_err(), "{odd}: it would be free");
        }
    }
}
