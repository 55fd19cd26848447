//! The status that the API shows with a trunk: its registration, and its recent quality or `null` without calls.

use serde_json::{Value, json};

use super::SuccessWindow;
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

fn registration(state: &State, name: &str) -> Option<&'static str> {
    // The first result of a new or changed trunk creates its health record.
    let status = match state.trunks.health.get(name).map(|health| health.registration_failure) {
        None => "pending",
        Some(None) => "registered",
        Some(Some(_)) => "failed",
    };
    state.find::<Trunk>(TenantId::PROVIDER, name)?.is_registering(state).then_some(status)
}

impl Trunks {
    /// [`crate::trunks::Trunks::registration_failure`] as a sentence.
    pub fn registration_error(&self, common: &Common, trunk: &str) -> Option<String> {
        Some(match self.registration_failure(common, trunk)? {
            408 => "The carrier does not respond.".to_owned(),
            status @ (401 | 403 | 407) => {
                format!("The carrier refuses the user name or password (SIP {status}).")
            }
            status => format!("The carrier refuses the registration (SIP {status})."),
        })
    }
}
