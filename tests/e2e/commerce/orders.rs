//! Orders for numbers from the provider's own range and from suppliers, and for handsets.

use std::sync::{Barrier, LazyLock};

use serde_json::{Value, json};
use tandem_sandbox::supplier::{AddressStatus, Supplier, SupplierEvent};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Account;
use crate::support::eventually;
use crate::support::phone::Phone;
use crate::support::shop::{
    Customer, HANDSET_PRICE, MESSAGING_PROFILE, PATIENCE, SETUP_FEE, SMS_URL, Shop, TELNYX_UK, TWILIO_UK,
    number_item, text,
};

static SHOP: LazyLock<Shop> = LazyLock::new(Shop::open);

fn purchases(supplier: Supplier, number: &str) -> usize {
    SHOP.sandbox.account(supplier).purchases.iter().filter(|bought| *bought == number).count()
}

fn cause(supplier: Supplier, event: SupplierEvent) {
    SHOP.sandbox.cause(supplier, event).expect("the event fits");
}

/// Waits until Telnyx has accepted an order for the number.
fn await_telnyx_order(number: &str) {
    eventually(PATIENCE, "Telnyx has the order", || {
        let mut requests = SHOP.sandbox.requests().into_iter();
        requests.find(|one| {
            one.path.ends_with("/number_orders") && one.body.contains(number) && one.status == 200
        })
    });
}

#[test]
fn a_number_from_the_own_range_is_paid_and_rings_until_it_is_released() {
    let (customer, other) = (SHOP.customer(1), SHOP.customer(2));
    let (mut phone, number) = (customer.phone(), customer.find_number("+44207946010"));
    SHOP.assert_unknown(&number);

    let (status, order) = customer.try_send("POST", "orders", &json!({"items": [number_item(&number)]}));
    assert_eq!((status, &order["state"]), (201, &json!("completed")), "{order}");
    customer.assert_paid(&[SETUP_FEE]);
    for node in 1..=3 {
        SHOP.assert_rings(&number, node, &mut phone);
    }

    customer.send("DELETE", &format!("numbers/{number}"), &Value::Null);
    SHOP.assert_unknown(&number);
    assert_eq!(SHOP.inventory(3, &number).0, "aging");
    assert_eq!(other.try_send("POST", "orders", &json!({"items": [number_item(&number)]})).0, 409);
    other.assert_paid(&[]);
}

#[test]
fn of_twelve_tenants_that_order_one_number_at_three_nodes_exactly_one_gets_it_and_pays() {
    let number = "+442079460150";
    let customers: Vec<Customer<'_>> = (0..12).map(|index| SHOP.customer(1 + index % 3)).collect();
    let start = Barrier::new(customers.len());
    let order = |customer: &Customer<'_>| {
        start.wait();
        customer.try_send("POST", "orders", &json!({"items": [number_item(number)]})).0
    };
    let statuses: Vec<u16> = std::thread::scope(|scope| {
        let threads: Vec<_> = customers.iter().map(|customer| scope.spawn(|| order(customer))).collect();
        threads.into_iter().map(|thread| thread.join().expect("a response")).collect()
    });
    let count = |wanted: u16| statuses.iter().filter(|status| **status == wanted).count();
    assert_eq!((count(201), count(409)), (1, 11), "{statuses:?}");

    for (customer, status) in customers.iter().zip(statuses) {
        if status == 201 {
            customer.assert_paid(&[SETUP_FEE]);
            assert_eq!(SHOP.inventory(2, number), (json!("in_service"), json!(customer.name())));
            SHOP.assert_rings(number, 2, &mut customer.phone());
        } else {
            customer.assert_paid(&[]);
        }
    }
}

