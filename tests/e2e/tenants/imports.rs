//! From a dump of FusionPBX to a ringing phone.

use std::path::Path;

use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::{scratch, tone};

const DUMP: &str = include_str!("../../fuzz/seeds/fusionpbx/copy");
const TENANT: &str = "/v1/tenants/clinic-example";

fn run(demo: &Demo, arguments: &[&str]) -> String {
    let (code, output, errors) = demo.cli(1, arguments);
    assert_eq!(code, 0, "{output}{errors}");
    output
}

/// Converts the dump with the audio and the balances in the folder, and loads it.
fn import(demo: &Demo, folder: &Path, dump: &str) -> String {
    let [source, audio, balances, out] =
        ["pbx.sql", "voicemail", "balances.csv", "out"].map(|name| folder.join(name).display().to_string());
    std::fs::write(&source, dump).expect("a dump");
    let options = ["--audio", &audio, "--rate-deck", "retail", "--balances", &balances, "--out", &out];
    run(demo, &[&["import", "fusionpbx", source.as_str()], options.as_slice()].concat());
    run(demo, &["import", "load", &out])
}

fn phone(demo: &Demo, user: &str, password: &str) -> Phone {
    let (tenant, domain) = ("clinic-example".into(), "clinic.example".into());
    Phone::registered(demo, &Account { tenant, domain, number: user.into(), password: password.into() }, 1)
}

fn changes(output: &str) -> Vec<&str> {
    output.lines().filter(|line| line.starts_with(['+', '~', '-'])).collect()
}

