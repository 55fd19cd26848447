use tandem_state::ClusterTime;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{OrderLine, PortState, RemainingNumbers};

use super::submission::{Filing, first_allowed, order_body};
use super::*;
use crate::suppliers::api::{RemotePort, Stage};
use crate::suppliers::samples::{FIRST, FOC, SECOND, port, submission};

fn filter(prefix: &str, contains: &str) -> String {
    let search = NumberSearch { prefix: prefix.into(), contains: contains.into(), limit: 5 };
    let pairs = numbers::search_filter(&search).unwrap_or_default();
    pairs
        .iter()
        .map(|(name, value)| format!("{}={value}", name.trim_start_matches("filter")))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn a_search_names_the_country_and_the_national_digits() {
    assert_eq!(filter("+44", "77"), "[country_code]=GB [phone_number][contains]=77 [limit]=5");
    assert_eq!(filter("+4420", ""), "[country_code]=GB [phone_number][starts_with]=20 [limit]=5");
    let american =
        "[country_code]=US [national_destination_code]=202 [phone_number][starts_with]=555 [limit]=5";
    assert_eq!(filter("+1202555", ""), american);
    assert_eq!(filter("+", ""), "");
}

#[test]
fn an_offer_has_its_locality_and_cost_and_takes_calls() {
    let mut row = json!({
        "phone_number": FIRST,
        "cost_information": {"currency": "USD", "monthly_cost": "0.80000", "upfront_cost": "1.00000"},
        "region_information": [
            {"region_type": "state", "region_name": "ENG"},
            {"region_type": "location", "region_name": "London"},
        ],
    });
    let expected = NumberOffer {
        number: FIRST.into(),
        locality: "London".into(),
        monthly_cost: Money(800_000),
        setup_cost: Money(1_000_000),
        currency: "USD".into(),
    };
    assert_eq!(numbers::offer(&row), Some(expected));
    row["features"] = json!([{"name": "sms"}]);
    assert_eq!(numbers::offer(&row), None);
}

#[test]
fn only_the_success_of_the_ordered_number_is_a_purchase() {
    let read = |whole: &str, number: &str, own: &str| {
        numbers::purchase(
            &json!({"status": whole, "phone_numbers": [{"phone_number": number, "status": own}]}),
            FIRST,
        )
    };
    assert_eq!(read("partial_success", FIRST, "success"), Purchase::Bought);
    assert_eq!(read("success", FIRST, "failure"), Purchase::Failed(UNAVAILABLE));
    assert_eq!(read("failure", FIRST, "pending"), Purchase::Failed(UNAVAILABLE));
    assert_eq!(read("success", FIRST, "pending"), Purchase::Pending(""));
    assert_eq!(read("on_hold", FIRST, "on_hold"), Purchase::Pending(""));
    assert_eq!(read("success", SECOND, "success"), Purchase::Substituted(SECOND.into()));
    assert_eq!(numbers::purchase(&Value::Null, FIRST), Purchase::Pending(""));
}

#[test]
fn a_listed_number_is_not_always_active() {
    let is_active =
        |status: &str| numbers::owned(&json!({"id": "1", "status": status})).map(|one| one.is_active);
    assert_eq!(["active", "purchase-pending", "deleted"].map(is_active), [Some(true), Some(false), None]);
}

#[test]
fn the_answers_to_the_requirements_of_the_numbers_type_form_a_group() {
    let types = json!([{"id": "a", "type": "address"}, {"id": "t", "type": "textual"}]);
    let rows = [
        json!({"action": "both", "phone_number_type": "local", "requirement_types": types}),
        json!({"action": "ordering", "requirement_types": types}),
        json!({"action": "porting", "phone_number_type": "local", "requirement_types": [{"id": "p"}]}),
        json!({"action": "ordering", "phone_number_type": "toll_free", "requirement_types": [{"id": "f"}]}),
    ];
    let required = numbers::requirements(&rows, numbers::number_type(FIRST));
    assert_eq!(required.iter().map(|one| one.kind.as_str()).collect::<Vec<_>>(), ["address", "text"]);

    let requirements = [("t".to_owned(), "HRB 1".to_owned())].into();
    let line = OrderLine { number: FIRST.into(), requirements, ..OrderLine::default() };
    let request = NumberRequest { reference: "tandem-7-0".into(), line, tenant: "acme".into() };
    let answers =
        json!([{"requirement_id": "a", "field_value": "9"}, {"requirement_id": "t", "field_value": "HRB 1"}]);
    assert_eq!(
        numbers::group_body(&request, "local", &required, Some("9")).unwrap()["regulatory_requirements"],
        answers
    );
    assert_eq!(numbers::group_body(&request, "local", &[], Some("9")), None);
}

fn remote(id: &str, status: &str, number: &str) -> RemotePort {
    let order = json!({
        "id": id,
        "status": {"value": status, "details": [{"description": "Wrong PIN"}]},
        "activation_settings": {"foc_datetime_actual": FOC.rfc3339()},
    });
    porting::remote_port(&order, &[json!({"phone_number": number})])
}

#[test]
fn a_port_order_has_a_reason_only_after_an_objection() {
    let read = |status| {
        remote("a", status, FIRST)
            .numbers
            .into_iter()
            .map(|one| (one.state, one.foc, one.reason))
            .next()
            .unwrap()
    };
    assert_eq!(read("exception"), (Some(PortState::ActionRequired), Some(FOC), "Wrong PIN".into()));
    assert_eq!(read("foc-date-confirmed"), (Some(PortState::Scheduled), Some(FOC), String::new()));
    assert_eq!(read("cancel-pending").0, None);
}

#[test]
fn a_submission_confirms_drafts_and_objections_but_no_duplicate() {
    let found =
        [remote("a", "submitted", FIRST), remote("copy", "draft", FIRST), remote("b", "exception", SECOND)];
    assert_eq!(porting::orders_to_confirm(&port(), &found), ["b"]);
    assert_eq!(porting::orders_to_confirm(&port(), &found[1..]), ["copy", "b"]);
}

#[test]
fn a_port_order_carries_the_holder_the_documents_the_date_and_the_routing() {
    let admin = json!({
        "entity_name": "Acme Ltd",
        "auth_person_name": "Ann Baker",
        "pin_passcode": "1234",
        "billing_phone_number": FIRST,
    });
    let location = json!({
        "street_address": "2 Main Street",
        "postal_code": "EC1A 1BB",
        "locality": "London",
        "country_code": "GB",
    });
    let expected = json!({
        "end_user": {"admin": admin, "location": location},
        "documents": {"loa": "l", "invoice": "b"},
        "activation_settings": {"foc_datetime_requested": "2027-01-15T08:00:00.000Z"},
        "phone_number_configuration": {"connection_id": "12"},
        "misc": {"type": "full"},
    });
    assert_eq!(order_body(&submission(), &remote("a", "draft", FIRST), &filing(&Value::Null)), expected);
}

fn filing(order: &Value) -> Filing<'_> {
    Filing { order, loa: "l", bill: "b", foc: Some(FOC), messaging_profile: "" }
}

