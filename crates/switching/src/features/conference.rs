//! Conference admission (PINs, locks, size limits, paging) and the commands for a participant's mute and lock controls.

use tandem_callflow::{AdmissionResult, ConferenceCommand, ConferenceUpdate, Event};
use tandem_state::config::{Conference, ScheduledCall, ScheduledTarget};
use tandem_state::event::{self, ConferenceEventKind};
use tandem_state::{CallId, Command, ConferenceChange, State, TenantId};

/// Decides whether a caller who has entered `pin` may join a conference. `by` is the caller's extension, if it has one.
/// A caller who is already a participant may stay.
pub(crate) fn admission(
    state: &State,
    (tenant, call, by): (TenantId, CallId, Option<&str>),
    name: &str,
    pin: &str,
) -> AdmissionResult {
    // A deleted conference admits no callers.
    let Some(conference) = state.find::<Conference>(tenant, name) else { return AdmissionResult::Locked };
    let participant = state
        .calls
        .active()
        .get(&call)
        .and_then(|call| call.participant.as_ref())
        .filter(|participant| participant.room == name);
    let others = state
        .conferences
        .participants_of(&state.calls, tenant, name)
        .filter(|(other, _)| other.id != call)
        .count();
    let open = |is_moderator| AdmissionResult::Admitted {
        is_moderator,
        is_first: others == 0,
        is_muted: participant.map_or(conference.pages && others > 0, |participant| participant.muted),
        chimes: conference.chimes && !conference.pages,
        records_name: conference.names && !conference.pages,
    };
    let is_called = was_dialled_out(state, (tenant, call), conference);
    // Two paged phones that have missed the end, as in a move to another node, must not keep each other.
    let mut speakers =
        state.conferences.participants_of(&state.calls, tenant, name).filter(|(_, one)| !one.muted);
    if conference.pages
        && speakers.all(|(other, _)| other.id == call)
        && (is_called || participant.is_some_and(|participant| participant.muted))
    {
        return AdmissionResult::PageEnded;
    }
    if let Some(participant) = participant {
        return open(participant.is_moderator);
    }
    if conference.pages && others > 0 && !is_called {
        return AdmissionResult::Locked;
    }
    let is_moderator = by.is_some_and(|by| conference.moderators.iter().any(|one| one == by));
    if !is_moderator && !is_called && conference.is_pin_locked(by.is_none(), state.time) {
        return AdmissionResult::Locked;
    }
    let has_moderator_pin = !conference.moderator_pin.is_empty() && pin == conference.moderator_pin;
    if state.conferences.is_locked(&state.calls, tenant, name)
        && !is_moderator
        && !has_moderator_pin
        && conference.moderator_pin.is_empty()
    {
        return AdmissionResult::Locked;
    }
    if !is_moderator
        && !has_moderator_pin
        && !is_called
        && !is_transferred_by_participant(state, (tenant, call), name)
        && !conference.pin.is_empty()
        && pin != conference.pin
    {
        return AdmissionResult::PinRequired { is_wrong: !pin.is_empty() };
    }
    if state.conferences.is_locked(&state.calls, tenant, name) && !is_moderator && !has_moderator_pin {
        return AdmissionResult::Locked;
    }
    if others >= conference.capacity(state) {
        return AdmissionResult::Full;
    }
    open(is_moderator || has_moderator_pin)
}

/// The command that counts an entry towards the lockout, if it is a wrong PIN.
pub(crate) fn wrong_pin_command(
    state: &State,
    (tenant, _, by): (TenantId, CallId, Option<&str>),
    name: &str,
    typed: &str,
) -> Option<Command> {
    let conference = state
        .find::<Conference>(tenant, name)
        .filter(|conference| !conference.is_pin_locked(by.is_none(), state.time))?;
    let is_wrong_pin = !["", conference.pin.as_str(), conference.moderator_pin.as_str()].contains(&typed);
    let change = ConferenceChange::WrongPin { is_external: by.is_none() };
    is_wrong_pin.then(|| Command::Moderate { tenant, room: name.to_owned(), change })
}

/// Whether a participant has brought this caller in by an attended transfer.
fn is_transferred_by_participant(state: &State, (tenant, call): (TenantId, CallId), name: &str) -> bool {
    let interaction = state.calls.active().get(&call).map(|call| call.interaction);
    state
        .conferences
        .participants_of(&state.calls, tenant, name)
        .any(|(other, _)| Some(other.interaction) == interaction)
}

/// Whether Tandem dialled this party into the conference, on behalf of the conference or of a moderator.
fn was_dialled_out(state: &State, (tenant, call): (TenantId, CallId), conference: &Conference) -> bool {
    let scheduled_call = state.calls.active().get(&call).map_or("", |call| &call.scheduled_call);
    let Some(one) = state.find::<ScheduledCall>(tenant, scheduled_call) else { return false };
    let is_moderator = one.by != one.calls && conference.moderators.contains(&one.by);
    one.to == ScheduledTarget::Room(conference.name.clone()) && (one.is_conference_dial_out || is_moderator)
}

