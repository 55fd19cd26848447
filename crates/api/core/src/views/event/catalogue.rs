//! The catalogue of events, from which the manual and the OpenAPI document describe them.

/// An event's name, its meaning, and its fields of `EventView` after `tenant`. One that ends in `?` may be absent.
pub type Event = (&'static str, &'static str, &'static [&'static str]);

/// All events, under the manual's headings.
pub const GROUPS: &[(&str, &[Event])] = &[
    ("Calls", CALLS),
    ("Call control and handover", CONTROL),
    ("Call recording", RECORDING),
    ("Voicemail", VOICEMAIL),
    ("Audio streams", STREAMS),
    ("Queues and agents", QUEUES),
    ("Conferences", CONFERENCES),
    ("Chat", CHAT),
    ("SMS", SMS),
    ("Registrations and bans", REGISTRATIONS),
    ("Tenants, billing and fraud detection", TENANTS),
    ("Orders, payments and invoices", COMMERCE),
    ("Trunks", TRUNKS),
    ("Nodes", NODES),
    ("Alerts", ALERTS),
    ("The stream", STREAM),
];

/// The name of an event's own schema, such as `CallAnsweredEvent`. Alerts and `reset` are no `EventView`, and have none.
pub fn schema_name(event: &str) -> Option<String> {
    let capitalized = |word: &str| word.split_at_checked(1).map(|(first, rest)| first.to_uppercase() + rest);
    let is_view = !ALERTS.iter().chain(STREAM).any(|(name, ..)| *name == event);
    is_view.then(|| event.split(['.', '_']).filter_map(capitalized).collect::<String>() + "Event")
}

const ALERTS: &[Event] = &[
    (
        "alert.raised",
        "An [alert](alerts.md) has begun, or has become critical. Only the provider's webhooks get it, also without a \
         quorum. Its data is an item of `GET /v1/alerts`.",
        &[],
    ),
    ("alert.cleared", "The alert has ended. It is delivered like `alert.raised`.", &[]),
];

const SMS: &[Event] = &[
    (
        "sms.received",
        "A DID has received an [SMS](../guide/sms.md). Supervisors get no `sms.*` event.",
        &["sms"],
    ),
    ("sms.queued", "An outbound SMS waits for its gateway.", &["sms"]),
    ("sms.sent", "The gateway has accepted all parts of an SMS.", &["sms"]),
    (
        "sms.delivered",
        "Receipts have confirmed all parts of an SMS, or its recipient is a DID hosted here.",
        &["sms"],
    ),
    (
        "sms.failed",
        "An SMS was refused, expired or could not be delivered. Its price was refunded.",
        &["sms"],
    ),
    ("sms.unknown", "The gateway's response to an SMS was lost. Tandem does not send it again.", &["sms"]),
];

const CHAT: &[Event] = &[
    (
        "chat.message",
        "A [conversation](../guide/chat.md) has a new message. `extension` is the sender, if that is an extension. \
         No chat event has a message's text.",
        &["conversation", "message_number", "extension?"],
    ),
    (
        "chat.read",
        "An extension has read a conversation up to this message.",
        &["conversation", "message_number", "extension"],
    ),
    (
        "chat.updated",
        "The delivery state of an SMS in a conversation changed.",
        &["conversation", "message_number", "extension?"],
    ),
];

const STREAMS: &[Event] = &[
    ("stream.queued", "A listen-only stream waits for its call to be answered.", &["call", "stream"]),
    ("stream.started", "An [audio stream](../guide/voice-agents.md) started.", &["call", "stream"]),
    ("stream.resumed", "The call's new node connected the stream again.", &["call", "stream"]),
    (
        "stream.stopped",
        "A stream ended. `cause` is `completed`, `stopped`, `hangup`, `unreachable`, `failed` or `refused`.",
        &["call", "stream", "cause"],
    ),
];

