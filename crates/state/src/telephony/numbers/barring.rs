//! Call barring by number: an extension's ordered list of patterns to permit and to deny.

use tandem_callflow::reason;

use super::pattern;
use crate::bounds::excerpt;
use crate::config::{Common, ValidationError};
use crate::ids::TenantId;

pub const RULES_MAX: usize = 200;

/// Whether a rule denies, and its pattern.
fn parse(rule: &str) -> Option<(bool, &str)> {
    match rule.split_once(' ')? {
        ("deny", pattern) => Some((true, pattern)),
        ("permit", pattern) => Some((false, pattern)),
        _ => None,
    }
}

/// Whether a pattern is meant for PSTN numbers, but matches none in E.164 form.
fn misses_e164(pattern: &str) -> bool {
    let is_long = pattern.ends_with(['.', '!']) || pattern.contains("XXXXXX");
    (pattern.starts_with('0') && is_long)
        || (pattern.len() > 1 && !pattern.starts_with(['*', '#']) && pattern.ends_with('*'))
}

pub fn check(rules: &[String]) -> Result<(), ValidationError> {
    if let Some(rule) = rules.iter().find(|rule| parse(rule).is_some_and(|(_, pattern)| misses_e164(pattern)))
    {
        let shown = excerpt(rule);
        let why = reason!(
            BadFormat as bad_value(value = shown, example = "deny +447."),
            "has {shown:?}, which matches no PSTN number; write it as in `{example}`"
        );
        return Err(ValidationError::new("call_barring", why));
    }
    let is_wrong = |rule: &&String| !parse(rule).is_some_and(|(_, pattern)| pattern::is_valid(pattern));
    let why = match rules.iter().find(is_wrong).map(|rule| excerpt(rule)) {
        Some(shown) => {
            reason!(
                BadFormat as bad_value(value = shown, example = "deny +449."),
                "has {shown:?}, which is not a rule such as `{example}` or `permit 2XX`"
            )
        }
        None if rules.len() > RULES_MAX => {
            reason!(BadList as at_most(most = RULES_MAX), "has more than {RULES_MAX} rules")
        }
        None => return Ok(()),
    };
    Err(ValidationError::new("call_barring", why))
}

/// The rule that denies an E.164 or internal number. The first match decides.
pub fn denial<'a>(rules: &'a [String], number: &str) -> Option<&'a str> {
    let decide = |rule: &'a String| {
        let (denies, pattern) = parse(rule)?;
        pattern::matches(pattern, number.as_bytes()).then_some(denies.then_some(rule.as_str()))
    };
    rules.iter().find_map(decide)?
}

/// Like [`denial`], by the rules of the extension `caller`. Service numbers and feature codes have no rules.
pub fn denial_for<'a>(common: &'a Common, tenant: TenantId, caller: &str, number: &str) -> Option<&'a str> {
    let rule = denial(common.extension(tenant, caller)?.call_barring.as_deref()?, number)?;
    (number.starts_with('+') || super::dial_plan::is_internal(common, tenant, number)).then_some(rule)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_match_decides_and_any_other_number_is_permitted() {
        let rules = ["permit +44845.", "deny +448.", "deny 2XX"].map(str::to_owned);
        let found = ["+448451234567", "+448701234567", "201", "+442079460100"].map(|to| denial(&rules, to));
        assert_eq!(found, [None, Some("deny +448."), Some("deny 2XX"), None]);
        assert!(check(&rules).is_ok());
        for wrong in ["+44.", "allow +44.", "deny", "deny +44.1", "deny _2XX", "deny +447*", "deny 07."] {
            assert!(check(&[wrong.to_owned()]).is_err(), "{wrong}");
        }
    }
}
