//! Saved cards against localstripe, an implementation of Stripe's API that is not ours.

use std::net::TcpStream;
use std::process::Stdio;

use serde_json::{Value, json};
use tandem_sandbox::stripe::WEBHOOK_SECRET;

use super::gateway::{call_api, configure, send_event, webhook_url};
use super::payer::{PATIENCE, Payer, text};
use super::shared_demo;
use crate::support::demo::{ChildGuard, Demo};
use crate::support::eventually;
use crate::support::wan_link::python;

const CURRENCY: &str = "CAD";
const PORT: u16 = 8420;

struct LocalStripe {
    url: String,
    _process: ChildGuard,
}

impl LocalStripe {
    fn start(demo: &Demo) -> LocalStripe {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/localstripe_server.py");
        let host = demo.host();
        let arguments = [script, &host.to_string(), &PORT.to_string()];
        let _process = ChildGuard::start(&python(), &arguments, Stdio::null(), Stdio::inherit());
        eventually(PATIENCE, "localstripe listens (tests/tools/python.sh)", || {
            TcpStream::connect((host, PORT)).ok()
        });
        let stripe = LocalStripe { url: format!("http://{host}:{PORT}"), _process };
        configure(demo, CURRENCY, &stripe.url);
        let webhook = json!({"url": webhook_url(demo, 3, CURRENCY), "secret": WEBHOOK_SECRET});
        stripe.post("_config/webhooks/tandem", &webhook.to_string());
        stripe
    }

    #[track_caller]
    fn post(&self, path: &str, form: &str) -> Value {
        call_api("POST", &format!("{}/{path}", self.url), form)
    }

    #[track_caller]
    fn get(&self, path: &str) -> Value {
        call_api("GET", &format!("{}/{path}", self.url), "")
    }

    /// localstripe has no Checkout, so Tandem's card set-up fails once it has created the customer. The test does the
    /// page's work through the API, and sends the event that Stripe would send. Returns the card's ID.
    fn save_card(&self, payer: &Payer<'_>, number: &str) -> String {
        let setup = payer.await_field(&payer.post("cards", &json!({})), "state", "failed");
        let customer = self.get("v1/customers")["data"][0].clone();
        let mut intent = self.set_up(text(&customer, "id"), number);
        let tenant = &customer["metadata"]["tandem_tenant"];
        intent["metadata"] = json!({"tandem_tenant": tenant, "tandem_payment": setup["id"]});
        let event = json!({"type": "setup_intent.succeeded", "data": {"object": intent}});
        assert_eq!(send_event(&webhook_url(payer.demo, 2, CURRENCY), WEBHOOK_SECRET, &event), 200);
        let saved = payer.await_field(&setup, "state", "succeeded");
        assert_eq!(saved["card"]["last4"], number[12..]);
        text(&saved["card"], "id").to_owned()
    }

    fn set_up(&self, customer: &str, number: &str) -> Value {
        let form =
            format!("type=card&card[number]={number}&card[exp_month]=12&card[exp_year]=2060&card[cvc]=123");
        let card = text(&self.post("v1/payment_methods", &form), "id").to_owned();
        self.post(&format!("v1/payment_methods/{card}/attach"), &format!("customer={customer}"));
        let intent = self.post("v1/setup_intents", &format!("customer={customer}"));
        let confirm = format!("v1/setup_intents/{}/confirm", text(&intent, "id"));
        self.post(&confirm, &format!("payment_method={card}"));
        // The second confirmation stands for 3-D Secure.
        self.post(&confirm, "")
    }
}

#[test]
fn localstripe_charges_declines_authenticates_and_refunds() {
    let stripe = LocalStripe::start(shared_demo());
    let payer = Payer::create(shared_demo(), 1, "local", CURRENCY);
    let charge = |number: &str, amount: &str| {
        payer.post("payments", &json!({"amount": amount, "card": stripe.save_card(&payer, number)}))
    };

    let paid = payer.await_field(&charge("4242424242424242", "12.50"), "state", "succeeded");
    payer.refund(&paid, "2.50");
    payer.await_field(&paid, "refunded", "2.50");
    assert_eq!(stripe.get("v1/refunds")["data"][0]["amount"], 250);

    let declined = payer.await_field(&charge("4000000000000341", "5.00"), "state", "failed");
    assert!(text(&declined, "failure").contains("declined"), "{declined}");

    let challenged = payer.await_field(&charge("4000002760003184", "7.00"), "state", "failed");
    assert!(text(&challenged, "failure").contains("confirm this payment"), "{challenged}");
    // Tandem does not poll a failed payment, so only localstripe's own webhook can bring this news.
    let intent = format!("v1/payment_intents/{}", text(&challenged, "gateway_reference"));
    let secret = text(&stripe.get(&intent), "client_secret").to_owned();
    stripe.post(&format!("{intent}/_authenticate?success=true"), &format!("client_secret={secret}"));
    payer.await_field(&challenged, "state", "succeeded");
    payer.assert_books("17.00", &["12.50", "-2.50", "7.00"]);
}
