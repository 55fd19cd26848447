use serde_json::{Value, json};

use crate::folder::Outcome::{Approximated, Exact, NotTaken};
use crate::testing::{convert, options};
use crate::{Conversion, Options, System, Tree};

const DUMP: &str = include_str!("../../../../tests/fuzz/seeds/fusionpbx/copy");
const WAV: &str = "RIFF and enough further bytes that the file does not count as an empty one";

fn converted() -> Conversion {
    convert(System::FusionPbx, &[("pbx.sql", DUMP)])
}

fn with(options: &Options, dump: &str) -> crate::Result<Conversion> {
    crate::convert(System::FusionPbx, &Tree::of(&[("pbx.sql", dump)]), options)
}

fn steps<'a>(conversion: &'a Conversion, flow: &str) -> &'a Value {
    &conversion.resource("flows", flow)["steps"]
}

#[test]
fn each_domain_becomes_a_staged_tenant() {
    let all = converted();
    let tenant = all.tenant(0);
    let fields = ["name", "domain", "timezone"].map(|field| tenant[field].as_str().unwrap());
    assert_eq!(
        (fields, &tenant["staged"]),
        (["clinic-example", "clinic.example", "Europe/London"], &json!(true))
    );
    assert_eq!(
        (&tenant["dial_rules"]["country"], &tenant["feature_codes"]["preset"]),
        (&json!("44"), &json!("fusionpbx"))
    );
    assert_eq!((all.tenants.len(), all.manifest.version.as_deref()), (3, Some("5.2.1")));
    assert!(all.object("gone.example").note.as_deref().unwrap().starts_with("It is disabled"));
    let chosen =
        Options { domain: "SHOP.example".into(), tenant: "shop".into(), ..options(System::FusionPbx) };
    let one = with(&chosen, DUMP).unwrap();
    assert_eq!((one.tenants.len(), &one.tenant(0)["name"]), (1, &json!("shop")));
    assert_eq!(one.resource("numbers", "+442079460101")["to"], json!({"extension": "101"}));
}

#[test]
fn extensions_keep_their_logins_forwards_and_mailboxes() {
    let all = converted();
    let ann = all.resource("extensions", "101");
    // From md5sum, for `101:clinic.example:plum-kettle-47` and `ben:clinic.example:1234`.
    assert_eq!(ann["password_digest"]["md5"], "ad11bac64dfe19f72b37e8f4fb8bb5a2");
    assert_eq!(
        ann["forward"],
        json!({"busy": "+442079460999", "no_answer": "voicemail", "unreachable": "voicemail", "after": "25s"})
    );
    assert_eq!(
        (&ann["caller_id"], &ann["email"], &ann["pin"]),
        (&json!("+442079460101"), &json!("ann@clinic.example"), &json!("258046"))
    );
    assert_eq!(
        all.resource("extensions", "102")["logins"],
        json!([{"username": "ben", "password_digest": {"md5": "c24c465ac5e848e2a7318689bda6b101"}}])
    );
    assert_eq!(all.manifest.weak_passwords.iter().map(|one| &one.login).collect::<Vec<_>>(), ["ben"]);
    assert_eq!(all.resource("mailboxes", "290")["members"], json!(["102"]));
    let number = all.resource("extensions", "103")["forward"]["always"].as_str().unwrap();
    assert_eq!(all.resource("numbers", number)["to"], json!({"ring_group": "follow-me-103"}));
    let members =
        json!([{"to": "103", "confirm": false}, {"to": "+447700900123", "confirm": true, "delay": "10s"}]);
    assert_eq!(all.resource("ring_groups", "follow-me-103")["members"], members);
}

