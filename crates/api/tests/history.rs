//! Tests the call history and the report of missed calls, on CDRs with and without a timeline.

use serde_json::{Value, json};
use tandem_state::billing::money::Money;
use tandem_state::calls::{CallSummary, Decision, DecisionKind as Kind, Timeline};
use tandem_state::config::{ConfigChange, Recording};
use tandem_state::phones::{DialogKey, Endpoint, EndpointRole};
use tandem_state::{
    CallDirection, CallId, Cause, Cdr, ClusterTime, Command, InteractionId, Party, Principal, Quality,
};

use crate::node::Node;
use crate::node::cdrs::{MONTH_START, cdr};

const HISTORY: &str = "/v1/tenants/acme/interactions";
const DID: &str = "+441";
const MOBILE: &str = "+447700900999";

/// Writes the CDRs of one call. Call N starts N hours after the month, and comes from `caller(N)`.
struct Call {
    id: u64,
    cdrs: Vec<Cdr>,
    blank: Cdr,
}

fn caller(id: u64) -> String {
    format!("+4477009001{id:02}")
}

fn at(id: u64, second: u64) -> ClusterTime {
    MONTH_START.plus_ms((id * 3_600 + second) * 1_000)
}

fn party(number: &str) -> Party {
    Party { number: number.into(), name: String::new() }
}

impl Call {
    fn inbound(node: &Node, id: u64) -> Call {
        let (call, interaction) = (CallId(id.into()), InteractionId(u128::from(id) + 1_000));
        let (direction, from) = (CallDirection::Inbound, party(&caller(id)));
        let base = Cdr { call, interaction, direction, from, ..cdr(0, &[node.tenant_id("acme")]) };
        let blank = Cdr { cost: None, quality: None, carriers: Vec::new(), carrier_cost: None, ..base };
        Call { id, cdrs: Vec::new(), blank }
    }

    /// Adds an attempt, with its start, answer and end in seconds.
    fn attempt(mut self, to: &str, (start, answer, end): (u64, Option<u64>, u64), cause: Cause) -> Call {
        let attempt = u32::try_from(self.cdrs.len()).unwrap() + 1;
        self.cdrs.push(Cdr {
            id: format!("{}-{attempt}", self.blank.call),
            attempt,
            to: party(to),
            start: at(self.id, start),
            answer: answer.map(|answer| at(self.id, answer)),
            end: at(self.id, end),
            billed_s: answer.map_or(0, |answer| u32::try_from(end - answer).unwrap()),
            cause,
            ..self.blank.clone()
        });
        self
    }

    fn rings(self, to: &str, cause: Cause) -> Call {
        self.attempt(to, (0, None, 20), cause)
    }

    fn answers(self, to: &str, start: u64, answer: u64, end: u64) -> Call {
        self.attempt(to, (start, Some(answer), end), Cause::NormalClearing)
    }

    /// Changes the last attempt.
    fn with(mut self, change: impl FnOnce(&mut Cdr)) -> Call {
        change(self.cdrs.last_mut().unwrap());
        self
    }

    /// Makes the last attempt an outbound call of this extension.
    fn paid_by(self, extension: &str) -> Call {
        self.with(|cdr| {
            (cdr.direction, cdr.from) = (CallDirection::Outbound, party(extension));
            cdr.cost = cdr.answer.map(|_| Money(250_000));
        })
    }

    fn packets(self, caller_packets: u64, callee_packets: u64) -> Call {
        self.with(|cdr| cdr.quality = Some(Quality { caller_packets, callee_packets, ..Quality::default() }))
    }

    fn timeline(mut self, decisions: Vec<(u64, Decision)>) -> Call {
        let mut timeline = Timeline::of_dialled(DID);
        decisions.into_iter().for_each(|(second, decision)| timeline.note(second * 1_000, decision));
        let from = Some(self.blank.from.clone()).filter(|from| *from != self.cdrs[0].from);
        let summary =
            CallSummary { start: at(self.id, 0), direction: CallDirection::Inbound, from, timeline };
        self.cdrs[0].summary = Some(Box::new(summary));
        self
    }
}

fn callee() -> Endpoint {
    let (trunk, user_agent) = Default::default();
    Endpoint {
        role: EndpointRole::Callee,
        trunk,
        user_agent,
        address: None,
        dialog: DialogKey(0),
        media: None,
    }
}

