//! Turns the model of each PBX into a staged tenant.
//!
//! The writer puts each resource into a [`Draft`], a state in memory, after those that it refers to. A refusal becomes
//! a line of the report, so the output always applies. Names come from the source's identifiers, so each run gives the
//! same ones.

pub(crate) mod audio;
mod devices;
mod draft;
mod extensions;
mod flows;
mod hours;
mod numbers;
mod permissions;
mod routes;
#[cfg(test)]
mod tests;
mod trunks;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};
use tandem_state::config::FeatureCodes;
use tandem_state::names::fold;

use self::draft::{Draft, List};
use self::numbers::{Place, Plan};
use crate::folder::{self, Conversion, WeakPassword};
use crate::model::Pbx;
use crate::report::{Item, Report};
use crate::{Error, Options, Result, Tree};

const BLOCKED_MAX: usize = 1_000;

struct Writer<'a> {
    pbx: &'a Pbx,
    tree: &'a Tree,
    report: &'a Report,
    options: &'a Options,
    draft: &'a mut Draft,
    plan: Plan<'a>,
    /// The resources that the routes have become, by their `id`.
    routes: BTreeMap<&'a str, Place>,
    /// Where the internal numbers and the DIDs lead.
    numbers: BTreeMap<String, Place>,
    /// The number of each mailbox, by its number in the source.
    mailboxes: BTreeMap<String, String>,
    /// The names of the uploaded files, by their kind and the source's name.
    files: BTreeMap<(&'static str, &'a str), String>,
    names: Names,
    tenant: folder::Tenant,
    weak_logins: Vec<String>,
    warnings: Vec<String>,
    /// The objects that are taken if the tenant as a whole is, with what they have become.
    taken: Vec<(Item, String)>,
}

pub(crate) fn write(
    systems: &mut [Pbx],
    tree: &Tree,
    report: &Report,
    options: &Options,
    conversion: &mut Conversion,
) -> Result<()> {
    let (mut draft, mut names) = (Draft::new(options)?, Names::default());
    let is_alone = systems.len() == 1;
    for pbx in systems {
        let chosen = |option: &str, own: &str| if option.is_empty() { own } else { option }.to_owned();
        if pbx.is_country_guessed && options.country.is_empty() {
            let how =
                format!("Its country code {} is that of most of the DIDs. Give --country.", pbx.country);
            report.approximate(pbx.item, how);
        }
        pbx.domain = chosen(&options.domain, &pbx.domain).to_ascii_lowercase();
        pbx.country = chosen(&options.country, &pbx.country).replace('+', "");
        pbx.timezone = chosen(&options.timezone, &pbx.timezone);
        pbx.tenant = chosen(&options.tenant, &pbx.tenant);
        if pbx.tenant.is_empty() {
            pbx.tenant = names.new_name(List::Tenant, &pbx.domain, &pbx.domain);
        }
        report.assign(pbx.item, &pbx.tenant);
        let mut writer = Writer::new(pbx, tree, report, options, &mut draft);
        match writer.write(conversion) {
            Ok(()) => {}
            Err(why) if is_alone => {
                let subject = format!("tenant {}", pbx.tenant);
                return Err(Error::of(&subject, why.strip_prefix(&format!("{subject} ")).unwrap_or(&why)));
            }
            Err(why) => {
                report.reject(pbx.item, sentence(&why));
                writer.taken.iter().for_each(|(item, _)| report.reject(*item, "Its tenant is not taken."));
                conversion.manifest.warnings.push(format!("{} is not taken: {why}", pbx.domain));
            }
        }
    }
    Ok(())
}

impl<'a> Writer<'a> {
    fn new(
        pbx: &'a Pbx,
        tree: &'a Tree,
        report: &'a Report,
        options: &'a Options,
        draft: &'a mut Draft,
    ) -> Self {
        Writer {
            pbx,
            tree,
            report,
            options,
            draft,
            plan: Plan::of(pbx),
            routes: BTreeMap::new(),
            numbers: BTreeMap::new(),
            mailboxes: BTreeMap::new(),
            files: BTreeMap::new(),
            names: Names::default(),
            tenant: folder::Tenant {
                name: pbx.tenant.clone(),
                domain: pbx.domain.clone(),
                ..Default::default()
            },
            weak_logins: Vec::new(),
            warnings: Vec::new(),
            taken: Vec::new(),
        }
    }

