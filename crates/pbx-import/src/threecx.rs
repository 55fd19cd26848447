//! Reads a 3CX backup, which holds one `*Db.xml` and the audio, or the CSV export of its extensions.

mod extensions;
mod lines;
mod routes;
mod users;
mod xml;

use std::collections::BTreeMap;

use self::xml::Element;
use crate::asterisk::sounds::Sounds;
use crate::error::{Error, Result};
use crate::model::{Audio, Blocked, Pbx, Reading, Target};
use crate::report::{Item, Report};
use crate::tree::{Tree, audio_stem};

/// The realm of 3CX's challenges.
const REALM: &str = "3CXPhoneSystem";
/// The children of `PhoneSystem` and `Tenant` whose objects are read.
const READ: [&str; 7] = ["header", "Gateways", "Tenants", "DN", "OutboundRules", "Hours", "OfficeHolidays"];

/// The backup's XML, and what its parts need to know of each other.
struct Backup<'a> {
    file: &'a str,
    root: &'a Element,
    tenant: &'a Element,
    tree: &'a Tree,
    sounds: Sounds<'a>,
    report: &'a Report,
    /// Where each DN leads. A DN (directory number) is an extension, a ring group, a queue, an IVR or a trunk.
    targets: BTreeMap<&'a str, Target>,
}

pub(crate) fn read(tree: &Tree, report: &Report) -> Result<Reading> {
    let mut pbx = Pbx { item: report.add("system", "3CX"), code_preset: "3cx", ..Pbx::default() };
    let paths = tree.paths();
    let only = |ending: &str| match paths.as_slice() {
        [only] if only.to_ascii_lowercase().ends_with(ending) => Some(only),
        _ => None,
    };
    let version = match paths.iter().find(|path| path.ends_with("Db.xml")).or(only(".xml")) {
        Some(file) => Some(backup(tree, file, &mut pbx, report)?).filter(|version| !version.is_empty()),
        None => {
            let file = only("").or(paths.iter().find(|path| path.ends_with(".csv")));
            let file =
                file.ok_or_else(|| Error::of("the source", "has neither a `*Db.xml` nor a CSV file"))?;
            users::read(file, &tree.text(file)?, &mut pbx, report)?;
            None
        }
    };
    Ok(Reading { version, systems: vec![pbx] })
}

/// Returns the version of 3CX.
fn backup(tree: &Tree, file: &str, pbx: &mut Pbx, report: &Report) -> Result<String> {
    let root = xml::read(file, &tree.text(file)?)?;
    let tenant =
        root.at("Tenants/Tenant").filter(|tenant| root.name == "PhoneSystem" && tenant.at("DN").is_some());
    let tenant =
        tenant.ok_or_else(|| Error::at(file, root.line, "has no `PhoneSystem/Tenants/Tenant/DN`"))?;
    let targets = routes::targets(tenant);
    let backup = Backup { file, root: &root, tenant, tree, sounds: Sounds::new(tree), report, targets };
    root.text("fqdn/externalFqdn").clone_into(&mut pbx.domain);
    for dn in tenant.all("DN/*") {
        let item = backup.add(&dn.name, dn.text("Number"), dn);
        match dn.name.as_str() {
            "Extension" => extensions::read(&backup, dn, item, pbx),
            "ExternalLine" => lines::read(&backup, dn, item, pbx),
            _ => routes::read(&backup, dn, item, pbx),
        }
    }
    lines::outbound_rules(&backup, pbx);
    backup.read_settings(pbx);
    backup.report_rest();
    Ok(root.text("header/version").to_owned())
}

impl Backup<'_> {
    fn add(&self, kind: &str, name: &str, element: &Element) -> Item {
        self.report.add(kind, format!("{name} ({}:{})", self.file, element.line).trim())
    }

    /// The destination in an element with `To`, and `Internal` or `External`.
    fn destination(&self, element: Option<&Element>) -> Target {
        let Some(element) = element else { return Target::None };
        let external = element.at("External").map_or("", |one| one.own_text_or("Number"));
        self.target(
            element.text("To"),
            element.at("Internal").map_or("", |one| one.own_text_or("DN")),
            external,
        )
    }

    fn target(&self, kind: &str, dn: &str, external: &str) -> Target {
        match (kind, self.targets.get(dn)) {
            ("" | "None" | "EndCall", _) => Target::None,
            ("VoiceMail", _) => Target::Mailbox(dn.to_owned()),
            ("CallByName", _) => Target::Directory,
            ("External", _) if !external.is_empty() => Target::Number(external.to_owned()),
            (_, Some(target)) => target.clone(),
            (_, None) => Target::Unknown(format!("{kind} {dn}").trim().to_owned()),
        }
    }

    /// Adds a file to the prompts or the music, and returns its name. The XML can have a Windows path.
    fn add_audio(&self, kind: &str, path: &str, sounds: &mut Vec<Audio>) -> String {
        let file = path.rsplit(['/', '\\']).next().unwrap_or_default();
        let name = audio_stem(file).unwrap_or(file).to_owned();
        if !name.is_empty() && !sounds.iter().any(|known| known.name == name) {
            sounds.push(Audio {
                item: self.report.add(kind, file),
                audio: self.sounds.find(&name, ""),
                name: name.clone(),
            });
        }
        name
    }

    fn read_settings(&self, pbx: &mut Pbx) {
        let properties = self.tenant.all("Properties/TenantProperty");
        for property in properties.iter().filter(|one| one.text("Name").starts_with("BLACKLIST_")) {
            let caller = property.text("Value").to_owned();
            pbx.blocklist.push(Blocked {
                item: self.add("blocked caller", &caller, property),
                caller,
                ..Blocked::default()
            });
        }
        let mut all = properties.into_iter().chain(self.root.all("Parameters/Parameter"));
        if let Some(music) = all.find(|one| one.text("Name") == "MUSICONHOLDFILE") {
            let mut default = Vec::new();
            self.add_audio("music", music.text("Value"), &mut default);
            pbx.music.extend(default.into_iter().map(|file| Audio { name: "default".to_owned(), ..file }));
        }
    }

    /// Lists the other parts of the backup, each with its size.
    fn report_rest(&self) {
        let others = self.root.all("Tenants/Tenant").into_iter().skip(1);
        let parts = self.root.all("*").into_iter().chain(self.tenant.all("*")).chain(others);
        for part in parts.filter(|part| !READ.contains(&part.name.as_str()) && !part.all("*").is_empty()) {
            let item = self.add("settings", &format!("{}, {} entries", part.name, part.all("*").len()), part);
            let why = "Of the system's settings, only the blocklist, the music on hold and the office hours are taken.";
            self.report.reject(item, why);
        }
    }
}

#[cfg(test)]
mod tests;
