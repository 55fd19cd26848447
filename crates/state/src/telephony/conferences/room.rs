//! The conference room resource: PINs, moderators, dial-out and paging.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_callflow::{Message, message, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Kind, LiveField, Reference, Resource, ValidationError, check_name, is_number};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;
use crate::tenants::PinFailures;

/// A conference room. Callers join by dialling a number that routes to the room, or through the `room` step of a call
/// flow.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Room)]
pub struct Conference {
    /// Name. Identifies the room in the tenant; numbers and call flows refer to it by this name. 1 to 63 letters,
    /// digits, `.`, `_` and `-`. Example: `"board"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console shows, up to 128 bytes. Without one, it is `name`. If omitted, it keeps
    /// its value; an empty string removes it. Example: `"Board Room"`.
    #[n(160, since = 5)]
    #[field(kept(by = crate::names::complete))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Participant PIN. 4 to 12 digits that a caller must enter to join. If empty, callers join without a PIN.
    /// Example: `"4711"`.
    #[n(2)]
    #[field(pin)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub pin: String,
    /// Moderator PIN. 4 to 12 digits that make a caller a moderator. Requires `pin`, and neither PIN may start with the
    /// other. Example: `"908172"`.
    #[n(3)]
    #[field(pin)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub moderator_pin: String,
    /// Moderators. Extensions that join as moderators and need no PIN. Example: `["101"]`.
    #[n(4)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub moderators: Vec<String>,
    /// Maximum participants. How many participants the conference admits, from 2 to 500. Example: `20`.
    #[n(5)]
    pub members: u32,
    /// Join and leave tones. Plays a tone when a participant joins or leaves.
    #[n(6)]
    pub chimes: bool,
    /// Announce names. Each caller records a name before joining, and the conference hears it.
    #[n(7)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub names: bool,
    /// Record conference. Records every conference in this room. Requires the tenant's `recording` quota.
    #[n(8)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub record: bool,
    /// Dial-out list. Up to 100 extensions or PSTN numbers that Tandem calls when the first participant joins. PSTN
    /// numbers are called only if that participant is an extension, which pays for them. Emergency numbers are not
    /// allowed. Example: `["102","+442079460123"]`.
    #[n(9)]
    #[field(dialled = Destination)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<String>,
    /// Paging group. The phones in `calls` answer automatically and hear only the first participant, until that
    /// participant hangs up.
    #[n(10)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pages: bool,
    /// Recording. A prompt among the tenant's objects that a paging group plays to its phones, in place of the caller's
    /// voice. The caller hears a confirmation. If omitted, it keeps its value; an empty string removes it.
    /// Example: `"lockdown"`.
    #[n(13, since = 7)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plays: Option<String>,
    /// Emergency page. A paging group's page passes DND, ends other pages, and also rings phones that are in a call. If
    /// omitted, it keeps its value.
    #[n(14, since = 7)]
    #[field(kept(only = |is_on| *is_on))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub emergency: Option<bool>,
    /// Wrong PINs from the tenant's extensions.
    #[n(11, since = 2)]
    #[serde(skip)]
    pub internal_pin_failures: PinFailures,
    /// Wrong PINs from external callers. They count separately, so that an outsider cannot lock out the extensions.
    #[n(12, since = 2)]
    #[serde(skip)]
    pub external_pin_failures: PinFailures,
}

/// Wrong PINs after which a room accepts no PIN, until the count expires.
const PIN_FAILURES_MAX: u32 = 20;

impl Conference {
    /// The name that people see.
    pub fn label(&self) -> &str {
        self.display_name.as_deref().unwrap_or(&self.name)
    }

    /// The prompt that a paging group plays.
    pub fn recording(&self) -> Option<&str> {
        self.plays.as_deref().filter(|_| self.pages)
    }

    /// The most participants. A paging group has room for all its phones and the caller.
    pub fn capacity(&self, common: &crate::config::Common) -> usize {
        let has_all = self.pages && !crate::calls::legacy::predates_scheduled_pages(common);
        (self.members as usize).max(if has_all { self.calls.len() + 1 } else { 0 })
    }

    /// The warning about a paging group that reaches nobody.
    pub(crate) fn warning(&self, state: &State, tenant: TenantId) -> Option<Message> {
        let fault = || message!(empty_group, "has no members, so nobody rings");
        (self.pages && self.calls.is_empty())
            .then(|| fault().about(Conference::NOUN, &state.tenant_name(tenant), &self.name))
    }

    pub fn is_emergency_page(&self) -> bool {
        self.pages && self.emergency == Some(true)
    }

    /// Whether PIN entry is locked out for external (`is_external`) or internal callers.
    pub fn is_pin_locked(&self, is_external: bool, now: ClusterTime) -> bool {
        let failures = if is_external { self.external_pin_failures } else { self.internal_pin_failures };
        failures.at(now) >= PIN_FAILURES_MAX
    }
}

/// Maximum participants of a conference, all of which are mixed on one node.
const MEMBERS_MAX: u32 = 500;

/// Maximum length of the dial-out list.
const DIAL_OUT_MAX: usize = 100;

impl Default for Conference {
    fn default() -> Self {
        Conference {
            name: String::new(),
            display_name: None,
            pin: String::new(),
            moderator_pin: String::new(),
            moderators: Vec::new(),
            members: 50,
            chimes: true,
            names: false,
            record: false,
            calls: Vec::new(),
            pages: false,
            plays: None,
            emergency: None,
            internal_pin_failures: PinFailures::default(),
            external_pin_failures: PinFailures::default(),
        }
    }
}

