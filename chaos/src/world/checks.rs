//! The invariants of every run, one per file.

mod archives;
mod bindings;
mod cdrs;
mod once;
mod replicas;

use tandem_state::{Applied, Command};

use super::history::History;
use super::replica::Replica;

/// The result of a check. An error describes the violation.
type CheckResult = Result<(), String>;

/// Runs all checks on the final state.
pub fn all(history: &History, replicas: &[&Replica]) -> Result<(), (&'static str, String)> {
    replicas::equal_at_the_end(history, replicas).map_err(|message| ("replicas are equal", message))?;
    archives::equal_and_chained(history, replicas)
        .map_err(|message| ("archives are equal and chained", message))?;
    once::applied_once(history)
        .map_err(|message| ("an acknowledged proposal is applied exactly once", message))?;
    cdrs::one_per_attempt(history, replicas).map_err(|message| ("one CDR per attempt", message))?;
    bindings::never_resurrect(history, replicas).map_err(|message| ("bindings never resurrect", message))
}

/// Compares a replica's result for an entry with the first replica's.
pub fn same_everywhere(
    history: &mut History,
    replica: &Replica,
    applied: Applied,
) -> Result<(), (&'static str, String)> {
    replicas::same_as_the_first(history, replica, applied).map_err(|message| ("replicas are equal", message))
}

/// A command's name, for traces.
pub fn name_of(command: &Command) -> &'static str {
    match command {
        Command::Tick => "Tick",
        Command::StepTime { .. } => "StepTime",
        Command::RaiseApplyVersion { .. } => "RaiseApplyVersion",
        Command::NodeStarted { .. } => "NodeStarted",
        Command::NodeRemoved { .. } => "NodeRemoved",
        Command::Configure { .. } => "Configure",
        Command::ConfigureIf(_) => "ConfigureIf",
        Command::StoreResponse(_) => "StoreResponse",
        Command::LockKey { .. } => "LockKey",
        Command::Bind { .. } => "Bind",
        Command::Unbind { .. } => "Unbind",
        Command::CreateCall { .. } => "CreateCall",
        Command::MoveCall { .. } => "MoveCall",
        Command::Drain { .. } => "Drain",
        Command::ServeSip { .. } => "ServePhones",
        Command::ReportAuthFailures { .. } => "Refused",
        Command::OfferCalls { .. } => "OfferCalls",
        Command::RingGroup(..) => "RingGroup",
        Command::LiftBan { .. } => "LiftBan",
        Command::Time(_) => "Time",
        Command::Emergency(_) => "Emergency",
        Command::Alerts(_) => "Alerts",
        Command::RegisterAddress(_) => "RegisterAddress",
        Command::Trash(_) => "Trash",
        Command::Import(_) => "Import",
        Command::Move(_) => "Move",
        Command::Survival(_) => "Survival",
        Command::Queue(..) => "Queue",
        Command::SetTrunkRegistration { .. } => "SetTrunkRegistration",
        Command::JoinInteraction { .. } => "JoinInteraction",
        Command::Privacy(_) => "Privacy",
        Command::Checkpoint { .. } => "Checkpoint",
        Command::EndCall { .. } => "EndCall",
        Command::RefuseCall { .. } => "RefuseCall",
        Command::Moderate { .. } => "Moderate",
        Command::SetRecording { .. } => "SetRecording",
        Command::Audit { .. } => "Audit",
        Command::Renew { .. } => "Renew",
        Command::ExpireLease { .. } => "ExpireLease",
        Command::EndLease { .. } => "EndLease",
        Command::Salvage { .. } => "Salvage",
        Command::UseClusterKey { .. } => "UseClusterKey",
        Command::PostEntry { .. } => "Enter",
        Command::LiftBlock { .. } => "LiftBlock",
        Command::Rerate { .. } => "Rerate",
        Command::SetAgentStatus { .. } => "Attend",
        Command::OpenPeriods { .. } => "OpenPeriods",
        Command::Invoice { .. } => "Invoice",
        Command::AdvanceFeed { .. } => "FeedRead",
        Command::Advance(_) => "Advance",
        Command::Commerce(_) => "Commerce",
        Command::Integration(_) => "Integration",
    }
}