#[test]
fn a_correction_in_the_portal_stays_unless_the_holder_says_otherwise() {
    let order = json!({"end_user": {"admin": {"billing_phone_number": "+442079460009"}}, "misc": {"type": "partial"}});
    let (mut given, remote) = (submission(), remote("a", "exception", FIRST));
    let body = order_body(&given, &remote, &filing(&order));
    assert_eq!(
        (text(&body, "/end_user/admin/billing_phone_number"), body.get("misc")),
        ("+442079460009", None)
    );

    given.port.holder.billing_number = "+442079460008".into();
    given.port.holder.remaining_numbers = Some(RemainingNumbers::Keep);
    let body = order_body(&given, &remote, &filing(&order));
    assert_eq!(text(&body, "/end_user/admin/billing_phone_number"), "+442079460008");
    let partial = json!({"type": "partial", "remaining_numbers_action": "keep",
        "new_billing_phone_number": "+442079460008"});
    assert_eq!(body.get("misc"), Some(&partial));
}

#[test]
fn only_a_north_american_port_moves_sms_apart_from_calls() {
    let with_profile = Filing { messaging_profile: "p", ..filing(&Value::Null) };
    for (number, expected) in [("+12025550900", Some(true)), (FIRST, None)] {
        let body = order_body(&submission(), &remote("a", "draft", number), &with_profile);
        assert_eq!(flag(&body, "/messaging/enable_messaging"), expected);
        assert_eq!(text(&body, "/phone_number_configuration/messaging_profile_id"), "p");
    }
}

#[test]
fn a_port_is_never_requested_before_the_wish() {
    let at = |hour: u64| ClusterTime(hour * 3_600_000);
    let windows = [(30, 34), (10, 14)]
        .map(|(start, end)| json!({"started_at": at(start).rfc3339(), "ended_at": at(end).rfc3339()}));
    let chosen = [1, 12, 15, 35].map(|hour| first_allowed(&windows, at(hour)));
    assert_eq!(chosen, [Some(at(10)), Some(at(12)), Some(at(30)), None]);
    assert_eq!(first_allowed(&[], at(1)), Some(at(1)));
}

#[test]
fn an_authorised_port_out_is_scheduled() {
    let row = json!({
        "id": "o",
        "status": "authorized",
        "foc_date": FOC.rfc3339(),
        "phone_numbers": [FIRST],
        "carrier_name": "New",
    });
    let PortOut { remote, carrier } = porting::port_out(&row);
    let one = &remote.numbers[0];
    assert_eq!((remote.stage, carrier.as_str()), (Stage::Open, "New"));
    assert_eq!((one.number.as_str(), one.state, one.foc), (FIRST, Some(PortState::Scheduled), Some(FOC)));
}
