//! Tests that the journal's bank accounts equal their statements, whatever staff enter or correct.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;
use tandem_state::billing::Day;
use tandem_state::billing::money::Money;

use crate::node::{Node, Reply};

const BANK: &str = "assets:bank:GBP";
const SUSPENSE: &str = "liabilities:suspense:GBP";
const PAYMENTS: &str = "assets:payments";

/// The provider, with the customers `alpha` and `beta`, and the reseller `partner`.
struct Books(Node);

impl Books {
    async fn start() -> Books {
        let node = Node::start().await;
        let tenant = |name: &str| {
            json!({"name": name, "domain": format!("{name}.example"), "currency": "GBP",
                "account": {"rate_deck": "retail", "credit_limit": "500"}})
        };
        node.apply(json!({
            "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
            "payment_gateways": [{"name": "card", "url": "http://127.0.0.1:9", "secret_key": "sk_test_1"}],
            "tenants": [tenant("alpha"), tenant("beta"), tenant("partner")],
        }))
        .await;
        Books(node)
    }

    fn day(&self, ago: i64) -> String {
        Day::in_utc(self.0.cluster.now()).plus(-ago).to_string()
    }

    async fn try_post(&self, path: &str, body: Value) -> Reply {
        self.0.send("POST", path, &self.0.operator, body).await
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        let reply = self.try_post(path, body).await;
        assert!(reply.status < 300, "{path}: {}", reply.text);
        reply.body
    }

    async fn act(&self, line: &str, action: &str, body: Value) -> Value {
        self.post(&format!("/v1/bank-transfers/{line}/{action}"), body).await
    }

    async fn assign(&self, line: &str, tenant: &str) -> Value {
        self.act(line, "assign", json!({"parts": [{"tenant": tenant}]})).await
    }

