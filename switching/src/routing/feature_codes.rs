//! Feature codes (star codes): parses them, and finds the call for pickup, unparking and call pull.

use tandem_callflow::{ForwardCondition, Setting};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::config::{Extension, VOICEMAIL};
use tandem_state::{Call, Cause, LegDirection, LegId, LegRecord, Party, State, TenantId};

use crate::call::FlowPosition;
use crate::features::linked_calls;
use crate::requests::authentication::claimed_account;
use crate::routing::{NoRoute, Route};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FeatureCode<'a> {
    /// `*97`: play the extension's voicemail.
    Voicemail,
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
    /// - `*45`, `*46`: pause in queues; log out of or in to queues.
    /// - `*48`: anonymous call rejection. `*49`: call waiting.
    /// - `*60730`: wake-up call at 07:30. `*6` cancels it.
    Set(Setting),
    /// `*0101`: hot desking, which logs 101 in at this phone. `*0` logs out.
    HotDesk(&'a str),
    /// `*3101`: a supervisor monitors the call of 101.
    Monitor(&'a str),
    /// `*51`: a parking slot. A transfer to it parks the call, and dialling it retrieves the call.
    Park(&'a str),
}

pub(crate) fn parse(dialled: &str) -> Option<FeatureCode<'_>> {
    let is_number = |text: &&str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    match dialled {
        "*97" => Some(FeatureCode::Voicemail),
        "*0" => Some(FeatureCode::HotDesk("")),
        "*8" => Some(FeatureCode::PickUp(None)),
        "*40" => Some(FeatureCode::CallPull),
        "*41" => Some(FeatureCode::Set(Setting::DoNotDisturb)),
        "*45" => Some(FeatureCode::Set(Setting::Pause)),
        "*46" => Some(FeatureCode::Set(Setting::LogIn)),
        "*48" => Some(FeatureCode::Set(Setting::Anonymous)),
        "*49" => Some(FeatureCode::Set(Setting::CallWaiting)),
        "*6" => Some(FeatureCode::Set(Setting::WakeUp(String::new()))),
        _ => {
            let other =
                dialled.strip_prefix("**").filter(is_number).map(|number| FeatureCode::PickUp(Some(number)));
            let intercom = || dialled.strip_prefix("*80").filter(is_number).map(FeatureCode::Intercom);
            let hot_desk = || dialled.strip_prefix("*0").filter(is_number).map(FeatureCode::HotDesk);
            let monitor = || dialled.strip_prefix("*3").filter(is_number).map(FeatureCode::Monitor);
            let slot = || dialled.strip_prefix("*5").filter(is_number).filter(|slot| slot.len() <= 2);
            let voicemail = || dialled.strip_prefix("*99").filter(is_number).map(FeatureCode::LeaveVoicemail);
            other
                .or_else(voicemail)
                .or_else(intercom)
                .or_else(hot_desk)
                .or_else(monitor)
                .or_else(|| slot().map(|_| FeatureCode::Park(dialled)))
                .or_else(|| {
                    forward(dialled)
                        .or_else(|| wake_up(dialled))
                        .or_else(|| block_or_speed_dial(dialled))
                        .map(FeatureCode::Set)
                })
        }
    }
}

/// `*60730` sets a wake-up call for 07:30.
fn wake_up(dialled: &str) -> Option<Setting> {
    let time = dialled.strip_prefix("*6").filter(|time| time.bytes().all(|b| b.is_ascii_digit()))?;
    let (hours, minutes) = time.split_at_checked(2).filter(|(_, minutes)| minutes.len() == 2)?;
    (hours < "24" && minutes < "60").then(|| Setting::WakeUp(format!("{hours}:{minutes}")))
}

/// `*48102` blocks or unblocks the caller 102. `*71*102` sets speed dial 1 to 102, and `*71*` deletes it.
fn block_or_speed_dial(dialled: &str) -> Option<Setting> {
    let is_number = |text: &str| text.bytes().all(|b| b.is_ascii_digit() || b == b'+');
    if let Some(number) = dialled.strip_prefix("*48") {
        return is_number(number).then(|| Setting::Refuse(number.to_owned()));
    }
    let (key, to) = dialled.strip_prefix("*7")?.split_once('*')?;
    (is_number(key) && is_number(to)).then(|| Setting::SpeedDial { key: key.to_owned(), to: to.to_owned() })
}

/// Parses the call forwarding codes.
fn forward(dialled: &str) -> Option<Setting> {
    let (code, to) = dialled.split_at_checked(3)?;
    let when = match code {
        "*42" => ForwardCondition::Always,
        "*43" => ForwardCondition::Busy,
        "*44" => ForwardCondition::NoAnswer,
        "*47" => ForwardCondition::Unreachable,
        _ => return None,
    };
    let is_number = to.bytes().all(|b| b.is_ascii_digit() || b == b'+');
    let to = if to == "*97" { VOICEMAIL } else { to };
    (is_number || to == VOICEMAIL).then(|| Setting::Forward { when, to: to.to_owned() })
}

/// Expands a speed dial of the extension `by`: `*71` is speed dial 1.
pub(crate) fn speed_dial<'a>(state: &'a State, tenant: TenantId, by: &str, dialled: &str) -> Option<&'a str> {
    let key = dialled.strip_prefix("*7")?;
    Some(state.extension(tenant, by)?.speed_dials.get(key)?)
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
        ringing.any(|leg| is_meant(&leg.party.number))
    };
    let calls = || state.calls.active().values().filter(|call| call.tenant == tenant);
    let whole = |call| PickupTarget { call, replaces_leg: None };
    match code {
        FeatureCode::Park(slot) => parked_call(state, tenant, slot).map(whole),
        FeatureCode::PickUp(_) => calls().filter(rings).min_by_key(|call| call.start).map(whole),
        // Prefer the active call to one on hold.
        FeatureCode::CallPull => linked_calls::bridged_legs(state, tenant, by)
            .max_by_key(|(_, leg)| (!leg.held, leg.answered))
            .map(|(call, leg)| PickupTarget { call, replaces_leg: Some(leg.id) }),
        FeatureCode::Voicemail
        | FeatureCode::LeaveVoicemail(_)
        | FeatureCode::Set(_)
        | FeatureCode::Monitor(_)
        | FeatureCode::Intercom(_)
        | FeatureCode::HotDesk(_) => None,
    }
}

