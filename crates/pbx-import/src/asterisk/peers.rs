//! Turns the phones of both SIP drivers into extensions.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::conf::{Section, fields, is_digits};
use crate::model::{Extension, Login, Pbx, Trunk};
use crate::report::{Item, Report};

/// The realm of Asterisk's challenges, unless it is configured.
pub(crate) const REALM: &str = "asterisk";

/// A device that registers.
#[derive(Default)]
pub(super) struct Phone {
    pub(super) item: Item,
    /// The name by which the dialplan and queues refer to it.
    pub(super) name: String,
    /// Set if the configuration states the number.
    pub(super) number: String,
    /// Where its calls start in the dialplan.
    pub(super) context: String,
    pub(super) caller_id: String,
    /// Each as `BOX` or `BOX@CONTEXT`.
    pub(super) mailboxes: Vec<String>,
    pub(super) logins: Vec<Login>,
    pub(super) pickup_group: String,
    pub(super) srtp: bool,
}

#[derive(Default)]
pub(super) struct Peers {
    pub(super) phones: Vec<Phone>,
    /// The contexts in which the calls of trunks start.
    pub(super) inbound: BTreeSet<String>,
}

/// Phones with the same number become one extension. `numbers` has the number of each phone by its name.
pub(super) fn add_extensions(
    phones: Vec<Phone>,
    numbers: &BTreeMap<String, String>,
    pbx: &mut Pbx,
    report: &Report,
) {
    let mut extensions: BTreeMap<String, Extension> = BTreeMap::new();
    let mut mailboxes: BTreeMap<_, _> =
        pbx.mailboxes.iter_mut().map(|one| (one.number.clone(), one)).collect();
    let mut watchers = Vec::new();
    for phone in phones {
        report.describe(phone.item, "extension", "");
        let Some(number) = numbers.get(&phone.name).cloned() else {
            let why =
                "Neither an exten, its name, its mailbox nor its caller ID has a free extension number.";
            pbx.warnings.push(format!("the phone {} has no extension number, and is not taken", phone.name));
            report.reject(phone.item, why);
            continue;
        };
        if phone.logins.is_empty() {
            report.approximate(phone.item, "It has no password, and Tandem requires one.");
        }
        let others = phone.mailboxes.iter().map(|one| mailbox_number(one)).filter(|one| *one != number);
        watchers.extend(others.map(|mailbox| (mailbox.to_owned(), number.clone(), phone.item)));
        let new = || Extension { item: phone.item, number: number.clone(), ..Extension::default() };
        let extension = extensions.entry(number.clone()).or_insert_with(new);
        phone.add_to(extension, report);
    }
    for (mailbox, number, item) in watchers {
        match mailboxes.get_mut(&mailbox).filter(|_| !extensions.contains_key(&mailbox)) {
            Some(shared) if shared.members.contains(&number) => {}
            Some(shared) => shared.members.push(number),
            None => report.approximate(item, format!("Its MWI shows its own mailbox, and not {mailbox}.")),
        }
    }
    pbx.extensions.extend(extensions.into_values());
}

impl Phone {
    fn add_to(self, extension: &mut Extension, report: &Report) {
        extension.logins.extend(self.logins);
        if extension.item != self.item {
            report.part_of(self.item, extension.item);
            let how =
                format!("It shares the extension {} with another phone, and both ring.", extension.number);
            [self.item, extension.item].into_iter().for_each(|item| report.approximate(item, how.as_str()));
            extension.srtp &= self.srtp;
            return;
        }
        let (name, number) = caller_id(&self.caller_id);
        name.clone_into(&mut extension.name);
        if number.len() > 6 && number != extension.number {
            number.clone_into(&mut extension.caller_id);
        }
        (extension.pickup_group, extension.srtp) = (self.pickup_group, self.srtp);
    }
}

pub(super) fn mailbox_number(mailbox: &str) -> &str {
    let [number] = fields(mailbox, '@');
    number
}

/// The name and the number of `"Ann" <101>`, of `101` or of `Ann`.
pub(crate) fn caller_id(text: &str) -> (&str, &str) {
    let text = text.trim();
    let bare = text.trim_matches('"');
    match text.rsplit_once('<') {
        Some((name, number)) => (name.trim().trim_matches('"'), number.trim_end_matches('>').trim()),
        None if is_digits(bare.trim_start_matches('+')) => ("", bare),
        None if ["asreceived", "unknown"].iter().any(|none| bare.eq_ignore_ascii_case(none)) => ("", ""),
        None => (bare, ""),
    }
}

