//! The type, labels and help text of every Prometheus metric. `/metrics` and docs/reference/metrics.md take them from
//! here, and `tests/e2e/upgrade/surface.rs` fails if the code has a metric or label that is missing.

use metrics::{describe_counter, describe_gauge, describe_histogram};

#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    Counter,
    Gauge,
    Histogram,
}

pub(crate) struct Metric {
    pub(crate) name: &'static str,
    pub(crate) kind: Kind,
    #[cfg_attr(not(test), expect(dead_code, reason = "only the reference lists the labels"))]
    pub(crate) labels: &'static [&'static str],
    pub(crate) help: &'static str,
}

impl Metric {
    const fn by(self, labels: &'static [&'static str]) -> Metric {
        Metric { labels, ..self }
    }
}

const fn counter(name: &'static str, help: &'static str) -> Metric {
    Metric { name, kind: Kind::Counter, labels: &[], help }
}

const fn gauge(name: &'static str, help: &'static str) -> Metric {
    Metric { name, kind: Kind::Gauge, labels: &[], help }
}

const fn histogram(name: &'static str, help: &'static str) -> Metric {
    Metric { name, kind: Kind::Histogram, labels: &[], help }
}

/// Gives the installed recorder the help texts.
pub(crate) fn describe() {
    for metric in GROUPS.iter().flat_map(|(_, metrics)| *metrics) {
        match metric.kind {
            Kind::Counter => describe_counter!(metric.name, metric.help),
            Kind::Gauge => describe_gauge!(metric.name, metric.help),
            Kind::Histogram => describe_histogram!(metric.name, metric.help),
        }
    }
}

/// The metrics by subject.
pub(crate) const GROUPS: &[(&str, &[Metric])] = &[
    ("Calls", CALLS),
    ("Calls by tenant and trunk", TRAFFIC),
    ("Failover", FAILOVER),
    ("Registration and authentication", REGISTRATION),
    ("SIP", SIP),
    ("RTP", RTP),
    ("Trunks and billing", TRUNKS),
    ("Orders and payments", COMMERCE),
    ("Raft", RAFT),
    ("Storage", STORAGE),
    ("Nodes and leases", NODES),
    ("HTTP API", API),
    ("Actors and jobs", ACTORS),
];

const CALLS: &[Metric] = &[
    gauge("tandem_calls_active", "Calls that this node is handling."),
    counter(
        "tandem_call_control_total",
        "Actions of call control that this node's API passed on. `action` is `originate`, `hold`, `transfer` and so \
         on. `outcome` is `accepted`, or `refused` if the call did not take the action.",
    )
    .by(&["action", "outcome"]),
    gauge("tandem_streams", "Audio streams that this node has connected to voice agents and listeners."),
    counter("tandem_streams_total", "Audio streams that ended on this node. `result` is `ok` or `failed`.")
        .by(&["result"]),
    gauge("tandem_siprec_sessions", "SIPREC sessions that this node has with tenants' recorders."),
    counter(
        "tandem_siprec_sessions_total",
        "SIPREC sessions that this node has `established`, and attempts and sessions that have `failed`.",
    )
    .by(&["result"]),
    gauge("tandem_node_calls", "Calls that this node owns according to the replicated state."),
    gauge(
        "tandem_state_calls",
        "Active calls in the whole cluster. Every node reports the same calls, so do not sum this across \
         nodes.",
    ),
    gauge(
        "tandem_phone_tests_failed",
        "Combinations of tenant, phone model and firmware whose last phone test has failed a check. Every node reports \
         the same.",
    ),
    counter("tandem_queue_events_total", "Events of queues, such as `queue.joined` and `queue.abandoned`. One node counts each.").by(&["event"]),
    counter(
        "tandem_calls_total",
        "Calls that ended or were refused, by hangup cause, such as `normal_clearing`, `busy` or `limit_reached`. \
         One node counts each call, normally its last owner.",
    )
    .by(&["result"]),
    counter(
        "tandem_faxes_total",
        "Fax transmissions that ended, sent or received. `result` is `ok` or `failed`.",
    )
    .by(&["result"]),
    histogram(
        "tandem_flow_http_seconds",
        "Duration in seconds of a call flow's HTTP request (webhook), including requests that failed.",
    ),
    counter(
        "tandem_sms_submissions_total",
        "SMS parts (SMPP) and messages (HTTP) handed to a gateway: `accepted`, `throttled`, `unavailable`, `refused` or \
         `unknown`.",
    )
    .by(&["result"]),
    counter(
        "tandem_sms_deliveries_total",
        "Inbound SMS and delivery receipts from gateways: `committed`, `refused`, `deferred` or `unauthentic`.",
    )
    .by(&["result"]),
    gauge("tandem_sms_queued", "Outbound SMS that no gateway has accepted yet. Only the leader counts them."),
    counter(
        "tandem_integration_exchanges_total",
        "Exchanges with other systems, by the kind of resource that configures them, and `ok` or `error`.",
    )
    .by(&["kind", "result"]),
    counter(
        "tandem_push_notifications_total",
        "Push notifications for calls, by the kind of push service, and `accepted`, `dead_token` or `failed`.",
    )
    .by(&["kind", "result"]),
    counter("tandem_flow_http_failed_total", "HTTP requests (webhooks) of call flows that failed."),
    counter(
        "tandem_recordings_lost_seconds_total",
        "Seconds of recorded audio that this node could not write because its disk was full, too slow or \
         failing.",
    ),
];

