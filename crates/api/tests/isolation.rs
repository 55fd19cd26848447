//! Tests tenant isolation and role-based access control: every role calls every route of the OpenAPI document.

use crate::node::Node;
use serde_json::{Value, json};

/// Routes that need no token (`/sip` uses SIP digest authentication, and the webhook a signature), and the tenant list,
/// which is filtered by token.
const PUBLIC_ROUTES: &[&str] = &[
    "/v1/docs",
    "/healthz",
    "/readyz",
    "/metrics",
    "/sip",
    "/v1/openapi.json",
    "/v1/payment-gateways/{name}/webhook",
    "/v1/sms-gateways/{name}/webhook",
    "/v1/stir-certificates/{file}",
    "/2010-04-01/Accounts/{tenant}/Calls/{file}",
    "/v1/tenants",
];

/// The provider's lists, which other roles get narrowed to the tenants that they may see.
const NARROWED_ROUTES: &[&str] = &[
    "/v1/accounts",
    "/v1/alerts",
    "/v1/event-types",
    "/v1/public-holidays",
    "/v1/public-holidays/{country}",
    "/v1/prompt-sets",
    "/v1/prompt-sets/{language}",
    "/v1/prompt-sets/{language}/{prompt}",
    "/v1/search",
    "/v1/line-tests",
    "/v1/line-tests/{id}",
    "/v1/banners",
    "/v1/bank-balances",
    "/v1/bank-statements",
    "/v1/bank-transfers",
    "/v1/bank-transfers/{id}/assign",
    "/v1/bank-transfers/{id}/classify",
    "/v1/bank-transfers/{id}/ignore",
    "/v1/bank-transfers/{id}/unassign",
    "/v1/blocks",
    "/v1/closed-periods",
    "/v1/customer-changes",
    "/v1/customer-changes/{id}",
    "/v1/customer-changes/{id}/undo",
    "/v1/debit-collection-preview",
    "/v1/debit-collections",
    "/v1/debit-collections/{id}/cancel",
    "/v1/debit-collections/{id}/confirm",
    "/v1/debit-collections/{id}/file",
    "/v1/mandates",
    "/v1/journal",
    "/v1/reports/balances",
    "/v1/reports/receivables",
    "/v1/reports/lost-customers",
    "/v1/reports/margins",
    "/v1/reports/recurring-revenue",
    "/v1/reports/sales",
    "/v1/reports/tax",
    "/v1/cdrs",
    "/v1/invoices",
    "/v1/impact",
    "/v1/issuers",
    "/v1/issuers/{key}",
    "/v1/plans",
    "/v1/plans/{key}",
    "/v1/rate-decks",
    "/v1/rate-decks/{key}",
    "/v1/rate-decks/{key}/rates",
    "/v1/rate-decks/{key}/versions",
    "/v1/rate-decks/{key}/versions/{version}",
    "/v1/offers",
    "/v1/orders",
    "/v1/payments",
    "/v1/port-orders",
    "/v1/reports/traffic",
    "/v1/reports/quality",
];

/// The roles of tenant tokens, from least to most privileged.
const ROLES: [&str; 4] = ["user", "supervisor", "tenant_admin", "reseller"];
const STAFF: [&str; 3] = ["support", "billing", "viewer"];

/// Creates a token of this tenant for each role.
async fn tokens(node: &Node, tenant: &str) -> Vec<String> {
    let mut created = Vec::new();
    for role in ROLES {
        let mut body = json!({"tenant": tenant, "role": role});
        if role == "user" {
            body["extension"] = "101".into();
        }
        let reply = node.request("POST", "/v1/tokens", &node.operator, Some(&body), &[]).await;
        assert_eq!((reply.status, &reply.body["role"]), (201, &role.into()), "{}", reply.text);
        created.push(reply.body["token"].as_str().unwrap().to_owned());
    }
    created
}

/// The path and method of each protected operation in the OpenAPI document.
fn protected_operations(document: &Value) -> Vec<(String, String)> {
    let paths = document["paths"].as_object().unwrap().iter().filter(|(path, _)| {
        !PUBLIC_ROUTES.contains(&path.as_str())
            && !path.starts_with("/v1/session")
            && !path.starts_with("/v1/signup")
            && !path.starts_with("/v1/line-test-links")
            && !path.starts_with("/v1/displays")
            && *path != "/v1/brand"
            && !path.starts_with("/provision")
    });
    let methods = |item: &Value| {
        let known = ["get", "put", "patch", "post", "delete"];
        item.as_object()
            .unwrap()
            .keys()
            .filter(|key| known.contains(&key.as_str()))
            .cloned()
            .collect::<Vec<_>>()
    };
    paths.flat_map(|(path, item)| methods(item).into_iter().map(|method| (path.clone(), method))).collect()
}

