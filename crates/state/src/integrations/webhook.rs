//! Webhooks: the resource, and the patterns that select its events.

mod backlog;
mod event_names;
mod log;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{DAY_MS, NAME_MAX, excerpt};
use crate::config::credentials::{check_url, keep_secret};
use crate::config::{
    Common, Kind, LiveField, Resource, ResourceEnv, Secret, StatField, ValidationError, check_name,
};
use crate::ids::{ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use crate::{Counterpart, CounterpartError};
use std::sync::Arc;

pub(crate) use backlog::queue_for_webhooks;
pub use backlog::{WebhookAction, WebhookChange};
pub use event_names::EVENT_NAMES;
pub use log::{Delivery, DeliveryLog, DeliveryState};

subject_tables! {
    /// The replicated tables of webhooks.
    pub struct Webhooks {
        stored {
            /// Each webhook's last deliveries, by its owner and name.
            32 logs: OrdMap<(TenantId, String), Arc<DeliveryLog>> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Webhooks),
                Travel::Stays("deliveries refer to this cluster's events and CDR numbers");
        }
    }
}

impl Subject for Webhooks {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        if change.kind == Kind::Webhook && common.find::<Webhook>(change.owner, change.key).is_none() {
            self.logs.remove(&(change.owner, change.key.to_owned()));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

const WEBHOOKS_MAX: usize = 100_000;
const WEBHOOKS_PER_OWNER_MAX: usize = 20;
const PATTERNS_MAX: usize = 128;
const SECRET_PREFIX: &str = "whsec_";

/// A URL to which Tandem posts events, signed as Standard Webhooks. A tenant's webhook gets the tenant's events, and
/// the provider's gets all. Each event that follows the webhook's creation is delivered in order and at least once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Webhook {
    /// Name. Identifies the webhook: 1 to 63 letters, digits, `.`, `_` or `-`. Example: `"crm"`.
    #[n(1)]
    pub name: String,
    /// URL. The `https://` or `http://` URL that receives the events. A tenant's URL must be public, or within the
    /// provider's `inner_networks`. Example: `"https://crm.example.com/in"`.
    #[n(2)]
    pub url: String,
    /// Events. Event names, or patterns such as `call.*` and `*`. If empty, the webhook gets all events.
    /// Example: `["call.*"]`.
    #[n(3)]
    pub events: Vec<String>,
    /// Signing secret. `whsec_` and the key in base64, or a plain key of 16 to 128 bytes. If omitted, the webhook keeps
    /// its secret, or gets a random one. After a change, requests also carry the previous secret's signature for 24
    /// hours. Example: `"whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3"`.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
    /// Paused. Tandem keeps the events, and delivers them when the pause ends.
    #[n(5)]
    pub paused: bool,
    /// The secret before the last rotation.
    #[n(6)]
    #[field(secret)]
    #[serde(skip)]
    pub previous_secret: Secret,
    /// The end of the overlap in which `previous_secret` signs too.
    #[n(7)]
    #[serde(skip)]
    pub previous_until: ClusterTime,
}

fn matches(pattern: &str, event: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == event, |prefix| event.starts_with(prefix))
}

impl Webhook {
    /// Whether the webhook subscribes to the event with this name.
    pub fn wants(&self, event: &str) -> bool {
        self.events.is_empty() || self.events.iter().any(|pattern| matches(pattern, event))
    }

    /// The end of the overlap after a rotation, while it lasts.
    pub fn overlap_until(&self, now: ClusterTime) -> Option<ClusterTime> {
        (now < self.previous_until && !self.previous_secret.is_none()).then_some(self.previous_until)
    }

    /// The secrets that sign a request now, the newest first.
    pub fn secrets(&self, now: ClusterTime) -> impl Iterator<Item = &str> {
        let previous = self.overlap_until(now).map(|_| self.previous_secret.0.as_str());
        [self.secret.0.as_str()].into_iter().chain(previous)
    }

    /// The webhook with a new random secret. The present one also signs for `overlap_ms`.
    pub fn rotated(&self, overlap_ms: u64, edge: &dyn ResourceEnv) -> Webhook {
        let previous_secret = if overlap_ms == 0 { Secret::default() } else { self.secret.clone() };
        let previous_until = if overlap_ms == 0 { ClusterTime(0) } else { edge.now().plus_ms(overlap_ms) };
        Webhook { secret: random_secret(edge), previous_secret, previous_until, ..self.clone() }
    }

