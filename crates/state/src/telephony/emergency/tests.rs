use serde_json::{Value, json};

use super::*;
use crate::alerts::{self, AlertKind};
use crate::config::apply_file::ApplyFile;
use crate::config::{
    ConfigChange, Device, Extension, Location, Number, ReferenceReport, ResourceTable, Tenant,
};
use crate::fixture::*;
use crate::numbers::caller_id;
use crate::{CallId, Cause, Command, State, TenantId};

const ACME: TenantId = TenantId(1);
const LONDON: &str = "+442079460100";
const LEEDS: &str = "+441134960700";

struct Office(State);

fn put<T: ResourceTable>(resource: Value) -> ConfigChange {
    ConfigChange::put("acme", serde_json::from_value::<T>(resource).unwrap())
}

fn did(number: &str, extension: &str) -> ConfigChange {
    put::<Number>(json!({"number": number, "to": {"extension": extension}}))
}

fn location(name: &str, callback: &str, networks: &[&str]) -> ConfigChange {
    let address = json!({"name": "Acme", "street": "1 High Street", "city": name, "country": "GB"});
    put::<Location>(json!({"name": name, "callback": callback, "address": address, "networks": networks}))
}

impl Office {
    /// A British tenant with the DID [`LONDON`] for its extension 102.
    fn new(rules: Value) -> Office {
        let mut office = Office(started().at_version(5));
        let tenant = Tenant { dial_rules: serde_json::from_value(rules).unwrap(), ..tenant("acme") };
        office.configure(vec![ConfigChange::tenant(tenant), did(LONDON, "102")]);
        office
    }

    fn british() -> Office {
        Office::new(json!({"country": "44"}))
    }

    fn run(&mut self, stamp: u64, command: Command) -> crate::Applied {
        let seq = self.0.position + 100;
        let applied = run_at(&mut self.0, stamp, propose(1, seq, command));
        assert!(applied.outcomes[0].is_ok(), "{:?}", applied.outcomes);
        applied
    }

    fn configure(&mut self, changes: Vec<ConfigChange>) {
        self.run(0, configure(changes));
    }

    fn change_tenant(&self, change: impl FnOnce(&mut Tenant)) -> ConfigChange {
        let mut tenant = self.0.tenant(ACME).unwrap().clone();
        change(&mut tenant);
        ConfigChange::tenant(tenant)
    }