const TRAFFIC: &[Metric] = &[
    counter(
        "tandem_tenant_calls_total",
        "Calls that ended or were refused. `outcome` is `answered`, `busy`, `no_answer`, `cancelled`, `rejected` or \
         `failed`. One node counts each call. Beyond the 500 oldest tenants, `tenant` is `other`.",
    )
    .by(&["tenant", "outcome"]),
    gauge("tandem_tenant_calls_active", "Calls that this node owns.").by(&["tenant"]),
    counter("tandem_tenant_answered_seconds_total", "Seconds from answer to hangup, added when a call ends.")
        .by(&["tenant"]),
    counter(
        "tandem_tenant_mos_hundredths_total",
        "The sum of the MOS times 100 of answered calls, each for its worse direction.",
    )
    .by(&["tenant"]),
    counter("tandem_tenant_mos_calls_total", "The calls in `tandem_tenant_mos_hundredths_total`.").by(&["tenant"]),
    counter(
        "tandem_trunk_calls_total",
        "Calls that ended, `inbound` or `outbound`, with the same outcomes. An outbound call counts at each trunk that \
         was tried. Beyond the first 100 trunks by name, `trunk` is `other`.",
    )
    .by(&["trunk", "direction", "outcome"]),
    gauge("tandem_trunk_channels_active", "Channels that the calls of this node occupy, in both directions.")
        .by(&["trunk"]),
    counter("tandem_trunk_answered_seconds_total", "Seconds from answer to hangup, added when a call ends.")
        .by(&["trunk", "direction"]),
    counter(
        "tandem_trunk_mos_hundredths_total",
        "The sum of the MOS times 100 of answered calls, each for the audio that came from the carrier.",
    )
    .by(&["trunk"]),
    counter("tandem_trunk_mos_calls_total", "The calls in `tandem_trunk_mos_hundredths_total`.").by(&["trunk"]),
    counter("tandem_takeover_refused_total", "Calls that ended because the carrier refused their takeover.")
        .by(&["trunk"]),
    counter("tandem_trunk_tests_total", "Trunk tests that this node has conducted, with the result `pass` or `fail`.")
        .by(&["trunk", "result"]),
];

const FAILOVER: &[Metric] = &[
    counter(
        "tandem_calls_taken_over_total",
        "Calls that this node took over from a failed or draining node.",
    ),
    counter(
        "tandem_calls_not_taken_over_total",
        "Calls that were assigned to this node for takeover, but that it had to end, for example for lack \
         of RTP ports.",
    ),
    counter(
        "tandem_calls_handed_over_total",
        "Calls that this node handed over to another node in a planned move, such as a drain.",
    ),
    counter(
        "tandem_calls_lost_total",
        "Calls that this node dropped because the cluster ended or reassigned them without it, for example \
         after its lease expired.",
    ),
    histogram(
        "tandem_takeover_seconds",
        "Seconds from the takeover of a call until the re-INVITEs on all its legs completed.",
    ),
    histogram(
        "tandem_takeover_audio_seconds",
        "Seconds from the takeover of a call until this node had received RTP from every party. A call on \
         hold, or with a party that sends no RTP, is not measured.",
    ),
    counter(
        "tandem_takeover_reoffers_total",
        "Parties that sent no RTP for 2.5 s after a takeover, and got a re-INVITE with a new port. A party \
         counts up to three times.",
    ),
    counter(
        "tandem_takeover_silent_total",
        "Calls with a party that had sent no RTP 10 s after the takeover, or when the call ended after 3 s \
         or more. Calls on hold do not count, nor does a party whose RTCP shows that it is muted.",
    ),
    counter(
        "tandem_takeover_untold_total",
        "Calls with a leg whose re-INVITE had still not completed about a minute after the takeover.",
    ),
];

