//! Tests search, filters, sorting and CSV export on lists.

use crate::node::Node;
use serde_json::{Value, json};

const EXTENSIONS: &str = "/v1/tenants/acme/extensions";

/// acme has the extensions 101 and 1000 to 2199, which is more than the largest page.
async fn with_many_extensions() -> Node {
    let node = Node::with_tenants().await;
    let extension =
        |n: u32| json!({"number": n.to_string(), "name": format!("Person {n}"), "password": "very-secret"});
    node.apply(json!({"tenants": [{"name": "acme", "extensions": (1_000..2_200).map(extension).collect::<Value>()}]})).await;
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn search_sort_and_export_cover_the_whole_list() {
    let node = with_many_extensions().await;
    let get = async |query: &str| node.get(&format!("{EXTENSIONS}?{query}")).await;
    assert_eq!(get("q=person%202199").await.column("number"), ["2199"]);
    assert_eq!(get("filter=name:ANN").await.column("number"), ["101"]);
    assert_eq!(get("q=very-secret").await.body["total"], 0, "secrets are not searched");
    let first = get("sort=-number&limit=2").await;
    assert_eq!((first.column("number"), &first.body["total"]), (vec!["2199", "2198"], &json!(1_201)));
    let second = get(&format!("sort=-number&limit=2&cursor={}", first.field("next_cursor"))).await;
    assert_eq!(second.column("number"), ["2197", "2196"]);
    assert_eq!(get("sort=number&limit=1").await.column("number"), ["101"]);

    let name = json!({"name": "=cmd(), \"Ann\""});
    assert_eq!(node.send("PUT", &format!("{EXTENSIONS}/101"), &node.operator, name).await.status, 200);
    let file = get("format=csv&columns=number,name&q=ann&sort=name").await;
    assert_eq!(file.text, "number,name\r\n101,\"'=cmd(), \"\"Ann\"\"\"\r\n");
    assert_eq!(file.header("content-disposition"), Some("attachment; filename=\"extensions.csv\""));
    let whole = get("format=csv").await.text;
    assert_eq!(whole.matches(",Person ").count(), 1_200);
    assert!(!whole.contains("password"), "{}", &whole[..400]);

    let audit = node.get("/v1/audit?q=acme%2F1000").await;
    assert_eq!(audit.column("action"), ["put extension acme/1000"]);
    node.stop().await;
}

/// Whether the list needs no key, and no switch, which the test's node lacks.
fn is_served(path: &str) -> bool {
    !path.contains('{') && path != "/v1/reports/below-cost"
}

#[tokio::test(flavor = "multi_thread")]
async fn every_list_takes_the_parameters_and_names_a_wrong_one() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    let sorts = |item: &Value| {
        item["get"]["parameters"].as_array().is_some_and(|all| all.iter().any(|one| one["name"] == "sort"))
    };
    let lists = document["paths"].as_object().unwrap().iter().filter(|(_, item)| sorts(item));
    let paths: Vec<String> =
        lists.map(|(path, _)| path.replace("{tenant}", "acme")).filter(|path| is_served(path)).collect();
    assert!(paths.len() > 40, "{paths:?}");
    for path in paths {
        let base = format!("{path}?{}", if path == "/v1/sip/trace" { "number=101&" } else { "" });
        let token = node.token_for(&path).await;
        let get = async |path: &str| node.request("GET", path, &token, None, &[]).await;
        let none = get(&format!("{base}q=nothing-has-this")).await;
        assert_eq!((none.status, &none.body["items"]), (200, &json!([])), "{path}: {}", none.text);
        let file = get(&format!("{base}format=csv")).await;
        assert_eq!(file.header("content-type"), Some("text/csv; charset=utf-8"), "{path}: {}", file.text);
        for (query, field) in [("sort=colour", "sort"), ("filter=red", "filter"), ("format=xls", "format")] {
            let reply = get(&format!("{base}{query}")).await;
            assert_eq!((reply.status, &reply.body["field"]), (400, &json!(field)), "{path}?{query}");
        }
    }
    let other_tenant = node.tenant_token("globex").await;
    for query in ["q=Ann", "format=csv", "sort=colour"] {
        let reply = node.request("GET", &format!("{EXTENSIONS}?{query}"), &other_tenant, None, &[]).await;
        assert_eq!(reply.status, 404, "{query}: {}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_applies_a_time_a_trunk_or_a_direction_or_warns_that_it_cannot() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    for (path, item) in document["paths"].as_object().unwrap() {
        let parameters = item["get"]["parameters"].as_array();
        let has = |name: &str| parameters.is_some_and(|all| all.iter().any(|one| one["name"] == name));
        let path = path.replace("{tenant}", "acme");
        if !is_served(&path) || !(has("sort") || path == "/v1/search") {
            continue;
        }
        let base = format!("{path}?{}", if path == "/v1/sip/trace" { "number=101&" } else { "" });
        let token = node.token_for(&path).await;
        let get = async |path: &str| node.request("GET", path, &token, None, &[]).await;
        let future = "2999-01-01T00:00:00Z";
        for (name, value) in [("since", future), ("trunk", "nobody"), ("direction", "outbound")] {
            let reply = get(&format!("{base}{name}={value}")).await;
            let is_applied = has(name) && reply.status == 200 && reply.body["items"] == json!([]);
            let is_ignored = !has(name)
                && reply.status == 200
                && reply.header("x-tandem-warning").is_some_and(|text| text.starts_with(name));
            // These routes have refused unknown parameters since their first release.
            let is_refused = reply.status == 400
                && reply.body["field"] == name
                && reply.text.contains("is not a parameter");
            assert!(is_applied || is_ignored || is_refused, "{path}?{name}: {} {}", reply.status, reply.text);
        }
    }
    let all = node.get("/v1/audit").await.body["items"].clone();
    let oldest = all.as_array().unwrap().last().unwrap()["at"].as_str().unwrap();
    assert_eq!(node.get(&format!("/v1/audit?since={oldest}")).await.body["items"], all);
    assert_eq!(node.get(&format!("/v1/audit?until={oldest}")).await.body["items"], json!([]));
    node.get("/v1/audit?since=yesterday").await.assert_problem(400, "RFC 3339");
    for list in ["ledger", "invoices", "payments"] {
        let reply = node.get(&format!("/v1/tenants/acme/{list}?since={oldest}")).await;
        assert_eq!(reply.status, 200, "{list}: {}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_search_of_stored_resources_sees_only_what_their_json_shows() {
    let node = Node::with_tenants().await;
    let auth = json!({"username": "bob-login", "password": "nested-secret"});
    let bob = json!({"name": "Bob", "password": "very-secret", "pin": "918273", "mobile": "+447700900123",
        "calendar": {"url": "https://calendar.example/bob", "auth": auth}});
    let created = node.send("PUT", &format!("{EXTENSIONS}/102"), &node.operator, bob).await;
    assert_eq!(created.status, 200, "{}", created.text);
    let ann = json!({"tenant": "acme", "role": "user", "extension": "101"});
    let ann = node.send("POST", "/v1/tokens", &node.operator, ann).await.body["token"].clone();
    let (ann, operator) = (ann.as_str().unwrap(), node.operator.as_str());
    for (token, query, total) in [
        (operator, "q=bob-login", 1),
        (operator, "filter=calendar.auth.username:bob-login", 1),
        (operator, "q=7700%20900123", 1),
        (operator, "filter=registrations:0", 2),
        (operator, "q=918273", 0),
        (operator, "q=nested-secret", 0),
        (operator, "filter=calendar.auth.password:nested-secret", 0),
        (ann, "q=bob", 1),
        (ann, "q=bob-login", 0),
        (ann, "q=7700900123", 0),
        (ann, "filter=mobile:447700900123", 0),
    ] {
        let reply = node.request("GET", &format!("{EXTENSIONS}?{query}"), token, None, &[]).await;
        assert_eq!(reply.body["total"], total, "{query}: {}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_between_pages_neither_repeats_nor_skips_a_row() {
    let node = Node::with_tenants().await;
    let extension =
        |number: u32| json!({"number": number.to_string(), "name": "Twin", "password": "very-secret"});
    let add = async |numbers: &[u32]| {
        let extensions: Value = numbers.iter().copied().map(extension).collect();
        node.apply(json!({"tenants": [{"name": "acme", "extensions": extensions}]})).await;
    };
    for query in ["q=twin&sort=number", "q=twin&sort=name", "q=twin"] {
        add(&[201, 202, 203, 204, 205, 206]).await;
        let get = async |more: &str| node.get(&format!("{EXTENSIONS}?{query}&limit=2{more}")).await;
        let remove = async |number: u32| {
            let reply =
                node.request("DELETE", &format!("{EXTENSIONS}/{number}"), &node.operator, None, &[]).await;
            assert_eq!(reply.status, 204, "{}", reply.text);
        };
        let first = get("").await;
        assert_eq!(first.column("number"), ["201", "202"], "{query}");
        assert_eq!(get("&cursor=at4").await.column("number"), ["205", "206"], "a released cursor");
        remove(202).await;
        remove(206).await;
        let second = get(&format!("&cursor={}", first.field("next_cursor"))).await;
        assert_eq!(
            (second.column("number"), &second.body["total"]),
            (vec!["203", "204"], &json!(4)),
            "{query}"
        );
        add(&[202]).await;
        let third = get(&format!("&cursor={}", second.field("next_cursor"))).await;
        assert_eq!(
            (third.column("number"), &third.body["next_cursor"]),
            (vec!["205"], &Value::Null),
            "{query}"
        );
    }
    node.stop().await;
}
