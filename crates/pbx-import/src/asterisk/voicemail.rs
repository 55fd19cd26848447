//! Reads `voicemail.conf`, and the greetings and messages in the spool.

use std::collections::{BTreeMap, BTreeSet};

use super::conf::{Section, fields};
use super::peers::caller_id;
use crate::error::Result;
use crate::model::{Audio, Mailbox, Message};
use crate::report::{Item, Report};
use crate::tree::{Tree, audio_stem};

/// Asterisk's file names, and Tandem's names of the greetings.
const GREETINGS: [(&str, &str); 4] =
    [("unavail", "standard"), ("busy", "busy"), ("temp", "away"), ("greet", "name")];

/// A mailbox, and the context that names its folder in the spool.
pub(crate) type InContext = (String, Mailbox);

/// Reads the lines `NUMBER => PIN,NAME,EMAIL,PAGER,OPTIONS`.
pub(crate) fn mailboxes(sections: &[Section], system: Item, report: &Report) -> Vec<InContext> {
    let aliases =
        sections.iter().find(|one| one.name == "general").map_or("", |one| one.get("aliasescontext"));
    let (mut mailboxes, mut numbers) = (Vec::new(), BTreeSet::new());
    for section in sections {
        if ["general", "zonemessages", aliases].contains(&section.name.as_str()) {
            report.reject(section.item, "Tandem's own settings for voicemail apply.");
            continue;
        }
        report.part_of(section.item, system);
        for entry in section.entries() {
            let item = report.add("mailbox", format!("{}@{} ({})", entry.key, section.name, entry.place));
            if !numbers.insert(&entry.key) {
                report.reject(
                    item,
                    "An earlier mailbox has its number, and a tenant has no voicemail contexts.",
                );
                continue;
            }
            let [pin, name, emails, pager, options] = fields(&entry.value, ',');
            let mailbox = Mailbox { name: name.to_owned(), ..mailbox(item, &entry.key, pin, emails) };
            report_options(item, pager, options, report);
            mailboxes.push((section.name.clone(), mailbox));
        }
    }
    mailboxes
}

/// The number and the context of each mailbox of the file that is not among those that are `taken`.
pub(crate) fn lost(sections: &[Section], taken: &[InContext]) -> BTreeSet<(String, String)> {
    let contexts: BTreeMap<&String, &String> =
        taken.iter().map(|(context, one)| (&one.number, context)).collect();
    let all = sections.iter().flat_map(|section| section.entries().map(|entry| (&entry.key, &section.name)));
    let lost = all.filter(|(number, context)| contexts.get(number).is_some_and(|own| own != context));
    lost.map(|(number, context)| (number.clone(), context.clone())).collect()
}

/// A `-` before a PIN only keeps the user from changing it.
pub(crate) fn mailbox(item: Item, number: &str, pin: &str, emails: &str) -> Mailbox {
    let emails =
        emails.split(['|', ',']).map(str::trim).filter(|one| !one.is_empty()).map(str::to_owned).collect();
    let pin = pin.trim_start_matches('-').to_owned();
    Mailbox { item, number: number.to_owned(), pin, emails, ..Mailbox::default() }
}

pub(crate) fn report_options(item: Item, pager: &str, options: &str, report: &Report) {
    if !pager.is_empty() {
        report.approximate(item, "Its pager address gets no e-mail.");
    }
    if options.split('|').any(|option| option.trim() == "delete=yes") {
        report.approximate(item, "Messages stay in the mailbox after they are sent by e-mail.");
    }
}

/// Adds what the folders `CONTEXT/NUMBER` hold, wherever they are in the tree.
pub(crate) fn with_spool(
    tree: &Tree,
    mut mailboxes: Vec<InContext>,
    report: &Report,
) -> Result<Vec<Mailbox>> {
    let mut by_folder: BTreeMap<(String, String), &mut Mailbox> =
        mailboxes.iter_mut().map(|(context, one)| ((context.clone(), one.number.clone()), one)).collect();
    let paths = tree.paths();
    let stems = paths.iter().filter_map(|path| audio_stem(path).or_else(|| path.strip_suffix(".txt")));
    for stem in stems.collect::<BTreeSet<&str>>() {
        let mut parts = stem.rsplit('/');
        let name = parts.next().unwrap_or_default();
        let greeting = GREETINGS.iter().find(|(file, _)| *file == name);
        let folder = if greeting.is_some() { "" } else { parts.next().unwrap_or_default() };
        let (Some(number), Some(context)) = (parts.next(), parts.next()) else { continue };
        let Some(mailbox) = by_folder.get_mut(&(context.to_owned(), number.to_owned())) else { continue };
        if let Some((_, name)) = greeting {
            mailbox.away |= *name == "away";
            mailbox.greetings.push(Audio {
                item: report.add("greeting", stem),
                name: (*name).to_owned(),
                audio: tree.audio(stem),
            });
        } else if name.starts_with("msg") && tree.has(&format!("{stem}.txt")) {
            mailbox.messages.extend(message(tree, stem, folder, report)?);
        }
    }
    Ok(mailboxes.into_iter().map(|(_, mailbox)| mailbox).collect())
}

/// Reads `msgNNNN.txt`. Asterisk writes a caller's name there as it came, so `;` starts no comment.
fn message(tree: &Tree, stem: &str, folder: &str, report: &Report) -> Result<Option<Message>> {
    let text = tree.text(&format!("{stem}.txt"))?;
    let value = |key: &str| text.lines().find_map(|line| line.strip_prefix(key)).unwrap_or_default().trim();
    let (item, audio) = (report.add("message", format!("{stem}.txt")), tree.audio(stem));
    let Ok(time) = value("origtime=").parse() else {
        report.reject(item, "It is damaged: it has no `origtime`.");
        return Ok(None);
    };
    if value("duration=") == "0" {
        report.reject(item, "It is empty.");
        return Ok(None);
    }
    if !["INBOX", "Old"].contains(&folder) {
        report.approximate(item, format!("The mailbox has no folder {folder}."));
    }
    let (name, number) = caller_id(value("callerid="));
    let heard = !["INBOX", "Urgent"].contains(&folder);
    Ok(Some(Message {
        item,
        audio,
        time,
        caller_number: number.to_owned(),
        caller_name: name.to_owned(),
        heard,
    }))
}
