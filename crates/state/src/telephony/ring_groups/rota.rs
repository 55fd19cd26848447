//! The on-call rota resource. A call rings it as a ring group whose members depend on the time. `apply` never asks who is
//! on call, because the answer depends on the time zone database.

use std::collections::BTreeSet;

use jiff::ToSpan;
use jiff::civil::DateTime;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_callflow::step::Schedule;
use tandem_callflow::{Message, Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::group::{RingGroup, RingGroupMember, RingOverflow, RingStrategy};
use crate::bounds::excerpt;
use crate::config::{Common, Kind, LiveField, Reference, Resource, ValidationError};
use crate::hours::LocalCalendar;
use crate::ids::TenantId;
use crate::tables::State;

const MEMBERS_MAX: usize = 50;
const SHIFTS_MAX: usize = 100;
const ESCALATION_MAX: usize = 10;
const TURN_DAYS_MAX: u32 = 366;
const UPCOMING_DAYS: i32 = 28;
const UPCOMING_MAX: usize = 30;

/// An on-call rota. It rings the person who is on call now, and then escalates. Numbers, call flows, ring groups and
/// queues route to it by its name. All times are in the tenant's time zone.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Rota {
    /// Name. Identifies the rota in the tenant. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"on-call"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that people see, of up to 128 bytes. Example: `"On-call engineer"`.
    #[n(2)]
    #[field(support)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub display_name: String,
    /// Members. Up to 50 extensions and E.164 numbers that take turns, in this order.
    /// Example: `["101", "+447700900123"]`.
    #[n(3)]
    #[field(support(internal))]
    pub members: Vec<String>,
    /// First turn. The local date and time at which the first member's turn begins. Each later handover is at the same
    /// time of day. Required with two or more members. Example: `"2027-01-04T09:00"`.
    #[n(4)]
    #[field(support)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub starts: String,
    /// Turn length. The days of each turn, from 1 to 366. Example: `7`.
    #[n(5)]
    #[field(support)]
    pub turn_days: u32,
    /// Shifts. Up to 100 fixed shifts and swaps. The first one that applies replaces the member whose turn it is.
    #[n(6)]
    #[field(support(internal))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shifts: Vec<RotaShift>,
    /// Backups. How many of the following members ring, one after another, if the person on call does not answer.
    /// Example: `1`.
    #[n(7)]
    #[field(support)]
    pub backups: u32,
    /// Escalation. Up to 10 extensions and E.164 numbers that ring after those, one after another. Example: `["102"]`.
    #[n(8)]
    #[field(support(internal))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub escalation: Vec<String>,
    /// Ring time. For each person, from `1s` to `10m`. Example: `"30s"`.
    #[n(9)]
    #[field(support)]
    #[schema(value_type = String)]
    pub ring: Span,
    /// Answer confirmation. An E.164 number must press 1 to accept the call, so that its voicemail cannot take it.
    #[n(10)]
    #[field(support)]
    pub confirm: bool,
    /// Overflow. Where a call goes that nobody has answered, unless its call flow has a next step. If omitted, the call
    /// ends.
    #[n(11)]
    #[field(support(internal))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overflow: Option<RingOverflow>,
}

/// A time at which one person is on call, whoever's turn it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RotaShift {
    /// Number. An extension, or an E.164 number with `+`. Example: `"102"`.
    #[n(1)]
    pub to: String,
    /// Hours. The weekly hours of the shift, in the format of opening hours. If omitted, all hours.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hours: Option<Schedule>,
    /// From. The local date and time from which the shift applies. Example: `"2027-02-05T17:00"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// Until. The local date and time at which the shift ends. Example: `"2027-02-08T09:00"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub until: String,
}

impl Default for Rota {
    fn default() -> Rota {
        let (name, display_name, members, starts, shifts, escalation) = Default::default();
        let (turn_days, ring) = (7, Span::seconds(30));
        Rota {
            name,
            display_name,
            members,
            starts,
            turn_days,
            shifts,
            backups: 0,
            escalation,
            ring,
            confirm: true,
            overflow: None,
        }
    }
}

/// Parses `2027-01-04T09:00`. A time with an offset is refused, because it would be read as a local one.
fn local_time(text: &str) -> Option<DateTime> {
    DateTime::strptime("%Y-%m-%dT%H:%M", text).ok().filter(|_| text.len() == "2027-01-04T09:00".len())
}

