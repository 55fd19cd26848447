//! Caller lookup, screen pops and call logging, with fakes of EspoCRM and Zammad.

pub(crate) mod fake;

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use self::fake::{FakeCrm, Gate, Request};
use crate::support::carrier::add_carrier;
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually, timing};

pub(crate) const DANA: &str = "+442079460321";
/// The DID that rings the desk.
pub(crate) const DIRECT: &str = "sip:+442075866671@127.0.0.1";
/// The DID whose flow rings the desk, and then the agent.
const FLOW: &str = "sip:+442075866672@127.0.0.1";

/// A tenant with two phones and a carrier, all at node 1.
pub(crate) struct Office {
    pub(crate) carrier: Phone,
    pub(crate) desk: Phone,
    pub(crate) agent: Phone,
}

impl Office {
    pub(crate) fn open(demo: &Demo) -> Office {
        let [desk, agent] = [(); 2].map(|()| Phone::registered(demo, &demo.account(), 1));
        let steps = json!({
            "desk": {"dial": {"to": [desk.account.number]}, "then": {"busy": "agent"}},
            "agent": {"dial": {"to": [agent.account.number]}},
        });
        let config = json!({
            "inner_networks": [{"network": format!("127.0.{}.0/24", demo.host().octets()[2])}],
            "tenants": [{
                "name": "acme",
                "extensions": [{"number": agent.account.number, "email": "agent@acme.example"}],
                "flows": [{"name": "sales", "start": "desk", "steps": steps}],
                "numbers": [
                    {"number": "+442075866671", "to": {"extension": desk.account.number}},
                    {"number": "+442075866672", "to": {"flow": "sales"}},
                ],
            }],
        });
        Office { carrier: add_carrier(demo, config), desk, agent }
    }

    /// Rings the desk, which is busy. Returns the `From` that it saw.
    pub(crate) fn missed_call(&mut self, number: &str) -> String {
        let mut out = self.carrier.call_as(number, DIRECT);
        let mut ringing = self.desk.ring_incoming();
        self.desk.answer(&mut ringing, 486, "Busy Here");
        self.carrier.expect(&mut out, 486);
        from_of(&ringing)
    }
}

pub(crate) fn connect(demo: &Demo, crms: &Value) {
    demo.apply(&json!({"tenants": [{"name": "acme", "crms": crms}]}));
    demo.await_applied();
}

pub(crate) fn from_of(call: &Call) -> String {
    call.invite.get("From").expect("a From").to_owned()
}

pub(crate) fn espocrm(fake: &FakeCrm) -> Value {
    json!({"name": "espo", "template": "espocrm", "url": fake.url, "secrets": {"api_key": "espo-key"}})
}

/// An EspoCRM that knows Dana and the agent, and remembers its calls.
pub(crate) fn espocrm_response(request: &Request, before: &[Request]) -> (u16, Value) {
    let list = |has: bool, record: Value| (200, json!({"list": Vec::from_iter(has.then_some(record))}));
    let is_logged = |post: &Request| {
        let id =
            post.json()["description"].as_str().and_then(|text| Some(text.rsplit_once(' ')?.1.to_owned()));
        id.is_some_and(|id| request.line.contains(&id))
    };
    match request.line.split('?').next().unwrap_or_default() {
        _ if !request.headers.contains(&"x-api-key: espo-key".to_owned()) => (401, Value::Null),
        "GET /api/v1/Contact" => list(
            request.line.contains("=079460321"),
            json!({"id": "c1", "name": "Dana Reyes", "accountName": "Northwind"}),
        ),
        "GET /api/v1/Lead" | "GET /api/v1/Account" => list(false, Value::Null),
        "GET /api/v1/User" => list(request.line.contains("=agent@acme.example"), json!({"id": "u1"})),
        "GET /api/v1/App/user" => (200, json!({"user": {"id": "api"}})),
        "GET /api/v1/Call" => list(before.iter().any(is_logged), json!({"id": "k1"})),
        "POST /api/v1/Call" => (200, json!({"id": "k1"})),
        _ => (404, Value::Null),
    }
}