async fn status(node: &Node, method: &str, path: &str, tenant: &str, token: &str) -> (u16, String) {
    let concrete_path =
        path.replace("{tenant}", tenant).replace("{number}", "101").replace("{id}", &"0".repeat(32));
    let concrete_path = concrete_path + query_for(path);
    let body = body_for(path);
    let body = if method == "get" || method == "delete" { None } else { Some(&body) };
    // An invalid event ID makes a stream request return at once.
    let headers: &[(&str, &str)] = if path.ends_with("/events") { &[("last-event-id", "none")] } else { &[] };
    let reply = node.request(&method.to_uppercase(), &concrete_path, token, body, headers).await;
    (reply.status, reply.text)
}

#[tokio::test(flavor = "multi_thread")]
async fn no_route_exposes_another_tenant() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    let before = node.get("/v1/config").await.body;
    let walked = protected_operations(&document);
    assert!(walked.len() > 100, "{}", walked.len());
    for token in tokens(&node, "acme").await {
        for (path, method) in &walked {
            let (status, text) = status(&node, method, path, "globex", &token).await;
            let is_refused = status == 403
                || status == 404 && (path.contains("{tenant}") || path == "/v1/invoices/{number}");
            let is_narrowed = NARROWED_ROUTES.contains(&path.as_str()) && !text.contains("globex");
            assert!(is_refused || is_narrowed, "{method} {path}: {status} {text}");
            assert!(!text.contains("globex.example"), "{method} {path}");
        }
        let listed = node.request("GET", "/v1/tenants", &token, None, &[]).await;
        assert!(!listed.text.contains("globex"), "{}", listed.text);
    }
    assert_eq!(node.get("/v1/config").await.body, before, "nothing was changed");
    node.stop().await;
}