/// The calls 1 to 4 have a timeline, and the others are as earlier releases wrote them.
async fn with_calls() -> Node {
    let node = Node::with_tenants().await;
    let extension = |number: &str| json!({"number": number, "password": "very-secret"});
    node.apply(json!({"tenants": [{"name": "acme", "extensions": [extension("102"), extension("103")]}]}))
        .await;
    let call = |id| Call::inbound(&node, id);
    let group = |id| call(id).rings("101", Cause::NoAnswer).rings("102", Cause::NotRegistered);
    let open = || (0, Decision::at(Kind::Schedule, "hours").with_result("open"));
    let forward = Decision::by(Kind::Forward, "102").with_target(MOBILE).with_result("always");
    let calls = [
        group(1).answers(DID, 0, 20, 32).timeline(vec![open(), (32, Decision::by(Kind::Message, "101"))]),
        group(2).answers(DID, 0, 20, 22).timeline(vec![open(), (20, Decision::by(Kind::Mailbox, "101"))]),
        call(3)
            .rings("101", Cause::AnsweredElsewhere)
            .answers(MOBILE, 1, 9, 69)
            .paid_by("102")
            .timeline(vec![open(), (1, forward), (9, Decision::by(Kind::Connected, MOBILE))]),
        call(4)
            .answers("102", 0, 5, 45)
            .packets(2_000, 0)
            .timeline(vec![(5, Decision::by(Kind::Connected, "102"))]),
        group(5).answers(DID, 0, 20, 32).packets(600, 0),
        call(6).answers("101", 0, 20, 50).packets(1_500, 0),
        call(7).answers("101", 0, 5, 25).packets(1_000, 0).with(|cdr| cdr.endpoints = vec![callee()]),
        call(8)
            .answers(DID, 0, 0, 15)
            .attempt("101", (10, None, 15), Cause::AnsweredElsewhere)
            .answers("103", 10, 15, 75),
        // An attended transfer: 103 consults 102 in a second call.
        call(9).answers("102", 60, 65, 100).with(|cdr| {
            (cdr.direction, cdr.from, cdr.interaction) =
                (CallDirection::Internal, party("103"), InteractionId(1_008));
            (cdr.start, cdr.answer, cdr.end) = (at(8, 60), Some(at(8, 65)), at(8, 100));
        }),
        call(10).rings(&caller(1), Cause::NoAnswer).paid_by("101"),
        call(11).answers(&caller(1), 0, 5, 35).paid_by("102"),
        call(12).rings("+4930123", Cause::NoCredit).paid_by("101"),
    ];
    node.archive(calls.into_iter().flat_map(|call| call.cdrs)).await;
    node
}

/// The numbers of the listed calls, through pages of two.
async fn listed(node: &Node, token: &str, query: &str) -> Vec<u128> {
    let (mut ids, mut cursor) = (Vec::new(), String::new());
    loop {
        let reply =
            node.request("GET", &format!("{HISTORY}?limit=2&{query}{cursor}"), token, None, &[]).await;
        assert_eq!(reply.status, 200, "{query}: {}", reply.text);
        ids.extend(reply.column("id").iter().map(|id| id.parse::<InteractionId>().unwrap().0 - 1_000));
        let Some(next) = reply.body["next_cursor"].as_str() else { return ids };
        cursor = format!("&cursor={next}");
    }
}

fn path_of(id: u128) -> String {
    format!("{HISTORY}/{}", InteractionId(id + 1_000))
}

