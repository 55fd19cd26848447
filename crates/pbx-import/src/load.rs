//! Loads an import folder into a cluster through its HTTP API, one tenant at a time.
//!
//! A tenant is created first, then its prompts are uploaded, because call flows must name files that exist, and then
//! the rest is applied. Each step can be repeated, so a second load continues an interrupted one.

mod claims;
mod files;
mod merge;
mod messages;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde::Serialize;
use serde_json::{Map, Value, json};

use self::merge::Fingerprints;
use crate::folder::{Manifest, Object, Tenant};

/// The fields that a tenant is created with. The others can name its resources.
const FIRST_FIELDS: [&str; 7] = ["name", "domain", "staged", "currency", "timezone", "account", "reseller"];
/// The lists that the importers write, each with the field that identifies a resource.
const LISTS: [(&str, &str); 12] = [
    ("extensions", "number"),
    ("mailboxes", "number"),
    ("queues", "name"),
    ("rooms", "name"),
    ("ring_groups", "name"),
    ("night_modes", "name"),
    ("holiday_lists", "name"),
    ("flows", "name"),
    ("numbers", "number"),
    ("key_profiles", "name"),
    ("devices", "mac"),
    ("trunks", "name"),
];
/// The fields that name prompts or music.
const AUDIO_FIELDS: [&str; 4] = ["start", "steps", "music", "hold_music"];
const AGAIN: &str = "load the folder again to continue";
const JSON: &str = "application/json";

/// Sends a request, given its method, its path and query, its media type and its body. Returns the status and the body
/// of the response, or why there is none.
pub type Exchange<'a> = dyn FnMut(&str, &str, &str, Vec<u8>) -> Result<(u16, Vec<u8>), String> + 'a;

#[derive(Debug, Default, Serialize)]
pub struct Loaded {
    pub changes: Vec<String>,
    pub warnings: Vec<String>,
    /// The tenants and the files that the cluster has refused.
    pub failures: Vec<String>,
}

enum Fault {
    /// The cluster refuses this request, and may accept others.
    Refused(u16, String),
    Fatal(String),
}

struct Loader<'a, 'b> {
    folder: &'a Path,
    manifest: &'a Manifest,
    exchange: &'a mut Exchange<'b>,
    dry_run: bool,
    loaded: Loaded,
    /// The tenant that the last apply has created.
    created: Option<String>,
}

/// The load of one tenant.
struct Job<'a> {
    listed: &'a Tenant,
    /// The tenant's path in the API.
    base: String,
    objects: Vec<Object>,
    prints: Fingerprints,
}

/// The fields to send, by the list and the key of their resource. Both are empty for the tenant's own.
type Changes = BTreeMap<(&'static str, String), Map<String, Value>>;

/// `apply` is the folder's apply file. A tenant that is refused does not stop the others.
pub fn load(
    folder: &Path,
    manifest: &Manifest,
    apply: Value,
    dry_run: bool,
    exchange: &mut Exchange<'_>,
) -> Loaded {
    let mut loader = Loader { folder, manifest, exchange, dry_run, loaded: Loaded::default(), created: None };
    match loader.load(apply) {
        Ok(()) => {}
        Err(Fault::Fatal(why)) => loader.loaded.failures.push(why),
        Err(Fault::Refused(_, why)) => {
            loader.loaded.failures.push(format!("the provider's resources: {why}"))
        }
    }
    loader.loaded
}

fn text<'a>(value: &'a Value, field: &str) -> &'a str {
    value.get(field).and_then(Value::as_str).unwrap_or_default()
}

fn list<'a>(value: &'a Value, field: &str) -> &'a [Value] {
    value.get(field).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