/// Whether the leg rings a phone, so that its call can be picked up.
pub(crate) fn is_ringing(leg: &LegRecord) -> bool {
    let is_phone = leg.trunk.is_empty() && !linked_calls::is_loopback_flow(&leg.flow);
    is_phone && leg.direction == LegDirection::Out && leg.answered.is_none()
}

/// The call that is parked in this slot.
pub(crate) fn parked_call<'a>(state: &'a State, tenant: TenantId, slot: &str) -> Option<&'a Call> {
    let is_there =
        |call: &&Call| call.tenant == tenant && FlowPosition::parking_slot(&call.program) == Some(slot);
    state.calls.active().values().find(is_there)
}

/// The call that an INVITE would pick up, so that the INVITE can be forwarded to the call's owner. Only a PBX's INVITE
/// and one with credentials are considered; the owner verifies them.
pub(crate) fn pickup_call_of<'a>(
    state: &'a State,
    flow: &tandem_state::Flow,
    invite: &Message,
) -> Option<&'a Call> {
    let uri = Uri::parse(invite.request_uri()).ok()?;
    let dialled = uri.number().filter(|number| number.starts_with('*'))?;
    let claimed = || {
        invite.header(Header::Authorization).or_else(|| invite.header(Header::ProxyAuthorization))?;
        claimed_account(state, invite)
    };
    let pbx = super::pbx::caller(state, flow).map(|user| (user.tenant, user.party.number));
    let (tenant, by) = pbx.or_else(claimed)?;
    Some(find_pickup(state, tenant, &by, parse(&dialled)?)?.call)
}

/// The route for a call that `by` transfers to a parking slot. Busy if the slot is occupied.
pub(crate) fn park(state: &State, tenant: TenantId, by: &Party, slot: &str) -> Result<Route, NoRoute> {
    let to = Party { number: slot.to_owned(), name: "Parked".to_owned() };
    if parked_call(state, tenant, slot).is_some() {
        return Err(NoRoute { to, cause: Cause::Busy });
    }
    Ok(Route::to_flow(to, FlowPosition::parked(slot, &by.number)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_feature_code_is_distinguished_from_a_number() {
        assert_eq!(parse("*97"), Some(FeatureCode::Voicemail));
        assert_eq!(parse("*99102"), Some(FeatureCode::LeaveVoicemail("102")));
        assert_eq!(parse("*8"), Some(FeatureCode::PickUp(None)));
        assert_eq!(parse("*45"), Some(FeatureCode::Set(Setting::Pause)));
        assert_eq!(
            [parse("*0101"), parse("*0")],
            [Some(FeatureCode::HotDesk("101")), Some(FeatureCode::HotDesk(""))]
        );
        assert_eq!(
            [parse("*40"), parse("*80102")],
            [Some(FeatureCode::CallPull), Some(FeatureCode::Intercom("102"))]
        );
        let forward = |to: &str| {
            Some(FeatureCode::Set(Setting::Forward { when: ForwardCondition::Busy, to: to.into() }))
        };
        assert_eq!(
            [parse("*43102"), parse("*43"), parse("*43*97")],
            [forward("102"), forward(""), forward("voicemail")]
        );
        let wake_up = |at: &str| Some(FeatureCode::Set(Setting::WakeUp(at.into())));
        assert_eq!([parse("*60730"), parse("*6")], [wake_up("07:30"), wake_up("")]);
        assert_eq!([parse("*62400"), parse("*6073"), parse("*61260")], [None, None, None]);
        assert_eq!(parse("**102"), Some(FeatureCode::PickUp(Some("102"))));
        assert_eq!(parse("*51"), Some(FeatureCode::Park("*51")));
        assert_eq!(parse("*512"), Some(FeatureCode::Park("*512")));
        for other in ["101", "*", "**", "**x", "*5", "*5123", "*9", "*80", "*71", "8", "+44"] {
            assert_eq!(parse(other), None, "{other}");
        }
    }
}