    fn write(&mut self, conversion: &mut Conversion) -> std::result::Result<(), String> {
        self.begin()?;
        self.write_audio();
        self.write_extensions();
        self.write_mailboxes();
        self.write_codes();
        self.write_routes();
        self.write_dids();
        self.write_extension_settings();
        self.write_devices();
        self.write_trunks();
        self.write_settings();
        self.warn_of_gaps();
        if self.tenant.missing_audio > 0 {
            let count = self.tenant.missing_audio;
            self.warn(&format!(
                "prompts, greetings or messages without their audio file: {count}; give the audio files (--audio)"
            ));
        }
        let finished = self.draft.finish()?;
        self.taken.iter().for_each(|(item, target)| self.report.take(*item, target));
        let (manifest, name) = (&mut conversion.manifest, &self.pbx.tenant);
        let weak = self.weak_logins.drain(..).map(|login| WeakPassword { tenant: name.clone(), login });
        manifest.weak_passwords.extend(weak);
        manifest.warnings.extend(self.warnings.iter().map(|warning| format!("{name}: {warning}")));
        manifest.warnings.extend(finished.warnings);
        manifest.tenants.push(std::mem::take(&mut self.tenant));
        conversion.tenants.push(finished.tenant);
        conversion.trunks.extend(finished.trunks);
        Ok(())
    }

    /// Says what an office usually has, and this one lacks.
    fn warn_of_gaps(&mut self) {
        let pbx = self.pbx;
        pbx.warnings.iter().for_each(|warning| self.warn(warning));
        let taken = pbx.extensions.iter().filter(|one| self.draft.has(List::Extensions, &one.number)).count();
        let (found, without_login) = (pbx.extensions.len(), self.tenant.without_login.len());
        if found == 0 {
            self.warn(
                "it has no extension, because the files that were read define no SIP phone with a number",
            );
        } else if taken < found {
            self.warn(&format!(
                "extensions that are not taken: {} of {found}; the report says why",
                found - taken
            ));
        }
        if without_login > 0 {
            self.warn(&format!(
                "extensions without a login: {without_login} of {found}; their phones cannot register"
            ));
        }
        if !pbx.trunks.is_empty() && !self.numbers.keys().any(|number| number.starts_with('+')) {
            self.warn(
                "it has a trunk but no DID, because no inbound route that is taken names a whole number",
            );
        }
    }

    fn begin(&mut self) -> std::result::Result<(), String> {
        let (pbx, options) = (self.pbx, self.options);
        let mut required = json!({"name": pbx.tenant, "domain": pbx.domain, "staged": true});
        for (field, value) in [("currency", &options.currency), ("timezone", &options.timezone)] {
            set_text(&mut required, field, value);
        }
        if !options.rate_deck.is_empty() {
            set(&mut required, "account", json!({"rate_deck": options.rate_deck}));
        }
        let mut optional = json!({});
        let rules = self.plan.rules.as_ref().map(|rules| json!(rules));
        match rules {
            Some(rules) if options.country.is_empty() => set(&mut optional, "dial_rules", rules),
            Some(rules) => set(&mut required, "dial_rules", rules),
            None => self.warn(
                "its country is unknown, so emergency and national numbers do not work; give the country (--country)",
            ),
        }
        self.draft.begin(&pbx.tenant, required)?;
        self.take(pbx.item, format!("tenant {}", pbx.tenant));
        set_text(&mut optional, "display_name", &line(&pbx.display_name, 128));
        set_text(&mut optional, "timezone", &pbx.timezone);
        set_text(&mut optional, "language", &pbx.language);
        if pbx.timezone.is_empty() {
            self.warn(
                "its time zone is unknown, so opening hours are in UTC; give the time zone (--timezone)",
            );
        }
        if !pbx.aliases.is_empty() {
            let aliases = pbx.aliases.iter().map(|alias| alias.to_ascii_lowercase());
            let aliases: BTreeSet<String> = aliases.filter(|alias| *alias != pbx.domain).collect();
            set(&mut optional, "domain_aliases", json!(aliases));
        }
        if pbx.records() {
            set(&mut optional, "recording", json!({}));
        }
        self.update_tenant(pbx.item, optional);
        Ok(())
    }

