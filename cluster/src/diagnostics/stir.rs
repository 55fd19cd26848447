//! `doctor`'s check of the STIR/SHAKEN certificates.

use tandem_state::config::StirShaken;
use tandem_state::{ClusterTime, State, TenantId};

use super::doctor::{Finding, Level};

/// One finding for each profile that signs calls.
pub(super) fn findings(view: &State, now: ClusterTime) -> impl Iterator<Item = Finding> {
    view.all_of::<StirShaken>(TenantId::PROVIDER).filter_map(move |profile| {
        let (check, left_s) = (format!("STIR/SHAKEN {}", profile.name), profile.signing_left_s(now)?);
        let what = format!("the certificate is valid for {} more days", left_s / 86_400);
        let todo = "get a new certificate from the STI-CA, and put it into the profile";
        Some(match left_s {
            0 => Finding::bad(
                &check,
                Level::Failure,
                "the certificate has expired; calls go out unsigned",
                todo,
            ),
            1..StirShaken::RENEW_WITHIN_S => Finding::bad(&check, Level::Warning, what, todo),
            _ => Finding::ok(&check, what),
        })
    })
}
