//! Do not disturb from Outlook calendars, against a fake of Microsoft Graph.

use std::time::Duration;

use serde_json::{Value, json};

use crate::support::demo::{Account, Demo};
use crate::support::eventually;
use crate::support::phone::Phone;
use crate::support::web::{self, ReceivedRequest};

/// Ann's meeting is on the second page. Graph knows no Ben, and throttles Carla's mailbox.
fn graph(request: &ReceivedRequest) -> (u16, String) {
    let (line, host) = (request.request_line(), request.header("host").unwrap_or_default());
    let at = |hours: i64| {
        let time = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(hours);
        json!({"dateTime": time.strftime("%Y-%m-%dT%H:%M:%S.0000000").to_string(), "timeZone": "UTC"})
    };
    let (status, body) = match line {
        "POST /acme.example/oauth2/v2.0/token" if request.body.contains("client_secret=right") => {
            (200, json!({"access_token": "eyJ", "expires_in": 3_599}))
        }
        _ if line.starts_with("POST") => (401, json!({"error": "invalid_client"})),
        _ if request.header("authorization") != Some("Bearer eyJ") => (401, json!({})),
        "GET /more?$skip=100" => (200, json!({"value": [{"showAs": "busy", "start": at(-1), "end": at(1)}]})),
        _ if line.starts_with("GET /v1.0/users/ann@acme.example/calendarView?startDateTime=") => {
            (200, json!({"value": [], "@odata.nextLink": format!("http://{host}/more?$skip=100")}))
        }
        _ if line.contains("carla@") => (429, json!({"error": {"code": "ApplicationThrottled"}})),
        _ => (404, json!({"error": {"code": "ErrorInvalidUser"}})),
    };
    (status, body.to_string())
}

fn set_mailbox(demo: &Demo, account: &Account, mailbox: &str) {
    let extension = json!({"number": account.number, "calendar": {"mailbox": mailbox}});
    demo.apply(&json!({"tenants": [{"name": "acme", "extensions": [extension]}]}));
}

#[track_caller]
fn await_field(demo: &Demo, path: &str, field: &str, part: &str) {
    eventually(Duration::from_secs(40), &format!("{path} has {part:?} in {field}"), || {
        let shown: Value =
            serde_json::from_str(&demo.get(2, &format!("/v1/tenants/acme/{path}")).ok()?.1).ok()?;
        shown[field].as_str()?.contains(part).then_some(())
    });
}

#[test]
fn a_meeting_in_outlook_sets_do_not_disturb_and_each_failure_is_explained() {
    let demo = Demo::start();
    let (microsoft, received) = web::serve(graph);
    let connect = |secret: &str| {
        let url = format!("http://{microsoft}");
        let app = json!({"name": "outlook", "directory_id": "acme.example", "client_id": "app",
            "client_secret": secret, "login_url": url, "graph_url": url});
        demo.apply(&json!({"inner_networks": [{"network": "127.0.0.1/32"}],
            "tenants": [{"name": "acme", "microsoft_apps": [app]}]}));
    };
    let [a, b, c] = [(); 3].map(|()| demo.account());
    let extension = |account: &Account| format!("extensions/{}", account.number);
    set_mailbox(&demo, &a, "ann@acme.example");
    await_field(&demo, &extension(&a), "calendar_error", "no Microsoft app");
    connect("wrong");
    await_field(&demo, "microsoft-apps/outlook", "last_error", "invalid_client");
    connect("right");
    await_field(&demo, &extension(&a), "busy_until", "T");
    set_mailbox(&demo, &b, "ben@acme.example");
    await_field(&demo, &extension(&b), "calendar_error", "check the mailbox's address");
    set_mailbox(&demo, &c, "carla@acme.example");
    await_field(&demo, &extension(&c), "calendar_error", "limits the requests");
    set_mailbox(&demo, &b, "benjamin@acme.example");
    await_field(&demo, &extension(&b), "calendar_error", "limits the requests");

    let requests: Vec<ReceivedRequest> = received.try_iter().collect();
    assert_eq!(requests.iter().filter(|request| request.body.contains("client_secret=right")).count(), 1);
    assert!(
        !requests.iter().any(|request| request.request_line().contains("benjamin")),
        "a request during the pause"
    );
    let (_ann, mut ben) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    let mut call = ben.call(&a.number);
    ben.expect(&mut call, 486);
}