    /// One code can free the keys of another, so they are tried together first.
    fn write_codes(&mut self) {
        let pbx = self.pbx;
        let preset = if pbx.code_preset.is_empty() { "tandem" } else { pbx.code_preset };
        let mut codes: Map<String, Value> =
            pbx.codes.iter().map(|one| (one.feature.clone(), json!(one.code))).collect();
        let try_codes = |draft: &mut Draft, codes: &Map<String, Value>| {
            draft.put(
                List::Tenant,
                json!({"name": pbx.tenant, "feature_codes": {"preset": preset, "codes": codes}}),
            )
        };
        if try_codes(self.draft, &codes).is_err() {
            codes.clear();
            // A code of digits, such as a parking slot, can collide with an extension.
            let plain: FeatureCodes = serde_json::from_value(json!({"preset": preset})).unwrap_or_default();
            let digits = plain.by_name().into_iter().filter(|(_, code)| !code.starts_with('*'));
            if let Err(why) = try_codes(self.draft, &codes) {
                codes.extend(digits.map(|(feature, _)| (feature, json!(""))));
                self.warn(&format!("some of the usual feature codes are switched off: {why}"));
                for feature in codes.clone().keys() {
                    let mut fewer = codes.clone();
                    fewer.shift_remove(feature);
                    codes = if try_codes(self.draft, &fewer).is_ok() { fewer } else { codes };
                }
                let _ = try_codes(self.draft, &codes);
            }
            for (is_last, one) in
                [false, true].into_iter().flat_map(|last| pbx.codes.iter().map(move |one| (last, one)))
            {
                let mut more = codes.clone();
                more.insert(one.feature.clone(), json!(one.code));
                match try_codes(self.draft, &more) {
                    Ok(()) => codes = more,
                    Err(why) if is_last => self.report.reject(one.item, sentence(&why)),
                    Err(_) => {}
                }
            }
        }
        pbx.codes.iter().for_each(|one| self.take(one.item, format!("feature code {}", one.feature)));
    }

    /// The tenant's settings that name its resources.
    fn write_settings(&mut self) {
        let (pbx, mut settings) = (self.pbx, json!({}));
        let main = self.plan.did(&pbx.main_number).filter(|number| self.numbers.contains_key(number));
        set_text(&mut settings, "main_number", &main.unwrap_or_default());
        set_text(&mut settings, "hold_music", self.files.get(&("music", "default")).map_or("", |name| name));
        match (&pbx.provisioning, self.options.provision_until.as_str()) {
            (Some(_), "") if !pbx.devices.is_empty() => {
                self.note(pbx.item, "Its phones cannot fetch their configuration without --provision-until.");
            }
            (None, _) | (_, "") => {}
            (Some((username, password)), until) => {
                set(
                    &mut settings,
                    "old_provisioning",
                    json!({"username": username, "password": password, "until": until}),
                );
            }
        }
        self.update_tenant(pbx.item, settings);
        let blocked = pbx.blocklist.iter().filter(|one| one.extension.is_empty());
        let blocked: Vec<(Item, Value)> =
            blocked.map(|one| (one.item, json!(self.plan.caller(&one.caller)))).collect();
        self.put_entries("blocklist", &blocked, BLOCKED_MAX);
    }

    /// Sets one of the tenant's lists, of which each entry comes from a source object.
    fn put_entries(&mut self, field: &str, entries: &[(Item, Value)], most: usize) {
        let (mut list, mut refused) = (Vec::new(), BTreeMap::new());
        for (_, entry) in entries {
            if list.len() < most && !list.contains(entry) {
                list.push(entry.clone());
            }
        }
        let key = json!({"name": self.pbx.tenant});
        for one in self.draft.put_some(List::Tenant, key, json!({field: list})).unwrap_or_default() {
            refused.insert(one.entry.to_string(), sentence(&one.why));
        }
        let mut outcomes: BTreeMap<Item, (bool, Option<String>)> = BTreeMap::new();
        for (item, entry) in entries {
            let too_many =
                || (!list.contains(entry)).then(|| format!("The tenant's `{field}` has room for {most}."));
            let outcome = outcomes.entry(*item).or_default();
            match refused.get(&entry.to_string()).cloned().or_else(too_many) {
                Some(why) => outcome.1 = Some(why),
                None => outcome.0 = true,
            }
        }
        for (item, outcome) in outcomes {
            match outcome {
                (false, why) => self.report.reject(item, why.unwrap_or_default()),
                (true, why) => {
                    why.into_iter()
                        .for_each(|why| self.note(item, format!("A part of it is not taken. {why}")));
                    self.take(item, format!("tenant's {field}"));
                }
            }
        }
    }

    fn update_tenant(&mut self, item: Item, fields: Value) {
        let refused = self.draft.put_some(List::Tenant, json!({"name": self.pbx.tenant}), fields);
        for one in refused.unwrap_or_default() {
            self.note(item, one.note());
            self.warn(&format!("`{}` is not taken in full: {}", one.field, one.why));
        }
    }

