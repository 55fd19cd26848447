//! The built-in templates that have no real server here, each against a fake that has its vendor's documented responses.

use serde_json::{Value, json};

use crate::integrations::crm::fake::{FakeCrm, Request};
use crate::integrations::crm::{DANA, Office, connect};
use crate::integrations::crm_faults::test_lookup;
use crate::support::demo::Demo;
use crate::support::{SOON, eventually};

const PHONE: &str = "(020) 7946-0321";

struct Case {
    /// The connection, without its name and URL.
    crm: Value,
    /// The header that each request but the login needs.
    authorization: &'static str,
    /// The response to each request whose line starts like this. The last one logs the call.
    routes: Vec<(&'static str, Value)>,
    /// The end of the record's link.
    link: &'static str,
    /// JSON pointers into the logged call, with their values.
    logged: Vec<(&'static str, Value)>,
}

fn salesforce() -> Case {
    let dana = json!({"attributes": {"type": "Contact"}, "Id": "003A", "Name": "Dana Reyes", "Account": {"Name": "Northwind"}});
    Case {
        crm: json!({"template": "salesforce", "parameters": {"client_id": "i"}, "secrets": {"client_secret": "s"}}),
        authorization: "authorization: Bearer fresh",
        routes: vec![
            ("GET /services/data/v62.0/search?q=FIND {442079460321 OR ", json!({"searchRecords": [dana]})),
            ("GET /services/data/v62.0/query?q=SELECT Id FROM ", json!({"records": []})),
            ("POST /services/data/v62.0/sobjects/Task", json!({"id": "00TA", "success": true})),
        ],
        link: "/003A",
        logged: vec![
            ("/WhoId", json!("003A")),
            ("/CallType", json!("Inbound")),
            ("/CallDurationInSeconds", json!(0)),
        ],
    }
}

fn hubspot() -> Case {
    let dana = json!({"id": "51", "properties": {"firstname": "Dana", "lastname": "Reyes", "company": "Northwind", "phone": PHONE}});
    Case {
        crm: json!({"template": "hubspot", "parameters": {"portal": "7"}, "secrets": {"token": "pat"}}),
        authorization: "authorization: Bearer pat",
        routes: vec![
            ("POST /crm/objects/2026-03/contacts/search", json!({"results": [dana]})),
            ("POST /crm/objects/2026-03/calls/search", json!({"results": []})),
            ("GET /crm/owners/2026-03", json!({"results": []})),
            ("POST /crm/objects/2026-03/calls", json!({"id": "9"})),
        ],
        link: "app.hubspot.com/contacts/7/record/0-1/51",
        logged: vec![
            ("/associations/0/to/id", json!("51")),
            ("/properties/hs_call_status", json!("NO_ANSWER")),
        ],
    }
}

fn suitecrm() -> Case {
    let attributes = json!({"first_name": "Dana", "last_name": "Reyes", "account_name": "Northwind", "phone_mobile": PHONE});
    Case {
        crm: json!({"template": "suitecrm", "parameters": {"client_id": "i"}, "secrets": {"client_secret": "s"}}),
        authorization: "authorization: Bearer fresh",
        routes: vec![
            (
                "GET /Api/V8/module/Contacts?",
                json!({"data": [{"type": "Contact", "id": "c1", "attributes": attributes}]}),
            ),
            ("GET /Api/V8/module/", json!({"data": []})),
            ("POST /Api/V8/module", json!({"data": {"id": "k1"}})),
        ],
        link: "/index.php?module=Contacts&action=DetailView&record=c1",
        logged: vec![
            ("/data/attributes/parent_id", json!("c1")),
            ("/data/attributes/status", json!("Not Held")),
        ],
    }
}

fn sugarcrm() -> Case {
    let dana = json!({"_module": "Leads", "id": "l1", "full_name": "Dana Reyes", "account_name": "Northwind", "phone_work": PHONE});
    Case {
        crm: json!({"template": "sugarcrm", "parameters": {"username": "u"}, "secrets": {"password": "p"}}),
        authorization: "oauth-token: fresh",
        routes: vec![
            ("POST /rest/v11/Contacts/filter", json!({"records": []})),
            ("POST /rest/v11/Leads/filter", json!({"records": [dana]})),
            ("POST /rest/v11/Users/filter", json!({"records": []})),
            ("POST /rest/v11/Calls", json!({"id": "k1"})),
        ],
        link: "/#Leads/l1",
        logged: vec![
            ("/parent_type", json!("Leads")),
            ("/direction", json!("Inbound")),
            ("/duration_hours", json!(0)),
        ],
    }
}

fn odoo() -> Case {
    let dana = json!({"id": 7, "name": "Dana Reyes", "commercial_company_name": "Northwind", "phone": PHONE});
    Case {
        crm: json!({"template": "odoo", "secrets": {"api_key": "k"}}),
        authorization: "authorization: Bearer k",
        routes: vec![
            (
                "POST /json/2/res.partner/search_read",
                json!([{"id": 6, "name": "Other", "phone": false}, dana]),
            ),
            ("POST /json/2/mail.message/search_read", json!([])),
            ("POST /json/2/res.partner/message_post", json!([12])),
        ],
        link: "/odoo/res.partner/7",
        logged: vec![("/ids", json!([7])), ("/subtype_xmlid", json!("mail.mt_note"))],
    }
}

/// The first OAuth token is already expired when it is used.
fn serve(demo: &Demo, case: &Case) -> FakeCrm {
    let (routes, authorization) = (case.routes.clone(), case.authorization.to_owned());
    let is_login = |request: &Request| request.line.ends_with("token") && request.body.contains("grant_type");
    FakeCrm::start(demo.host(), move |request, before| {
        let route = routes.iter().find(|(start, _)| request.line.starts_with(start));
        match route {
            _ if is_login(request) => {
                (200, json!({"access_token": if before.is_empty() { "stale" } else { "fresh" }}))
            }
            _ if !request.headers.contains(&authorization) => (401, Value::Null),
            Some((_, response)) => (200, response.clone()),
            None => (404, Value::Null),
        }
    })
}

#[test]
fn each_template_finds_a_caller_and_logs_a_call() {
    let demo = Demo::start();
    let mut office = Office::open(&demo);
    for mut case in [salesforce(), hubspot(), suitecrm(), sugarcrm(), odoo()] {
        let (fake, name) = (serve(&demo, &case), case.crm["template"].as_str().expect("a name").to_owned());
        (case.crm["name"], case.crm["url"]) = (json!(name), json!(fake.url));
        connect(&demo, &json!([case.crm]));
        let result = test_lookup(&demo, &name, DANA);
        assert_eq!(
            [&result["record"]["name"], &result["record"]["company"]],
            ["Dana Reyes", "Northwind"],
            "{name}: {result}"
        );
        assert!(result["record"]["link"].as_str().is_some_and(|link| link.ends_with(case.link)), "{result}");
        office.missed_call(DANA);
        let line = case.routes.last().expect("a route").0;
        let post =
            eventually(2 * SOON, &name, || fake.requests(line).into_iter().find(|one| one.line == line));
        for (pointer, value) in &case.logged {
            assert_eq!(post.json().pointer(pointer), Some(value), "{name}: {}", post.body);
        }
        assert!(post.body.contains("Missed call from +442079460321"), "{}", post.body);
    }
}
