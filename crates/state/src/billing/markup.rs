//! Percentages on the prices of a rate deck: a markup on another deck, and changes from a date. A base deck can have a
//! markup too, so decks form a chain.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::legacy;
use super::money::Money;
use crate::bounds::MARKUPS_MAX;
use crate::config::{Common, Kind, Rate, RateDeck, Reference, ValidationError};
use crate::ids::{ClusterTime, TenantId};

/// 100 percent, in the millionths of [`Money`].
const HUNDRED: i128 = 100_000_000;
const PRICE_CHANGES_MAX: usize = 64;

/// Derives prices from another rate deck, such as a carrier's, by adding a percentage.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Markup {
    /// Base rate deck. The deck whose prices are marked up. It must have the same currency. It can have a markup
    /// itself, up to four in a row. Example: `"carrier-a"`.
    #[n(1)]
    pub on: String,
    /// Percentage. The percentage that is added to each price, from 0 to 1000. Results are rounded up to 0.000001.
    /// Example: `"20"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub percent: Money,
}

/// A change of all of a rate deck's call prices from a time on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CallPriceChange {
    /// Start. Calls that start at or after this time (RFC 3339) have the new prices. Example:
    /// `"2028-04-01T00:00:00+01:00"`.
    #[n(1)]
    #[calendar_date]
    #[serde(serialize_with = "ClusterTime::write_rfc3339", deserialize_with = "ClusterTime::read_rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub from: ClusterTime,
    /// Percentage. It is added to each price, from -99 to 1000. Results are rounded up to 0.000001. Example: `"5"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub percent: Money,
}

impl CallPriceChange {
    pub(super) fn check(all: &[CallPriceChange]) -> Result<(), ValidationError> {
        let allowed = Money(-99_000_000)..=Money(1_000_000_000);
        let why = if all.len() > PRICE_CHANGES_MAX {
            reason!(BadList as at_most(most = PRICE_CHANGES_MAX), "are more than {most}")
        } else if !all.is_sorted_by(|one, next| one.from < next.from) {
            reason!(OutOfRange, "must be in the order of their times, each with another")
        } else if all.iter().any(|one| one.percent.is_zero() || !allowed.contains(&one.percent)) {
            reason!(OutOfRange, "each need a percentage of -99 to 1000, other than 0")
        } else {
            return Ok(());
        };
        Err(ValidationError::new("price_changes", why))
    }
}

/// Adds a percentage to a price, and rounds up.
fn raised(Money(price): Money, percent: Money) -> Money {
    let raised = (i128::from(price) * (i128::from(percent.0) + HUNDRED) + HUNDRED - 1).div_euclid(HUNDRED);
    Money(i64::try_from(raised).unwrap_or(i64::MAX))
}

fn raised_rate(rate: Rate, percent: Money) -> Rate {
    let more = |price: Money| raised(price, percent);
    let Rate { per_minute, connect, minimum, off_peak, .. } = rate;
    Rate {
        per_minute: more(per_minute),
        connect: more(connect),
        minimum: more(minimum),
        off_peak: off_peak.map(more),
        ..rate
    }
}

/// The most markups in a row that are built on a deck, up to `limit`.
fn markups_on(common: &Common, deck: &str, limit: usize) -> usize {
    let own = Reference { kind: Kind::RateDeck, key: deck.to_owned() };
    let derived = common.referring_to(TenantId::PROVIDER, &own);
    let derived = derived.filter(|by| by.kind == Kind::RateDeck && limit > 0);
    derived.map(|by| 1 + markups_on(common, &by.key, limit - 1)).max().unwrap_or(0)
}