const REGISTRATION: &[Metric] = &[
    gauge(
        "tandem_registrations_active",
        "Registrations that this node is handling: those whose connection or UDP flow it holds.",
    ),
    gauge(
        "tandem_node_registrations",
        "Registrations whose connection or UDP flow this node holds according to the replicated state.",
    ),
    gauge(
        "tandem_state_registrations",
        "Registrations in the whole cluster. Every node reports the same ones, so do not sum this across \
         nodes.",
    ),
    counter(
        "tandem_register_admitted_total",
        "REGISTER requests that overload control admitted for a Raft commit. Refreshes that need no commit \
         are not counted.",
    ),
    counter(
        "tandem_register_deferred_total",
        "REGISTER requests that overload control rejected with 503 and `Retry-After`.",
    ),
    gauge("tandem_register_in_flight", "Admitted REGISTER requests whose Raft commit is in progress."),
    gauge("tandem_register_queue", "Admitted REGISTER requests that wait to start their Raft commit."),
    gauge(
        "tandem_register_rate",
        "Registration commits per second, as last measured under saturation. Overload control computes \
         `Retry-After` from this rate.",
    ),
    counter(
        "tandem_qualify_asked_total",
        "OPTIONS pings (qualify, NAT keepalive) sent to registered phones.",
    ),
    counter("tandem_qualify_unanswered_total", "OPTIONS pings that a registered phone did not answer."),
    counter(
        "tandem_qualify_skipped_total",
        "OPTIONS pings that were due but not sent, for example because the node had no lease or was in a \
         registration storm.",
    ),
    gauge("tandem_qualify_open", "OPTIONS pings that await a response."),
    counter(
        "tandem_auth_failures_total",
        "SIP requests that failed digest authentication. `reason` is `unknown_domain`, `wrong_credentials` \
         (wrong password or unknown extension) or `wrong_uri`.",
    )
    .by(&["reason"]),
    counter(
        "tandem_auth_stale_total",
        "SIP requests that were challenged again with `stale=true` because their nonce was no longer valid.",
    ),
    counter("tandem_calls_screened_total", "Calls whose caller ID has matched a screening rule.")
        .by(&["rule", "action"]),
    counter("tandem_trunk_lookups_total", "Questions to a trunk's redirect server: `answered`, `blocked`, `failed` or `silent`.")
        .by(&["trunk", "result"]),
    counter("tandem_phones_denied_total", "REGISTER and INVITE requests that a rule of the deny list refused.")
        .by(&["rule", "method"]),
    counter(
        "tandem_quality_reports_total",
        "Quality reports that phones published: `accepted`, `ignored` (interval, alert or empty), `invalid`, or \
         `limited` by the rate limit.",
    )
    .by(&["result"]),
    counter(
        "tandem_auth_dropped_total",
        "SIP requests dropped without a response because their source is throttled or banned after failed \
         logins.",
    ),
    gauge("tandem_turn_up", "1 if the TURN server at `url` passed this node's last probe, or else 0.").by(&["url"]),
    counter(
        "tandem_line_test_sessions_total",
        "Requests for a session of a line test. `result` is `opened`, `link_busy` or `node_busy`.",
    )
    .by(&["result"]),
    counter("tandem_provision_fetched_total", "Provisioning files served to phones, by the phone's vendor.")
        .by(&["vendor"]),
    counter(
        "tandem_provision_refused_total",
        "Provisioning requests that were rejected. `reason` is `unknown_phone`, `wrong_secret`, `link_used`, \
         `no_extension`, `no_tls` or `banned`.",
    )
    .by(&["reason"]),
];

const SIP: &[Metric] = &[
    counter("tandem_hep_packets_total", "SIP messages and RTCP reports sent to a HEP collector.").by(&["collector"]),
    counter(
        "tandem_hep_dropped_total",
        "Packets that were not sent to a HEP collector. `reason` is `queue_full`, `send_failed` or `too_large`.",
    )
    .by(&["collector", "reason"]),
    counter(
        "tandem_sip_requests_total",
        "SIP requests received, including retransmissions. `transport` is `udp`, `tcp`, `tls`, `ws` or \
         `wss`; an unknown `method` is `other`.",
    )
    .by(&["method", "transport"]),
    counter(
        "tandem_sip_requests_sent_total",
        "SIP requests sent, by method, without the transaction layer's retransmissions.",
    )
    .by(&["method"]),
    counter(
        "tandem_sip_responses_total",
        "SIP responses sent, by status code, without the transaction layer's retransmissions. Received \
         responses are not counted.",
    )
    .by(&["code"]),
    counter(
        "tandem_sip_stray_responses_total",
        "SIP responses received that matched no transaction and no OPTIONS ping.",
    ),
    counter(
        "tandem_sip_passed_on_total",
        "Received SIP messages that belong to another node's call, and are forwarded to that node.",
    ),
    counter("tandem_sip_moved_requests_total", "Out-of-dialog SIP requests forwarded to a moved tenant's new cluster."),
    gauge("tandem_sip_connections", "Open SIP connections (TCP, TLS and WebSocket)."),
    counter(
        "tandem_sip_connections_refused_total",
        "SIP connections refused because a connection limit was reached.",
    ),
    counter("tandem_sip_malformed_total", "Received SIP messages that could not be parsed."),
    counter(
        "tandem_sip_malformed_unanswered_total",
        "Malformed SIP requests that got no error response because the rate limit for such responses was \
         reached.",
    ),
    counter(
        "tandem_sip_unframed_total",
        "Received SIP datagrams and streams that were too long or could not be split into messages.",
    ),
    counter(
        "tandem_sip_partial_total",
        "SIP connections closed because the peer did not complete a message in time.",
    ),
    counter(
        "tandem_sip_too_short_total",
        "Stateless UDP responses that were suppressed because they were more than three times the size of \
         the request. This prevents traffic amplification.",
    ),
    counter(
        "tandem_sip_dropped_total",
        "Received SIP datagrams that the transport layer dropped because its queue was full.",
    ),
    counter(
        "tandem_emergency_calls_total",
        "Emergency calls at this node. `state` is `dialled` when a call goes to a carrier, and `failed` when it is \
         refused or does not get through.",
    )
    .by(&["state"]),
    counter(
        "tandem_emergency_calls_passed_on_total",
        "Emergency INVITEs that another node has taken, because this one had no way out for them.",
    ),
    counter(
        "tandem_calls_shed_total",
        "New calls that overload control refused with 503, before authentication and without a CDR.",
    ),
    counter(
        "tandem_fallback_calls_total",
        "Inbound calls of tenants with a fallback trunk: `from_old_system`, or to an `unmoved_number`, which is \
         relayed there.",
    )
    .by(&["kind"]),
    counter(
        "tandem_sip_overload_total",
        "SIP messages dropped under overload: received messages that found the transaction layer's queue \
         full, and outgoing requests for which no transaction could be created.",
    ),
    counter(
        "tandem_sip_congested_total",
        "Outgoing SIP messages that were not sent because the connection or socket was congested.",
    ),
    counter(
        "tandem_sip_byes_dropped_total",
        "BYEs that waited for a phone to reconnect, and were dropped because 1,000 newer ones were waiting.",
    ),
    counter(
        "tandem_sip_reconnected_total",
        "Requests within a dialog that went over another TCP or TLS connection, because the dialog's had closed.",
    ),
    counter(
        "tandem_sip_send_failures_total",
        "Outgoing SIP messages that the transport layer could not send, for any reason except fencing.",
    ),
    counter(
        "tandem_sip_fenced_total",
        "Outgoing SIP messages that were suppressed because the lease under which they were created had \
         ended (fencing).",
    ),
    counter("tandem_sip_no_lease_total", "SIP requests rejected with 503 because this node had no lease."),
    counter(
        "tandem_sip_no_quorum_total",
        "SIP requests, such as new INVITEs, rejected with 503 because this node had no quorum. Emergency \
         calls are exempt.",
    ),
];

