//! The effect of a change is shown before it is saved, and then happens.

use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, deck, talk_briefly};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

fn counts(impact: &Value) -> Value {
    json!([impact["calls_tried"], impact["refused"], impact["revenue_change"], impact["margin_change"]])
}

#[test]
fn a_dearer_rate_sheet_shows_the_calls_that_it_then_stops() {
    let demo = Demo::start();
    let account = json!({"balance": "10.00", "rate_deck": "sold"});
    let shop = json!({"name": "shop", "domain": "shop.example", "currency": "USD", "account": account,
        "dial_rules": {"country": "49", "international": "00", "national": "0"},
        "extensions": [{"number": "101", "password": "shop-password"}]});
    let decks = [deck("sold", "+49", "0.60", "60/60"), deck("bought", "+49", "0.20", "60/60")];
    let mut pstn = add_carrier(&demo, json!({"rate_decks": decks, "tenants": [shop]}));
    demo.apply(&json!({"trunks": [{"name": "carrier", "rate_deck": "bought"}]}));
    demo.await_applied();
    let (domain, password) = ("shop.example".to_owned(), "shop-password".to_owned());
    let user = crate::support::demo::Account {
        domain,
        password,
        tenant: "shop".into(),
        ..demo.account_of("acme", "101")
    };
    let mut ann = Phone::registered(&demo, &user, 1);
    let mut out = ann.call("030123456");
    let mut inc = pstn.ring_incoming();
    talk_briefly(&mut ann, &mut out, &mut pstn, &mut inc);
    eventually(SOON, "the CDR", || demo.items(2, "/v1/tenants/shop/cdrs").pop());

    let sheet = demo.dir.join("sheet.csv");
    std::fs::write(&sheet, "code,rate,pulse\n49,0.65,60\n").expect("the demo's directory");
    let import = ["rates", "import", sheet.to_str().expect("a path"), "--deck", "bought"];
    let later = demo.json(2, &[&import[..], &["--dry-run", "--since", "2031-01-01T00:00:00Z"]].concat());
    assert_eq!(counts(&later["impact"]), json!([1, 1, "-0.60", "-0.40"]), "{later}");
    let call = &later["impact"]["calls"][0];
    assert_eq!(
        json!([call["tenant"], call["to"], call["after"]["cause"]]),
        json!(["shop", "030123456", "below_cost"])
    );

    let file = demo.dir.join("rise.json");
    std::fs::write(&file, json!({"rate_decks": [deck("sold", "+49", "0.70", "60/60")]}).to_string())
        .expect("a file");
    let applied = demo.json(2, &["apply", "-f", file.to_str().expect("a path"), "--dry-run", "--impact"]);
    assert_eq!(counts(&applied["impact"]), json!([1, 0, "0.10", "0.10"]), "{applied}");

    let try_as = |token: &str, path: &str, change: Value| {
        let body = json!({"changes": [change]}).to_string();
        let (status, text) = demo.request_as(token, 2, ("POST", path), &body);
        let (_, body) = text.split_once("\r\n\r\n").expect("a body");
        (status, serde_json::from_str::<Value>(body).expect("JSON"))
    };
    let (_, created) =
        demo.request(2, "POST", "/v1/tokens", r#"{"tenant": "shop"}"#).expect("the node answers");
    let admin =
        serde_json::from_str::<Value>(&created).expect("JSON")["token"].as_str().expect("a token").to_owned();
    let barring = json!({"method": "PATCH", "list": "extensions", "key": "101", "body": {"call_barring": ["deny +49."]}});
    let (_, own) = try_as(&admin, "/v1/tenants/shop/impact", barring);
    assert_eq!(counts(&own), json!([1, 1, null, null]), "{own}");
    assert!(!own.to_string().contains("carrier"), "{own}");
    let no_trunk = json!({"method": "DELETE", "list": "trunks", "key": "carrier"});
    assert_eq!(try_as(&admin, "/v1/impact", no_trunk.clone()).0, 403);
    assert_eq!(try_as(demo.token(), "/v1/impact", no_trunk).1["refused"], 1);

    assert_eq!(demo.items(2, "/v1/reports/below-cost"), [Value::Null; 0], "nothing was saved");
    demo.json(1, &import);
    let mut out = ann.call("030123456");
    ann.expect(&mut out, 503);
    let losses = demo.items(2, "/v1/reports/below-cost");
    assert_eq!(
        Vec::from_iter(losses.iter().map(|one| json!([one["deck"], one["prefix"]]))),
        [json!(["sold", "+49"])]
    );
}