#[test]
fn a_did_leads_through_night_mode_hours_and_menu_to_a_group_and_a_queue() {
    let all = converted();
    assert_eq!(all.resource("numbers", "+442079460100")["to"], json!({"flow": "callers-442079460100"}));
    assert_eq!(
        steps(&all, "callers-442079460100")["start"]["then"],
        json!({"other": "flow-night-30", "callers-0": "dial-101"})
    );
    assert_eq!(
        steps(&all, "night-30")["start"]["then"],
        json!({"active": "mailbox-290", "inactive": "flow-hours-800"})
    );
    let hours = steps(&all, "hours-800");
    assert_eq!(hours["dates-1-1"]["then"], json!({"holiday": "hangup", "open": "hours-2-1"}));
    let weekdays = json!({"schedule": {"open": ["Mon-Fri 09:00-17:30"]},
        "then": {"open": "flow-ivr-500", "closed": "mailbox-290"}});
    assert_eq!(hours["hours-2-1"], weekdays);
    let menu = &steps(&all, "ivr-500")["start"];
    assert_eq!(menu["menu"], json!({"prompt": "main-menu", "direct_dial": false, "timeout": "3s"}));
    let keys = ["1", "2", "3", "*", "timeout"].map(|key| menu["then"][key].as_str().unwrap());
    assert_eq!(keys, ["group-group-600", "flow-queue-700", "hangup", "start", "mailbox-290"]);
    let group = all.resource("ring_groups", "group-600");
    assert_eq!(
        (&group["members"][0]["to"], &group["overflow"]),
        (&json!("102"), &json!({"flow": "ivr-500"}))
    );
    let agents = json!([{"extension": "102", "tier": 0}, {"extension": "101", "tier": 1}]);
    assert_eq!(all.resource("queues", "queue-700")["agents"], agents);
    assert_eq!(all.resource("numbers", "900")["to"], json!({"room": "room-900"}));
    assert_eq!(steps(&all, "fax-950")["fax-9999950"], json!({"fax": {"of": "9999950"}}));
    assert_eq!(steps(&all, "number-0")["dial-101"], json!({"dial": {"to": ["101"]}}));
}

#[test]
fn phones_trunks_and_outbound_routes_are_taken() {
    let options = Options { provision_until: "2031-01-31T23:59:59Z".into(), ..options(System::FusionPbx) };
    let all = with(&options, DUMP).unwrap();
    let keys = json!([{"type": "blf", "value": "102", "label": "Ben"}, {"type": "blank"},
        {"type": "parking", "value": "1"}, {"type": "night_mode", "value": "night-30"}]);
    assert_eq!(all.resource("devices", "001565aabb01")["function_keys"], keys);
    let (tenant, trunk) = (all.tenant(0), &all.trunks[0]);
    let rule =
        json!({"match": "90XXXXXXXXXX", "strip": 1, "prepend": "", "trunks": ["clinic-example-carrier-a"]});
    assert_eq!(
        (&tenant["outbound_rules"], &tenant["blocklist"]),
        (&json!([rule]), &json!(["+447700900666"]))
    );
    assert_eq!(
        (&trunk["tenant"], &trunk["called_format"], all.trunks.len()),
        (&json!("clinic-example"), &json!("national"), 1)
    );
    assert_eq!((&tenant["outside_prefix"], &trunk["prefixes"]), (&json!("9"), &json!(["+"])));
    assert_eq!(tenant["old_provisioning"]["username"], "phones");
}

#[test]
fn audio_comes_from_the_dump_or_from_the_folders() {
    let message = "var/storage/voicemail/default/clinic.example/101/msg_m2.wav";
    let all = convert(System::FusionPbx, &[("pbx.sql", DUMP), (message, WAV), ("var/other.wav", WAV)]);
    let files: Vec<(String, bool)> =
        all.manifest.tenants[0].files.iter().map(|one| (one.target(), one.heard)).collect();
    let expected = [
        ("file main-menu", false),
        ("standard greeting of mailbox 101", false),
        ("message of 2023-11-14T22:13:20Z from +447700900456 in mailbox 101", true),
        ("message of 2023-11-14T22:23:20Z from 102 in mailbox 101", false),
    ];
    assert_eq!(files, expected.map(|(target, heard)| (target.to_owned(), heard)));
    assert_eq!((all.object("var/other.wav").result, converted().object("m2").result), (NotTaken, NotTaken));
}

