//! The JSON types of emergency calls.

use serde::{Deserialize, Serialize};
use tandem_state::config::{PostalAddress, Tenant};
use tandem_state::emergency::street::StreetParts;
use tandem_state::emergency::{EmergencyCall, numbers, setup};
use tandem_state::numbers::caller_id;
use tandem_state::{Message, State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// A tenant's settings for emergency calls, and its recent calls.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EmergencyView {
    /// Emergency numbers. The numbers that reach the emergency service. Example: `["999","112"]`.
    pub numbers: Vec<String>,
    /// Main number. The tenant's `main_number`, or `null` if none is set. Example: `"+442079460100"`.
    pub main_number: Option<String>,
    /// Presented number. The main number, or else the oldest DID. `null` without a DID. Example: `"+442079460100"`.
    pub presented_number: Option<String>,
    /// Default location. The tenant's `default_location`. Example: `"london"`.
    pub default_location: Option<String>,
    /// Warnings. The faults of the settings. Example: `["tenant acme has no location for emergency calls"]`.
    pub warnings: Vec<String>,
    /// Warning messages. `warnings`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warning_messages: Vec<Message>,
    /// Calls. The emergency calls of the last hour, the latest first.
    pub calls: Vec<EmergencyCallView>,
}

/// The parts that Tandem finds in a street line.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StreetGuessView {
    /// Parts. The house number, its suffix and the road.
    pub parts: StreetParts,
    /// Rest. The rest of the line. It is sent as further location information. Example: `"Unit 5"`.
    pub rest: String,
}

/// An emergency call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct EmergencyCallView {
    /// Call. The call's ID. Example: `"6f1c2a9be0d34c57a1b2c3d4e5f60718"`.
    pub call: String,
    /// Time. When the cluster recorded the call.
    #[schema(format = DateTime)]
    pub at: String,
    /// Extension. The phone's own extension. Example: `"202"`.
    pub extension: String,
    /// Dialled. The emergency number. Example: `"999"`.
    pub dialled: String,
    /// Callback number. The number that the call presented. Example: `"+441134960700"`.
    pub callback: Option<String>,
    /// Location. The location's name. Example: `"leeds"`.
    pub location: Option<String>,
    /// Address. Where the phone is, if that is known.
    pub address: Option<PostalAddress>,
    /// Failure. The cause, if the call did not reach the emergency service. Example: `"unreachable"`.
    pub failure: Option<String>,
    /// Notified. No e-mail about the call is waiting.
    pub notified: bool,
}

impl EmergencyView {
    pub fn of(view: &State, tenant: TenantId, config: &Tenant) -> EmergencyView {
        let all = numbers::of_tenant(view, config);
        let mut calls: Vec<&EmergencyCall> = view.emergency.calls().of_tenant(tenant).collect();
        calls.sort_by_key(|call| std::cmp::Reverse(call.at));
        let warnings = setup::warnings(view, tenant);
        EmergencyView {
            numbers: all.filter(|number| view.is_emergency(tenant, number)).map(str::to_owned).collect(),
            main_number: config.main_number.clone(),
            presented_number: caller_id::main_number(view, tenant).map(str::to_owned),
            default_location: config.default_location.clone(),
            warnings: Message::texts(&warnings),
            warning_messages: warnings,
            calls: calls.into_iter().map(EmergencyCallView::from).collect(),
        }
    }
}

impl From<&EmergencyCall> for EmergencyCallView {
    fn from(call: &EmergencyCall) -> EmergencyCallView {
        let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        EmergencyCallView {
            call: call.id.to_string(),
            at: rfc3339(call.at),
            extension: call.from.number.clone(),
            dialled: call.dialled.clone(),
            callback: text(&call.callback),
            location: text(&call.location),
            address: call.address.clone(),
            failure: serde_json::to_value(call.failure)
                .ok()
                .and_then(|cause| Some(cause.as_str()?.to_owned())),
            notified: call.is_notified,
        }
    }
}