fn check_time(field: &'static str, text: &str) -> Result<(), ValidationError> {
    if text.is_empty() || local_time(text).is_some() {
        return Ok(());
    }
    let why = reason!(
        BadFormat as bad_value(value = excerpt(text), example = "2027-01-04T09:00"),
        "{value:?} is not a local date and time such as {example}"
    );
    Err(ValidationError::new(field, why))
}

impl RotaShift {
    fn applies(&self, calendar: &LocalCalendar<'_>, at: DateTime) -> bool {
        local_time(&self.from).is_none_or(|from| from <= at)
            && local_time(&self.until).is_none_or(|until| at < until)
            && self.hours.as_ref().is_none_or(|hours| calendar.is_open(hours, at))
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_time("shifts", &self.from)?;
        check_time("shifts", &self.until)?;
        if local_time(&self.from).zip(local_time(&self.until)).is_some_and(|(from, until)| until <= from) {
            let why = reason!(
                OutOfRange as ends_before_start(last = self.until, first = self.from),
                "the end {last} is not after the start {first}"
            );
            return Err(ValidationError::new("shifts", why));
        }
        self.hours.iter().try_for_each(Schedule::validate).map_err(|why| ValidationError::new("shifts", why))
    }
}

impl Rota {
    /// The name that people see.
    pub fn title(&self) -> &str {
        if self.display_name.is_empty() { &self.name } else { &self.display_name }
    }

    /// The warning about a rota whose overflow leads back to it.
    pub(crate) fn warning(&self, common: &Common, tenant: TenantId) -> Option<Message> {
        let fault = RingOverflow::Rota(self.name.clone()).loop_warning(common, tenant)?;
        Some(fault.about(Rota::NOUN, &common.tenant_name(tenant), &self.name))
    }

    /// The position of the member whose turn it is. The turns also run backwards from `starts`.
    fn turn_at(&self, at: DateTime) -> usize {
        let Some(starts) = local_time(&self.starts) else { return 0 };
        let turn_s = i64::from(self.turn_days.max(1)) * 86_400;
        let turn = at.duration_since(starts).as_secs().div_euclid(turn_s);
        let count = i64::try_from(self.members.len()).unwrap_or(i64::MAX).max(1);
        usize::try_from(turn.rem_euclid(count)).unwrap_or(0)
    }

    fn on_call(&self, calendar: &LocalCalendar<'_>, at: DateTime) -> Option<&String> {
        let shift = self.shifts.iter().find(|shift| shift.applies(calendar, at));
        shift.map(|shift| &shift.to).or_else(|| self.members.get(self.turn_at(at)))
    }

    /// The ring group that the rota is at present. Each person rings once.
    pub(super) fn group_now(&self, common: &Common, tenant: TenantId) -> RingGroup {
        let calendar = LocalCalendar::of(common, tenant);
        let now = calendar.local(common.time);
        let first = self.on_call(&calendar, now);
        let following = self.members.iter().cycle().skip(self.turn_at(now) + 1).take(self.members.len());
        let backups = following.filter(|member| Some(*member) != first);
        let backups = backups.take(usize::try_from(self.backups).unwrap_or(usize::MAX));
        self.group_of(first.into_iter().chain(backups).chain(&self.escalation))
    }