#[test]
fn the_report_has_each_row_and_no_secret() {
    let all = converted();
    for (source, result, note) in [
        ("104 (", NotTaken, "disabled"),
        ("290 (", Approximated, "`pin` is not taken"),
        ("500 (", Approximated, "`104` does not exist"),
        ("Main menu", Exact, ""),
        ("4 (", NotTaken, ""),
        ("Shared", NotTaken, "All domains share it"),
        ("weather", NotTaken, "does not translate"),
        ("1 of FusionPBX's own, with these enabled: echo", NotTaken, "preset"),
        ("2079460101", NotTaken, "clinic-example"),
        ("v_xml_cdr, 2 rows", NotTaken, "CDRs"),
    ] {
        let mut objects = all.manifest.objects.iter().filter(|one| one.source.starts_with(source));
        let is_it =
            objects.any(|one| one.result == result && one.note.as_deref().unwrap_or_default().contains(note));
        assert!(is_it, "{source}: {:?}", all.object(source));
    }
    // These tables have one line each, or are parts of their dialplans.
    let summed_up = ["v_software", "v_default_settings", "v_dialplan_details", "v_xml_cdr"];
    let (mut table, report) = ("", serde_json::to_string(&all.manifest).unwrap());
    for (line, text) in (1..).zip(DUMP.lines()) {
        table = text.strip_prefix("COPY public.").map_or(table, |rest| rest.split(' ').next().unwrap());
        let is_listed =
            report.contains(&format!("pbx.sql:{line})")) || report.contains(&format!("pbx.sql:{line}\""));
        assert!(
            is_listed || !text.contains('\t') || summed_up.contains(&table) || text.contains("echo"),
            "{text}"
        );
    }
    for secret in ["plum-kettle-47", "258046", "trunk-secret-5", "fetch-4711", "api-key-77"] {
        assert!(!report.contains(secret), "{secret}");
    }
    assert!(!all.yaml().contains("plum-kettle-47"));
}

#[test]
fn the_order_of_rows_changes_nothing() {
    let mut lines: Vec<&str> = DUMP.lines().collect();
    let is_row = |line: &&str| line.contains('\t') && !line.starts_with('p');
    lines.chunk_by_mut(|one, next| is_row(one) && is_row(next)).for_each(<[&str]>::reverse);
    assert_eq!(with(&options(System::FusionPbx), &lines.join("\n")).unwrap().yaml(), converted().yaml());
}

#[test]
fn inserts_are_read_with_their_quotes_and_escapes() {
    let all = convert(
        System::FusionPbx,
        &[("pbx.sql", include_str!("../../../../tests/fuzz/seeds/fusionpbx/inserts"))],
    );
    let ann = all.resource("extensions", "101");
    assert_eq!(
        (&ann["name"], &ann["password_digest"]["md5"]),
        (&json!("Ann O'Neil; (desk)"), &json!("9ad63f4a55fb512efd366a84832deb0b"))
    );
    assert_eq!(all.manifest.tenants[0].without_login, ["102"]);
}

#[test]
fn a_damaged_dump_is_refused_with_its_line() {
    let cut = |end: &str| &DUMP[..DUMP.find(end).unwrap()];
    for (dump, error) in [
        (cut("d2\tshop"), "pbx.sql:9: the rows that begin here do not end, so the dump is truncated"),
        (cut("COPY public.v_default"), "pbx.sql:14: the dump ends before its last line, so it is truncated"),
        (
            &DUMP.replace("d2\tshop.example\t", "d2\t"),
            "pbx.sql:11: the row has 3 values, but v_domains has 4 columns",
        ),
        (
            "\nINSERT INTO v_domains (a) VALUES ('secret\n",
            "pbx.sql:2: a quotation or a comment that begins here does not end",
        ),
        ("<?php", "pbx.sql:1: is not a statement of a PostgreSQL dump"),
        (
            "PGDMP\x01",
            "pbx.sql: is in pg_dump's custom format; make it plain with `pg_restore -f plain.sql FILE`",
        ),
        ("SELECT 1;", "pbx.sql: has no rows of v_domains, so it is not a dump of FusionPBX's database"),
    ] {
        assert_eq!(with(&Options::default(), dump).unwrap_err().to_string(), error);
    }
}

#[test]
fn balances_go_to_the_tenants_that_they_name() {
    let csv = "Domain;Balance\nclinic.example;12.50\nshop-example;1,5\nother.example;3\nclinic-example;9\n";
    let options = Options {
        rate_deck: "retail".into(),
        balances: Some(("b.csv".into(), csv.into())),
        ..Options::default()
    };
    let all = with(&options, DUMP).unwrap();
    assert_eq!(
        all.manifest.tenants.iter().map(|one| one.balance.as_deref()).collect::<Vec<_>>(),
        [Some("12.50"), None, None]
    );
    assert_eq!(
        [2, 3, 4, 5].map(|line| all.object(&format!("b.csv:{line}")).result),
        [Exact, NotTaken, NotTaken, NotTaken]
    );
    assert_eq!(all.tenant(0)["account"], json!({"rate_deck": "retail"}));
}