const RTP: &[Metric] = &[
    gauge(
        "tandem_audio_alarm",
        "1 while `cause` endangers the audio of this node's calls, otherwise 0. `cause` is `late_timers` or \
         `cpu_steal`.",
    )
    .by(&["cause"]),
    counter("tandem_rtp_rounds_total", "Periods of 20 ms in which a media worker had calls, summed over the workers."),
    counter(
        "tandem_rtp_late_rounds_total",
        "The periods in `tandem_rtp_rounds_total` that passed while a worker's timer was overdue.",
    ),
    counter("tandem_rtp_batch_pauses_total", "Short pauses in which a busy media worker let packets accumulate."),
    gauge(
        "tandem_cpu_steal_ratio",
        "The share of this machine's CPU time that its hypervisor withheld in the last 2 s, from 0 to 1.",
    ),
    gauge("tandem_g729_streams", "Audio streams that `tandem-g729` encodes."),
    counter("tandem_g729_frames_dropped_total", "Frames of 20 ms that `tandem-g729` did not encode, because it was behind or had failed."),
    gauge("tandem_rtp_sessions", "Open media sessions on this node."),
    gauge("tandem_rtp_kernel_streams", "RTP streams that the kernel forwards on this node. A call has one in each direction."),
    counter(
        "tandem_rtp_kernel_packets_total",
        "RTP packets that the kernel has forwarded. `tandem_rtp_packets_total` includes them.",
    ),
    counter(
        "tandem_media_faults_total",
        "Media faults that the CDRs of this node's calls name. `fault` is the code, such as `no_rtp` or `sip_alg`.",
    )
    .by(&["fault"]),
    gauge(
        "tandem_rtp_port_pairs_free",
        "RTP/RTCP port pairs that are not in use, including those that are cooling down after a call.",
    ),
    counter(
        "tandem_rtp_ports_exhausted_total",
        "New calls for which no media session could be opened, usually because no RTP port pair was free.",
    ),
    counter(
        "tandem_node_share_refusals_total",
        "Calls and further RTP ports that a tenant was refused, because it holds much of a nearly full node. `pool` is \
         `calls` or `rtp_ports`.",
    )
    .by(&["pool"]),
    counter(
        "tandem_rtp_packets_total",
        "Packets on the media ports, including RTCP. `dir` is `in` or `out`.",
    )
    .by(&["dir"]),
    counter("tandem_rtp_octets_total", "Bytes of UDP payload on the media ports. `dir` is `in` or `out`.")
        .by(&["dir"]),
    counter(
        "tandem_rtp_dropped_total",
        "Received media packets that were not relayed: for example stray, duplicate, on hold, of an unknown \
         payload type, or failing SRTP authentication.",
    ),
];

const TRUNKS: &[Metric] = &[
    gauge(
        "tandem_trunk_registered",
        "1 if this node's last attempt to register the trunk with its carrier succeeded, otherwise 0.",
    )
    .by(&["trunk"]),
    gauge(
        "tandem_books_wrong",
        "Accounts whose balance, ledger and CDRs did not match in this node's last reconciliation. Any \
         value above 0 is a fault.",
    ),
    gauge("tandem_cdr_feed_backlog", "The CDRs that a feed has yet to deliver to its server.").by(&["feed"]),
    counter(
        "tandem_cdr_feed_failed_total",
        "Failed attempts to deliver CDRs to a feed's server, by feed name. Tandem retries the delivery.",
    )
    .by(&["feed"]),
];