const CONTROL: &[Event] = &[
    ("call.muted", "[Call control](../guide/call-control.md) muted a party.", &["call", "party"]),
    ("call.unmuted", "A muted party is heard again.", &["call", "party"]),
    ("call.playback_started", "A party hears a prompt in place of the call.", &["call", "party"]),
    ("call.playback_ended", "The prompt has played to its end, or was stopped.", &["call", "party"]),
    ("call.transfer_started", "Call control began to transfer a party.", &["call", "party", "target"]),
    ("call.transferred", "The target of that transfer has the party.", &["call", "party", "target"]),
    (
        "call.transfer_failed",
        "The target did not take the party, who returns to the other party or to the call flow.",
        &["call", "party", "target", "cause"],
    ),
    (
        "call.handover_started",
        "An extension's mobile or phones ring for a [handover](../guide/mobile-handover.md).",
        &["call", "party", "target"],
    ),
    ("call.handed_over", "The extension continues the call at the target.", &["call", "party", "target"]),
    (
        "call.handover_failed",
        "The target did not take the call, which continues as it was.",
        &["call", "party", "target", "cause"],
    ),
];

const CALLS: &[Event] = &[
    (
        "call.emergency",
        "An extension has dialled an [emergency number](../guide/emergency-calls.md), whether or not the call gets \
         through. Without a quorum, the event follows when the quorum returns.",
        &["call", "extension?", "callback?", "location?"],
    ),
    ("call.created", "Tandem created a call.", &["call"]),
    ("call.ringing", "The call's destination is ringing.", &["call"]),
    (
        "call.answered",
        "The call was answered. The event repeats when the target of a transfer answers, and for each leg of an \
         originated call. `call.connected_from` and `call.connected_to` name the parties that are connected.",
        &["call"],
    ),
    ("call.held", "The call was put on hold, at a phone or by call control.", &["call"]),
    ("call.resumed", "The call was taken off hold.", &["call"]),
    (
        "call.ended",
        "The call ended. `cause` is the [hangup cause](cdrs.md) of its last attempt, such as \
         `normal_clearing` or `busy`.",
        &["call", "cause"],
    ),
    (
        "call.refused",
        "Tandem rejected an INVITE without creating a call, and wrote a CDR. `cause` is the [hangup \
         cause](cdrs.md), such as `unknown_number` or `no_credit`.",
        &["call", "cause"],
    ),
    (
        "call.moved",
        "The call moved from `from_node` to the node in `call.node`, in a failover or a drain.",
        &["call", "from_node"],
    ),
    (
        "call.observed",
        "A supervisor started to monitor, whisper to or barge in on an agent's call, or changed the mode. \
         `call` is the supervisor's own call.",
        &["call", "agents"],
    ),
    (
        "call.unobserved",
        "A supervisor stopped monitoring an agent's call, or took the call over. `call` is the supervisor's \
         own call.",
        &["call", "agents"],
    ),
    (
        "quality.reported",
        "A phone of `extension` published its own measurements of a call (RFC 6035).",
        &["extension"],
    ),
    ("appointment.due", "A scheduled call is due, and `node` originates it.", &["appointment", "node"]),
    (
        "appointment.missed",
        "A scheduled call was not answered, or its fax failed, and Tandem does not retry it.",
        &["appointment"],
    ),
];

const RECORDING: &[Event] = &[
    ("recording.started", "Tandem started or resumed recording the call.", &["call"]),
    ("recording.stopped", "Tandem stopped recording the call.", &["call"]),
    (
        "recording.refused",
        "A recording did not start, or was cut off at a limit. `cause` is `recordings at once`, `recorded \
         minutes`, `storage` or `not allowed`.",
        &["call", "cause"],
    ),
    (
        "transcript.ready",
        "A voicemail message or a recording was transcribed. The event has one of the two IDs, and no text.",
        &["voicemail?", "recording?"],
    ),
];

const VOICEMAIL: &[Event] = &[(
    "voicemail.received",
    "A caller left a message in the mailbox of `extension`. A fax has no event.",
    &["voicemail", "extension"],
)];

