//! A tenant's blocklist: the external callers whose calls it rejects before any routing.

use tandem_callflow::reason;

use crate::bounds::excerpt;
use crate::config::{ANONYMOUS, DialRules, Tenant, ValidationError, is_number};
use crate::ids::TenantId;
use crate::numbers::dialled::e164;
use crate::tables::State;

const ENTRIES_MAX: usize = 1_000;

/// Whether a pattern covers a caller. It is `anonymous`, a number, or the beginning of numbers and a `*`.
pub fn caller_matches(pattern: &str, number: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(prefix) => number.starts_with(prefix),
        // Carriers also write words such as `Restricted`.
        None if pattern == ANONYMOUS => !number.bytes().any(|b| b.is_ascii_digit()),
        None => pattern == number,
    }
}

/// Whether a caller ID has only zeros, which some networks send in place of none.
pub fn is_placeholder(caller: &str) -> bool {
    caller.bytes().all(|b| matches!(b, b'0' | b'+')) && caller.len() > 2
}

/// The entry that rejects this caller at present. The emergency service can call back from any number and to any DID,
/// so nobody is blocked while the tenant has a recent emergency call.
pub fn blocking_entry<'a>(state: &'a State, tenant: TenantId, caller: &str) -> Option<&'a str> {
    let config = state.tenant(tenant)?;
    let entries = config.blocklist.as_ref()?;
    let public = e164(config.dial_rules.as_ref(), caller);
    // An entry that is no valid number is stored as it was written.
    let forms = [
        public.as_deref().unwrap_or(caller),
        caller,
        if is_placeholder(caller) { ANONYMOUS } else { caller },
    ];
    // Earlier releases have shown such a caller with a plus sign in place of the international prefix.
    let former = caller.strip_prefix("00").map(|rest| format!("+{rest}"));
    let forms = Vec::from_iter(forms.into_iter().chain(former.as_deref()));
    let entry = entries.iter().find(|entry| forms.iter().any(|form| caller_matches(entry, form)))?;
    state.emergency.calls().of_tenant(tenant).next().is_none().then_some(entry.as_str())
}

/// The stored form of an entry as people write it.
pub(crate) fn normalized(rules: Option<&DialRules>, written: &str) -> String {
    let mut plain = written.to_ascii_lowercase().replace("(0)", "");
    plain.retain(|c| !c.is_whitespace() && !"-./()".contains(c));
    let Some(start) = plain.strip_suffix('*') else { return e164(rules, &plain).unwrap_or(plain) };
    let Some(rules) = rules.filter(|_| start.starts_with(|c: char| c.is_ascii_digit())) else { return plain };
    let after = |prefix: &str| plain.strip_prefix(prefix).filter(|_| !prefix.is_empty());
    match (after(&rules.international), after(&rules.national)) {
        (Some(rest), _) => format!("+{rest}"),
        (None, Some(rest)) => format!("+{}{rest}", rules.country),
        (None, None) if rules.country == "1" => format!("+1{}", plain.trim_start_matches('1')),
        (None, None) if rules.national.is_empty() => format!("+{}{plain}", rules.country),
        (None, None) => plain.clone(),
    }
}

impl Tenant {
    /// Adds entries to the blocklist and removes others. Both can be in national form.
    pub fn change_blocklist(&mut self, add: &[String], remove: &[String]) {
        let stored = |written: &String| normalized(self.dial_rules.as_ref(), written);
        let removed: std::collections::BTreeSet<String> = remove.iter().map(stored).collect();
        let all = self.blocklist.iter().flatten().chain(add).map(stored);
        let kept: std::collections::BTreeSet<String> = all.filter(|entry| !removed.contains(entry)).collect();
        self.blocklist = (!kept.is_empty()).then(|| kept.into_iter().collect());
    }
}

pub(super) fn check(entries: &[String]) -> Result<(), ValidationError> {
    let is_valid = |entry: &&String| match entry.strip_suffix('*') {
        Some(prefix) => prefix.starts_with('+') && is_number(prefix),
        None => entry.as_str() == ANONYMOUS || is_number(entry),
    };
    let why = match entries.iter().find(|entry| !is_valid(entry)) {
        _ if entries.len() > ENTRIES_MAX => {
            reason!(BadList as at_most(most = ENTRIES_MAX), "has more than {ENTRIES_MAX} entries")
        }
        Some(entry) => {
            reason!(
                BadNumber as expects(example = "+44870*"),
                "cannot have {}: give a number, the beginning of numbers such as {example}, or anonymous",
                excerpt(entry)
            )
        }
        None => return Ok(()),
    };
    Err(ValidationError::new("blocklist", why))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Resource;
    use crate::fixture::{started, tenant};
    use crate::ids::CallId;

    fn blocking(entries: &[&str]) -> Tenant {
        let (country, international, national) = ("44".into(), "00".into(), "0".into());
        let dial_rules = Some(DialRules {
            country,
            international,
            national,
            emergency: Vec::new(),
            service_numbers: None,
        });
        let mut acme = Tenant { dial_rules, ..tenant("acme") };
        acme.change_blocklist(&entries.iter().map(ToString::to_string).collect::<Vec<_>>(), &[]);
        acme
    }

    #[test]
    fn entries_are_stored_once_and_in_e164_form() {
        let mut acme = blocking(&["0870*", "+44 870*", "0049 900*", "020 7946 0999", "Anonymous"]);
        assert_eq!(acme.blocklist.clone().unwrap(), ["+442079460999", "+44870*", "+49900*", "anonymous"]);
        acme.change_blocklist(
            &[],
            &["02079460999".into(), "0870*".into(), "+49900*".into(), "anonymous".into()],
        );
        assert_eq!(acme.blocklist, None);
        for bad in ["*", "+*", "870*", "+44*7", "spam", ""] {
            assert_eq!(blocking(&[bad]).check().map_err(|error| error.field), Err("blocklist"), "{bad}");
        }
    }

    #[test]
    fn a_caller_is_blocked_unless_the_tenant_has_made_an_emergency_call() {
        let (mut state, acme) = (started().at_version(5), TenantId(1));
        state.common.put_resource(acme, blocking(&["+44870*", "+442079460999", "anonymous"]));
        for caller in ["+448701234567", "08701234567", "+442079460999", "anonymous", "Restricted"] {
            assert!(blocking_entry(&state, acme, caller).is_some(), "{caller}");
        }
        for caller in ["+448711234567", "+4420794609990"] {
            assert_eq!(blocking_entry(&state, acme, caller), None, "{caller}");
        }
        state.emergency.edit().calls.0.insert((acme, CallId(1)), Default::default());
        assert_eq!(blocking_entry(&state, acme, "anonymous"), None);
    }
}
