//! Survival mode: a node without a quorum keeps connecting calls (decision 0170).
//!
//! The replicated part is small: the setting, the [allowances](crate::billing::NodeAllowance), and how far each node
//! has reported. The rest belongs to one node, and [`Survivor`] holds it together:
//!
//! - `mode` decides when the node takes calls alone;
//! - `lone` is its private copy of the state, to which it applies the commands of those calls;
//! - `journal` keeps their CDRs until the log has them;
//! - `keeper` reserves the credit that they may spend;
//! - `overtime` lets the calls that were up before go on within that credit.

mod journal;
mod keeper;
pub mod legacy;
mod lone;
mod mode;
mod overtime;
mod survivor;
#[cfg(test)]
mod tests;

use tandem_callflow::reason;
use tandem_encoding::Record;

use crate::alerts::{Alert, AlertKind};
use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::calls::Cdr;
use crate::command::Command;
use crate::config::{Common, Kind};
use crate::ids::{Incarnation, NodeId, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use journal::{CDRS_MAX, EndedCall, Journal, JournalEntry};
pub use lone::{LONE_EPOCH, Lone};
pub use mode::{Situation, WAIT_MS};
pub use survivor::{Step, Survivor};

subject_tables! {
    /// The replicated tables of survival mode.
    pub struct Survival {
        stored {
            /// Has a row while the mode is allowed.
            70 setting: OrdMap<u64, ()> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
            /// A row outlives its node, whose journal may still be salvaged.
            71 progress: OrdMap<NodeId, Progress> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
        }
    }
}

impl Subject for Survival {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

/// Orders what one node has written, also across its restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub struct Serial {
    #[n(1)]
    pub incarnation: Incarnation,
    /// Counts up from 1.
    #[n(2)]
    pub number: u64,
}

impl Serial {
    fn advance(&mut self) -> Serial {
        self.number += 1;
        *self
    }
}

/// The latest serials that the log has applied of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Progress {
    #[n(1)]
    pub reported: Serial,
    #[n(2)]
    pub reserved: Serial,
}

/// A command about survival mode.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum SurvivalAction {
    /// Allows the mode, or forbids it.
    #[n(1)]
    Allow(#[n(1)] bool),
    /// Books the calls of a node's journal that are not booked yet, and takes their cost from its allowances.
    #[n(2)]
    Report(#[n(1)] NodeId, #[n(2)] Vec<EndedCall>),
    /// Sets the proposing node's allowances, as far as each tenant can pay. An overtaken request has no effect.
    #[n(3)]
    Reserve(#[n(1)] Serial, #[n(2)] Vec<(TenantId, Money)>),
    /// Frees all allowances of a node that will not report.
    #[n(4)]
    Release(#[n(1)] NodeId),
}

impl From<SurvivalAction> for Command {
    fn from(action: SurvivalAction) -> Command {
        Command::Survival(Box::new(action))
    }
}

impl Survival {
    /// Whether a node without a quorum may enter the mode.
    pub fn is_allowed(&self) -> bool {
        !self.setting.is_empty()
    }

    pub fn progress_of(&self, node: NodeId) -> Progress {
        self.progress.get(&node).copied().unwrap_or_default()
    }
}

pub(crate) fn apply(state: &mut State, step: &mut ApplyStep<'_>, action: &SurvivalAction) -> Outcome {
    match action {
        SurvivalAction::Allow(is_allowed) => {
            state.survival.setting = is_allowed.then_some((0, ())).into_iter().collect();
            let word = if *is_allowed { "on" } else { "off" };
            step.effects.push(Publication::Audit(format!("turn survival mode {word}")));
            Ok(Reply::Done)
        }
        SurvivalAction::Report(node, calls) => Ok(report(state, step, *node, calls)),
        SurvivalAction::Reserve(serial, amounts) => reserve(state, step, *serial, amounts),
        SurvivalAction::Release(node) => release(state, step, *node),
    }
}

/// Replies with the number of CDRs that were new.
fn report(state: &mut State, step: &mut ApplyStep<'_>, node: NodeId, calls: &[EndedCall]) -> Reply {
    let (progress, mut count) = (state.survival.progress.entry(node).or_default(), 0_u32);
    for call in calls {
        if call.serial <= progress.reported {
            continue;
        }
        progress.reported = call.serial;
        for cdr in &call.cdrs {
            let mut cdr = Cdr::clone(cdr);
            state.billing.settle_from_allowances(&state.common, step, node, &mut cdr);
            let erased = state.privacy.open_erasures().filter(|(_, erasure)| cdr.start <= erasure.at);
            let people: Vec<&Person> = erased.filter_map(|(_, erasure)| erasure.person.as_ref()).collect();
            people.into_iter().for_each(|person| person.blank_cdr(&mut cdr));
            step.effects.push(Publication::Cdr(Box::new(cdr)));
            count = count.saturating_add(1);
        }
    }
    Reply::Ended(count)
}

fn reserve(
    state: &mut State,
    step: &ApplyStep<'_>,
    serial: Serial,
    amounts: &[(TenantId, Money)],
) -> Outcome {
    let node = state.nodes.proposing_node(step)?.id;
    let progress = state.survival.progress.entry(node).or_default();
    if serial > progress.reserved {
        progress.reserved = serial;
        for (tenant, amount) in amounts {
            state.billing.reserve_allowance(&state.common, &state.commerce, (*tenant, node), *amount);
        }
    }
    Ok(Reply::Done)
}

fn release(state: &mut State, step: &mut ApplyStep<'_>, node: NodeId) -> Outcome {
    let name = state.nodes.node_name(node);
    if !state.nodes.is_down(node) {
        let why = reason!(WrongState, "node {name} is up, and manages its allowances itself");
        return Err(Refusal::Conflict(why));
    }
    if state.billing.release_allowances(node) {
        step.effects.push(Publication::Audit(format!("release the survival allowances of node {name}")));
    }
    Ok(Reply::Done)
}

/// Warns of the credit that a former member still holds.
pub(crate) fn alerts(state: &State) -> impl Iterator<Item = Alert> {
    let former = state.survival.progress.keys().filter(|node| !state.nodes.records().contains_key(*node));
    former.filter(|node| state.billing.allowances_at(**node).next().is_some()).map(|node| {
        let name = state.nodes.node_name(*node);
        let message = format!(
            "The former node {name} still holds survival allowances, which its tenants cannot spend. Salvage its \
             data directory, or run `tandem cluster survival --release {name}`."
        );
        Alert::warning(AlertKind::SurvivalMode, &name, message)
    })
}
