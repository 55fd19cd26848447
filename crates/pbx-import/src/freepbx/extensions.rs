//! Reads users with their devices, forwards, follow-me and mailboxes.

use super::database::{Database, option};
use super::routes::{ring_group, target};
use crate::asterisk::conf::is_digits;
use crate::asterisk::peers::{self, REALM};
use crate::asterisk::voicemail::{self, InContext};
use crate::model::{Action, Extension, Group, Login, Mailbox, Member, Pbx, Route, Strategy, Target, is_on};
use crate::table::{LOST, Row};

/// The keys below `AMPUSER/NUMBER` that say which calls are recorded. A bulk CSV file has `_` for each `/`.
pub(super) const RECORDING: [&str; 4] =
    ["recording/in/external", "recording/out/external", "recording/in/internal", "recording/out/internal"];
/// FreePBX's default for how long an extension rings.
const RING_SECONDS: u32 = 15;

pub(super) fn read(database: &Database<'_>, pbx: &mut Pbx) {
    for row in database.rows("users") {
        let mut extension = user(database, row);
        let inline =
            ["tech", "secret", "devinfo_secret"].iter().any(|one| row.columns().has(one)).then_some(row);
        for device in database.parts("devices", &extension.number, row.item).into_iter().chain(inline) {
            add_device(database, device, &mut extension);
        }
        add_forwards(database, row, &mut extension);
        pbx.routes.extend(add_follow_me(database, row, &mut extension));
        pbx.extensions.push(extension);
    }
    for row in database.rows("devices") {
        database.report.describe(row.item, "device", row.get("id"));
        if database.rows_of("users", row.get("user")).is_empty() {
            database
                .report
                .reject(row.item, "No user is assigned to it. Create an extension with its login.");
        }
    }
}

fn user(database: &Database<'_>, row: &Row) -> Extension {
    let (report, number) = (database.report, row.text("extension"));
    report.describe(row.item, "extension", &number);
    row.report_unused(
        report,
        &["noanswer_cid", "busy_cid", "chanunavail_cid", "vmx_unavail_enabled", "vmx_busy_enabled"],
    );
    if !["", "default"].contains(&row.get("mohclass")) {
        report.approximate(row.item, "Its calls have the tenant's music on hold.");
    }
    let no_call_waiting = match row.columns().has("callwaiting_enable") {
        true => !row.is_on("callwaiting_enable"),
        false => database.knows("CW") && !is_on(database.key(&format!("CW/{number}"), row.item)),
    };
    let speed_dials = database.keys(&format!("AMPUSER/{number}/speeddials/"));
    let positive = |seconds: &str| seconds.parse().ok().filter(|seconds: &u32| *seconds > 0);
    Extension {
        item: row.item,
        aliases: Some(row.text("sipname"))
            .filter(|alias| is_digits(alias) && *alias != number)
            .into_iter()
            .collect(),
        name: row.text("name"),
        caller_id: peers::caller_id(row.get("outboundcid")).1.to_owned(),
        do_not_disturb: !database.key(&format!("DND/{number}"), row.item).is_empty(),
        no_call_waiting,
        record: records(database, row),
        ring: positive(row.get("ringtimer"))
            .or(positive(database.setting("RINGTIMER")))
            .or(Some(RING_SECONDS)),
        speed_dials: speed_dials.into_iter().map(|(key, to, _)| (key.to_owned(), to.to_owned())).collect(),
        number,
        ..Extension::default()
    }
}

/// Old versions have `out=Always|in=Adhoc` in the user's row.
fn records(database: &Database<'_>, row: &Row) -> bool {
    let is_recorded = |key: &&str| {
        let stored = database.key(&format!("AMPUSER/{}/{key}", row.get("extension")), row.item);
        [stored, row.get(&key.replace('/', "_"))]
            .iter()
            .any(|value| ["force", "yes", "always"].contains(value))
    };
    let recorded = RECORDING.into_iter().filter(is_recorded).count()
        + 2 * row.get("recording").matches("Always").count();
    if (1..RECORDING.len()).contains(&recorded) {
        database.report.approximate(row.item, "All its calls are recorded, and not only some kinds.");
    }
    recorded > 0
}