#[test]
fn an_order_that_is_sent_twice_buys_one_number_which_is_routed_and_charged_once() {
    for (supplier, prefix) in [(Supplier::Telnyx, TELNYX_UK), (Supplier::Twilio, TWILIO_UK)] {
        let mut customer = SHOP.customer(1);
        let number = customer.find_number(&format!("{prefix}1"));
        let body = json!({"items": [number_item(&number)]}).to_string();
        let headers = format!("Content-Type: application/json\r\nIdempotency-Key: order{number}\r\n");
        let (status, first) = customer.exchange("POST", "orders", &headers, body.as_bytes());
        assert_eq!(status, 201, "{first}");
        customer.await_order(&format!("orders/{}", text(&first, "id")), "completed");
        customer.node = 2;
        let (status, second) = customer.exchange("POST", "orders", &headers, body.as_bytes());
        assert_eq!((status, &second["id"]), (201, &first["id"]), "{second}");

        customer.assert_paid(&[SETUP_FEE]);
        assert_eq!(purchases(supplier, &number), 1);
        assert_is_routed_to_all_nodes(supplier, &number);
        SHOP.assert_rings(&number, 3, &mut customer.phone());
    }
}

fn assert_is_routed_to_all_nodes(supplier: Supplier, number: &str) {
    let account = SHOP.sandbox.account(supplier);
    let [connection] = account.connections.as_slice() else { panic!("not one connection: {account:?}") };
    assert_eq!(account.number(number).expect("the number").connection, connection.id);
    let leads_to =
        |node| connection.targets.iter().any(|target| target.contains(&SHOP.demo.sip(node).to_string()));
    assert!((1..=3).all(leads_to), "{connection:?}");
}

#[test]
fn a_number_that_the_supplier_reports_as_pending_is_neither_active_nor_billed_until_it_is_delivered() {
    let customer = SHOP.customer(2);
    let number = customer.find_number(&format!("{TELNYX_UK}2"));
    cause(Supplier::Telnyx, SupplierEvent::DelayOrder { number: number.clone() });
    let order = customer.order(&[number_item(&number)]);
    await_telnyx_order(&number);

    SHOP.assert_unknown(&number);
    assert_eq!(customer.get(&order)["state"], "pending");
    let account = customer.get("account");
    assert_eq!((text(&account, "balance"), text(&account, "held")), ("50.00", SETUP_FEE));

    cause(Supplier::Telnyx, SupplierEvent::FulfilOrder { number: number.clone() });
    customer.await_order(&order, "completed");
    customer.assert_paid(&[SETUP_FEE]);
    assert_eq!(purchases(Supplier::Telnyx, &number), 1);
}

#[test]
fn an_order_that_the_supplier_fails_costs_nothing_and_gives_its_other_number_back() {
    for (supplier, prefix, own) in
        [(Supplier::Telnyx, TELNYX_UK, "+442079460160"), (Supplier::Twilio, TWILIO_UK, "+442079460161")]
    {
        let customer = SHOP.customer(3);
        let number = customer.find_number(&format!("{prefix}3"));
        cause(supplier, SupplierEvent::FailOrder { number: number.clone() });
        let order =
            customer.await_order(&customer.order(&[number_item(own), number_item(&number)]), "failed");

        assert!(text(&order, "failure").contains(&number), "{order}");
        customer.assert_paid(&[]);
        SHOP.assert_unknown(&number);
        assert_eq!((purchases(supplier, &number), SHOP.inventory(3, own).0), (0, json!("available")));
    }
}

#[test]
fn a_cancelled_order_leaves_no_number_at_the_supplier() {
    let customer = SHOP.customer(1);
    let number = customer.find_number(&format!("{TELNYX_UK}4"));
    cause(Supplier::Telnyx, SupplierEvent::DelayOrder { number: number.clone() });
    let order = customer.order(&[number_item(&number)]);
    await_telnyx_order(&number);

    // The supplier's delivery races with the withdrawal. Either way the provider must not keep the number.
    customer.send("POST", &format!("{order}/cancel"), &Value::Null);
    cause(Supplier::Telnyx, SupplierEvent::FulfilOrder { number: number.clone() });
    customer.await_order(&order, "cancelled");
    eventually(PATIENCE, "the number leaves the inventory", || {
        SHOP.inventory(1, &number).0.is_null().then_some(())
    });
    assert!(SHOP.sandbox.account(Supplier::Telnyx).number(&number).is_none());
    customer.assert_paid(&[]);
}

