//! The ring strategies: which members of a group ring next, and for how long.

use tandem_callflow::{RingCursor, RingTurn, Span, TurnRequest, WantedTurn};

use crate::config::{RingGroup, RingGroupMember, RingOverflow, RingStrategy};

type IsLoggedIn<'a> = &'a dyn Fn(&str) -> bool;

pub(super) fn next(
    group: &RingGroup,
    request: &TurnRequest,
    rotation: u64,
    is_logged_in: IsLoggedIn<'_>,
) -> RingTurn {
    let turn = match group.strategy {
        _ if request.wanted == WantedTurn::Overflow => RingTurn::default(),
        RingStrategy::AtOnce => at_once(group, request, is_logged_in),
        RingStrategy::InTurn => in_turn(group, request, 0, is_logged_in),
        RingStrategy::Rotating => in_turn(group, request, rotation, is_logged_in),
    };
    let overflows_to_person = !matches!(group.overflow, None | Some(RingOverflow::Mailbox(_)));
    RingTurn {
        has_later_takers: turn.has_later_takers || overflows_to_person,
        ignores_forwarding: group.ignore_forwarding,
        music: group.music.clone(),
        overflow: group.overflow.as_ref().map(RingOverflow::target),
        ..turn
    }
}

/// A turn of these members.
fn turn_of<'a>(members: impl Iterator<Item = &'a RingGroupMember>, is_logged_in: IsLoggedIn<'_>) -> RingTurn {
    let mut turn = RingTurn::default();
    for member in members {
        if is_logged_in(&member.to) {
            turn.to.push(member.to.clone());
            turn.confirming.extend(member.confirm.then(|| member.to.clone()));
        } else {
            turn.logged_out.push(member.to.clone());
        }
    }
    turn
}

/// The cursor has passed the members whose delay in milliseconds is below it.
fn at_once(group: &RingGroup, request: &TurnRequest, is_logged_in: IsLoggedIn<'_>) -> RingTurn {
    let delay_ms = |member: &RingGroupMember| member.delay.unwrap_or_default().0;
    let from_ms = if request.wanted == WantedTurn::Again { 0 } else { request.cursor.passed };
    let left = || group.members.iter().filter(|member| delay_ms(member) >= from_ms);
    let delays: Vec<u64> = left().filter(|member| is_logged_in(&member.to)).map(delay_ms).collect();
    let (Some(&first_ms), Some(&last_ms)) = (delays.iter().min(), delays.iter().max()) else {
        return turn_of(left(), is_logged_in);
    };
    let now_ms = first_ms.max(request.cursor.passed.saturating_sub(1));
    let end_ms = last_ms.max(now_ms).saturating_add(group.ring.0);
    let end_ms = group.timeout.map_or(end_ms, |Span(timeout_ms)| end_ms.min(timeout_ms));
    let next_ms = delays.iter().copied().filter(|ms| *ms > now_ms).min();
    RingTurn {
        ring: Span(end_ms.saturating_sub(now_ms)),
        next_after: next_ms.map(|ms| Span(ms - now_ms)),
        cursor: RingCursor { first: 0, passed: now_ms.saturating_add(1) },
        has_later_takers: next_ms.is_some(),
        ..turn_of(left().filter(|member| delay_ms(member) <= now_ms), is_logged_in)
    }
}

/// The cursor counts members, from the one with which the call began.
fn in_turn(
    group: &RingGroup,
    request: &TurnRequest,
    rotation: u64,
    is_logged_in: IsLoggedIn<'_>,
) -> RingTurn {
    let RingCursor { first, passed } = request.cursor;
    let first = if passed == 0 { rotation } else { first };
    let passed = passed.saturating_sub(u64::from(request.wanted == WantedTurn::Again));
    let count = group.members.len();
    let start = usize::try_from(first).unwrap_or_default().checked_rem(count).unwrap_or_default();
    let round = group.members.iter().cycle().skip(start).take(count).zip(1_u64..);
    let left = round.filter(|(_, nth)| *nth > passed);
    let mut present = left.clone().filter(|(member, _)| is_logged_in(&member.to));
    let Some((member, own)) = present.next() else {
        return turn_of(left.map(|(member, _)| member), is_logged_in);
    };
    RingTurn {
        ring: member.ring.unwrap_or(group.ring),
        timeout: group.timeout,
        cursor: RingCursor { first, passed: own },
        has_later_takers: present.next().is_some(),
        ..turn_of(left.filter(|(_, nth)| *nth <= own).map(|(member, _)| member), is_logged_in)
    }
}
