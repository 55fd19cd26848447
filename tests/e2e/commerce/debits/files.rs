//! Collection files, and the statements that credit and return their debits.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tandem_state::billing::money::Money;

use super::{CREDITOR_IBAN, CREDITOR_ID, await_mail, customer, debit_of, invoice, open_amount, set_up};
use crate::commerce::payments::payer::{PATIENCE, Payer, request, text};
use crate::support::demo::Demo;
use crate::support::eventually;
use crate::support::mails::MailServer;
use crate::support::wan_link::python;

const COLLECTIONS: &str = "/v1/debit-collections";

/// A provider whose customers `alpha` and `beta` have signed mandates, and invoices of 28.45 and 100.00.
struct Provider<'a> {
    demo: &'a Demo,
    server: MailServer,
    payers: [Payer<'a>; 2],
    invoices: [String; 2],
}

fn mandate(reference: &str) -> Value {
    json!({"reference": reference, "holder": "Müller & Co", "iban": "de89 3704 0044 0532 0130 00",
        "signed": "2026-01-08"})
}

impl<'a> Provider<'a> {
    fn start(demo: &'a Demo, name: &str) -> Provider<'a> {
        let (server, payers) =
            (set_up(demo, name), ["alpha", "beta"].map(|name| customer(demo, 1, name, "EUR")));
        payers[0].send("PUT", "mandate", &mandate("ALPHA-1")).ok();
        let address = json!({"name": "Beta", "street": "Bahnhofstrasse 1", "postcode": "8001", "city": "Zürich",
            "country": "CH"});
        let swiss = json!({"reference": "BETA/1", "holder": "Beta AG", "iban": "CH9300762011623852957",
            "bic": "UBSWCHZH80A", "address": address, "signed": "2026-01-08"});
        payers[1].send("PUT", "mandate", &swiss).ok();
        let invoices = [invoice(&payers[0], "28.45"), invoice(&payers[1], "100.00")];
        Provider { demo, server, payers, invoices }
    }

    fn post(&self, path: &str, body: &Value) -> (u16, Value) {
        let reply = request(self.demo, 1, "POST", path, &body.to_string());
        (reply.status, reply.json)
    }

    fn collect(&self) -> Value {
        self.demo.json(1, &["debits", "collect"])
    }

    /// The reference by which the bank knows a customer's newest debit.
    fn reference(&self, at: usize) -> String {
        format!("DD{}", text(&debit_of(&self.payers[at], &self.invoices[at]), "id"))
    }

    fn open(&self) -> [String; 2] {
        [0, 1].map(|at| open_amount(&self.payers[at], &self.invoices[at]))
    }

    /// Imports a day's lines, each with its amount and text. Returns the response.
    fn import(&self, date: &str, lines: &[(&str, &str)]) -> Value {
        let entry = |(amount, text): &(&str, &str)| {
            let (way, amount) = amount.strip_prefix('-').map_or(("CRDT", *amount), |amount| ("DBIT", amount));
            format!(
                "<Ntry><Amt Ccy=\"EUR\">{amount}</Amt><CdtDbtInd>{way}</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>{date}\
                 </Dt></BookgDt><AddtlNtryInf>{text}</AddtlNtryInf></Ntry>"
            )
        };
        let file = format!(
            "<Document><BkToCstmrStmt><Stmt><Acct><Id><IBAN>{CREDITOR_IBAN}</IBAN></Id></Acct>{}</Stmt>\
             </BkToCstmrStmt></Document>",
            String::from_iter(lines.iter().map(entry))
        );
        request(self.demo, 1, "POST", "/v1/bank-statements", &file).ok()
    }

    /// Waits until the journal's accounts for money have these balances. All others of them must be zero.
    #[track_caller]
    fn assert_money(&self, expected: &[(&str, &str)]) {
        let expected =
            BTreeMap::from_iter(expected.iter().map(|(name, sum)| (*name, sum.parse().expect("money"))));
        let names = [
            "assets:bank",
            "assets:payments",
            "liabilities:suspense",
            "expenses:payment_fees",
            "equity:other",
        ];
        eventually(PATIENCE, &format!("the balances {expected:?}"), || {
            let mut sums = BTreeMap::<&str, Money>::new();
            for row in self.demo.items(1, "/v1/journal?limit=500") {
                let amount: Money = text(&row, "amount").parse().expect("money");
                for (side, amount) in [("debit", amount), ("credit", amount.negated())] {
                    let Some(name) = names.iter().find(|name| text(&row, side).starts_with(**name)) else {
                        continue;
                    };
                    let sum = sums.entry(name).or_default();
                    *sum = sum.plus(amount);
                }
            }
            sums.retain(|_, sum| !sum.is_zero());
            (sums == expected).then_some(())
        });
    }
}

/// The day on which a collection was made. The journal has no lines of later days yet.
fn day_of(collection: &Value) -> String {
    text(collection, "created")[..10].to_owned()
}

/// The schema must accept the file, and refuse a copy with an unknown sequence type.
fn validate(file: &str) {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/commerce/validate_pain008.py");
    let errors = |xml: &str| {
        let output = Command::new(python()).arg(&script).arg(xml).output().expect("Python");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    assert_eq!(errors(file), "");
    assert!(errors(&file.replace("RCUR", "SOON")).contains("SeqTp"));
}

#[test]
fn a_file_is_valid_has_each_invoice_once_and_is_the_same_after_the_leader_has_died() {
    let demo = Demo::start();
    let provider = Provider::start(&demo, "debit-file");
    let preview = demo.json(1, &["debits", "collect", "--dry-run"]);
    assert_eq!((text(&preview, "total"), preview["debits"].as_array().map(Vec::len)), ("128.45", Some(2)));
    assert_eq!(provider.post(COLLECTIONS, &json!({"date": "2026-01-01"})).1["field"], "date");
    let cancelled = format!("{COLLECTIONS}/{}", text(&provider.collect(), "id"));
    assert_eq!(provider.post(&format!("{cancelled}/cancel"), &json!({})).1["state"], "cancelled");
    assert_eq!(request(&demo, 1, "GET", &format!("{cancelled}/file"), "").status, 409);

    let collection = provider.collect();
    let (code, file, _) = demo.cli(1, &["debits", "file", text(&collection, "id")]);
    assert_eq!(code, 0);
    validate(&file);
    let date = format!("<ReqdColltnDt>{}<", text(&collection, "date"));
    for part in
        ["<CtrlSum>128.45<", "<Nm>Muller + Co<", "<IBAN>DE89370400440532013000<", "<TwnNm>Zurich<", &date]
    {
        assert!(file.contains(part), "{part} in {file}");
    }
    await_mail(&provider.server, &provider.payers[0], &["28.45", "ALPHA-1", CREDITOR_ID, "ending in 3000"]);
    let invoice = provider.payers[0].get(&format!("invoices/{}", provider.invoices[0]));
    assert_eq!(invoice["debit"], json!({"date": collection["date"], "submitted": true}));
    assert_eq!(invoice["document"]["debited_account"], "3000");
    provider.payers[0].send("DELETE", "mandate", &Value::Null).ok();

    let leader = eventually(PATIENCE, "a leader", || demo.leader(1));
    demo.kill_watchdogs(&[leader]);
    let (other, path) = (leader % 3 + 1, format!("{COLLECTIONS}/{}/file", text(&collection, "id")));
    assert_eq!(request(&demo, other, "POST", COLLECTIONS, r#"{"retry": true}"#).status, 409);
    assert_eq!(request(&demo, other, "GET", &path, "").text, file);
}

#[test]
fn a_batch_line_and_a_return_with_a_fee_count_once_and_can_be_unassigned() {
    let demo = Demo::start();
    let provider = Provider::start(&demo, "debit-batch");
    let collection = provider.collect();
    let (date, returned) = (&day_of(&collection), format!("RETURN EREF+{} AM04", provider.reference(0)));
    let lines = [("128.45", "SEPA SAMMLER 2 POSTEN"), ("-31.45", returned.as_str())];
    assert_eq!(provider.import(date, &lines[..1])["explained"], 1);
    assert_eq!(provider.open(), ["0.00", "0.00"]);
    for _ in 0..2 {
        provider.import(date, &lines);
        assert_eq!(provider.open(), ["28.45", "0.00"]);
        provider.assert_money(&[("assets:bank", "97.00"), ("expenses:payment_fees", "3.00")]);
    }
    await_mail(&provider.server, &provider.payers[0], &["was returned", &provider.invoices[0]]);
    assert_eq!(
        provider.post(COLLECTIONS, &json!({})).0,
        409,
        "a returned invoice is collected only on request"
    );

    let act = |line: &str, action: &str, body| {
        provider.post(&format!("/v1/bank-transfers/{line}/{action}"), &body).0
    };
    let (batch, back) = (format!("{date}-1"), format!("out-{date}-1"));
    assert_eq!(act(&batch, "unassign", json!({})), 409);
    assert_eq!([&back, &batch].map(|line| act(line, "unassign", json!({}))), [200, 200]);
    assert_eq!(provider.open(), ["28.45", "100.00"]);
    provider.assert_money(&[("assets:bank", "97.00"), ("liabilities:suspense", "-97.00")]);
    assert_eq!(act(&batch, "classify", json!({"purpose": "collection"})), 200);
    assert_eq!(
        act(&back, "assign", json!({"parts": [{"tenant": "alpha", "invoice": provider.invoices[0]}]})),
        200
    );
    assert_eq!(provider.open(), ["28.45", "0.00"]);
    provider.assert_money(&[("assets:bank", "97.00"), ("expenses:payment_fees", "3.00")]);
    assert_eq!(provider.post(COLLECTIONS, &json!({"retry": true})).1["total"], "28.45");
}

#[test]
fn a_return_that_staff_have_entered_and_a_line_for_each_debit_count_once() {
    let demo = Demo::start();
    let provider = Provider::start(&demo, "debit-lines");
    let collection = provider.collect();
    let confirm = format!("{COLLECTIONS}/{}/confirm", text(&collection, "id"));
    let [first, second] = [0, 1].map(|at| format!("{} {}", provider.invoices[at], provider.reference(at)));
    let debit = format!("payments/{}", provider.reference(0).trim_start_matches("DD"));
    let enter = || provider.payers[0].post(&format!("{debit}/return"), &json!({"reason": "account closed"}));
    assert_eq!(enter()["state"], "failed");
    assert_eq!(provider.payers[0].post(&format!("{debit}/undo-return"), &Value::Null)["state"], "pending");
    enter();
    let lines = [("28.45", first.as_str()), ("100.00", second.as_str()), ("-28.45", first.as_str())];
    let imported = provider.import(&day_of(&collection), &lines);
    assert_eq!([&imported["booked"], &imported["explained"], &imported["unassigned_debits"]], [0, 2, 0]);
    assert_eq!(provider.open(), ["28.45", "0.00"]);
    provider.assert_money(&[("assets:bank", "100.00")]);
    assert_eq!(provider.post(&confirm, &json!({})).0, 409);
    assert_eq!(demo.items(1, COLLECTIONS)[0]["state"], "settled");
}

#[test]
fn a_mandate_with_a_fault_names_its_field() {
    let demo = Demo::start();
    let provider = Provider::start(&demo, "debit-faults");
    provider.collect();
    for (field, value, named) in [
        ("iban", "DE89370400440532013001", "iban"),
        ("iban", "SA0380000000608010167519", "iban"),
        ("iban", "GB33BUKB20201555555555", "bic"),
        ("iban", CREDITOR_IBAN, "reference"),
        ("bic", "COBA", "bic"),
        ("reference", "beta/1", "reference"),
        ("reference", "A 1", "reference"),
        ("holder", " ", "holder"),
        ("signed", "2999-01-01", "signed"),
        ("signed", "8.1.2026", "signed"),
    ] {
        let mut body = mandate("ALPHA-1");
        body[field] = json!(value);
        let reply = provider.payers[0].send("PUT", "mandate", &body);
        assert_eq!((reply.status, &reply.json["field"]), (422, &json!(named)), "{value}: {}", reply.text);
    }
    assert_eq!(customer(&demo, 1, "pounds", "GBP").send("PUT", "mandate", &mandate("P-1")).status, 409);
    assert_eq!(demo.items(1, "/v1/mandates").len(), 2);
}
