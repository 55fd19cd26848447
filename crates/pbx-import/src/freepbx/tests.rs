use serde_json::json;

use super::hours::periods;
use crate::System::FreePbx;
use crate::asterisk::tests::{assert_report, convert, error, login};
use crate::folder::Outcome::{Approximated, Exact, NotTaken};

const LEGACY: &str = include_str!("../../../../tests/fuzz/seeds/freepbx/legacy");
const BACKUP: &str = include_str!("../../../../tests/fuzz/seeds/freepbx/backup");
const BULK: &str = include_str!("../../../../tests/fuzz/seeds/freepbx/bulk");

#[test]
fn a_user_gets_the_logins_of_its_devices_and_the_state_in_astdb() {
    let conversion = convert(FreePbx, LEGACY);
    assert_eq!(conversion.manifest.version.as_deref(), Some("13.0"));
    let [zoe, rene] = ["101", "102"].map(|number| conversion.resource("extensions", number));
    assert_eq!([&zoe["name"], &rene["name"], &zoe["email"]], ["Zoë O'Neil", "René", "zoe@example.com"]);
    assert_eq!(
        zoe["logins"],
        json!([login("101", "asterisk", "it's-a-long-secret"), login("9101", "asterisk", "1234")])
    );
    assert_eq!([&zoe["forward"]["busy"], &zoe["forward"]["no_answer"]], ["+447700900101", "voicemail"]);
    assert_eq!(rene["do_not_disturb"], true);
    let [yealink, snom] = ["0015650000aa", "0004130000bb"].map(|mac| conversion.resource("devices", mac));
    assert_eq!([&yealink["model"], &yealink["extension"], &yealink["lines"][0]], ["t54w", "101", "102"]);
    assert_eq!([&snom["vendor"], &snom["model"], &snom["extension"]], ["snom", "d785", "102"]);
    let members =
        json!([{"to": "102", "confirm": false}, {"to": "+447700900102", "confirm": true, "delay": "7s"}]);
    assert_eq!(conversion.resource("ring_groups", "follow-me-102")["members"], members);
    assert_eq!(conversion.tenant(0)["blocklist"], json!(["+442079460999", "anonymous"]));
    assert_eq!(
        conversion.tenant(0)["feature_codes"],
        json!({"preset": "freepbx", "codes": {"voicemail": "*86"}})
    );
}

#[test]
fn a_did_leads_through_night_mode_time_condition_and_ivr_to_a_group_and_a_queue() {
    let conversion = convert(FreePbx, LEGACY);
    let next = |flow: &str, outcome: &str| {
        let flow = conversion.resource("flows", flow);
        let name = &flow["steps"][flow["start"].as_str().unwrap()]["then"][outcome];
        flow["steps"][name.as_str().unwrap()].clone()
    };
    assert_eq!(conversion.resource("numbers", "+442079460100")["to"], json!({"flow": "night-mode-0"}));
    assert_eq!(conversion.tenant(0)["timezone"], "Europe/Dublin");
    let night_mode = conversion.resource("night_modes", "night-mode-0");
    assert_eq!((&night_mode["code"], &night_mode["active"]), (&json!("*280"), &json!(true)));
    assert_eq!(next("night-mode-0", "active"), json!({"voicemail": {"of": "101"}}));
    assert_eq!(next("night-mode-0", "inactive"), json!({"transfer": {"flow": "hours-1"}}));
    assert_eq!(next("hours-1", "open"), json!({"transfer": {"flow": "ivr-1"}}));
    assert_eq!(next("hours-1", "closed"), json!({"transfer": {"flow": "announcement-1"}}));
    assert_eq!(conversion.resource("flows", "ivr-1")["steps"]["start"]["menu"]["prompt"], "prompt-welcome");
    assert_eq!(next("ivr-1", "1"), json!({"dial": {"ring_group": "group-600"}}));
    let group = conversion.resource("ring_groups", "group-600");
    assert_eq!([&group["strategy"], &group["members"][1]["to"]], ["in_turn", "+447700900600"]);
    assert_eq!(group["overflow"], json!({"room": "conference-800"}));
    let agents = json!([{"extension": "102", "tier": 0}, {"extension": "101", "tier": 1}]);
    assert_eq!(conversion.resource("queues", "queue-500")["agents"], agents);
}

#[test]
fn the_report_names_what_differs_and_holds_no_secret() {
    let conversion = convert(FreePbx, LEGACY);
    assert_report(
        &conversion,
        &[
            ("_0207946XXXX", NotTaken, "route it to group-600"),
            ("1 Main", Approximated, "disa,1,1"),
            ("National", Approximated, "no PIN"),
            ("g0", NotTaken, "only SIP"),
            ("Remote", NotTaken, "dial tone"),
            ("cronmanager, 2 entries", NotTaken, ""),
            ("mysql-2.sql", NotTaken, ""),
            ("DND/102", Exact, ""),
        ],
    );
    let report = serde_json::to_string(&conversion.manifest.objects).unwrap();
    assert!(["secret", "86420", "4321", "2580"].iter().all(|secret| !report.contains(secret)), "{report}");
}