#[test]
fn an_imported_did_rings_the_old_logins_and_a_second_load_brings_only_changes() {
    let (demo, folder) = (Demo::start(), scratch("import-fusionpbx"));
    let mut carrier = add_carrier(&demo, json!({"rate_decks": [deck("retail", "+44", "0.01", "60/60")]}));
    let mailbox = folder.join("voicemail/default/clinic.example/101");
    std::fs::create_dir_all(&mailbox).expect("a folder");
    tone::write(&mailbox.join("msg_m2.wav"), 500.0, 2);
    std::fs::write(folder.join("balances.csv"), "domain,balance\nclinic.example,12.50\n").expect("a file");
    let first = import(&demo, &folder, DUMP);
    assert!(
        first.contains("+ tenant clinic-example\n") && first.contains("+ tenant shop-example\n"),
        "{first}"
    );
    let messages = demo.items(1, &format!("{TENANT}/messages"));
    assert_eq!(messages.iter().map(|one| &one["heard"]).collect::<Vec<&Value>>(), [true, false]);
    let ben = json!({"number": "102", "allow": ["domestic"], "name": "Benny"});
    let edit = json!({"name": "clinic-example", "extensions": [ben]});
    demo.apply(&json!({"tenants": [edit]}));
    let again = import(&demo, &folder, DUMP);
    assert!(changes(&again).is_empty(), "{again}");
    let edited = DUMP
        .replace("\tAnn\t020", "\tAnne\t020")
        .replace("\t1234\tBen", "\t1234\tBenjamin")
        .replace("d1\tBoard\t900\t4711\n", "");
    let third = import(&demo, &folder, &edited);
    assert_eq!(changes(&third), ["~ extension clinic-example/101 name"], "{third}");
    assert!(third.contains("conference room room-900 has left the source"), "{third}");

    assert!(third.contains("extensions/102 (name) has changed at the source and in Tandem"), "{third}");

    run(&demo, &["tenant", "activate", "clinic-example"]);
    let state = demo.get(1, &format!("{TENANT}/migration")).expect("the node answers").1;
    assert!(state.contains(r#""opening_balance":"12.50""#), "{state}");
    let (mut ann, mut ben) = (phone(&demo, "101", "plum-kettle-47"), phone(&demo, "ben", "1234"));
    let mut call = carrier.call_unauthenticated(&format!("sip:+442079460101@{}", demo.sip(1)));
    ben.ring_incoming();
    let answered = answer_next_call(&mut ann);
    carrier.expect(&mut call, 200);
    carrier.hang_up(&mut call);
    ann.await_bye(&answered);

    // The follow-me of 103 rings that extension itself first.
    let mut cy = phone(&demo, "103", "fig-lantern-83");
    let mut call = ann.call("103");
    answer_next_call(&mut cy);
    ann.expect(&mut call, 200);
}

#[test]
fn a_second_load_follows_a_mailbox_that_asterisk_has_renumbered() {
    let (demo, folder) = (Demo::start(), scratch("import-renumbered"));
    let (etc, inbox) = (folder.join("old/etc/asterisk"), folder.join("old/voicemail/default/101/INBOX"));
    std::fs::create_dir_all(&etc).expect("a folder");
    let phone = "[101]\ntype=friend\nhost=dynamic\nsecret=plum-kettle-47\nmailbox=101@default\n";
    std::fs::write(etc.join("sip.conf"), phone).expect("a file");
    std::fs::write(etc.join("voicemail.conf"), "[default]\n101 => 2580,Ann\n").expect("a file");
    let load = |hours: &[u32]| {
        let _ = std::fs::remove_dir_all(&inbox);
        std::fs::create_dir_all(&inbox).expect("a folder");
        for (nth, hour) in hours.iter().enumerate() {
            let about = format!("[message]\norigtime={}\n", 1_700_000_000 + hour * 3600);
            std::fs::write(inbox.join(format!("msg000{nth}.txt")), about).expect("a file");
            tone::write(&inbox.join(format!("msg000{nth}.wav")), 500.0, 2);
        }
        let [source, out] = ["old", "out"].map(|name| folder.join(name).display().to_string());
        run(
            &demo,
            &["import", "asterisk", &source, "--tenant", "old", "--domain", "old.example", "--out", &out],
        );
        run(&demo, &["import", "load", &out])
    };
    let heard = || -> Vec<Value> {
        demo.items(1, "/v1/tenants/old/messages").iter().map(|one| one["heard"].clone()).collect()
    };
    load(&[0, 1, 2]);

    let second = load(&[1, 2]);
    assert!(changes(&second).is_empty(), "{second}");
    assert!(second.contains("2023-11-14T22:13:20") && second.contains("deleted at the source"), "{second}");
    assert_eq!(heard(), [true, false, false]);
    let third = load(&[1, 2, 3]);
    assert!(changes(&third).len() == 1 && !third.contains("deleted at the source"), "{third}");
    assert!(load(&[]).contains("lacks voicemail that an earlier one had"));
    assert_eq!(heard(), [true, false, false, false]);
}

#[test]
fn an_upload_is_converted_and_loaded_and_never_replaces_another_tenant() {
    let demo = Demo::start();
    let upload = |query: &str, dump: &str| {
        let path = format!("/v1/imports?system=fusionpbx{query}");
        let (status, body) = demo.request(2, "POST", &path, dump).expect("the node answers");
        (status, serde_json::from_str::<Value>(&body).expect("JSON"))
    };
    let (status, problem) = upload("", &DUMP.replace("d2\tshop.example\t", "d2\t"));
    assert!(status == 422 && problem["detail"].to_string().contains("upload:11: "), "{problem}");
    let (status, tried) = upload("&dry_run=true", DUMP);
    assert_eq!((status, &tried["weak_passwords"][0]["login"]), (200, &json!("ben")), "{tried}");
    assert_eq!(demo.get(2, TENANT).expect("the node answers").0, 404);
    let (_, refused) = upload("&domain=clinic.example&tenant=acme", DUMP);
    assert!(
        refused["changes"] == json!([]) && refused["failures"][0].to_string().contains("another tenant"),
        "{refused}"
    );
    let (_, loaded) = upload("", DUMP);
    assert_eq!(
        (&loaded["failures"], &loaded["changes"][0]),
        (&json!([]), &json!("+ tenant clinic-example")),
        "{loaded}"
    );
    assert_eq!(demo.get(3, &format!("{TENANT}/migration/report")).expect("the node answers").0, 200);
    let _ben = phone(&demo, "ben", "1234");
    assert_eq!(demo.items(1, &format!("{TENANT}/registrations")).len(), 1);
}