/// Tandem has one pickup group for both directions, where Asterisk has two lists.
pub(crate) fn pickup_group(rings_in: &str, picks_up: &str, item: Item, report: &Report) -> String {
    let [group] = fields(if rings_in.is_empty() { picks_up } else { rings_in }, ',');
    if rings_in != group || picks_up != group {
        report.approximate(
            item,
            format!("It is only in the pickup group {group}, in which all answer for each other."),
        );
    }
    group.to_owned()
}

/// Reads a trunk in the settings of `sip.conf`.
pub(crate) fn sip_trunk(peer: &Section, report: &Report) -> Trunk {
    let host = peer.get("host");
    let [proxy] = fields(peer.get("outboundproxy"), ',');
    let [transport] = fields(peer.get("transport"), ',');
    let mut trunk = Trunk {
        item: peer.item,
        id: peer.name.clone(),
        host: if proxy.is_empty() { with_port(host, peer.get("port")) } else { proxy.to_owned() },
        transport: transport.to_ascii_lowercase(),
        domain: if proxy.is_empty() { peer.get("fromdomain") } else { peer.first(&["fromdomain", "host"]) }
            .to_owned(),
        username: peer.first(&["defaultuser", "username", "fromuser"]).to_owned(),
        password: peer.first(&["remotesecret", "secret"]).to_owned(),
        sources: addresses([host]),
        channels: peer.number("call-limit").filter(|limit| *limit > 0),
        ..Trunk::default()
    };
    set_from_user(&mut trunk, peer.get("fromuser"), report);
    peer.report_unused(report, &["md5secret", "encryption"]);
    trunk.register = !peer.get("callbackextension").is_empty();
    trunk
}

pub(crate) fn set_from_user(trunk: &mut Trunk, user: &str, report: &Report) {
    trunk.from_username = !user.is_empty() && user == trunk.username;
    if !user.is_empty() && !trunk.from_username {
        report.approximate(trunk.item, "`From` has the caller ID, and not a fixed user.");
    }
}

/// Those hosts that are IP addresses. Tandem does not recognise a carrier's calls by its host name.
pub(crate) fn addresses<'a>(hosts: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    hosts.into_iter().filter(|host| host.parse::<IpAddr>().is_ok()).map(str::to_owned).collect()
}

/// Without a port, Tandem looks for SRV records as Asterisk does.
pub(crate) fn with_port(host: &str, port: &str) -> String {
    if ["", "0", "5060"].contains(&port) || host.is_empty() {
        host.to_owned()
    } else {
        format!("{host}:{port}")
    }
}

/// Reads `[transport://]user[@domain][:secret[:authuser]]@host[:port][/extension][~expiry]`.
pub(crate) fn registration(item: Item, line: &str) -> Option<Trunk> {
    let (account, server) = line.rsplit_once('@')?;
    let (transport, account) = account.split_once("://").unwrap_or(("", account));
    let [user, password, auth_user] = fields(account.rsplit('?').next()?, ':');
    let [user, domain] = fields(user, '@');
    let [host, port] = fields(server.split(['/', '~']).next()?, ':');
    Some(Trunk {
        item,
        id: host.to_owned(),
        host: with_port(host, port),
        transport: transport.rsplit('?').next()?.to_owned(),
        domain: domain.to_owned(),
        username: if auth_user.is_empty() { user } else { auth_user }.to_owned(),
        password: password.to_owned(),
        register: true,
        ..Trunk::default()
    })
}

/// Makes a trunk register as a separate registration did.
pub(crate) fn add_registration(trunk: &mut Trunk, registration: Trunk, report: &Report) {
    report.part_of(registration.item, trunk.item);
    trunk.register = true;
    if trunk.password.is_empty() {
        (trunk.username, trunk.password) = (registration.username, registration.password);
    } else if (&trunk.username, &trunk.password) != (&registration.username, &registration.password) {
        report.approximate(
            trunk.item,
            "It registers with the credentials of its calls, and not with separate ones.",
        );
    }
    if trunk.password.is_empty() {
        report.approximate(trunk.item, "It has no password, so it does not register.");
    }
    if trunk.host.is_empty() {
        trunk.host = registration.host;
    } else if ![&trunk.host, &trunk.domain, &trunk.id].contains(&&registration.host) {
        report.approximate(
            trunk.item,
            format!("It registers at {}, and not at {}.", trunk.host, registration.host),
        );
    }
}
