//! The import's tenants in a state in memory, which reads and checks each resource as a cluster does.

use std::collections::BTreeMap;

use md5::{Digest, Md5};
use serde_json::{Map, Value, json};
use tandem_state::config::apply_file::{ApplyFile, TenantSpec};
use tandem_state::config::diff::plan;
use tandem_state::config::{
    self, AnyResource, ConfigChange, Digests, Object, RateDeck, ReferenceReport, Resource, ResourceEnv, Trunk,
};
use tandem_state::emergency::setup;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{ClusterTime, Message, State, TenantId};

use super::hash;
use crate::{Error, Options};

macro_rules! lists {
    ($($variant:ident $list:ident $type:ident $noun:literal,)*) => {
        /// Where a resource is in the apply file.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum List { Tenant, Trunks, Files, $($variant,)* }

        impl List {
            pub(super) fn noun(self) -> &'static str {
                match self {
                    List::Tenant => "tenant",
                    List::Trunks => "trunk",
                    List::Files => "file",
                    $(List::$variant => $noun,)*
                }
            }

            fn key(self) -> &'static str {
                match self { $(List::$variant => stringify!($list),)* _ => "" }
            }

            fn change(self, tenant: &str, domain: &str, fields: Value) -> Result<ConfigChange, String> {
                match self {
                    List::Tenant | List::Files => change::<config::Tenant>(tenant, "", fields),
                    List::Trunks => change::<Trunk>("", "", fields),
                    $(List::$variant => change::<config::$type>(tenant, domain, fields),)*
                }
            }

            /// Parses the resources into their place.
            fn parse(self, values: Value, file: &mut ApplyFile, tenant: &mut TenantSpec) -> serde_json::Result<()> {
                match self {
                    List::Tenant | List::Files => tenant.own = serde_json::from_value(values)?,
                    List::Trunks => file.trunks = serde_json::from_value(values)?,
                    $(List::$variant => tenant.$list = serde_json::from_value(values)?,)*
                }
                Ok(())
            }
        }
    };
}

lists! {
    Extensions extensions Extension "extension",
    Mailboxes mailboxes SharedMailbox "shared mailbox",
    Queues queues Queue "queue",
    Rooms rooms Conference "conference room",
    RingGroups ring_groups RingGroup "ring group",
    NightModes night_modes NightMode "night mode",
    HolidayLists holiday_lists HolidayList "holiday list",
    Flows flows Callflow "call flow",
    Numbers numbers Number "number",
    KeyProfiles key_profiles KeyProfile "key profile",
    Devices devices Device "desk phone",
}

/// A field, or an entry of one, that the state has refused.
pub(super) struct Refused {
    pub(super) field: String,
    /// The entry of a list. It can hold a secret.
    pub(super) entry: Value,
    pub(super) why: String,
}

impl Refused {
    pub(super) fn note(&self) -> String {
        let part = if self.entry.is_null() { "" } else { "An entry of " };
        format!("{part}`{}` is not taken: {}.", self.field, super::line(&self.why, 300))
    }
}

pub(super) struct Finished {
    pub(super) tenant: Value,
    pub(super) trunks: Vec<Value>,
    pub(super) warnings: Vec<String>,
}

pub(super) struct Draft {
    /// With the finished tenants, so that a DID, MAC address, host or login that two of them claim is refused.
    finished: State,
    state: State,
    tenant: String,
    /// The first version of the tenant, and its files, as a load has them before it applies the file.
    first: Value,
    files: Vec<ConfigChange>,
    resources: BTreeMap<(List, String), Map<String, Value>>,
}

impl Draft {
    pub(super) fn new(options: &Options) -> crate::Result<Draft> {
        let mut state = State::default();
        state.common.apply_version = NEWEST_APPLY_VERSION;
        if !options.rate_deck.is_empty() {
            let currency = if options.currency.is_empty() { "USD" } else { &options.currency };
            let deck = RateDeck {
                name: options.rate_deck.clone(),
                currency: currency.to_owned(),
                ..RateDeck::default()
            };
            state = changed(&state, &[ConfigChange::put("", deck)])
                .map_err(|why| Error::of("--rate-deck", why))?;
        }
        let (tenant, first) = (String::new(), Value::Null);
        Ok(Draft {
            finished: state.clone(),
            state,
            tenant,
            first,
            files: Vec::new(),
            resources: BTreeMap::new(),
        })
    }

