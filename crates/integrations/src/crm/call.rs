//! One call as a CRM sees it. Tandem has an attempt for each destination that it tried; a CRM wants one entry, with the
//! outside number, the agent and the outcome.

use tandem_state::config::{Number, NumberTarget, User, VoicemailMessage};
use tandem_state::phones::EndpointRole;
use tandem_state::{
    Call, CallDirection, CallId, Cause, Cdr, ClusterTime, InteractionId, LegDirection, Party, State, TenantId,
};

use super::{Variables, display_line, number, searchable_number};

pub(super) const CALL_VARIABLES: [&str; 19] = [
    "call_id",
    "interaction",
    "direction",
    "from",
    "to",
    "caller_name",
    "agent",
    "agent_name",
    "agent_email",
    "outcome",
    "cause",
    "answered",
    "start",
    "end",
    "duration_s",
    "duration_ms",
    "duration_min",
    "subject",
    "summary",
];

/// The facts of an inbound or outbound call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallFacts {
    pub id: CallId,
    pub is_inbound: bool,
    /// The outside party.
    pub remote: Party,
    /// When a person answered.
    pub answer: Option<ClusterTime>,
    /// `None` while the call lasts.
    pub end: Option<ClusterTime>,
    interaction: InteractionId,
    start: ClusterTime,
    /// The dialled DID or extension of an inbound call, or the extension that makes an outbound one.
    own: String,
    agent: Agent,
    outcome: &'static str,
    cause: Option<Cause>,
    number_formats: Variables,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Agent {
    number: String,
    name: String,
    email: String,
}

impl Agent {
    fn of(view: &State, tenant: TenantId, number: &str) -> Option<Agent> {
        let extension = view.extension(tenant, number)?;
        let user = view.all_of::<User>(tenant).find(|user| user.extension.as_deref() == Some(number));
        let email = user.map_or(&extension.email, |user| &user.email).clone();
        Some(Agent { number: number.to_owned(), name: extension.name.clone(), email })
    }
}

impl CallFacts {
    /// An active call. `None` for an internal one.
    pub fn of_active(view: &State, call: &Call) -> Option<CallFacts> {
        let is_inbound = call.direction == CallDirection::Inbound;
        let dialled =
            || call.attempts.values().find(|attempt| attempt.by.is_some()).map(|attempt| &attempt.to);
        let remote = match call.direction {
            CallDirection::Inbound => &call.from,
            CallDirection::Outbound => &call.to,
            CallDirection::Internal => dialled()?,
        };
        let legs = call.legs.iter().filter_map(|leg| view.calls.legs().get(leg));
        let mut callees = legs.filter(|leg| leg.direction == LegDirection::Out && leg.answered.is_some());
        let callee = callees.find(|leg| is_inbound || leg.party.number == remote.number);
        let own = if is_inbound { &call.to } else { &call.from };
        let agent = callee.filter(|_| is_inbound).map_or(own, |leg| &leg.party);
        Some(CallFacts {
            id: call.id,
            is_inbound,
            remote: remote.clone(),
            answer: callee.and_then(|leg| leg.answered),
            end: None,
            interaction: call.interaction,
            start: call.start,
            own: own.number.clone(),
            agent: Agent::of(view, call.tenant, &agent.number).unwrap_or_default(),
            outcome: "",
            cause: None,
            number_formats: number_formats(view, call.tenant, remote),
        })
    }

    /// An ended call, from its CDRs. `None` for an internal one.
    pub fn of_cdrs(view: &State, cdrs: &[Cdr]) -> Option<CallFacts> {
        let cdrs: Vec<&Cdr> =
            cdrs.iter().filter(|cdr| cdr.direction != CallDirection::Internal && !cdr.is_stream()).collect();
        let inbound =
            cdrs.iter().filter(|cdr| cdr.direction == CallDirection::Inbound).min_by_key(|cdr| cdr.start);
        let egress = || cdrs.iter().find(|cdr| view.extension(cdr.tenant, &cdr.to.number).is_none());
        let first = *inbound.or_else(egress)?;
        let ending = if inbound.is_some() {
            inbound_ending(view, first, &cdrs)
        } else {
            outbound_ending(first, &cdrs)
        };
        let (remote, own) =
            if inbound.is_some() { (&first.from, &first.to) } else { (&first.to, &first.from) };
        Some(CallFacts {
            id: first.call,
            is_inbound: inbound.is_some(),
            remote: remote.clone(),
            answer: ending.answer,
            end: cdrs.iter().map(|cdr| cdr.end).max(),
            interaction: first.interaction,
            start: first.start,
            own: own.number.clone(),
            agent: ending
                .agents
                .iter()
                .find_map(|number| Agent::of(view, first.tenant, number))
                .unwrap_or_default(),
            outcome: ending.outcome,
            cause: Some(ending.cause),
            number_formats: number_formats(view, first.tenant, remote),
        })
    }

    /// The talk time in milliseconds.
    fn duration_ms(&self) -> u64 {
        self.answer.zip(self.end).map_or(0, |(answer, end)| end.since_ms(answer).max(1_000))
    }

    fn subject(&self) -> String {
        let number = &self.remote.number;
        match (self.is_inbound, self.outcome) {
            (true, "voicemail") => format!("Voicemail from {number}"),
            (true, "missed") => format!("Missed call from {number}"),
            (true, _) => format!("Call from {number}"),
            (false, _) => format!("Call to {number}"),
        }
    }

