//! The deny list: phone models and firmware versions that may neither register nor call.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::model::{FIRMWARE_MAX, MODEL_MAX, PhoneModel, model_name, split_vendor};
use crate::billing::address::check_line;
use crate::config::{Common, Resource, ValidationError, check_name};
use crate::ids::TenantId;

/// A rule of the deny list. The phones that match it can neither register nor call, except to emergency numbers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DeniedPhone {
    /// Name. Identifies the rule. Example: `"t46s-old"`.
    #[n(1)]
    pub name: String,
    /// Model. As the quality report shows it, with or without the vendor. `*` stands for any text. Case, spaces and
    /// punctuation do not matter. Example: `"Yealink T46S"`.
    #[n(2)]
    pub model: String,
    /// Firmware. One version, or a pattern in which `*` stands for any text. If omitted, any firmware matches.
    /// Example: `"66.84.*"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub firmware: String,
    /// Lowest firmware. The first version that is denied. Example: `"66.81"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub firmware_min: String,
    /// Highest firmware. The last version that is denied; `66.85` includes `66.85.0.5`. Example: `"66.85"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub firmware_max: String,
    /// Reason. The phone gets it in the `Warning` header of the refusal.
    /// Example: `"One-way audio after hold. Update to 66.86."`.
    #[n(6)]
    pub reason: String,
}

impl DeniedPhone {
    /// Whether the rule denies this phone. A rule with a firmware condition needs a known firmware.
    pub fn matches(&self, phone: &PhoneModel) -> bool {
        self.matches_firmware(&phone.firmware) && self.matches_model(&phone.name)
    }

    fn matches_model(&self, name: &str) -> bool {
        let pattern = letters(&model_name(&self.model));
        [name, split_vendor(name).1].into_iter().any(|name| is_match(&pattern, &letters(name)))
    }

    fn matches_firmware(&self, firmware: &str) -> bool {
        let holds = |condition: &str, test: fn(&str, &str) -> bool| {
            condition.is_empty() || (!firmware.is_empty() && test(firmware, condition))
        };
        holds(&self.firmware, |own, pattern| is_match(&pattern.to_lowercase(), &own.to_lowercase()))
            && holds(&self.firmware_min, |own, min| compare(own, min).is_ge())
            && holds(&self.firmware_max, |own, max| compare(own, max).is_le())
    }

    fn check_firmware(&self) -> Result<(), ValidationError> {
        let (min, max) = (&self.firmware_min, &self.firmware_max);
        if !self.firmware.is_empty() && !is_version(&self.firmware.replace('*', "0")) {
            return Err(ValidationError::new(
                "firmware",
                reason!(BadFormat as expects(example = "66.84.*"), "must be a version or a pattern, such as {example}"),
            ));
        }
        for (field, bound) in [("firmware_min", min), ("firmware_max", max)] {
            if !bound.is_empty() && !is_version(bound) {
                return Err(ValidationError::new(
                    field,
                    reason!(BadFormat as expects(example = "66.85.0.5"), "must be a version, such as {example}"),
                ));
            }
        }
        if !min.is_empty() && !max.is_empty() && compare(min, max).is_gt() {
            return Err(ValidationError::new(
                "firmware_max",
                reason!(OutOfRange, "must not be below the lowest firmware"),
            ));
        }
        Ok(())
    }

    /// Validates the fields that select phones.
    pub fn check_conditions(&self) -> Result<(), ValidationError> {
        check_line("model", &self.model)?;
        if self.model.len() > MODEL_MAX || !model_name(&self.model).contains(char::is_alphanumeric) {
            let why = reason!(
                BadFormat as expects(example = "Yealink"),
                "must name a model in at most {MODEL_MAX} bytes, such as {example} T46S or Yealink *"
            );
            return Err(ValidationError::new("model", why));
        }
        self.check_firmware()
    }
}

impl Resource for DeniedPhone {
    const NOUN: &'static str = "denied phone";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 100;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        self.check_conditions()?;
        if self.reason.trim().is_empty() {
            return Err(ValidationError::new(
                "reason",
                reason!(Required as required, "is missing; say why the phone is denied"),
            ));
        }
        check_line("reason", &self.reason)
    }
}

impl Common {
    /// The first rule that denies the phone with this `User-Agent`.
    pub fn denial_of(&self, user_agent: &str) -> Option<&DeniedPhone> {
        if self.config().denied_phones.is_empty() {
            return None;
        }
        let phone = PhoneModel::of(user_agent);
        self.all_of::<DeniedPhone>(TenantId::PROVIDER).find(|rule| rule.matches(&phone))
    }
}

