//! The queue resource (ACD): agents, ring strategy, wrap-up, announcements and callbacks.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_callflow::{Prompt, QueueStep, Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::AgentState;
use super::destinations::QueueDestination;
use super::misses::MISSES_MAX;
use super::workplace::QueueThresholds;
use crate::calls::Party;
use crate::config::{Kind, LiveField, Reference, Resource, ValidationError, check_name};
use crate::emergency::numbers::check_not_emergency;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// A call queue (ACD). Callers wait in order of arrival until an agent is available. The queue skips agents who are on
/// a call, in wrap-up, paused, in DND or not registered.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Queue {
    /// Name. Identifies the queue in the tenant; numbers and call flows refer to it by this name. 1 to 63 letters,
    /// digits, `.`, `_` and `-`. Example: `"support"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that the console shows, up to 128 bytes. Without one, it is `name`. If omitted, it keeps
    /// its value; an empty string removes it. Example: `"Customer Support"`.
    #[n(160, since = 5)]
    #[field(kept(by = crate::names::complete), support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Ring strategy. How the queue selects among its available agents.
    #[n(2)]
    #[field(support)]
    pub strategy: QueueStrategy,
    /// Agents. Up to 1,000 agents. Each is an extension number, or an object with `extension` and optionally `tier` and
    /// `skills`. A higher tier (the default is 0) is tried only if no agent of a lower tier is available. `skills` maps
    /// skill names to levels, which a call flow can require. When you read a single queue, each agent also has its
    /// current `state` and the time `since` which it applies.
    /// Example: `["101",{"extension":"103","tier":1,"skills":{"german":5}}]`.
    #[n(3)]
    #[field(support)]
    #[schema(value_type = Vec<Value>)]
    pub agents: Vec<QueueAgent>,
    /// Wrap-up time. How long an agent gets no call from any queue after a call from this one, as a duration from `0s`
    /// to `1h`. Example: `"30s"`.
    #[n(4)]
    #[field(support)]
    #[schema(value_type = String)]
    pub wrap_up: Span,
    /// Maximum wait. How long a caller can wait, as a duration from `1s` to `10h`. The `queue` step then ends with the
    /// outcome `timeout`. Example: `"5m"`.
    #[n(5)]
    #[field(support)]
    #[schema(value_type = String)]
    pub longest_wait: Span,
    /// Agent ring time. How long an agent's phone rings before the queue tries the next agent, as a duration from `1s`
    /// to `10m`. Example: `"20s"`.
    #[n(6)]
    #[field(support)]
    #[schema(value_type = String)]
    pub ring: Span,
    /// Maximum waiting callers. How many callers can wait at once. For further callers, the `queue` step ends with the
    /// outcome `full`. If omitted, there is no limit. Example: `25`.
    #[n(7)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub places: Option<u32>,
    /// Music on hold. The name of the prompt that waiting callers hear. Example: `"hold-music"`.
    #[n(8)]
    #[field(support)]
    #[schema(value_type = String)]
    pub music: Prompt,
    /// Announcement interval. How often a caller hears the position and the estimated wait, as a duration from `10s` to
    /// `1h`. If omitted, there are no announcements. Example: `"60s"`.
    #[n(9)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub announce: Option<Span>,
    /// Service level threshold. A call counts towards the service level if it is answered within this duration, from
    /// `1s` to `1h`. Example: `"30s"`.
    #[n(10)]
    #[field(support)]
    #[schema(value_type = String)]
    pub answer_within: Span,
    /// Record calls. Records all of the queue's calls. Requires the tenant's `recording` quota.
    #[n(11)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub record: bool,
    /// Monitoring tone. Plays the agent a tone when a supervisor starts to monitor the call.
    #[n(12)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub tells_agents: bool,
    /// Offer callbacks. A waiting caller can press 1, hang up and keep the position. Tandem calls back when that
    /// position is first and an agent is free.
    #[n(13)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub calls_back: bool,
    /// Caller name prefix. Up to 32 characters that phones show before the caller's name. If omitted, an existing queue
    /// keeps its prefix; an empty string removes it. Example: `"Support: "`.
    #[n(110, since = 5)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caller_name_prefix: Option<String>,
    /// Distinctive ring. The `Alert-Info` by which phones select a ring tone: a word, or a whole value that starts with
    /// `<`. If omitted, an existing queue keeps its value; an empty string removes it. Example: `"Bellcore-dr2"`.
    #[n(111, since = 5)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alert_info: Option<String>,
    /// Priority. From 0 to 9. An agent of several queues gets the callers of the highest first. If omitted, an existing
    /// queue keeps its priority, and a new one has 0. Example: `5`.
    #[n(112, since = 5)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority: Option<u32>,
    /// Overflow. Where a caller goes after `longest_wait`, unless the call flow has a next step. It is also the default
    /// of `full`, `unstaffed` and `exit`. Example: `{"mailbox":"101"}`.
    #[n(170, since = 6)]
    #[field(kept(only = |to| to.target().is_some()), support(internal))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overflow: Option<Box<QueueDestination>>,
    /// When full. Where a caller goes who finds all `places` taken. Example: `{"mailbox":"101"}`.
    #[n(171, since = 6)]
    #[field(kept(only = |to| to.target().is_some()), support(internal))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full: Option<Box<QueueDestination>>,
    /// When unstaffed. Where a caller goes at once if no agent is logged in. Example: `{"extension":"101"}`.
    #[n(172, since = 6)]
    #[field(kept(only = |to| to.target().is_some()), support(internal))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unstaffed: Option<Box<QueueDestination>>,
    /// Exit key. The digit, `*` or `#` with which a waiting caller leaves for `exit`. If omitted, an existing queue
    /// keeps its key; an empty string removes it. Example: `"0"`.
    #[n(173, since = 6)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit_key: Option<String>,
    /// Exit destination. Where a caller goes who presses `exit_key`. Example: `{"mailbox":"101"}`.
    #[n(174, since = 6)]
    #[field(kept(only = |to| to.target().is_some()), support(internal))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit: Option<Box<QueueDestination>>,
    /// Periodic message. The prompt that interrupts the music at the interval `announce`, or else every 30 s. If
    /// omitted, an existing queue keeps its message; an empty string removes it. Example: `"please-hold"`.
    #[n(175, since = 6)]
    #[field(kept(only = |one| !one.name().is_empty()), support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub message: Option<Prompt>,
    /// Automatic pause. An agent who misses this many calls in a row, up to 10, is paused. If omitted, an existing
    /// queue keeps its setting; 0 switches it off. Example: `3`.
    #[n(176, since = 6)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause_after_misses: Option<u32>,
    /// Outcome codes. Up to 50 results of a call, from which its agent chooses. If omitted, an existing queue keeps its
    /// codes. Example: `["solved","sale","escalated"]`.
    #[n(177, since = 6)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outcomes: Option<Vec<String>>,
    /// Survey. The prompt that asks the caller for a key from 1 to 5 once the agent has hung up. If omitted, an
    /// existing queue keeps its survey; an empty string removes it. Example: `"enter-number"`.
    #[n(178, since = 6)]
    #[field(kept(only = |one| !one.name().is_empty()), support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub survey: Option<Prompt>,
    /// Screen pop. The URL that the console offers to the agent, with the placeholders `{caller}`, `{dialled}`,
    /// `{queue}`, `{agent}` and `{call}`. If omitted, an existing queue keeps its URL; an empty string removes it.
    /// Example: `"https://crm.example.com/search?phone={caller}"`.
    #[n(179, since = 6)]
    #[field(kept)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub screen_pop: Option<String>,
    /// Thresholds. The values at which the wallboard marks the queue. Example: `{"waiting":5}`.
    #[n(180, since = 6)]
    #[field(kept, support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub thresholds: Option<QueueThresholds>,
}

