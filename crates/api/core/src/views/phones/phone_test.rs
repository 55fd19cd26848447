//! JSON types for the verdicts of phone tests.

use serde::Serialize;
use tandem_state::State;
use tandem_state::registrations::verdicts::{PhoneVerdict, VerdictKey};
use tandem_state::trunks::test_runs::CheckResult;
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::tenant_name;

/// The last phone test of one model with one firmware, in one tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub struct PhoneTestView {
    /// Tenant. Example: `"acme"`.
    tenant: String,
    /// Model. As the phone's `User-Agent` names it; empty if that has none. Example: `"Yealink T54W"`.
    model: String,
    /// Firmware. Empty if the `User-Agent` has none. Example: `"96.86.0.70"`.
    firmware: String,
    /// Verdict. `fail` if a check has failed, `pass` if all have passed, and otherwise `skipped`.
    result: CheckResult,
    /// Checks. `dtmf`, `echo`, `hold` and `move`.
    checks: Vec<PhoneCheckView>,
    /// Time. When the test ended.
    #[schema(format = DateTime)]
    at: String,
    /// Tests. How often this model and firmware have been tested. Example: `3`.
    tests: u32,
    /// Failed tests. How many of those had a failed check. Example: `1`.
    failures: u32,
}

/// One check of a phone test.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
pub(crate) struct PhoneCheckView {
    /// Name. Example: `"hold"`.
    name: &'static str,
    /// Result. A check is skipped if the user has skipped it or hung up, or if no other node could take the call.
    result: CheckResult,
    /// Remedy. Empty unless the check has failed. Example: `""`.
    remedy: &'static str,
}

/// In the order of [`PhoneVerdict::CHECKS`].
const REMEDIES: [&str; 4] = [
    "Set the phone's DTMF to RFC 4733 (RFC 2833). If the user heard no prompt, turn off the router's SIP ALG.",
    "The phone's audio does not arrive. Check its microphone, turn off the router's SIP ALG, and allow outbound UDP.",
    "Hold or its end does not work. Turn off the router's SIP ALG, and update the phone's firmware.",
    "The phone does not follow its call to another node, and would lose it at a failover. Let it accept SIP and RTP \
     from all nodes, or give it a service address.",
];

impl PhoneTestView {
    pub fn of(view: &State, (tenant, model, firmware): &VerdictKey, one: &PhoneVerdict) -> PhoneTestView {
        let checks = PhoneVerdict::CHECKS.into_iter().zip(&one.results).zip(REMEDIES).map(
            |((name, result), remedy)| PhoneCheckView {
                name,
                result: *result,
                remedy: if *result == CheckResult::Fail { remedy } else { "" },
            },
        );
        let worst =
            [CheckResult::Fail, CheckResult::Skipped].into_iter().find(|result| one.results.contains(result));
        PhoneTestView {
            tenant: tenant_name(view, *tenant),
            model: model.clone(),
            firmware: firmware.clone(),
            result: worst.unwrap_or(CheckResult::Pass),
            checks: checks.collect(),
            at: rfc3339(one.at),
            tests: one.tests,
            failures: one.failures,
        }
    }
}