/// The letters, digits and wildcards of a model, in lower case.
fn letters(text: &str) -> String {
    text.chars().filter(|c| c.is_alphanumeric() || *c == '*').flat_map(char::to_lowercase).collect()
}

/// Whether the text matches a pattern in which `*` stands for any text.
fn is_match(pattern: &str, text: &str) -> bool {
    let Some((first, pattern)) = pattern.split_once('*') else { return pattern == text };
    let (middle, last) = pattern.rsplit_once('*').unwrap_or(("", pattern));
    let inner = text.strip_prefix(first).and_then(|text| text.strip_suffix(last));
    inner.is_some_and(|inner| {
        middle.split('*').try_fold(inner, |rest, part| Some(rest.split_once(part)?.1)).is_some()
    })
}

fn is_version(text: &str) -> bool {
    let is_part = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_alphanumeric());
    text.len() <= FIRMWARE_MAX
        && text.starts_with(|c: char| c.is_ascii_digit())
        && text.split('.').all(is_part)
}

/// Compares a version with a bound by numbers, as far as the bound goes: `7.10.2e` equals `7.10` and `7.10.2`.
fn compare(version: &str, bound: &str) -> Ordering {
    let own = version.split('.').chain(std::iter::repeat("0")).map(number_and_suffix);
    let mut orders = own.zip(bound.split('.').map(number_and_suffix)).map(|(own, bound)| match bound {
        (number, "") => own.0.cmp(&number),
        _ => own.cmp(&bound),
    });
    orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
}

fn number_and_suffix(part: &str) -> (u64, &str) {
    let suffix = part.trim_start_matches(|c: char| c.is_ascii_digit());
    (part.strip_suffix(suffix).and_then(|digits| digits.parse().ok()).unwrap_or(0), suffix)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(model: &str, [firmware, firmware_min, firmware_max]: [&str; 3]) -> DeniedPhone {
        DeniedPhone {
            name: "rule".into(),
            model: model.into(),
            firmware: firmware.into(),
            firmware_min: firmware_min.into(),
            firmware_max: firmware_max.into(),
            reason: "Echo".into(),
        }
    }

    #[test]
    fn a_model_matches_in_any_spelling_but_not_in_part() {
        let phone = PhoneModel::of("Yealink SIP-T46S 66.84.0.125");
        for model in ["Yealink T46S", "yealink SIP-T46S", "t46s", "Yealink *", "T4*", "*T*6*"] {
            assert!(rule(model, [""; 3]).matches(&phone), "{model}");
        }
        for model in ["Yealink T46", "Yealink", "Fanvil *", "T5*", "T46S*S"] {
            assert!(!rule(model, [""; 3]).matches(&phone), "{model}");
        }
        assert!(!rule("T4*", [""; 3]).matches(&PhoneModel::of("")));
    }

    #[test]
    fn firmware_is_compared_by_numbers_and_bounds_are_inclusive() {
        let denies = |conditions, firmware: &str| {
            rule("SPA504G", conditions).matches(&PhoneModel::of(&format!("Cisco/SPA504G-{firmware}")))
        };
        let versions = ["7.4.9", "7.5", "7.9.1", "7.10.2e", "7.11", ""];
        let denied = |conditions| versions.map(|firmware| denies(conditions, firmware));
        assert_eq!(denied(["", "7.5.0", "7.10"]), [false, true, true, true, false, false]);
        assert_eq!(denied(["", "", "7.10.2d"]), [true, true, true, false, false, false]);
        assert_eq!(denied(["7.1*", "", ""]), [false, false, false, true, true, false]);
        assert_eq!(denied(["7.5", "", ""]), [false, true, false, false, false, false]);
        assert_eq!(denied([""; 3]), [true; 6]);
    }

    #[test]
    fn an_invalid_rule_is_refused_at_its_field() {
        let field = |rule: DeniedPhone| rule.check().err().map(|error| error.field);
        assert_eq!(field(rule("T46S", ["66.*", "66.81", "66.85"])), None);
        assert_eq!(field(rule("*", [""; 3])), Some("model"));
        assert_eq!(field(rule("T46S", ["<66", "", ""])), Some("firmware"));
        assert_eq!(field(rule("T46S", ["", "66.*", ""])), Some("firmware_min"));
        assert_eq!(field(rule("T46S", ["", "66.10", "66.9"])), Some("firmware_max"));
        assert_eq!(field(DeniedPhone { reason: " ".into(), ..rule("T46S", [""; 3]) }), Some("reason"));
    }
}