    fn group_of<'a>(&self, numbers: impl Iterator<Item = &'a String>) -> RingGroup {
        let mut seen = BTreeSet::new();
        let member = |to: &String| {
            let confirm = self.confirm && to.starts_with('+');
            RingGroupMember { to: to.clone(), confirm, ..RingGroupMember::default() }
        };
        RingGroup {
            name: self.name.clone(),
            display_name: self.display_name.clone(),
            strategy: RingStrategy::InTurn,
            members: numbers.filter(|number| seen.insert(*number)).map(member).collect(),
            ring: self.ring,
            overflow: self.overflow.clone(),
            ..RingGroup::default()
        }
    }

    /// Everybody who can ring, as a group. The rules for a group's members and overflow apply to it.
    pub(crate) fn whole_group(&self) -> RingGroup {
        self.group_of(self.numbers())
    }

    pub(crate) fn numbers(&self) -> impl Iterator<Item = &String> {
        self.members.iter().chain(self.shifts.iter().map(|shift| &shift.to)).chain(&self.escalation)
    }

    /// The person on call now, and each change in the coming weeks.
    fn handovers(&self, calendar: &LocalCalendar<'_>, now: DateTime) -> Vec<(DateTime, Option<&String>)> {
        let hours = self.shifts.iter().filter_map(|shift| shift.hours.as_ref()).flat_map(Schedule::edges);
        let times: BTreeSet<_> = hours.chain(local_time(&self.starts).map(|starts| starts.time())).collect();
        let days =
            now.date().series(1.day()).take_while(|day| (*day - now.date()).get_days() <= UPCOMING_DAYS);
        let daily = days.flat_map(|day| times.iter().map(move |time| day.to_datetime(*time)));
        let bounds =
            self.shifts.iter().flat_map(|shift| [&shift.from, &shift.until]).filter_map(|at| local_time(at));
        let end = now.saturating_add(UPCOMING_DAYS.days());
        let moments: BTreeSet<DateTime> = daily.chain(bounds).filter(|at| (now..end).contains(at)).collect();
        let mut last = None;
        let all = std::iter::once(now).chain(moments).map(|at| (at, self.on_call(calendar, at)));
        all.filter(|(_, to)| last.replace(*to) != Some(*to)).take(UPCOMING_MAX).collect()
    }
}

impl Resource for Rota {
    const NOUN: &'static str = "rota";
    const KEY: &'static str = "name";
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField {
            name: "on_call",
            description: "On call now. The number that rings first, or null. Example: `\"101\"`.",
            value: on_call,
        },
        LiveField {
            name: "handovers",
            description: "Handovers. The next changes within four weeks, each with its local time and the number that \
                is on call from then on. Example: `[{\"at\": \"2027-01-11T09:00\", \"to\": \"102\"}]`.",
            value: handovers,
        },
    ];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        let invalid = |field, why| Err(ValidationError::new(field, why));
        let lengths = [
            ("members", self.members.len(), MEMBERS_MAX),
            ("shifts", self.shifts.len(), SHIFTS_MAX),
            ("escalation", self.escalation.len(), ESCALATION_MAX),
        ];
        if let Some((field, _, most)) = lengths.into_iter().find(|(_, length, most)| length > most) {
            return invalid(field, reason!(BadList as at_most(most), "has more than {most} entries"));
        }
        if self.numbers().next().is_none() {
            return invalid("members", reason!(Required as required, "is empty, and no shift names anybody"));
        }
        if !(1..=TURN_DAYS_MAX).contains(&self.turn_days) {
            let why = reason!(OutOfRange as out_of_range(least = 1, most = TURN_DAYS_MAX), "must be {least} to {most}");
            return invalid("turn_days", why);
        }
        if self.members.len() > 1 && self.starts.is_empty() {
            return invalid("starts", reason!(Required as required, "is required with two or more members"));
        }
        check_time("starts", &self.starts)?;
        self.shifts.iter().try_for_each(RotaShift::check)?;
        self.whole_group().check()
    }

    fn features(&self) -> Vec<&'static str> {
        vec!["dial"]
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let former = state.find::<Rota>(tenant, &self.name).map(Rota::whole_group);
        self.whole_group().check_new_targets(state, tenant, former.as_ref())
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        self.whole_group().takes_mailbox(number)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let lists = self.shifts.iter().flat_map(|shift| &shift.hours).flat_map(|hours| &hours.holiday_lists);
        let lists = BTreeSet::from_iter(lists).into_iter();
        let lists = lists.map(|name| Reference { kind: Kind::HolidayList, key: name.clone() });
        self.whole_group().refers_to().into_iter().chain(lists).collect()
    }
}

fn on_call(state: &State, tenant: TenantId, name: &str) -> Value {
    let calendar = LocalCalendar::of(state, tenant);
    json!(
        state.find::<Rota>(tenant, name).and_then(|rota| rota.on_call(&calendar, calendar.local(state.time)))
    )
}

fn handovers(state: &State, tenant: TenantId, name: &str) -> Value {
    let calendar = LocalCalendar::of(state, tenant);
    let all =
        state.find::<Rota>(tenant, name).map(|rota| rota.handovers(&calendar, calendar.local(state.time)));
    let view = |(at, to): (DateTime, Option<&String>)| json!({"at": at.strftime("%Y-%m-%dT%H:%M").to_string(), "to": to});
    all.into_iter().flatten().skip(1).map(view).collect()
}

#[cfg(test)]
mod tests;
