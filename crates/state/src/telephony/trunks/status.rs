//! The status that the API shows with a trunk: its registration, and its recent quality or `null` without calls.

use serde_json::{Value, json};

use super::SuccessWindow;
use crate::Counterpart;
use crate::config::{Common, LiveField, Trunk};
use crate::ids::TenantId;
use crate::tables::State;
use crate::trunks::Trunks;

pub(super) const FIELDS: &[LiveField] = &[
    crate::CounterpartError::field::<Trunk>(),
    LiveField {
        name: "registration",
        description: "Registration. `pending`, `registered` or `failed`, or null if the trunk does not register. \
            Example: `\"registered\"`.",
        value: |state, _, name| json!(registration(state, name)),
    },
    LiveField {
        name: "registration_error",
        description: "Registration error. Why the last REGISTER failed, in words, or null. \
            Example: `\"The carrier does not respond.\"`.",
        value: |state, _, name| json!(state.trunks.registration_error(&state.common, name)),
    },
    LiveField {
        name: "ping",
        description: "OPTIONS ping. `down` while the pings fail, else `up`, or null without `options_ping`. \
            `last_error` has the cause. Example: `\"up\"`.",
        value: |state, _, name| json!(ping(state, name)),
    },
    LiveField {
        name: "accepted_percent",
        description: "Accepted calls. The percentage of the last 20 calls that the carrier accepted, or null \
            without calls. Example: `95`.",
        value: |state, _, name| percent(state.trunks.trunk_health(name).accepted),
    },
    LiveField {
        name: "asr_percent",
        description: "ASR. The percentage of the last 20 accepted calls that were answered, or null until such a \
            call has ended. Example: `60`.",
        value: |state, _, name| percent(state.trunks.trunk_health(name).answered),
    },
    LiveField {
        name: "pdd_ms",
        description: "PDD. The recent average post-dial delay in ms, or null without accepted calls. Example: `1800`.",
        value: |state, _, name| {
            let health = state.trunks.trunk_health(name);
            json!((health.accepted.successes != 0).then_some(health.pdd_ms))
        },
    },
];

fn percent(window: SuccessWindow) -> Value {
    json!((window.count > 0).then(|| window.percent()))
}

fn ping(state: &State, name: &str) -> Option<&'static str> {
    state.find::<Trunk>(TenantId::PROVIDER, name)?.options_ping?;
    let has_error =
        state.counterparts.errors().contains_key(&Counterpart::of::<Trunk>(TenantId::PROVIDER, name));
    Some(if has_error { "down" } else { "up" })
}

fn registration(state: &State, name: &str) -> Option<&'static str> {
    // The first result of a new or changed trunk creates its health record.
    let status = match state.trunks.health.get(name).map(|health| health.registration_failure) {
        None => "pending",
        Some(None) => "registered",
        Some(Some(_)) => "failed",
    };
    state.find::<Trunk>(TenantId::PROVIDER, name)?.is_registering(state).then_some(status)
}

/// The status of a registration whose challenge cannot be answered. SIP has no such code.
pub const UNSUPPORTED_CHALLENGE: u16 = 499;

impl Trunks {
    /// [`crate::trunks::Trunks::registration_failure`] as a sentence.
    pub fn registration_error(&self, common: &Common, trunk: &str) -> Option<String> {
        Some(match self.registration_failure(common, trunk)? {
            408 => "The carrier does not respond.".to_owned(),
            UNSUPPORTED_CHALLENGE => {
                "The carrier's challenge asks for a kind of digest that Tandem lacks, such as \
                qop=auth-int. No credentials were sent."
                    .to_owned()
            }
            status @ (401 | 403 | 407) => {
                format!("The carrier refuses the user name or password (SIP {status}).")
            }
            status => format!("The carrier refuses the registration (SIP {status})."),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::started;
    use crate::{ClusterTime, CounterpartError};

    #[test]
    fn a_trunk_shows_the_result_of_its_pings() {
        let mut state = started();
        for (name, options_ping) in
            [("silent", "5s".parse().ok()), ("good", "5s".parse().ok()), ("unasked", None)]
        {
            state.common.put_resource(
                TenantId::PROVIDER,
                Trunk { name: name.into(), options_ping, ..Trunk::default() },
            );
        }
        let error =
            CounterpartError { since: ClusterTime(0), at: ClusterTime(0), text: "no response".into() };
        state
            .counterparts
            .edit()
            .errors
            .insert(Counterpart::of::<Trunk>(TenantId::PROVIDER, "silent"), error);
        assert_eq!(
            ["silent", "good", "unasked"].map(|name| ping(&state, name)),
            [Some("down"), Some("up"), None]
        );
    }
}