fn add_device(database: &Database<'_>, row: &Row, extension: &mut Extension) {
    let (report, id) = (database.report, row.first(&["id", "extension"]));
    if !["sip", "pjsip", ""].contains(&row.get("tech")) {
        database.options("iax", id, row.item);
        report.approximate(
            extension.item,
            format!("Its {} device cannot register: Tandem has only SIP.", row.get("tech")),
        );
        if row.item != extension.item {
            report.reject(row.item, "Tandem has only SIP phones.");
        }
        return;
    }
    let options = database.options("sip", id, row.item);
    let get = |key: &str| option(options, row, key);
    let either = |key: &str, old: &str| if get(key).is_empty() { get(old) } else { get(key) };
    let md5 = either("md5_cred", "md5secret").to_owned();
    let password = if md5.is_empty() { get("secret") } else { "" }.to_owned();
    if md5.is_empty() && password.is_empty() {
        report.approximate(extension.item, format!("The source has no password for its device {id}."));
    } else {
        extension.logins.push(Login { username: id.to_owned(), realm: REALM.to_owned(), password, md5 });
    }
    if extension.pickup_group.is_empty() {
        let (rings_in, picks_up) =
            (either("namedcallgroup", "callgroup"), either("namedpickupgroup", "pickupgroup"));
        extension.pickup_group = peers::pickup_group(rings_in, picks_up, extension.item, report);
    }
    let needs_srtp = is_on(get("encryption"))
        || (get("media_encryption") == "sdes" && !is_on(get("media_encryption_optimistic")));
    extension.srtp = needs_srtp && (extension.srtp || extension.logins.len() <= 1);
    if !["", "from-internal"].contains(&get("context")) {
        extension.no_pstn = true;
        let effect = "so it calls every internal number, and no PSTN number until you change its `allow`";
        report.approximate(
            extension.item,
            format!("{LOST}: the context {} is not read, {effect}.", get("context")),
        );
    }
    if !get("permit").is_empty() && !get("permit").starts_with("0.0.0.0") {
        report.approximate(extension.item, format!("{LOST}: it can register from any address."));
    }
    if !row.get("emergency_cid").is_empty() {
        report.approximate(
            extension.item,
            "Its emergency caller ID is not taken. Give it a location with that callback number.",
        );
    }
    if row.get("devicetype") == "adhoc" {
        report.approximate(row.item, "It belongs to its default user. Others log in to it by hot desking.");
    }
}

/// A forward that the user has set comes before the administrator's destination.
fn add_forwards(database: &Database<'_>, row: &Row, extension: &mut Extension) {
    let prefix = Some(database.setting("VM_PREFIX")).filter(|prefix| !prefix.is_empty()).unwrap_or("*");
    let forward = |family: &str, column: &str| {
        let to = database.key(&format!("{family}/{}", row.get("extension")), row.item).trim_end_matches('#');
        match to.strip_prefix(prefix).filter(|number| !database.rows_of("users", number).is_empty()) {
            Some(mailbox) => Target::Mailbox(mailbox.to_owned()),
            None if !to.is_empty() => Target::Number(to.to_owned()),
            None if row.get(column).starts_with("app-blackhole") => Target::Unknown(row.text(column)),
            None => target(database, row.get(column)),
        }
    };
    extension.forward_always = forward("CF", "");
    extension.forward_busy = forward("CFB", "busy_dest");
    extension.forward_no_answer = forward("CFU", "noanswer_dest");
    extension.forward_unreachable = forward("CFU", "chanunavail_dest");
}

/// A follow-me that is off becomes a ring group, which keeps its members for later.
fn add_follow_me(database: &Database<'_>, user: &Row, extension: &mut Extension) -> Option<Route> {
    let (report, number) = (database.report, extension.number.clone());
    let (row, prefix) = match database.parts("findmefollow", &number, user.item).first() {
        Some(row) => (*row, ""),
        None => (user, "findmefollow_"),
    };
    let stored = |key: &str| database.key(&format!("AMPUSER/{number}/followme/{key}"), row.item);
    // Only AstDB has the changes that users make by phone or in their portal.
    let get = |column: &str| {
        let key = match column {
            "pre_ring" => "prering",
            "needsconf" => "grpconf",
            "grplist" | "grptime" => column,
            _ => return row.text(&format!("{prefix}{column}")),
        };
        if stored(key).is_empty() { row.text(&format!("{prefix}{column}")) } else { stored(key).to_owned() }
    };
    if row.item != user.item {
        report.describe(row.item, "follow-me", &number);
    }
    if get("grplist").is_empty() {
        return None;
    }
    let is_active = stored("ddial") == "DIRECT" || row.is_on("findmefollow_enabled");
    if !is_active && get("grplist") == number {
        return None;
    }
    let item =
        if row.item == user.item && !is_active { report.add("follow-me", number.as_str()) } else { row.item };
    let mut group = ring_group(database, item, &get);
    if get("postdest") == format!("ext-local,{number},dest") {
        group.overflow = Target::None;
    }
    if let Some(seconds) = get("pre_ring").parse().ok().filter(|seconds| *seconds > 0) {
        ring_first(&mut group, &number, seconds);
    }
    if is_active {
        extension.follow_me = Some(group);
        return None;
    }
    let why = if database.knows("AMPUSER") || !prefix.is_empty() {
        "It is off"
    } else {
        "Only AstDB says whether it is on"
    };
    report.approximate(
        item,
        format!("{why}, so it becomes a ring group that the extension's calls do not reach."),
    );
    let (id, name) = (format!("follow-me-{number}"), format!("Follow-me of {number}"));
    Some(Route { item, id, name, numbers: Vec::new(), action: Action::Group(group) })
}

