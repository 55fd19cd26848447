use serde_json::json;

use super::lines::patterns;
use crate::System::ThreeCx;
use crate::asterisk::tests::{assert_report, convert, error, login};
use crate::folder::Outcome::{Approximated, NotTaken};

const BACKUP: &str = include_str!("../../../../tests/fuzz/seeds/threecx/backup");
const EXTENSIONS: &str = include_str!("../../../../tests/fuzz/seeds/threecx/extensions");

#[test]
fn an_extension_keeps_its_login_forwards_phone_and_messages() {
    let conversion = convert(ThreeCx, BACKUP);
    let [ann, disabled] = ["101", "102"].map(|number| conversion.resource("extensions", number));
    assert_eq!(ann["logins"], json!([login("x7Kq2", "3CXPhoneSystem", "long-enough-secret")]));
    assert_eq!(
        [&ann["name"], &ann["forward"]["busy"], &ann["forward"]["after"]],
        ["Ann Lee & Söhne", "+447700900101", "30s"]
    );
    assert_eq!(
        [&disabled["logins"], &disabled["allow"], &disabled["forward"]],
        [&json!([]), &json!([]), &json!({"always": "101"})]
    );
    let device = &conversion.tenant(0)["devices"][0];
    assert_eq!(
        [&device["vendor"], &device["model"], &device["function_keys"][0]["value"]],
        ["yealink", "t54w", "102"]
    );
    let message = conversion.manifest.tenants[0].files.last().unwrap();
    assert_eq!([&message.from, &message.time], ["+442079460999", "2024-01-02T03:04:05Z"]);
    assert_report(&conversion, &[("102 (", Approximated, "disabled"), ("SP0", NotTaken, "parking")]);
}

#[test]
fn inbound_rules_of_both_layouts_route_the_dids() {
    let conversion = convert(ThreeCx, BACKUP);
    assert_eq!(conversion.resource("numbers", "+442079460101")["to"], json!({"extension": "101"}));
    assert_eq!(conversion.resource("numbers", "+442079460100")["to"], json!({"flow": "hours-10000"}));
    let hours = &conversion.resource("flows", "hours-10000")["steps"]["hours-2-1"];
    assert_eq!(hours["schedule"]["open"], json!(["Mon 09:00-17:00"]));
    assert_eq!(hours["then"], json!({"open": "flow-ivr-800", "closed": "mailbox-101"}));
    let menu = &conversion.resource("flows", "ivr-800")["steps"]["start"];
    assert_eq!([&menu["menu"]["prompt"], &menu["then"]["1"]], ["prompt-welcome", "group-group-801"]);
    assert_eq!(conversion.resource("ring_groups", "group-801")["overflow"], json!({"queue": "queue-802"}));
    let rule = json!({"match": "90XXXXXXXXXX", "strip": 1, "prepend": "", "trunks": ["acme-carrier"]});
    assert_eq!(conversion.tenant(0)["outbound_rules"], json!([rule]));
    assert_eq!(conversion.tenant(0)["blocklist"], json!(["+442079460999"]));
}

#[test]
fn the_csv_export_gives_extensions_phones_and_dids() {
    let conversion = convert(ThreeCx, EXTENSIONS);
    let [ann, bob] = ["101", "102"].map(|number| conversion.resource("extensions", number));
    assert_eq!(ann["logins"], json!([login("x7Kq2", "3CXPhoneSystem", "long-enough-secret")]));
    assert_eq!([&ann["name"], &ann["pin"], &ann["email"]], ["Ann Lee", "2580", "ann@example.com"]);
    assert!(ann["allow"].is_null() && bob["allow"] == json!([]));
    assert_eq!(conversion.tenant(0)["devices"][0]["extension"], "101");
    assert_eq!(conversion.resource("numbers", "+442079460101")["to"], json!({"extension": "101"}));
    assert_eq!(conversion.manifest.weak_passwords[0].login, "y8Lr3");
}

#[test]
fn prefixes_and_lengths_become_patterns() {
    assert_eq!(
        patterns("0,12-15", "3,4-5").unwrap(),
        ["0XX", "0XXX", "0XXXX", "1[2-5]X", "1[2-5]XX", "1[2-5]XXX"]
    );
    assert_eq!(patterns("00", "").unwrap(), ["00!"]);
    assert_eq!([patterns("5-20", ""), patterns("0", "x"), patterns("0123", "3")], [None, None, None]);
}

#[test]
fn a_damaged_or_unknown_file_is_refused_with_its_line() {
    for (file, text, expected) in [
        ("1Db.xml", "<PhoneSystem>\n<a>\n</b>", "1Db.xml:3: is not well-formed XML"),
        ("1Db.xml", "<PhoneSystem>\n<a>\n", "1Db.xml:3: is cut off"),
        ("1Db.xml", "\n<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>", "1Db.xml:2: has a document type"),
        ("1Db.xml", &"<a>".repeat(50), "1Db.xml:1: nests its elements too deeply"),
        ("1Db.xml", "\n<Other/>", "1Db.xml:2: has no `PhoneSystem"),
        ("a.csv", "a,b\n1,2\n", "a.csv:1: is no export of extensions"),
    ] {
        let error = error(ThreeCx, &[(file, text)]);
        assert!(error.starts_with(expected), "{error}");
    }
}
