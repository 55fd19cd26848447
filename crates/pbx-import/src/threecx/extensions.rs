//! Reads an extension with its forwards, mailbox and desk phones.

use jiff::civil::DateTime;
use jiff::tz::Offset;

use super::xml::{self, Element};
use super::{Backup, REALM};
use crate::model::{Audio, Device, Extension, Key, Login, Mailbox, Message, Pbx, Target, is_on};
use crate::report::{Item, Report};
use crate::table::LOST;
use crate::tree::audio_stem;

const VENDORS: [&str; 6] = ["yealink", "grandstream", "snom", "poly", "cisco", "fanvil"];
const KEYS_MAX: usize = 250;

pub(super) fn read(backup: &Backup<'_>, dn: &Element, item: Item, pbx: &mut Pbx) {
    let (report, number) = (backup.report, dn.text("Number"));
    report.describe(item, "extension", "");
    let is_disabled = dn.text("Enabled").eq_ignore_ascii_case("false");
    let mut extension = Extension {
        item,
        number: number.to_owned(),
        name: full_name(dn.text("FirstName"), dn.text("LastName")),
        logins: logins(item, dn.text("AuthID"), dn.text("AuthPassword"), is_disabled, report),
        caller_id: dn.text("OutboundCallerID").to_owned(),
        mobile: dn.property("MOBILENUMBER").to_owned(),
        record: dn.is_on("RecordCalls"),
        srtp: dn.is_on("EnableSRTP"),
        unlisted: is_on(dn.property("DONT_SHOW_EXT_IN_PHBK")),
        no_pstn: dn.is_on("Internal"),
        ..Extension::default()
    };
    if is_on(dn.property("ALLOW_LAN_ONLY")) {
        report.approximate(item, format!("{LOST}: it can register from any address."));
    }
    add_forwards(backup, dn, &mut extension);
    pbx.extensions.push(extension);
    if dn.is_on("VMEnabled") {
        pbx.mailboxes.push(mailbox(backup, dn));
    }
    for phone in dn.all("PhoneDevices/PhoneDevice") {
        let (mac, model) = (phone.text("MAC"), phone.text("ProvisioningFilename2"));
        let device =
            device(backup.add("device", mac, phone), mac, phone.text("TemplateFilename"), model, number);
        pbx.devices.push(Device { keys: keys(dn.property("SHARED_BLFS"), device.item, report), ..device });
    }
}

pub(super) fn full_name(first: &str, last: &str) -> String {
    format!("{} {}", first.trim(), last.trim()).trim().to_owned()
}

pub(super) fn logins(
    item: Item,
    username: &str,
    password: &str,
    is_disabled: bool,
    report: &Report,
) -> Vec<Login> {
    if is_disabled {
        report.approximate(item, "It is disabled, so its login is left out.");
    }
    let (username, password) = (username.trim().to_owned(), password.to_owned());
    let login = Login { username, password, realm: REALM.to_owned(), md5: String::new() };
    Some(login).filter(|login| !is_disabled && !login.username.is_empty()).into_iter().collect()
}

/// The template is a file such as `yealinkT4x.ph.xml`, and the model a text such as `Yealink T46S`.
pub(super) fn device(item: Item, mac: &str, template: &str, model: &str, number: &str) -> Device {
    let (template, model) = (template.to_ascii_lowercase(), model.to_ascii_lowercase());
    let vendor = VENDORS.into_iter().find(|vendor| template.contains(vendor) || model.contains(vendor));
    let words = model
        .split([' ', '.'])
        .filter(|word| !word.is_empty() && !VENDORS.iter().any(|one| word.starts_with(one)));
    Device {
        item,
        mac: mac.to_owned(),
        vendor: vendor.unwrap_or_else(|| template.split('.').next().unwrap_or_default()).to_owned(),
        model: words.collect::<Vec<&str>>().concat(),
        lines: vec![number.to_owned()],
        ..Device::default()
    }
}

/// The keys are XML in a property: `<BLF BLFNo="1" BLFType="BLF">102</BLF>`.
fn keys(text: &str, item: Item, report: &Report) -> Vec<Key> {
    let mut keys = Vec::new();
    let list = xml::read("", text).unwrap_or_else(|_| {
        if !text.is_empty() {
            report.approximate(item, "Its keys cannot be read.");
        }
        Element::default()
    });
    for key in list.all("BLF").into_iter().chain(list.all("*/BLF")) {
        let (kind, value) =
            (key.attribute("BLFType"), key.own_text_or("").lines().next().unwrap_or_default());
        let position =
            key.attribute("BLFNo").parse().ok().filter(|position| (1..=KEYS_MAX).contains(position));
        match position {
            Some(position) if ["BLF", "SpeedDial", "CustomSpeedDial"].contains(&kind) => {
                keys.resize(keys.len().max(position), Key::default());
                let key = Key { value: value.to_owned(), label: String::new(), blf: kind == "BLF" };
                keys.splice(position - 1..position, [key]);
            }
            _ if ["Line", "None"].contains(&kind) => {}
            _ => report.approximate(item, format!("Its keys of the type {kind} are not taken.")),
        }
    }
    keys
}

