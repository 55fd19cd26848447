//! Reads IVRs (digital receptionists), ring groups and queues.

use std::collections::BTreeMap;

use super::Backup;
use super::xml::Element;
use crate::asterisk::conf::is_digits;
use crate::model::{Action, Conference, Group, Member, Menu, Pbx, Queue, Route, Strategy, Target, is_on};
use crate::report::Item;

/// The elements in which version 20 gives a DN other destinations at some hours.
const HOURS_ROUTES: [&str; 4] =
    ["OfficeHoursRoute", "OutOfOfficeHoursRoute", "BreakTimeRoute", "HolidaysRoute"];

fn id_of(dn: &Element) -> Option<String> {
    let kind = match dn.name.as_str() {
        "IVR" => "ivr",
        "RingGroup" => "group",
        "Queue" => "queue",
        _ => return None,
    };
    Some(format!("{kind}-{}", dn.text("Number")))
}

/// Where each DN leads, by its number.
pub(super) fn targets(tenant: &Element) -> BTreeMap<&str, Target> {
    let target = |dn: &Element| match dn.name.as_str() {
        "Extension" => Some(Target::Number(dn.text("Number").to_owned())),
        "SpecialMenu" => Some(Target::MailboxLogin(String::new())),
        _ => id_of(dn).map(Target::Route),
    };
    tenant.all("DN/*").into_iter().filter_map(|dn| Some((dn.text("Number"), target(dn)?))).collect()
}

pub(super) fn read(backup: &Backup<'_>, dn: &Element, item: Item, pbx: &mut Pbx) {
    let report = backup.report;
    let (kind, action) = match dn.name.as_str() {
        "IVR" if is_on(dn.property("PINPROTECTIONIVR")) => {
            return report
                .reject(item, "It is 3CX's own prompt for a PIN. Set `asks_pin` on the extensions.");
        }
        "IVR" => ("IVR", Action::Menu(menu(backup, dn, item, pbx))),
        "RingGroup" => ("ring group", group(backup, dn)),
        "Queue" => ("queue", Action::Queue(queue(backup, dn, item, pbx))),
        "ParkExtension" => {
            return report.reject(item, "Tandem's parking slots are feature codes, which need no setup.");
        }
        "SpecialMenu" => return report.reject(item, "Users dial `*97` for their voicemail."),
        "ConferencePlaceExtension" => {
            return report.reject(item, "Tandem has fixed conference rooms. Create one.");
        }
        "FaxExtension" => {
            return report.reject(item, "Tandem receives faxes with the step `fax` of a call flow.");
        }
        _ => return,
    };
    report.describe(item, kind, "");
    let has_routes =
        HOURS_ROUTES.iter().map(|name| dn.text(name)).any(|to| !to.is_empty() && !to.contains("Proceed"));
    if has_routes {
        report.approximate(item, "Its own destinations for office hours, breaks and holidays are not taken.");
    }
    let numbers =
        Some(dn.text("Number")).filter(|number| is_digits(number)).map(str::to_owned).into_iter().collect();
    pbx.routes.push(Route {
        item,
        id: id_of(dn).unwrap_or_default(),
        name: dn.text("Name").to_owned(),
        numbers,
        action,
    });
}

fn menu(backup: &Backup<'_>, dn: &Element, item: Item, pbx: &mut Pbx) -> Menu {
    let again = Target::Route(id_of(dn).unwrap_or_default());
    let target = |kind: &str, to: &str| {
        if kind.starts_with("Repeat") { again.clone() } else { backup.target(kind, to, "") }
    };
    let choice = |one: &Element| {
        (one.text("Number").to_owned(), target(one.text("ForwardType"), one.text("ForwardDN")))
    };
    let on_invalid = match [dn.text("InvalidKeyForwardDN"), dn.property("REDIRECT_UNKNOWN_TO")] {
        ["", ""] => again.clone(),
        ["", to] | [to, _] => backup.target("DN", to, ""),
    };
    if dn.is_on("UseMSExchange") {
        backup.report.approximate(item, "It does not hand calls to Microsoft Exchange.");
    }
    let choices: Vec<(String, Target)> = dn.all("Forwards/IVRForward").into_iter().map(choice).collect();
    Menu {
        prompt: backup.add_audio("prompt", dn.text("PromptFilename"), &mut pbx.prompts),
        timeout: dn.number("Timeout"),
        tries: Some(1),
        // A caller can dial any extension in any IVR.
        direct_dial: true,
        on_timeout: target(dn.text("TimeoutForwardType"), dn.text("TimeoutForwardDN")),
        on_invalid,
        choices,
    }
}

fn group(backup: &Backup<'_>, dn: &Element) -> Action {
    let numbers = dn.all("Members/Member").into_iter().map(|member| member.attribute("DN").to_owned());
    let strategy = match dn.text("RingStrategy") {
        "Paging" => {
            return Action::Conference(Conference { pages: numbers.collect(), ..Conference::default() });
        }
        "Hunt" => Strategy::InTurn,
        _ => Strategy::AtOnce,
    };
    Action::Group(Group {
        strategy,
        members: numbers.map(|number| Member { number, ..Member::default() }).collect(),
        ring: dn.number("RingTime"),
        overflow: backup.destination(dn.at("Destination")),
        ignore_forwarding: true,
        ..Group::default()
    })
}

fn queue(backup: &Backup<'_>, dn: &Element, item: Item, pbx: &mut Pbx) -> Queue {
    let name = dn.text("PollingStrategy");
    let (strategy, is_exact) = match name.trim_start_matches("SkillBasedRouting_") {
        "RingAll" => (Strategy::AtOnce, true),
        "Hunt" => (Strategy::InTurn, true),
        "NextAgent" | "RoundRobin" => (Strategy::Rotating, true),
        "LongestWaiting" => (Strategy::LongestIdle, true),
        _ => (Strategy::LongestIdle, false),
    };
    if !is_exact {
        backup
            .report
            .approximate(item, format!("It rings the longest idle agent, in place of the strategy {name}."));
    }
    let members = dn.all("Members/Member");
    if members.iter().any(|member| member.attribute("QueueStatus") == "LoggedOut") {
        backup.report.approximate(item, "All its agents start logged in.");
    }
    let tier =
        |member: &Element| member.attribute("SkillGroup").parse().ok().filter(|_| name.starts_with("Skill"));
    let intro = if dn.is_on("EnableIntro") { dn.text("IntroFile") } else { "" };
    Queue {
        strategy,
        agents: members
            .into_iter()
            .map(|one| (one.attribute("DN").to_owned(), tier(one).unwrap_or(0)))
            .collect(),
        ring: dn.number("RingTimeout"),
        longest_wait: dn.number("MasterTimeout").filter(|seconds| *seconds > 0),
        announce: dn.number("AnnouncementInterval").filter(|_| dn.is_on("AnnounceQueuePosition")),
        greeting: backup.add_audio("prompt", intro, &mut pbx.prompts),
        music: backup.add_audio("music", dn.text("OnHoldFile"), &mut pbx.music),
        overflow: backup.destination(dn.at("Destination")),
        ..Queue::default()
    }
}