#[test]
fn a_current_backup_is_read_from_json_and_sql() {
    let conversion = convert(FreePbx, BACKUP);
    assert_eq!(conversion.manifest.version.as_deref(), Some("16.0.1"));
    let [ann, bob] = ["101", "102"].map(|number| conversion.resource("extensions", number));
    assert_eq!(ann["logins"], json!([login("101", "asterisk", "long-enough-secret")]));
    assert!(ann["forward"].is_null() && ann["one_call"] == false, "{ann}");
    assert_eq!(bob["forward"], json!({"no_answer": "101", "unreachable": "101", "after": "25s"}));
    assert!(bob["one_call"] == true && bob["do_not_disturb"] == true, "{bob}");
    assert_eq!(conversion.resource("flows", "ivr-1")["steps"]["start"]["menu"]["tries"], 2);
    assert_eq!(conversion.resource("ring_groups", "group-600")["members"][1]["delay"], "10s");
    assert_eq!(
        conversion.resource("ring_groups", "group-600")["overflow"],
        json!({"ring_group": "follow-me-101"})
    );
    assert_eq!(conversion.resource("ring_groups", "follow-me-101")["members"][0]["to"], "+447700900101");
    assert_eq!(conversion.resource("rooms", "paging-900")["calls"], json!(["101", "102"]));
    assert_eq!(conversion.trunks[0]["proxy"], "sip:sip.carrier.example;transport=tcp");
    assert_eq!(conversion.tenant(0)["outbound_rules"][0]["trunks"], json!(["acme-carrier"]));
    assert_report(&conversion, &[("core/Dahdichannels", NotTaken, "")]);
}

#[test]
fn bulk_files_give_extensions_by_their_secret_and_dids() {
    let conversion = convert(FreePbx, BULK);
    let ann = conversion.resource("extensions", "101");
    assert_eq!(ann["logins"], json!([login("101", "asterisk", "long-enough-secret")]));
    assert_eq!([&ann["pin"], &ann["forward"]["always"]], ["2580", "102"]);
    assert_eq!(conversion.tenant(0)["ring_groups"].as_array().unwrap().len(), 1);
    assert!(conversion.resource("extensions", "102")["forward"]["always"].is_string());
    let flow = conversion.resource("numbers", "+442079460100")["to"]["flow"].as_str().unwrap();
    assert_eq!(
        conversion.resource("flows", flow)["steps"]["start"]["caller"]["groups"]["callers-0"],
        json!(["0770090*"])
    );
}

#[test]
fn times_are_read_as_asterisk_matches_them() {
    let read = |text| {
        periods(text)
            .unwrap()
            .into_iter()
            .map(|one| (one.minutes, one.weekdays, one.months))
            .collect::<Vec<_>>()
    };
    assert_eq!(read("08:00-16:59|sun-tue|1-31|jan-dec"), [(Some((480, 1020)), vec![1, 2, 7], vec![])]);
    assert_eq!(
        read("22:00-05:59|fri|*|*"),
        [(Some((0, 360)), vec![5], vec![]), (Some((1320, 1440)), vec![5], vec![])]
    );
    assert_eq!(read("*|*|25|dec-jan"), [(None, vec![], vec![1, 12])]);
    assert!(["25:00-26:00|*|*|*", "*|someday|*|*", "*|*|0|*"].iter().all(|text| periods(text).is_none()));
}

#[test]
fn a_damaged_or_unknown_file_is_refused_with_its_line() {
    for (file, text, expected) in [
        (
            "a.sql",
            "SET a=1;\nINSERT INTO users (a) VALUES\n('1'),\n('2",
            "a.sql:4: starts a text that is cut off",
        ),
        ("a.sql", "\nINSERT INTO users (a) VALUES ('1'),\n", "a.sql:2: starts a statement that is cut off"),
        ("a.sql", "INSERT INTO users (a,b) VALUES\n('1');", "a.sql:2: has 1 values for 2 columns"),
        ("a.sql", "INSERT INTO users VALUES ('1');", "a.sql:1: has rows without column names"),
        ("a.sql", "-- MySQL dump 10.13\nSET a=1;", "a.sql:2: is cut off"),
        ("a.sql", "SET a=1;\nUPDATE users SET a=1;", "a.sql:2: is no statement of a MySQL dump"),
        ("a.sql", "INSERT INTO shop (a) VALUES (1);", "a.sql:1: is no FreePBX backup"),
        ("a.csv", "a,b\n1,2\n", "a.csv:1: is no FreePBX backup"),
        ("astdb", "a:1:{i:0;O:4:\"Evil\":0:{}}", "astdb:1: is not a serialised PHP array at byte 9"),
        ("modulejson/Core.json", "{\n\"configs\": [", "modulejson/Core.json:2: is not valid JSON"),
    ] {
        let error = error(FreePbx, &[(file, text)]);
        assert!(error.starts_with(expected), "{error}");
    }
}
