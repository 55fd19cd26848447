//! The ring group resource.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::{Message, Prompt, Span, message, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::excerpt;
use crate::calls::{
    FLOW_TARGET, QUEUE_TARGET, RING_GROUP_TARGET, ROOM_TARGET, ROTA_TARGET, VOICEMAIL_TARGET, label,
};
use crate::config::resource::is_number;
use crate::config::{Common, Kind, Reference, Resource, Rota, ValidationError, check_e164, check_name};
use crate::emergency::numbers::check_not_emergency;
use crate::ids::TenantId;
use crate::tables::State;

const MEMBERS_MAX: usize = 100;

/// A ring group (hunt group). It rings extensions and PSTN numbers, and the first to answer gets the call. Numbers and
/// call flows route to it by its name.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RingGroup {
    /// Name. Identifies the group in the tenant. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"front"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that people see, of up to 128 bytes. Example: `"Front desk"`.
    #[n(2)]
    #[field(support)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub display_name: String,
    /// Ring strategy. The order in which the members ring.
    #[n(3)]
    #[field(support)]
    pub strategy: RingStrategy,
    /// Members. Up to 100 extensions and PSTN numbers, in the order of their turns.
    /// Example: `[{"to":"101"},{"to":"+447700900123","delay":"10s","confirm":true}]`.
    #[n(4)]
    #[field(support(internal))]
    pub members: Vec<RingGroupMember>,
    /// Ring time. From `1s` to `10m`. With `at_once` it counts from when the last member starts to ring, and otherwise
    /// it applies to each member. Example: `"20s"`.
    #[n(5)]
    #[field(support)]
    #[schema(value_type = String)]
    pub ring: Span,
    /// Timeout. The longest time for which the whole group rings, from `1s` to `1h`. If omitted, the ring times alone
    /// decide. Example: `"2m"`.
    #[n(6)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub timeout: Option<Span>,
    /// Overflow. Where a call goes that no member has answered, unless its call flow has a next step. If omitted, the
    /// call ends.
    #[n(7)]
    #[field(support(internal))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overflow: Option<RingOverflow>,
    /// Ignore call forwarding. The members' own phones ring, whatever forwards their users have set.
    #[n(8)]
    #[field(support)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ignore_forwarding: bool,
    /// Caller name prefix. Up to 32 characters that phones show before the caller's name. Example: `"Front: "`.
    #[n(9)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller_name_prefix: Option<String>,
    /// Distinctive ring. The `Alert-Info` by which phones select a ring tone: a word, or a whole value that starts with
    /// `<`. Example: `"Bellcore-dr2"`.
    #[n(10)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert_info: Option<String>,
    /// Music. The prompt that callers hear while the members ring; `hold-music` is the tenant's music on hold. Tandem
    /// answers the call to play it. If omitted, callers hear ringback. Example: `"hold-music"`.
    #[n(150)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub music: Option<Prompt>,
}

/// How a ring group rings its members.
///
/// - `at_once`: all ring together, each after its `delay`.
/// - `in_turn`: one after another, from the first.
/// - `rotating`: one after another, starting after the member that the group rang last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RingStrategy {
    /// All members together.
    #[default]
    #[n(1)]
    AtOnce,
    /// One after another, from the first.
    #[n(2)]
    InTurn,
    /// One after another, after the member that rang last.
    #[n(3)]
    Rotating,
}

/// A member of a ring group.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RingGroupMember {
    /// Number. An extension, or a PSTN number in E.164 form with `+`. Example: `"101"`.
    #[n(1)]
    pub to: String,
    /// Delay. With the strategy `at_once`, the member starts to ring this much later, up to `10m`. Example: `"10s"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub delay: Option<Span>,
    /// Ring time. With the strategies `in_turn` and `rotating`, the length of this member's turn, from `1s` to `10m`.
    /// If omitted, the group's applies. Example: `"30s"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub ring: Option<Span>,
    /// Answer confirmation. The member presses 1 to accept the call, so that a mobile's voicemail cannot take it.
    #[n(4)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub confirm: bool,
}

