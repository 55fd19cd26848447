//! The origin of a call, by which a rate deck can price it: the caller's number, and the US jurisdiction.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, Resource, ValidationError};
use crate::ids::TenantId;

/// The US jurisdiction of a call, by the area codes of the caller ID and of the called number.
///
/// - `interstate`: the numbers are in different US states.
/// - `intrastate`: both numbers are in one US state.
/// - `indeterminate`: one of the numbers is in no US state, or the call has no caller ID.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Jurisdiction {
    #[n(1)]
    Interstate,
    #[n(2)]
    Intrastate,
    #[default]
    #[n(3)]
    Indeterminate,
}

impl fmt::Display for Jurisdiction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Jurisdiction::Interstate => "interstate",
            Jurisdiction::Intrastate => "intrastate",
            Jurisdiction::Indeterminate => "indeterminate",
        })
    }
}

/// Where a call comes from. The default is a call without a caller ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct CallOrigin<'a> {
    /// The caller ID in E.164 form.
    pub number: &'a str,
    pub jurisdiction: Jurisdiction,
}

impl<'a> CallOrigin<'a> {
    pub fn of(common: &Common, caller_id: &'a str, called: &str) -> CallOrigin<'a> {
        let states = state_of(common, called).and_then(|to| Some((state_of(common, caller_id)?, to)));
        let jurisdiction = match states {
            Some((from, to)) if from == to => Jurisdiction::Intrastate,
            Some(_) => Jurisdiction::Interstate,
            None => Jurisdiction::Indeterminate,
        };
        CallOrigin { number: caller_id, jurisdiction }
    }

    /// How well a rate with these conditions fits the call; the greatest value wins. `None` if the rate does not apply.
    pub(crate) fn fit(self, origins: &[String], jurisdiction: Option<Jurisdiction>) -> Option<(usize, bool)> {
        if jurisdiction.is_some_and(|wanted| wanted != self.jurisdiction) {
            return None;
        }
        let matching = origins.iter().filter(|origin| self.number.starts_with(origin.as_str()));
        let length = matching.map(String::len).max().or(origins.is_empty().then_some(0))?;
        Some((length, jurisdiction.is_some()))
    }
}

/// The state of each area code.
static BUILT_IN: LazyLock<BTreeMap<&'static str, &'static str>> = LazyLock::new(|| {
    let rows = include_str!("../../data/npa.txt").lines().filter(|line| !line.starts_with('#'));
    let rows = rows.filter_map(|row| row.split_once(' '));
    rows.flat_map(|(state, codes)| codes.split(' ').map(move |code| (code, state))).collect()
});

fn state_of<'a>(common: &'a Common, number: &str) -> Option<&'a str> {
    let npa = number.strip_prefix("+1")?.get(..3)?;
    match common.find::<AreaCode>(TenantId::PROVIDER, npa) {
        Some(own) => Some(own.state.as_str()).filter(|state| !state.is_empty()),
        None => BUILT_IN.get(npa).copied(),
    }
}

/// A US area code that Tandem's built-in table lacks, or has in another state. Rates with a `jurisdiction` use the
/// table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AreaCode {
    /// Area code. The three digits of the numbering plan area (NPA). Example: `"465"`.
    #[n(1)]
    pub npa: String,
    /// State. The postal code of the state or territory. If empty, the area code is in none, and its calls are
    /// `indeterminate`. Example: `"NY"`.
    #[n(2)]
    pub state: String,
}

impl Resource for AreaCode {
    const NOUN: &'static str = "area code";
    const KEY: &'static str = "npa";
    const PROVIDER_OWNED: bool = true;
    /// The codes 200 to 999.
    const MAX: usize = 800;

    fn key(&self) -> &str {
        &self.npa
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        if !matches!(self.npa.as_bytes(), [b'2'..=b'9', b'0'..=b'9', b'0'..=b'9']) {
            return Err(ValidationError::new(
                "npa",
                reason!(
                    BadNumber as out_of_range(least = 200, most = 999),
                    "is not an area code from {least} to {most}"
                ),
            ));
        }
        if !matches!(self.state.as_bytes(), [] | [b'A'..=b'Z', b'A'..=b'Z']) {
            return Err(ValidationError::new(
                "state",
                reason!(BadFormat as expects(example = "NY"), "is not two capital letters, such as {example}"),
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tables::State;

    fn code(npa: &str, state: &str) -> AreaCode {
        AreaCode { npa: npa.into(), state: state.into() }
    }

    #[test]
    fn the_jurisdiction_follows_the_states_of_both_numbers() {
        use Jurisdiction::*;
        let mut state = State::default();
        let of = |state: &State, from: &str| CallOrigin::of(&state.common, from, "+12125550100").jurisdiction;
        let callers = ["+17165550100", "+12015550100", "+14165550100", "+18005550100", "+442079460000", ""];
        let built_in = [Intrastate, Interstate, Indeterminate, Indeterminate, Indeterminate, Indeterminate];
        assert_eq!(callers.map(|from| of(&state, from)), built_in);
        state.common.put_resource(TenantId::PROVIDER, code("299", "NY"));
        state.common.put_resource(TenantId::PROVIDER, code("201", ""));
        assert_eq!(
            ["+12995550100", "+12015550100"].map(|from| of(&state, from)),
            [Intrastate, Indeterminate]
        );
    }

    #[test]
    fn every_built_in_area_code_is_valid() {
        assert!(BUILT_IN.len() > 350);
        assert!(BUILT_IN.iter().all(|(npa, state)| code(npa, state).check().is_ok()));
        assert!(
            [code("123", "NY"), code("2120", "NY"), code("212", "ny")].iter().all(|one| one.check().is_err())
        );
    }
}
