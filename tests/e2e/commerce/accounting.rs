//! An accountant closes a month: bank statements pay its invoices once, and hledger gets Tandem's balances and tax.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use jiff::{Timestamp, ToSpan};
use serde_json::{Value, json};
use tandem_state::billing::money::Money;

use crate::support::demo::{self, Demo};
use crate::support::{SOON, eventually, subnet};

/// The time left in the month at the start. The test skips it once the tenants exist.
const LEFT: Duration = Duration::from_secs(600);

#[test]
fn hledger_accepts_the_journal_and_gets_the_same_balances() {
    let now = Timestamp::now().in_tz("UTC").expect("a zone");
    let month_end =
        now.last_of_month().and_then(|last| last.checked_add(1.day())?.start_of_day()).expect("a day");
    let ahead = now.duration_until(&month_end).as_secs() - i64::try_from(LEFT.as_secs()).expect("seconds");
    let demo = Demo::start_new_with_env(subnet(), &demo::clock_offset(&format!("{ahead:+}s")));
    let first = month_end.date().to_string();
    demo.apply(&configuration());
    // Three decimal places look like a thousands separator, and the reason has what the format reserves.
    demo.json(1, &["account", "refund", "gross", "1.234", "--reason", "für; a (bad) line | date:x"]);
    // Only an open month is invoiced. The preview waits until the leader has opened the accounts' first one.
    demo.json(1, &["invoice", "preview", "gross"]);
    demo.set_clocks_ahead(&[1, 2, 3], LEFT);
    let invoices = eventually(3 * SOON, "three invoices", || {
        Some(demo.items(1, "/v1/invoices")).filter(|all| all.len() == 3)
    });
    let of = |tenant: &str| invoices.iter().find(|one| one["tenant"] == tenant).expect("an invoice");
    import_statements(&demo, &first, of("net"), of("gross"));
    let unpaid = demo.json(1, &["accounting", "receivables", "--reseller", "net"]);
    assert_eq!(unpaid[0]["total"], of("resold")["total"], "{unpaid}");

    let earlier = journal(&demo, "earlier", &["--until", &first]);
    let (later, whole) = (journal(&demo, "later", &["--since", &first]), journal(&demo, "whole", &[]));
    check_balances(&demo, &[&earlier], &["--until", &first]);
    for files in [&[&whole][..], &[&later], &[&earlier, &later]] {
        check_balances(&demo, files, &[]);
    }
    let taxes = demo.json(1, &["accounting", "tax", "--since", &first, "--own"]);
    let taxes = taxes.as_array().expect("rows");
    assert_eq!(taxes.iter().map(|row| text(&row["percent"])).collect::<Vec<_>>(), ["7.70", "19.00"]);
    let sum = |field: &str| taxes.iter().map(|row| money(&row[field])).sum::<Money>();
    assert_eq!(balance(&[&whole], "^liabilities:tax$"), sum("tax").negated());
    assert_eq!(balance(&[&whole], "^revenues:"), sum("net").negated());
    let sales = demo.items(1, &format!("/v1/reports/sales?since={first}"));
    assert_eq!(balance(&[&whole], "^revenues:plan_revenue$"), money(&sales[0]["recurring"]).negated());
    assert_eq!(
        balance(&[&earlier], "^revenues:"),
        sum("net").negated(),
        "the month has its invoices' revenue"
    );
    close_and_correct(&demo, &first, of("net"));
}

/// A closed month stays as it is. The summary has each document once, and a credit note reverses its line.
fn close_and_correct(demo: &Demo, first: &str, invoice: &Value) {
    let closed = || demo.json(1, &["accounting", "journal", "--until", first]);
    demo.json(1, &["accounting", "close", "--issuer", "us", "--until", first]);
    let (before, earlier) = (closed(), Timestamp::now().strftime("%F").to_string());
    demo.json(1, &["payments", "transfer", "gross", "2.00", "--reference", "late", "--value-date", &earlier]);
    let note =
        demo.json(1, &["invoice", "credit", text(&invoice["number"]), "--line", "1", "--reason", "Outage"]);
    assert_eq!(money(&note["total"]), money(&invoice["total"]).negated());
    assert_eq!(closed(), before);
    assert_eq!(demo.items(1, &format!("/v1/invoices?since={first}")).len(), 4);

    let summary = journal(demo, "summary", &["--summary"]);
    let contents = std::fs::read_to_string(&summary).expect("a readable file");
    assert_eq!(contents.matches(" (INV-").count(), 4, "{contents}");
    let whole = journal(demo, "whole", &[]);
    for accounts in
        ["^revenues:", "^liabilities:tax$", "^assets:payments$", "^assets:receivable:", "^assets:bank:"]
    {
        assert_eq!(balance(&[&summary], accounts), balance(&[&whole], accounts), "{accounts}");
    }
}

fn configuration() -> Value {
    let tenant = |name: &str, reseller: &str, pricing: &str, percent: &str| {
        let invoices = json!({"issuer": "us", "address": [name], "pricing": pricing, "tax_percent": percent});
        json!({"name": name, "domain": format!("{name}.example"), "timezone": "UTC", "currency": "EUR",
            "reseller": reseller, "account": {"rate_deck": "retail", "plans": ["large"], "invoices": invoices}})
    };
    json!({
        "rate_decks": [{"name": "retail", "currency": "EUR"}],
        "plans": [{"name": "large", "currency": "EUR", "monthly": "1000000"}],
        "issuers": [{"name": "us", "address": ["Provider GmbH"], "series": {"prefix": "INV-", "first": 1001}}],
        "tenants": [tenant("gross", "", "gross", "19"), tenant("net", "", "net", "7.7"),
            tenant("resold", "net", "net", "19")],
    })
}