impl Resource for Conference {
    const NOUN: &'static str = "room";
    const KEY: &'static str = "name";
    const HAS_CALLS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField {
            name: "present",
            description: "Participants. In join order, each with `call`, `from`, `from_name`, `since`, `moderates` \
                and `muted`. Example: `[]`.",
            value: present,
        },
        LiveField {
            name: "locked",
            description: "Locked. Whether a moderator has locked the conference against new participants. \
                   Example: `false`.",
            value: locked,
        },
        LiveField {
            name: "pins_refused",
            description: "PIN lockout. Callers locked out by wrong PINs: `inside` (extensions), `outside` (PSTN). \
                Example: `[\"outside\"]`.",
            value: pins_refused,
        },
    ];

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        check_name("name", &self.name)?;
        for (field, pin) in [("pin", &self.pin), ("moderator_pin", &self.moderator_pin)] {
            let fits = (4..=12).contains(&pin.len()) && pin.bytes().all(|b| b.is_ascii_digit());
            if !pin.is_empty() && !fits {
                return Err(ValidationError::new(
                    field,
                    reason!(BadFormat as digits_between(least = 4, most = 12), "is not {least} to {most} digits"),
                ));
            }
        }
        if !self.moderator_pin.is_empty() && self.pin.is_empty() {
            return Err(ValidationError::new(
                "moderator_pin",
                reason!(
                    Required as needs_room_pin,
                    "requires a `pin`",
                    was = "is never asked for where there is no `pin`"
                ),
            ));
        }
        if !self.pin.is_empty()
            && (self.moderator_pin.starts_with(&self.pin)
                || self.pin.starts_with(&self.moderator_pin) && !self.moderator_pin.is_empty())
        {
            return Err(ValidationError::new(
                "moderator_pin",
                reason!(
                    AmbiguousPin as ambiguous_pin,
                    "is ambiguous, because one PIN is a prefix of the other",
                    was = "begins like `pin`: nobody could tell which one is typed"
                ),
            ));
        }
        if self.calls.len() > DIAL_OUT_MAX || !self.calls.iter().all(|number| is_number(number)) {
            return Err(ValidationError::new(
                "calls",
                reason!(
                    BadList as bad_numbers(most = DIAL_OUT_MAX),
                    "must be at most {DIAL_OUT_MAX} numbers",
                    was = "are not up to {DIAL_OUT_MAX} numbers"
                ),
            ));
        }
        if !(2..=MEMBERS_MAX).contains(&self.members) {
            return Err(ValidationError::new(
                "members",
                reason!(OutOfRange as out_of_range(least = 2, most = MEMBERS_MAX), "are not {least} to {MEMBERS_MAX}"),
            ));
        }
        Ok(())
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        match self.calls.iter().any(|number| state.is_emergency(tenant, number)) {
            true => Err(ValidationError::new(
                "calls",
                reason!(
                    EmergencyNumber as emergency_number,
                    "include an emergency number, which cannot be called automatically",
                    was = "have a number for help: only people call there"
                ),
            )),
            false => Ok(()),
        }
    }

    /// Keeps the PIN failure counts, unless a PIN changes: a new PIN clears the lockout.
    fn keep_runtime_fields(&mut self, former: &Conference) {
        if (&self.pin, &self.moderator_pin) == (&former.pin, &former.moderator_pin) {
            (self.internal_pin_failures, self.external_pin_failures) =
                (former.internal_pin_failures, former.external_pin_failures);
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let moderators = self.moderators.iter();
        let recording = Reference::unless_empty(Kind::Object, self.recording().unwrap_or_default());
        moderators
            .map(|number| Reference { kind: Kind::Extension, key: number.clone() })
            .chain(recording)
            .collect()
    }
}

fn present(state: &State, tenant: TenantId, room: &str) -> Value {
    let participants = state.conferences.participants_of(&state.calls, tenant, room).map(|(call, participant)| {
        let party = state.calls.party_in_flow(call);
        json!({"call": call.id.to_string(), "from": party.number, "from_name": party.name,
            "since": participant.since.rfc3339(), "moderates": participant.is_moderator, "muted": participant.muted})
    });
    participants.collect()
}

fn locked(state: &State, tenant: TenantId, room: &str) -> Value {
    state.conferences.is_locked(&state.calls, tenant, room).into()
}

fn pins_refused(state: &State, tenant: TenantId, room: &str) -> Value {
    let room = state.find::<Conference>(tenant, room);
    let is_refused = |is_external| room.is_some_and(|room| room.is_pin_locked(is_external, state.time));
    [("inside", false), ("outside", true)]
        .into_iter()
        .filter_map(|(side, is_external)| is_refused(is_external).then_some(side))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_pins_are_refused() {
        let room = |pin: &str, moderator_pin: &str| {
            let (pin, moderator_pin) = (pin.to_owned(), moderator_pin.to_owned());
            Conference { name: "board".into(), pin, moderator_pin, ..Conference::default() }.check().is_ok()
        };
        assert!(room("", "") && room("4711", "") && room("4711", "0815"));
        assert!(!room("471", "") && !room("47a1", "") && !room("", "4711"));
        assert!(!room("4711", "47110") && !room("47110", "4711") && !room("4711", "4711"));
    }
}
