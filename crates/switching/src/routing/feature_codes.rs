//! Feature codes (star codes): parses them by the tenant's table, and finds the call for pickup, unparking and call
//! pull.

use tandem_callflow::{ForwardCondition, Setting};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::config::{
    CallOptions, CodeTable, DIGIT_CODE_MAX, Extension, Feature, NightMode, STORED_SLOT_PREFIX, VOICEMAIL,
};
use tandem_state::{Call, Cause, LegDirection, LegId, LegRecord, Party, State, TenantId};

use crate::call::FlowPosition;
use crate::features::linked_calls;
use crate::features::settings::Switch;
use crate::requests::authentication::claimed_account;
use crate::routing::{NoRoute, Route};

/// The examples have the default codes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FeatureCode<'a> {
    /// `*97`: play the extension's voicemail.
    Voicemail,
    /// `*98290`: log in to the mailbox 290. `*98` asks for the mailbox.
    MailboxLogin(&'a str),
    /// `*99102`: leave a voicemail for 102, whose phones do not ring.
    LeaveVoicemail(&'a str),
    /// `*8`: group pickup. `**102`: directed pickup of 102.
    PickUp(Option<&'a str>),
    /// `*40`: call pull, which moves the user's active call to this phone.
    CallPull,
    /// `*80102`: intercom (auto-answer) call to 102.
    Intercom(&'a str),
    /// Changes a setting of the dialling extension:
    /// - `*41`: do not disturb (DND).
    /// - `*42`, `*43`, `*44`, `*47`: call forwarding always, on busy, on no answer, when unreachable. The target
    ///   follows the code; the code alone cancels.
    /// - `*45`, `*46`: pause in queues; log out of or in to queues, or the one whose internal number follows.
    /// - `*48`: anonymous call rejection. `*49`: call waiting.
    /// - `*60730`: wake-up call at 07:30. `*6` cancels it.
    /// - `*60`: block the last caller, for the whole tenant.
    /// - A night mode's own code toggles that night mode.
    Set(Setting),
    /// Turns a setting on or off. Only other presets have such codes.
    Switch(Switch, bool),
    /// `*64`: log out of or in to ring groups. The digits that follow it, if any.
    RingGroup(&'a str),
    /// `*411`: dial by name.
    Directory,
    /// `*8378`: test this phone.
    PhoneTest,
    /// `*69`, if there is no call to return.
    CallReturn,
    /// `*0101`: hot desking, which logs 101 in at this phone. `*0` logs out.
    HotDesk(&'a str),
    /// `*3101`: a supervisor monitors the call of 101.
    Monitor(&'a str),
    /// `*51`: parking slot 1. A transfer to it parks the call, and dialling it retrieves the call.
    Park(&'a str),
}

/// The meaning of the keys in the tenant's table. A speed dial and the options of a call are no codes here: see
/// [`expand`] and [`with_options`].
pub(crate) fn parse<'a>(state: &State, tenant: TenantId, dialled: &'a str) -> Option<FeatureCode<'a>> {
    use ForwardCondition::{Always, Busy, NoAnswer, Unreachable};
    if let Some(mode) = NightMode::with_code(state, tenant, dialled) {
        return Some(FeatureCode::Set(Setting::NightMode(mode.name.clone())));
    }
    let table = CodeTable::of(state, tenant);
    if table.is_phone_test(dialled) {
        return Some(FeatureCode::PhoneTest);
    }
    let (feature, rest) = table.find(dialled)?;
    let forward = |when: ForwardCondition| {
        let to = if table.code(Feature::Voicemail) == Some(rest) { VOICEMAIL } else { rest };
        (!to.contains('*')).then(|| FeatureCode::Set(Setting::Forward { when, to: to.to_owned() }))
    };
    Some(match feature {
        Feature::Voicemail => FeatureCode::Voicemail,
        Feature::MailboxLogin => FeatureCode::MailboxLogin(rest),
        Feature::LeaveVoicemail => FeatureCode::LeaveVoicemail(rest),
        Feature::GroupPickup => FeatureCode::PickUp(None),
        Feature::Pickup => FeatureCode::PickUp(Some(rest)),
        Feature::Park | Feature::Unpark => FeatureCode::Park(rest),
        Feature::CallPull => FeatureCode::CallPull,
        Feature::Intercom => FeatureCode::Intercom(rest),
        Feature::Monitor => FeatureCode::Monitor(rest),
        Feature::Directory => FeatureCode::Directory,
        Feature::RingGroup => FeatureCode::RingGroup(rest),
        Feature::HotDesk | Feature::HotDeskLogout => FeatureCode::HotDesk(rest),
        Feature::CallReturn => FeatureCode::CallReturn,
        Feature::BlockLastCaller => FeatureCode::Set(Setting::BlockLastCaller),
        Feature::Dnd => FeatureCode::Set(Setting::DoNotDisturb),
        Feature::DndOn => FeatureCode::Switch(Switch::DoNotDisturb, true),
        Feature::DndOff => FeatureCode::Switch(Switch::DoNotDisturb, false),
        Feature::CallWaiting => FeatureCode::Set(Setting::CallWaiting),
        Feature::CallWaitingOn => FeatureCode::Switch(Switch::CallWaiting, true),
        Feature::CallWaitingOff => FeatureCode::Switch(Switch::CallWaiting, false),
        Feature::QueuePause => FeatureCode::Set(Setting::Pause),
        Feature::QueueToggle => FeatureCode::Set(table.queue_at(rest).map_or(Setting::LogIn, Setting::Queue)),
        Feature::QueueLogin => FeatureCode::Switch(Switch::Queues, true),
        Feature::QueueLogout => FeatureCode::Switch(Switch::Queues, false),
        Feature::ForwardAlways | Feature::ForwardAlwaysOff => forward(Always)?,
        Feature::ForwardBusy | Feature::ForwardBusyOff => forward(Busy)?,
        Feature::ForwardNoAnswer | Feature::ForwardNoAnswerOff => forward(NoAnswer)?,
        Feature::ForwardUnreachable => forward(Unreachable)?,
        Feature::Reject if rest.is_empty() => FeatureCode::Set(Setting::Anonymous),
        Feature::Reject => FeatureCode::Set(Setting::Refuse(rest.to_owned())),
        Feature::WakeUp => {
            let time = rest.split_at_checked(2).map(|(hours, minutes)| format!("{hours}:{minutes}"));
            FeatureCode::Set(Setting::WakeUp(time.unwrap_or_default()))
        }
        Feature::SpeedDial => {
            let (key, to) = rest.split_once('*')?;
            FeatureCode::Set(Setting::SpeedDial { key: key.to_owned(), to: to.to_owned() })
        }
        Feature::Withhold
        | Feature::CallerId
        | Feature::AccountCode
        | Feature::PhoneTest
        | Feature::AttendedTransfer => return None,
    })
}

/// The options that the extension `by` has dialled, and what it calls: for a speed dial or a call return, the number
/// that it stands for. An emergency call has no options.
pub(crate) fn with_options<'a>(
    state: &'a State,
    tenant: TenantId,
    by: &str,
    dialled: &'a str,
) -> (CallOptions<'a>, &'a str) {
    let table = CodeTable::of(state, tenant);
    let (options, called) = table.call_options(dialled);
    let number = match table.find(called) {
        Some((Feature::SpeedDial, key)) => {
            state.extension(tenant, by).and_then(|own| own.speed_dials.get(key)).map(String::as_str)
        }
        Some((Feature::CallReturn, _)) => state.calls.last_caller(tenant, by),
        _ => None,
    };
    let number = number.unwrap_or(called);
    let is_plain = options == CallOptions::default() || state.is_emergency(tenant, number);
    (if is_plain { CallOptions::default() } else { options }, number)
}

/// Like [`with_options`], but a call that has options stays as it was dialled. So the result shows each emergency call.
pub(crate) fn expand<'a>(state: &'a State, tenant: TenantId, by: &str, dialled: &'a str) -> &'a str {
    let (options, number) = with_options(state, tenant, by, dialled);
    if options == CallOptions::default() { number } else { dialled }
}

/// The call that a feature code picks up.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PickupTarget<'a> {
    pub(crate) call: &'a Call,
    /// The leg to replace, for a call pull.
    pub(crate) replaces_leg: Option<LegId>,
}

/// Finds the call that the extension `by` picks up with this code. Of several ringing calls, it takes the oldest.
pub(crate) fn find_pickup<'a>(
    state: &'a State,
    tenant: TenantId,
    by: &str,
    code: FeatureCode<'_>,
) -> Option<PickupTarget<'a>> {
    let group_of =
        |number: &str| state.extension(tenant, number).map(|extension: &Extension| extension.group.as_str());
    let own = group_of(by).filter(|group| !group.is_empty());
    let is_meant = |number: &str| match code {
        FeatureCode::PickUp(Some(other)) => number == other,
        FeatureCode::PickUp(None) => number != by && own.is_some() && group_of(number) == own,
        _ => false,
    };
    let rings = |call: &&Call| {
        let legs = call.legs.iter().filter_map(|leg| state.calls.legs().get(leg));
        let mut ringing = legs.filter(|leg| is_ringing(leg));
        ringing.any(|leg| is_meant(&leg.party.number) || leg.forwarders().iter().any(|own| is_meant(own)))
    };
    let calls = || state.calls.of_tenant(tenant);
    let whole = |call| PickupTarget { call, replaces_leg: None };
    match code {
        FeatureCode::Park(slot) => parked_call(state, tenant, slot).map(whole),
        FeatureCode::PickUp(_) => calls().filter(rings).min_by_key(|call| call.start).map(whole),
        // Prefer the active call to one on hold.
        FeatureCode::CallPull => linked_calls::bridged_legs(state, tenant, by)
            .max_by_key(|(_, leg)| (!leg.held, leg.answered))
            .map(|(call, leg)| PickupTarget { call, replaces_leg: Some(leg.id) }),
        _ => None,
    }
}

/// Whether the leg rings a phone, or an extension's mobile or forward, also at a DID of this cluster. Its call can
/// then be picked up.
pub(crate) fn is_ringing(leg: &LegRecord) -> bool {
    let is_phone = leg.trunk.is_empty() && !linked_calls::is_loopback_flow(&leg.flow);
    (is_phone || !leg.forwarders().is_empty()) && leg.direction == LegDirection::Out && leg.answered.is_none()
}

/// The digits of the slot in which the call is parked.
pub(crate) fn slot_of(call: &Call) -> Option<&str> {
    FlowPosition::parking_slot(&call.program)?.strip_prefix(STORED_SLOT_PREFIX)
}

/// The digits of the parking slot that the keys dial.
pub(crate) fn dialled_slot<'a>(state: &State, tenant: TenantId, dialled: &'a str) -> Option<&'a str> {
    match parse(state, tenant, dialled)? {
        FeatureCode::Park(slot) => Some(slot),
        _ => None,
    }
}

