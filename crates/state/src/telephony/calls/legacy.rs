//! The rules of earlier state machine versions for calls.

use crate::bounds::{ATTEMPTS_MAX, GROUP_ATTEMPTS_MAX, GROUP_LEGS_MAX, LEGS_MAX};

crate::before_version! { 2:
    /// An inbound call that is forwarded to the PSTN has only its outbound CDRs.
    pub(super) fn omits_inbound_cdr;
    /// After a planned move, the successor sends the answer again.
    pub(super) fn resends_answer;
    /// A call does not note when its owner was lost.
    pub(super) fn omits_loss_time;
    /// An extension may place any number of calls.
    pub(super) fn predates_extension_limit;
}

crate::before_version! { 3:
    /// A CDR does not list the carriers that were tried.
    pub(super) fn omits_tried_carriers;
    /// There is no `Command::JoinInteraction`.
    pub fn predates_join_interaction;
}

crate::before_version! { 4:
    /// Events name the parties of the call's record, and not the connected ones.
    pub(super) fn predates_event_parties;
    /// Legs have no `LegControl`.
    pub fn predates_call_control;
}

crate::before_version! { 5:
    /// Linked calls do not count as one: each takes its own slot, leg and PBX channel.
    pub(crate) fn counts_links_as_calls;
    /// The events of a scheduled call name its first party as both caller and callee.
    pub(super) fn repeats_first_party;
    /// A lost node's call counts as up until the node counts as lost.
    pub(super) fn bills_until_loss;
    /// An extension's last caller is not stored.
    pub(super) fn predates_last_callers;
    /// Copies of one INVITE begin a call at each node that gets one.
    pub(super) fn admits_merged_requests;
    /// The audit record of a supervisor's step does not name the tenant.
    pub(super) fn audits_without_tenant;
    /// A supervisor who leaves a `supervise` step takes the call over.
    pub(super) fn always_takes_over;
    /// A monitor session names the step's ID, and not the party of the monitored leg.
    pub(super) fn names_agent_by_step;
    /// A supervisor's call does not note that it has taken over an inbound call.
    pub(super) fn forgets_monitored_direction;
    /// A tick does not release the scheduled calls that wait after a restore.
    pub(super) fn holds_restored_calls;
    /// Calls have no timeline, and CDRs no summary.
    pub(super) fn predates_timeline;
    /// An internal call counts for its caller even after the caller has transferred it.
    pub(super) fn ignores_callers_departure;
    /// A mobile's answer is the call's answer, even before its user confirms.
    pub(super) fn counts_unconfirmed_answer;
    /// A node may not know the order for an attended transfer.
    pub fn predates_attended_orders;
    /// There is no `Cause::CallerBlocked`.
    pub fn predates_caller_blocked;
    /// A CDR has no account code.
    pub fn predates_account_codes;
    /// A CDR cannot name an RTP source that was refused.
    pub fn predates_refused_sources;
}

crate::before_version! { 6:
    /// The code that blocks a caller takes the last one for whom the extension has rung.
    pub(super) fn blocks_last_ringer;
    /// The CDRs of an inbound call take the interaction of an older call that a transfer joins it to.
    pub(super) fn merges_inbound_calls;
    /// A call that reports more paid time than its payers can afford ends at the time of the log entry.
    pub(super) fn drops_unpaid_end;
    /// A new extension has all earlier calls of its number.
    pub(super) fn predates_tenures;
}

/// The most legs and attempts of one call in this state machine version.
pub(crate) fn call_limits(apply_version: u16) -> (usize, u32) {
    if apply_version >= 5 { (GROUP_LEGS_MAX, GROUP_ATTEMPTS_MAX) } else { (LEGS_MAX, ATTEMPTS_MAX) }
}

crate::before_version! { 7:
    /// A call has no `Provenance`.
    pub fn predates_provenance;
    /// A scheduled call to a paging group calls nobody, and no page has a `Page`.
    pub(crate) fn predates_scheduled_pages;
}
