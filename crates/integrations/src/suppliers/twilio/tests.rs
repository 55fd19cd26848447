use tandem_state::billing::money::Money;
use tandem_state::commerce::{PortOrder, PortState};

use super::*;
use crate::suppliers::api::RemotePort;
use crate::suppliers::samples::{FIRST, FOC, SECOND, address, port, submission};

#[test]
fn a_configured_url_stands_for_all_hosts() {
    let twilio = Twilio(
        NumberSupplier {
            url: "http://127.0.0.1:9/twilio/".into(),
            account: "AC1".into(),
            ..Default::default()
        },
        HttpClient::default(),
    );
    let url = |request: Result<RequestBuilder>| request.unwrap().build().unwrap().url().to_string();
    assert_eq!(
        url(twilio.request(Method::GET, "trunking", "/v1/Trunks")),
        "http://127.0.0.1:9/twilio/v1/Trunks"
    );
    assert_eq!(
        url(twilio.account(Method::GET, "Addresses")),
        "http://127.0.0.1:9/twilio/2010-04-01/Accounts/AC1/Addresses.json"
    );
}

#[test]
fn an_address_is_sent_as_a_form_with_a_region() {
    let request = HttpClient::default().request(Policy::Provider, Method::POST, "http://127.0.0.1/").unwrap();
    let request = request.form(&numbers::address_form(&address(), true)).build().unwrap();
    let form = String::from_utf8_lossy(request.body().unwrap().as_bytes().unwrap());
    let mut fields: Vec<&str> = form.split('&').collect();
    fields.sort_unstable();
    let expected = "City=London CustomerName=Acme+Ltd EmergencyEnabled=true IsoCountry=GB PostalCode=EC1A+1BB \
        Region=London Street=2+Main+Street";
    assert_eq!(fields.join(" "), expected);
}

#[test]
fn a_search_sends_the_more_selective_pattern() {
    let pattern = |prefix: &str, contains: &str| {
        let query = numbers::search_query(&NumberSearch {
            prefix: prefix.into(),
            contains: contains.into(),
            limit: 5,
        });
        text(&query, "/Contains").to_owned()
    };
    assert_eq!([pattern("+44", ""), pattern("+4420", "7"), pattern("+4420", "777")], ["", "+4420", "777"]);
}

#[test]
fn an_offer_has_the_price_of_its_type_if_that_is_known() {
    let prices = json!({"price_unit": "usd", "phone_number_prices": [{"number_type": "local", "current_price": 1.15}]});
    let cost = |kind| {
        numbers::offers(kind, &[json!({"phone_number": FIRST})], &prices)
            .pop()
            .map(|one| (one.monthly_cost, one.currency))
    };
    assert_eq!(cost(numbers::TYPES[0]), Some((Money(1_150_000), "USD".into())));
    assert_eq!(cost(numbers::TYPES[1]), Some((Money(0), String::new())));
}

#[test]
fn a_regulated_number_needs_a_bundle_or_else_an_address() {
    let kinds = |need: &str, needs_bundle| {
        let row = json!({"phone_number": FIRST, "address_requirements": need});
        numbers::requirements(&row, needs_bundle).into_iter().map(|one| one.kind).collect::<Vec<_>>()
    };
    assert_eq!([kinds("local", true), kinds("none", true)], [["document"], ["document"]]);
    assert_eq!(kinds("local", false), ["address"]);
    assert!(kinds("none", false).is_empty());
}

#[test]
fn a_regulation_counts_for_its_type_if_it_asks_for_something() {
    let applies = |kind: &str, requirements: Value| {
        let regulation = json!({"number_type": kind, "requirements": requirements});
        numbers::TYPES.map(|one| one.is_regulated_by(&regulation))
    };
    assert_eq!(applies("toll-free", json!({"end_user": [{"type": "business"}]})), [false, false, true]);
    assert_eq!(applies("local", json!({"end_user": [], "supporting_document": [[]]})), [false; 3]);
}

#[test]
fn another_number_than_the_ordered_one_is_a_substitute() {
    assert_eq!(numbers::purchase(&json!({"phone_number": FIRST}), FIRST), Purchase::Bought);
    assert_eq!(
        numbers::purchase(&json!({"phone_number": SECOND}), FIRST),
        Purchase::Substituted(SECOND.into())
    );
}

fn request(whole: &str, own: &str, date: Option<String>) -> RemotePort {
    let number = json!({"phone_number": FIRST, "port_in_phone_number_status": own, "port_date": date});
    porting::remote_port(
        &json!({"port_in_request_sid": "a", "port_in_request_status": whole, "phone_numbers": [number]}),
    )
}

#[test]
fn a_ported_number_has_its_own_state() {
    let state = |whole, own, date| request(whole, own, date).numbers[0].state;
    assert_eq!(state("In review", "", None), Some(PortState::Submitted));
    assert_eq!(state("Action Required", "in_progress", Some(FOC.rfc3339())), Some(PortState::Scheduled));
    assert_eq!(state("In progress", "action_required", None), Some(PortState::ActionRequired));
    assert_eq!(state("Canceled", "completed", None), Some(PortState::Completed));
    assert_eq!(state("Expired", "waiting_for_signature", None), Some(PortState::ActionRequired));
    assert_eq!(state("Paused", "", None), None);
}

#[test]
fn a_request_that_was_withdrawn_for_a_correction_does_not_cancel_the_port() {
    let cancelled = || request("Canceled", "canceled", None);
    assert_eq!(porting::own_part(&port(), cancelled()), Some(cancelled()));
    assert_eq!(porting::own_part(&PortOrder { revision: 2, ..port() }, cancelled()), None);
    assert_eq!(porting::own_part(&port(), RemotePort { id: "older".into(), ..cancelled() }), None);
}

#[test]
fn a_port_in_request_has_the_bill_the_pin_and_the_date() {
    let body = porting::request_body("AC1", &submission(), &[FIRST.to_owned()], "RD1");
    assert_eq!(body["documents"], json!(["RD1"]));
    assert_eq!(body["phone_numbers"], json!([{"phone_number": FIRST, "pin": "1234"}]));
    assert_eq!(body["target_port_in_date"], "2027-01-15");
    assert_eq!(body["losing_carrier_information"]["authorized_representative_email"], "ann@acme.example");
}

#[test]
fn an_american_port_gets_seven_days_of_notice_and_the_holders_billing_number() {
    let mut urgent = submission();
    (urgent.now, urgent.port.holder.billing_number) = (FOC, "+13125550100".into());
    let body = porting::request_body("AC1", &urgent, &["+13125550900".to_owned()], "RD1");
    assert_eq!(body["target_port_in_date"], "2027-01-22");
    assert_eq!(body["losing_carrier_information"]["account_telephone_number"], "+13125550100");
}
