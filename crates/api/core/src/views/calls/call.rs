//! JSON types for active calls and their legs.

use serde::{Deserialize, Serialize};
use tandem_state::calls::{MoveKind, MoveOutcome, PartyMove};
use tandem_state::{Call, LegRecord, State};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::{node_name, tenant_name, variant_name};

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
    /// Caller's name. From the phone book, a CRM, the carrier or the extension; it may be empty.
    /// Example: `"Dana Reyes"`.
    #[serde(default)]
    pub from_name: String,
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
    /// Linked legs. The dialogs with phones and carriers in the calls that an attended transfer has linked to this one.
    /// In `legs`, the link stands for their party.
    #[serde(default)]
    pub linked_legs: Vec<LegView>,
    /// Recording. The call is being recorded.
    #[serde(default)]
    pub recording: bool,
    /// Recording available. The tenant has call recording, by its `recording` quota or an add-on.
    #[serde(default)]
    pub recording_available: bool,
    /// May hang up. It is `false` for limited staff, and for a call outside a supervisor's queues.
    #[serde(default)]
    pub may_hang_up: bool,
}

/// A call that a request has originated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OriginatedCallView {
    /// Interaction. Identifies the call in events, CDRs and the list of active calls, also if another node has to place
    /// it again. Example: `"0a1b2c3d4e5f40718293a4b5c6d7e8f9"`.
    pub interaction: String,
    /// Scheduled call. The ID of the scheduled call that places it. Deleting that stops the ringing. Example:
    /// `"call-0a1b2c3d4e5f40718293a4b5c6d7e8f9"`.
    pub appointment: String,
    /// Call ID. `null` if the call has already ended, or still waits for the extension's earlier ones. Example:
    /// `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub call: Option<String>,
}

/// One leg of a call: a SIP dialog with a phone or a carrier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LegView {
    /// Leg ID. The unique ID of the leg. Example: `"9b8a7c6d5e4f40318273645546372819"`.
    pub id: String,
    /// Call ID. The call that has the leg. Call control finds the leg's ID only in that call. Example:
    /// `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    #[serde(default)]
    pub call: String,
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
    /// Connected. The party talks to the other party or to a call flow, so call control can act on it.
    #[serde(default)]
    pub connected: bool,
    /// Held by call control. The party hears music on hold until `resume`.
    #[serde(default)]
    pub on_hold: bool,
    /// Muted. Call control has muted the party.
    #[serde(default)]
    pub muted: bool,
    /// Prompt. The prompt that call control plays to the party, or `null`. Example: `"please-hold"`.
    #[serde(default)]
    pub playing: Option<String>,
    /// Has a mobile. The party is an extension with a mobile number, so it can be handed over.
    #[serde(default)]
    pub has_mobile: bool,
    /// At the mobile. A handover has moved the extension to its mobile.
    #[serde(default)]
    pub at_mobile: bool,
    /// Last move. The party's last handover, or its last transfer by call control. `null` if there was none.
    #[serde(default)]
    pub last_move: Option<MoveView>,
}

/// A transfer or handover of one party.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MoveView {
    /// Kind. `transfer` or `handover`. Example: `"transfer"`.
    pub kind: String,
    /// Target. The number that a transfer dials, or a name after `ring_group:`, `rota:`, `queue:`, `flow:`, `room:` or
    /// `voicemail:`. `null` for a handover. Example: `"queue:support"`.
    pub target: Option<String>,
    /// State. `ringing`, `done` or `failed`. Example: `"failed"`.
    pub state: String,
    /// Cause. Why the move failed, as in a CDR. `null` otherwise. Example: `"busy"`.
    pub cause: Option<String>,
}

impl CallView {
    pub fn of(state: &State, call: &Call) -> CallView {
        let (from, to) = state.calls.present_parties(call);
        let conversation = state.calls.conversation(call);
        let others = conversation.calls().iter().copied().filter(|other| other.id != call.id);
        let linked_legs = others.flat_map(|other| {
            let legs = shown_legs(state, other).filter(|leg| !leg.is_transfer_link());
            legs.map(move |leg| LegView::of(state, other, leg))
        });
        let linked_legs = linked_legs.collect();
        CallView {
            id: call.id.to_string(),
            tenant: tenant_name(state, call.tenant),
            state: variant_name(call.phase),
            from: from.number.clone(),
            to: to.number.clone(),
            from_name: from.name.clone(),
            original_from: call.from.number.clone(),
            original_to: call.to.number.clone(),
            interaction: call.interaction.to_string(),
            start: rfc3339(call.start),
            answer: call.answer.map(rfc3339),
            node: node_name(state, call.owner),
            epoch: call.epoch.0,
            legs: shown_legs(state, call).map(|leg| LegView::of(state, call, leg)).collect(),
            linked_legs,
            recording: state.calls.is_recorded(call),
            recording_available: state.recording_quota(call.tenant).is_some(),
            may_hang_up: true,
        }
    }
}

/// The other party may be a user, who must not learn the number of a mobile that rings for a handover.
fn shown_legs<'a>(state: &'a State, call: &'a Call) -> impl Iterator<Item = &'a LegRecord> {
    let legs = call.legs.iter().filter_map(move |id| state.calls.legs().get(id));
    legs.filter(|leg| !leg.control().is_handover_target)
}

impl LegView {
    fn of(state: &State, call: &Call, leg: &LegRecord) -> LegView {
        let control = leg.control();
        let extension = state.extension(call.tenant, &leg.party.number).filter(|_| leg.is_own_party());
        LegView {
            id: leg.id.to_string(),
            call: call.id.to_string(),
            direction: variant_name(leg.direction),
            party: leg.party.number.clone(),
            transport: variant_name(leg.flow.transport),
            remote: leg.flow.remote.to_string(),
            codec: leg.media.codec.clone(),
            held: leg.held,
            connected: call.bridge.contains_key(&leg.id),
            on_hold: control.is_on_hold,
            muted: control.is_muted,
            has_mobile: extension.is_some_and(|extension| !extension.mobile.is_empty()),
            at_mobile: control.is_mobile(),
            playing: control.playback.map(|playback| playback.prompt),
            last_move: control.last_move.map(MoveView::of),
        }
    }
}

impl MoveView {
    fn of(moved: PartyMove) -> MoveView {
        let (state, cause) = match moved.outcome {
            MoveOutcome::Pending => ("ringing", None),
            MoveOutcome::Done => ("done", None),
            MoveOutcome::Failed(cause) => ("failed", Some(variant_name(cause))),
        };
        let target = (moved.kind == MoveKind::Transfer).then_some(moved.to);
        MoveView { kind: variant_name(moved.kind), target, state: state.to_owned(), cause }
    }
}