/// A CAMT file pays one invoice. A table that overlaps it has the same payment twice, and a part of another invoice.
fn import_statements(demo: &Demo, date: &str, paid: &Value, partly_paid: &Value) {
    let (number, total) = (text(&paid["number"]), text(&paid["total"]));
    let camt = format!(
        "<Document><BkToCstmrStmt><Stmt><Bal><Tp><CdOrPrtry><Cd>CLBD</Cd></CdOrPrtry></Tp><Amt Ccy=\"EUR\">9000000</Amt>\
         <CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>{date}</Dt></Dt></Bal>\
         <Ntry><Amt Ccy=\"EUR\">{total}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts>\
         <BookgDt><Dt>{date}</Dt></BookgDt><AcctSvcrRef>4711</AcctSvcrRef><NtryDtls><TxDtls><RmtInf><Ustrd>{number}\
         </Ustrd></RmtInf></TxDtls></NtryDtls></Ntry></Stmt></BkToCstmrStmt></Document>"
    );
    let row = |number: &str, amount: &str| format!("{date};{number};{};EUR\n", amount.replace('.', ","));
    let table = format!(
        "Buchungstag;Verwendungszweck;Betrag;Währung\n{}{}",
        row(number, total).repeat(2),
        row(text(&partly_paid["number"]), "5.00")
    );
    let import = |contents: &str, options: &[&str]| {
        let file = demo.dir.join("statement").display().to_string();
        std::fs::write(&file, contents).expect("a writable file");
        let result = demo.json(1, &[&["payments", "import", file.as_str()][..], options].concat());
        ["booked", "unassigned", "known"].map(|count| result[count].clone())
    };
    assert_eq!(import(&camt, &["--dry-run"]), [1, 0, 0]);
    assert_eq!(import(&camt, &[]), [1, 0, 0]);
    let stated = journal(demo, "stated", &[]);
    assert_eq!(balance(&[&stated], "^assets:bank:EUR$"), money(&json!("9000000")));
    let forged =
        std::fs::read_to_string(&stated).expect("a readable file").replace("= 9000000.00", "= 9000000.01");
    std::fs::write(&stated, forged).expect("a writable file");
    let checked =
        Command::new("hledger").env("LC_ALL", "C.UTF-8").arg("-f").arg(&stated).arg("check").output();
    assert!(String::from_utf8_lossy(&checked.expect("hledger").stderr).contains("balance assertion"));
    assert_eq!(import(&table, &[]), [0, 2, 1]);
    assert_eq!(import(&table, &[]), [0, 0, 3]);
    let left = demo.json(1, &["payments", "unassigned"]);
    assert_eq!([&left[0]["reason"], &left[1]["reason"]], ["other_amount", "already_paid"]);
    demo.json(1, &["payments", "assign", text(&left[0]["id"]), text(&left[0]["suggested_tenant"])]);
    let banks = demo.json(1, &["accounting", "banks"]);
    assert_eq!(banks[0]["suspense"], total, "{banks}");
    demo.json(1, &["accounting", "bank-balance", "EUR", date, text(&banks[0]["balance"])]);
    let payments = demo.items(1, "/v1/payments");
    assert_eq!(payments.iter().map(|one| text(&one["amount"])).collect::<Vec<_>>(), ["5.00", total]);
    assert_eq!([&payments[1]["invoice"], &payments[1]["value_date"]], [number, date]);
}

fn journal(demo: &Demo, name: &str, period: &[&str]) -> PathBuf {
    let (code, text, error) =
        demo.cli(1, &[&["accounting", "journal", "--layout", "ledger"][..], period].concat());
    assert_eq!(code, 0, "{error}");
    let file = demo.dir.join(format!("{name}.journal"));
    std::fs::write(&file, text).expect("a writable file");
    file
}

fn check_balances(demo: &Demo, files: &[&PathBuf], until: &[&str]) {
    let balances = demo.json(1, &[&["accounting", "balances"][..], until].concat());
    for tenant in ["gross", "net", "resold"] {
        let rows = balances.as_array().expect("rows");
        let own = money(&rows.iter().find(|row| row["tenant"] == tenant).expect("a balance")["balance"]);
        assert_eq!(
            balance(files, &format!("assets:receivable:{tenant}$")),
            own.negated(),
            "{tenant} in {files:?}"
        );
        if until.is_empty() {
            let accounts = demo.items(1, "/v1/accounts");
            let account = accounts.iter().find(|one| one["tenant"] == tenant).expect("an account");
            assert_eq!(money(&account["balance"]), own, "{tenant}");
        }
    }
}

/// The total that hledger gets for the matching accounts, when it reads the files as one journal.
fn balance(files: &[&PathBuf], accounts: &str) -> Money {
    let main = files[0].with_file_name("main.journal");
    let include = |file: &Path| format!("include {}\n", file.display());
    std::fs::write(&main, files.iter().map(|file| include(file)).collect::<String>())
        .expect("a writable file");
    let mut hledger = Command::new("hledger");
    hledger.env("LC_ALL", "C.UTF-8").arg("-f").arg(&main).args(["balance", accounts, "-O", "csv"]);
    let output = hledger.output().expect("hledger, which tests/tools/chaos.sh installs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let report = String::from_utf8_lossy(&output.stdout).into_owned();
    let total = report.lines().last().and_then(|line| line.split('"').nth(3)).expect("a total");
    total.trim_end_matches(" EUR").parse().expect("an amount")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

fn money(value: &Value) -> Money {
    text(value).parse().expect("an amount")
}