#[test]
fn a_regulated_number_is_delivered_with_its_address_and_answers() {
    let customer = SHOP.customer(2);
    let number = customer.find_number("+4930231250");
    let requirements = customer.get(&format!("number-requirements?number={}", number.replace('+', "%2B")));
    let question =
        requirements["items"].as_array().and_then(|all| all.iter().find(|one| one["kind"] == "text"));
    let mut item = number_item(&number);
    item["requirements"] = json!({ text(question.expect("a question"), "id"): "HRB 12345" });
    item["emergency_address"] = json!({
        "name": "Muster GmbH", "street": "Musterstraße 1", "postcode": "10115", "city": "Berlin", "country": "DE",
    });

    customer.await_order(&customer.order(&[item]), "completed");
    await_registration(&customer, &number, "registered");
    let account = SHOP.sandbox.account(Supplier::Telnyx);
    assert_ne!(account.number(&number).expect("the number").emergency_address, "");
}

fn leeds(street: &str) -> Value {
    json!({"name": "Acme", "street": street, "postcode": "LS1 4AP", "city": "Leeds", "country": "GB"})
}

#[track_caller]
fn await_registration(customer: &Customer<'_>, number: &str, status: &str) {
    let has_status = |did: &Value| did["emergency_registration"]["status"] == status;
    customer.await_record(&format!("numbers/{number}"), status, has_status);
}

#[test]
fn an_emergency_address_is_registered_at_the_supplier_or_else_is_an_operators_task() {
    let customer = SHOP.customer(2);
    let dids = [(Supplier::Telnyx, TELNYX_UK), (Supplier::Twilio, TWILIO_UK)]
        .map(|(supplier, prefix)| (supplier, customer.find_number(&format!("{prefix}5"))));
    let move_to = |number: &str, street: &str| {
        let did = json!({"to": {"extension": "101"}, "emergency_address": leeds(street)});
        customer.send("PUT", &format!("numbers/{number}"), &did);
    };
    let at_supplier = |supplier: Supplier, number: &str| {
        SHOP.sandbox.account(supplier).number(number).expect("the number").emergency_status
    };
    for (_, number) in &dids {
        let mut item = number_item(number);
        item["emergency_address"] = leeds("1 Park Row");
        customer.await_order(&customer.order(&[item]), "completed");
    }
    for (supplier, number) in &dids {
        await_registration(&customer, number, "registered");
        assert_eq!(at_supplier(*supplier, number), AddressStatus::Registered);
        cause(*supplier, SupplierEvent::FailEmergencyAddress { number: number.clone() });
        move_to(number, "2 Park Row");
    }
    for (supplier, number) in &dids {
        await_registration(&customer, number, "failed");
        assert_eq!(at_supplier(*supplier, number), AddressStatus::Failed);
    }
    let [(_, confirmed), (supplier, corrected)] = &dids;
    let alert = await_raised(&SHOP.demo, 2, AlertKind::EmergencyAddressUnregistered);
    assert_eq!(alert["subject"], customer.name());

    customer.send("POST", &format!("numbers/{confirmed}/emergency-registration"), &Value::Null);
    move_to(corrected, "3 Park Row");
    await_cleared(&SHOP.demo, 2, AlertKind::EmergencyAddressUnregistered);
    await_registration(&customer, confirmed, "registered");
    await_registration(&customer, corrected, "registered");
    assert_eq!(at_supplier(*supplier, corrected), AddressStatus::Registered);
}

