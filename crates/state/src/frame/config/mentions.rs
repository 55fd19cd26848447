//! The fields that hold a number which is looked up only at call time, such as a forward or a BLF key.
//!
//! Unlike a [`Reference`], such a *mention* may lead nowhere: the state machine neither checks it nor indexes it. A
//! field is marked `dialled`. The functions below are for fields whose meaning depends on another field.

use tandem_encoding::Dialled;

use crate::config::*;
use crate::ids::TenantId;
use crate::numbers::dial_plan;
use crate::numbers::dialled::e164;
use crate::tables::State;

/// The kind of number that a field takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Expected {
    /// Anything that an extension can dial.
    Destination,
    Extension,
    /// The name of a resource that may refer back to the holder, so that neither could be created first.
    Named(Kind),
    /// Any number, because the field only presents it or compares callers with it.
    Identity,
}

/// A number in a field of a resource.
#[derive(Debug)]
pub(super) struct Mention<'a> {
    /// The type of the resource that has the field.
    pub(super) kind: Kind,
    pub(super) key: &'a str,
    /// The field's path, such as `forward.busy`.
    pub(super) field: String,
    pub(super) number: &'a str,
    pub(super) expected: Expected,
}

/// Where a mention leads.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Target {
    /// An extension or a number of the tenant.
    Own(Reference),
    /// A PSTN number, an emergency number or a feature code.
    Other,
    Nowhere,
}

impl Mention<'_> {
    /// Looks the number up as routing does.
    pub(super) fn target(&self, state: &State, tenant: TenantId) -> Target {
        let own = |kind, key: &str| {
            let reference = Reference { kind, key: key.to_owned() };
            state.has(tenant, &reference).then_some(Target::Own(reference))
        };
        let is_code = |of: TenantId| CodeTable::of(state, of).find(self.number).is_some();
        // The provider has the default table. One of its codes that the tenant has changed leads nowhere.
        let is_other_code = || self.number.starts_with('*') && !is_code(TenantId::PROVIDER);
        if let Expected::Named(kind) = self.expected {
            return own(kind, self.number).unwrap_or(Target::Nowhere);
        }
        let feature_code = || (is_code(tenant) || is_other_code()).then_some(Target::Other);
        let found = own(Kind::Extension, self.number).or_else(feature_code);
        if found.is_some() || self.expected == Expected::Extension {
            return found.unwrap_or(Target::Nowhere);
        }
        let public = match self.expected {
            Expected::Identity => {
                e164(state.tenant(tenant).and_then(|one| one.dial_rules.as_ref()), self.number)
            }
            _ => dial_plan::external(state, tenant, self.number).map(|external| external.number),
        };
        let is_valid = dial_plan::leads_out(state, tenant, self.number)
            || state.is_emergency(tenant, self.number)
            || self.expected == Expected::Identity;
        let otherwise = if is_valid { Target::Other } else { Target::Nowhere };
        let number = own(Kind::Number, public.as_deref().unwrap_or(self.number));
        number.or_else(|| own(Kind::SharedMailbox, self.number)).unwrap_or(otherwise)
    }
}

macro_rules! with_mentions {
    ($($type:ident $of:ident,)*) => {
        /// The mentions of all resources of a tenant.
        pub(super) fn of_tenant(state: &State, tenant: TenantId) -> impl Iterator<Item = Mention<'_>> {
            let kinds = Kind::ALL.iter().filter(|kind| kind.info().marked.has_numbers);
            let owned = kinds.flat_map(move |kind| state.config().owned_by(*kind, tenant));
            let marked = owned.flat_map(|one| of_marks(&**one));
            marked$(.chain(state.all_of::<$type>(tenant).flat_map($of)))*
        }

        /// The mentions of one resource.
        pub(super) fn of_resource(resource: &AnyResource) -> Vec<Mention<'_>> {
            let others = match resource {
                $(AnyResource::$type(one) => $of(one),)*
                AnyResource::User(user) => of_user(user),
                _ => Vec::new(),
            };
            of_marks(resource.erased()).chain(others).collect()
        }
    };
}

with_mentions! {

    Callflow of_callflow,
    RingGroup of_ring_group,
    Rota of_rota,
    Queue of_queue,
    Device of_device,
    KeyProfile of_key_profile,
    ScheduledCall of_scheduled_call,
}

