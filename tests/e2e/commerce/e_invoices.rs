//! A month's invoices in several currencies and tax regimes: rounding, payment status, credit notes, and UBL that
//! passes the official EN 16931 rules.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use jiff::{Timestamp, ToSpan};
use serde_json::{Value, json};
use tandem_state::billing::money::Money;

use crate::support::demo::{self, Demo};
use crate::support::wan_link::python;
use crate::support::{SOON, eventually, subnet};

/// The time left in the month at the start. The test skips it once the tenants exist.
const LEFT: Duration = Duration::from_secs(600);
/// The tenants whose invoices have all that EN 16931 requires.
const COMPLETE: [&str; 8] = ["gross", "net", "reverse", "zero-rated", "untaxed", "yen", "dinar", "refunded"];

#[test]
fn a_months_invoices_are_payable_and_pass_the_official_rules() {
    let now = Timestamp::now().in_tz("UTC").expect("a zone");
    let month_end =
        now.last_of_month().and_then(|last| last.checked_add(1.day())?.start_of_day()).expect("a day");
    let ahead = now.duration_until(&month_end).as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let demo = Demo::start_new_with_env(subnet(), &demo::clock_offset(&format!("{ahead:+}s")));
    demo.apply(&configuration());
    for (tenant, amount) in [("gross", "1.234567"), ("refunded", "5000")] {
        demo.json(1, &["account", "refund", tenant, amount, "--reason", "a bad line"]);
    }
    check_self_care(&demo);
    check_unprintable_names(&demo);
    let preview = demo.json(1, &["invoice", "preview", "gross"]);
    assert!(demo.download(1, "/v1/tenants/gross/invoice-preview/pdf").starts_with(b"%PDF"));

    demo.set_clocks_ahead(&[1, 2, 3], LEFT);
    let invoices = eventually(3 * SOON, "an invoice for each tenant but `free`", || {
        Some(demo.items(1, "/v1/invoices")).filter(|all| all.len() == COMPLETE.len() + 1)
    });
    let of = |tenant: &str| invoices.iter().find(|one| one["tenant"] == tenant).expect("an invoice");
    let document = demo.json(1, &["invoice", "show", text(&of("gross")["number"])])["document"].clone();
    assert!(
        ["lines", "net", "tax", "total"].iter().all(|field| document[field] == preview[field]),
        "{document}"
    );
    invoices.iter().for_each(|invoice| check_ledger(&demo, invoice));
    assert_eq!([&of("gross")["status"], &of("net")["status"]], ["paid", "open"]);
    let places = |tenant| text(&of(tenant)["total"]).split_once('.').map(|(_, decimals)| decimals.len());
    assert_eq!(["gross", "yen", "dinar"].map(places), [Some(2), None, Some(3)]);
    check_pdf(&demo, of("reverse"));
    check_list(&demo, of("reverse"));

    let (code, problem) = request(&demo, demo.token(), "GET", &format!("{}/ubl", path(of("plain"))), None);
    assert!(code == 409 && text(&problem["detail"]).contains("the customer's `postal_address`"), "{problem}");
    let notes = credit_in_two_parts(&demo, of("net"));
    let documents = COMPLETE.map(of).into_iter().chain(&notes);
    check_rules(&documents.map(|one| save(&demo, one, "ubl")).collect::<Vec<_>>());
}

fn address(name: &str, country: &str) -> Value {
    json!({"name": name, "street": "Musterstraße 1", "postcode": "10115", "city": "Berlin", "country": country})
}

fn tenant(name: &str, currency: &str, balance: &str, settings: Value) -> Value {
    let mut invoices = json!({"issuer": "us", "postal_address": address("Müller & <Søn>", "DE")});
    invoices.as_object_mut().expect("an object").extend(settings.as_object().cloned().expect("an object"));
    let (key, has_plan) = (currency.to_lowercase(), name != "free");
    let plans = Vec::from_iter(has_plan.then_some(&key));
    let account = json!({"balance": balance, "rate_deck": key, "plans": plans, "invoices": invoices});
    let domain = format!("{name}.example");
    json!({"name": name, "domain": domain, "timezone": "UTC", "currency": currency, "account": account})
}

