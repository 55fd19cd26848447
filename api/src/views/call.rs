//! JSON types for active calls and their legs.

use serde::{Deserialize, Serialize};
use tandem_state::{Call, LegRecord, State};
use utoipa::ToSchema;

use super::{node_name, tenant_name, variant_name};
use crate::time::rfc3339;

/// An extension that is ringing, dialling or on a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BusyView {
    /// Extension. The extension's number. Example: `"101"`.
    pub number: String,
    /// Connected. `true` if the call is answered, and `false` while the extension is ringing or waiting for an answer.
    pub talks: bool,
}

/// An active call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CallView {
    /// Call ID. Tandem's ID of the call, which is not a SIP Call-ID. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub id: String,
    /// Tenant. The tenant of the call. Example: `"acme"`.
    pub tenant: String,
    /// State. `trying`, `ringing`, `answered` or `held`. Example: `"answered"`.
    pub state: String,
    /// From. The number of the calling party that is in the call now, after any transfer. Example: `"101"`.
    pub from: String,
    /// To. The number of the party that is connected now, or else the called number. Example: `"+442079460000"`.
    pub to: String,
    /// Original caller. The number that placed the call. Example: `"101"`.
    #[serde(default)]
    pub original_from: String,
    /// Originally called. The number that the call began with. Example: `"600"`.
    #[serde(default)]
    pub original_to: String,
    /// Interaction. Links the calls of one conversation, such as the two that an attended transfer joins. Example:
    /// `"0a1b2c3d4e5f40718293a4b5c6d7e8f9"`.
    #[serde(default)]
    pub interaction: String,
    /// Start time. When the INVITE arrived.
    #[schema(format = DateTime)]
    pub start: String,
    /// Answer time. When the call was answered. `null` until then.
    #[schema(format = DateTime)]
    pub answer: Option<String>,
    /// Node. The node that owns the call. Example: `"n1"`.
    pub node: String,
    /// Epoch. A counter that increases each time another node takes the call over. Example: `1`.
    pub epoch: u64,
    /// Legs. The call's SIP dialogs.
    pub legs: Vec<LegView>,
}

/// One leg of a call: a SIP dialog with a phone or a carrier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LegView {
    /// Leg ID. The unique ID of the leg. Example: `"9b8a7c6d5e4f40318273645546372819"`.
    pub id: String,
    /// Direction. `in` if the party called Tandem, and `out` if Tandem called the party. Example: `"in"`.
    pub direction: String,
    /// Party. The remote party's number. Example: `"101"`.
    pub party: String,
    /// Transport. `udp`, `tcp`, `tls`, `ws` or `wss`. Example: `"udp"`.
    pub transport: String,
    /// Remote address. The remote party's IP address and SIP port. Example: `"192.0.2.10:5060"`.
    pub remote: String,
    /// Codec. The negotiated audio codec. Empty before the answer. Example: `"PCMA/8000"`.
    pub codec: String,
    /// On hold. The remote party has put the call on hold.
    pub held: bool,
}

impl CallView {
    pub(crate) fn of(state: &State, call: &Call) -> CallView {
        let (from, to) = state.present_parties(call);
        CallView {
            id: call.id.to_string(),
            tenant: tenant_name(state, call.tenant),
            state: variant_name(call.phase),
            from: from.number.clone(),
            to: to.number.clone(),
            original_from: call.from.number.clone(),
            original_to: call.to.number.clone(),
            interaction: call.interaction.to_string(),
            start: rfc3339(call.start),
            answer: call.answer.map(rfc3339),
            node: node_name(state, call.owner),
            epoch: call.epoch.0,
            legs: call.legs.iter().filter_map(|id| state.calls.legs.get(id)).map(LegView::of).collect(),
        }
    }
}

impl LegView {
    fn of(leg: &LegRecord) -> LegView {
        LegView {
            id: leg.id.to_string(),
            direction: variant_name(leg.direction),
            party: leg.party.number.clone(),
            transport: variant_name(leg.flow.transport),
            remote: leg.flow.remote.to_string(),
            codec: leg.media.codec.clone(),
            held: leg.held,
        }
    }
}
