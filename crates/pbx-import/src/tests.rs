//! The promises of all importers: "exact" is earned, no phone gains calls, and a thin result has a warning.

use serde_json::json;

use crate::System::{Asterisk, FreePbx, FusionPbx, ThreeCx};
use crate::asterisk::tests::{assert_report, convert, login};
use crate::folder::Outcome::Approximated;
use crate::{Conversion, testing};

const FRIEND: &str = "[201]\ntype=friend\nhost=dynamic\nsecret=plum-kettle-47\n";

#[track_caller]
fn assert_warns(all: &Conversion, text: &str) {
    assert!(all.manifest.warnings.iter().any(|one| one.contains(text)), "{:?}", all.manifest.warnings);
}

#[test]
fn a_trunk_that_registers_at_a_host_name_lacks_its_sources_and_takes_emergency_calls() {
    let sip =
        format!("[general]\nregister => a:b@sip.example\n{FRIEND}[telco]\ntype=peer\nhost=sip.example\n");
    let all = testing::convert(Asterisk, &[("sip.conf", sip)]);
    assert_report(&all, &[("[telco]", Approximated, "`from`"), ("[telco]", Approximated, "emergency calls")]);
    assert_eq!(all.trunks[0]["emergency_preferred"], true);
    assert_warns(&all, "extensions.conf");
}

#[test]
fn an_import_without_phones_says_where_they_may_be() {
    let files = [("sip.conf", "[general]\n"), ("extconfig.conf", "[settings]\nsippeers => odbc,asterisk\n")];
    let all = testing::convert(Asterisk, &files);
    assert_warns(&all, "no extension");
    assert_warns(&all, "realtime");
}

#[test]
fn a_3cx_export_without_logins_gets_a_warning() {
    let all = testing::convert(ThreeCx, &[("a.csv", "Number,FirstName,Role\n101,Ann,users\n")]);
    assert_warns(&all, "no column `AuthID`");
    assert_warns(&all, "without a login: 1 of 1");
}

#[test]
fn an_old_freepbx_csv_file_gives_passwords_and_contexts() {
    let csv = "extension,name,tech,devinfo_secret,devinfo_context
101,Ann,sip,plum-kettle-47,from-internal\n102,Lobby,sip,plum-kettle-48,lobby\n";
    let all = testing::convert(FreePbx, &[("a.csv", csv)]);
    let [ann, lobby] = ["101", "102"].map(|number| all.resource("extensions", number));
    assert_eq!(ann["logins"], json!([login("101", "asterisk", "plum-kettle-47")]));
    assert_eq!([&ann["allow"], &lobby["allow"]], [&json!(null), &json!([])]);
}

#[test]
fn a_freepbx_route_with_a_pin_is_not_opened_to_all() {
    let all = convert(FreePbx, include_str!("../../../tests/fuzz/seeds/freepbx/legacy"));
    assert_eq!(all.resource("extensions", "101")["allow"], json!([]));
    assert_warns(&all, "`allow`");
}

#[test]
fn a_3cx_rule_for_some_extensions_stays_theirs() {
    let backup = include_str!("../../../tests/fuzz/seeds/threecx/backup");
    for (range, is_barred) in [("100\" To=\"101", false), ("102\" To=\"199", true)] {
        let limited = format!("<DNRanges><DNRange From=\"{range}\"/></DNRanges><OutboundRoutes>");
        let all = convert(ThreeCx, &backup.replace("<OutboundRoutes>", &limited));
        assert_eq!(all.resource("extensions", "101")["allow"] == json!([]), is_barred);
    }
}

#[test]
fn fusionpbx_toll_classes_limit_extensions_and_a_guessed_country_is_reported() {
    let dump = "INSERT INTO v_domains (domain_uuid, domain_name) VALUES ('d', 'a.example');
INSERT INTO v_destinations (domain_uuid, destination_prefix, destination_number) VALUES ('d', '44', '2079460100');
INSERT INTO v_extensions (domain_uuid, extension, password, toll_allow) VALUES
('d', '101', 'plum-kettle-47', 'local,world'), ('d', '102', 'plum-kettle-47', 'local');
INSERT INTO v_dialplans (domain_uuid, dialplan_uuid, dialplan_name, app_uuid) VALUES
('d', 'p', 'out', '8c914ec3-9fc0-8ab5-4cda-6c9288bdc9a3');
INSERT INTO v_dialplan_details (domain_uuid, dialplan_uuid, dialplan_detail_tag, dialplan_detail_type,
dialplan_detail_data) VALUES ('d', 'p', 'condition', '${toll_allow}', 'world'),
('d', 'p', 'condition', 'destination_number', '^(0\\d+)$'), ('d', 'p', 'action', 'bridge', 'sofia/gateway/g/$1');\n";
    let all = testing::convert(FusionPbx, &[("pbx.sql", dump)]);
    let allow = |number| all.resource("extensions", number)["allow"].clone();
    assert_eq!(["101", "102"].map(allow), [json!(null), json!([])]);
    assert_report(&all, &[("a.example", Approximated, "most of the DIDs")]);
}

#[test]
fn pickup_groups_that_get_one_name_are_not_exact() {
    let sip = format!(
        "{FRIEND}namedcallgroup=a_b\nnamedpickupgroup=a_b\n[202]\ntype=friend\nsecret=plum-kettle-47
        namedcallgroup=a-b\nnamedpickupgroup=a-b\n"
    );
    let all = testing::convert(Asterisk, &[("sip.conf", sip)]);
    assert_report(&all, &[("[202]", Approximated, "merged")]);
}