/// How a queue selects among its available agents.
///
/// - `longest_idle`: rings the agent whose last queue call ended longest ago.
/// - `ring_all`: rings all available agents, and the first to answer gets the call.
/// - `round_robin`: rings the agents in turn, starting with the one whose last offer is the oldest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum QueueStrategy {
    /// The agent whose last queue call ended longest ago.
    #[default]
    #[n(1)]
    LongestIdle,
    /// All available agents; the first to answer gets the call.
    #[n(2)]
    RingAll,
    /// The agent whose last offer is the oldest.
    #[n(3)]
    RoundRobin,
}

/// An agent of a queue. It is serialised as a plain extension number if it has no tier or skills.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize)]
#[serde(from = "Written", into = "Written")]
pub struct QueueAgent {
    #[n(1)]
    pub extension: String,
    /// Lower tiers are tried first, and a higher tier only if none of their agents is available.
    #[n(2)]
    pub tier: u32,
    /// Skill levels by skill name, for skills-based routing in call flows.
    #[n(3)]
    pub skills: BTreeMap<String, u32>,
}

#[derive(Serialize, Deserialize)]
#[serde(
    untagged,
    expecting = "an agent must be a quoted extension such as \"101\", or {extension: \"103\", tier: 1}"
)]
enum Written {
    Number(String),
    Agent {
        extension: String,
        #[serde(default, skip_serializing_if = "is_first")]
        tier: u32,
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        skills: BTreeMap<String, u32>,
        // Read-only fields. They are accepted and ignored, so that a client can send back what it has read.
        #[serde(default, skip_serializing)]
        state: Value,
        #[serde(default, skip_serializing)]
        since: Value,
    },
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_first(tier: &u32) -> bool {
    *tier == 0
}

impl From<Written> for QueueAgent {
    fn from(written: Written) -> QueueAgent {
        match written {
            Written::Number(extension) => QueueAgent { extension, ..QueueAgent::default() },
            Written::Agent { extension, tier, skills, .. } => QueueAgent { extension, tier, skills },
        }
    }
}

impl From<QueueAgent> for Written {
    fn from(QueueAgent { extension, tier, skills }: QueueAgent) -> Written {
        match (tier, skills.is_empty()) {
            (0, true) => Written::Number(extension),
            _ => Written::Agent { extension, tier, skills, state: Value::Null, since: Value::Null },
        }
    }
}

impl QueueAgent {
    /// Whether the agent has the skill at this level or higher. An empty skill matches every agent.
    pub(crate) fn has_skill(&self, skill: &str, level: u32) -> bool {
        skill.is_empty() || self.skills.get(skill).is_some_and(|known| *known >= level)
    }
}

/// Maximum agents of one queue.
const AGENTS_MAX: usize = 1_000;

impl Queue {
    /// The name that people see.
    pub fn label(&self) -> &str {
        self.display_name.as_deref().unwrap_or(&self.name)
    }

