//! The rules of earlier state machine versions for queues.

crate::before_version! { 3:
    /// A caller that an agent has answered cannot wait in a queue again.
    pub(super) fn serves_callers_once;
}

crate::before_version! { 5:
    /// Callers wait in the order of their arrival.
    pub(super) fn ignores_priority;
    /// There is no `Command::OfferCalls`.
    pub(super) fn predates_offer_calls;
    /// A caller joins a queue without the offers that its step has counted.
    pub(super) fn resets_offer_count;
    /// An answer counts at once, even if the agent then drops the call.
    pub(super) fn counts_dropped_calls;
    /// An agent who is rung again after a transfer still serves the caller.
    pub(super) fn counts_ringing_as_present;
    /// A new offer to all does not wait for the agents who ring for a withdrawn one.
    pub(super) fn ignores_withdrawn_offers;
    /// An agent who rejects an offer that goes on ringing for others has no miss.
    pub(super) fn ignores_rejections;
    /// An agent is offered a caller on the agent's blocklist.
    pub(super) fn ignores_blocklists;
    /// An agent's available time follows neither queue membership nor the hours that are kept.
    pub(super) fn counts_time_without_bounds;
}

crate::before_version! { 6:
    /// There is no queue log, and no login to a single queue.
    pub(crate) fn predates_log;
    /// An offer to all does not wait for a transferor who had placed the call.
    pub(super) fn overlooks_transferors;
    /// The `queue` step has no outcome `unstaffed`.
    pub(crate) fn predates_unstaffed;
    /// An agent whose forward's target talks on in a linked call has left the caller.
    pub(super) fn overlooks_linked_agents;
    /// A consultation that waits in a queue has abandoned it when its transfer is made.
    pub(super) fn counts_consultations;
    /// A caller's wait before a callback does not count.
    pub(crate) fn forgets_wait_before_callback;
}

crate::before_version! { 7:
    /// The calls of `QueueAction::Archive` are not in the hourly statistics.
    pub(super) fn skips_archived_calls;
    /// An agent's time is available unless the agent has paused or logged out, also during DND or without a phone.
    pub(super) fn counts_only_absences;
    /// Agents who have missed a caller are rung again before others are rung once.
    pub(super) fn rings_absent_agents_first;
    /// The agent for whom a customer is called back may get a later caller meanwhile.
    pub(super) fn reserves_no_agent;
    /// An agent who has only a mobile is offered the call from that mobile.
    pub(super) fn rings_calling_mobiles;
    /// A queue's record keeps the caller who has joined, also after an attended transfer.
    pub(super) fn keeps_first_caller;
    /// An agent who has talked through a link is idle between the ends of the two calls.
    pub(super) fn frees_linked_agents_early;
}
