//! Old payments and paid invoices leave the state, and every list, file, report and correction stays as it was.

use std::time::Duration;

use serde_json::{Value, json};

use crate::support::demo::{Demo, clock_offset};
use crate::support::{SOON, eventually, scratch, subnet};

const DAY: Duration = Duration::from_secs(86_400);
const MONTHS: u32 = 5;

fn address(name: &str) -> Value {
    json!({"name": name, "street": "1 Exchange Street", "city": "London", "postcode": "E1 1AA", "country": "GB"})
}

fn shared() -> Value {
    json!({"rate_decks": [{"name": "retail", "currency": "USD", "rates": []}],
        "plans": [{"name": "basic", "currency": "USD", "monthly": "10.00"}],
        "issuers": [{"name": "us", "postal_address": address("Provider Ltd."), "vat_id": "GB123456789"}]})
}

#[track_caller]
fn post(demo: &Demo, path: &str, body: &str) -> Value {
    let (status, text) = demo.request(1, "POST", path, body).unwrap();
    assert!(status < 300, "{path}: {status} {text}");
    serde_json::from_str(&text).unwrap_or_default()
}

/// Both tenants get an invoice for each month. `acme` pays it at once, and `globex` never does.
fn invoice_months(demo: &Demo) -> Vec<Value> {
    let invoices = json!({"issuer": "us", "postal_address": address("Customer Ltd."), "tax_percent": "20"});
    let account =
        json!({"rate_deck": "retail", "credit_limit": "1000", "plans": ["basic"], "invoices": invoices});
    post(demo, "/v1/config", &shared().to_string());
    demo.apply(
        &json!({"tenants": [{"name": "acme", "account": account}, {"name": "globex", "account": account}]}),
    );
    eventually(SOON, "the first month", || {
        (demo.get(1, "/v1/tenants/globex/invoice-preview").ok()?.0 == 200).then_some(())
    });
    for month in 1..=MONTHS {
        demo.set_clocks_ahead(&[1, 2, 3], DAY * 31 * month);
        let all = eventually(SOON * 6, "the invoices", || {
            Some(demo.items(1, "/v1/invoices")).filter(|all| all.len() >= 2 * month as usize)
        });
        for one in all.iter().filter(|one| one["tenant"] == "acme" && one["open"] != "0.00") {
            let payment =
                json!({"amount": one["open"], "invoice": one["number"], "reference": one["number"]});
            post(demo, "/v1/tenants/acme/bank-transfers", &payment.to_string());
        }
    }
    demo.items(1, "/v1/tenants/acme/invoices")
}

/// All that a user sees of the invoices that were issued until this time.
fn seen(demo: &Demo, node: u8, old: &[Value], until: &str) -> Vec<Vec<u8>> {
    let number = old[1]["number"].as_str().unwrap();
    let unpaid_at =
        old[1]["made"].as_str().unwrap().parse::<jiff::Timestamp>().unwrap() + Duration::from_millis(1);
    let paths = [
        format!("/v1/tenants/acme/invoices?until={until}"),
        format!("/v1/invoices?until={until}&sort=-made&filter=status:paid"),
        "/v1/invoices?limit=3".to_owned(),
        format!("/v1/tenants/acme/invoices/{number}"),
        format!("/v1/tenants/acme/invoices/{number}/pdf"),
        format!("/v1/tenants/acme/invoices/{number}/ubl"),
        format!("/v1/tenants/acme/invoices/{number}/calls"),
        format!("/v1/reports/tax?since=2020-01-01&until={until}"),
        format!("/v1/reports/receivables?until={unpaid_at}"),
        format!("/v1/invoices/{number}"),
        "/v1/payments".to_owned(),
        "/v1/tenants/acme/payments?limit=2".to_owned(),
        format!("/v1/tenants/acme/payments/{}", second_payment(demo)["id"].as_str().unwrap()),
    ];
    let without_status = |bytes: Vec<u8>| match String::from_utf8(bytes) {
        Ok(text) => text.replace("\"status\":\"overdue\"", "\"status\":\"open\"").into_bytes(),
        Err(error) => error.into_bytes(),
    };
    paths.iter().map(|path| without_status(demo.download(node, path))).collect()
}

fn second_payment(demo: &Demo) -> Value {
    demo.items(1, "/v1/tenants/acme/payments?limit=2").into_iter().nth_back(1).unwrap()
}

fn numbers(all: &[Value]) -> Vec<&str> {
    all.iter().map(|one| one["number"].as_str().unwrap()).collect()
}

