//! Rate decks: call prices by prefix, with peak hours and markup. Used for billing tenants and for least-cost routing
//! (LCR).

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_callflow::step::Schedule;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::markup::{CallPriceChange, Markup};
use crate::billing::money::Money;
use crate::billing::origin::CallOrigin;
use crate::billing::rate::Rate;
use crate::bounds::{RATE_DECKS_MAX, RATES_MAX, excerpt};
use crate::config::{Kind, Reference, Resource, ResourceEnv, ValidationError, check_e164, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// Call prices by the prefix of the called number. The rate with the longest matching prefix applies.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RateDeck {
    /// Name. The name by which accounts, trunks and other decks refer to the deck. Example: `"retail-gbp"`.
    #[n(1)]
    pub name: String,
    /// Currency. An ISO 4217 code. It must be the currency of every tenant that is billed by the deck. Example:
    /// `"GBP"`.
    #[n(2)]
    pub currency: String,
    /// Rates. Up to 5,000 rates; import larger decks from a file. A number without a matching rate cannot be called.
    /// Example: `[{"prefix": "+4420", "per_minute": "0.012"}]`.
    #[n(3)]
    pub rates: Vec<Rate>,
    /// Peak hours. Outside these hours, in the calling tenant's time zone, a rate's `off_peak` price applies. The
    /// format is that of the call-flow step `schedule`. If omitted, `per_minute` always applies.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peak: Option<Schedule>,
    /// Allow calls below cost. Tenants on this deck may call a number even if every carrier costs more than they pay.
    #[n(5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub below_cost: bool,
    /// Markup. Prices numbers from another deck's rates and peak hours, plus a percentage. A rate of this deck takes
    /// precedence if its prefix is at least as long.
    #[n(6, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub markup: Option<Markup>,
    /// Price changes. Up to 64. From its time on, each changes all call prices of this deck and of the decks that are
    /// built on it by a percentage. SMS and streams keep their prices. Tandem mails a notice to the tenants. If
    /// omitted, an existing deck keeps its list, and `[]` removes it. Example:
    /// `[{"from":"2028-04-01T00:00:00+01:00","percent":"5"}]`.
    #[n(400, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub price_changes: Option<Vec<CallPriceChange>>,
    /// Import mapping. How to read this deck's rate sheets, for imports that give no mapping: up to 64 pairs of a field
    /// and a column. If omitted, an existing deck keeps its mapping; an empty list removes it. Example:
    /// `["per_minute=Rate USD"]`.
    #[n(7, since = 3)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import_map: Option<Vec<String>>,
    /// Stream price. The price per minute of each audio stream to a voice agent or a listener, billed by the second. If
    /// omitted, it follows from `markup`, or streams are free. Example: `"0.02"`.
    #[n(20, since = 4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub stream_per_minute: Option<Money>,
    /// SMS prices. Up to 5,000 prices by destination prefix. A number without one cannot be sent an SMS. If omitted, an
    /// existing deck keeps its prices; an empty list removes them.
    #[n(8, since = 4)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sms: Option<Vec<crate::config::SmsRate>>,
    /// Reseller. The tenant that manages the deck. Only its customers can have it. Once set, it stays. Example:
    /// `"partner"`.
    #[n(79, since = 5)]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reseller: String,
    /// Special prices of. The customer for whom these prices are made. No reseller can choose such a deck for its own
    /// customers. If omitted, an existing deck keeps its value, and `""` removes it. Example: `"acme"`.
    #[n(401, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub special_for: Option<String>,
}

/// The most pairs in `import_map`, and the most bytes of each.
const IMPORT_MAP_MAX: usize = 64;
const IMPORT_PAIR_BYTES_MAX: usize = 256;