    pub(super) fn state(&self) -> &State {
        &self.state
    }

    /// Starts the next tenant, and forgets one that was not finished.
    pub(super) fn begin(&mut self, name: &str, tenant: Value) -> Result<(), String> {
        if self.finished.tenant_by_name(name).is_some() {
            return Err(format!("the import has another tenant {name}"));
        }
        (self.state, self.tenant, self.first) = (self.finished.clone(), name.to_owned(), tenant.clone());
        self.files.clear();
        self.resources.clear();
        self.put(List::Tenant, tenant)
    }

    pub(super) fn has(&self, list: List, key: &str) -> bool {
        self.resources.contains_key(&(list, key.to_owned()))
    }

    /// Whether any tenant has a trunk of this name.
    pub(super) fn has_trunk(&self, name: &str) -> bool {
        self.state.find::<Trunk>(TenantId::PROVIDER, name).is_some()
    }

    pub(super) fn put_file(&mut self, name: &str) -> Result<(), String> {
        let change =
            [ConfigChange::put(self.tenant.as_str(), Object { name: name.to_owned(), ..Object::default() })];
        self.state = changed(&self.state, &change)?;
        self.files.extend(change);
        Ok(())
    }

    /// Creates a resource, or sets these fields of it.
    pub(super) fn put(&mut self, list: List, fields: Value) -> Result<(), String> {
        let key = (list, key_of(&fields).to_owned());
        let mut all = self.resources.get(&key).cloned().unwrap_or_default();
        all.extend(into_map(fields));
        let given = all.clone().into_iter().filter(|(_, value)| !value.is_null()).collect();
        let domain = self.first.get("domain").and_then(Value::as_str).unwrap_or_default();
        self.state = changed(&self.state, &[list.change(&self.tenant, domain, given)?])?;
        self.resources.insert(key, all);
        Ok(())
    }

    /// Puts a resource with all `required` fields, and with those `optional` fields and entries that the state accepts.
    pub(super) fn put_some(
        &mut self,
        list: List,
        required: Value,
        optional: Value,
    ) -> Result<Vec<Refused>, String> {
        let (required, optional) = (into_map(required), into_map(optional));
        if self.put(list, required.clone().into_iter().chain(optional.clone()).collect()).is_ok() {
            return Ok(Vec::new());
        }
        self.put(list, required.clone().into())?;
        let (key, mut refused) = (required.into_iter().next(), Vec::new());
        for (field, value) in optional {
            let mut put = |value: Value| {
                self.put(list, key.clone().into_iter().chain([(field.clone(), value)]).collect())
            };
            let Err(why) = put(value.clone()) else { continue };
            let is_list = value.is_array();
            let entries: Vec<(String, Value)> = match value {
                Value::Array(entries) if !entries.is_empty() => {
                    entries.into_iter().map(|one| (String::new(), one)).collect()
                }
                Value::Object(entries)
                    if ["forward", "voicemail", "speed_dials"].contains(&field.as_str()) =>
                {
                    entries.into_iter().collect()
                }
                _ => {
                    refused.push(Refused { field, entry: Value::Null, why });
                    continue;
                }
            };
            let mut put_all = |kept: &[(String, Value)]| {
                let all = kept.iter().cloned();
                put(if is_list { all.map(|(_, entry)| entry).collect() } else { all.collect() })
            };
            let mut kept = Vec::new();
            // Halving finds the few faulty entries of a long list with few attempts.
            let mut parts = vec![entries.as_slice()];
            while let Some(part) = parts.pop() {
                let Err(why) = put_all(&[kept.as_slice(), part].concat()) else {
                    kept.extend_from_slice(part);
                    continue;
                };
                match part {
                    [(_, entry)] => refused.push(Refused { field: field.clone(), entry: entry.clone(), why }),
                    [] => {}
                    _ => parts.extend(<[_; 2]>::from(part.split_at(part.len() / 2)).into_iter().rev()),
                }
            }
        }
        Ok(refused)
    }