impl Markup {
    /// Validates the chain that this markup of `deck` would make.
    pub(super) fn check_chain(&self, common: &Common, deck: &RateDeck) -> Result<(), ValidationError> {
        let base = common.find::<RateDeck>(TenantId::PROVIDER, &self.on);
        let bases = base.map(|base| base.layers(common)).unwrap_or_default();
        let length = bases.len() + markups_on(common, &deck.name, MARKUPS_MAX);
        let is_loop = bases.iter().any(|one| one.name == deck.name);
        let why = if legacy::allows_one_markup(common) && (length != 1 || is_loop) {
            reason!(
                Nested,
                "is based on a rate deck that has a markup itself",
                was = "is on a deck that has one too"
            )
        } else if is_loop {
            reason!(Loop, "leads back to this rate deck")
        } else if length > MARKUPS_MAX {
            reason!(Nested, "makes more than {MARKUPS_MAX} markups in a row")
        } else if base.is_some_and(|base| base.currency != deck.currency) {
            reason!(
                CurrencyMismatch,
                "is based on a rate deck in another currency",
                was = "is on a deck in another currency"
            )
        } else {
            return Ok(());
        };
        Err(ValidationError::new("markup", why))
    }
}

impl RateDeck {
    /// The decks whose rates make up this one's prices. Each is the base of the next, and this deck is the last.
    pub fn layers<'a>(&'a self, common: &'a Common) -> Vec<&'a RateDeck> {
        let base =
            |deck: &&'a RateDeck| common.find::<RateDeck>(TenantId::PROVIDER, &deck.markup.as_ref()?.on);
        let mut layers = Vec::from_iter(std::iter::successors(Some(self), base).take(MARKUPS_MAX + 1));
        layers.reverse();
        layers
    }

    /// This deck's rate for a rate of its base.
    pub fn marked_up(&self, rate: Rate) -> Rate {
        match &self.markup {
            Some(markup) => raised_rate(rate, markup.percent),
            None => rate,
        }
    }

    /// One of this deck's own or marked-up rates, with the price changes that have begun by `at`.
    pub fn repriced(&self, rate: Rate, at: ClusterTime) -> Rate {
        let begun = self.price_changes.iter().flatten().filter(|change| change.from <= at);
        begun.fold(rate, |rate, change| raised_rate(rate, change.percent))
    }

