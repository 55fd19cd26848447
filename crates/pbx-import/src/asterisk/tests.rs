use serde_json::json;

use super::conf;
use crate::folder::Outcome::{self, Approximated, Exact, NotTaken};
use crate::report::Report;
use crate::{Conversion, System, Tree, testing};

const PJSIP: &str = include_str!("../../../../tests/fuzz/seeds/asterisk/pjsip");
const SIP: &str = include_str!("../../../../tests/fuzz/seeds/asterisk/sip");

/// Converts a seed of the fuzz targets, in which a line `=== PATH` starts each file.
pub(crate) fn convert(system: System, seed: &str) -> Conversion {
    let files: Vec<(&str, &str)> = seed.split("=== ").filter_map(|file| file.split_once('\n')).collect();
    testing::convert(system, &files)
}

pub(crate) fn error(system: System, files: &[(&str, &str)]) -> String {
    crate::convert(system, &Tree::of(files), &testing::options(system)).err().unwrap().to_string()
}

/// Asserts the result of each source object, and a part of its note.
#[track_caller]
pub(crate) fn assert_report(conversion: &Conversion, expected: &[(&str, Outcome, &str)]) {
    for (source, result, note) in expected {
        let object = conversion.object(source);
        let has_note = object.note.as_deref().unwrap_or_default().contains(note);
        assert!(object.result == *result && has_note, "{source}: {object:?}");
    }
}

/// The entry of `logins` for these credentials.
pub(crate) fn login(username: &str, realm: &str, password: &str) -> serde_json::Value {
    use md5::Digest;
    let md5 = base16ct::lower::encode_string(&md5::Md5::digest(format!("{username}:{realm}:{password}")));
    json!({"username": username, "realm": realm, "password_digest": {"md5": md5}})
}

#[test]
fn pjsip_endpoints_become_extensions_with_their_logins() {
    let conversion = convert(System::Asterisk, PJSIP);
    let ann = conversion.resource("extensions", "101");
    assert_eq!(ann["logins"], json!([login("0015650000AA", "office", "semi;colon-secret")]));
    assert_eq!([&ann["name"], &ann["group"], &ann["pin"]], ["Ann Lee", "sales", "2580"]);
    let bob = &conversion.resource("extensions", "102")["logins"][0];
    assert_eq!(bob["password_digest"]["md5"], "0123456789abcdef0123456789abcdef");
    assert_eq!(conversion.resource("extensions", "103")["logins"], json!([login("cat", "office", "1234")]));
    assert_eq!(conversion.manifest.weak_passwords[0].login, "cat");
    assert_report(
        &conversion,
        &[
            ("[nameless]", NotTaken, "extension number"),
            ("[101]", Approximated, "No phone's context has an exten"),
        ],
    );
}

#[test]
fn a_pjsip_trunk_is_joined_with_its_registration() {
    let [trunk] = convert(System::Asterisk, PJSIP).trunks.try_into().unwrap();
    assert_eq!(trunk["proxy"], "sip:sip.carrier.example;transport=tcp");
    assert_eq!(trunk["auth"], json!({"username": "account", "password": "trunk-secret", "register": true}));
    assert_eq!((&trunk["from"], &trunk["from_user"]), (&json!(["192.0.2.0/24"]), &json!("username")));
}

#[test]
fn queues_and_conferences_get_their_numbers_from_the_dialplan() {
    let conversion = convert(System::Asterisk, &PJSIP.replace("[internal]", "[default]"));
    let agents = json!([{"extension": "101", "tier": 0}, {"extension": "102", "tier": 1}]);
    assert_eq!(conversion.resource("queues", "queue-support")["agents"], agents);
    assert_eq!(conversion.resource("numbers", "500")["to"], json!({"queue": "queue-support"}));
    assert_eq!(conversion.resource("rooms", "conference-board")["pin"], "4711");
    assert_report(&conversion, &[("600@default", Exact, ""), ("[support]", Approximated, "DAHDI/1")]);
}