/// The call that is parked in this slot.
pub(crate) fn parked_call<'a>(state: &'a State, tenant: TenantId, slot: &str) -> Option<&'a Call> {
    state.calls.of_tenant(tenant).find(|call| slot_of(call) == Some(slot))
}

/// The call that an INVITE would pick up, so that the INVITE can be forwarded to the call's owner. Only a PBX's INVITE
/// and one with credentials are considered; the owner verifies them.
pub(crate) fn pickup_call_of<'a>(
    state: &'a State,
    flow: &tandem_state::Flow,
    invite: &Message,
) -> Option<&'a Call> {
    let uri = Uri::parse(invite.request_uri()).ok()?;
    let dialled = uri.number().filter(|number| number.starts_with('*') || number.len() <= DIGIT_CODE_MAX)?;
    let claimed = || {
        invite.header(Header::Authorization).or_else(|| invite.header(Header::ProxyAuthorization))?;
        claimed_account(state, invite)
    };
    let pbx = super::pbx::caller(state, flow, invite).map(|user| (user.tenant, user.party.number));
    let (tenant, by) = pbx.or_else(claimed)?;
    Some(find_pickup(state, tenant, &by, parse(state, tenant, &dialled)?)?.call)
}

/// The route for a call that `by` transfers to a parking slot. Busy if the slot is occupied.
pub(crate) fn park(state: &State, tenant: TenantId, by: &Party, slot: &str) -> Result<Route, NoRoute> {
    let stored = format!("{STORED_SLOT_PREFIX}{slot}");
    let to =
        Party { number: CodeTable::of(state, tenant).stored_slot_code(&stored), name: "Parked".to_owned() };
    if parked_call(state, tenant, slot).is_some() {
        return Err(NoRoute { to, cause: Cause::Busy });
    }
    Ok(Route::to_flow(to, FlowPosition::parked(&stored, &by.number)))
}

#[cfg(test)]
mod tests;