const QUEUES: &[Event] = &[
    ("queue.joined", "A caller joined the queue.", &["call", "queue"]),
    ("queue.offered", "The queue is ringing these agents for the caller.", &["call", "queue", "agents"]),
    ("queue.missed", "These agents did not answer the offered call.", &["call", "queue", "agents"]),
    ("queue.answered", "An agent answered the call.", &["call", "queue", "agents"]),
    (
        "queue.served",
        "The agent who answered has left the call, and any wrap-up time begins.",
        &["call", "queue", "agents"],
    ),
    (
        "queue.turned_away",
        "The queue rejected the caller or ended the wait. `cause` is `full` or `timeout`.",
        &["call", "queue", "cause"],
    ),
    ("queue.left", "The caller left the queue unanswered, and the call flow continues.", &["call", "queue"]),
    ("queue.abandoned", "The caller hung up while waiting.", &["call", "queue"]),
    (
        "queue.transferred",
        "A user who waited in the queue has transferred a caller to it, who joins in the user's place. The \
         statistics take back the user's call, and its offer to `agents`.",
        &["call", "queue", "agents?"],
    ),
    (
        "queue.callback",
        "The caller requested a callback and hung up. Tandem calls back when the caller reaches the head of \
         the queue.",
        &["call", "queue"],
    ),
    (
        "queue.returned",
        "The caller answered the callback, and waits at the former position.",
        &["call", "queue"],
    ),
    (
        "agent.paused",
        "An agent paused. `cause` is the pause reason, and is absent if none was given.",
        &["extension", "cause?"],
    ),
    ("agent.left", "An agent logged out of the queues.", &["extension"]),
    ("agent.back", "An agent logged in or ended a pause.", &["extension"]),
    ("agent.logged_in", "An agent logged in to a single queue.", &["extension", "queue"]),
    ("agent.logged_out", "An agent logged out of a single queue.", &["extension", "queue"]),
];

const CONFERENCES: &[Event] = &[
    ("room.entered", "A participant joined the conference.", &["call", "room"]),
    ("room.left", "A participant left the conference.", &["call", "room"]),
    ("room.muted", "A participant was muted.", &["call", "room"]),
    ("room.unmuted", "A participant was unmuted.", &["call", "room"]),
    ("room.locked", "The conference was locked, and admits no new participants.", &["call", "room"]),
    ("room.opened", "The conference was unlocked.", &["call", "room"]),
    ("room.turned_away", "A caller was not admitted because the conference is full.", &["call", "room"]),
    (
        "room.over",
        "The conference ended for this participant, because the paging party or the tenant's last extension \
         left.",
        &["call", "room"],
    ),
];

const REGISTRATIONS: &[Event] = &[
    ("registration.added", "A phone registered a new binding. A refresh emits no event.", &["registration"]),
    ("registration.changed", "An existing binding has a new contact, connection or node.", &["registration"]),
    (
        "registration.removed",
        "A binding was removed. `cause` is `unregistered`, `expired`, `connection_lost` or `removed` (the \
         extension was deleted or its password changed).",
        &["registration", "cause"],
    ),
    (
        "registration.refused",
        "A phone failed authentication or is on the deny list, for the first time or after at least 10 minutes \
         without a failure. `cause` is the `why` of a failed registration, such as `wrong_password`.",
        &["user", "address", "cause"],
    ),
    ("ban.added", "Tandem banned a host after too many failed logins.", &["address"]),
    ("ban.lifted", "A host's ban expired, or an operator lifted it.", &["address"]),
];

const TENANTS: &[Event] = &[
    (
        "tenant.changed",
        "The tenant was created, or its settings or one of its resources, such as an extension or DID, \
         changed.",
        &[],
    ),
    ("tenant.activated", "An operator has put a [staged](../guide/migration.md) tenant into service.", &[]),
    ("tenant.staged", "An operator has rolled the tenant back, so it is staged again.", &[]),
    ("tenant.removed", "The tenant was deleted.", &[]),
    (
        "trash.restored",
        "A deleted tenant or resource was restored from the [trash](../guide/trash.md).",
        &["trash_entry", "resource_kind"],
    ),
    ("trash.purged", "A user has deleted an entry of the trash for good.", &["trash_entry", "resource_kind"]),
    (
        "limit.hit",
        "A limit was reached. `limit` names it: `calls`, `calls of one extension`, `calls_per_second`, \
         `registrations`, a spend limit (ending in `spending`) or a PIN retry limit (starting with `tries \
         of the PIN`). With `mails_per_day` and `unconfirmed_recipient`, a voicemail message or fax was stored but \
         not sent by e-mail. Any other name is that of a share, or of a reseller's sum such as `customers_calls`.",
        &["limit"],
    ),
    ("account.low", "The tenant's balance fell below the account's `warn_below`.", &["balance"]),
    (
        "extension.suspected",
        "An extension reached half of a fraud threshold. `cause` is `many_calls`, `new_countries`, \
         `barred_numbers`, `calls_at_once` or `high_cost`.",
        &["extension", "cause"],
    ),
    (
        "extension.blocked",
        "Fraud detection blocked the extension's outbound calls. `cause` has the same values as in \
         `extension.suspected`.",
        &["extension", "cause"],
    ),
    ("extension.unblocked", "The block on the extension's outbound calls was lifted.", &["extension"]),
];