    /// Creates a resource with as much of `optional` as Tandem accepts, or rejects the object. The first field of
    /// `required` is the key.
    fn create(&mut self, item: Item, list: List, required: Value, optional: Value) -> bool {
        match self.try_create(item, list, required, optional) {
            Ok(target) => self.take(item, target),
            Err(why) => {
                self.report.reject(item, sentence(&why));
                return false;
            }
        }
        true
    }

    /// Returns the resource's kind and key, or why it is refused.
    fn try_create(
        &mut self,
        item: Item,
        list: List,
        required: Value,
        optional: Value,
    ) -> std::result::Result<String, String> {
        let target = format!("{} {}", list.noun(), draft::key_of(&required));
        if self.draft.has(list, draft::key_of(&required)) {
            return Err(format!("another object has become {target}"));
        }
        self.draft.put_some(list, required, optional)?.iter().for_each(|one| self.note(item, one.note()));
        Ok(target)
    }

    /// Adds as much of `fields` to a resource as Tandem accepts.
    fn update(&mut self, item: Item, list: List, key: Value, fields: Value) -> Vec<draft::Refused> {
        let refused = self.draft.put_some(list, key, fields).unwrap_or_default();
        refused.iter().for_each(|one| self.note(item, one.note()));
        refused
    }

    fn take(&mut self, item: Item, target: String) {
        self.taken.push((item, target));
    }

    fn note(&self, item: Item, how: impl Into<String>) {
        self.report.approximate(item, how);
    }

    fn warn(&mut self, warning: &str) {
        self.warnings.push(line(warning, 500));
    }

    /// The nearest value that Tandem accepts.
    fn fit(&self, item: Item, what: &str, value: u32, range: RangeInclusive<u32>) -> u32 {
        let fitted = value.clamp(*range.start(), *range.end());
        if fitted != value {
            self.note(item, format!("The {what} is {fitted} instead of {value}."));
        }
        fitted
    }

    /// A duration. `null` restores the default.
    fn seconds(&self, item: Item, what: &str, value: Option<u32>, range: RangeInclusive<u32>) -> Value {
        json!(value.map(|value| format!("{}s", self.fit(item, &format!("{what} in seconds"), value, range))))
    }

    fn label(&self, item: Item, text: &str, bytes: usize) -> String {
        let label = line(text, bytes);
        if label != text.trim() {
            self.note(item, "A name is shortened, or has lost its control characters.");
        }
        label
    }
}

impl Pbx {
    fn records(&self) -> bool {
        use crate::model::Action;
        let records = |action: &Action| match action {
            Action::Queue(queue) => queue.record,
            Action::Conference(room) => room.record,
            _ => false,
        };
        self.extensions.iter().any(|one| one.record) || self.routes.iter().any(|one| records(&one.action))
    }
}

/// The names that are in use.
#[derive(Default)]
struct Names(BTreeSet<(List, String)>);

impl Names {
    /// A name of lower-case letters, digits and `-`. One that is too long or in use gets a hash of `identity`.
    fn new_name(&mut self, list: List, text: &str, identity: &str) -> String {
        let mut name = slug(text);
        let mut suffix = hash(identity);
        while !(1..=56).contains(&name.len()) || !self.0.insert((list, name.clone())) {
            let start: String = slug(text).chars().take(47).collect();
            name = slug(&format!("{start}-{}", suffix.get(..8).unwrap_or_default()));
            suffix = hash(&suffix);
        }
        name
    }
}

fn slug(text: &str) -> String {
    let folded = fold(text);
    let words = folded.split(|one: char| !one.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<&str>>().join("-")
}

pub(crate) fn hash(bytes: impl AsRef<[u8]>) -> String {
    base16ct::lower::encode_string(&Sha256::digest(bytes))
}

/// The text on one line of at most this many bytes.
pub(crate) fn line(text: &str, bytes: usize) -> String {
    let text = text.replace(char::is_control, " ");
    let text = text.trim();
    text.get(..text.floor_char_boundary(bytes)).unwrap_or_default().to_owned()
}

fn sentence(why: &str) -> String {
    format!("Tandem refuses it: {}.", line(why, 500))
}

fn set(object: &mut Value, field: &str, value: Value) {
    object.as_object_mut().map(|fields| fields.insert(field.to_owned(), value));
}

fn set_text(object: &mut Value, field: &str, text: &str) {
    if !text.is_empty() {
        set(object, field, json!(text));
    }
}