    fn resolved<const N: usize>(&self, dialled: [&'static str; N]) -> [String; N] {
        dialled.map(|dialled| numbers::resolve(&self.0, ACME, dialled).unwrap_or("-").to_owned())
    }

    fn report(&mut self, stamp: u64, id: u128, failure: Option<Cause>) -> usize {
        let call =
            EmergencyCall::of(&self.0, ACME, CallingPhone { extension: "101", ..Default::default() }, "999");
        let call = EmergencyCall { id: CallId(id), at: crate::ClusterTime(stamp), failure, ..call };
        self.run(stamp, Command::Emergency(Box::new(call))).events.len()
    }

    fn alerts(&self) -> Vec<AlertKind> {
        alerts::sorted(alerts::of_state(&self.0, |_| true)).into_iter().map(|alert| alert.kind).collect()
    }
}

#[test]
fn a_country_has_default_numbers_also_behind_an_outside_line_prefix() {
    let dialled = ["999", "112", "9999", "0112", "911", "99", "8999"];
    assert_eq!(Office::british().resolved(dialled), ["999", "112", "999", "112", "-", "-", "-"]);
    assert_eq!(Office::new(json!({"country": "1"})).resolved(["911", "9911", "0911"]), ["911", "911", "-"]);
    let listed = Office::new(json!({"country": "1", "emergency": ["9911", "5555"]}));
    assert_eq!(listed.resolved(["9911", "5555", "95555"]), ["911", "5555", "5555"]);
    let mut old = Office::british();
    old.0.common.apply_version = 4;
    assert_eq!(old.resolved(["999"]), ["-"], "old logs must replay as they did");
}

#[test]
fn a_default_never_shadows_an_internal_number_and_the_clash_is_a_warning() {
    let mut office = Office::british();
    office.configure(vec![put_extension("acme", "112"), put_extension("acme", "9999")]);
    assert_eq!(office.resolved(["112", "9112", "9999", "999"]), ["-", "112", "-", "999"]);
    let warnings = setup::warnings(&office.0, ACME);
    assert!(
        warnings[0].contains("9999 is an emergency number") && warnings[1].contains("112 is"),
        "{warnings:?}"
    );
    assert!(warnings[2].contains("have no route") && warnings[3].contains("has no location"), "{warnings:?}");
}

#[test]
fn a_new_did_changes_no_presented_number_and_a_main_number_does() {
    let mut office = Office::british();
    office.configure(vec![did(LEEDS, "102")]);
    let presented = |office: &Office| {
        ["101", "102"].map(|from| caller_id::presented(&office.0, ACME, from).unwrap().to_owned())
    };
    assert_eq!(presented(&office), [LONDON, LONDON]);
    office.configure(vec![office.change_tenant(|tenant| tenant.main_number = Some(LEEDS.into()))]);
    assert_eq!(presented(&office), [LEEDS, LONDON]);
    let snapshot = State::decode_snapshot(&office.0.encode_snapshot(), tandem_encoding::ApplyVersion(5));
    assert_eq!(snapshot, Ok(office.0));
}

#[test]
fn the_device_comes_before_the_network_the_extension_and_the_default() {
    let mut office = Office::british();
    let device = json!({"mac": "805ec0000001", "vendor": "yealink", "model": "t54w", "extension": "101", "location": "desk"});
    let device =
        Device { secret: crate::config::Secret("s".repeat(32)), ..serde_json::from_value(device).unwrap() };
    office.configure(vec![
        did(LEEDS, "102"),
        location("london", LONDON, &["203.0.113.0/24"]),
        location("leeds", LEEDS, &["203.0.113.128/25"]),
        location("home", LONDON, &[]),
        location("desk", LEEDS, &[]),
        ConfigChange::put("acme", Extension { location: Some("home".into()), ..extension("101") }),
        ConfigChange::put("acme", device),
        office.change_tenant(|tenant| tenant.default_location = Some("london".into())),
    ]);
    let found = |extension, device, source: &str| {
        let phone = CallingPhone { extension, device, source: source.parse().ok(), asserted: None };
        let place = Whereabouts::of(&office.0, ACME, phone);
        (place.location.unwrap().0.name.as_str(), place.callback.unwrap())
    };
    assert_eq!(found("101", "805ec0000001", "203.0.113.7"), ("desk", LEEDS));
    assert_eq!(found("101", "", "203.0.113.7"), ("london", LONDON));
    assert_eq!(found("101", "", "::ffff:203.0.113.200"), ("leeds", LEEDS));
    assert_eq!(found("101", "", "198.51.100.7"), ("home", LONDON));
    assert_eq!(found("102", "", "198.51.100.7"), ("london", LONDON));
    let no_route = "tenant acme: emergency calls have no route: add a trunk with a proxy and prefixes";
    let inbound =
        crate::config::Trunk { name: "a".into(), proxy: "sip:192.0.2.1".into(), ..Default::default() };
    office.configure(vec![ConfigChange::put("", inbound.clone())]);
    assert_eq!(setup::warnings(&office.0, ACME), [no_route]);
    office.configure(vec![ConfigChange::put(
        "",
        crate::config::Trunk { prefixes: vec!["+1".into()], ..inbound },
    )]);
    assert_eq!(setup::warnings(&office.0, ACME), [""; 0]);
    let exported: ApplyFile = office.0.export_config(false);
    assert!(serde_json::to_string(&exported).unwrap().contains(r#""default_location":"london""#));
}

#[test]
fn a_callback_number_must_be_and_stay_a_did_of_the_tenant() {
    let mut office = Office::british();
    let preview = |office: &Office, changes: &[ConfigChange]| {
        let report = ReferenceReport { state: &office.0, is_for_operator: true };
        report.preview(changes.iter()).map(drop).map_err(|refusal| refusal.to_string())
    };
    assert!(preview(&office, &[location("leeds", LEEDS, &[])]).unwrap_err().contains("not a DID"));
    assert_eq!(preview(&office, &[location("leeds", LEEDS, &[]), did(LEEDS, "101")]), Ok(()));
    office.configure(vec![location("london", LONDON, &[])]);
    assert!(
        preview(&office, &[ConfigChange::remove::<Number>("acme", LONDON)])
            .unwrap_err()
            .contains("london callback")
    );
}

#[test]
fn a_call_is_one_event_and_its_callback_and_alert_last_an_hour() {
    let mut office = Office::british();
    assert_eq!([office.report(1_000, 7, None), office.report(2_000, 7, Some(Cause::Unreachable))], [1, 0]);
    office.run(3_600_000, Command::Tick);
    assert_eq!(office.0.emergency.calls.called_back_at(ACME, LONDON), ["101"]);
    assert_eq!(office.alerts(), [AlertKind::EmergencyCallFailed]);
    office.run(3_601_000, Command::Tick);
    assert!(office.0.emergency.calls.called_back_at(ACME, LONDON).is_empty() && office.alerts().is_empty());
}

#[test]
fn a_flood_is_an_alert_and_takes_only_the_tenants_share() {
    let mut office = Office::british();
    (1..10).for_each(|id| _ = office.report(1_000, id, None));
    assert_eq!(office.alerts(), []);
    assert!((10..300).all(|id| office.report(1_000, id, None) == 1), "none is refused");
    assert_eq!(office.alerts(), [AlertKind::EmergencyCallFlood]);
    assert_eq!(office.0.emergency.calls.all().count(), calls::PER_TENANT_MAX);
}

#[test]
fn the_cdr_of_a_refused_emergency_call_is_a_failure_without_any_report() {
    let mut office = Office::british();
    let Command::RefuseCall { node_epoch, mut refused } = refuse_call(7, Cause::UnknownNumber) else {
        panic!()
    };
    refused.to = party("999");
    let events = office.run(1_000, Command::RefuseCall { node_epoch, refused }).events;
    assert!(events.iter().any(|event| event.kind.name() == "call.emergency"));
    assert_eq!(office.alerts(), [AlertKind::EmergencyCallFailed]);
}

#[test]
fn a_failure_needs_another_e_mail_in_whichever_order_the_reports_come() {
    let notified = EmergencyCall { is_notified: true, ..EmergencyCall::default() };
    let failed = EmergencyCall { failure: Some(Cause::NodeLost), ..EmergencyCall::default() };
    for (mut known, later) in [(notified.clone(), &failed), (failed.clone(), &notified)] {
        known.merge(later);
        assert_eq!(known, failed);
    }
}

#[test]
fn the_extension_decides_between_locations_that_share_a_network() {
    let mut office = Office::british();
    office.configure(vec![
        location("annex", LONDON, &["203.0.113.0/24"]),
        location("leeds", LONDON, &["203.0.113.0/24"]),
        ConfigChange::put("acme", Extension { location: Some("leeds".into()), ..extension("101") }),
    ]);
    let phone = CallingPhone { extension: "101", source: "203.0.113.7".parse().ok(), ..Default::default() };
    assert_eq!(Whereabouts::of(&office.0, ACME, phone).location.unwrap().0.name, "leeds");
    assert!(
        setup::warnings(&office.0, ACME)[0].contains("annex and leeds both have the network 203.0.113.0/24")
    );
}

#[test]
fn a_location_in_the_united_kingdom_needs_its_iso_code() {
    let address = json!({"name": "Acme", "street": "1 High Street", "city": "Leeds", "country": "UK"});
    let leeds: Location =
        serde_json::from_value(json!({"name": "leeds", "callback": LEEDS, "address": address})).unwrap();
    assert_eq!(crate::config::Resource::check(&leeds).map_err(|error| error.field), Err("address"));
}

#[test]
fn the_alert_names_the_trunks_that_were_tried_or_the_lack_of_audio() {
    let message = |call: &EmergencyCall| {
        let office = Office::british();
        calls::alerts(&office.0, std::iter::once(call), office.0.time).remove(0).message
    };
    let mut call = EmergencyCall { tenant: ACME, lacks_audio: true, ..EmergencyCall::default() };
    assert!(message(&call).contains("may have no audio"));
    call.failure = Some(Cause::Unreachable);
    assert!(message(&call).contains("has failed (unreachable). Trunks tried: none."));
    let trunks = EmergencyCall::list_trunks(["psap", "psap", "", "cheap"].into_iter());
    assert!(call.merge(&EmergencyCall { trunks, ..EmergencyCall::default() }));
    assert!(message(&call).contains("Trunks tried: psap, cheap."));
}

#[test]
fn the_alert_says_whether_a_further_attempt_has_failed_too() {
    let mut office = Office(Office::british().0.at_version(6));
    let mentions = |office: &Office| {
        let alerts = calls::alerts(&office.0, office.0.emergency.calls().all(), office.0.time);
        alerts.iter().filter(|alert| alert.message.contains("A further attempt")).count()
    };
    office.report(10_000, 1, None);
    office.report(20_000, 2, Some(Cause::Unreachable));
    assert_eq!(mentions(&office), 0, "an earlier call is no retry");
    office.report(30_000, 3, None);
    assert_eq!(mentions(&office), 1);
    office.report(31_000, 3, Some(Cause::Unreachable));
    assert_eq!(mentions(&office), 0);
}