#[test]
fn ordered_handsets_are_registered_at_their_redirect_services_and_provision_themselves() {
    let (customer, late) = (SHOP.customer(1), SHOP.customer(2));
    let (yealink, grandstream) = ("00005e005301", "00005e005302");
    let item = |product: &str| json!({"product": product, "extension": "101"});
    let order = customer.order(&[item("t54w"), item("grp2614")]);
    customer.await_order(&order, "completed");
    customer.assert_paid(&[HANDSET_PRICE, HANDSET_PRICE]);
    assert_eq!(late.try_send("POST", "orders", &json!({"items": [item("t54w")]})).0, 409);

    let gdms_entry =
        || SHOP.sandbox.grandstream_phones().remove(grandstream).filter(|phone| !phone.url.is_empty());
    let at_gdms = eventually(PATIENCE, "GDMS redirects the phone", gdms_entry);
    let at_ymcs =
        eventually(PATIENCE, "YMCS has the phone", || SHOP.sandbox.yealink_phones().remove(yealink));
    assert_eq!((at_ymcs.serial.as_str(), at_gdms.serial.as_str()), ("Y1", "G1"));
    assert!(fetch(&at_gdms.url, &format!("cfg{grandstream}.xml")).contains(&customer.account.domain));
    let mut phone = provisioned_phone(&customer, &at_ymcs.url, yealink);
    assert_eq!(phone.register().status(), Some(200));

    customer.send("POST", &format!("{order}/cancel?undo=true"), &Value::Null);
    eventually(PATIENCE, "both services stop redirecting the returned phones", || {
        (SHOP.sandbox.yealink_phones().is_empty() && gdms_entry().is_none()).then_some(())
    });
}

/// Fetches a file from the URL that a redirect service gives a phone.
fn fetch(url: &str, name: &str) -> String {
    let is_host = |node: &u8| url.starts_with(&format!("http://{}:8080/", SHOP.demo.sip(*node).ip()));
    let node = (1..=3).find(is_host).unwrap_or_else(|| panic!("{url} is at no node"));
    let folder = url[url.find("/provision/").expect("a provisioning URL")..].trim_end_matches('/');
    SHOP.demo.await_applied();
    let (status, file) = SHOP.demo.get(node, &format!("{folder}/{name}")).expect("the node answers");
    assert_eq!(status, 200, "{file}");
    file
}

/// A Yealink phone with the SIP password from its configuration file.
fn provisioned_phone(customer: &Customer<'_>, url: &str, mac: &str) -> Phone {
    let file = fetch(url, &format!("{mac}.cfg"));
    let password =
        file.lines().find_map(|line| line.strip_prefix("account.1.password = ")).expect("a password");
    let mut phone =
        Phone::new(&SHOP.demo, &Account { password: password.into(), ..customer.account.clone() }, 2);
    phone.login = mac.to_owned();
    phone
}

#[test]
fn regulated_numbers_are_bought_with_a_document_or_a_bundle_and_new_numbers_are_set_up_for_sms() {
    let (customer, swedish, german, american) =
        (SHOP.customer(1), "+46846500410", "+493023125110", "+12025550110");
    let item = |number: &str, requirements: Value| {
        let mut item = number_item(number);
        item["emergency_address"] = json!({"name": "Acme Ltd", "street": "2 Main Street", "postcode": "10115",
            "city": "Berlin", "country": "DE"});
        item["requirements"] = requirements;
        item
    };
    let incomplete = customer.await_order(&customer.order(&[item("+46846500411", json!({}))]), "failed");
    assert!(incomplete.to_string().contains("all regulatory information"), "{incomplete}");

    let asked = customer.get(&format!("number-requirements?number={swedish}"))["items"].take();
    assert_eq!(asked[2]["takes_file"], true, "{asked}");
    let path = format!("number-documents?number={swedish}");
    let (_, file) = customer.exchange("POST", &path, "Content-Type: application/pdf\r\n", b"%PDF-1.4 a bill");
    let answers = json!({(text(&asked[1], "id")): "556000-0000", (text(&asked[2], "id")): text(&file, "id")});
    assert_eq!(customer.get(&format!("number-requirements?number={german}"))["items"][0]["id"], "bundle");
    let bundle = json!({"bundle": tandem_sandbox::twilio::BUNDLE_SID});
    let items = [item(swedish, answers), item(german, bundle), number_item(american)];
    customer.await_order(&customer.order(&items), "completed");

    let messaging =
        |supplier, number| SHOP.sandbox.account(supplier).number(number).expect("held").messaging.clone();
    assert_eq!(messaging(Supplier::Twilio, german), SMS_URL);
    let profile = messaging(Supplier::Telnyx, american);
    assert!(!["", MESSAGING_PROFILE].contains(&profile.as_str()), "the tenant has a profile of its own");
    assert_eq!(messaging(Supplier::Telnyx, swedish), "", "it has no SMS");
}
