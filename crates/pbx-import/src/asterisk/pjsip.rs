//! Reads `pjsip.conf` and `pjsip_wizard.conf`: joins each endpoint with its auth, AoR, identify and registration.

use std::collections::{BTreeMap, BTreeSet};

use super::conf::{Section, fields};
use super::peers::{self, Peers, Phone, REALM};
use crate::model::{Login, Pbx, Trunk};
use crate::report::{Item, Report};

/// The sections of `pjsip.conf` by their type and name.
struct Objects<'a> {
    all: BTreeMap<(&'a str, &'a str), &'a Section>,
    realm: &'a str,
    report: &'a Report,
}

/// An endpoint, and the sections that belong to it.
struct Endpoint<'a> {
    own: &'a Section,
    inbound_auths: Vec<&'a Section>,
    outbound_auth: Option<&'a Section>,
    aors: Vec<&'a Section>,
    identifies: Vec<&'a Section>,
}

pub(super) fn read(
    sections: &[Section],
    wizards: &[Section],
    peers: &mut Peers,
    pbx: &mut Pbx,
    report: &Report,
) {
    let of_type = |kind: &'static str| sections.iter().filter(move |one| one.get("type") == kind);
    let realm = of_type("global").map(|one| one.get("default_realm")).find(|realm| !realm.is_empty());
    let all = sections.iter().map(|one| ((one.get("type"), one.name.as_str()), one)).collect();
    let objects = Objects { all, realm: realm.unwrap_or(REALM), report };
    for section in of_type("global") {
        report.part_of(section.item, pbx.item);
        report.approximate(section.item, "Only the realm is taken.");
    }
    for section in of_type("transport") {
        report.reject(section.item, "Tandem's listeners are set in `tandem.toml`.");
    }
    let mut identifies: BTreeMap<&str, Vec<&Section>> = BTreeMap::new();
    of_type("identify").for_each(|one| identifies.entry(one.get("endpoint")).or_default().push(one));
    for own in of_type("endpoint") {
        let endpoint = Endpoint {
            own,
            inbound_auths: objects.linked(own, "auth", "auth"),
            outbound_auth: objects.linked(own, "outbound_auth", "auth").first().copied(),
            aors: objects.linked(own, "aors", "aor"),
            identifies: identifies.remove(own.name.as_str()).unwrap_or_default(),
        };
        endpoint.identifies.iter().for_each(|one| report.part_of(one.item, own.item));
        match endpoint.aors.iter().flat_map(|aor| aor.list("contact")).collect::<Vec<&str>>().as_slice() {
            contacts if endpoint.is_phone(!contacts.is_empty()) => {
                peers.phones.push(objects.phone(&endpoint))
            }
            contacts => {
                peers.inbound.insert(context_of(own));
                pbx.trunks.push(objects.trunk(&endpoint, contacts));
            }
        }
    }
    let mut registered = BTreeSet::new();
    for section in of_type("registration") {
        objects.register(section, &mut pbx.trunks, &mut registered);
    }
    for wizard in wizards.iter().filter(|one| one.get("type") == "wizard") {
        objects.wizard(wizard, peers, pbx);
    }
}

impl Endpoint<'_> {
    /// A phone can have a fixed contact beside those that it registers.
    fn is_phone(&self, has_contact: bool) -> bool {
        let has_address = has_contact || !self.identifies.is_empty();
        let registers = !has_contact || self.aors.iter().any(|aor| aor.number("max_contacts") > Some(0));
        let logs_in = !self.inbound_auths.is_empty();
        // Many guides give a phone its own auth as `outbound_auth` too.
        let has_other_auth =
            self.outbound_auth.is_some_and(|auth| self.inbound_auths.iter().all(|own| own.name != auth.name));
        let is_trunk = has_other_auth || (has_contact && !self.identifies.is_empty());
        registers && !is_trunk && (logs_in || !has_address)
    }
}