    /// An agent's state as this queue sees it, and when that state began, if that is known.
    pub fn agent_state(&self, state: &State, tenant: TenantId, extension: &str) -> (AgentState, ClusterTime) {
        let status = state.queues.agents.get(&(tenant, extension.to_owned()));
        match status.is_some_and(|status| status.logged_out_of.contains(&self.name)) {
            true => (AgentState::Away, ClusterTime::default()),
            false => state.agent(tenant, extension),
        }
    }

    /// Whether this extension is one of the queue's agents.
    pub fn has_agent(&self, extension: &str) -> bool {
        self.agents.iter().any(|agent| agent.extension == extension)
    }
}

impl Default for Queue {
    fn default() -> Self {
        Queue {
            name: String::new(),
            display_name: None,
            strategy: QueueStrategy::default(),
            agents: Vec::new(),
            wrap_up: Span::seconds(10),
            longest_wait: Span::seconds(600),
            ring: Span::seconds(15),
            places: None,
            music: Prompt::from("hold-music".to_owned()),
            announce: None,
            answer_within: Span::seconds(20),
            record: false,
            tells_agents: false,
            calls_back: false,
            caller_name_prefix: None,
            alert_info: None,
            priority: None,
            overflow: None,
            full: None,
            unstaffed: None,
            exit_key: None,
            exit: None,
            message: None,
            pause_after_misses: None,
            outcomes: None,
            survey: None,
            screen_pop: None,
            thresholds: None,
        }
    }
}

impl Resource for Queue {
    const NOUN: &'static str = "queue";
    const KEY: &'static str = "name";
    const HAS_CALLS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField {
            name: "waiting",
            description: "Waiting callers. In queue order, each with `call`, `from`, `from_name`, `since` and \
                `position`. Example: `[]`.",
            value: waiting,
        },
        LiveField {
            name: "callbacks",
            description: "Pending callbacks. In queue order, each with `id`, `from`, `from_name`, `since`, `tries` \
                and `call`. Example: `[]`.",
            value: callbacks,
        },
        LiveField {
            name: "agents",
            description: "Agents. Each with its current `state` and the time `since` which it applies. Example: `[]`.",
            value: agents,
        },
    ];

