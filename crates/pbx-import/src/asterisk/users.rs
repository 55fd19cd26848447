//! Reads `users.conf`, of which each section stands for a SIP peer, a mailbox and an exten.

use super::conf::{Section, is_digits};
use super::dialplan::Dialplan;
use super::peers::Peers;
use super::sip;
use super::voicemail::{self, InContext};
use crate::model::{Mailbox, Pbx};
use crate::report::Report;

/// The sections with the settings of `[general]` before their own.
pub(super) fn with_defaults(sections: &[Section], pbx: &Pbx, report: &Report) -> Vec<Section> {
    let (general, users): (Vec<&Section>, Vec<&Section>) =
        sections.iter().partition(|one| one.name == "general");
    general.iter().for_each(|one| report.part_of(one.item, pbx.item));
    let complete = |user: &Section| {
        let mut all = Section::new(user.item, &user.name);
        let entries = general.iter().flat_map(|one| one.entries()).chain(user.entries());
        entries.for_each(|entry| all.push(&entry.key, &entry.value, &entry.place));
        all
    };
    users.into_iter().map(complete).collect()
}

pub(super) fn add_peers(
    users: &[Section],
    defaults: &sip::Defaults<'_>,
    peers: &mut Peers,
    pbx: &mut Pbx,
    report: &Report,
) {
    for user in users {
        if !user.is_on("hassip") {
            report.reject(user.item, "It lacks `hassip`, and Tandem has only SIP phones and trunks.");
        } else if ["", "dynamic"].contains(&user.get("host")) {
            let mut phone = sip::phone(user, defaults, report);
            phone.mailboxes.extend(
                (phone.mailboxes.is_empty() && user.is_on("hasvoicemail")).then(|| user.name.clone()),
            );
            peers.phones.push(phone);
        } else {
            report.describe(user.item, "trunk", "");
            let mut trunk = super::peers::sip_trunk(user, report);
            trunk.register |= user.is_on("registersip");
            peers.inbound.insert(defaults.context_of(user));
            pbx.trunks.push(trunk);
        }
    }
}

/// `voicemail.conf` comes first.
pub(super) fn add_mailboxes(users: &[Section], mailboxes: &mut Vec<InContext>, report: &Report) {
    let known: std::collections::BTreeSet<String> =
        mailboxes.iter().map(|(_, one)| one.number.clone()).collect();
    for user in users.iter().filter(|one| one.is_on("hasvoicemail") && !known.contains(&one.name)) {
        let item = report.add("mailbox", format!("{} ({})", user.name, place(user)));
        let mailbox = voicemail::mailbox(item, &user.name, user.get("vmsecret"), user.get("email"));
        mailboxes.push(("default".to_owned(), Mailbox { name: user.get("fullname").to_owned(), ..mailbox }));
    }
}

/// Asterisk gives each user a hint, and a `Dial` or, with a mailbox, a call of the subroutine `stdexten`.
pub(super) fn add_extens(users: &[Section], dialplan: &mut Dialplan, report: &Report) {
    let mut context = Section::new(Default::default(), &dialplan.users_context);
    let has_exten = |user: &&Section| user.get("hasexten").is_empty() || user.is_on("hasexten");
    for user in users.iter().filter(|one| one.is_on("hassip") && is_digits(&one.name)).filter(has_exten) {
        let name = &user.name;
        let action = match (user.is_on("hasvoicemail"), dialplan.has_context("macro-stdexten")) {
            (false, _) => format!("Dial(SIP/{name})"),
            (true, false) => format!("Gosub({name},stdexten(SIP/{name}))"),
            (true, true) => format!("Macro(stdexten,{name},SIP/{name})"),
        };
        for line in [format!("{name},hint,SIP/{name}"), format!("{name},1,{action}")] {
            context.push("exten", &line, place(user));
        }
    }
    if context.entries().next().is_some() {
        dialplan.add(&context, report);
    }
}

/// The line of a user's last setting.
fn place(user: &Section) -> &str {
    user.entries().next_back().map_or("users.conf", |entry| &entry.place)
}