const COMMERCE: &[Event] = &[
    ("order.created", "A tenant placed an order.", &["order"]),
    ("order.completed", "An order was delivered, and its set-up fees were booked.", &["order"]),
    ("order.failed", "An order could not be delivered. It costs nothing.", &["order"]),
    ("order.cancelled", "An order was cancelled, or taken back.", &["order"]),
    ("order.to_ship", "An order with handsets is completed, and staff must send them.", &["order"]),
    ("order.shipped", "Staff sent an order's handsets, or corrected the tracking number.", &["order"]),
    ("port.changed", "Some numbers of a port order have a new state or FOC date.", &["port_order", "state"]),
    ("number.released", "A number of the inventory left its tenant, and is ageing.", &["number"]),
    ("payment.created", "A card payment was started.", &["payment", "amount"]),
    ("payment.succeeded", "A payment was credited, or a card was saved.", &["payment", "amount"]),
    ("payment.failed", "A card payment failed.", &["payment", "amount"]),
    ("payment.cancelled", "A payment page was closed or has expired.", &["payment", "amount"]),
    (
        "payment.reversed",
        "A refund or chargeback was booked, or with a negative amount undone.",
        &["payment", "amount"],
    ),
    (
        "invoice.issued",
        "An invoice was issued, or with a negative amount a credit note.",
        &["invoice", "amount"],
    ),
    ("invoice.paid", "An invoice is fully paid.", &["invoice"]),
    ("account.standing_changed", "The tenant was restricted, suspended, terminated or resumed.", &["state"]),
    (
        "account.notice_given",
        "A [termination](../guide/contracts.md#termination) was set for a day, or changed.",
        &[],
    ),
    ("account.notice_withdrawn", "The notice was withdrawn, so the service goes on.", &[]),
    ("account.frozen", "Staff have frozen the tenant, so its users and tokens can only read and pay.", &[]),
    ("account.unfrozen", "Staff have lifted the freeze.", &[]),
];

const TRUNKS: &[Event] = &[
    (
        "trunk.demoted",
        "A trunk performs badly, and routing temporarily tries it last. `cause` is `few_taken` (it accepts \
         under half of its calls), `few_answered` (low ASR), `slow_to_ring` (high PDD), `poor_sound` (low \
         MOS) or `false_answers` (false answer supervision).",
        &["trunk", "cause"],
    ),
    ("trunk.restored", "The trunk's demotion ended.", &["trunk"]),
];

const NODES: &[Event] = &[
    ("node.up", "A node acquired a lease, at its first start or after it was down.", &["node"]),
    ("node.serving", "A node's SIP sockets are open.", &["node"]),
    (
        "node.down",
        "A node's lease ended. `cause` is `expired` (not renewed), `goodbye` (clean shutdown), `restarted` \
         or `died` (its process is known to have exited).",
        &["node", "cause"],
    ),
    (
        "node.fenced",
        "A node's lease expired without proof that its process exited, so the node may still be running. \
         `cause` is always `expired`, and `node.down` follows.",
        &["node", "epoch", "cause"],
    ),
    (
        "node.returned",
        "A node that had lost its lease holds one again. This event follows its `node.up`.",
        &["node", "epoch", "restarted"],
    ),
    ("node.draining", "A node began to drain, and takes no new calls.", &["node"]),
    ("node.undrained", "A node is no longer draining.", &["node"]),
    ("node.removed", "A node was removed from the cluster.", &["node"]),
    (
        "address.moved",
        "A service address moved from `from_node` to `node`.",
        &["address", "node", "from_node"],
    ),
];

const STREAM: &[Event] = &[(
    "reset",
    "The events after `Last-Event-ID` are no longer in the archive, and the stream ends. Reload the \
         lists that you track, then resume from the event ID in `oldest`, which is this event's only field.",
    &["oldest"],
)];