impl<'a> Objects<'a> {
    /// The sections of a type that a setting names. They become parts of its section.
    fn linked(&self, from: &Section, key: &str, kind: &str) -> Vec<&'a Section> {
        let mut found = Vec::new();
        for name in from.get(key).split(',').map(str::trim).filter(|name| !name.is_empty()) {
            let all: &BTreeMap<(&str, &str), &'a Section> = &self.all;
            match all.get(&(kind, name)).copied() {
                Some(section) => {
                    self.report.part_of(section.item, from.item);
                    found.push(section);
                }
                None => self.report.approximate(from.item, format!("Its {kind} {name} does not exist.")),
            }
        }
        found
    }

    fn phone(&self, endpoint: &Endpoint<'_>) -> Phone {
        let own = endpoint.own;
        let rings_in = own.first(&["named_call_group", "call_group"]);
        let picks_up = own.first(&["named_pickup_group", "pickup_group"]);
        let mailboxes =
            endpoint.aors.iter().flat_map(|aor| aor.list("mailboxes")).chain(own.list("mailboxes"));
        own.report_unused(
            self.report,
            &["accountcode", "set_var", "acl", "permit", "contact_permit", "webrtc"],
        );
        if !endpoint.identifies.is_empty() {
            self.report.approximate(own.item, "Its password identifies it, and not its address.");
        }
        Phone {
            item: own.item,
            name: own.name.clone(),
            number: String::new(),
            context: context_of(own),
            caller_id: own.get("callerid").to_owned(),
            mailboxes: mailboxes.map(str::to_owned).collect(),
            logins: endpoint.inbound_auths.iter().filter_map(|auth| self.login(auth)).collect(),
            pickup_group: peers::pickup_group(rings_in, picks_up, own.item, self.report),
            srtp: own.get("media_encryption") == "sdes" && !own.is_on("media_encryption_optimistic"),
        }
    }

    fn login(&self, auth: &Section) -> Option<Login> {
        let digests = auth.list("password_digest");
        let digest =
            digests.iter().map(|one| fields(one, ':')).find(|[name, _]| name.eq_ignore_ascii_case("md5"));
        let md5 = digest.map_or(auth.get("md5_cred"), |[_, md5]| md5);
        let password = if auth.get("auth_type") == "md5" { "" } else { auth.get("password") };
        let login = Login {
            username: auth.get("username").to_owned(),
            realm: Some(auth.get("realm"))
                .filter(|realm| !["", "*"].contains(realm))
                .unwrap_or(self.realm)
                .to_owned(),
            password: password.to_owned(),
            md5: if password.is_empty() { md5 } else { "" }.to_owned(),
        };
        if login.username.is_empty() || (password.is_empty() && md5.is_empty()) {
            self.report.approximate(auth.item, "It has no user name with a password or an MD5 digest.");
            return None;
        }
        Some(login)
    }

    fn trunk(&self, endpoint: &Endpoint<'_>, contacts: &[&str]) -> Trunk {
        let own = endpoint.own;
        self.report.describe(own.item, "trunk", "");
        let mut trunk =
            self.server(own, contacts.first().copied().unwrap_or_default(), endpoint.outbound_auth);
        if contacts.len() > 1 {
            self.report.approximate(
                own.item,
                "Only its first contact is taken. Add the others to `backup_proxies`.",
            );
        }
        if !own.get("from_domain").is_empty() {
            own.get("from_domain").clone_into(&mut trunk.domain);
        }
        trunk.sources =
            endpoint.identifies.iter().flat_map(|one| one.list("match")).map(str::to_owned).collect();
        peers::set_from_user(&mut trunk, own.get("from_user"), self.report);
        own.report_unused(self.report, &["auth", "media_encryption"]);
        trunk
    }

    /// A trunk to a URI, with the outbound proxy and the transport of a section.
    fn server(&self, section: &Section, uri: &str, auth: Option<&Section>) -> Trunk {
        let (host, proxy) = (host_of(uri), host_of(section.get("outbound_proxy")));
        let next_hop = if proxy.is_empty() { uri } else { section.get("outbound_proxy") };
        let all: &BTreeMap<(&str, &str), &Section> = &self.all;
        let transport = match next_hop.to_ascii_lowercase().split_once("transport=") {
            Some((_, rest)) => rest.chars().take(3).collect(),
            None if next_hop.starts_with("sips:") => "tls".to_owned(),
            None => all
                .get(&("transport", section.get("transport")))
                .map_or("", |one| one.get("protocol"))
                .to_owned(),
        };
        auth.inspect(|auth| auth.report_unused(self.report, &["md5_cred", "password_digest"]));
        Trunk {
            item: section.item,
            id: section.name.clone(),
            host: if proxy.is_empty() { host } else { proxy }.to_owned(),
            domain: if proxy.is_empty() { "" } else { host }.to_owned(),
            transport,
            username: auth.map_or("", |auth| auth.get("username")).to_owned(),
            password: auth.map_or("", |auth| auth.get("password")).to_owned(),
            ..Trunk::default()
        }
    }

    /// Adds a registration to its endpoint or to the trunk with its host, or makes a trunk of it.
    fn register(&self, section: &Section, trunks: &mut Vec<Trunk>, registered: &mut BTreeSet<Item>) {
        self.report.describe(section.item, "registration", "");
        let auth = self.linked(section, "outbound_auth", "auth").first().copied();
        let registration = Trunk { register: true, ..self.server(section, section.get("server_uri"), auth) };
        let rank = |trunk: &Trunk| {
            let has_user = trunk.password.is_empty() || trunk.username == registration.username;
            let has_host = trunk.host == registration.host && has_user;
            [trunk.id == section.get("endpoint"), trunk.id == section.name, has_host]
        };
        let free = trunks
            .iter_mut()
            .filter(|trunk| !registered.contains(&trunk.item) && rank(trunk).contains(&true));
        match free.max_by_key(|trunk| rank(trunk)) {
            Some(trunk) => {
                registered.insert(trunk.item);
                peers::add_registration(trunk, registration, self.report);
            }
            None => {
                registered.insert(registration.item);
                trunks.push(registration);
            }
        }
    }

    /// A wizard has the settings of all sections of an endpoint, each with a prefix.
    fn wizard(&self, wizard: &Section, peers: &mut Peers, pbx: &mut Pbx) {
        let [mut own, inbound, outbound, aor, identify] =
            ["endpoint/", "inbound_auth/", "outbound_auth/", "aor/", "identify/"]
                .map(|prefix| wizard.part(prefix));
        for key in ["transport", "outbound_proxy"].into_iter().filter(|key| !wizard.get(key).is_empty()) {
            own.push(key, wizard.get(key), "");
        }
        let endpoint = Endpoint {
            own: &own,
            inbound_auths: wizard.is_on("accepts_auth").then_some(&inbound).into_iter().collect(),
            outbound_auth: wizard.is_on("sends_auth").then_some(&outbound),
            aors: vec![&aor],
            identifies: Vec::new(),
        };
        wizard.report_unused(self.report, &["has_phoneprov"]);
        let hosts = wizard.list("remote_hosts");
        if hosts.is_empty() || wizard.is_on("accepts_registrations") {
            return peers
                .phones
                .push(Phone { number: wizard.get("hint_exten").to_owned(), ..self.phone(&endpoint) });
        }
        let mut sources: Vec<String> = identify.list("match").into_iter().map(str::to_owned).collect();
        if sources.is_empty() {
            sources = peers::addresses(hosts.iter().filter_map(|host| host.split(':').next()));
        }
        peers.inbound.insert(context_of(&own));
        pbx.trunks.push(Trunk {
            register: wizard.is_on("sends_registrations"),
            sources,
            ..self.trunk(&endpoint, &hosts)
        });
    }
}

fn context_of(endpoint: &Section) -> String {
    Some(endpoint.get("context")).filter(|own| !own.is_empty()).unwrap_or("default").to_owned()
}

/// The host and port of a SIP URI, without the default port.
fn host_of(uri: &str) -> &str {
    let [address] = fields(uri.trim_matches(['<', '>']), ';');
    let address = address.trim_start_matches("sips:").trim_start_matches("sip:");
    address.rsplit('@').next().unwrap_or_default().trim_end_matches(":5060")
}
