//! The commands of agents, supervisors and surveyed callers.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::log::QueueRecord;
use super::{Absence, DisplayLink, QueueStage, ReportPeriod};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{check_len, invalid};
use crate::calls::Call;
use crate::command::Command;
use crate::config::Queue;
use crate::event::EventKind;
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

const NOTE_BYTES_MAX: usize = 1_000;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum QueueAction {
    #[n(1)]
    SetLogin(#[n(1)] QueueLogin),
    /// Sets the outcome code and the note of an answered call, during it or while it is open.
    #[n(2)]
    SetOutcome {
        #[n(1)]
        id: u64,
        #[n(2)]
        outcome: String,
        #[n(3)]
        note: String,
    },
    /// The caller has pressed this key in the survey.
    #[n(3)]
    Score(#[n(1)] CallId, #[n(2)] u8),
    /// Orders or cancels the mailed report of the user with this address.
    #[n(4)]
    Subscribe(#[n(1)] String, #[n(2)] Option<ReportPeriod>),
    /// That user has got the report that ends at this time.
    #[n(5)]
    Mailed(#[n(1)] String, #[n(2)] ClusterTime),
    /// Adds or revokes the display link with this ID.
    #[n(6)]
    SetDisplay(#[n(1)] String, #[n(2)] Option<DisplayLink>),
    /// Archives a history that no queue of this cluster has seen, such as the demo's.
    #[n(7)]
    Archive(#[n(1)] Vec<QueueRecord>),
    /// The hours of this agent's mobile have begun (`true`) or ended.
    #[n(8)]
    MobileHours(#[n(1)] String, #[n(2)] bool),
}

/// An agent's login to one queue, or logout from it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct QueueLogin {
    #[n(1)]
    pub agent: String,
    #[n(2)]
    pub queue: String,
    #[n(3)]
    pub is_logged_in: bool,
}

impl QueueAction {
    pub fn of(self, tenant: TenantId) -> Command {
        Command::Queue(tenant, Box::new(self))
    }

    pub(crate) fn apply(&self, state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) -> Outcome {
        state.tenant(tenant).ok_or_else(|| Refusal::NoSuch(format!("tenant {tenant}")))?;
        let (queues, common) = (&mut state.queues, &state.common);
        match self {
            QueueAction::SetLogin(login) => set_login(state, step, tenant, login)?,
            QueueAction::SetOutcome { id, outcome, note } => {
                set_outcome(state, (tenant, *id), outcome, note)?
            }
            QueueAction::Score(call, score) => {
                queues.open_call(tenant, |one| one.call == *call).ok_or_else(closed)?.score = Some(*score);
            }
            QueueAction::Subscribe(user, every) => queues.subscribe(common, step, (tenant, user), *every)?,
            QueueAction::Mailed(user, until) => queues.note_mailed((tenant, user), *until),
            QueueAction::SetDisplay(id, link) => {
                queues.set_display(common, step, (tenant, id), link.as_ref())?
            }
            QueueAction::MobileHours(agent, is_in) => {
                super::mobiles::set_in_hours(state, step, (tenant, agent), *is_in)
            }
            QueueAction::Archive(records) => {
                let own = records.iter().map(|record| Box::new(QueueRecord { tenant, ..record.clone() }));
                step.effects.extend(own.map(Publication::Queue));
                records.iter().for_each(|record| queues.count_archived(common, tenant, record));
            }
        }
        Ok(Reply::Done)
    }
}

fn closed() -> Refusal {
    Refusal::NoSuch("open queue call".to_owned())
}

/// An agent who is in no queue any more is logged out, so that the next general login enters all of them.
fn set_login(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    login: &QueueLogin,
) -> Result<(), Refusal> {
    let QueueLogin { agent, queue, is_logged_in } = login;
    let own = state.all_of::<Queue>(tenant).filter(|one| one.has_agent(agent));
    let own = Vec::from_iter(own.map(|one| one.name.clone()));
    if !own.contains(queue) {
        return Err(invalid(
            "extension",
            reason!(NotAnAgent as not_a_member, "is not an agent of this queue"),
        ));
    }
    let was_in = |name: &str| state.queues.is_logged_in(tenant, name, agent);
    if was_in(queue) == *is_logged_in {
        return Ok(());
    }
    let (inside, outside): (Vec<String>, Vec<String>) =
        own.into_iter().partition(|name| was_in(name) != (name == queue));
    let status = state.queues.agents.entry((tenant, agent.clone())).or_default();
    let pause = status.absence.clone().filter(|absence| *absence != Absence::LoggedOut);
    let absence;
    (status.logged_out_of, absence) =
        if inside.is_empty() { (Vec::new(), Some(Absence::LoggedOut)) } else { (outside, pause) };
    step.event(Some(tenant), EventKind::QueueLogin(Box::new(login.clone())));
    state.set_agent_status(step, tenant, agent, &absence).map(drop)
}

fn set_outcome(
    state: &mut State,
    (tenant, id): (TenantId, u64),
    outcome: &str,
    note: &str,
) -> Result<(), Refusal> {
    check_len("note", note, NOTE_BYTES_MAX)?;
    let is_meant = |call: &&Call| {
        call.queued
            .as_ref()
            .is_some_and(|one| one.position == id && matches!(one.stage, QueueStage::Served(..)))
    };
    let mut active = state.calls.of_tenant(tenant).find(is_meant).cloned();
    let draft = active.as_mut().and_then(|call| call.queued.as_mut()?.draft.as_deref_mut());
    let call = draft.or(state.queues.open_call(tenant, |one| one.id == id)).ok_or_else(closed)?;
    let codes = state.common.find::<Queue>(tenant, &call.queue).map(Queue::outcome_codes).unwrap_or_default();
    if !outcome.is_empty() && !codes.iter().any(|code| code == outcome) {
        return Err(invalid(
            "outcome",
            reason!(UnknownReference as not_found, "is not one of the queue's `outcomes`"),
        ));
    }
    (call.outcome, call.note) = (outcome.to_owned(), note.to_owned());
    active.into_iter().for_each(|call| state.put_call(call));
    Ok(())
}