/// These fields of each item.
fn fields(items: &Value, names: &[&str]) -> Value {
    let of = |item: &Value| names.iter().map(|name| item[*name].clone()).collect::<Value>();
    items.as_array().unwrap().iter().map(of).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_call_is_one_item_with_its_outcome() {
    let node = with_calls().await;
    let items = node.get(HISTORY).await.body["items"].clone();
    let expected = json!([
        ["101", "+4930123", "failed", null, 0, null],
        ["102", caller(1), "answered", caller(1), 30, "0.25"],
        ["101", caller(1), "missed", null, 0, null],
        [caller(8), DID, "answered", "102", 85, null],
        [caller(7), "101", "answered", "101", 20, null],
        [caller(6), "101", "voicemail", null, 0, null],
        [caller(5), DID, "missed", null, 0, null],
        [caller(4), DID, "answered", "102", 40, null],
        [caller(3), DID, "answered", MOBILE, 60, "0.25"],
        [caller(2), DID, "missed", null, 0, null],
        [caller(1), DID, "voicemail", null, 0, null],
    ]);
    assert_eq!(fields(&items, &["from", "dialled", "outcome", "answered_by", "talk_s", "cost"]), expected);
    assert_eq!(items[10]["started_at"], at(1, 0).rfc3339());
    let callback = &items[10]["callback"];
    assert_eq!(json!([callback["by"], callback["answered"]]), json!(["102", true]));
    assert_eq!(callback["interaction"], items[1]["id"]);
    assert_eq!(json!([items[8]["called_back"], items[9]["called_back"]]), json!([null, false]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_calls_that_need_a_callback_are_those_whose_callers_reached_nobody_in_the_end() {
    let node = Node::with_tenants().await;
    let call = |id| Call::inbound(&node, id);
    let connected = || (5, Decision::by(Kind::Connected, "101"));
    let transferred = |id, then| {
        let transfer = (20, Decision::by(Kind::Transfer, "101").with_target("600").with_result("blind"));
        call(id).answers("101", 0, 5, 20).answers("600", 20, 20, 60).timeline(vec![
            connected(),
            transfer,
            then,
        ])
    };
    let calls = [
        call(1)
            .answers(DID, 0, 0, 40)
            .timeline(vec![(37, Decision::by(Kind::Message, "101").with_result("fax"))]),
        transferred(2, (21, Decision::at(Kind::Queue, "support"))),
        transferred(3, (21, Decision::at(Kind::Flow, "survey"))),
        call(4).rings("101", Cause::NoAnswer).timeline(Vec::new()),
        call(5).rings(&caller(4), Cause::ClassNotAllowed).paid_by("101"),
        call(6).rings("101", Cause::NoAnswer).timeline(Vec::new()),
        call(7).answers("101", 0, 5, 20).timeline(vec![connected()]).with(|cdr| cdr.from = party(&caller(6))),
    ];
    node.archive(calls.into_iter().flat_map(|call| call.cdrs)).await;
    assert_eq!(listed(&node, &node.operator, "called_back=false").await, [4, 2]);
    assert_eq!(listed(&node, &node.operator, "outcome=answered").await, [7, 3, 1]);
    let callback = &node.get(&path_of(6)).await.body["callback"];
    assert_eq!(json!([callback["by"], callback["by_caller"]]), json!(["101", true]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filter_finds_each_matching_call_once_across_pages() {
    let node = with_calls().await;
    let period = format!("since={}&until={}", at(3, 0).rfc3339(), at(8, 1).rfc3339());
    for (query, expected) in [
        ("", vec![12, 11, 10, 8, 7, 6, 5, 4, 3, 2, 1]),
        ("outcome=missed,voicemail", vec![10, 6, 5, 2, 1]),
        ("outcome=missed&direction=inbound", vec![5, 2]),
        ("outcome=answered&direction=outbound", vec![11]),
        ("called_back=false", vec![6, 5, 2]),
        ("called_back=true", vec![1]),
        ("extension=102", vec![11, 8, 5, 4, 3, 2, 1]),
        ("number=441", vec![8, 5, 4, 3, 2, 1]),
        ("q=07700%20900107", vec![7]),
        (period.as_str(), vec![8, 7, 6, 5, 4, 3]),
        (format!("{period}&extension=102").as_str(), vec![8, 5, 4, 3]),
    ] {
        assert_eq!(listed(&node, &node.operator, query).await, expected, "{query}");
    }
    for field in ["outcome", "direction", "called_back", "since", "cursor"] {
        let reply = node.get(&format!("{HISTORY}?{field}=perhaps")).await;
        assert_eq!((reply.status, &reply.body["field"]), (400, &json!(field)));
    }
    assert_eq!(node.get("/v1/tenants/globex/interactions").await.body["items"], json!([]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_calls_page_has_its_timeline_and_the_cdrs_of_all_its_calls() {
    let node = with_calls().await;
    let expected = json!([
        ["dialled", DID, null],
        ["schedule", null, "open"],
        ["attempt", "101", "answered_elsewhere"],
        ["forward", MOBILE, "always"],
        ["attempt", MOBILE, "answered"],
        ["connected", null, null],
        ["ended", null, null],
    ]);
    assert_eq!(fields(&node.get(&path_of(3)).await.body["timeline"], &["kind", "to", "result"]), expected);
    let transferred = node.get(&path_of(8)).await.body;
    assert_eq!(fields(&transferred["cdrs"], &["to"]), json!([[DID], ["103"], ["101"], ["102"]]));
    for path in [path_of(9), path_of(3).replace("acme", "globex"), format!("{HISTORY}/nonsense")] {
        assert_eq!(node.get(&path).await.status, 404, "{path}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_sees_only_own_calls_and_not_where_a_colleague_forwards_to() {
    let node = with_calls().await;
    let user = json!({"tenant": "acme", "role": "user", "extension": "101"});
    let token = node.send("POST", "/v1/tokens", &node.operator, user).await.field("token");
    let get = async |path: &str| node.request("GET", path, &token, None, &[]).await;
    assert_eq!(listed(&node, &token, "").await, [12, 10, 8, 7, 6, 5, 3, 2, 1]);
    assert_eq!(listed(&node, &token, "number=441").await, [8, 5, 3, 2, 1]);
    assert!(listed(&node, &token, &format!("number={}", &MOBILE[1..])).await.is_empty());
    assert_eq!(get(&path_of(4)).await.status, 404);
    let forwarded = get(&path_of(3)).await;
    assert!(!forwarded.text.contains(MOBILE), "{}", forwarded.text);
    assert_eq!(json!([forwarded.body["answered_by"], forwarded.body["cost"]]), json!(["102", null]));
    assert_eq!(fields(&forwarded.body["cdrs"], &["to"]), json!([["101"]]));
    assert_eq!(get("/v1/tenants/acme/reports/missed-calls").await.status, 403);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erased_number_is_in_no_item_and_no_timeline() {
    let node = with_calls().await;
    let held = node.get(&format!("/v1/tenants/acme/personal-data?number=%2B{}", &MOBILE[1..])).await;
    assert_eq!(held.body["cdrs"], 2, "one CDR has the number only in its timeline: {}", held.text);
    let erased =
        node.send("POST", "/v1/tenants/acme/erasures", &node.operator, json!({"number": MOBILE})).await;
    assert!(erased.status < 300, "{}", erased.text);
    for path in [HISTORY.to_owned(), path_of(3)] {
        let reply = node.get(&path).await;
        assert!(reply.status == 200 && !reply.text.contains(MOBILE), "{}", reply.text);
    }
    let call = node.get(&path_of(3)).await.body;
    assert_eq!(json!([call["outcome"], call["talk_s"]]), json!(["answered", 60]));
    assert!(listed(&node, &node.operator, &format!("number={}", &MOBILE[1..])).await.is_empty());
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_report_counts_each_unanswered_inbound_call_once_by_number_and_local_hour() {
    let node = with_calls().await;
    let report = async |query: &str| {
        let path = format!("/v1/tenants/acme/reports/missed-calls?since={}&{query}", MONTH_START.rfc3339());
        fields(&node.get(&path).await.body["items"], &["number", "hour", "missed", "voicemail"])
    };
    assert_eq!(report("by=number").await, json!([[DID, null, 2, 1], ["101", null, 0, 1]]));
    let until = format!("until={}", at(5, 0).rfc3339());
    assert_eq!(report(&format!("timezone=UTC&{until}")).await, json!([[DID, 1, 0, 1], [DID, 2, 1, 0]]));
    assert_eq!(
        report(&format!("by=hour&timezone=Asia/Tokyo&{until}")).await,
        json!([[null, 10, 0, 1], [null, 11, 1, 0]])
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_report_of_outcomes_counts_the_rows_of_the_history() {
    let node = with_calls().await;
    let since = MONTH_START.rfc3339();
    let history = node.get(&format!("{HISTORY}?since={since}")).await.body["items"].clone();
    let report =
        node.get(&format!("/v1/tenants/acme/reports/outcomes?since={since}")).await.body["items"].clone();
    let (history, report) = (history.as_array().unwrap(), report.as_array().unwrap());
    assert_eq!(report.iter().map(|row| row["calls"].as_u64().unwrap()).sum::<u64>(), history.len() as u64);
    assert!(report.len() > 1, "{report:?}");
    for (row, outcome) in
        report.iter().flat_map(|row| ["answered", "missed", "voicemail", "failed"].map(|one| (row, one)))
    {
        let listed =
            history.iter().filter(|call| call["direction"] == row["direction"] && call["outcome"] == outcome);
        assert_eq!(row[outcome], listed.count(), "{outcome} in {row}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cdr_of_a_free_inbound_call_has_the_dialled_did() {
    let node = Node::with_tenants().await;
    node.archive(Call::inbound(&node, 1).answers("101", 0, 5, 60).timeline(Vec::new()).cdrs.into_iter())
        .await;
    let cdrs = node.get("/v1/tenants/acme/cdrs").await.body["items"].clone();
    assert_eq!(fields(&cdrs, &["to", "dialled", "cost"]), json!([["101", DID, null]]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_adds_to_the_cost_of_its_call_and_is_no_call_in_a_traffic_report() {
    let node = Node::with_tenants().await;
    let call = Call::inbound(&node, 1).answers(DID, 0, 0, 30).answers("stream", 0, 0, 30).with(|cdr| {
        (cdr.attempt, cdr.id, cdr.cost) = (1_001, format!("{}-1001", cdr.call), Some(Money(250_000)));
    });
    node.archive(call.cdrs.into_iter()).await;
    assert_eq!(fields(&node.get(HISTORY).await.body["items"], &["dialled", "cost"]), json!([[DID, "0.25"]]));
    let rows = node.get("/v1/tenants/acme/reports/traffic").await.body["items"].clone();
    assert_eq!(fields(&rows, &["attempts", "answered", "minutes", "revenue"]), json!([[1, 1, 0.5, "0.25"]]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_a_consultation_nor_a_mailbox_counts_as_an_answer_to_the_caller() {
    let node = Node::with_tenants().await;
    let connected = |second: u64, number: &str| (second, Decision::by(Kind::Connected, number));
    let answered =
        Call::inbound(&node, 1).answers("101", 0, 5, 60).attempt("102", (40, None, 50), Cause::Failed);
    let consultation =
        Call::inbound(&node, 1).answers("102", 20, 25, 50).timeline(vec![connected(25, "102")]).with(|cdr| {
            (cdr.call, cdr.id, cdr.from) = (CallId(99), format!("{}-1", CallId(99)), party("101"));
        });
    let mailbox =
        Call::inbound(&node, 2).rings("101", Cause::NoAnswer).answers("101", 0, 20, 25).timeline(Vec::new());
    let calls = [answered.timeline(vec![connected(5, "101")]), consultation, mailbox];
    node.archive(calls.into_iter().flat_map(|call| call.cdrs)).await;
    let call = node.get(&path_of(1)).await.body;
    assert_eq!(json!([call["answered_by"], call["handled_by"]]), json!(["101", ["101"]]));
    let expected = json!([["dialled"], ["attempt"], ["connected"], ["consulted"], ["attempt"], ["ended"]]);
    assert_eq!(fields(&call["timeline"], &["kind"]), expected);
    let missed = node.get(&path_of(2)).await.body;
    assert_eq!(fields(&missed["timeline"], &["result"]), json!([[null], ["no_answer"], [null]]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_semi_attended_transfer_connects_its_target_once() {
    let node = Node::with_tenants().await;
    let connected = |second: u64, number: &str| (second, Decision::by(Kind::Connected, number));
    let transfer = (22, Decision::by(Kind::Transfer, "101").with_target("102"));
    let first = Call::inbound(&node, 1).answers("101", 0, 5, 26).answers("102", 22, 26, 60);
    let consultation =
        Call::inbound(&node, 1).answers("102", 20, 25, 60).timeline(vec![connected(25, "102")]).with(|cdr| {
            (cdr.call, cdr.id, cdr.from) = (CallId(99), format!("{}-1", CallId(99)), party("101"));
        });
    let calls = [first.timeline(vec![connected(5, "101"), transfer, connected(26, "102")]), consultation];
    node.archive(calls.into_iter().flat_map(|call| call.cdrs)).await;
    let expected =
        json!([["dialled"], ["attempt"], ["connected"], ["transfer"], ["attempt"], ["connected"], ["ended"]]);
    assert_eq!(fields(&node.get(&path_of(1)).await.body["timeline"], &["kind"]), expected);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_lists_the_recording_of_its_consultation() {
    let node = with_calls().await;
    let recording = |call: u128| {
        let (id, interaction) = (format!("r{call}"), InteractionId(call + 1_000));
        ConfigChange::put("acme", Recording { id, call: CallId(call), interaction, ..Recording::default() })
    };
    let store = Command::Configure { changes: [7, 8, 9].map(recording).into() };
    node.cluster
        .propose(Principal::Node(node.cluster.node_id()), None, store)
        .await
        .unwrap()
        .outcome
        .unwrap();
    assert_eq!(fields(&node.get(&path_of(8)).await.body["recordings"], &["id"]), json!([["r8"], ["r9"]]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_history_that_lacks_older_calls_says_so() {
    let node = Node::with_tenants().await;
    let old = Call::inbound(&node, 1).rings("101", Cause::NoAnswer).cdrs.remove(0);
    let copy = |nth: u128| {
        let (call, interaction) = (CallId(nth), InteractionId(nth));
        Cdr { id: format!("{call}-1"), call, interaction, ..old.clone() }
    };
    // More than a query waits for. No job runs here, so the history does not add them later.
    node.archive((10_000..31_000).map(copy)).await;
    let empty = node.get(HISTORY).await;
    assert_eq!((empty.column("id").len(), &empty.body["incomplete"]), (0, &json!(true)));

    node.archive(Call::inbound(&node, 24).rings("101", Cause::NoAnswer).cdrs.into_iter()).await;
    let since = format!("since={}", at(24, 0).rfc3339());
    for (query, flag) in [("limit=5", json!(true)), (since.as_str(), Value::Null)] {
        let page = node.get(&format!("{HISTORY}?{query}")).await;
        assert_eq!((page.column("id").len(), &page.body["incomplete"]), (1, &flag), "{query}");
    }
    assert_eq!(node.get(&format!("{HISTORY}?format=csv")).await.status, 503);
    assert_eq!(node.get(&format!("{HISTORY}?format=csv&{since}")).await.status, 200);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn blocked_callers_mailbox_logins_and_feature_codes_are_not_missed() {
    let node = Node::with_tenants().await;
    let blocking = json!({"number": "102", "password": "very-secret", "refuses": [caller(2)]});
    node.apply(json!({"tenants": [{"name": "acme", "extensions": [blocking]}]})).await;
    let call = |id| Call::inbound(&node, id);
    let code = |dialled: Call, name: &str| {
        dialled.with(|cdr| {
            (cdr.direction, cdr.from, cdr.to.name) = (CallDirection::Internal, party("101"), name.to_owned());
        })
    };
    let reached = || Decision::by(Kind::Mailbox, "290");
    let at_login = |id| call(id).answers(DID, 0, 0, 3).answers("mailbox:290", 3, 3, 30);
    let calls = [
        call(1).rings(DID, Cause::CallerBlocked),
        // The phone declined this call, and its user blocked the caller later.
        call(2).rings("102", Cause::Declined),
        call(3).rings("102", Cause::Declined),
        at_login(4).timeline(vec![(0, reached()), (9, reached().with_result("login"))]),
        at_login(5).timeline(vec![(0, reached())]),
        code(call(6).rings("*281", Cause::Declined), "Settings"),
        code(call(7).answers("*281", 0, 0, 2), "Settings"),
        code(call(8).rings("*3102", Cause::Declined), "Supervision"),
        code(call(9).rings("102", Cause::Declined), "Settings"),
    ];
    node.archive(calls.into_iter().flat_map(|call| call.cdrs)).await;
    let expected = json!([
        ["missed", null, null],
        ["failed", null, null],
        ["answered", "setting", null],
        ["failed", "setting", null],
        ["missed", null, false],
        ["answered", "mailbox_login", null],
        ["missed", null, false],
        ["missed", null, false],
        ["failed", "blocked", null],
    ]);
    let items = node.get(HISTORY).await.body["items"].clone();
    assert_eq!(fields(&items, &["outcome", "outcome_detail", "called_back"]), expected);
    assert_eq!(listed(&node, &node.operator, "called_back=false").await, [5, 3, 2]);
    let report = format!("/v1/tenants/acme/reports/missed-calls?since={}&by=number", MONTH_START.rfc3339());
    let rows = node.get(&report).await.body["items"].clone();
    assert_eq!(fields(&rows, &["number", "missed"]), json!([[DID, 1], ["102", 2]]));
    let entries = node.get(&path_of(4)).await.body["timeline"].clone();
    let expected = json!([["dialled", null], ["mailbox", null], ["mailbox", "login"], ["ended", null]]);
    assert_eq!(fields(&entries, &["kind", "result"]), expected);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_numbers_next_user_sees_nothing_of_the_predecessor() {
    const ACME: &str = "/v1/tenants/acme";
    let node = Node::with_tenants().await;
    let post = async |path: &str, body| {
        let reply = node.send("POST", &format!("{ACME}/{path}"), &node.operator, body).await;
        assert!(reply.status < 300, "{}", reply.text);
    };
    let hire = async || {
        let extensions = json!([{"number": "150", "password": "very-secret"}]);
        node.apply(json!({"tenants": [{"name": "acme", "extensions": extensions}]})).await;
    };
    let talk = async |id: u64, start: ClusterTime| {
        let call = Call::inbound(&node, id).answers("150", 0, 5, 60);
        let call = call.with(|cdr| (cdr.start, cdr.answer, cdr.end) = (start, Some(start), start));
        node.archive(call.cdrs.into_iter()).await;
        let recording =
            Recording { id: format!("r{id}"), start, parties: vec![party("150")], ..Recording::default() };
        let store = Command::Configure { changes: vec![ConfigChange::put("acme", recording)] };
        let stored = node.cluster.propose(Principal::Node(node.cluster.node_id()), None, store).await;
        stored.unwrap().outcome.unwrap();
    };
    let sees_only = async |own: u64| {
        let user = json!({"tenant": "acme", "role": "user", "extension": "150"});
        let token = node.send("POST", "/v1/tokens", &node.operator, user).await.field("token");
        let get = async |path: &str| node.request("GET", path, &token, None, &[]).await;
        for list in ["cdrs", "interactions", "recordings"] {
            let reply = get(&format!("{ACME}/{list}")).await;
            assert_eq!(reply.column("id").len(), 1, "{}", reply.text);
        }
        for (id, call) in [(1, CallId(1)), (2, CallId(2))] {
            for path in [
                path_of(id.into()),
                format!("{ACME}/recordings/r{id}"),
                format!("{ACME}/calls/{call}/quality-reports"),
            ] {
                assert_eq!(get(&path).await.status, if id == own { 200 } else { 404 }, "{path}");
            }
            assert_eq!(get(&format!("/v1/search?q={call}")).await.text.contains("Ended call"), id == own);
        }
    };
    let remove_and_restore = async || {
        post("people/150/remove", json!({})).await;
        let id =
            node.get(&format!("{ACME}/changes")).await.body["items"][0]["id"].to_string().replace('"', "");
        post(&format!("changes/{id}/undo"), json!({})).await;
    };
    hire().await;
    talk(1, node.cluster.view().time.shifted(-60_000)).await;
    remove_and_restore().await;
    sees_only(1).await;
    post("people/150/remove", json!({})).await;
    hire().await;
    talk(2, node.cluster.view().time).await;
    sees_only(2).await;
    remove_and_restore().await;
    sees_only(2).await;
    assert_eq!(node.get(&format!("{ACME}/recordings")).await.column("id"), ["r1", "r2"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn outcomes_are_grouped_by_dialled_number_and_by_extension() {
    let node = Node::with_tenants().await;
    let connected = || vec![(5, Decision::by(Kind::Connected, "101"))];
    let calls = [
        Call::inbound(&node, 1).answers("101", 0, 5, 65).timeline(connected()),
        Call::inbound(&node, 2)
            .rings("101", Cause::NoAnswer)
            .rings("101", Cause::NoAnswer)
            .timeline(Vec::new()),
        Call::inbound(&node, 3).answers(MOBILE, 0, 5, 15).paid_by("101").packets(9, 9),
    ];
    node.archive(calls.into_iter().flat_map(|call| call.cdrs).collect::<Vec<_>>().into_iter()).await;
    let report = async |by: &str| {
        let path = format!("/v1/tenants/acme/reports/outcomes?since={}&by={by}", MONTH_START.rfc3339());
        fields(&node.get(&path).await.body["items"], &["key", "direction", "answered", "missed", "talk_s"])
    };
    assert_eq!(report("number").await, json!([[DID, "inbound", 1, 1, 60]]));
    assert_eq!(
        report("extension").await,
        json!([["101", "inbound", 1, 1, 60], ["101", "outbound", 1, 0, 10]])
    );
    node.stop().await;
}