    /// Runs before the proposal and not in `check`, because nodes of different releases know different events.
    fn check_event_names(&self) -> Result<(), ValidationError> {
        let is_unknown = |pattern: &&String| !EVENT_NAMES.iter().any(|name| matches(pattern, name));
        let Some(unknown) = self.events.iter().find(is_unknown) else { return Ok(()) };
        let why = reason!(
            UnknownReference as bad_value(value = excerpt(unknown), example = "call.*"),
            "has {value:?}, which matches no event; use a name from GET /v1/event-types, or a pattern such as \
             {example}"
        );
        Err(ValidationError::new("events", why))
    }
}

/// Hexadecimal digits are valid base64.
fn random_secret(edge: &dyn ResourceEnv) -> Secret {
    Secret(format!("{SECRET_PREFIX}{}{}", edge.generate_secret(), edge.generate_secret()))
}

fn check_signing_secret(secret: &str) -> Result<(), ValidationError> {
    if !(16..=128).contains(&secret.len()) {
        return Err(ValidationError::new(
            "secret",
            reason!(
                BadFormat as bad_line(least = 16, most = 128),
                "needs {least} to {most} bytes; omit it to get a random one"
            ),
        ));
    }
    let Some(encoded) = secret.strip_prefix(SECRET_PREFIX) else { return Ok(()) };
    let digits = encoded.trim_end_matches('=');
    let is_base64 = digits.bytes().all(|b| b.is_ascii_alphanumeric() || b"+/".contains(&b));
    if is_base64 && digits.len() >= 16 && digits.len() % 4 != 1 {
        return Ok(());
    }
    Err(ValidationError::new(
        "secret",
        reason!(BadFormat, "needs 16 or more base64 digits after whsec_; omit it to get a random one"),
    ))
}

impl Resource for Webhook {
    const NOUN: &'static str = "webhook";
    const KEY: &'static str = "name";
    const STATS: &'static [StatField] = &[StatField {
        name: "pending_events",
        description: "Pending events. The number of events that wait for delivery, without replays. Example: `0`.",
        count: |state, owner, name| {
            let of = Counterpart::of::<Webhook>(owner, name);
            state.cursors.backlogs_of(&of).map(|(_, backlog)| backlog.count).sum()
        },
    }];
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const PROVIDER_OWNED: bool = true;
    const TENANT_OWNED: bool = true;
    const IS_NAMED_WITH_TENANT: bool = true;
    const MAX: usize = WEBHOOKS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if self.url.is_empty() {
            return Err(ValidationError::new(
                "url",
                reason!(Required as required, "is missing; give the URL that receives the events"),
            ));
        }
        check_url("url", &self.url)?;
        if self.events.len() > PATTERNS_MAX || self.events.iter().any(|pattern| pattern.len() > NAME_MAX) {
            let why = reason!(
                BadList as bad_entries(most = PATTERNS_MAX, longest = NAME_MAX),
                "must be at most {PATTERNS_MAX} names or patterns of up to {NAME_MAX} bytes"
            );
            return Err(ValidationError::new("events", why));
        }
        check_signing_secret(&self.secret.0)
    }

    fn check_against_state(&self, state: &State, owner: TenantId) -> Result<(), ValidationError> {
        if state.all_of::<Webhook>(owner).filter(|other| other.name != self.name).count()
            < WEBHOOKS_PER_OWNER_MAX
        {
            return Ok(());
        }
        let why = reason!(
            TooMany as limit_reached(most = WEBHOOKS_PER_OWNER_MAX),
            "exceeds the limit of {WEBHOOKS_PER_OWNER_MAX} webhooks; delete one first"
        );
        Err(ValidationError::new("name", why))
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        keep_secret(&mut self.secret, former.map(|former| &former.secret));
        if self.secret.is_none() {
            self.secret = random_secret(edge);
        }
        if let Some(former) = former {
            (self.previous_secret, self.previous_until) = match self.secret == former.secret {
                true => (former.previous_secret.clone(), former.previous_until),
                false => (former.secret.clone(), edge.now().plus_ms(DAY_MS)),
            };
        }
        self.check_event_names()
    }
}