    fn summary(&self, duration_s: u64) -> String {
        let direction = if self.is_inbound { "inbound" } else { "outbound" };
        let (outcome, Agent { number, name, .. }) = (self.outcome.replace('_', " "), &self.agent);
        let agent = if number.is_empty() {
            String::new()
        } else {
            format!("Agent: {}\n", format!("{name} {number}").trim())
        };
        let (subject, start, minutes, seconds) =
            (self.subject(), time(self.start), duration_s / 60, duration_s % 60);
        format!(
            "{subject}\nDirection: {direction}\nOutcome: {outcome}\nStart: {start}\nDuration: {minutes}:{seconds:02}\n\
             {agent}Call ID: {}",
            self.id
        )
    }

    pub(super) fn variables(&self) -> Variables {
        let (remote, own) = (self.remote.number.clone(), self.own.clone());
        let (from, to) = if self.is_inbound { (remote, own) } else { (own, remote) };
        let duration_s = (self.duration_ms() + 500) / 1_000;
        let cause = serde_json::to_value(self.cause).unwrap_or_default();
        let values: [String; CALL_VARIABLES.len()] = [
            self.id.to_string(),
            self.interaction.to_string(),
            if self.is_inbound { "inbound" } else { "outbound" }.to_owned(),
            from,
            to,
            display_line(&self.remote.name, usize::MAX),
            self.agent.number.clone(),
            self.agent.name.clone(),
            self.agent.email.clone(),
            self.outcome.to_owned(),
            cause.as_str().unwrap_or_default().to_owned(),
            self.answer.map(time).unwrap_or_default(),
            time(self.start),
            self.end.map(|end| time(end.max(self.start.plus_ms(1_000)))).unwrap_or_default(),
            duration_s.to_string(),
            self.duration_ms().to_string(),
            duration_s.div_ceil(60).to_string(),
            self.subject(),
            self.summary(duration_s),
        ];
        CALL_VARIABLES.map(str::to_owned).into_iter().zip(values).chain(self.number_formats.clone()).collect()
    }
}

/// RFC 3339 in UTC, in whole seconds.
fn time(at: ClusterTime) -> String {
    let stamp =
        i64::try_from(at.0 / 1_000).ok().and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
    stamp.unwrap_or(jiff::Timestamp::UNIX_EPOCH).to_string()
}

fn number_formats(view: &State, tenant: TenantId, remote: &Party) -> Variables {
    let rules = view.tenant(tenant).and_then(|tenant| tenant.dial_rules.as_ref());
    searchable_number(&remote.number, rules)
        .map(|number| number::variables(&number, rules))
        .unwrap_or_default()
}

/// The result of a call.
struct Ending<'a> {
    outcome: &'static str,
    answer: Option<ClusterTime>,
    cause: Cause,
    /// The numbers that may be the agent's extension, the likeliest first.
    agents: Vec<&'a str>,
}

/// An inbound call counts as answered only if a person, or a conference, took it. A menu or a mailbox does not count.
fn inbound_ending<'a>(view: &State, first: &'a Cdr, cdrs: &[&'a Cdr]) -> Ending<'a> {
    let message = view.all_of::<VoicemailMessage>(first.tenant).find(|message| message.call == first.call);
    let is_room = |cdr: &Cdr| {
        view.find::<Number>(cdr.tenant, &cdr.to.number)
            .is_some_and(|did| matches!(did.to, NumberTarget::Room(_)))
    };
    // A mailbox answers under its extension's number, but it is no endpoint, and no packets come from it.
    let is_mailbox = |cdr: &Cdr| {
        let has_phone = cdr.endpoints.iter().any(|endpoint| endpoint.role == EndpointRole::Callee);
        let is_one_way = cdr.quality.is_some_and(|one| one.caller_packets > 0 && one.callee_packets == 0);
        !has_phone && (is_one_way || message.is_some_and(|message| message.extension == cdr.to.number))
    };
    let is_person = |cdr: &Cdr| view.extension(cdr.tenant, &cdr.to.number).is_some() && !is_mailbox(cdr);
    let mut taken: Vec<&Cdr> = cdrs.iter().copied().filter(|cdr| cdr.answer.is_some()).collect();
    taken.retain(|cdr| cdr.direction == CallDirection::Outbound || is_person(cdr) || is_room(cdr));
    taken.sort_by_key(|cdr| cdr.answer);
    let party = |cdr: &&'a Cdr| {
        if cdr.direction == CallDirection::Outbound { &cdr.from } else { &cdr.to }.number.as_str()
    };
    let unanswered = if message.is_some() { "voicemail" } else { "missed" };
    Ending {
        outcome: if taken.is_empty() { unanswered } else { "answered" },
        answer: taken.first().and_then(|cdr| cdr.answer),
        cause: taken.last().map_or(first.cause, |cdr| cdr.cause),
        agents: taken.iter().rev().chain(cdrs).map(party).collect(),
    }
}

fn outbound_ending<'a>(first: &'a Cdr, cdrs: &[&'a Cdr]) -> Ending<'a> {
    let tries = || cdrs.iter().filter(|cdr| cdr.to.number == first.to.number);
    let best =
        tries().find(|cdr| cdr.answer.is_some()).or_else(|| tries().next_back()).map_or(first, |cdr| *cdr);
    let outcome = match best.cause {
        _ if best.answer.is_some() => "answered",
        Cause::Busy | Cause::Declined => "busy",
        Cause::NoAnswer | Cause::Cancelled | Cause::AnsweredElsewhere => "no_answer",
        _ => "failed",
    };
    let answerers = cdrs.iter().filter(|cdr| cdr.answer.is_some()).map(|cdr| cdr.to.number.as_str());
    let agents = [first.from.number.as_str()].into_iter().chain(answerers).collect();
    Ending { outcome, answer: best.answer, cause: best.cause, agents }
}

#[cfg(test)]
mod tests;