/// Whether [`add_follow_me`] makes a ring group of its own.
pub(super) fn has_idle_follow_me(database: &Database<'_>, number: &str) -> bool {
    let Some(row) = database.rows_of("findmefollow", number).first().copied() else { return false };
    let stored = |key: &str| database.key(&format!("AMPUSER/{number}/followme/{key}"), row.item);
    let list = Some(stored("grplist")).filter(|list| !list.is_empty()).unwrap_or(row.get("grplist"));
    stored("ddial") != "DIRECT" && !["", number].contains(&list)
}

/// The extension rings alone for the initial ring time.
fn ring_first(group: &mut Group, number: &str, seconds: u32) {
    let is_member = group.members.iter().any(|member| member.number == number);
    group.members.retain(|member| member.number != number);
    let mut own = Member { number: number.to_owned(), ring: Some(seconds), ..Member::default() };
    if group.strategy == Strategy::AtOnce {
        group.members.iter_mut().for_each(|member| member.delay = member.delay.saturating_add(seconds));
        own.ring = own.ring.filter(|_| !is_member);
    }
    if is_member && (group.strategy != Strategy::AtOnce || group.members.is_empty()) {
        own.ring = Some(seconds.saturating_add(group.ring.unwrap_or(0)));
    }
    group.members.insert(0, own);
}

/// The mailboxes of a source without `voicemail.conf`. Only a bulk CSV file has their settings.
pub(super) fn mailboxes(database: &Database<'_>) -> Vec<InContext> {
    let has_mailbox = |row: &&Row| {
        row.is_on("voicemail_enable") || !["", "novm", "disabled"].contains(&row.get("voicemail"))
    };
    let mailbox = |row: &Row| {
        let (report, number) = (database.report, row.get("extension").trim());
        let item = report.add("mailbox", number);
        if !row.columns().has("voicemail_vmpwd") {
            report.approximate(
                item,
                "Its PIN and e-mail address are in `voicemail.conf`, which the source lacks.",
            );
        }
        voicemail::report_options(item, row.get("voicemail_pager"), row.get("voicemail_options"), report);
        let mailbox =
            voicemail::mailbox(item, number, row.get("voicemail_vmpwd"), row.get("voicemail_email"));
        let context =
            Some(row.get("voicemail")).filter(|one| !["", "novm"].contains(one)).unwrap_or("default");
        (context.to_owned(), Mailbox { name: row.text("name"), ..mailbox })
    };
    database.rows("users").iter().filter(has_mailbox).map(mailbox).collect()
}

/// A voicemail blast group becomes a shared mailbox.
pub(super) fn group_mailboxes(database: &Database<'_>) -> Vec<InContext> {
    let mailbox = |row: &Row| {
        database.report.describe(row.item, "voicemail group", row.get("grpnum"));
        database
            .report
            .approximate(row.item, "Its members share one copy of each message, and get no e-mail.");
        row.report_unused(database.report, &["password"]);
        let members = database.parts("vmblast_groups", row.get("grpnum"), row.item);
        let members = members.iter().map(|member| member.text("ext")).collect();
        let (number, name) = (row.text("grpnum"), row.text("description"));
        (String::new(), Mailbox { item: row.item, number, name, members, ..Mailbox::default() })
    };
    database.rows("vmblast").iter().map(mailbox).collect()
}