    async fn enter(&self, tenant: &str, amount: &str, ago: i64) -> String {
        let body = json!({"amount": amount, "value_date": self.day(ago)});
        self.post(&format!("/v1/tenants/{tenant}/bank-transfers"), body).await["id"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    async fn refund(&self, tenant: &str) {
        let payment = self.0.get(&format!("/v1/tenants/{tenant}/payments")).await.column("id")[0].to_owned();
        self.post(&format!("/v1/tenants/{tenant}/payments/{payment}/refunds"), json!({"reason": "asked"}))
            .await;
    }

    async fn upload(&self, query: &str, file: &str) -> Reply {
        let head = format!("POST /v1/bank-statements{query} HTTP/1.1\r\nhost: x\r\nconnection: close");
        let (bytes, token) = (file.len(), &self.0.operator);
        self.0
            .raw(
                format!("{head}\r\ncontent-length: {bytes}\r\nauthorization: Bearer {token}\r\n\r\n{file}")
                    .as_bytes(),
            )
            .await
    }

    /// Each row has its age in days, and its payer, text and amount.
    async fn import(&self, query: &str, rows: &[(i64, &str)]) -> Value {
        let rows = String::from_iter(rows.iter().map(|(ago, row)| format!("{},{row}\n", self.day(*ago))));
        let reply = self.upload(query, &format!("Date,Name,Reference,Amount\n{rows}")).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        reply.body
    }

    /// Returns the ID of an incoming line.
    async fn line(&self, ago: i64, row: &str) -> String {
        self.import("", &[(ago, row)]).await["transfers"][0]["id"].as_str().unwrap().to_owned()
    }

    /// A CAMT statement with one line, and the balance after it.
    async fn statement(&self, iban: &str, ago: i64, amount: &str, closing: &str) -> Value {
        let date = self.day(ago);
        let file = format!(
            "<Document><BkToCstmrStmt><Stmt><Acct><Id><IBAN>{iban}</IBAN></Id></Acct><Bal><Tp><CdOrPrtry><Cd>CLBD</Cd>\
             </CdOrPrtry></Tp><Amt Ccy=\"GBP\">{closing}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Dt><Dt>{date}</Dt></Dt></Bal>\
             <Ntry><Amt Ccy=\"GBP\">{amount}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts>BOOK</Sts><BookgDt><Dt>{date}</Dt>\
             </BookgDt></Ntry></Stmt></BkToCstmrStmt></Document>"
        );
        let reply = self.upload("", &file).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        reply.body
    }

    /// The accounts that are not zero in a journal. It is read in small pages.
    async fn accounts(&self, query: &str) -> Vec<String> {
        let (mut sums, mut cursor) = (BTreeMap::<String, Money>::new(), String::new());
        loop {
            let page = self.0.get(&format!("/v1/journal?limit=3&{query}{cursor}")).await;
            for row in page.body["items"].as_array().unwrap_or_else(|| panic!("{}", page.text)) {
                let amount: Money = row["amount"].as_str().unwrap().parse().unwrap();
                for (side, amount) in [("debit", amount), ("credit", amount.negated())] {
                    let sum = sums.entry(row[side].as_str().unwrap().to_owned()).or_default();
                    *sum = sum.plus(amount);
                }
            }
            let Some(next) = page.body["next_cursor"].as_str() else { break };
            cursor = format!("&cursor={next}");
        }
        sums.into_iter()
            .filter(|(_, sum)| !sum.is_zero())
            .map(|(account, sum)| format!("{account} {sum}"))
            .collect()
    }

    /// Compares the accounts at the end of a day.
    async fn assert_on(&self, ago: i64, expected: &[(&str, &str)]) {
        let mut expected = Vec::from_iter(expected.iter().map(|(account, sum)| format!("{account} {sum}")));
        expected.sort();
        assert_eq!(self.accounts(&format!("until={}", self.day(ago - 1))).await, expected, "{ago} days ago");
    }

    fn has_alert(&self, kind: AlertKind) -> bool {
        tandem_state::alerts::of_state(&self.0.cluster.view(), |_| true)
            .iter()
            .any(|alert| alert.kind == kind)
    }

    fn assert_raised(&self, kind: AlertKind) {
        assert!(self.has_alert(kind));
    }

    fn assert_cleared(&self, kind: AlertKind) {
        assert!(!self.has_alert(kind));
    }

    async fn stop(self) {
        assert_eq!(tandem_state::commerce::bank::differences(&self.0.cluster.view()), [""; 0]);
        self.0.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_whose_text_has_grown_by_a_column_is_known() {
    let books = Books::start().await;
    books.line(5, "B T Holdings,order 1,120.00").await;
    books.import("", &[(5, "B T Holdings,order 1 phones,120.00")]).await;
    books.assert_on(5, &[(BANK, "120.00"), (SUSPENSE, "-120.00")]).await;
    books.import("", &[(5, "B T Holdings,order 12,120.00")]).await;
    books.assert_on(5, &[(BANK, "240.00"), (SUSPENSE, "-240.00")]).await;
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_assignment_is_corrected_on_its_own_day_and_the_bank_does_not_change() {
    let books = Books::start().await;
    let line = books.line(20, "B T Holdings,phones,120.00").await;
    books.assert_on(21, &[]).await;
    books.assert_on(20, &[(BANK, "120.00"), (SUSPENSE, "-120.00")]).await;
    books.assign(&line, "alpha").await;
    books.assert_on(20, &[(BANK, "120.00"), ("assets:receivable:alpha", "-120.00")]).await;
    assert_eq!(books.act(&line, "unassign", json!({})).await["state"], "unassigned");
    books.assert_on(20, &[(BANK, "120.00"), (SUSPENSE, "-120.00")]).await;
    books.assign(&line, "beta").await;
    for ago in [20, 0] {
        books.assert_on(ago, &[(BANK, "120.00"), ("assets:receivable:beta", "-120.00")]).await;
    }
    assert_eq!(books.0.get("/v1/tenants/alpha/payments").await.column("state"), ["cancelled"]);
    let next = books.import("", &[(2, "B T Holdings,phones,80.00")]).await;
    assert_eq!(next["transfers"][0]["suggested_tenant"], "beta", "its payer has paid for beta before");
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_that_only_corrects_an_assignment_moves_no_money() {
    let books = Books::start().await;
    let line = books.line(20, "B T Holdings,phones,120.00").await;
    books.assign(&line, "alpha").await;
    books.refund("alpha").await;
    books.assign(&line, "beta").await;
    books.assert_on(2, &[(BANK, "120.00"), ("assets:receivable:alpha", "-120.00")]).await;
    books.assert_on(-1, &[(BANK, "120.00"), ("assets:receivable:beta", "-120.00")]).await;
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_entered_payment_and_its_line_count_once_in_any_order() {
    let books = Books::start().await;
    books.enter("alpha", "1.00", 9).await;
    let named = books.import("", &[(8, "Alpha Ltd,phones,1.00")]).await;
    assert_eq!([&named["explained"], &named["unassigned"], &named["booked"]], [1, 0, 0]);
    books.line(8, "Alpha Ltd,phones,2.00").await;
    books.enter("alpha", "2.00", 8).await;
    books.enter("alpha", "4.00", 8).await;
    books.assign(&books.line(8, "Somebody,phones,4.00").await, "alpha").await;
    books.enter("alpha", "8.00", 8).await;
    assert_eq!(
        books.act(&books.line(8, "Somebody,phones,8.00").await, "ignore", json!({})).await["state"],
        "ignored"
    );
    books
        .post("/v1/tenants/alpha/ledger", json!({"kind": "top_up", "amount": "16", "reason": "cheque"}))
        .await;
    books.act(&books.line(0, "Somebody,cheque,16.00").await, "classify", json!({"purpose": "entered"})).await;
    books.assert_on(-1, &[(BANK, "31.00"), ("assets:receivable:alpha", "-31.00")]).await;

    books.enter("beta", "32.00", 3).await;
    let second = json!({"parts": [{"tenant": "beta"}], "new_payment": true});
    books.act(&books.line(3, "Beta Ltd,again,32.00").await, "assign", second).await;
    let owed = [("assets:receivable:alpha", "-31.00"), ("assets:receivable:beta", "-64.00")];
    books.assert_on(-1, &[&[(BANK, "63.00"), (PAYMENTS, "32.00")][..], &owed].concat()).await;
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn outgoing_lines_pay_refunds_take_transfers_back_or_are_other_business() {
    let books = Books::start().await;
    books.assign(&books.line(9, "Alpha Ltd,phones,10.00").await, "alpha").await;
    books.assign(&books.line(9, "Beta Ltd,Top-up 4711,20.00").await, "beta").await;
    books.refund("alpha").await;
    let rows = [
        (0, "Alpha Ltd,sorry,-10.00"),
        (0, "Beta Ltd,RETURN Top-up 4711,-20.00"),
        (0, "Landlord,rent,-500.00"),
    ];
    assert_eq!(books.import("", &rows).await["unassigned_debits"], 1);
    books.import("", &rows).await;
    let other = ("equity:other_bank_lines", "500.00");
    books
        .assert_on(-1, &[(BANK, "-500.00"), other, (SUSPENSE, "20.00"), ("assets:receivable:beta", "-20.00")])
        .await;
    assert_eq!(books.0.get("/v1/bank-transfers").await.body["items"][0]["taken_back"], true);
    books.refund("beta").await;
    books.assert_on(-1, &[(BANK, "-500.00"), other]).await;
    assert_eq!(
        books.0.get("/v1/bank-transfers?outgoing=true").await.column("state"),
        ["ignored", "booked", "booked"]
    );
    let paid_out = books.0.get("/v1/bank-transfers").await.column("id")[0].to_owned();
    let again = json!({"parts": [{"tenant": "alpha"}]});
    assert_eq!(books.try_post(&format!("/v1/bank-transfers/{paid_out}/assign"), again).await.status, 409);
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payout_comes_from_its_gateway_with_the_fee_that_staff_give_it() {
    let books = Books::start().await;
    let line = books.line(3, "STRIPE PAYMENTS UK LTD,STRIPE,19.50").await;
    books.assert_on(3, &[(BANK, "19.50"), ("assets:gateways:card", "-19.50")]).await;
    for fee in ["5.00", "0.50"] {
        books.act(&line, "classify", json!({"purpose": "payout", "fee": fee})).await;
    }
    books
        .assert_on(
            3,
            &[(BANK, "19.50"), ("assets:gateways:card", "-20.00"), ("expenses:payment_fees", "0.50")],
        )
        .await;
    for body in [json!({"purpose": "fee", "fee": "1"}), json!({"purpose": "payout", "gateway": "none"})] {
        assert_eq!(books.try_post(&format!("/v1/bank-transfers/{line}/classify"), body).await.status, 422);
    }
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_that_two_files_word_differently_leaves_the_bank_when_it_is_ignored() {
    let books = Books::start().await;
    books.import("", &[(4, "Alpha Ltd,phones,10.00"), (4, "Landlord,rent,-3.00")]).await;
    let again = books
        .import("", &[(4, "ALPHA LTD,FASTER PAYMENT phones,10.00"), (4, "Landlord,SO rent,-3.00")])
        .await;
    let line = again["transfers"][0]["id"].as_str().unwrap();
    assert_eq!(books.act(line, "ignore", json!({})).await["purpose"], "duplicate");
    books.assert_on(4, &[(BANK, "7.00"), (SUSPENSE, "-10.00"), ("equity:other_bank_lines", "3.00")]).await;
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_statement_raises_an_alert_until_it_is_imported() {
    let (books, iban) = (Books::start().await, "GB33BUKB20201555555555");
    books.0.apply(json!({"bank_accounts": [{"name": "main", "currency": "GBP", "number": iban}]})).await;
    books.statement(iban, 20, "10.00", "1010.00").await;
    let later = books.statement(iban, 10, "40.00", "1070.00").await;
    assert!(later["notes"].to_string().contains("account main has 20.00 GBP less"), "{later}");
    books.assert_raised(AlertKind::BankDiffers);
    books.statement(iban, 15, "20.00", "1030.00").await;
    books.statement(iban, 30, "5.00", "1000.00").await;
    books.assert_cleared(AlertKind::BankDiffers);
    let opening = ("equity:opening_balances", "-995.00");
    books
        .assert_on(15, &[("assets:bank:main", "1030.00"), opening, ("liabilities:suspense:main", "-35.00")])
        .await;
    let text = books.0.get(&format!("/v1/journal?format=ledger&since={}", books.day(12))).await.text;
    assert!(text.contains("assets:bank:main  = 1030.00 GBP\n"), "{text}");
    assert!(text.ends_with("assets:bank:main  0 GBP = 1070.00 GBP\n\n"), "{text}");

    let typed = |balance: Value| json!({"account": "main", "date": books.day(5), "balance": balance});
    assert_eq!(books.post("/v1/bank-balances", typed(json!("1"))).await["difference"], "-1069.00");
    assert_eq!(books.post("/v1/bank-balances", typed(Value::Null)).await["difference"], Value::Null);
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_bank_account_has_its_own_books_and_only_its_seller_sees_them() {
    let (books, row) = (Books::start().await, [(3, "Somebody,thanks,7.00")]);
    books.import("", &row).await;
    books.statement("GB33BUKB20201555555555", 2, "1.00", "8.00").await;
    assert_eq!(books.import("?account=savings", &row).await["unassigned"], 1);
    assert_eq!(books.import("?account=savings", &row).await["known"], 1);
    assert!(books.import("", &row).await["notes"].to_string().contains("names no account"));
    books.0.apply(json!({"bank_accounts": [{"name": "savings", "currency": "GBP"}]})).await;
    let unsure = books.upload("", &format!("Date,Reference,Amount\n{},thanks,1.00\n", books.day(1))).await;
    assert!(unsure.status == 400 && unsure.text.contains("name one of savings, GBP"), "{}", unsure.text);
    let listed = books.0.get("/v1/bank-balances").await;
    assert_eq!(
        (listed.column("account"), listed.column("balance")),
        (vec!["savings", "GBP"], vec!["7.00", "8.00"])
    );
    let file = format!("Date,Reference,Amount\n{},thanks,1.00\n", books.day(1));
    for query in ["?account=a%20b", "?account=savings&currency=EUR"] {
        assert_eq!(books.upload(query, &file).await.status, 400, "{query}");
    }
    assert_eq!(books.accounts("tenant=alpha").await, [""; 0]);
    let token =
        books.post("/v1/tokens", json!({"tenant": "partner", "role": "reseller"})).await["token"].clone();
    for path in ["/v1/journal", "/v1/bank-balances", "/v1/bank-transfers"] {
        let reply = books.0.request("GET", path, token.as_str().unwrap(), None, &[]).await;
        assert_eq!(reply.body["items"], json!([]), "{path}");
    }
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closing_names_what_is_unsettled_and_its_period_then_stays() {
    let books = Books::start().await;
    let line = books.line(20, "Somebody,thanks,120.00").await;
    books.enter("beta", "5.00", 15).await;
    let closing = json!({"until": books.day(10)});
    let tried = books.post("/v1/closed-periods?dry_run=true", closing.clone()).await;
    let kinds = Vec::from_iter(
        tried["unsettled"].as_array().unwrap().iter().map(|one| one["kind"].as_str().unwrap()),
    );
    assert_eq!(kinds, ["statement_ends_early", "unassigned_transfer", "payment_without_line"]);
    assert!(books.0.get("/v1/closed-periods").await.column("until").is_empty());
    assert_eq!(books.post("/v1/closed-periods", closing).await, tried);
    let earlier = json!({"until": books.day(11), "dry_run": true});
    assert_eq!(books.try_post("/v1/closed-periods", earlier).await.status, 409);

    let path = format!("/v1/journal?format=ledger&until={}", books.day(10));
    let closed = books.0.get(&path).await.text;
    books.assign(&line, "alpha").await;
    books.line(15, "Beta Ltd,phones,5.00").await;
    assert_eq!(books.0.get(&path).await.text, closed);
    books
        .assert_on(
            10,
            &[(BANK, "125.00"), ("assets:receivable:alpha", "-120.00"), ("assets:receivable:beta", "-5.00")],
        )
        .await;
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_period_between_instants_has_the_lines_that_were_imported_in_it() {
    let books = Books::start().await;
    books.line(3, "Somebody,thanks,1.00").await;
    let cut = books.0.cluster.now().plus_ms(1);
    while books.0.cluster.now() <= cut.plus_ms(5) {
        tokio::task::yield_now().await;
    }
    books.line(9, "Somebody,thanks,2.00").await;
    let cut = cut.rfc3339();
    assert_eq!(
        books.accounts(&format!("until={cut}")).await,
        [format!("{BANK} 1.00"), format!("{SUSPENSE} -1.00")]
    );
    let later = books.0.get(&format!("/v1/journal?since={cut}")).await;
    assert_eq!(later.column("kind"), ["bank_line"]);
    assert_eq!(later.column("amount"), ["2.00"]);
    books.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_entered_payment_is_reversed_on_its_own_day_unless_a_statement_has_it() {
    let books = Books::start().await;
    books.enter("alpha", "30.00", 6).await;
    let line = books.line(6, "Alpha Ltd,phones,30.00").await;
    let entry = books.0.get("/v1/tenants/alpha/ledger").await.column("id")[0].to_owned();
    let (path, body) =
        (format!("/v1/tenants/alpha/ledger/{entry}/reverse"), json!({"reason": "wrong customer"}));
    let refused = books.try_post(&path, body.clone()).await;
    assert!(refused.status == 409 && refused.text.contains(&line), "{}", refused.text);
    books.act(&line, "unassign", json!({})).await;
    assert_eq!(books.post(&path, body.clone()).await["balance"], "0.00");
    assert_eq!(books.try_post(&path, body.clone()).await.status, 409);
    assert_eq!(books.try_post(&path.replace("alpha", "beta"), body).await.status, 404);
    assert_eq!(books.0.get("/v1/tenants/alpha/ledger").await.body["items"][1]["reversed"], true);
    books.assert_on(6, &[(BANK, "30.00"), (SUSPENSE, "-30.00")]).await;
    books.stop().await;
}
