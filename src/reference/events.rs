//! The reference of the event stream. `tests/e2e/upgrade/surface.rs` fails if the code has an event that is missing here.

use tandem_api::views::event_catalogue::{Event, GROUPS, schema_name};

use super::schema::{Schemas, in_api_types};
use super::{Page, code_list};

const INTRODUCTION: &str = "\
    Tandem publishes events as Server-Sent Events (SSE) on two routes. `GET /v1/events` has the events of \
    all tenants and of the cluster, and requires an operator token. `GET /v1/tenants/{tenant}/events` has \
    one tenant's events, and is open to operators, the tenant's reseller, and its administrators and \
    supervisors. A supervisor who is limited to certain queues gets the `queue.*` events of those queues \
    only.\n\n\
    Each message has the event's ID in the SSE field `id`, its name in `event`, and a JSON object in `data`. \
    Except in `reset`, the object always has `id`, `event`, `at` (an RFC 3339 time) and `tenant`; the tables \
    list the additional fields, with `?` after one that may be absent. The OpenAPI document has a schema for each \
    event, and `AnyEvent` for their union. `tenant` is `null` in events that only operators see, such as those about \
    nodes, trunks and bans.\n\n\
    A stream delivers each event once, in the order of the Raft log, and starts with the next event that \
    occurs. To resume a stream, send the last ID that you received, such as `120.0`, in the `Last-Event-ID` \
    header or the `last_event_id` query parameter. IDs are the same on all nodes, so you can resume at any \
    node. The node first sends the missed events from its archive, then live ones. Events in the archive do \
    not expire. If the archive nevertheless does not reach back to the ID, the node sends `reset` and ends \
    the stream.\n\n\
    A node buffers 1,024 events for each client, and closes the stream if that buffer stays full for 20 s. \
    It also closes a stream when the token is deleted or the node shuts down. A node serves at most 256 \
    streams; a further one evicts the oldest stream of the token that has the most. Reconnect with \
    `Last-Event-ID` to continue without loss. An idle stream carries an SSE comment every 10 s as a \
    keepalive.";

/// Webhooks validate their patterns against the state's list of names, which must be the documented one.
fn check_webhook_names() {
    let documented = GROUPS.iter().flat_map(|(_, events)| events.iter().map(|(name, ..)| *name));
    let documented: std::collections::BTreeSet<&str> = documented.filter(|name| *name != "reset").collect();
    let known = tandem_state::webhook::EVENT_NAMES.iter().copied().collect();
    let differing: Vec<_> = documented.symmetric_difference(&known).collect();
    assert!(differing.is_empty(), "EVENT_NAMES and this page differ in {differing:?}");
}

pub(super) fn page() -> Page {
    check_webhook_names();
    let schemas = Schemas::of_api();
    let mut page =
        Page::new("Events", "crates/api/core/src/views/event/catalogue.rs and the OpenAPI document");
    page.text(INTRODUCTION);
    let row = |(name, meaning, fields): &Event| {
        [format!("`{name}`"), (*meaning).to_owned(), code_list(*fields), code_list(schema_name(name))]
    };
    for (title, events) in GROUPS {
        page.heading(2, title);
        page.table(["Event", "Meaning", "Fields", "Schema"], events.iter().map(row));
    }
    page.heading(2, "Fields");
    schemas.write_fields(&mut page, schemas.fields(schemas.get("EventView")), &in_api_types);
    page
}
