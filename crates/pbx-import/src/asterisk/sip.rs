//! Reads `sip.conf`.

use super::conf::Section;
use super::peers::{self, Peers, Phone, REALM};
use crate::model::{Login, Pbx, Trunk};
use crate::report::Report;

pub(super) fn read(sections: &[Section], peers: &mut Peers, pbx: &mut Pbx, report: &Report) {
    let general: Vec<&Section> = sections.iter().filter(|one| one.name == "general").collect();
    let realm = general.iter().map(|one| one.get("realm")).rfind(|realm| !realm.is_empty()).unwrap_or(REALM);
    let first_trunk = pbx.trunks.len();
    for section in sections.iter().filter(|one| !["general", "authentication"].contains(&one.name.as_str())) {
        match (section.get("type"), section.get("host")) {
            ("", _) => report.reject(section.item, "It has no `type`, so Asterisk ignores it too."),
            ("user", _) => {
                report.reject(section.item, "It only places calls. Add its address to a trunk's `from`.")
            }
            (_, "" | "dynamic") => peers.phones.push(phone(section, realm, report)),
            _ if !section.get("mailbox").is_empty() => {
                report.approximate(section.item, "It has a fixed address, but must register at Tandem.");
                peers.phones.push(phone(section, realm, report));
            }
            _ => {
                report.describe(section.item, "trunk", "");
                pbx.trunks.push(peers::sip_trunk(section, report));
            }
        }
    }
    for section in general {
        report.part_of(section.item, pbx.item);
        report.approximate(section.item, "Only the realm and the registrations are taken.");
        for entry in section.entries().filter(|one| one.key == "register") {
            let item = report.add("registration", entry.place.as_str());
            match peers::registration(item, &entry.value) {
                Some(registration) => register(&mut pbx.trunks, first_trunk, registration, report),
                None => report.reject(item, "It has no host."),
            }
        }
    }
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

fn phone(peer: &Section, realm: &str, report: &Report) -> Phone {
    // chan_sip authenticates a phone by the name of its section, whatever its `username`. A digest comes first.
    let md5 = peer.get("md5secret").to_owned();
    let password = if md5.is_empty() { peer.get("secret") } else { "" }.to_owned();
    let has_secret = !md5.is_empty() || !password.is_empty();
    let login = Login { username: peer.name.clone(), realm: realm.to_owned(), password, md5 };
    let (rings_in, picks_up) =
        (peer.first(&["namedcallgroup", "callgroup"]), peer.first(&["namedpickupgroup", "pickupgroup"]));
    peer.report_unused(report, &["accountcode", "setvar", "acl", "call-limit"]);
    if peer.list("permit").iter().any(|network| !network.starts_with("0.0.0.0")) {
        report.approximate(peer.item, "It can register from any address.");
    }
    let caller_id = match peer.get("callerid") {
        "" => format!("{} <{}>", peer.get("fullname"), peer.get("cid_number")),
        caller_id => caller_id.to_owned(),
    };
    Phone {
        item: peer.item,
        name: peer.name.clone(),
        number: peer.get("regexten").to_owned(),
        caller_id,
        mailboxes: peer.list("mailbox").into_iter().map(str::to_owned).collect(),
        logins: has_secret.then_some(login).into_iter().collect(),
        pickup_group: peers::pickup_group(rings_in, picks_up, peer.item, report),
        srtp: peer.is_on("encryption"),
    }
}
