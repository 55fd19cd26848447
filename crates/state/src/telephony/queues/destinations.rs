//! Where a queue sends the callers whom no agent takes.

use serde::{Deserialize, Serialize};
use tandem_callflow::{QueueExits, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Kind, Queue, Reference, RingOverflow, ValidationError, check_e164, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// A destination of a queue's callers. It has one of the following keys. If it is omitted, an existing queue keeps its
/// destination; an empty object removes it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QueueDestination {
    /// Mailbox. The number of a shared mailbox, or of an extension whose mailbox takes a message. Example: `"101"`.
    #[n(1)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mailbox: Option<String>,
    /// Extension. The number of an extension. Example: `"101"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub extension: Option<String>,
    /// Queue. The name of another queue. Example: `"sales"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue: Option<String>,
    /// Conference room. The name of a conference room. Example: `"board"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub room: Option<String>,
    /// Call flow. The name of a call flow. Example: `"front-desk"`.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flow: Option<String>,
    /// Ring group. The name of a ring group. Example: `"sales"`.
    #[n(6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ring_group: Option<String>,
    /// PSTN number. In E.164 form with `+`. Example: `"+442079460000"`.
    #[n(7)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    /// Rota. The name of an on-call rota. Example: `"on-call"`.
    #[n(8, since = 7)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rota: Option<String>,
}

impl QueueDestination {
    fn choices(&self) -> impl Iterator<Item = RingOverflow> {
        let QueueDestination { mailbox, extension, queue, room, flow, ring_group, number, rota } =
            self.clone();
        let all = [
            mailbox.map(RingOverflow::Mailbox),
            extension.map(RingOverflow::Extension),
            queue.map(RingOverflow::Queue),
            room.map(RingOverflow::Room),
            flow.map(RingOverflow::Flow),
            ring_group.map(RingOverflow::RingGroup),
            number.map(RingOverflow::Number),
            rota.map(RingOverflow::Rota),
        ];
        all.into_iter().flatten()
    }

    /// The target as a call dials it.
    pub(super) fn target(&self) -> Option<String> {
        Some(self.choices().next()?.target())
    }

    /// The resource that it names, which need not exist.
    pub(crate) fn named(&self) -> Option<(Kind, &String)> {
        let all = [
            (Kind::Queue, &self.queue),
            (Kind::Conference, &self.room),
            (Kind::Callflow, &self.flow),
            (Kind::RingGroup, &self.ring_group),
            (Kind::Rota, &self.rota),
        ];
        all.into_iter().find_map(|(kind, name)| Some((kind, name.as_ref()?)))
    }

    fn exists(&self, state: &State, tenant: TenantId) -> bool {
        self.named().is_none_or(|(kind, key)| state.has(tenant, &Reference { kind, key: key.clone() }))
    }

    fn check(&self, field: &'static str, queue: &str) -> Result<(), ValidationError> {
        if self.choices().count() > 1 {
            return Err(ValidationError::new(
                field,
                reason!(NotApplicable as incompatible, "must name only one destination"),
            ));
        }
        if self.queue.as_deref() == Some(queue) {
            return Err(ValidationError::new(field, reason!(Loop, "leads to the queue itself")));
        }
        self.number.iter().try_for_each(|number| check_e164(field, number))?;
        self.named().map_or(Ok(()), |(_, name)| check_name(field, name))
    }
}

impl Queue {
    /// Each destination with its field.
    pub(crate) fn destinations(&self) -> impl Iterator<Item = (&'static str, &QueueDestination)> {
        let all = [
            ("overflow", &self.overflow),
            ("full", &self.full),
            ("unstaffed", &self.unstaffed),
            ("exit", &self.exit),
        ];
        all.into_iter().filter_map(|(field, to)| Some((field, to.as_deref()?)))
    }

    /// A destination that has been deleted counts as not set.
    pub fn exits(&self, state: &State, tenant: TenantId) -> QueueExits {
        let [overflow, full, unstaffed, exit] = [&self.overflow, &self.full, &self.unstaffed, &self.exit]
            .map(|to| to.as_ref().filter(|to| to.exists(state, tenant))?.target());
        let key = self.exit_key.as_deref().map(|key| (key, exit.or_else(|| overflow.clone())));
        let all =
            [(QueueExits::TIMEOUT, overflow), (QueueExits::FULL, full), (QueueExits::UNSTAFFED, unstaffed)];
        let targets = all.into_iter().chain(key).filter_map(|(outcome, to)| Some((outcome.to_owned(), to?)));
        QueueExits { targets: targets.collect() }
    }

    /// Whether each agent is logged out or has no phone. A paused agent will be back.
    pub fn is_unstaffed(&self, state: &State, tenant: TenantId) -> bool {
        self.agents.iter().all(|agent| {
            !state.queues.is_logged_in(tenant, &self.name, &agent.extension)
                || super::distribution::reachable_since(state, tenant, &agent.extension).is_none()
        })
    }

    pub(super) fn check_destinations(&self) -> Result<(), ValidationError> {
        self.destinations().try_for_each(|(field, to)| to.check(field, &self.name))?;
        let why = match self.exit_key.as_deref().map(str::as_bytes) {
            None if self.exit.is_some() => reason!(Required as exit_incomplete, "is needed for `exit`"),
            None => return Ok(()),
            Some(b"1") if self.calls_back => reason!(Duplicate, "must not be 1, which requests a callback"),
            Some([b'0'..=b'9' | b'*' | b'#']) if self.exit.is_some() || self.overflow.is_some() => {
                return Ok(());
            }
            Some([b'0'..=b'9' | b'*' | b'#']) => {
                reason!(Required as exit_incomplete, "needs an `exit` or an `overflow`")
            }
            Some(_) => reason!(BadFormat as not_a_key, "must be one digit, * or #"),
        };
        Err(ValidationError::new("exit_key", why))
    }
}