    fn key(&self) -> &str {
        &self.name
    }

    fn queue(&self) -> Option<&str> {
        Some(&self.name)
    }

    fn check(&self) -> Result<(), ValidationError> {
        crate::names::check(self.display_name.as_deref())?;
        check_name("name", &self.name)?;
        let within = |field, span: Span, from: u64, to: u64| {
            let fits = (Span::seconds(from)..=Span::seconds(to)).contains(&span);
            if fits {
                Ok(())
            } else {
                Err(ValidationError::new(field, reason!(OutOfRange, "is {from}s to {}", Span::seconds(to))))
            }
        };
        within("wrap_up", self.wrap_up, 0, 3_600)?;
        within("longest_wait", self.longest_wait, 1, 36_000)?;
        within("ring", self.ring, 1, 600)?;
        within("answer_within", self.answer_within, 1, 3_600)?;
        if let Some(announce) = self.announce {
            within("announce", announce, 10, 3_600)?;
        }
        crate::calls::label::check(self.caller_name_prefix.as_deref(), self.alert_info.as_deref())?;
        if self.priority.is_some_and(|priority| priority > QueueStep::PRIORITY_MAX) {
            let why = reason!(
                OutOfRange as out_of_range(least = 0, most = QueueStep::PRIORITY_MAX),
                "must be {least} to {most}"
            );
            return Err(ValidationError::new("priority", why));
        }
        self.check_destinations()?;
        self.check_workplace()?;
        if self.pause_after_misses > Some(MISSES_MAX) {
            return Err(ValidationError::new(
                "pause_after_misses",
                reason!(OutOfRange as out_of_range(least = 0, most = MISSES_MAX), "must be {least} to {MISSES_MAX}"),
            ));
        }
        if self.agents.len() > AGENTS_MAX {
            return Err(ValidationError::new(
                "agents",
                reason!(BadList as at_most(most = AGENTS_MAX), "are more than {AGENTS_MAX}"),
            ));
        }
        let is_twice = |(at, agent): (usize, &QueueAgent)| {
            self.agents.iter().take(at).any(|other| other.extension == agent.extension)
        };
        if let Some((_, agent)) = self.agents.iter().enumerate().find(|one| is_twice(*one)) {
            return Err(ValidationError::new(
                "agents",
                reason!(
                    Duplicate as twice(name = agent.extension),
                    "must not contain {name} twice",
                    was = "name {name} twice"
                ),
            ));
        }
        if self.music.name().is_empty() {
            Err(ValidationError::new("music", reason!(Required as required, "is missing")))
        } else {
            Ok(())
        }
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let mut numbers = self.destinations().filter_map(|(field, to)| Some((field, to.number.as_ref()?)));
        numbers.try_for_each(|(field, number)| check_not_emergency(state, tenant, field, number))
    }

    fn takes_mailbox(&self, number: &str) -> bool {
        self.destinations().any(|(_, to)| to.mailbox.as_deref() == Some(number))
            && self.destinations().all(|(_, to)| to.extension.as_deref() != Some(number))
            && !self.has_agent(number)
    }