/// The destination of a ring group's unanswered calls. It is an object with exactly one of the following keys.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RingOverflow {
    /// The number of a shared mailbox, or of an extension whose mailbox takes a message. Example: `"101"`.
    #[n(1)]
    Mailbox(#[n(1)] String),
    /// The number of an extension. Example: `"101"`.
    #[n(2)]
    Extension(#[n(1)] String),
    /// The name of a queue. Example: `"support"`.
    #[n(3)]
    Queue(#[n(1)] String),
    /// The name of a conference room. Example: `"board"`.
    #[n(4)]
    Room(#[n(1)] String),
    /// The name of a call flow. Example: `"front-desk"`.
    #[n(5)]
    Flow(#[n(1)] String),
    /// The name of a ring group. Example: `"sales"`.
    #[n(6)]
    RingGroup(#[n(1)] String),
    /// A PSTN number in E.164 form with `+`. Example: `"+442079460000"`.
    #[n(7)]
    Number(#[n(1)] String),
    /// The name of an on-call rota. Example: `"on-call"`.
    #[n(8, since = 7)]
    Rota(#[n(1)] String),
}

impl RingOverflow {
    /// The overflow of the ring group or the rota that this one names.
    fn next<'a>(&self, common: &'a Common, tenant: TenantId) -> Option<&'a RingOverflow> {
        match self {
            RingOverflow::RingGroup(name) => common.find::<RingGroup>(tenant, name)?.overflow.as_ref(),
            RingOverflow::Rota(name) => common.find::<Rota>(tenant, name)?.overflow.as_ref(),
            _ => None,
        }
    }

    /// A warning if the calls that overflow from this ring group or rota come back to it.
    pub(super) fn loop_warning(&self, common: &Common, tenant: TenantId) -> Option<Message> {
        let mut seen = BTreeSet::new();
        let later = std::iter::successors(self.next(common, tenant), |to| to.next(common, tenant));
        later.take_while(|to| seen.insert(to.target())).any(|to| to == self).then(|| {
            message!(
                overflow_loop,
                "overflow leads back here, so unanswered calls ring once more and then end"
            )
        })
    }

    /// The target as a call dials it.
    pub(crate) fn target(&self) -> String {
        let (prefix, key) = match self {
            RingOverflow::Mailbox(number) => (VOICEMAIL_TARGET, number),
            RingOverflow::Queue(name) => (QUEUE_TARGET, name),
            RingOverflow::Room(name) => (ROOM_TARGET, name),
            RingOverflow::Flow(name) => (FLOW_TARGET, name),
            RingOverflow::RingGroup(name) => (RING_GROUP_TARGET, name),
            RingOverflow::Rota(name) => (ROTA_TARGET, name),
            RingOverflow::Extension(number) | RingOverflow::Number(number) => ("", number),
        };
        format!("{prefix}{key}")
    }
}

impl Default for RingGroup {
    fn default() -> RingGroup {
        RingGroup {
            name: String::new(),
            display_name: String::new(),
            strategy: RingStrategy::default(),
            members: Vec::new(),
            ring: Span::seconds(20),
            timeout: None,
            overflow: None,
            ignore_forwarding: false,
            caller_name_prefix: None,
            alert_info: None,
            music: None,
        }
    }
}

impl RingGroupMember {
    pub fn is_external(&self) -> bool {
        self.to.starts_with('+')
    }
}

impl RingGroup {
    pub fn has_member(&self, number: &str) -> bool {
        self.members.iter().any(|member| member.to == number)
    }

    /// The name that people see.
    pub fn title(&self) -> &str {
        if self.display_name.is_empty() { &self.name } else { &self.display_name }
    }

    /// The warnings about a group that rings nobody, or whose overflow leads back to it.
    pub(crate) fn warnings(&self, common: &Common, tenant: TenantId) -> Vec<Message> {
        let faults = [
            self.members.is_empty().then(|| message!(empty_group, "has no members, so nobody rings")),
            RingOverflow::RingGroup(self.name.clone()).loop_warning(common, tenant),
        ];
        let owner = common.tenant_name(tenant);
        faults.into_iter().flatten().map(|fault| fault.about("ring group", &owner, &self.name)).collect()
    }

    /// Refuses an emergency number that `former` has not had.
    pub(super) fn check_new_targets(
        &self,
        state: &State,
        tenant: TenantId,
        former: Option<&RingGroup>,
    ) -> Result<(), ValidationError> {
        for member in
            self.members.iter().filter(|member| former.is_none_or(|former| !former.has_member(&member.to)))
        {
            check_not_emergency(state, tenant, "members", &member.to)?;
        }
        match &self.overflow {
            Some(overflow) if former.is_none_or(|former| former.overflow != self.overflow) => {
                check_not_emergency(state, tenant, "overflow", &overflow.target())
            }
            _ => Ok(()),
        }
    }

    fn check_member(&self, member: &RingGroupMember) -> Result<(), ValidationError> {
        let (to, delay) = (excerpt(&member.to), member.delay.unwrap_or_default());
        let is_at_once = self.strategy == RingStrategy::AtOnce;
        let why = if !is_number(&member.to) || (member.is_external() && check_e164("to", &member.to).is_err())
        {
            reason!(
                BadNumber as not_dialable(value = to),
                "{to:?} is neither an extension nor an E.164 number with '+'"
            )
        } else if delay > Span(0) && !is_at_once {
            reason!(NotApplicable as incompatible(item = to), "{to}: `delay` applies only to the strategy `at_once`")
        } else if member.ring.is_some() && is_at_once {
            reason!(
                NotApplicable as incompatible(item = to),
                "{to}: `ring` applies only to the strategies `in_turn` and `rotating`"
            )
        } else if delay > Span::seconds(600) || self.timeout.is_some_and(|timeout| delay >= timeout) {
            reason!(
                OutOfRange as delay_too_long(most = "10m", item = to),
                "{to}: `delay` must be at most {most}, and shorter than `timeout`"
            )
        } else if member.ring.is_some_and(|ring| !is_within(ring, 600)) {
            reason!(
                OutOfRange as out_of_range(least = "1s", most = "10m", item = to),
                "{to}: `ring` must be {least} to {most}"
            )
        } else {
            return Ok(());
        };
        Err(ValidationError::new("members", why))
    }
}

fn is_within(span: Span, seconds: u64) -> bool {
    (Span::seconds(1)..=Span::seconds(seconds)).contains(&span)
}

impl Resource for RingGroup {
    const NOUN: &'static str = "ring group";
    const KEY: &'static str = "name";

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        let invalid = |field, why| Err(ValidationError::new(field, why));
        check_name("name", &self.name)?;
        crate::names::check(Some(&self.display_name))?;
        if !is_within(self.ring, 600) {
            return invalid(
                "ring",
                reason!(OutOfRange as out_of_range(least = "1s", most = "10m"), "must be {least} to {most}"),
            );
        }
        if self.timeout.is_some_and(|timeout| !is_within(timeout, 3_600)) {
            return invalid(
                "timeout",
                reason!(OutOfRange as out_of_range(least = "1s", most = "1h"), "must be {least} to {most}"),
            );
        }
        if self.members.len() > MEMBERS_MAX {
            return invalid(
                "members",
                reason!(BadList as at_most(most = MEMBERS_MAX), "are more than {MEMBERS_MAX}"),
            );
        }
        self.members.iter().try_for_each(|member| self.check_member(member))?;
        let mut seen = BTreeSet::new();
        if let Some(twice) = self.members.iter().find(|member| !seen.insert(member.to.as_str())) {
            return invalid(
                "members",
                reason!(Duplicate as twice(name = twice.to), "must not contain {name} twice"),
            );
        }
        match &self.overflow {
            Some(RingOverflow::Number(number)) => check_e164("overflow", number)?,
            Some(RingOverflow::Flow(name) | RingOverflow::RingGroup(name) | RingOverflow::Rota(name)) => {
                check_name("overflow", name)?
            }
            _ => {}
        }
        self.music.as_ref().map_or(Ok(()), |music| check_name("music", music.name()))?;
        label::check(self.caller_name_prefix.as_deref(), self.alert_info.as_deref())
    }

    fn features(&self) -> Vec<&'static str> {
        vec!["dial"]
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        self.check_new_targets(state, tenant, state.find::<RingGroup>(tenant, &self.name))
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        matches!(&self.overflow, Some(RingOverflow::Mailbox(own)) if own == number)
            && !self.members.iter().any(|member| member.to == number)
    }

    /// Groups and call flows can lead to each other, so an overflow only mentions them.
    fn refers_to(&self) -> Vec<Reference> {
        let overflow = match &self.overflow {
            Some(RingOverflow::Mailbox(key) | RingOverflow::Extension(key)) => Some((Kind::Extension, key)),
            Some(RingOverflow::Queue(key)) => Some((Kind::Queue, key)),
            Some(RingOverflow::Room(key)) => Some((Kind::Conference, key)),
            Some(
                RingOverflow::Flow(_)
                | RingOverflow::RingGroup(_)
                | RingOverflow::Rota(_)
                | RingOverflow::Number(_),
            )
            | None => None,
        };
        let music = match &self.music {
            Some(Prompt::Uploaded(name)) => Some((Kind::Object, name)),
            Some(Prompt::Shipped(_)) | None => None,
        };
        let members = self.members.iter().filter(|member| !member.is_external());
        let all: BTreeSet<_> =
            members.map(|member| (Kind::Extension, &member.to)).chain(overflow).chain(music).collect();
        all.into_iter().map(|(kind, key)| Reference { kind, key: key.clone() }).collect()
    }
}