    /// Applies the tenant again with the apply file's parser and planner, in the steps of a load.
    pub(super) fn finish(&mut self) -> Result<Finished, String> {
        let (mut own, mut lists) = (Map::new(), BTreeMap::<List, Vec<Value>>::new());
        for ((list, _), fields) in std::mem::take(&mut self.resources) {
            if list == List::Tenant {
                own = fields
            } else {
                lists.entry(list).or_default().push(fields.into())
            }
        }
        let created = self.applied(&self.finished, vec![(List::Tenant, self.first.clone())])?;
        let all = lists.iter().map(|(list, values)| (*list, values.as_slice().into()));
        let all = all.chain([(List::Tenant, own.clone().into())]).collect();
        self.finished = self.applied(&changed(&created, &self.files)?, all)?;
        let references = ReferenceReport { state: &self.finished, is_for_operator: true };
        let warnings = self
            .finished
            .tenant_by_name(&self.tenant)
            .map(|(id, _)| [references.dangling(id), setup::clashes(&self.finished, id)].concat());
        let trunks = lists.remove(&List::Trunks).unwrap_or_default();
        own.extend(lists.into_iter().map(|(list, values)| (list.key().to_owned(), values.into())));
        Ok(Finished { tenant: own.into(), trunks, warnings: Message::texts(&warnings.unwrap_or_default()) })
    }

    fn applied(&self, state: &State, mut lists: Vec<(List, Value)>) -> Result<State, String> {
        let (mut file, mut tenant) = (ApplyFile::default(), TenantSpec::default());
        lists.insert(0, (List::Tenant, json!({"name": self.tenant})));
        for (list, values) in lists {
            list.parse(values, &mut file, &mut tenant).map_err(|error| error.to_string())?;
        }
        file.tenants = Some(vec![tenant]);
        changed(state, &plan(&file, state, false, &Offline).map_err(|error| error.to_string())?.changes)
    }
}

/// Reads one resource. The planner would visit all others of its list each time.
fn change<T: Resource + Into<AnyResource>>(
    owner: &str,
    domain: &str,
    fields: Value,
) -> Result<ConfigChange, String> {
    let mut resource: T = serde_json::from_value(fields).map_err(|error| error.to_string())?;
    resource.complete(None, domain, &Offline).map_err(|error| format!("{} {}", error.field, error.why))?;
    Ok(ConfigChange::put(owner, resource))
}

fn changed(state: &State, changes: &[ConfigChange]) -> Result<State, String> {
    ReferenceReport { state, is_for_operator: true }
        .preview(changes.iter())
        .map_err(|refusal| refusal.to_string())
}

fn into_map(value: Value) -> Map<String, Value> {
    if let Value::Object(fields) = value { fields } else { Map::new() }
}

/// The value of the first field.
pub(super) fn key_of(resource: &Value) -> &str {
    resource.as_object().and_then(|fields| fields.values().next()?.as_str()).unwrap_or_default()
}

/// Stands in for a node. Only its digests reach the output.
pub(super) struct Offline;

impl ResourceEnv for Offline {
    fn digests(&self, user: &str, domain: &str, password: &str) -> Digests {
        let text = format!("{user}:{domain}:{password}");
        Digests { md5: base16ct::lower::encode_string(&Md5::digest(&text)), sha256: hash(&text) }
    }

    fn derive_secret(&self, secret: &str) -> String {
        secret.to_owned()
    }

    fn now(&self) -> ClusterTime {
        ClusterTime::default()
    }

    fn generate_secret(&self) -> String {
        "0".repeat(32)
    }

    fn hash_password(&self, _: &str, known: &str) -> String {
        known.to_owned()
    }

    fn is_time_zone(&self, name: &str) -> bool {
        jiff::tz::TimeZone::get(name).is_ok()
    }
}