#[test]
fn sealed_invoices_are_listed_reported_matched_credited_and_exported_as_before() {
    let demo = Demo::start();
    let old = invoice_months(&demo);
    let until = (jiff::Timestamp::now() + DAY * (31 * MONTHS + 1)).to_string();
    demo.await_applied();
    let before = seen(&demo, 2, &old, &until);
    assert!(String::from_utf8_lossy(&before[8]).contains("acme"));

    demo.set_clocks_ahead(&[1, 2, 3], DAY * (31 * MONTHS + 402));
    eventually(SOON * 12, "the bundle", || (demo.metric(2, "tandem_bundles") == Some(1.0)).then_some(()));
    let leader = demo.leader(1).unwrap();
    assert_eq!(seen(&demo, if leader == 2 { 3 } else { 2 }, &old, &until), before);

    // Pages of two cross between the bundle and the state.
    let (mut paged, mut cursor) = (Vec::new(), String::new());
    while paged.len() < 2 * old.len() {
        let page: Value =
            serde_json::from_slice(&demo.download(1, &format!("/v1/invoices?limit=2{cursor}"))).unwrap();
        paged.extend(page["items"].as_array().unwrap().clone());
        cursor = format!("&cursor={}", page["next_cursor"].as_str().unwrap_or_default());
    }
    assert_eq!(numbers(&paged), Vec::from_iter((1..=paged.len()).map(|nth| format!("{nth:08}"))));

    let number = numbers(&old)[1];
    let today = (jiff::Timestamp::now() + DAY * (31 * MONTHS + 401)).strftime("%F");
    let statement = format!("Date,Name,Reference,Amount\n{today},Acme,Invoice {number},12.00\n");
    let transfer = &post(&demo, "/v1/bank-statements?dry_run=true&currency=USD", &statement)["transfers"][0];
    assert!(transfer.to_string().contains("already_paid"), "{transfer}");

    let path = format!("/v1/tenants/acme/invoices/{number}");
    let note = post(&demo, &format!("{path}/credit-notes"), r#"{"amount": "2.00", "reason": "an outage"}"#);
    let credited: Value = serde_json::from_slice(&demo.download(1, &path)).unwrap();
    assert_eq!((&note["corrects"], &credited["credited"]), (&json!(number), &json!("2.00")));
    assert_eq!(demo.download(1, &format!("{path}/pdf")), before[4]);

    let shown_to = |tenant: &str| {
        let token = post(&demo, "/v1/tokens", &json!({"tenant": tenant}).to_string())["token"].clone();
        let api = format!("TANDEM_API=http://127.0.{}.1:8080", demo.net);
        let settings = [api, format!("TANDEM_TOKEN={}", token.as_str().unwrap())];
        let (code, _, error) = demo.cli_with_env(&settings, &["invoice", "show", numbers(&old)[0]]);
        (code == 0, error.contains("no invoice"))
    };
    assert_eq!(["acme", "globex"].map(shown_to), [(true, false), (false, true)]);

    let payment = second_payment(&demo);
    let again = json!({"amount": "1.00", "reference": payment["reference"]}).to_string();
    assert_eq!(demo.request(1, "POST", "/v1/tenants/acme/bank-transfers", &again).unwrap().0, 409);
    let refunds = format!("/v1/tenants/acme/payments/{}/refunds", payment["id"].as_str().unwrap());
    assert_eq!(post(&demo, &refunds, r#"{"amount": "1.00", "reason": "asked"}"#)["refunded"], "1.00");
    let payments = demo.items(1, "/v1/tenants/acme/payments");
    assert_eq!(payments.len(), old.iter().filter(|one| one["total"] != "0.00").count());

    // The months that the clock has skipped may still get their invoices.
    let first = format!("/v1/tenants/acme/invoices/{}/pdf", numbers(&old)[0]);
    let (pdf, all) = (demo.download(1, &first), demo.items(1, "/v1/tenants/acme/invoices"));
    let file = demo.dir.join("acme.tandem").display().to_string();
    let settings = |of: &Demo| {
        [
            format!("TANDEM_API=http://127.0.{}.1:8080", of.net),
            "TANDEM_PASSPHRASE=open sesame, please".to_owned(),
        ]
    };
    let (code, _, error) = demo.cli_with_env(&settings(&demo), &["tenant", "export", "acme", &file]);
    assert_eq!(code, 0, "{error}");
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
    assert!(demo.items(1, "/v1/alerts").iter().all(|alert| alert["kind"] != "books_differ"));

    let (net, later) = (subnet(), clock_offset(&format!("+{}d", 31 * MONTHS + 403)));
    let dir = scratch(&format!("demo-{net}"));
    std::fs::write(dir.join("apply.yaml"), r#"{"tenants": [{"name": "other", "domain": "other.example"}]}"#)
        .unwrap();
    let other = Demo::start_with_env(net, dir, &later);
    post(&other, "/v1/config", &shared().to_string());
    let (code, _, error) = other.cli_with_env(&settings(&other), &["tenant", "import", &file]);
    assert_eq!(code, 0, "{error}");
    let arrived = other.items(1, "/v1/tenants/acme/invoices");
    assert!(numbers(&arrived).starts_with(&numbers(&all)), "{:?} of {:?}", numbers(&arrived), numbers(&all));
    assert_eq!(other.download(1, &first), pdf);
    assert_eq!(other.items(1, "/v1/tenants/acme/payments"), payments);
}