const COMMERCE: &[Metric] = &[
    gauge("tandem_orders_waiting", "Orders that wait for a number supplier."),
    gauge("tandem_port_orders_waiting", "Port orders that are in progress at a supplier with an API."),
    gauge("tandem_invoices_being_debited", "Unpaid invoices whose direct debit is announced or pending."),
    gauge("tandem_payments_waiting", "Payments and refunds that wait for a payment gateway."),
    gauge(
        "tandem_tasks_failing",
        "Tasks at suppliers, gateways or redirect services, and e-mails about them, whose last run failed.",
    ),
    counter(
        "tandem_signups_total",
        "Sign-up requests and confirmations. `result` is `requested` (an e-mail was sent), `created`, `refused`, \
         `limited` or `failed`.",
    )
    .by(&["result"]),
    gauge("tandem_invoices_overdue", "Unpaid invoices that are past their due date."),
    gauge("tandem_tenants_restricted", "Tenants that are restricted, suspended or terminated."),
    counter("tandem_tenant_exports_total", "Tenant archives that this node has written."),
    counter("tandem_tenant_import_steps_total", "Parts of tenant archives that this node has committed."),
    gauge("tandem_tenants_staged", "Tenants that wait for their activation, or are rolled back."),
    gauge("tandem_trash_entries", "Deleted tenants and resources that can be restored."),
    gauge("tandem_trash_bytes", "The size of the trash. Beyond 512 MiB, its oldest entries are purged early."),
];

const RAFT: &[Metric] = &[
    gauge("tandem_raft_leader", "1 if this node is the Raft leader, otherwise 0."),
    gauge("tandem_raft_term", "The current Raft term on this node."),
    gauge("tandem_raft_voters", "Voting members in the Raft configuration."),
    gauge("tandem_raft_learners", "Members without a vote: non-voting nodes, and nodes that are joining."),
    gauge("tandem_raft_last_log", "The index of the last entry in this node's Raft log."),
    gauge("tandem_raft_applied", "The index of the last Raft log entry that this node has applied."),
    gauge(
        "tandem_state_position",
        "The Raft log position of the replicated state that this node's API serves.",
    ),
    counter(
        "tandem_raft_applied_total",
        "Proposals that this node has applied. One Raft log entry can hold many proposals.",
    ),
    histogram("tandem_raft_apply_seconds", "Seconds to apply one Raft log entry to the state machine."),
    histogram(
        "tandem_raft_entry_proposals",
        "Proposals in each Raft log entry that this node appended as the leader.",
    ),
    counter(
        "tandem_raft_early_elections_total",
        "Elections that this node started before the election timeout, because a quorum reported the leader \
         gone.",
    ),
    counter(
        "tandem_leader_handovers_total",
        "Attempts by this node to transfer leadership because it should not lead. `why` is `disk` (slow, full \
         or failing), `clock` (too far from the quorum's median), `calls` (it cannot carry calls), `history` (it is still \
         fetching that) or `witness`.",
    )
    .by(&["why"]),
    histogram(
        "tandem_commit_seconds",
        "Seconds from a proposal on this node until it was committed and applied here. Proposals that time \
         out are not measured.",
    ),
    gauge(
        "tandem_proposals_pending",
        "This node's proposals that await their commit.",
    ),
    counter(
        "tandem_proposals_refused_total",
        "Proposals that this node refused because too many were pending.",
    ),
    counter(
        "tandem_proposals_resent_total",
        "Batches of proposals that were sent again because the presumed leader did not accept them.",
    ),
    counter(
        "tandem_proposals_unknown_total",
        "Proposals that ended without an outcome, so that they may or may not have been applied. One \
         timeout can be counted twice.",
    ),
    counter(
        "tandem_feed_missed_total",
        "Notifications of applied Raft log entries that an internal subscriber, such as an event stream, \
         missed because it was too slow.",
    ),
];