    /// A price of SMS or streams. `own` gives a layer's own price with the length of its prefix. As for calls, that
    /// beats a marked-up price whose prefix is no longer.
    pub(crate) fn layered_price(
        &self,
        common: &Common,
        own: impl Fn(&RateDeck) -> Option<(usize, Money)>,
    ) -> Option<Money> {
        let mut best: Option<(usize, Money)> = None;
        for layer in self.layers(common) {
            let percent = layer.markup.as_ref().map_or(Money(0), |markup| markup.percent);
            let marked_up = best.map(|(length, price)| (length, raised(price, percent)));
            best = marked_up.into_iter().chain(own(layer)).max_by_key(|(length, _)| *length);
        }
        best.map(|(_, price)| price)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::config::diff;
    use crate::fixture::*;
    use crate::tables::State;

    fn marked_up(name: &str, on: &str, percent: &str) -> Value {
        json!({"name": name, "currency": "GBP", "markup": {"on": on, "percent": percent}})
    }

    /// Applies a file with these decks, and returns the refusal.
    fn apply(state: &mut State, decks: Value, prune: bool) -> Option<String> {
        let file = serde_json::from_value(json!({"rate_decks": decks})).unwrap();
        let changes = diff::plan(&file, state, prune, &FakeEnv).unwrap().changes;
        let proposal = propose(1, 500 + state.position, configure(changes));
        run(state, proposal).outcomes.remove(0).err().map(|refusal| refusal.to_string())
    }

    /// The deck `b` is built on `a`.
    fn two_decks(version: u16) -> State {
        let mut state = started().at_version(version);
        let base = json!({"name": "a", "currency": "GBP", "sms": [{"prefix": "+44", "per_part": "0.04"}]});
        assert_eq!(apply(&mut state, json!([base, marked_up("b", "a", "50")]), false), None);
        state
    }

    #[test]
    fn a_markup_is_rounded_up() {
        let deck: RateDeck = serde_json::from_value(marked_up("retail", "carrier-a", "12.5")).unwrap();
        let rate: Rate =
            serde_json::from_str(r#"{"prefix":"+49","per_minute":"0.000001","connect":"0.08"}"#).unwrap();
        let rate = deck.marked_up(rate);
        assert_eq!((rate.per_minute, rate.connect, rate.minimum), (Money(2), Money(90_000), Money(0)));
    }

    fn changing(changes: Value) -> Value {
        json!({"name": "a", "currency": "GBP", "price_changes": changes})
    }

    #[test]
    fn each_price_change_builds_on_the_one_before_from_its_time_on() {
        let changes = json!([{"from": "1970-01-01T00:00:01Z", "percent": "10"},
            {"from": "1970-01-01T01:00:02+01:00", "percent": "-50"}]);
        let deck: RateDeck = serde_json::from_value(changing(changes)).unwrap();
        let rate = Rate { per_minute: Money(1_000), ..Rate::default() };
        let prices = [999, 1_000, 2_000].map(|ms| deck.repriced(rate.clone(), ClusterTime(ms)).per_minute);
        assert_eq!(prices, [Money(1_000), Money(1_100), Money(550)]);
    }

    #[test]
    fn wrong_price_changes_are_refused() {
        let change =
            |day: u8, percent: &str| json!({"from": format!("2028-01-0{day}T00:00:00Z"), "percent": percent});
        for (changes, why) in [
            (json!([change(2, "5"), change(1, "5")]), "in the order"),
            (json!([change(1, "-100")]), "-99 to 1000"),
            (json!([change(1, "0")]), "other than 0"),
        ] {
            let refusal = apply(&mut two_decks(7), json!([changing(changes)]), false).unwrap();
            assert!(refusal.contains(why), "{refusal}");
        }
    }

    #[test]
    fn an_sms_price_passes_each_markup_and_yields_to_a_decks_own() {
        let (mut state, mut special) = (two_decks(7), marked_up("c", "b", "10"));
        special["sms"] = json!([{"prefix": "+447", "per_part": "0.01"}]);
        assert_eq!(apply(&mut state, json!([special, marked_up("d", "c", "100")]), false), None);
        let prices = ["+442079460100", "+447700900123", "+4930123"].map(|to| state.sms_price("d", to));
        assert_eq!(prices, [Some(Money(132_000)), Some(Money(20_000)), None]);
    }

    #[test]
    fn a_chain_has_no_loop_and_at_most_four_markups_at_either_end() {
        let mut state = two_decks(7);
        let more = [("c", "b"), ("d", "c"), ("e", "d")].map(|(name, on)| marked_up(name, on, "1"));
        assert_eq!(apply(&mut state, json!(more), false), None);
        assert_eq!(apply(&mut state, json!([{"name": "z", "currency": "GBP"}]), false), None);
        for (name, on, why) in [
            ("f", "e", "more than 4 markups"),
            ("a", "z", "more than 4 markups"),
            ("a", "c", "leads back"),
            ("z", "z", "leads back"),
        ] {
            let refusal = apply(&mut state, json!([marked_up(name, on, "1")]), false).unwrap();
            assert!(refusal.contains(why), "{name} on {on}: {refusal}");
        }
    }

    #[test]
    fn version_6_allows_no_markup_on_a_markup() {
        let mut state = two_decks(6);
        assert_eq!(apply(&mut state, json!([{"name": "z", "currency": "GBP"}]), false), None);
        for (name, on) in [("c", "b"), ("a", "z"), ("z", "z")] {
            let refusal = apply(&mut state, json!([marked_up(name, on, "1")]), false).unwrap();
            assert!(refusal.contains("has one too"), "{name} on {on}: {refusal}");
        }
    }

    #[test]
    fn an_apply_file_can_list_and_prune_a_chain_in_any_order() {
        let mut state = two_decks(7);
        let decks = json!([marked_up("c", "d", "1"), marked_up("d", "e", "1"), marked_up("e", "b", "1")]);
        assert_eq!(apply(&mut state, decks, false), None);
        assert_eq!(apply(&mut state, json!([]), true), None);
        assert!(state.config().rate_decks.is_empty());
    }
}
