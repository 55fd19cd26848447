//! Ports at Telnyx, at Twilio and by e-mail, and a port-out.

use std::sync::LazyLock;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use tandem_sandbox::supplier::{Port, PortStatus, Supplier, SupplierEvent};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::eventually;
use crate::support::mails::{MailServer, header};
use crate::support::shop::{Customer, PATIENCE, PORTING_FEE, SETUP_FEE, Shop, number_item, text};

static MAIL: LazyLock<MailServer> = LazyLock::new(|| MailServer::start("porting"));
static SHOP: LazyLock<Shop> = LazyLock::new(|| {
    let (shop, server) = (Shop::open(), format!("smtp://127.0.0.1:{}", MAIL.port));
    shop.demo.apply(
        &json!({"mail_relays": [{"name": "main", "server": server, "from": "ports@provider.example"}]}),
    );
    shop
});

/// The kind of each document, its bytes, and their Base64 form.
const DOCUMENTS: [(&str, &[u8], &str); 2] = [
    ("loa", b"%PDF-1.4\n\xe2\xe3\xcf signed LOA", "JVBERi0xLjQK4uPPIHNpZ25lZCBMT0E="),
    ("bill", b"%PDF-1.4\n\xe2\xe3\xcf a bill", "JVBERi0xLjQK4uPPIGEgYmlsbA=="),
];

/// A submitted port-in.
struct PortIn {
    customer: Customer<'static>,
    id: String,
}

impl PortIn {
    fn submit(supplier: &str, numbers: &[&str]) -> PortIn {
        let customer = SHOP.customer(2);
        let address = json!({"name": "Acme Ltd", "street": "2 Main Street", "postcode": "EC1A 1BB", "city": "London",
            "region": "London", "country": "GB"});
        let holder = json!({"address": address, "contact": "Ann Baker", "carrier": "Old Telecom",
            "account_number": "A-100234", "email": format!("{}@customer.example", customer.name())});
        let form =
            json!({"numbers": numbers, "to": {"extension": "101"}, "holder": holder, "supplier": supplier});
        let port =
            PortIn { id: text(&customer.send("POST", "port-orders", &form), "id").to_owned(), customer };
        for (kind, bytes, _) in DOCUMENTS {
            let path = port.path(&format!("/documents?kind={kind}&name={kind}.pdf"));
            let (status, body) =
                port.customer.exchange("POST", &path, "Content-Type: application/pdf\r\n", bytes);
            assert!(status < 300, "{body}");
        }
        port.post("/submit", &Value::Null);
        port
    }

    fn path(&self, rest: &str) -> String {
        format!("port-orders/{}{rest}", self.id)
    }

    fn post(&self, action: &str, body: &Value) -> Value {
        self.customer.send("POST", &self.path(action), body)
    }

    /// Waits until the numbers have these states, and returns the numbers.
    #[track_caller]
    fn await_states(&self, states: &[&str]) -> Value {
        let has_states = |port: &Value| {
            let numbers = port["numbers"].as_array().expect("numbers");
            numbers.iter().map(|one| text(one, "state")).eq(states.iter().copied())
        };
        self.customer.await_record(&self.path(""), &states.join(", "), has_states)["numbers"].take()
    }

    /// Waits for the mail about a change to the holder.
    #[track_caller]
    fn await_notice(&self, change: &str) {
        let holder = format!("{}@customer.example", self.customer.name());
        await_mail(&holder, &format!("Port order {}: {change}", &self.id[self.id.len() - 6..]));
    }
}

#[track_caller]
fn await_mail(to: &str, subject: &str) -> String {
    let is_wanted = |mail: &String| mail.contains(subject) && header(mail, "To").contains(to);
    eventually(PATIENCE, &format!("the mail {subject:?} to {to}"), || {
        MAIL.mails().into_iter().find(is_wanted)
    })
}

/// Waits until the supplier's port of a number has this status.
#[track_caller]
fn await_remote(supplier: Supplier, number: &str, status: PortStatus) -> Port {
    eventually(PATIENCE, &format!("{number} is {status:?} at {supplier:?}"), || {
        SHOP.sandbox.account(supplier).port(number).filter(|port| port.status == status).cloned()
    })
}