const STORAGE: &[Metric] = &[
    gauge("tandem_disk_free_bytes", "Free space on the disk of this node's data directory."),
    gauge(
        "tandem_disk_full_in_seconds",
        "The time until that disk has only its reserve of 2 GB, at the growth of the last four weeks. `+Inf` without a forecast.",
    ),
    gauge(
        "tandem_storage_trouble",
        "1 while this node's disk is in the state `kind`, otherwise 0. `kind` is `slow`, `full` or \
         `failing`.",
    )
    .by(&["kind"]),
    counter(
        "tandem_storage_errors_total",
        "Failed disk writes, including retries. `kind` is `full` or `failing`.",
    )
    .by(&["kind"]),
    histogram(
        "tandem_raft_log_sync_seconds",
        "Seconds to write a batch to the Raft log and flush it to disk.",
    ),
    histogram("tandem_raft_log_merged", "Raft log writes that shared one disk flush."),
    counter(
        "tandem_log_lines_dropped_total",
        "Log lines that this node dropped, because the reader of its standard error was too slow.",
    ),
    counter(
        "tandem_node_step_backs_total",
        "Times that this node has left its calls to the others, because its public link or addresses had failed.",
    ),
    counter(
        "tandem_state_comparisons_total",
        "Comparisons of this node's state hash with those of its peers. `result` is `equal` or `different`.",
    )
    .by(&["result"]),
    histogram("tandem_state_hash_seconds", "The time that this node took to hash its state."),
    counter("tandem_raft_snapshots_built_total", "Raft snapshots that this node has written."),
    counter(
        "tandem_raft_snapshots_installed_total",
        "Raft snapshots that this node has received from the leader and installed.",
    ),
    histogram("tandem_raft_snapshot_seconds", "Seconds to write a Raft snapshot to disk."),
    gauge("tandem_raft_snapshot_bytes", "The size in bytes of the last Raft snapshot that this node wrote."),
    counter("tandem_chat_api_messages_total", "Chat messages that this node accepted from the console or the API."),
    counter(
        "tandem_chat_phone_deliveries_total",
        "Phones' final responses to the SIP MESSAGE requests of this node. `result` is `accepted`, `unsupported` or \
         `failed`.",
    )
    .by(&["result"]),
    counter(
        "tandem_archive_records_total",
        "Records (CDRs, events, audit records, ledger entries and chat messages) appended to this node's archive.",
    ),
    counter(
        "tandem_archive_bytes_total",
        "Bytes appended to a stream of this node's archive. The change history is in the stream `audit`.",
    )
    .by(&["stream"]),
    gauge(
        "tandem_archive_index_percent",
        "Progress in percent of rebuilding the archive's index; 100 when no rebuild is running.",
    ),
    gauge("tandem_history_missing_records", "Archive records that this node has yet to fetch from its peers."),
    gauge("tandem_archive_moved_bytes", "The size of this node's archive segments in object stores."),
    gauge("tandem_archive_periods", "The closed periods of a stream of this node's archive.").by(&["stream"]),
    gauge(
        "tandem_cdr_catalog_lag",
        "CDRs that this node has yet to add to its search terms and traffic rollups.",
    ),
    counter("tandem_backup_uploaded_bytes_total", "Bytes that this node has uploaded for scheduled backups."),
    counter("tandem_backup_verified_bytes_total", "Bytes of older backups' pieces that this node has read back."),
    gauge("tandem_move_backlog", "CDRs, messages and notifications that wait for a moved tenant's new cluster."),
    gauge("tandem_erasure_open_seconds", "The age of the oldest erasure that some node has not completed, or 0."),
    counter("tandem_archive_expired_total", "CDRs, events and audit records that this node has expired as leader."),
    counter(
        "tandem_archive_index_lost_total",
        "Times that the index of the open or a closed period failed, and was discarded to be rebuilt.",
    ),
    gauge(
        "tandem_files",
        "Replicated files on this node, such as prompts, voicemail, call recordings and rate decks.",
    ),
    gauge(
        "tandem_bundles",
        "Bundles of older recordings, voicemail, faxes and invoices. Each has up to 500, and one row in the state.",
    ),
    gauge("tandem_restored_copy_held", "1 while this restored cluster holds back, in a drill or beside its original."),
    gauge("tandem_damaged_files", "Files and archive segments that this node has found damaged, and not repaired yet."),
    counter(
        "tandem_damage_found_total",
        "Files and archive segments that this node has found damaged or lost. `kind` is `file` or `archive`.",
    )
    .by(&["kind"]),
    counter("tandem_damage_repaired_total", "Damaged files and archive segments that this node has repaired.")
        .by(&["kind"]),
    gauge("tandem_scrub_running", "1 while this node's weekly scrub has a pass in progress, and otherwise 0."),
    gauge("tandem_scrub_age_seconds", "Seconds since the scrub last completed a pass. Absent until the first one ends."),
    counter("tandem_scrub_bytes_total", "Bytes of files and archive records that the scrub has verified."),
    counter(
        "tandem_files_single_copy_total",
        "Files that were confirmed with one copy, because a witness kept the quorum and no second full node was in \
         service and had disk space. The other full nodes fetch them when they can.",
    ),
    gauge("tandem_object_store_files", "Recordings, voicemail messages and faxes in an object store.").by(&["store"]),
    gauge("tandem_object_store_bytes", "The total size of the files in an object store.").by(&["store"]),
    counter(
        "tandem_object_store_downloads_total",
        "Moved files that this node read from their bucket; `result` is `ok` or `error`.",
    )
    .by(&["result"]),
    gauge(
        "tandem_backup_age_seconds",
        "The age of the last scheduled backup in an object store or, before the first one, of the schedule. 0 without \
         a schedule.",
    )
    .by(&["store"]),
    gauge("tandem_backup_max_age_seconds", "The age beyond which that backup is too old. 0 without a schedule.")
        .by(&["store"]),
];