/// The command for a participant's mute or lock request; `None` if the caller is not in a conference.
pub(crate) fn control_command(
    state: &State,
    tenant: TenantId,
    call: CallId,
    order: ConferenceCommand,
) -> Option<Command> {
    let participant = state.calls.active().get(&call)?.participant.as_ref()?;
    let change = match order {
        ConferenceCommand::Mute => ConferenceChange::Mute { call, on: !participant.muted },
        ConferenceCommand::MuteOthers => ConferenceChange::MuteOthers(call),
        ConferenceCommand::Lock => ConferenceChange::Lock {
            by: Some(call),
            on: !state.conferences.is_locked(&state.calls, tenant, &participant.room),
        },
    };
    Some(Command::Moderate { tenant, room: participant.room.clone(), change })
}

/// The call flow event for the participant that a conference event concerns.
pub(crate) fn flow_event(state: &State, conference_event: &event::ConferenceEvent) -> Option<Event> {
    let call = state.calls.active().get(&conference_event.call.id);
    let room = call.and_then(|call| state.find::<Conference>(call.tenant, &conference_event.room));
    match conference_event.kind {
        ConferenceEventKind::Muted(on) => Some(Event::Conference(ConferenceUpdate::Muted(on))),
        ConferenceEventKind::Locked(on) => Some(Event::Conference(ConferenceUpdate::Locked(on))),
        ConferenceEventKind::Full => Some(Event::Conference(ConferenceUpdate::Full)),
        ConferenceEventKind::Over if room.and_then(Conference::recording).is_some() => {
            Some(Event::Conference(ConferenceUpdate::PageSent))
        }
        ConferenceEventKind::Over => Some(Event::Conference(ConferenceUpdate::PageEnded)),
        ConferenceEventKind::Entered | ConferenceEventKind::Left => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::config::ConfigChange;

    #[test]
    fn a_pin_admits_a_participant_and_the_moderator_pin_admits_a_moderator() {
        let mut state = fixture::state();
        state.common.apply_version = 2;
        let try_pin = |state: &State, by: Option<&str>, pin: &str| {
            admission(state, (TenantId(1), CallId(77), by), "board", pin)
        };
        assert_eq!(try_pin(&state, None, ""), AdmissionResult::Locked, "the conference does not exist");
        let conference = Conference {
            name: "board".into(),
            pin: "4711".into(),
            moderator_pin: "081500".into(),
            moderators: vec!["101".into()],
            ..Conference::default()
        };
        let changes = vec![ConfigChange::put("acme", conference)];
        fixture::apply(&mut state, 1_000, Command::Configure { changes });
        let open = |is_moderator| AdmissionResult::Admitted {
            is_moderator,
            is_first: true,
            is_muted: false,
            chimes: true,
            records_name: false,
        };
        assert_eq!(try_pin(&state, None, ""), AdmissionResult::PinRequired { is_wrong: false });
        for wrong in ["4", "9999", "0815", "47110", "999999"] {
            assert_eq!(try_pin(&state, None, wrong), AdmissionResult::PinRequired { is_wrong: true });
        }
        assert_eq!(try_pin(&state, None, "4711"), open(false));
        assert_eq!(try_pin(&state, None, "081500"), open(true));
        assert_eq!(try_pin(&state, Some("101"), ""), open(true));
        assert_eq!(try_pin(&state, Some("102"), ""), AdmissionResult::PinRequired { is_wrong: false });

        let wrong_pin =
            |state: &State, typed| wrong_pin_command(state, (TenantId(1), CallId(77), None), "board", typed);
        assert!(["", "4711", "081500"].iter().all(|typed| wrong_pin(&state, typed).is_none()));
        assert!(["999", "0815", "47110"].iter().all(|typed| wrong_pin(&state, typed).is_some()));
        for _ in 0..20 {
            assert_eq!(try_pin(&state, None, "4711"), open(false));
            let wrong = wrong_pin(&state, "9999").unwrap();
            fixture::apply(&mut state, 2_000, wrong);
        }
        assert_eq!(
            [try_pin(&state, None, "4711"), try_pin(&state, None, "081500")],
            [AdmissionResult::Locked; 2]
        );
        assert_eq!(
            try_pin(&state, Some("102"), "4711"),
            open(false),
            "PSTN callers cannot lock extensions out"
        );
        state.common.time = state.time.plus_ms(31 * 60_000);
        assert_eq!(try_pin(&state, None, "4711"), open(false));
    }
}