/// The plans are dear, because the tenants have them for ten minutes only.
fn configuration() -> Value {
    let currencies = ["EUR", "JPY", "KWD"];
    let plan = |code: &str| json!({"name": code.to_lowercase(), "currency": code, "monthly": "1000000"});
    let reverse =
        json!({"tax_percent": "19", "pricing": "net", "reverse_charge": true, "vat_id": "FR12345678901"});
    json!({
        "rate_decks": currencies.map(|code| json!({"name": code.to_lowercase(), "currency": code})),
        "plans": currencies.map(plan),
        "issuers": [
            {"name": "us", "postal_address": address("Northwind GmbH", "DE"), "vat_id": "DE123456789",
             "iban": "GB33 BUKB 2020 1555 5555 55", "bic": "BUKBGB22", "email": "billing@provider.example"},
            {"name": "small", "postal_address": address("Smallwind", "DE"), "registration_number": "HRB 1"},
        ],
        "tenants": [
            tenant("gross", "EUR", "1000", json!({"tax_percent": "19", "buyer_reference": "PO-4711"})),
            tenant("net", "EUR", "1", json!({"tax_percent": "7.7", "pricing": "net"})),
            tenant("reverse", "EUR", "0", reverse),
            tenant("zero-rated", "EUR", "0", json!({})),
            tenant("untaxed", "EUR", "0", json!({"issuer": "small", "vat_id": "DE987654321"})),
            tenant("yen", "JPY", "0", json!({"tax_percent": "10"})),
            tenant("dinar", "KWD", "0.333", json!({"tax_percent": "5"})),
            tenant("refunded", "EUR", "0", json!({"tax_percent": "19"})),
            tenant("plain", "EUR", "0", json!({"postal_address": null, "address": ["Plain Ltd."]})),
            tenant("free", "EUR", "0", json!({})),
        ],
    })
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn money(value: &Value) -> Money {
    text(value).parse().expect("an amount")
}

fn path(invoice: &Value) -> String {
    format!("/v1/tenants/{}/invoices/{}", text(&invoice["tenant"]), text(&invoice["number"]))
}

/// Sends a request to node 1. A body is also its own idempotency key.
fn request(demo: &Demo, token: &str, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let mut curl = Command::new("curl");
    curl.args(["--silent", "--noproxy", "*", "--write-out", "\n%{http_code}", "--request", method]);
    curl.args(["--oauth2-bearer", token, &format!("http://127.0.{}.1:8080{path}", demo.net)]);
    if let Some(body) = body {
        let key: String = body.to_string().chars().filter(char::is_ascii_alphanumeric).collect();
        curl.args(["--json", &body.to_string(), "--header", &format!("Idempotency-Key: {key}")]);
    }
    let output = String::from_utf8(curl.output().expect("curl").stdout).expect("text");
    let (body, code) = output.rsplit_once('\n').expect("a status");
    (code.parse().expect("a status"), serde_json::from_str(body).expect("JSON"))
}

/// A tenant admin changes its details, but neither its tax nor the VAT ID that its reverse charge depends on.
fn check_self_care(demo: &Demo) {
    let (_, made) = request(demo, demo.token(), "POST", "/v1/tokens", Some(json!({"tenant": "reverse"})));
    let put =
        |body| request(demo, text(&made["token"]), "PUT", "/v1/tenants/reverse/billing-details", Some(body));
    let (code, details) =
        put(json!({"postal_address": address("Société Exemple", "FR"), "vat_id": "FR12345678901"}));
    assert_eq!((code, &details["postal_address"]["name"]), (200, &json!("Société Exemple")), "{details}");
    assert_eq!(put(json!({"vat_id": "FR12345678901", "peppol_id": "0088:1"})).1["field"], "peppol_id");
    assert_eq!(put(json!({"vat_id": "FR99999999999"})).1["field"], "vat_id");
    assert_eq!(put(json!({"vat_id": "FR12345678901", "tax_percent": "0"})).0, 422);
    assert_eq!(put(json!({"vat_id": "FR12345678901", "address": ["北京"]})).1["field"], "address");
    let credit = Some(json!({"reason": "none"}));
    let notes = "/v1/tenants/reverse/invoices/00000001/credit-notes";
    assert_eq!(request(demo, text(&made["token"]), "POST", notes, credit).0, 403);
}

fn check_unprintable_names(demo: &Demo) {
    let file = json!({"issuers": [{"name": "far", "address": ["北京示例通信有限公司"]}]});
    let (code, problem) = request(demo, demo.token(), "POST", "/v1/config", Some(file));
    assert!(code == 422 && text(&problem["detail"]).contains("invoices cannot print"), "{problem}");
}

/// The ledger's debits are the invoice's total, and the part that the balance did not cover is open.
fn check_ledger(demo: &Demo, invoice: &Value) {
    let entries = demo.items(1, &format!("/v1/tenants/{}/ledger", text(&invoice["tenant"])));
    let charges = entries.iter().filter(|entry| entry["kind"] != "opening");
    let debits = charges.map(|entry| money(&entry["amount"]).negated()).sum::<Money>();
    assert_eq!(debits, money(&invoice["total"]), "{invoice} {entries:?}");
    assert_eq!(money(&invoice["open"]), money(&entries[0]["balance"]).negated().max(Money(0)), "{invoice}");
}

/// The list has the columns of a tax return, and selects by the time of issue.
fn check_list(demo: &Demo, invoice: &Value) {
    let columns = "format=csv&columns=net,tax,tax_percent,issuer,vat_id,country";
    let rows = |bound: &str| {
        let path = format!("/v1/tenants/reverse/invoices?{columns}&{bound}={}", text(&invoice["made"]));
        let csv = String::from_utf8(demo.download(1, &path)).expect("text");
        csv.lines().skip(1).map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(rows("since"), [format!("{},0.00,0,us,FR12345678901,FR", text(&invoice["total"]))]);
    assert!(rows("until").is_empty());
    assert_eq!(demo.json(1, &["invoices", "--until", "2020-01-01T00:00:00Z"]), json!([]));
    let xml = String::from_utf8(demo.download(1, &format!("{}/ubl", path(invoice)))).expect("text");
    assert!(xml.contains("poacc:billing:3.0") && xml.contains("\"9957\">FR12345678901<"), "{xml}");
}

fn save(demo: &Demo, invoice: &Value, form: &str) -> PathBuf {
    let file = demo.dir.join(format!("{}-{}.{form}", text(&invoice["tenant"]), text(&invoice["number"])));
    std::fs::write(&file, demo.download(1, &format!("{}/{form}", path(invoice)))).expect("a file");
    file
}

fn check_pdf(demo: &Demo, invoice: &Value) {
    let output =
        Command::new("pdftotext").arg(save(demo, invoice, "pdf")).arg("-").output().expect("pdftotext");
    let printed = String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
    let request = format!("Please pay EUR {} by {}", text(&invoice["total"]), &text(&invoice["due"])[..10]);
    for expected in ["Société Exemple", "VAT ID FR12345678901", "Reverse charge", "IBAN GB33 BUKB", &request]
    {
        assert!(printed.contains(expected), "{expected} in {printed}");
    }
}

/// A repeated request gets the first answer, even when nothing is left to credit.
fn credit_in_two_parts(demo: &Demo, invoice: &Value) -> [Value; 2] {
    let credit =
        |body| request(demo, demo.token(), "POST", &format!("{}/credit-notes", path(invoice)), Some(body));
    let notes = [json!({"amount": "5.00", "reason": "Outage"}), json!({"reason": "Goodwill"})].map(|body| {
        let (code, note) = credit(body.clone());
        assert_eq!((code, &note["corrects"]), (201, &invoice["number"]), "{note}");
        assert_eq!(credit(body), (201, note.clone()));
        note
    });
    assert_eq!(money(&notes[0]["total"]).plus(money(&notes[1]["total"])), money(&invoice["total"]).negated());
    assert_eq!(credit(json!({"amount": "0.01", "reason": "Too much"})).0, 422);
    let (_, credited) = request(demo, demo.token(), "GET", &path(invoice), None);
    assert_eq!([&credited["status"], &credited["open"]], ["credited", "0.00"]);
    notes
}

/// The validator must accept every file, and refuse a copy of the first with a wrong total.
fn check_rules(files: &[PathBuf]) {
    let (wrong, xml) =
        (files[0].with_file_name("wrong.ubl"), std::fs::read_to_string(&files[0]).expect("a file"));
    let total = "<cbc:TaxInclusiveAmount currencyID=\"EUR\">";
    std::fs::write(&wrong, xml.replace(total, &format!("{total}1"))).expect("a file");
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/commerce/validate_ubl.py");
    let output = Command::new(python()).arg(script).args(files).arg(wrong).output().expect("Python");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let violations = String::from_utf8_lossy(&output.stdout);
    assert!(violations.contains("BR-CO-15"), "{violations}");
    assert!(violations.lines().all(|line| line.starts_with("wrong.ubl")), "{violations}");
}
