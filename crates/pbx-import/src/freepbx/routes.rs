//! Reads inbound routes, and the destinations to which they lead.

use super::database::Database;
use super::extensions::has_idle_follow_me;
use crate::asterisk::conf::{Section, fields, is_digits};
use crate::asterisk::queues;
use crate::model::{
    Action, Conference, Did, Group, Member, Menu, Pbx, Queue, Route, Strategy, Target, is_on,
};
use crate::report::Item;
use crate::table::Row;

type Read = fn(&Database<'_>, &Row) -> Action;

/// Each table of destinations: its kind, which starts the IDs of its routes, and the column of its key.
const TABLES: [(&str, &str, &str, Read); 14] = [
    ("ivr_details", "ivr", "id", menu),
    ("ivr", "ivr", "ivr_id", old_menu),
    ("ringgroups", "group", "grpnum", group),
    ("queues_config", "queue", "extension", queue),
    ("meetme", "conference", "exten", conference),
    ("paging_config", "paging", "page_group", paging),
    ("announcement", "announcement", "announcement_id", announcement),
    ("miscdests", "destination", "id", misc_destination),
    ("miscapps", "application", "miscapps_id", misc_application),
    ("directory_details", "directory", "id", directory),
    ("setcid", "caller-id", "cid_id", passage),
    ("languages", "language", "language_id", passage),
    ("queueprio", "priority", "queueprio_id", passage),
    ("callrecording", "recording", "callrecording_id", passage),
];
/// The contexts whose extension is the key of a route, with the route's kind.
const CONTEXTS: [(&str, &str); 13] = [
    ("ext-group", "group"),
    ("ext-queues", "queue"),
    ("ext-meetme", "conference"),
    ("app-pagegroups", "paging"),
    ("ext-miscdests", "destination"),
    ("directory", "directory"),
    ("app-setcid", "caller-id"),
    ("app-languages", "language"),
    ("app-queueprio", "priority"),
    ("ext-callrecording", "recording"),
    ("timeconditions", "hours"),
    ("app-daynight", "night-mode"),
    ("ext-paging", "paging"),
];

/// The words by which an inbound route matches callers without a number.
const WITHHELD: [&str; 6] = ["private", "blocked", "unknown", "restricted", "anonymous", "unavailable"];

pub(super) fn read(database: &Database<'_>, pbx: &mut Pbx) {
    for (table, kind, key, read) in TABLES {
        for row in database.rows(table) {
            let (key, name) = (row.get(key), row.first(&["name", "displayname", "descr", "description"]));
            database.report.describe(row.item, kind, format!("{key} {name}").trim());
            if name == "__install_done" {
                database.report.reject(row.item, "It only marks the module as installed.");
                continue;
            }
            let number = match kind {
                "group" | "queue" | "conference" | "paging" => key.to_owned(),
                "application" => application_code(database, row),
                _ => String::new(),
            };
            let numbers = Some(number).filter(|number| !number.is_empty()).into_iter().collect();
            let (id, name) = (format!("{kind}-{key}"), name.to_owned());
            pbx.routes.push(Route { item: row.item, id, name, numbers, action: read(database, row) });
        }
    }
    pbx.dids.extend(database.rows("incoming").iter().filter_map(|row| did(database, row)));
}

/// Reads a destination, which is `CONTEXT,EXTENSION,PRIORITY`.
pub(super) fn target(database: &Database<'_>, destination: &str) -> Target {
    let [context, extension] = fields(destination, ',');
    if let Some((_, kind)) = CONTEXTS.iter().find(|(name, _)| *name == context) {
        return Target::Route(format!("{kind}-{}", extension.trim_start_matches("PAGE")));
    }
    let mailbox = ["vmb", "vmu", "vms", "vmi"].iter().find_map(|prefix| extension.strip_prefix(prefix));
    match (context, mailbox) {
        ("" | "app-blackhole", _) => Target::None,
        ("ext-local", Some(mailbox)) => Target::Mailbox(mailbox.to_owned()),
        // `FM101` rings the follow-me of 101 even while that is off.
        ("ext-findmefollow", _)
            if extension.strip_prefix("FM").is_some_and(|number| has_idle_follow_me(database, number)) =>
        {
            Target::Route(extension.replace("FM", "follow-me-"))
        }
        ("from-did-direct" | "ext-local" | "from-internal" | "ext-findmefollow", _) => {
            Target::Number(extension.trim_start_matches("FM").to_owned())
        }
        ("vmblast-grp", _) => Target::Mailbox(extension.to_owned()),
        ("ext-fax", _) if is_digits(extension) => Target::Fax(extension.to_owned()),
        ("app-directory" | "app-pbdirectory", _) => Target::Directory,
        ("ext-featurecodes", _) if extension == "*98" => Target::MailboxLogin(String::new()),
        _ if context.starts_with("ivr-") => Target::Route(context.to_owned()),
        _ if context.starts_with("app-announcement-") => {
            Target::Route(context.trim_start_matches("app-").to_owned())
        }
        _ => Target::Unknown(destination.to_owned()),
    }
}

fn did(database: &Database<'_>, row: &Row) -> Option<Did> {
    let (report, number, caller) = (database.report, row.text("extension"), row.get("cidnum").trim());
    let from = if caller.is_empty() { String::new() } else { format!(" from {caller}") };
    report.describe(row.item, "DID", &format!("{}{from}", if number.is_empty() { "any" } else { &number }));
    if number.is_empty() || number.starts_with('_') {
        let to = match target(database, row.get("destination")) {
            Target::Route(name) | Target::Number(name) => name,
            _ => row.text("destination"),
        };
        report.reject(
            row.item,
            format!("It matches many numbers. Add each DID that it stands for, and route it to {to}."),
        );
        return None;
    }
    let caller = match caller.strip_prefix('_').map(|pattern| pattern.trim_end_matches(['X', '.', '!'])) {
        Some(start) if is_digits(start.trim_start_matches('+')) => format!("{start}*"),
        _ if WITHHELD.iter().any(|word| caller.eq_ignore_ascii_case(word)) => "anonymous".to_owned(),
        _ => caller.to_owned(),
    };
    row.report_unused(report, &["privacyman", "delay_answer", "pricid"]);
    if !["", "default"].contains(&row.get("mohclass")) {
        report.approximate(row.item, "Its calls have the tenant's music on hold.");
    }
    let (to, name_prefix) = (target(database, row.get("destination")), row.get("grppre").to_owned());
    Some(Did { item: row.item, number, caller, to, name_prefix, alert_info: row.text("alertinfo") })
}

fn menu(database: &Database<'_>, row: &Row) -> Action {
    let tries = |column: &str| row.number::<u32>(column).map(|loops| loops.saturating_add(1));
    if tries("timeout_loops").zip(tries("invalid_loops")).is_some_and(|(silent, wrong)| silent != wrong) {
        database.report.approximate(row.item, "Invalid input gets as many tries as none.");
    }
    let recordings =
        ["invalid_retry_recording", "invalid_recording", "timeout_retry_recording", "timeout_recording"];
    let own: Vec<&str> = recordings.into_iter().filter(|column| row.get(column) != "default").collect();
    row.report_unused(
        database.report,
        &[&own[..], &["retvm", "alertinfo", "timeout_ivr_ret", "invalid_ivr_ret"]].concat(),
    );
    let mut menu = Menu {
        prompt: database.prompt(row.get("announcement")),
        timeout: row.number("timeout_time"),
        tries: tries("timeout_loops").or(tries("invalid_loops")).or(Some(1)),
        direct_dial: !["", "disabled"].contains(&row.get("directdial").to_ascii_lowercase().as_str()),
        on_timeout: target(database, row.get("timeout_destination")),
        on_invalid: target(database, row.get("invalid_destination")),
        ..Menu::default()
    };
    add_choices(database, &database.parts("ivr_entries", row.get("id"), row.item), &mut menu);
    Action::Menu(menu)
}

/// An IVR before version 2.10. Without `alt_timeout`, a choice `t` takes the call at the first timeout.
fn old_menu(database: &Database<'_>, row: &Row) -> Action {
    let mut menu = Menu {
        prompt: database.prompt(row.get("announcement_id")),
        timeout: row.number("timeout"),
        tries: row.number::<u32>("loops").map(|loops| loops.saturating_add(1)),
        direct_dial: row.is_on("enable_directdial"),
        ..Menu::default()
    };
    add_choices(database, &database.parts("ivr_dests", row.get("ivr_id"), row.item), &mut menu);
    if menu.on_timeout != Target::None && !row.is_on("alt_timeout") {
        menu.tries = Some(1);
        database.report.approximate(row.item, "Invalid input gets as many tries as none.");
    }
    if row.is_on("enable_directory") {
        menu.choices.push(("#".to_owned(), Target::Directory));
    }
    row.report_unused(database.report, &["timeout_id", "invalid_id", "retvm"]);
    Action::Menu(menu)
}

fn add_choices(database: &Database<'_>, rows: &[&Row], menu: &mut Menu) {
    for row in rows {
        let (digits, to) = (row.text("selection"), target(database, row.get("dest")));
        database.report.describe(row.item, "IVR choice", &format!("{digits} of IVR {}", row.get("ivr_id")));
        row.report_unused(database.report, &["ivr_ret"]);
        if let Target::Unknown(text) = &to {
            database.report.reject(row.item, format!("The destination `{text}` has no equivalent."));
        }
        match digits.as_str() {
            "t" => menu.on_timeout = to,
            "i" => menu.on_invalid = to,
            _ => menu.choices.push((digits, to)),
        }
    }
}

fn group(database: &Database<'_>, row: &Row) -> Action {
    row.report_unused(database.report, &["cwignore", "fixedcid"]);
    if ["force", "yes", "always"].contains(&row.get("recording")) {
        database
            .report
            .approximate(row.item, "Only the calls of members that record their own are recorded.");
    }
    Action::Group(ring_group(database, row.item, &|column| row.get(column).to_owned()))
}

/// Reads the columns that ring groups and follow-me share. A `#` marks a member that is dialled like any number.
pub(super) fn ring_group(database: &Database<'_>, item: Item, get: &dyn Fn(&str) -> String) -> Group {
    let (name, list, ring) = (get("strategy"), get("grplist"), get("grptime").parse::<u32>().ok());
    let (strategy, how) = match name.trim_end_matches("-prim") {
        "hunt" => (Strategy::InTurn, ""),
        "firstavailable" | "firstnotonphone" => {
            (Strategy::InTurn, "It rings each member in turn, and not only one.")
        }
        "random" => (Strategy::Rotating, "It rings the members in rotation, and not at random."),
        _ => (Strategy::AtOnce, ""),
    };
    let primary =
        if name.ends_with("-prim") { "The others also ring while the first member is busy." } else { "" };
    let own_prompts =
        ["remotealert_id", "toolate_id"].iter().any(|column| !database.prompt(&get(column)).is_empty());
    let prompts = if own_prompts { "Members hear Tandem's own prompts for confirming a call." } else { "" };
    [how, primary, prompts]
        .into_iter()
        .filter(|how| !how.is_empty())
        .for_each(|how| database.report.approximate(item, how));
    let stagger = if name.starts_with("memoryhunt") { ring.unwrap_or(0) } else { 0 };
    let member = |(number, position): (&str, u32)| Member {
        number: number.trim_end_matches('#').to_owned(),
        delay: stagger.saturating_mul(position),
        ring: None,
        confirm: number.ends_with('#') && is_on(&get("needsconf")),
    };
    Group {
        strategy,
        members: list
            .split(['-', '\n'])
            .map(str::trim)
            .filter(|one| !one.is_empty())
            .zip(0..)
            .map(member)
            .collect(),
        ring,
        timeout: None,
        overflow: target(database, &get("postdest")),
        ignore_forwarding: is_on(&get("cfignore")),
        greeting: database.prompt(&get("annmsg_id")),
        music: music(&get("ringing")),
        name_prefix: get("grppre"),
        alert_info: get("alertinfo") + &get("dring"),
    }
}

fn music(class: &str) -> String {
    if ["Ring", "inherit", "none"].contains(&class) { "" } else { class }.to_owned()
}

fn queue(database: &Database<'_>, row: &Row) -> Action {
    let (report, number) = (database.report, row.get("extension"));
    let mut entries: Vec<_> =
        database.options("queues_details", number, row.item).into_iter().flat_map(Section::entries).collect();
    entries.sort_by_key(|entry| entry.place.parse::<u32>().ok());
    let mut section = Section::new(row.item, number);
    entries.iter().for_each(|entry| section.push(&entry.key, &entry.value, ""));
    for (agent, penalty, _) in database.keys(&format!("QPENALTY/{number}/agents/")) {
        section.push("member", &format!("Local/{agent},{penalty}"), "");
        report.approximate(row.item, "Its dynamic agents start logged in.");
    }
    let user_of = |id: &str| {
        let device = database.rows("devices").iter().find(|device| device.get("id") == id);
        device.map(|device| device.text("user")).or_else(|| is_digits(id).then(|| id.to_owned()))
    };
    let queue = queues::queue(&section, &user_of, report);
    row.report_unused(
        report,
        &["password", "ringing", "agentannounce_id", "qregex", "callconfirm", "queuewait"],
    );
    let mut exits = Vec::new();
    for table in ["ivr_entries", "ivr_dests"] {
        let choices = database
            .rows_of(table, row.get("ivr_id"))
            .into_iter()
            .filter(|one| !["t", "i"].contains(&one.get("selection")));
        exits.extend(choices.map(|one| (one.text("selection"), target(database, one.get("dest")))));
    }
    Action::Queue(Queue {
        longest_wait: row.number("maxwait").filter(|seconds| *seconds > 0),
        record: queue.record || ["force", "yes", "always"].contains(&section.get("recording")),
        greeting: database.prompt(row.get("joinannounce_id")),
        music: music(&queue.music),
        name_prefix: row.get("grppre").to_owned(),
        alert_info: row.text("alertinfo"),
        exits,
        overflow: target(database, row.get("dest")),
        ..queue
    })
}

fn conference(database: &Database<'_>, row: &Row) -> Action {
    let options = row.get("options");
    row.report_unused(database.report, &["joinmsg_id"]);
    if options.contains(['w', 'm']) {
        database.report.approximate(row.item, "Participants join unmuted, and do not wait for a moderator.");
    }
    Action::Conference(Conference {
        pin: row.text("userpin"),
        moderator_pin: row.text("adminpin"),
        most: row.number("users").filter(|most| *most > 0),
        announce_names: options.contains(['i', 'I']),
        record: options.contains('r'),
        pages: Vec::new(),
    })
}

fn paging(database: &Database<'_>, row: &Row) -> Action {
    row.report_unused(database.report, &["duplex", "force_page"]);
    let members = database.parts("paging_groups", row.get("page_group"), row.item);
    Action::Conference(Conference {
        pages: members.iter().map(|one| one.text("ext")).collect(),
        ..Conference::default()
    })
}

fn announcement(database: &Database<'_>, row: &Row) -> Action {
    row.report_unused(database.report, &["allow_skip", "return_ivr", "noanswer", "repeat_msg"]);
    Action::Play {
        prompt: database.prompt(row.get("recording_id")),
        then: target(database, row.get("post_dest")),
    }
}

fn misc_destination(_: &Database<'_>, row: &Row) -> Action {
    Action::Play { prompt: String::new(), then: Target::Number(row.text("destdial")) }
}

fn misc_application(database: &Database<'_>, row: &Row) -> Action {
    Action::Play { prompt: String::new(), then: target(database, row.get("dest")) }
}

fn application_code(database: &Database<'_>, row: &Row) -> String {
    let code = database.code("miscapps", &format!("miscapp_{}", row.get("miscapps_id")), row.item);
    code.unwrap_or_else(|| row.text("ext"))
}

fn directory(database: &Database<'_>, row: &Row) -> Action {
    database.report.approximate(row.item, "It offers all listed extensions, with Tandem's own prompts.");
    Action::Play { prompt: String::new(), then: Target::Directory }
}

/// A destination that changes a property of the call, and passes it on.
fn passage(database: &Database<'_>, row: &Row) -> Action {
    database.report.approximate(row.item, "The call goes on to the next destination unchanged.");
    misc_application(database, row)
}
