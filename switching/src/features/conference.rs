//! Conference admission (PINs, locks, size limits, paging) and the commands for a participant's mute and lock controls.

use tandem_callflow::{Door, Event, RoomNews, RoomOrder};
use tandem_state::config::{Appointment, Purpose, Room};
use tandem_state::event::{self, RoomStep};
use tandem_state::{CallId, Command, RoomChange, State, TenantId};

/// Decides whether a caller who has entered `pin` may join a conference. `by` is the caller's extension, if it has one.
/// A caller who is already a participant may stay.
pub(crate) fn door(
    state: &State,
    (tenant, call, by): (TenantId, CallId, Option<&str>),
    name: &str,
    pin: &str,
) -> Door {
    // A deleted conference admits no callers.
    let Some(room) = state.find::<Room>(tenant, name) else { return Door::Locked };
    let seat =
        state.calls.active.get(&call).and_then(|call| call.seat.as_ref()).filter(|seat| seat.room == name);
    let others = state.seated_in(tenant, name).filter(|(other, _)| other.id != call).count();
    let open = |moderates| Door::Open {
        moderates,
        is_first: others == 0,
        is_muted: seat.map_or(room.pages && others > 0, |seat| seat.muted),
        chimes: room.chimes && !room.pages,
        names: room.names && !room.pages,
    };
    let is_called = is_called_by(state, (tenant, call), room);
    if room.pages && others == 0 && (is_called || seat.is_some_and(|seat| seat.muted)) {
        return Door::Over;
    }
    if let Some(seat) = seat {
        return open(seat.moderates);
    }
    if room.pages && others > 0 && !is_called {
        return Door::Locked;
    }
    let leads = by.is_some_and(|by| room.moderators.iter().any(|one| one == by));
    if !leads && !is_called && room.refuses_pins(by.is_none(), state.time) {
        return Door::Locked;
    }
    let leads_by_pin = !room.moderator_pin.is_empty() && pin == room.moderator_pin;
    if state.is_locked(tenant, name) && !leads && !leads_by_pin && room.moderator_pin.is_empty() {
        return Door::Locked;
    }
    if !leads && !leads_by_pin && !is_called && !room.pin.is_empty() && pin != room.pin {
        return Door::Asks { is_wrong: pin.len() >= room.pin.len().max(room.moderator_pin.len()) };
    }
    if state.is_locked(tenant, name) && !leads && !leads_by_pin {
        return Door::Locked;
    }
    if usize::try_from(room.members).is_ok_and(|members| others >= members) {
        return Door::Full;
    }
    open(leads || leads_by_pin)
}

/// The command that counts these digits as a wrong PIN. They count as soon as they are as long as one of the PINs: not
/// being admitted reveals that they are wrong, even if the caller starts over before the error prompt.
pub(crate) fn guessed(
    state: &State,
    (tenant, _, by): (TenantId, CallId, Option<&str>),
    name: &str,
    typed: &str,
) -> Option<Command> {
    let room =
        state.find::<Room>(tenant, name).filter(|room| !room.refuses_pins(by.is_none(), state.time))?;
    let pins = [&room.pin, &room.moderator_pin];
    let is_guess =
        pins.iter().any(|pin| pin.len() == typed.len()) && !pins.iter().any(|pin| pin.starts_with(typed));
    let change = RoomChange::WrongPin { is_outside: by.is_none() };
    is_guess.then(|| Command::Moderate { tenant, room: name.to_owned(), change })
}

/// Whether Tandem dialled this party into the conference, on behalf of the conference or of a moderator.
fn is_called_by(state: &State, (tenant, call): (TenantId, CallId), room: &Room) -> bool {
    let appointment = state.calls.active.get(&call).map_or("", |call| &call.appointment);
    let Some(one) = state.find::<Appointment>(tenant, appointment) else { return false };
    let leads = one.by != one.calls && room.moderators.contains(&one.by);
    one.to == Purpose::Room(room.name.clone()) && (one.is_of_room || leads)
}

/// The command for a participant's mute or lock request; `None` if the caller is not in a conference.
pub(crate) fn ordered(state: &State, tenant: TenantId, call: CallId, order: RoomOrder) -> Option<Command> {
    let seat = state.calls.active.get(&call)?.seat.as_ref()?;
    let change = match order {
        RoomOrder::Mute => RoomChange::Mute { call, on: !seat.muted },
        RoomOrder::MuteOthers => RoomChange::MuteOthers(call),
        RoomOrder::Lock => RoomChange::Lock { by: Some(call), on: !state.is_locked(tenant, &seat.room) },
    };
    Some(Command::Moderate { tenant, room: seat.room.clone(), change })
}

/// The call flow event for the participant that a conference event concerns.
pub(crate) fn told(news: &event::RoomNews) -> Option<Event> {
    match news.what {
        RoomStep::Muted(on) => Some(Event::Room(RoomNews::Muted(on))),
        RoomStep::Locked(on) => Some(Event::Room(RoomNews::Locked(on))),
        RoomStep::Full => Some(Event::Room(RoomNews::Full)),
        RoomStep::Over => Some(Event::Room(RoomNews::Over)),
        RoomStep::Entered | RoomStep::Left => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::config::ConfigChange;

    #[test]
    fn a_pin_opens_the_door_and_the_moderators_opens_more() {
        let mut state = fixture::state();
        state.apply_version = 2;
        let knock = |state: &State, by: Option<&str>, pin: &str| {
            door(state, (TenantId(1), CallId(77), by), "board", pin)
        };
        assert_eq!(knock(&state, None, ""), Door::Locked, "the conference does not exist");
        let room = Room {
            name: "board".into(),
            pin: "4711".into(),
            moderator_pin: "081500".into(),
            moderators: vec!["101".into()],
            ..Room::default()
        };
        let changes = vec![ConfigChange::put("acme", room)];
        fixture::apply(&mut state, 1_000, Command::Configure { changes });
        let open =
            |moderates| Door::Open { moderates, is_first: true, is_muted: false, chimes: true, names: false };
        assert_eq!(knock(&state, None, ""), Door::Asks { is_wrong: false });
        assert_eq!(
            knock(&state, None, "9999"),
            Door::Asks { is_wrong: false },
            "the digits may be the start of the longer PIN"
        );
        assert_eq!(knock(&state, None, "999999"), Door::Asks { is_wrong: true });
        assert_eq!(knock(&state, None, "4711"), open(false));
        assert_eq!(knock(&state, None, "081500"), open(true));
        assert_eq!(knock(&state, Some("101"), ""), open(true));
        assert_eq!(knock(&state, Some("102"), ""), Door::Asks { is_wrong: false });

        let guess = |state: &State, typed| guessed(state, (TenantId(1), CallId(77), None), "board", typed);
        assert!(["", "999", "4711", "0815", "081500"].iter().all(|typed| guess(&state, typed).is_none()));
        for _ in 0..20 {
            assert_eq!(knock(&state, None, "4711"), open(false));
            let wrong = guess(&state, "9999").unwrap();
            fixture::apply(&mut state, 2_000, wrong);
        }
        assert_eq!([knock(&state, None, "4711"), knock(&state, None, "081500")], [Door::Locked; 2]);
        assert_eq!(
            knock(&state, Some("102"), "4711"),
            open(false),
            "PSTN callers cannot lock extensions out"
        );
        state.time = state.time.plus_ms(31 * 60_000);
        assert_eq!(knock(&state, None, "4711"), open(false));
    }
}