fn of_marks(holder: &DynResource) -> impl Iterator<Item = Mention<'_>> {
    let numbers =
        holder.numbers().into_iter().filter(|(.., number)| !["", VOICEMAIL].contains(&number.as_str()));
    numbers.map(|(field, kind, number)| {
        let expected = match kind {
            Dialled::Destination => Expected::Destination,
            Dialled::Extension => Expected::Extension,
            Dialled::Identity => Expected::Identity,
        };
        Mention { kind: holder.kind(), key: holder.key(), field, number, expected }
    })
}

/// Collects the mentions of one resource.
struct Fields<'a, T> {
    holder: &'a T,
    found: Vec<Mention<'a>>,
}

impl<'a, T: ResourceTable> Fields<'a, T> {
    fn of(holder: &'a T) -> Self {
        Fields { holder, found: Vec::new() }
    }

    fn add_overflow(&mut self, overflow: Option<&'a RingOverflow>) {
        let (expected, to) = match overflow {
            Some(RingOverflow::Flow(name)) => (Expected::Named(Kind::Callflow), name),
            Some(RingOverflow::RingGroup(name)) => (Expected::Named(Kind::RingGroup), name),
            Some(RingOverflow::Rota(name)) => (Expected::Named(Kind::Rota), name),
            Some(RingOverflow::Number(number)) => (Expected::Destination, number),
            _ => return,
        };
        self.add("overflow", expected, [to]);
    }

    fn add_keys(&mut self, field: &str, keys: &'a [PhoneKey]) {
        let values = |kind: KeyType| keys.iter().filter(move |key| key.kind == kind).map(|key| &key.value);
        self.add(field, Expected::Extension, values(KeyType::Blf));
        self.add(field, Expected::Destination, values(KeyType::SpeedDial));
    }

    fn add(&mut self, field: &str, expected: Expected, numbers: impl IntoIterator<Item = &'a String>) {
        let (kind, key) = (T::KIND, self.holder.key());
        for number in numbers.into_iter().filter(|number| !number.is_empty()) {
            self.found.push(Mention { kind, key, field: field.to_owned(), number, expected });
        }
    }
}

fn of_callflow(flow: &Callflow) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(flow);
    for (name, step) in &flow.steps {
        let expected = if step.kind() == "supervise" { Expected::Extension } else { Expected::Destination };
        fields.add(&format!("steps.{name}"), expected, step.numbers());
        fields.add(&format!("steps.{name}"), Expected::Named(Kind::Callflow), step.flow_target());
    }
    fields.found
}

fn of_ring_group(group: &RingGroup) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(group);
    let external = group.members.iter().filter(|member| member.is_external());
    fields.add("members", Expected::Destination, external.map(|member| &member.to));
    fields.add_overflow(group.overflow.as_ref());
    fields.found
}

fn of_rota(rota: &Rota) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(rota);
    fields.add("members", Expected::Destination, rota.numbers().filter(|number| number.starts_with('+')));
    fields.add_overflow(rota.overflow.as_ref());
    fields.found
}

fn of_queue(queue: &Queue) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(queue);
    for (field, to) in queue.destinations() {
        to.named().into_iter().for_each(|(kind, name)| fields.add(field, Expected::Named(kind), [name]));
        fields.add(field, Expected::Destination, &to.number);
    }
    fields.found
}

fn of_device(device: &Device) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(device);

    fields.add_keys("function_keys", device.own_keys());
    fields.found
}

fn of_key_profile(profile: &KeyProfile) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(profile);
    fields.add_keys("keys", &profile.keys);
    fields.found
}

fn of_scheduled_call(call: &ScheduledCall) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(call);
    // The calling extension is a reference, and a queue callback is not configuration.
    if call.callback.is_none() && call.calling_extension() != call.calls {
        fields.add("calls", Expected::Destination, [&call.calls]);
    }
    if let ScheduledTarget::Number(number) = &call.to {
        fields.add("to.number", Expected::Destination, [number]);
    }
    fields.found
}

/// The extension of a provider's user, which belongs to the user's `tenant`.
pub(super) fn of_user(user: &User) -> Vec<Mention<'_>> {
    let mut fields = Fields::of(user);
    fields.add("extension", Expected::Extension, user.tenant.as_ref().and(user.extension.as_ref()));
    fields.found
}