    /// Queues, groups and call flows can lead to each other, so a destination only mentions them.
    fn refers_to(&self) -> Vec<Reference> {
        let others = self.destinations().filter_map(|(_, to)| to.mailbox.as_ref().or(to.extension.as_ref()));
        let others: BTreeSet<&String> = others.filter(|number| !self.has_agent(number)).collect();
        let numbers = self.agents.iter().map(|agent| &agent.extension).chain(others);
        let message = self.message.as_ref().filter(|message| **message != self.music);
        let survey = self.survey.as_ref().filter(|survey| **survey != self.music && Some(*survey) != message);
        let prompts =
            [&self.music].into_iter().chain(message).chain(survey).filter_map(|prompt| match prompt {
                Prompt::Uploaded(name) => Some((Kind::Object, name)),
                Prompt::Shipped(_) => None,
            });
        let all = numbers.map(|number| (Kind::Extension, number)).chain(prompts);
        all.map(|(kind, key)| Reference { kind, key: key.clone() }).collect()
    }
}

fn waiting(state: &State, tenant: TenantId, queue: &str) -> Value {
    let waiting = state.queues.waiting_in(&state.calls, tenant, queue).into_iter().zip(1_u32..).map(
        |((call, queued), position)| {
            let from = state.calls.party_in_flow(call);
            json!({"call": call.id.to_string(), "from": from.number, "from_name": from.name,
            "since": queued.since.rfc3339(),
            "position": position})
        },
    );
    waiting.collect()
}

fn callbacks(state: &State, tenant: TenantId, queue: &str) -> Value {
    let all = state.callbacks(tenant).filter_map(|one| Some((one, one.callback.as_deref()?)));
    let own = all.filter(|(_, callback)| callback.queued.queue == queue).map(|(one, callback)| {
        let Party { number, name } = &callback.party;
        json!({"id": one.id, "from": number, "from_name": name, "since": callback.queued.since.rfc3339(),
            "tries": one.tries, "call": one.call.map(|call| call.to_string())})
    });
    own.collect()
}

fn agents(state: &State, tenant: TenantId, queue: &str) -> Value {
    let Some(queue) = state.find::<Queue>(tenant, queue) else { return Value::Null };
    let agents = queue.agents.iter().map(|agent| {
        let (now, since) = queue.agent_state(state, tenant, &agent.extension);
        let since = (since != ClusterTime::default()).then(|| since.rfc3339());
        let mut shown = json!({"extension": agent.extension, "state": now, "since": since});
        if let (true, Some(fields)) = (agent.tier != 0, shown.as_object_mut()) {
            fields.insert("tier".to_owned(), agent.tier.into());
        }
        if let (false, Some(fields)) = (agent.skills.is_empty(), shown.as_object_mut()) {
            fields.insert("skills".to_owned(), json!(agent.skills));
        }
        shown
    });
    agents.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agents_serialize_as_numbers_and_accept_their_api_form() {
        let text = r#"{"name": "support", "agents": ["101", {"extension": "102", "tier": 2},
            {"extension": "103", "state": "idle", "since": "2026-12-24T10:00:00Z"}], "wrap_up": "30s"}"#;
        let queue: Queue = serde_json::from_str(text).unwrap();
        assert_eq!(queue.check(), Ok(()));
        let agents = serde_json::to_value(&queue).unwrap()["agents"].clone();
        assert_eq!(agents, json!(["101", {"extension": "102", "tier": 2}, "103"]));
        let twice = Queue { agents: vec![queue.agents[0].clone(), queue.agents[0].clone()], ..queue };
        assert_eq!(twice.check().map_err(|unfit| unfit.why), Err(reason!(Duplicate, "name 101 twice")));
    }

    #[test]
    fn invalid_durations_are_refused() {
        let queue = Queue { name: "support".into(), ..Queue::default() };
        assert_eq!(queue.check(), Ok(()));
        assert!(Queue { ring: Span(1), ..queue.clone() }.check().is_err());
        assert!(Queue { announce: Some(Span::seconds(1)), ..queue.clone() }.check().is_err());
        assert!(Queue { longest_wait: Span::seconds(0), ..queue }.check().is_err());
    }
}