impl Resource for RateDeck {
    const NOUN: &'static str = "rate deck";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = RATE_DECKS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn keep_runtime_fields(&mut self, former: &Self) {
        if self.reseller.is_empty() {
            self.reseller.clone_from(&former.reseller);
        }
    }

    fn is_ordered(&self, _: &State, _: TenantId) -> bool {
        !self.reseller.is_empty()
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if !self.reseller.is_empty() {
            check_name("reseller", &self.reseller)?;
        }
        if let Some(customer) = self.special_for.as_ref().filter(|name| !name.is_empty()) {
            check_name("special_for", customer)?;
        }
        check_currency(&self.currency)?;
        if self.rates.len() > RATES_MAX {
            return Err(ValidationError::new(
                "rates",
                reason!(BadList as at_most(most = RATES_MAX), "are more than {RATES_MAX}"),
            ));
        }
        for rate in &self.rates {
            check_e164("rates", &rate.prefix).map_err(|unfit| {
                ValidationError::new(
                    "rates",
                    reason!(BadNumber, "have {:?}, which {}", excerpt(&rate.prefix), unfit.why),
                )
            })?;
            if rate.has_negative_price() {
                return Err(ValidationError::new(
                    "rates",
                    reason!(OutOfRange, "have a price below zero for {}", rate.prefix),
                ));
            }
            rate.check_conditions()?;
        }
        if self.peak.as_ref().is_some_and(|peak| peak.open.is_empty()) {
            return Err(ValidationError::new(
                "peak",
                reason!(Required as expects(example = "Mon-Fri 08:00-18:00"), "has no hours, such as \"{example}\""),
            ));
        }
        if self.peak.as_ref().is_some_and(|peak| !peak.holiday_lists.is_empty()) {
            return Err(ValidationError::new("peak", reason!(NotApplicable, "cannot have `holiday_lists`")));
        }
        let allowed_range = Money(0)..=Money(1_000_000_000);
        if self.markup.as_ref().is_some_and(|markup| !allowed_range.contains(&markup.percent)) {
            return Err(ValidationError::new(
                "markup",
                reason!(OutOfRange, "has no percentage of 0 to 1000"),
            ));
        }
        CallPriceChange::check(self.price_changes.as_deref().unwrap_or_default())?;
        check_import_map(self.import_map.as_deref().unwrap_or_default())?;
        if self.stream_per_minute.is_some_and(|price| price < Money(0)) {
            return Err(ValidationError::new(
                "stream_per_minute",
                reason!(OutOfRange as negative, "is below zero"),
            ));
        }
        crate::sms::check_sms_rates(self.sms.as_deref().unwrap_or_default())?;
        let twice = self.rates.windows(2).find_map(|two| match two {
            [one, other] if one.prefix > other.prefix => Some(&other.prefix),
            [one, other]
                if one.prefix == other.prefix && !(one.has_conditions() || other.has_conditions()) =>
            {
                Some(&other.prefix)
            }
            _ => None,
        });
        let mut by_prefix = self.rates.chunk_by(|one, other| one.prefix == other.prefix);
        let twice =
            twice.or_else(|| Some(&by_prefix.find(|rates| Rate::are_ambiguous(rates))?.first()?.prefix));
        twice.map_or(Ok(()), |prefix| {
            Err(ValidationError::new("rates", reason!(Duplicate, "have {prefix} twice")))
        })
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        let former = state.find::<RateDeck>(TenantId::PROVIDER, &self.name);
        let is_other = former.is_some_and(|former| former.currency != self.currency);
        if is_other && state.rate_tables(&self.name).next().is_some() {
            return Err(ValidationError::new(
                "currency",
                reason!(
                    CurrencyMismatch,
                    "can't change: the rate deck has imported versions; create another deck",
                    was = "can't change: the deck has imported price lists; make another one"
                ),
            ));
        }
        self.markup.iter().try_for_each(|markup| markup.check_chain(state, self))?;
        let own = Reference { kind: Kind::RateDeck, key: self.name.clone() };
        check_currency_of_payers(state, &own, &self.currency)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let on = self.markup.iter().map(|markup| markup.on.clone());
        on.map(|key| Reference { kind: Kind::RateDeck, key }).collect()
    }

    fn prepare(
        &mut self,
        _: Option<&RateDeck>,
        _domain: &str,
        _edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.rates.sort_by(|one, other| one.prefix.cmp(&other.prefix));
        for rate in &mut self.rates {
            rate.origins.sort();
            rate.origins.dedup();
        }
        self.sms.iter_mut().for_each(|rates| rates.sort_by(|one, other| one.prefix.cmp(&other.prefix)));
        Ok(())
    }
}

impl RateDeck {
    /// The rate for a call without a caller ID.
    pub fn rate(&self, number: &str) -> Option<&Rate> {
        self.rate_from(number, CallOrigin::default())
    }

    /// Of the rates that apply to a call, the one with the longest prefix, and then with the closest conditions.
    pub fn rate_from(&self, number: &str, origin: CallOrigin<'_>) -> Option<&Rate> {
        self.by_prefix(number).find_map(|rates| {
            let fitting =
                rates.filter_map(|rate| Some((origin.fit(&rate.origins, rate.jurisdiction)?, rate)));
            fitting.max_by_key(|(fit, _)| *fit).map(|(_, rate)| rate)
        })
    }

    /// The rate with the longest prefix among those that state a class, whatever its conditions.
    pub fn classed_rate(&self, number: &str) -> Option<&Rate> {
        self.by_prefix(number).flatten().find(|rate| rate.class.is_some())
    }

    /// The rates of each prefix of a number, longest first.
    fn by_prefix(&self, number: &str) -> impl Iterator<Item = impl Iterator<Item = &Rate>> {
        (1..=number.len()).rev().filter_map(|length| number.get(..length)).map(move |prefix| {
            let first = self.rates.partition_point(|rate| rate.prefix.as_str() < prefix);
            self.rates.iter().skip(first).take_while(move |rate| rate.prefix == prefix)
        })
    }
}

