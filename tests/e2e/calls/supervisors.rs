//! A supervisor monitors an agent's call, whispers, barges in, and takes the call over.

use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::time::Duration;

const AGENT: f64 = 500.0;
const CUSTOMER: f64 = 900.0;
const SUPERVISOR: f64 = 1_300.0;

/// Whether the phone's last second of audio has all tones in `heard`, and none in `not`.
fn hears(phone: &Baresip, heard: &[f64], not: &[f64]) -> bool {
    let Some(last) = phone.received_audio().map(|heard| heard.last_second()) else { return false };
    heard.iter().all(|tone| last.energy_share(*tone) > 0.2)
        && not.iter().all(|tone| last.energy_share(*tone) < 0.05)
}

#[test]
fn a_supervisor_monitors_whispers_barges_and_takes_over() {
    let demo = Demo::start();
    let [a, b, c] = [(); 3].map(|()| demo.account());
    let user =
        json!({"email": "sue@acme.example", "name": "Sue", "role": "supervisor", "extension": c.number});
    let body = json!({"tenants": [{"name": "acme", "users": [user]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    let phone = |account, node: u8, tone| {
        let at = (demo.host(), 5060 + 10 * u16::from(node)).into();
        let phone = Baresip::start_at(at, "udp", account, demo.sip(node).into(), tone);
        (1..=3).for_each(|node| demo.await_registrations(node, account, 1));
        phone
    };
    let (agent, customer, supervisor) =
        (phone(&a, 1, AGENT), phone(&b, 2, CUSTOMER), phone(&c, 3, SUPERVISOR));
    customer.dial(&a);
    let await_all = |what: &str, fits: &dyn Fn() -> bool| {
        eventually(Duration::from_secs(30), what, || fits().then_some(()));
    };
    await_all("two-way audio", &|| hears(&agent, &[CUSTOMER], &[]) && hears(&customer, &[AGENT], &[]));

    // Only a supervisor may monitor; the agent would hear that there is no such call.
    supervisor.command("dial", &format!("sip:*3{}@{}", a.number, a.domain));
    await_all("monitor: neither party hears the supervisor", &|| {
        hears(&supervisor, &[AGENT, CUSTOMER], &[])
            && hears(&agent, &[CUSTOMER], &[SUPERVISOR])
            && hears(&customer, &[AGENT], &[SUPERVISOR])
    });
    let press = |key: &str, what: &str, fits: &dyn Fn() -> bool| {
        eventually(Duration::from_secs(30), what, || {
            supervisor.command("sndcode", key);
            std::thread::sleep(Duration::from_millis(2_500));
            fits().then_some(())
        });
    };
    press("2", "whisper: only the agent hears the supervisor", &|| {
        hears(&agent, &[CUSTOMER, SUPERVISOR], &[AGENT]) && hears(&customer, &[AGENT], &[SUPERVISOR])
    });
    press("3", "barge: both parties hear the supervisor", &|| {
        hears(&agent, &[CUSTOMER, SUPERVISOR], &[AGENT])
            && hears(&customer, &[AGENT, SUPERVISOR], &[CUSTOMER])
    });
    let audit = demo.items(2, "/v1/audit").iter().map(ToString::to_string).collect::<String>();
    let record = |how: &str| {
        format!("user sue@acme.example at extension acme/{} {how} extension acme/{}", c.number, a.number)
    };
    for how in ["listens to", "whispers to", "joins"] {
        assert!(audit.contains(&record(how)), "{audit}");
    }

    supervisor.command("sndcode", "4");
    await_all("the supervisor replaces the agent", &|| {
        hears(&supervisor, &[CUSTOMER], &[AGENT]) && hears(&customer, &[SUPERVISOR], &[AGENT])
    });
    supervisor.command("hold", "");
    // The supervisor can hold and resume the call. baresip stops recording at the first hold.
    for (command, is_held) in [("hold", true), ("resume", false)] {
        supervisor.command(command, "");
        await_all("the hold state changes", &|| {
            let held = |call: &Value| {
                call["legs"].as_array().is_some_and(|legs| legs.iter().any(|leg| leg["held"] == true))
            };
            let calls = demo.items(2, "/v1/calls");
            !calls.is_empty() && calls.iter().all(|call| held(call) == is_held)
        });
    }
    let audit = demo.items(2, "/v1/audit").iter().map(ToString::to_string).collect::<String>();
    assert!(audit.contains(&record("takes the place of")), "{audit}");
    customer.hang_up();
    demo.await_no_calls(&a);
}

#[test]
fn a_supervisor_with_queues_hangs_up_no_other_call() {
    let demo = Demo::start();
    let agent = demo.account();
    let users = json!([{"email": "sue@acme.example", "role": "supervisor", "queues": ["sales"]},
        {"email": "tom@acme.example", "role": "supervisor"}]);
    let queues = json!([{"name": "sales", "agents": [agent.number]}]);
    demo.apply(&json!({"tenants": [{"name": "acme", "queues": queues, "users": users}]}));
    let _call = ConnectedCall::begin(&demo, (1, 2));
    let call = eventually(SOON, "the call", || demo.items(1, "/v1/calls").pop());
    let path = format!("/v1/tenants/acme/calls/{}", call["id"].as_str().expect("an ID"));
    let [sue, tom] = ["sue@acme.example", "tom@acme.example"].map(|user| {
        let made = demo.request(1, "POST", "/v1/tokens", &json!({"user": user}).to_string());
        let made: Value = serde_json::from_str(&made.expect("the node answers").1).expect("JSON");
        made["token"].as_str().expect("a token").to_owned()
    });
    assert_eq!(demo.status_for(&sue, 1, "DELETE", &path), 404);
    assert_eq!(demo.status_for(&sue, 1, "GET", &path), 200);
    assert_eq!(demo.status_for(&tom, 1, "DELETE", &path), 204);
}