fn cause(supplier: Supplier, event: SupplierEvent) {
    SHOP.sandbox.cause(supplier, event).expect("the event fits");
}

fn in_days(days: i64) -> String {
    format!("{:.0}", Timestamp::now() + SignedDuration::from_hours(24 * days))
}

fn instant(written: &str) -> Timestamp {
    written.parse().expect("a time")
}

/// Two losing carriers confirm different FOC dates. Each number rings from its confirmation on, and is charged when it
/// has moved.
fn port_from_two_carriers(supplier: Supplier, name: &str, numbers: [&str; 2]) {
    let port = PortIn::submit(name, &numbers);
    let mut phone = port.customer.phone();
    let remote = numbers.map(|number| await_remote(supplier, number, PortStatus::Submitted));
    assert_ne!(remote[0].id, remote[1].id);
    SHOP.assert_unknown(numbers[0]);

    let dates = [in_days(8), in_days(15)];
    cause(supplier, SupplierEvent::ConfirmPort { number: numbers[0].into(), foc: dates[0].clone() });
    port.await_states(&["scheduled", "submitted"]);
    cause(supplier, SupplierEvent::ConfirmPort { number: numbers[1].into(), foc: dates[1].clone() });
    let scheduled = port.await_states(&["scheduled", "scheduled"]);
    for (index, number) in numbers.into_iter().enumerate() {
        assert_eq!(instant(text(&scheduled[index], "foc")), instant(&dates[index]));
        SHOP.assert_rings(number, 3, &mut phone);
    }
    port.customer.assert_paid_and_held(&[], &[PORTING_FEE, PORTING_FEE]);
    port.await_notice("scheduled");

    cause(supplier, SupplierEvent::CompletePort { number: numbers[0].into() });
    port.await_states(&["completed", "scheduled"]);
    port.customer.assert_paid_and_held(&[PORTING_FEE], &[PORTING_FEE]);
    cause(supplier, SupplierEvent::CompletePort { number: numbers[1].into() });
    port.await_states(&["completed", "completed"]);
    port.customer.assert_paid(&[PORTING_FEE, PORTING_FEE]);
    let account = SHOP.sandbox.account(supplier);
    for number in numbers {
        assert_eq!(account.number(number).expect("the number").connection, account.connections[0].id);
        assert_eq!(SHOP.inventory(1, number), (json!("in_service"), json!(port.customer.name())));
    }
}

#[test]
fn a_port_at_telnyx_has_an_foc_date_for_each_losing_carrier_and_is_routed_before_the_cut_over() {
    port_from_two_carriers(Supplier::Telnyx, "telnyx", ["+441614960900", "+442079460900"]);
}

#[test]
fn a_port_at_twilio_has_an_foc_date_for_each_losing_carrier_and_is_routed_before_the_cut_over() {
    port_from_two_carriers(Supplier::Twilio, "twilio", ["+441614960901", "+442079460901"]);
}

#[test]
fn an_objection_and_comments_reach_the_customer_who_submits_again_and_then_cancels() {
    let (telnyx, number, unportable) = (Supplier::Telnyx, "+442079460902", "+442079460999");
    let port = PortIn::submit("telnyx", &[number, unportable]);
    await_remote(telnyx, number, PortStatus::Submitted);
    let reason = "The account number does not match.";
    cause(
        telnyx,
        SupplierEvent::CommentOnPort { number: number.into(), text: "Please check the bill.".into() },
    );
    cause(telnyx, SupplierEvent::ObjectToPort { number: number.into(), reason: reason.into() });
    assert_eq!(port.await_states(&["action_required", "rejected"])[0]["reason"], reason);
    await_raised(&SHOP.demo, 1, AlertKind::PortActionRequired);
    port.await_notice("action required");
    port.await_notice("new comment");

    port.post("/comments", &json!({"text": "The bill is right."}));
    port.post("/submit", &Value::Null);
    eventually(PATIENCE, "Telnyx has the reply, once", || {
        let comments = await_remote(telnyx, number, PortStatus::Submitted).comments;
        comments
            .iter()
            .map(|one| one.text.as_str())
            .eq(["Please check the bill.", "The bill is right."])
            .then_some(())
    });

    await_cleared(&SHOP.demo, 1, AlertKind::PortActionRequired);
    port.post("/cancel", &Value::Null);
    port.await_states(&["cancelled", "rejected"]);
    await_remote(telnyx, number, PortStatus::Cancelled);
    port.customer.assert_paid(&[]);
    assert_eq!(SHOP.inventory(1, number).0, Value::Null);
}

