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

#[tokio::test(flavor = "multi_thread")]
async fn every_list_takes_the_parameters_and_names_a_wrong_one() {
    let node = Node::with_tenants().await;
    let document = node.get("/v1/openapi.json").await.body;
    let sorts = |item: &Value| {
        item["get"]["parameters"].as_array().is_some_and(|all| all.iter().any(|one| one["name"] == "sort"))
    };
    let lists = document["paths"].as_object().unwrap().iter().filter(|(_, item)| sorts(item));
    let paths: Vec<String> =
        lists.map(|(path, _)| path.replace("{tenant}", "acme")).filter(|path| !path.contains('{')).collect();
    assert!(paths.len() > 40, "{paths:?}");
    for path in paths {
        let base = format!("{path}?{}", if path == "/v1/sip/trace" { "number=101&" } else { "" });
        let none = node.get(&format!("{base}q=nothing-has-this")).await;
        assert_eq!((none.status, &none.body["items"]), (200, &json!([])), "{path}: {}", none.text);
        let file = node.get(&format!("{base}format=csv")).await;
        assert_eq!(file.header("content-type"), Some("text/csv; charset=utf-8"), "{path}: {}", file.text);
        for (query, field) in [("sort=colour", "sort"), ("filter=red", "filter"), ("format=xls", "format")] {
            let reply = node.get(&format!("{base}{query}")).await;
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