#[test]
fn a_slow_crm_names_the_caller_pops_up_and_logs_each_call() {
    let (demo, gate) = (Demo::start(), Gate::default());
    let (mut office, slow) = (Office::open(&demo), gate.clone());
    let espo = FakeCrm::start(demo.host(), move |request, before| {
        slow.wait();
        espocrm_response(request, before)
    });
    let zammad = FakeCrm::start(demo.host(), |_, _| (200, json!({})));
    let help_desk =
        json!({"name": "help", "template": "zammad", "url": zammad.url, "secrets": {"cti_token": "t0k"}});
    connect(&demo, &json!([espocrm(&espo), help_desk]));
    let events = || zammad.requests("POST /api/v1/cti/t0k").iter().map(Request::json).collect::<Vec<Value>>();

    // The first phone rings while the CRM is silent. The name then reaches the call, and the flow's next phone.
    let began = Instant::now();
    let mut out = office.carrier.call_as(DANA, FLOW);
    let mut first = office.desk.ring_incoming();
    assert!(began.elapsed() < timing::limit(Duration::from_millis(500)));
    gate.open();
    assert!(!from_of(&first).contains("Dana"), "{}", from_of(&first));
    eventually(SOON, "the call has the name", || {
        demo.items(2, "/v1/tenants/acme/calls")
            .into_iter()
            .find(|call| call.to_string().contains("Dana Reyes"))
    });
    office.desk.answer(&mut first, 486, "Busy Here");
    let mut second = office.agent.ring_incoming();
    assert!(from_of(&second).starts_with("\"Dana Reyes\" <sip:+442079460321@"), "{}", from_of(&second));

    let pops = format!("/v1/tenants/acme/screen-pops?extension={}", office.agent.account.number);
    let pop =
        eventually(SOON, "a pop", || demo.items(3, &pops).into_iter().find(|pop| !pop["record"].is_null()));
    let link = format!("{}/#Contact/view/c1", espo.url);
    assert_eq!(
        pop["record"],
        json!({"source": "EspoCRM", "name": "Dana Reyes", "company": "Northwind", "link": link})
    );
    assert_eq!(pop["is_answered"], false);
    office.agent.answer(&mut second, 200, "OK");
    office.carrier.expect(&mut out, 200);
    eventually(SOON, "Zammad knows of the answer", || {
        events().into_iter().find(|event| event["event"] == "answer")
    });
    office.carrier.hang_up(&mut out);
    office.agent.await_bye(&second);

    // The cache names the next call at once, and the phone book comes before it.
    assert!(office.missed_call(DANA).starts_with("\"Dana Reyes\""));
    let contact = json!({"id": "d", "name": "Dana (board)", "numbers": [{"number": "+44 20 7946 0321"}]});
    demo.apply(&json!({"tenants": [{"name": "acme", "contacts": [contact]}]}));
    assert!(office.missed_call(DANA).starts_with("\"Dana (board)\""));

    let logged =
        eventually(2 * SOON, "three calls", || Some(espo.requests("POST ")).filter(|all| all.len() >= 3));
    let entry = |post: &Request| {
        json!(
            ["name", "direction", "status", "parentId", "assignedUserId"].map(|key| post.json()[key].clone())
        )
    };
    let missed = json!(["Missed call from +442079460321", "Inbound", "Not Held", "c1", "api"]);
    let answered = json!(["Call from +442079460321", "Inbound", "Held", "c1", "u1"]);
    let mut entries: Vec<Value> = logged.iter().map(entry).collect();
    entries.sort_by_key(Value::to_string);
    assert_eq!(entries, [answered, missed.clone(), missed]);
    let all = eventually(2 * SOON, "three hang-ups", || {
        Some(events()).filter(|all| all.iter().filter(|event| event["event"] == "hangup").count() >= 3)
    });
    let of_first: Vec<&Value> = all.iter().filter(|event| event["callId"] == pop["call"]).collect();
    assert_eq!(
        of_first.iter().map(|event| &event["event"]).collect::<Vec<_>>(),
        ["newCall", "answer", "hangup"]
    );
    assert_eq!(
        [&of_first[2]["from"], &of_first[2]["direction"], &of_first[2]["cause"]],
        ["442079460321", "in", "normalClearing"]
    );
    eventually(SOON, "the CDR has the late name", || {
        let cdrs = demo.items(1, "/v1/tenants/acme/cdrs");
        cdrs.into_iter()
            .find(|cdr| cdr["to"] == office.agent.account.number.as_str() && cdr["from_name"] == "Dana Reyes")
    });
}