/// Each status of a user has a profile of forwards. `Available` rings the phones, and `Away` forwards all calls.
fn add_forwards(backup: &Backup<'_>, dn: &Element, extension: &mut Extension) {
    let (item, profiles) = (extension.item, dn.all("FwdProfiles/FwdProfile"));
    let named = |name: &str| profiles.iter().copied().find(|profile| profile.text("Name") == name);
    let (available, current) = (named("Available"), named(dn.text("CurrentProfile")));
    // Version 14 lists rules, and later versions have an element for each case.
    let forward = |profile: Option<&Element>, condition: &str, path: &str| {
        let Some(profile) = profile else { return Target::None };
        let has_condition =
            |rule: &&Element| rule.at("*/Condition").is_some_and(|one| one.attribute("Type") == condition);
        let mut rules: Vec<&Element> =
            profile.all("ForwardingRules/ExtensionRule").into_iter().filter(has_condition).collect();
        rules.sort_by_key(|rule| {
            rule.at("*/CallType").is_some_and(|one| one.attribute("Type") == "InternalCallsOnly")
        });
        let cases = profile.all(path).into_iter().filter(|case| case.at("To").is_some());
        let all = cases.chain(rules.into_iter().filter_map(|rule| rule.at("Destination")));
        let all: Vec<Target> = all.map(|one| backup.destination(Some(one))).collect();
        if all.iter().any(|other| Some(other) != all.first()) {
            backup.report.approximate(
                item,
                "Its forwards are the same for internal and external calls, at all hours.",
            );
        }
        all.into_iter().next().unwrap_or_default()
    };
    extension.forward_always = forward(current, "ForwardAll", "AwayRoute/External/*");
    extension.forward_no_answer = forward(available, "NoAnswer", "AvailableRoute/NoAnswer/*");
    extension.forward_busy = forward(available, "PhoneBusy", "AvailableRoute/Busy/*");
    extension.forward_unreachable =
        forward(available, "PhoneNotRegistered", "AvailableRoute/NotRegistered/*");
    extension.ring =
        available.and_then(|profile| profile.number("NoAnswerTimeout")).filter(|seconds| *seconds > 0);
    for profile in
        profiles.iter().filter(|one| ![dn.text("CurrentProfile"), "Available"].contains(&one.text("Name")))
    {
        let mut kinds = profile.all("*/*/*/To").into_iter().map(|to| to.own_text_or(""));
        if kinds.any(|kind| !["VoiceMail", "None"].contains(&kind)) {
            backup.report.approximate(
                item,
                format!("The forwards of its status {} are not taken.", profile.text("Name")),
            );
        }
    }
    if available.is_some_and(|profile| profile.is_on("RingMyMobile")) {
        backup.report.approximate(item, "Its mobile does not ring with it. A ring group does that.");
    }
}

fn mailbox(backup: &Backup<'_>, dn: &Element) -> Mailbox {
    let (report, number) = (backup.report, dn.text("Number"));
    let item = backup.add("mailbox", number, dn);
    if dn.text("VMEmailOptions").ends_with("Delete") {
        report.approximate(item, "Messages stay in the mailbox after they are sent by e-mail.");
    }
    let sends = !["", "None"].contains(&dn.text("VMEmailOptions"));
    let root = backup.file.rsplit_once('/').map(|(folder, _)| format!("{folder}/")).unwrap_or_default();
    let files = |folder: &str| backup.tree.under(&format!("{root}{folder}/{number}/"));
    let mut greetings: Vec<String> =
        files("vmailprompts").into_iter().filter(|path| audio_stem(path).is_some()).collect();
    if greetings.len() > 1 {
        report.approximate(item, "It has several greetings, so none is taken. Upload the one in use.");
        greetings.clear();
    }
    let greeting = |audio: String| Audio {
        item: report.add("greeting", audio.as_str()),
        name: "standard".to_owned(),
        audio,
    };
    Mailbox {
        item,
        number: number.to_owned(),
        pin: dn.text("VMPIN").to_owned(),
        emails: Some(dn.text("EmailAddress").to_owned())
            .filter(|email| sends && !email.is_empty())
            .into_iter()
            .collect(),
        greetings: greetings.into_iter().map(greeting).collect(),
        messages: files("voicemails").into_iter().filter_map(|path| message(path, report)).collect(),
        ..Mailbox::default()
    }
}

/// A message is named `vmail_CALLER_EXTENSION_YYYYMMDDhhmmss.wav`.
fn message(audio: String, report: &Report) -> Option<Message> {
    let mut parts = audio_stem(&audio)?.rsplit_once("/vmail_")?.1.rsplitn(3, '_');
    let time = DateTime::strptime("%Y%m%d%H%M%S", parts.next()?.get(..14)?).ok()?;
    let (time, caller_number) = (Offset::UTC.to_timestamp(time).ok()?.as_second(), parts.nth(1)?.to_owned());
    let item = report.add("message", audio.as_str());
    report.approximate(item, "It counts as new, and the time in its name is read as UTC.");
    Some(Message { item, audio, time, caller_number, ..Message::default() })
}