#[test]
fn mailboxes_keep_their_members_greetings_and_messages() {
    let conversion = convert(System::Asterisk, PJSIP);
    assert_eq!(conversion.resource("mailboxes", "290")["members"], json!(["101"]));
    assert_eq!(conversion.resource("extensions", "101")["voicemail"]["emails"], json!(["boss@example.com"]));
    let [greeting, message] = conversion.manifest.tenants[0].files.as_slice() else { panic!("two files") };
    assert_eq!([&greeting.kind, &greeting.name, &greeting.mailbox], ["greeting", "standard", "101"]);
    assert_eq!(
        [&message.name, &message.from, &message.time],
        ["Doe; Jane", "+442079460999", "2023-11-14T22:13:20Z"]
    );
    assert!(message.heard);
    assert_report(
        &conversion,
        &[("101@default", Approximated, "stay"), ("101@other", NotTaken, "earlier mailbox")],
    );
}

#[test]
fn sip_conf_gives_phones_trunks_rooms_and_music() {
    let conversion = convert(System::Asterisk, SIP);
    let ann = conversion.resource("extensions", "101");
    assert_eq!(ann["logins"], json!([login("101", "asterisk", "long-enough-secret")]));
    assert_eq!(ann["caller_id"], "+442079460101");
    assert_eq!(conversion.trunks.len(), 1);
    assert_eq!(
        conversion.trunks[0]["auth"],
        json!({"username": "account", "password": "trunk-secret", "register": true})
    );
    assert_eq!(conversion.resource("rooms", "conference-600")["moderator_pin"], "908172");
    assert_eq!(conversion.tenant(0)["hold_music"], "music-default");
    assert_report(&conversion, &[("[radio]", NotTaken, "stream"), ("sounds/en/custom/welcome", Exact, "")]);
}

#[test]
fn exec_and_includes_outside_the_source_are_only_reported() {
    let conversion = convert(System::Asterisk, PJSIP);
    assert_report(
        &conversion,
        &[("#exec", NotTaken, "runs no program"), ("#include ../", NotTaken, "no such file")],
    );
    let report = serde_json::to_string(&conversion.manifest.objects).unwrap();
    assert!(!report.contains("hidden") && !report.contains("secret"), "{report}");

    let tree = Tree::of(&[
        ("sip.conf", "#include ../a.conf\n#include /a.conf\n#include b/../b.conf"),
        ("a.conf", "[a]"),
        ("b.conf", "[b]"),
    ]);
    let sections = conf::load(&tree, &Report::default(), "", "sip.conf").unwrap();
    assert_eq!(sections.iter().map(|one| &one.name).collect::<Vec<_>>(), ["b"]);
}

#[test]
fn a_damaged_file_is_refused_with_its_line() {
    for (text, expected) in [
        ("[a]\n\n[b\n", "sip.conf:3: has no `]`"),
        ("; comment\nsecret=x\n", "sip.conf:2: is outside any section"),
        ("[a](missing)\n", "sip.conf:1: inherits from a template that does not exist"),
        ("[a]\n;-- open\n\n", "sip.conf:2: starts a comment"),
        ("[a]\n#include sip.conf\n", "sip.conf:2: includes a file that includes this one"),
    ] {
        let error = error(System::Asterisk, &[("sip.conf", text)]);
        assert!(error.starts_with(expected), "{error}");
    }
    assert!(error(System::Asterisk, &[("notes.txt", "")]).contains("none of these files"));
}

#[test]
fn templates_cannot_multiply_a_small_file_without_limit() {
    let doubling: String = (0..40).map(|at| format!("[{}](!,{at},{at})\n", at + 1)).collect();
    let error = error(System::Asterisk, &[("sip.conf", &format!("[0](!)\na=b\n{doubling}"))]);
    assert!(error.ends_with("inherits too many settings"), "{error}");
}

#[test]
fn a_lone_file_without_its_name_is_recognised() {
    let text = "[101]\ntype = friend ; a phone\nhost=dynamic\nsecret=plum-kettle-47\n";
    let conversion = testing::convert(System::Asterisk, &[("upload", text)]);
    assert_eq!(conversion.resource("extensions", "101")["number"], "101");
    assert!(error(System::Asterisk, &[("upload", "[general]\n")]).contains("none of these files"));
}