const NODES: &[Metric] = &[
    gauge("tandem_ready", "1 while this node has a quorum and accepts new calls, otherwise 0."),
    gauge("tandem_quorum", "1 while this node is in contact with a quorum, otherwise 0."),
    gauge("tandem_witness", "1 on a witness, which never accepts calls, otherwise 0."),
    gauge("tandem_voters_down", "The voters among `tandem_members_down`."),
    gauge(
        "tandem_members_down",
        "Cluster members that have no lease. In a cluster that does not use leases yet, members that do not \
         respond to this node.",
    ),
    gauge(
        "tandem_lease_remaining_seconds",
        "Seconds until this node's lease expires unless it is renewed; 0 without a lease.",
    ),
    gauge("tandem_survival_mode", "1 while this node connects calls without a quorum, and otherwise 0."),
    gauge("tandem_survival_calls", "This node's calls that began without a quorum, and are in no log."),
    gauge("tandem_survival_waiting_cdrs", "CDRs in this node's survival journal that are not booked yet."),
    counter("tandem_lease_renewals_total", "Successful renewals of this node's lease."),
    counter(
        "tandem_lease_renewals_missed_total",
        "Renewals of this node's lease that were still not applied when the next one was due.",
    ),
    gauge("tandem_node_epoch", "This node's lease epoch, which increases each time that its lease ends."),
    counter("tandem_fast_detections_total", "Times that this node and a second observer have found a node silent."),
    counter(
        "tandem_death_notices_total",
        "Exit notices that this node received from another node's watchdog, reporting that the node's \
         process died.",
    ),
    gauge(
        "tandem_cluster_other_forks",
        "Nodes recently seen running another fork of this cluster, after separate forced recoveries from \
         quorum loss. Any value above 0 means split brain.",
    ),
    gauge("tandem_alerts", "The cluster's present alerts of each kind, without tenants' own integrations.")
        .by(&["kind"]),
    gauge("tandem_alerts_critical", "Like `tandem_alerts`, but only the critical alerts.").by(&["kind"]),
    gauge("tandem_share_rows", "The rows of all tenants and of the provider in a shared table.")
        .by(&["share"]),
    gauge("tandem_share_rows_limit", "The most rows that a shared table can hold.").by(&["share"]),
    gauge(
        "tandem_acme_certificates",
        "Names for which the cluster orders certificates. `state` is `pending`, `failed`, `valid` or `expired`.",
    )
    .by(&["state"]),
    gauge(
        "tandem_acme_certificate_remaining_seconds",
        "The time until the first of the provider's certificates by ACME expires; infinite without one.",
    ),
    gauge(
        "tandem_tls_certificate_remaining_seconds",
        "The time until the certificate that `setting` names in `tandem.toml` expires.",
    )
    .by(&["setting"]),
    gauge(
        "tandem_certificate_remaining_seconds",
        "Seconds until this node's certificate for the cluster port expires. The node renews it \
         automatically.",
    ),
    counter(
        "tandem_rpc_refused_total",
        "Incoming connections to the cluster port that failed the handshake.",
    ),
    counter(
        "tandem_rpc_overload_total",
        "Messages to another node that were refused because the send queue was full.",
    ),
    counter(
        "tandem_rpc_dropped_total",
        "One-way messages between nodes that were dropped because the peer was unreachable, or because this \
         node had no handler for them.",
    ),
];

const API: &[Metric] = &[
    gauge(
        "tandem_webhook_pending_events",
        "Events that wait for delivery to webhooks, including paused and failing ones. Only the leader reports them.",
    ),
    counter(
        "tandem_sso_logins_total",
        "Single sign-ons. `result` is `ok`, `refused`, or `error` for a fault of the identity provider.",
    )
    .by(&["result"]),
    counter(
        "tandem_api_requests_total",
        "HTTP requests answered. `path` is the route pattern, or `none` if no route matched; an unknown \
         `method` is `other`.",
    )
    .by(&["method", "path", "status"]),
    histogram(
        "tandem_api_request_seconds",
        "Seconds until the response to an HTTP request began, by route pattern.",
    )
    .by(&["path"]),
    counter(
        "tandem_api_connections_cut_total",
        "HTTP connections closed to make room for a new one at the connection limit.",
    ),
    counter(
        "tandem_missed_call_notices_total",
        "Notices about missed calls, by `kind`: `email`, `text`, or `text_refused` as after STOP or without credit.",
    )
    .by(&["kind"]),
    counter("tandem_impact_calls_total", "Past calls that were replayed to show the effect of a change."),
    counter(
        "tandem_api_reads_waited_total",
        "Disk reads of the API, such as CDR queries, that had to wait for other reads to finish.",
    ),
    gauge(
        "tandem_api_share_used",
        "The API requests' use of a pool that tenants share: KiB for `body_memory`, otherwise requests.",
    )
    .by(&["pool"]),
    counter(
        "tandem_api_share_waits_total",
        "API requests that had to wait, because their tenant's share or the whole pool was in use.",
    )
    .by(&["pool"]),
    counter(
        "tandem_api_share_refusals_total",
        "API requests that got 429, because their tenant's share or the whole pool was in use.",
    )
    .by(&["pool"]),
    counter(
        "tandem_imports_total",
        "Uploaded exports of other systems, which were `converted` or `refused`.",
    )
    .by(&["result"]),
    counter("tandem_api_panics_total", "HTTP requests whose handler panicked. The client gets 500."),
    gauge("tandem_api_streams", "Event streams that are open on this node."),
    counter(
        "tandem_api_streams_cut_total",
        "Event streams closed because the client read too slowly, or to make room for a new one at the \
         stream limit.",
    ),
    gauge(
        "tandem_api_audits",
        "Hangups requested through the API that are in progress or await their audit record.",
    ),
    counter(
        "tandem_api_audits_refused_total",
        "Hangup requests that the API refused because too many others awaited their audit record.",
    ),
];