/// Run with `TANDEM_REWRITE=1` to regenerate `rights.txt`, and review its diff.
#[tokio::test(flavor = "multi_thread")]
async fn the_permissions_of_each_role_match_rights_txt() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    let tokens = tokens(&node, "acme").await;
    let mut table = String::new();
    for (path, method) in protected_operations(&document) {
        let mut may = Vec::new();
        for (role, token) in ROLES.iter().zip(&tokens) {
            let (status, _) = status(&node, &method, &path, "acme", token).await;
            may.extend((status != 403).then_some(*role));
        }
        may.push("operator");
        let staff = &document["paths"][&path][&method]["x-staff-roles"];
        may.extend(
            STAFF.iter().filter(|role| staff.as_array().is_some_and(|all| all.contains(&json!(role)))),
        );
        table += &format!("{:6} {path:48} {}\n", method.to_uppercase(), may.join(" "));
    }
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rights.txt");
    if std::env::var_os("TANDEM_REWRITE").is_some() {
        std::fs::write(file, &table).unwrap();
    }
    assert_eq!(table, std::fs::read_to_string(file).unwrap_or_default());
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn limited_staff_use_only_their_routes_and_a_resellers_only_its_tenants() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    for role in STAFF {
        let token = async |body| node.send("POST", "/v1/tokens", &node.operator, body).await.field("token");
        let (own, resellers) =
            (token(json!({"role": role})).await, token(json!({"role": role, "tenant": "acme"})).await);
        for (path, method) in protected_operations(&document) {
            let listed = document["paths"][&path][&method]["x-staff-roles"].as_array();
            if listed.is_some_and(|all| all.contains(&json!(role))) {
                let (status, text) = status(&node, &method, &path, "globex", &resellers).await;
                let is_narrowed = NARROWED_ROUTES.contains(&path.as_str()) && !text.contains("globex");
                assert!(
                    [403, 404].contains(&status) || is_narrowed,
                    "{role} {method} {path}: {status} {text}"
                );
            } else {
                assert_eq!(
                    status(&node, &method, &path, "acme", &own).await.0,
                    403,
                    "{role} {method} {path}"
                );
            }
        }
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_reference_shows_the_roles_that_are_enforced() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    let role = |path: &str, method: &str| document["paths"][path][method]["x-minimum-role"].as_str();
    assert_eq!(role("/v1/reports/inventory", "get"), Some("operator"));
    assert_eq!(
        (role("/v1/session", "delete"), role("/v1/session/password", "put")),
        (Some("user"), Some("user"))
    );
    for (path, item) in document["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let needs_token = operation.get("security").is_none();
            assert_eq!(role(path, method).is_some(), needs_token, "{method} {path}");
        }
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_supervisor_sees_only_the_assigned_queues() {
    let node = Node::with_tenants().await;
    let queue = |name: &str, agent: &str| json!({"name": name, "agents": [agent]});
    let sue = json!({"email": "sue@acme.example", "role": "supervisor", "queues": ["sales"]});
    let secret = "a-long-one-please";
    let expected = json!({"tenants": [{"name": "acme", "queues": [queue("sales", "101"), queue("support", "102")],
        "extensions": [{"number": "101", "password": secret}, {"number": "102", "password": secret}],
            "users": [sue]}]});
    let applied = node.request("POST", "/v1/config", &node.operator, Some(&expected), &[]).await;
    assert_eq!(applied.status, 200, "{}", applied.text);
    let user = json!({"user": "sue@acme.example"});
    let token = node.request("POST", "/v1/tokens", &node.operator, Some(&user), &[]).await;
    let token = token.body["token"].as_str().unwrap_or_default().to_owned();
    let read =
        async |path: &str| node.request("GET", &format!("/v1/tenants/acme/{path}"), &token, None, &[]).await;
    let names = |reply: &crate::node::Reply, field: &str| -> Vec<String> {
        let items = reply.body["items"].as_array().unwrap_or_else(|| panic!("{}", reply.text));
        items.iter().map(|one| one[field].as_str().unwrap_or_default().to_owned()).collect()
    };
    assert_eq!(names(&read("queues").await, "name"), ["sales"]);
    assert_eq!((read("queues/sales").await.status, read("queues/support").await.status), (200, 404));
    assert_eq!(read("queues/support/figures").await.status, 404);
    assert_eq!(names(&read("agents").await, "extension"), ["101"]);
    let pause = json!({"state": "paused"});
    for (agent, status) in [("101", 200), ("102", 404)] {
        let path = format!("/v1/tenants/acme/agents/{agent}");
        let response = node.request("PUT", &path, &token, Some(&pause), &[]).await;
        assert_eq!(response.status, status, "{agent}: {}", response.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_manages_only_its_own_tenants() {
    let node = Node::with_tenants().await;
    let put =
        async |path: &str, token: &str, body: Value| node.request("PUT", path, token, Some(&body), &[]).await;
    let deck = json!({"rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}]});
    assert_eq!(node.request("POST", "/v1/config", &node.operator, Some(&deck), &[]).await.status, 200);
    let account = json!({"balance": "0.00", "rate_deck": "retail"});
    let seller = json!({"domain": "globex.example", "currency": "GBP", "account": account});
    let created = put("/v1/tenants/globex", &node.operator, seller).await;
    assert_eq!(created.status, 200, "{}", created.text);
    let sold = json!({"domain": "acme.example", "currency": "GBP", "account": account, "reseller": "globex"});
    let created = put("/v1/tenants/acme", &node.operator, sold).await;
    assert_eq!(created.status, 200, "{}", created.text);
    let rita = json!({"role": "reseller", "tenant": "globex", "password": "a-long-one-please"});
    let created = put("/v1/users/rita@globex.example", &node.operator, rita).await;
    assert_eq!(created.status, 200, "{}", created.text);
    let login = json!({"email": "Rita@globex.example", "password": "a-long-one-please"});
    let session = node.request("POST", "/v1/session", "", Some(&login), &[]).await;
    assert_eq!((session.status, &session.body["role"]), (201, &"reseller".into()), "{}", session.text);
    let token = session.body["token"].as_str().unwrap();
    let listed = node.request("GET", "/v1/tenants", token, None, &[]).await;
    assert!(listed.text.contains("acme") && listed.text.contains("globex"), "{}", listed.text);
    let extension = json!({"password": "a-long-one-please"});
    assert_eq!(put("/v1/tenants/acme/extensions/102", token, extension).await.status, 200);
    let presenting = |number: &str| json!({"caller_id": number});
    assert_eq!(
        put("/v1/tenants/globex/extensions/101", &node.operator, presenting("+4930")).await.status,
        200
    );
    let admin = node.tenant_token("acme").await;
    assert_eq!(put("/v1/tenants/acme/extensions/102", &admin, presenting("+4930")).await.status, 422);
    for (number, status) in [("+441", 200), ("+442", 422), ("+4940", 422), ("+4930", 200)] {
        let reply = put("/v1/tenants/acme/extensions/102", token, presenting(number)).await;
        assert_eq!(reply.status, status, "a reseller sets {number}: {}", reply.text);
    }
    assert_eq!(put("/v1/tenants/acme", token, json!({"domain": "acme.example"})).await.status, 422);
    let entry = body_for("/v1/tenants/{tenant}/ledger");
    let own = node.request("POST", "/v1/tenants/globex/ledger", token, Some(&entry), &[]).await;
    assert_eq!(own.status, 403, "a reseller cannot top up its own account: {}", own.text);
    assert_ne!(node.request("POST", "/v1/tenants/acme/ledger", token, Some(&entry), &[]).await.status, 403);
    let gone = node.request("DELETE", "/v1/tenants/globex", &node.operator, None, &[]).await;
    assert!(gone.text.contains("reseller"), "{}", gone.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_sets_only_a_caller_id_that_it_owns_or_was_granted() {
    let node = Node::with_tenants().await;
    let admin = node.tenant_token("acme").await;
    let set = async |token: &str, extension: &str, number: &str| {
        let path = format!("/v1/tenants/acme/extensions/{extension}");
        let body = json!({"caller_id": number, "password": "a-long-one-please"});
        node.request("PUT", &path, token, Some(&body), &[]).await
    };
    for foreign in ["+442", "+4930"] {
        let refused = set(&admin, "101", foreign).await;
        assert!(refused.status == 422 && refused.text.contains("ask your provider"), "{}", refused.text);
    }
    for own in ["+441", ""] {
        assert_eq!(set(&admin, "101", own).await.status, 200, "{own}");
    }
    assert_eq!(set(&node.operator, "101", "+4930").await.status, 200);
    for extension in ["101", "102"] {
        assert_eq!(set(&admin, extension, "+4930").await.status, 200, "{extension}");
    }
    assert_eq!(set(&admin, "102", "+4940").await.status, 422);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_token_cannot_perform_operator_actions() {
    let node = Node::with_tenants().await;
    let token = node.tenant_token("acme").await;
    for list in [
        "",
        "/extensions",
        "/extensions/101",
        "/numbers",
        "/numbers/+441",
        "/calls",
        "/registrations",
        "/cdrs",
    ] {
        let reply = node.request("GET", &format!("/v1/tenants/acme{list}"), &token, None, &[]).await;
        assert_eq!(reply.status, 200, "{list}: {}", reply.text);
        assert!(!reply.text.contains("globex"), "{list}");
    }
    let put =
        async |path: &str, body: Value| node.request("PUT", path, &token, Some(&body), &[]).await.status;
    assert_eq!(put("/v1/tenants/acme/extensions/102", json!({"password": "a-long-one-please"})).await, 200);
    assert_eq!(put("/v1/tenants/acme/numbers/+441", json!({"to": {"extension": "102"}})).await, 200);
    assert_eq!(put("/v1/tenants/acme/numbers/+449", json!({"to": {"extension": "102"}})).await, 403);
    assert_eq!(put("/v1/tenants/acme", json!({"domain": "acme.example"})).await, 403);
    let body = body_for("/v1/tenants/{tenant}/ledger");
    assert_eq!(node.request("POST", "/v1/tenants/acme/ledger", &token, Some(&body), &[]).await.status, 403);
    assert_eq!(node.request("DELETE", "/v1/tenants/acme", &token, None, &[]).await.status, 403);
    assert_eq!(node.request("DELETE", "/v1/tenants/acme/numbers/+441", &token, None, &[]).await.status, 403);
    node.stop().await;
}

/// The required parameters, so that a request gets as far as the check of its rights.
fn query_for(path: &str) -> &str {
    match path {
        "/v1/tenants/{tenant}/number-requirements" | "/v1/tenants/{tenant}/number-documents" => {
            "?number=%2B441"
        }
        "/v1/tenants/{tenant}/personal-data" | "/v1/tenants/{tenant}/personal-data/export" => "?number=999",
        "/v1/tenants/{tenant}/port-orders/{id}/documents" => "?kind=loa",
        _ => "",
    }
}

fn body_for(path: &str) -> Value {
    match path {
        "/v1/tenants/{tenant}" => json!({"domain": "stolen.example"}),
        "/v1/tenants/{tenant}/extensions/{key}" => json!({"password": "stolen-by-them"}),
        "/v1/tenants/{tenant}/numbers/{key}" => json!({"to": {"extension": "101"}}),
        "/v1/tenants/{tenant}/number-blocks" => {
            json!({"first": "+4930100", "last": "+4930101", "to": {"flow": "a"}})
        }
        "/v1/tenants/{tenant}/ledger" => json!({"kind": "top_up", "amount": "100.00", "reason": "none"}),
        "/v1/impact" | "/v1/tenants/{tenant}/impact" => {
            json!({"changes": [{"method": "DELETE", "list": "extensions", "key": "101"}]})
        }
        "/v1/tenants/{tenant}/charges" => json!({"amount": "100.00", "text": "none"}),
        "/v1/tenants/{tenant}/write-offs" | "/v1/tenants/{tenant}/ledger/{id}/reverse" => {
            json!({"reason": "none"})
        }
        "/v1/tenants/{tenant}/rerate" => json!({"since": "2026-01-01T00:00:00Z", "reason": "none"}),
        "/v1/tenants/{tenant}/agents/{extension}" => json!({"state": "idle"}),
        "/v1/tenants/{tenant}/agents/{extension}/queues/{queue}" => json!({"logged_in": false}),
        "/v1/tenants/{tenant}/extension-changes" => json!({"numbers": ["101"], "patch": {"name": "Stolen"}}),
        "/v1/tenants/{tenant}/display-links" => json!({"name": "Hall"}),
        "/v1/tenants/{tenant}/report-mails/{user}" => json!({"every": "day"}),
        "/v1/tenants/{tenant}/chat/conversations/{conversation}/messages" => json!({"text": "none"}),
        "/v1/tenants/{tenant}/chat/conversations/{conversation}/read" => json!({"number": 1}),
        "/v1/tenants/{tenant}/night-modes/{key}/state" => json!({"active": true}),
        "/v1/tenants/{tenant}/ring-groups/{key}/members/{member}" => json!({"logged_in": false}),
        "/v1/tenants/{tenant}/rooms/{room}/lock" => json!({"locked": true}),
        "/v1/tenants/{tenant}/rooms/{room}/present/{call}" => json!({"muted": true}),
        "/v1/tenants/{tenant}/calls/{id}/recording" => json!({"recording": true}),
        "/v1/tenants/{tenant}/calls/{id}/streams" => json!({"url": "wss://listener.example"}),
        "/v1/tenants/{tenant}/calls" => json!({"from": "101"}),
        "/v1/tenants/{tenant}/greetings/{mailbox}" => json!({"away": true}),
        "/v1/tenants/{tenant}/messages/{id}/forward" => json!({"to": "101"}),
        "/v1/tenants/{tenant}/erasures" => json!({"number": "999"}),
        "/v1/tenants/{tenant}/sms" => json!({"from": "+447700900001", "to": "+447700900002", "text": "none"}),
        "/v1/tenants/{tenant}/calls/{id}/play" => json!({"prompt": "beep"}),
        "/v1/tenants/{tenant}/calls/{id}/dtmf" => json!({"digits": "1"}),
        "/v1/tenants/{tenant}/crms/{key}/lookup" => json!({"number": "+442079460321"}),
        "/v1/tenants/{tenant}/objects/{name}/text" | "/v1/tenants/{tenant}/speech/preview" => {
            json!({"text": "none"})
        }
        "/v1/tenants/{tenant}/orders" => json!({"items": [{"product": "ivr"}]}),
        "/v1/tenants/{tenant}/port-orders" | "/v1/tenants/{tenant}/port-orders/{id}" => {
            json!({"numbers": ["+449"]})
        }
        "/v1/tenants/{tenant}/port-orders/{id}/comments" => json!({"text": "none"}),
        "/v1/tenants/{tenant}/port-orders/{id}/progress" => json!({"state": "completed"}),
        "/v1/tenants/{tenant}/payments" | "/v1/tenants/{tenant}/bank-transfers" => {
            json!({"amount": "100.00"})
        }
        "/v1/closed-periods" => json!({"until": "2020-01-01"}),
        "/v1/tenants/{tenant}/mandate" => {
            json!({"reference": "A-1", "holder": "None", "iban": "DE89370400440532013000", "signed": "2026-01-08"})
        }
        "/v1/tenants/{tenant}/payments/{id}/refunds"
        | "/v1/tenants/{tenant}/payments/{id}/return"
        | "/v1/tenants/{tenant}/invoices/{number}/credit-note-preview"
        | "/v1/tenants/{tenant}/invoices/{number}/credit-notes" => {
            json!({"reason": "none"})
        }
        "/v1/tenants/{tenant}/skipped-deliveries/retry"
        | "/v1/tenants/{tenant}/skipped-deliveries/dismiss" => json!({"ids": [1]}),
        "/v1/config" => json!({"tenants": []}),
        "/v1/cluster/salvage" => json!({"cdrs": []}),
        "/v1/cluster/backup" => json!({"passphrase": "open sesame, please"}),
        _ => json!({}),
    }
}