#[test]
fn a_supplier_without_an_api_gets_the_documents_by_mail_and_staff_schedule_the_port() {
    let number = "+442079460903";
    let port = PortIn::submit("wholesale", &[number]);
    let mail = await_mail("porting@wholesale.example", &format!("Port order {}", port.id));
    for (kind, _, encoded) in DOCUMENTS {
        assert!(mail.contains(&format!("{kind}.pdf")) && mail.contains(encoded), "{mail}");
    }
    assert!(mail.contains(number) && mail.contains("A-100234"), "{mail}");

    // The port goes straight from submitted to scheduled.
    assert_eq!(
        port.post("/progress", &json!({"state": "scheduled", "foc": in_days(5)}))["state"],
        "scheduled"
    );
    SHOP.assert_rings(number, 1, &mut port.customer.phone());
    port.post("/progress", &json!({"state": "completed"}));
    port.customer.assert_paid(&[PORTING_FEE]);
    port.await_notice("completed");
}

#[test]
fn a_number_that_is_ported_out_rings_until_the_cut_over_and_is_not_sold_again() {
    let (customer, number) = (SHOP.customer(1), "+442079460100");
    customer.await_order(&customer.order(&[number_item(number)]), "completed");
    let draft = customer.send("POST", "port-orders", &json!({"direction": "out", "numbers": [number]}));
    let path = format!("port-orders/{}", text(&draft, "id"));
    customer.send("POST", &format!("{path}/submit"), &Value::Null);
    customer.send("POST", &format!("{path}/progress"), &json!({"state": "scheduled", "foc": in_days(1)}));
    SHOP.assert_rings(number, 2, &mut customer.phone());

    customer.send("POST", &format!("{path}/progress"), &json!({"state": "completed"}));
    SHOP.assert_unknown(number);
    assert_eq!(SHOP.inventory(3, number).0, "ported_out");
    assert_eq!(customer.try_send("POST", "orders", &json!({"items": [number_item(number)]})).0, 409);
    customer.assert_paid(&[SETUP_FEE]);
}

#[test]
fn a_countrys_requirements_are_asked_for_and_the_port_is_requested_within_an_foc_window() {
    let number = "+493023125900";
    let port = PortIn::submit("telnyx", &[number]);
    port.await_states(&["action_required"]);
    let mut stored = port.customer.get(&port.path(""));
    let (asked, mut holder) = (stored["requirements"].take(), stored["holder"].take());
    assert_eq!([&asked[0]["document"], &asked[1]["document"]], [false, true], "{asked}");

    let path = port.path("/documents?kind=other&name=register.pdf");
    let (status, _) =
        port.customer.exchange("POST", &path, "Content-Type: application/pdf\r\n", b"%PDF-1.4 HRB");
    assert_eq!(status, 201);
    holder["answers"] =
        json!({(text(&asked[0], "id")): "DE123456789", (text(&asked[1], "id")): "register.pdf"});
    holder["remaining_numbers"] = json!("disconnect");
    let form =
        json!({"numbers": [number], "to": {"extension": "101"}, "holder": holder, "requested": in_days(1)});
    port.customer.send("PUT", &port.path(""), &form);
    port.post("/submit", &Value::Null);

    let details = await_remote(Supplier::Telnyx, number, PortStatus::Submitted).details;
    assert_eq!(details["misc"]["type"], "partial");
    assert!(instant(text(&details["activation_settings"], "foc_datetime_requested")) > instant(&in_days(2)));
}