const ACTORS: &[Metric] = &[
    gauge("tandem_actors", "Running actors. `kind` is `call`, `registration` or `siprec`.").by(&["kind"]),
    counter("tandem_actor_starts_total", "Actors started. `kind` is `call`, `registration` or `siprec`.").by(&["kind"]),
    counter(
        "tandem_actor_restarts_total",
        "Actor panics, each normally followed by a restart. `kind` is `call`, `registration`, `siprec`, `tenant`, \
         `tenants`, `endpoint`, `follower` or `media`.",
    )
    .by(&["kind"]),
    counter(
        "tandem_actor_given_up_total",
        "Call and registration actors that were not restarted because they panicked too often.",
    ),
    gauge(
        "tandem_mailbox_depth",
        "Received SIP messages that are queued for the transaction layer. `kind` is always `endpoint`.",
    )
    .by(&["kind"]),
    counter(
        "tandem_inbox_refused_total",
        "Inputs to a call or registration actor that were refused because its queue was full.",
    ),
    counter(
        "tandem_service_restarts_total",
        "Restarts of a background service, such as `mail` or `sip-sockets`, after a panic.",
    )
    .by(&["service"]),
    counter(
        "tandem_deliveries_skipped_total",
        "Items that a background job has skipped, so that it can deliver the others. `service` is the job's name.",
    )
    .by(&["service"]),
    counter(
        "tandem_job_tasks_total",
        "Finished tasks of a background job. `service` is `account-reviews`, `agent-presence`, `archive-moves`, \
         `archive-periods`, `backup-checks`, `backups`, `billing-periods`, `calendars`, \
         `calendar-status`, `cdr-catalog`, `cdr-feeds`, `cdr-files`, `certificates`, `crm-logging`, \
         `emergency-addresses`, `erasure-retention`, `invitations`, \
         `invoices`, `mail`, `mobile-hours`, `night-modes`, `notices`, `object-stores`, `transcripts`, `webhooks`, \
         `number-suppliers`, `payments`, `port-outs`, `redeliveries`, `redirect-services` or `sms`; \
         `result` is `ok` or `error`.",
    )
    .by(&["service", "result"]),
    counter("tandem_transcripts_total", "Transcripts that were finished (`ok`) or given up (`error`).").by(&["result"]),
    counter(
        "tandem_speech_fallbacks_total",
        "`say` steps that got no text-to-speech, because the service is off, failed or was too slow.",
    ),
    counter(
        "tandem_mailbox_logins_total",
        "PINs that callers entered for a mailbox. `result` is `accepted`, `wrong` or `locked`.",
    )
    .by(&["result"]),
    counter("tandem_mails_sent_total", "E-mails that a mail relay accepted."),
    counter(
        "tandem_crm_lookups_total",
        "Caller lookups in a CRM. `result` is `found`, `unknown`, `error`, `cached`, or `busy` if the CRM had too many \
         lookups running and was not asked.",
    )
    .by(&["result"]),
    gauge(
        "tandem_stir_certificate_remaining_seconds",
        "Seconds until the first STIR/SHAKEN certificate that signs calls expires. Infinite if there is none.",
    ),
    counter(
        "tandem_stir_signatures_total",
        "INVITEs that were signed with STIR/SHAKEN. `kind` is the attestation `A`, `B` or `C`, or `div` for a diversion.",
    )
    .by(&["kind"]),
    counter(
        "tandem_stir_large_udp_invites_total",
        "Signed INVITEs of more than 1,300 bytes that were sent over UDP, and may have been fragmented.",
    ),
    counter(
        "tandem_stir_verifications_total",
        "Inbound calls on verifying trunks. `result` is that of the CDR's `verification`, and `action` is `continued` \
         or `rejected`.",
    )
    .by(&["result", "action"]),
    counter(
        "tandem_stir_fetches_total",
        "Downloads for STIR/SHAKEN verification. `kind` is `certificate` or `crl`, and `result` is `ok` or `error`.",
    )
    .by(&["kind", "result"]),
    counter("tandem_crm_lookups_late_total", "Inbound calls that began to ring before their CRM lookup had ended."),
    counter(
        "tandem_crm_calls_total",
        "Calls that have left a CRM's backlog. `result` is `logged`, `refused` by the CRM, or `expired`.",
    )
    .by(&["result"]),
    counter(
        "tandem_mails_refused_total",
        "Failed attempts to send an e-mail, including those without a configured mail relay. Tandem retries \
         the e-mail.",
    ),
    counter("tandem_calendars_failed_total", "Failed attempts to fetch or parse a calendar."),
];