pub(crate) fn check_import_map(pairs: &[String]) -> Result<(), ValidationError> {
    let is_pair = |pair: &String| pair.contains('=') && pair.len() <= IMPORT_PAIR_BYTES_MAX;
    if pairs.len() <= IMPORT_MAP_MAX && pairs.iter().all(is_pair) {
        return Ok(());
    }
    let why = reason!(
        BadList as too_long(most = IMPORT_PAIR_BYTES_MAX),
        "must have at most {IMPORT_MAP_MAX} pairs FIELD=HEADER of up to {IMPORT_PAIR_BYTES_MAX} bytes"
    );
    Err(ValidationError::new("import_map", why))
}

pub(crate) fn check_currency(currency: &str) -> Result<(), ValidationError> {
    if currency.len() == 3 && currency.bytes().all(|b| b.is_ascii_uppercase()) {
        return Ok(());
    }
    Err(ValidationError::new(
        "currency",
        reason!(
            BadCurrency as expects(example = "GBP"),
            "is not an ISO 4217 code, such as {example}",
            was = "is no ISO 4217 code, such as GBP"
        ),
    ))
}

/// Checks that a rate deck or plan has the currency of every tenant that uses it.
pub(crate) fn check_currency_of_payers(
    state: &State,
    of: &Reference,
    currency: &str,
) -> Result<(), ValidationError> {
    let tenants = state.referring_to(TenantId::PROVIDER, of).filter(|by| by.kind == Kind::Tenant);
    let mut payers = tenants.filter_map(|by| state.tenant_by_name(&by.key));
    match payers.find(|(_, tenant)| tenant.currency != currency) {
        Some((_, tenant)) => Err(ValidationError::new(
            "currency",
            reason!(
                CurrencyMismatch,
                "differs from the currency of tenant {}, which uses it",
                was = "is another than that of tenant {}, who pays by it",
                tenant.name
            ),
        )),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::FakeEnv;

    fn deck(prefixes: &[&str]) -> RateDeck {
        let row = |prefix: &&str| format!(r#"{{"prefix":{prefix:?},"per_minute":"0.01"}}"#);
        let rates = prefixes.iter().map(|prefix| serde_json::from_str(&row(prefix)).unwrap()).collect();
        let mut deck =
            RateDeck { name: "retail".into(), currency: "GBP".into(), rates, ..RateDeck::default() };
        deck.complete(None, "", &FakeEnv).unwrap();
        deck
    }

    #[test]
    fn the_longest_prefix_selects_the_rate() {
        let deck = deck(&["+44", "+1", "+1234", "+447"]);
        assert_eq!(deck.check(), Ok(()));
        let of = |number| deck.rate(number).map(|rate| rate.prefix.as_str());
        assert_eq!(
            [of("+12345678"), of("+1999"), of("+4420"), of("+49")],
            [Some("+1234"), Some("+1"), Some("+44"), None]
        );
    }

    #[test]
    fn invalid_rates_are_refused() {
        for odd in [&["44"][..], &["+44", "+44"], &["+"], &["+4a"]] {
            assert_eq!(deck(odd).check().map_err(|unfit| unfit.field), Err("rates"), "{odd:?}");
        }
        let mut below = deck(&["+44"]);
        below.rates[0].connect = Money(-1);
        assert!(below.check().is_err());
    }

    #[test]
    fn a_rate_round_trips_through_json() {
        let row =
            r#"{"prefix":"+44","per_minute":"0.012","connect":"0.00","increments":"60/1","minimum":"0.00"}"#;
        let rate: Rate = serde_json::from_str(row).unwrap();
        assert_eq!(serde_json::to_string(&rate).unwrap(), row);
        assert_eq!(rate.tariff().price(61).unwrap().to_string(), "0.0122");
        for odd in [r#"{"prefix":"+44"}"#, r#"{"prefix":"+44","per_minut":"1"}"#] {
            assert!(serde_json::from_str::<Rate>(odd).is_err(), "{odd}: calls would be free");
        }
    }

    #[test]
    fn rates_share_a_prefix_only_if_no_call_fits_two_equally_well() {
        let check = |conditions: [&str; 2]| {
            let rate = |more: &str| serde_json::from_str(&format!(r#"{{"prefix":"+1",{more}}}"#)).unwrap();
            RateDeck { rates: conditions.map(rate).to_vec(), ..deck(&[]) }.check().is_ok()
        };
        let french = r#""per_minute":"1","origins":["+33"]"#;
        assert!(check([french, r#""barred":true"#]));
        assert!(check([french, r#""per_minute":"2","origins":["+33"],"jurisdiction":"indeterminate""#]));
        assert!(!check([french, r#""per_minute":"2","origins":["+32","+33"]"#]));
        assert!(!check([french, r#""per_minute":"2","origins":["49"]"#]));
    }
}