fn encode(text: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    text.bytes()
        .map(|byte| if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}

impl Loader<'_, '_> {
    fn load(&mut self, apply: Value) -> Result<(), Fault> {
        let mut rest = if let Value::Object(lists) = apply { lists } else { Map::new() };
        let mut take =
            |name| if let Some(Value::Array(all)) = rest.shift_remove(name) { all } else { Vec::new() };
        let (tenants, mut trunks) = (take("tenants"), BTreeMap::<String, Vec<Value>>::new());
        for trunk in take("trunks") {
            let is_listed = tenants.iter().any(|tenant| text(tenant, "name") == text(&trunk, "tenant"));
            trunks
                .entry(if is_listed { text(&trunk, "tenant").to_owned() } else { String::new() })
                .or_default()
                .push(trunk);
        }
        // The operator may have added the provider's own resources to the file, such as the rate deck.
        rest.extend(trunks.remove("").map(|trunks| ("trunks".to_owned(), trunks.into())));
        if !rest.is_empty() {
            self.apply(&rest.into(), true)?;
        }
        let (manifest, mut objects) = (self.manifest, BTreeMap::<&str, Vec<Object>>::new());
        for object in &manifest.objects {
            objects.entry(object.tenant.as_deref().unwrap_or_default()).or_default().push(object.clone());
        }
        for tenant in tenants {
            let name = text(&tenant, "name").to_owned();
            let Some(listed) = manifest.tenants.iter().find(|listed| listed.name == name) else {
                self.loaded
                    .failures
                    .push(format!("{name}: import.json lacks it; rename a tenant with --tenant"));
                continue;
            };
            let (trunks, objects) = (trunks.remove(&name), objects.remove(name.as_str()));
            match self.load_tenant(listed, tenant, trunks.unwrap_or_default(), objects.unwrap_or_default()) {
                Err(Fault::Refused(_, why)) => self.loaded.failures.push(format!("{name}: {why}")),
                other => other?,
            }
        }
        Ok(())
    }

    fn load_tenant(
        &mut self,
        listed: &Tenant,
        tenant: Value,
        trunks: Vec<Value>,
        objects: Vec<Object>,
    ) -> Result<(), Fault> {
        let base = format!("/v1/tenants/{}", encode(&listed.name));
        let (existing, former) = (self.get_json(&base)?, self.get_json(&format!("{base}/migration/report"))?);
        let is_staged = existing.get("staged") == Some(&Value::Bool(true));
        let is_other = existing.get("domain") != tenant.get("domain") || (former.is_null() && !is_staged);
        let mut fields = if let Value::Object(fields) = tenant { fields } else { Map::new() };
        if existing.is_null() {
            let first = fields.iter().filter(|(field, _)| FIRST_FIELDS.contains(&field.as_str()));
            let first: Value = first.map(|(field, value)| (field.clone(), value.clone())).collect();
            self.apply(&json!({"tenants": [first]}), false)?;
            self.created = Some(listed.name.clone());
        } else if is_other {
            let why = "the cluster has another tenant of this name; convert again with another --tenant";
            return Err(Fault::Refused(409, why.to_owned()));
        }
        fields.shift_remove("staged");
        fields.insert("trunks".to_owned(), trunks.into());
        if !fields.contains_key("account") && !existing.get("account").is_some_and(Value::is_object) {
            let how =
                "so its calls over the provider's trunks are free; give it one, or a rate deck (--rate-deck)";
            self.loaded.warnings.push(format!("{}: it has no `account`, {how}", listed.name));
        }
        let prints = former.get("fingerprints").and_then(|all| serde_json::from_value(all.clone()).ok());
        let mut job = Job { listed, base, objects, prints: Fingerprints(prints.unwrap_or_default()) };
        let lines = self.loaded.changes.len();
        let configured = self.configure(&mut job, fields);
        if matches!(configured, Err(Fault::Refused(..))) && existing.is_null() && !self.dry_run {
            // An empty tenant could be activated by mistake.
            if self.send("DELETE", &job.base, "", Vec::new()).is_ok() {
                self.loaded.changes.truncate(lines.saturating_sub(1));
            }
        }
        configured?;
        // The fingerprints are stored also if the upload of the voicemail is interrupted.
        let mut unplayed = listed.files.iter().filter(|file| !file.is_played());
        let rest = self.follow_mailboxes(&mut job);
        let rest = rest.and_then(|()| unplayed.try_for_each(|file| self.load_file(&mut job, file)));
        let rest = rest.and_then(|()| self.set_balance(&mut job));
        rest.and(self.store_report(&job, &former))
    }

    /// Uploads the prompts, and applies the fields that have changed at the source.
    fn configure(&mut self, job: &mut Job<'_>, mut fields: Map<String, Value>) -> Result<(), Fault> {
        let listed = job.listed;
        listed.files.iter().filter(|file| file.is_played()).try_for_each(|file| self.load_file(job, file))?;
        let played: BTreeSet<String> = listed.files.iter().map(|file| file.target()).collect();
        let lacks_audio = listed.missing_audio > 0
            && job.prints.0.keys().any(|name| name.starts_with("file ") && !played.contains(name));
        if lacks_audio {
            let why =
                "the import lacks prompts that an earlier one had, so the existing call flows and music stay";
            self.loaded.warnings.push(format!("{}: {why}; convert again with --audio", listed.name));
        }
        let mut changes = Changes::new();
        let first_extension = fields.get("extensions").and_then(|all| all.get(0)?.get("number")).cloned();
        for (list, key_field) in LISTS.into_iter().chain([("", "name")]) {
            let sources = match fields.shift_remove(list) {
                Some(Value::Array(all)) => all,
                _ if list.is_empty() => vec![std::mem::take(&mut fields).into()],
                _ => continue,
            };
            let present = self.present(job, list, key_field, &sources)?;
            for source in sources.iter().filter_map(Value::as_object) {
                let key = source.get(key_field).and_then(Value::as_str).unwrap_or_default();
                let has_no_login =
                    list == "extensions" && listed.without_login.iter().any(|number| number == key);
                // The provider completes these two, and the import has only their first form.
                let is_providers = |field: &str| {
                    ["account", "recording"].contains(&field)
                        && present.get(key).and_then(|one| one.get(field)).is_some_and(Value::is_object)
                };
                let is_frozen = |field: &str| {
                    is_providers(field)
                        || (lacks_audio && AUDIO_FIELDS.contains(&field))
                        || (has_no_login && field == "password_digest")
                };
                let name = if list.is_empty() { "tenant".to_owned() } else { format!("{list}/{key}") };
                let mut merged = job.prints.merge(&name, source, present.get(key), &is_frozen);
                if !merged.conflicts.is_empty() {
                    self.warn_of_conflict(job, &format!("{name} ({})", merged.conflicts.join(", ")));
                }
                if !merged.replaced_secrets.is_empty() {
                    let (tenant, fields) = (&listed.name, merged.replaced_secrets.join(", "));
                    let why = "has changed at the source, whose password or PIN replaces the one in Tandem";
                    self.loaded.warnings.push(format!("{tenant}: {name} ({fields}) {why}"));
                }
                if merged.send.is_empty() {
                    continue;
                } else if self.dry_run && self.created.is_none() {
                    let fields = merged.send.keys().map(String::as_str).collect::<Vec<&str>>().join(", ");
                    let line = if present.contains_key(key) {
                        format!("~ {}: {name} {fields}", listed.name)
                    } else {
                        format!("+ {}: {name}", listed.name)
                    };
                    self.loaded.changes.push(line);
                }
                merged.send.insert(key_field.to_owned(), json!(key));
                changes.insert((list, key.to_owned()), merged.send);
            }
        }
        if self.dry_run {
            self.created = None;
            return self.check_claims(&claims::file(&listed.name, &changes, first_extension.as_ref()));
        }
        self.apply_changes(job, &changes)
    }

    /// Fails if the file collides with the cluster. Any other refusal may only follow from what the file leaves out.
    fn check_claims(&mut self, file: &Value) -> Result<(), Fault> {
        match self.send("POST", "/v1/config?dry_run=true", JSON, file.to_string().into()) {
            Err(Fault::Refused(_, why)) if !why.contains("belongs to") && !why.contains("overlaps") => Ok(()),
            other => other.map(drop),
        }
    }

    fn apply_changes(&mut self, job: &mut Job<'_>, changes: &Changes) -> Result<(), Fault> {
        let of = |list: &str| -> Vec<Value> {
            changes
                .iter()
                .filter(|((own, _), _)| *own == list)
                .map(|(_, fields)| fields.clone().into())
                .collect()
        };
        let mut tenant = changes.get(&("", job.listed.name.clone())).cloned().unwrap_or_default();
        tenant.insert("name".to_owned(), json!(job.listed.name));
        tenant.extend(
            LISTS
                .iter()
                .filter(|(list, _)| *list != "trunks")
                .map(|(list, _)| ((*list).to_owned(), of(list).into())),
        );
        self.apply(&json!({"tenants": [tenant], "trunks": of("trunks")}), true)?;
        for (list, key_field) in LISTS.into_iter().chain([("", "name")]) {
            let present = self.present(job, list, key_field, &of(list))?;
            for ((_, key), fields) in changes.iter().filter(|((own, _), _)| *own == list) {
                let name = if list.is_empty() { "tenant".to_owned() } else { format!("{list}/{key}") };
                job.prints.confirm(&name, fields.keys(), present.get(key));
            }
        }
        Ok(())
    }

    /// The cluster's resources of one list by their key, if any is wanted.
    fn present(
        &mut self,
        job: &Job<'_>,
        name: &str,
        key_field: &str,
        wanted: &[Value],
    ) -> Result<BTreeMap<String, Value>, Fault> {
        let (mut found, mut cursor) = (Vec::new(), Some(String::new()));
        if name.is_empty() || name == "trunks" {
            for one in wanted {
                let path = if name.is_empty() {
                    job.base.clone()
                } else {
                    format!("/v1/trunks/{}", encode(text(one, "name")))
                };
                found.push(self.get_json(&path)?);
            }
            cursor = None;
        }
        while let Some(after) = cursor.filter(|_| !wanted.is_empty()) {
            let page =
                self.get_json(&format!("{}/{}?limit=1000{after}", job.base, name.replace('_', "-")))?;
            found.extend_from_slice(list(&page, "items"));
            cursor = page
                .get("next_cursor")
                .and_then(Value::as_str)
                .map(|next| format!("&cursor={}", encode(next)));
        }
        Ok(found.into_iter().map(|one| (text(&one, key_field).to_owned(), one)).collect())
    }

    fn warn_of_conflict(&mut self, job: &Job<'_>, what: &str) {
        let name = &job.listed.name;
        self.loaded
            .warnings
            .push(format!("{name}: {what} has changed at the source and in Tandem, whose version stays"));
    }

    fn store_report(&mut self, job: &Job<'_>, former: &Value) -> Result<(), Fault> {
        let (Manifest { system, version, weak_passwords, .. }, name) = (self.manifest, &job.listed.name);
        let weak: Vec<_> = weak_passwords.iter().filter(|one| one.tenant == *name).collect();
        let report = json!({"system": system, "version": version, "objects": job.objects, "weak_passwords": weak,
            "fingerprints": job.prints.0});
        if !self.dry_run {
            self.send("PUT", &format!("{}/migration/report", job.base), JSON, report.to_string().into())?;
        }
        let present: BTreeSet<&str> = job.objects.iter().filter_map(|one| one.target.as_deref()).collect();
        let is_audio = |target: &str| target.starts_with("file ") || target.contains(" greeting of ");
        let is_named = |target: &&str| {
            let is_other = target.is_empty()
                || ["message ", "balance ", "tenant"].iter().any(|kind| target.starts_with(kind));
            !is_other && (job.listed.missing_audio == 0 || !is_audio(target))
        };
        let before: BTreeSet<&str> =
            list(former, "objects").iter().map(|one| text(one, "target")).filter(is_named).collect();
        let gone = before
            .difference(&present)
            .map(|target| format!("{name}: {target} has left the source, and stays until you delete it"));
        self.loaded.warnings.extend(gone);
        let state = self.get_json(&format!("{}/migration", job.base))?;
        for collision in list(&state, "collisions").iter().filter_map(Value::as_str) {
            if !self.loaded.warnings.iter().any(|known| known == collision) {
                self.loaded.warnings.push(format!("{name}: {collision}"));
            }
        }
        Ok(())
    }

    fn apply(&mut self, file: &Value, with_warnings: bool) -> Result<(), Fault> {
        let path = format!("/v1/config?dry_run={}", self.dry_run);
        let applied = parse(&self.send("POST", &path, JSON, file.to_string().into())?);
        let lines = |field| list(&applied, field).iter().filter_map(Value::as_str).map(str::to_owned);
        // A new tenant is completed in a second step, which is not a change to the operator.
        let created = self.created.take().map(|name| format!("~ tenant {name} "));
        self.loaded.changes.extend(
            lines("changes").filter(|line| created.as_ref().is_none_or(|start| !line.starts_with(start))),
        );
        self.loaded.warnings.extend(lines("warnings").filter(|_| with_warnings));
        Ok(())
    }

    /// `None` if it does not exist.
    fn get(&mut self, path: &str) -> Result<Option<Vec<u8>>, Fault> {
        match self.send("GET", path, "", Vec::new()) {
            Err(Fault::Refused(404, _)) => Ok(None),
            other => other.map(Some),
        }
    }

    /// `null` if it does not exist.
    fn get_json(&mut self, path: &str) -> Result<Value, Fault> {
        Ok(parse(&self.get(path)?.unwrap_or_default()))
    }

    fn send(&mut self, method: &str, path: &str, media_type: &str, body: Vec<u8>) -> Result<Vec<u8>, Fault> {
        let (status, body) = (self.exchange)(method, path, media_type, body)
            .map_err(|why| Fault::Fatal(format!("{why}; {AGAIN}")))?;
        if (200..300).contains(&status) {
            return Ok(body);
        }
        let problem = parse(&body);
        let subject =
            Some(text(&problem, "subject")).filter(|one| !one.is_empty()).unwrap_or(text(&problem, "field"));
        let why = match (subject, text(&problem, "detail")) {
            (_, "") => format!("the node answered {status}"),
            ("" | "body", detail) => detail.to_owned(),
            (subject, detail) if detail.contains("overlaps the addresses of trunk") => {
                format!("{subject}: {detail}; to share a carrier, give both trunks `brings` or a `domain`")
            }
            (subject, detail) => format!("{subject}: {detail}"),
        };
        Err(if [400, 402, 404, 409, 413, 415, 422].contains(&status) {
            Fault::Refused(status, why)
        } else if status == 401 || status == 403 {
            Fault::Fatal(format!("{why}; a load needs an operator's token"))
        } else {
            Fault::Fatal(format!("{why}; {AGAIN}"))
        })
    }
}

fn parse(body: &[u8]) -> Value {
    serde_json::from_slice(body).unwrap_or_default()
}
