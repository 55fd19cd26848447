//! Reads `sip.conf`.

use super::conf::Section;
use super::peers::{self, Peers, Phone, REALM};
use crate::model::{Login, Pbx, Trunk};
use crate::report::Report;
use crate::table::LOST;

/// The settings of `[general]` that apply to each peer.
pub(super) struct Defaults<'a> {
    realm: &'a str,
    context: &'a str,
}

impl Defaults<'_> {
    pub(super) fn context_of(&self, peer: &Section) -> String {
        Some(peer.get("context")).filter(|own| !own.is_empty()).unwrap_or(self.context).to_owned()
    }
}

/// `users` are those of `users.conf`, which chan_sip reads too.
pub(super) fn read(
    sections: &[Section],
    users: &[Section],
    peers: &mut Peers,
    pbx: &mut Pbx,
    report: &Report,
) {
    let general: Vec<&Section> = sections.iter().filter(|one| one.name == "general").collect();
    let setting = |key: &str| general.iter().map(|one| one.get(key)).rfind(|value| !value.is_empty());
    let defaults = Defaults {
        realm: setting("realm").unwrap_or(REALM),
        context: setting("context").unwrap_or("default"),
    };
    let first_trunk = pbx.trunks.len();
    for section in sections.iter().filter(|one| !["general", "authentication"].contains(&one.name.as_str())) {
        match (section.get("type"), section.get("host")) {
            ("", _) => report.reject(section.item, "It has no `type`, so Asterisk ignores it too."),
            ("user", _) => {
                peers.inbound.insert(defaults.context_of(section));
                report.reject(section.item, "It only places calls. Add its address to a trunk's `from`.")
            }
            (_, "" | "dynamic") => peers.phones.push(phone(section, &defaults, report)),
            _ if !section.get("mailbox").is_empty() => {
                report.approximate(section.item, "It has a fixed address, but must register at Tandem.");
                peers.phones.push(phone(section, &defaults, report));
            }
            _ => {
                report.describe(section.item, "trunk", "");
                peers.inbound.insert(defaults.context_of(section));
                pbx.trunks.push(peers::sip_trunk(section, report));
            }
        }
    }
    super::users::add_peers(users, &defaults, peers, pbx, report);
    let with_peer = pbx.trunks.len();
    for section in &general {
        report.part_of(section.item, pbx.item);
        report.approximate(section.item, "Only the realm, the context and the registrations are taken.");
        for entry in section.entries().filter(|one| one.key == "register") {
            let item = report.add("registration", entry.place.as_str());
            match peers::registration(item, &entry.value) {
                Some(registration) => register(&mut pbx.trunks, first_trunk, registration, report),
                None => report.reject(item, "It has no host."),
            }
        }
    }
    // The calls of a registration without a peer are those of a guest.
    peers.inbound.extend((pbx.trunks.len() > with_peer).then(|| defaults.context.to_owned()));
}

/// Adds a registration to the trunk with its host and user, or makes a trunk of it.
fn register(trunks: &mut Vec<Trunk>, first: usize, mut registration: Trunk, report: &Report) {
    let fits = |trunk: &&mut Trunk| {
        let has_host = [&trunk.host, &trunk.domain, &trunk.id].contains(&&registration.host);
        has_host && !trunk.register && (trunk.password.is_empty() || trunk.username == registration.username)
    };
    match trunks.iter_mut().skip(first).find(fits) {
        Some(trunk) => peers::add_registration(trunk, registration, report),
        None => {
            let same = trunks.iter().filter(|trunk| trunk.id.starts_with(&registration.id)).count();
            if same > 0 {
                registration.id = format!("{}-{}", registration.id, same + 1);
            }
            trunks.push(registration);
        }
    }
}

pub(super) fn phone(peer: &Section, defaults: &Defaults<'_>, report: &Report) -> Phone {
    // chan_sip authenticates a phone by the name of its section, whatever its `username`. A digest comes first.
    let md5 = peer.get("md5secret").to_owned();
    let password = if md5.is_empty() { peer.get("secret") } else { "" }.to_owned();
    let has_secret = !md5.is_empty() || !password.is_empty();
    let login = Login { username: peer.name.clone(), realm: defaults.realm.to_owned(), password, md5 };
    let (rings_in, picks_up) =
        (peer.first(&["namedcallgroup", "callgroup"]), peer.first(&["namedpickupgroup", "pickupgroup"]));
    peer.report_unused(report, &["accountcode", "setvar", "acl", "call-limit"]);
    if peer.list("permit").iter().any(|network| !network.starts_with("0.0.0.0")) {
        report.approximate(peer.item, format!("{LOST}: it can register from any address."));
    }
    let caller_id = match peer.get("callerid") {
        "" => format!("{} <{}>", peer.get("fullname"), peer.get("cid_number")),
        caller_id => caller_id.to_owned(),
    };
    Phone {
        item: peer.item,
        name: peer.name.clone(),
        number: peer.get("regexten").to_owned(),
        context: defaults.context_of(peer),
        caller_id,
        mailboxes: peer.list("mailbox").into_iter().map(str::to_owned).collect(),
        logins: has_secret.then_some(login).into_iter().collect(),
        pickup_group: peers::pickup_group(rings_in, picks_up, peer.item, report),
        srtp: peer.is_on("encryption"),
    }
}
