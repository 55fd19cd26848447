//! A tenant's settings for outbound dialling: its rules, outside-line prefix, local dialling and fallback trunk.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::excerpt;
use crate::config::{Tenant, ValidationError, check_name};
use crate::numbers::pattern::{self, is_key};

const RULES_MAX: usize = 200;
const RULE_TRUNKS_MAX: usize = 8;
/// The most keys that a rule strips or prepends.
const REWRITTEN_MAX: u8 = 16;

/// A rule that rewrites the numbers which match its pattern, and can choose their trunks.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OutboundRule {
    /// Pattern. The whole dialled number in Asterisk's notation, without the underscore: `X` is any digit, `Z` is 1 to
    /// 9, `N` is 2 to 9, `[1-5]` is a set, a final `.` is one or more keys, and a final `!` is any number of them.
    /// Example: `"8NXXXXXXXXX"`.
    #[n(1)]
    #[serde(rename = "match")]
    pub pattern: String,
    /// Strip. How many keys are removed from the start, up to 16. Example: `1`.
    #[n(2)]
    #[serde(default)]
    pub strip: u8,
    /// Prepend. Up to 16 digits, with an optional `+`, that go before the rest. Example: `"+1"`.
    #[n(3)]
    #[serde(default)]
    pub prepend: String,
    /// Trunks. Up to eight trunks in the order in which they are tried, each the provider's or the tenant's own. If
    /// empty, least-cost routing chooses. Example: `["acme-carrier"]`.
    #[n(4)]
    #[serde(default)]
    pub trunks: Vec<String>,
}

/// The numbers that users dial without their area code.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LocalDialing {
    /// Area code. The 1 to 6 digits between the country code and a local number. Example: `"20"`.
    #[n(1)]
    pub area_code: String,
    /// Lengths. How many digits a local number has, from 3 to 12. Example: `[8]`.
    #[n(2)]
    pub lengths: Vec<u32>,
}

fn is_digits(text: &str, most: usize) -> bool {
    (1..=most).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit())
}

impl OutboundRule {
    /// The number that the rule makes of `dialled`, if it matches.
    pub fn rewrite(&self, dialled: &str) -> Option<String> {
        let is_match = pattern::matches(&self.pattern, dialled.as_bytes()) && dialled.bytes().all(is_key);
        is_match.then(|| {
            format!("{}{}", self.prepend, dialled.get(usize::from(self.strip)..).unwrap_or_default())
        })
    }

    fn fault(&self) -> Option<Reason> {
        let (shown, digits) =
            (excerpt(&self.pattern), self.prepend.strip_prefix('+').unwrap_or(&self.prepend));
        if !pattern::is_valid(&self.pattern) {
            return Some(reason!(
                BadFormat as bad_value(value = shown, example = "9NXXXXXX"),
                "has {shown:?}, which is not a pattern such as {example} or 0[1-9]."
            ));
        }
        if self.strip > REWRITTEN_MAX || !(digits.is_empty() || is_digits(digits, REWRITTEN_MAX.into())) {
            return Some(reason!(
                BadNumber as digits_at_most(most = REWRITTEN_MAX),
                "has {shown:?}, which can strip and prepend up to {REWRITTEN_MAX} digits"
            ));
        }
        let is_list = self.trunks.len() <= RULE_TRUNKS_MAX
            && self.trunks.iter().all(|name| check_name("trunks", name).is_ok());
        (!is_list)
            .then(|| reason!(BadList, "has {shown:?}, whose trunks are not up to {RULE_TRUNKS_MAX} names"))
    }
}

impl LocalDialing {
    fn is_valid(&self) -> bool {
        is_digits(&self.area_code, 6)
            && (1..=10).contains(&self.lengths.len())
            && self.lengths.iter().all(|length| (3..=12).contains(length))
    }
}

impl Tenant {
    /// The outbound rules, in the order in which they are tried.
    pub fn rules(&self) -> &[OutboundRule] {
        self.outbound_rules.as_deref().unwrap_or_default()
    }

    /// The trunks that the rules and `fallback_trunk` name.
    pub fn named_trunks(&self) -> impl Iterator<Item = &String> {
        self.rules().iter().flat_map(|rule| &rule.trunks).chain(&self.fallback_trunk)
    }

    pub(super) fn check_dialling(&self) -> Result<(), ValidationError> {
        let refuse = |field: &'static str, why: Reason| Err(ValidationError::new(field, why));
        if self.outside_prefix.as_deref().is_some_and(|prefix| !is_digits(prefix, 4)) {
            return refuse(
                "outside_prefix",
                reason!(BadNumber as digits_between(least = 1, most = 4), "is not {least} to {most} digits"),
            );
        }
        if self.local_dialing.as_deref().is_some_and(|local| !local.is_valid()) {
            let why = reason!(BadFormat, "needs an `area_code` of 1 to 6 digits, and `lengths` from 3 to 12");
            return refuse("local_dialing", why);
        }
        if self.local_dialing.is_some() && self.dial_rules.is_none() {
            return refuse(
                "local_dialing",
                reason!(Required as needs_dial_rules, "needs `dial_rules` with the country code"),
            );
        }
        if self.rules().len() > RULES_MAX {
            return refuse(
                "outbound_rules",
                reason!(BadList as at_most(most = RULES_MAX), "are more than {RULES_MAX}"),
            );
        }
        if let Some(why) = self.rules().iter().find_map(OutboundRule::fault) {
            return refuse("outbound_rules", why);
        }
        self.fallback_trunk.iter().try_for_each(|name| check_name("fallback_trunk", name))
    }
}
