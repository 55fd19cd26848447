//! Direct debit: through the sandbox's Stripe, and by collection file.

mod files;
mod gateway;

use serde_json::{Value, json};

use crate::commerce::payments::payer::{PATIENCE, Payer, request, text};
use crate::support::demo::Demo;
use crate::support::eventually;
use crate::support::mails::MailServer;

const CREDITOR_ID: &str = "DE98ZZZ09999999999";
const CREDITOR_IBAN: &str = "DE02120300000000202051";

/// Configures a relay, and an issuer that collects by file with one day's notice.
fn set_up(demo: &Demo, name: &str) -> MailServer {
    let server = MailServer::start(name);
    let config = json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "billing@provider.example"}],
        "issuers": [{"name": "us", "address": ["Provider & Söhne GmbH"], "iban": CREDITOR_IBAN, "timezone": "UTC",
            "sepa": {"creditor_id": CREDITOR_ID, "notice_days": 1}}],
    });
    request(demo, 1, "POST", "/v1/config", &config.to_string()).ok();
    server
}

/// Creates a tenant whose invoices are due at once.
fn customer<'a>(demo: &'a Demo, node: u8, name: &'a str, currency: &str) -> Payer<'a> {
    let invoices =
        json!({"issuer": "us", "address": [name], "due_days": 0, "email": format!("pay@{name}.example")});
    let config = json!({
        "rate_decks": [{"name": name, "currency": currency, "rates": []}],
        "tenants": [{"name": name, "domain": format!("{name}.example"), "currency": currency, "timezone": "UTC",
            "account": {"rate_deck": name, "credit_limit": "500", "invoices": invoices}}],
    });
    request(demo, node, "POST", "/v1/config", &config.to_string()).ok();
    let payer = Payer { demo, node, name };
    // The preview waits until the leader has opened the account's first month.
    payer.get("invoice-preview");
    payer
}

/// Issues an invoice, and returns its number.
fn invoice(payer: &Payer<'_>, amount: &str) -> String {
    payer.post("charges", &json!({"amount": amount, "text": "Installation"}));
    text(&payer.post("invoices", &Value::Null), "number").to_owned()
}

fn open_amount(payer: &Payer<'_>, number: &str) -> String {
    text(&payer.get(&format!("invoices/{number}")), "open").to_owned()
}

/// Waits for an invoice's newest debit.
fn debit_of(payer: &Payer<'_>, number: &str) -> Value {
    eventually(PATIENCE, "a debit", || {
        payer.list("payments").into_iter().find(|one| one["invoice"] == number)
    })
}

/// Waits for a mail to a tenant that has all of these words.
#[track_caller]
fn await_mail(server: &MailServer, payer: &Payer<'_>, words: &[&str]) {
    let has_all = |mail: &String| {
        let mail = mail.replace("=\r\n", "").replace("=\n", "");
        mail.contains(&format!("pay@{}.example", payer.name)) && words.iter().all(|word| mail.contains(word))
    };
    eventually(PATIENCE, &format!("a mail with {words:?}"), || server.mails().into_iter().find(has_all));
}
