//! A tenant's rule for the account codes of outbound calls.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::feature_codes::{ACCOUNT_CODE_MAX, FeatureCodes};
use crate::bounds::excerpt;
use crate::config::ValidationError;

const ALLOWED_MAX: usize = 1_000;

/// The account codes that users must or may dial with an outbound call.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AccountCodes {
    /// Required. An outbound call that a user dials needs an account code. Emergency calls, forwards and the calls of
    /// call flows need none.
    #[n(1)]
    pub required: bool,
    /// Allowed codes. Up to 1,000 codes of 1 to 12 digits. A call with another code is refused. If empty, any code is
    /// allowed. Example: `["4711"]`.
    #[n(2)]
    pub allowed: Vec<String>,
}

impl AccountCodes {
    /// Whether a user may dial an outbound call with this code, or without any.
    pub fn accepts(&self, dialled: Option<&str>) -> bool {
        match dialled {
            Some(code) => self.allowed.is_empty() || self.allowed.iter().any(|one| one == code),
            None => !self.required,
        }
    }

    /// The stored form, which has each code once. `None` if the rule restricts nothing.
    pub fn normalized(mut self) -> Option<Box<AccountCodes>> {
        self.allowed.sort();
        self.allowed.dedup();
        (self != AccountCodes::default()).then(|| Box::new(self))
    }

    pub(super) fn check(&self, table: Option<&FeatureCodes>) -> Result<(), ValidationError> {
        let is_code = |code: &str| {
            (1..=ACCOUNT_CODE_MAX).contains(&code.len()) && code.bytes().all(|byte| byte.is_ascii_digit())
        };
        let is_switched_off = table.is_some_and(|table| !table.by_name().contains_key("account_code"));
        let why = match self.allowed.iter().find(|code| !is_code(code)) {
            Some(code) => {
                reason!(
                    BadFormat as digits_between(least = 1, most = ACCOUNT_CODE_MAX),
                    "cannot have {}: a code is {least} to {ACCOUNT_CODE_MAX} digits",
                    excerpt(code)
                )
            }
            None if self.allowed.len() > ALLOWED_MAX => {
                reason!(BadList as at_most(most = ALLOWED_MAX), "are more than {ALLOWED_MAX}")
            }
            None if self.required && is_switched_off => {
                reason!(
                    NotApplicable as account_codes_off,
                    "cannot be required while the feature code `account_code` is switched off"
                )
            }
            None => return Ok(()),
        };
        Err(ValidationError::new("account_codes", why))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Resource, Tenant};
    use crate::fixture::{FakeEnv, tenant};

    fn rule(required: bool, allowed: &[&str]) -> AccountCodes {
        AccountCodes { required, allowed: allowed.iter().map(ToString::to_string).collect() }
    }

    #[test]
    fn a_code_can_be_required_and_limited_to_a_list() {
        let accepted = |rule: AccountCodes| [None, Some("12"), Some("012")].map(|code| rule.accepts(code));
        assert_eq!(accepted(rule(true, &[])), [false, true, true]);
        assert_eq!(accepted(rule(true, &["12"])), [false, true, false]);
        assert_eq!(accepted(rule(false, &["12"])), [true, true, false]);
    }

    #[test]
    fn a_rule_that_nobody_could_meet_is_refused() {
        for bad in ["", "12a", "1234567890123"] {
            assert!(rule(false, &[bad]).check(None).is_err(), "{bad}");
        }
        let off =
            FeatureCodes { codes: [("account_code".into(), String::new())].into(), ..Default::default() };
        assert!(rule(true, &[]).check(Some(&off)).is_err());
        assert_eq!(rule(true, &["12"]).check(Some(&FeatureCodes::default())), Ok(()));
    }

    #[test]
    fn an_omitted_rule_stays_and_an_empty_one_is_removed() {
        let former = Tenant { account_codes: rule(true, &["2", "1", "2"]).normalized(), ..tenant("acme") };
        let completed = |given: Option<AccountCodes>| {
            let mut acme = Tenant { account_codes: given.map(Box::new), ..tenant("acme") };
            acme.complete(Some(&former), "", &FakeEnv).unwrap();
            acme.account_codes.map(|codes| *codes)
        };
        assert_eq!(completed(None), Some(rule(true, &["1", "2"])));
        assert_eq!(completed(Some(AccountCodes::default())), None);
    }
}
