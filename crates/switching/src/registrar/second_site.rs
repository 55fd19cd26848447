//! Plain registrations of one phone at two sites. Without a `reg-id`, both have the same key, and each would replace
//! the other. The one at the second site therefore gets a key of its own.

use std::borrow::Borrow;

use tandem_state::{Binding, BindingKey, ClusterTime, Flow, State};

/// Stands for the missing `reg-id`. RFC 5626 allows only lower values.
pub(super) const REG_ID: u32 = u32::MAX;
/// Follows the contact URI. A contact has no spaces.
const SUFFIX: &str = " 2";

/// The key of a phone's second registration. An RFC 5626 flow has none.
fn second(key: &BindingKey) -> Option<BindingKey> {
    match key {
        BindingKey::Instance(urn, 0) => Some(BindingKey::Instance(urn.clone(), REG_ID)),
        BindingKey::Instance(..) => None,
        BindingKey::Contact(uri) => Some(BindingKey::Contact(format!("{uri}{SUFFIX}"))),
    }
}

/// The text of a contact key without the mark of a second registration.
pub(super) fn first_key(key: &BindingKey) -> Option<&str> {
    match key {
        BindingKey::Contact(uri) => Some(uri.strip_suffix(SUFFIX).unwrap_or(uri)),
        BindingKey::Instance(..) => None,
    }
}

/// A REGISTER's contact, as far as it selects a binding.
pub(super) struct Registration<'a> {
    pub(super) key: BindingKey,
    pub(super) call_id: &'a str,
    pub(super) flow: &'a Flow,
    pub(super) is_removal: bool,
}

impl Registration<'_> {
    /// The key of the binding that the contact creates, updates or removes.
    pub(super) fn resolve(self, state: &State, bound: &[&Binding]) -> BindingKey {
        let find = |key: &BindingKey| bound.iter().copied().find(|binding| binding.spec.key == *key);
        let first = find(&self.key);
        if bound.is_empty() || first.is_some_and(|first| first.spec.call_id == self.call_id) {
            return self.key;
        }
        let Some(second_key) = second(&self.key) else { return self.key };
        let is_here =
            |binding: &Binding| state.nodes.site_of(&binding.spec.flow) == state.nodes.site_of(self.flow);
        let is_second = match find(&second_key) {
            Some(second) if second.spec.call_id == self.call_id => true,
            _ if first.is_some_and(is_here) => false,
            Some(second) if is_here(second) => true,
            _ => first.is_some_and(|first| self.complements(state, first)),
        };
        if is_second { second_key } else { self.key }
    }

    /// Whether a binding at another site stays beside this one: it identifies its phone, which has not changed its
    /// network, and its node is up.
    fn complements(&self, state: &State, first: &Binding) -> bool {
        let spec = &first.spec;
        let is_identified = matches!(spec.key, BindingKey::Instance(..)) || !spec.device.is_empty();
        is_identified
            && !self.is_removal
            && spec.flow.remote.ip() == self.flow.remote.ip()
            && state.nodes.is_flow_up(&spec.flow)
    }
}

/// Whether these are a phone's two registrations with one contact URI, which a 200 lists once.
pub(super) fn are_twins(one: &Binding, other: &Binding) -> bool {
    let (one, other) = (&one.spec, &other.spec);
    let follows = |first: &BindingKey, key: &BindingKey| second(first).as_ref() == Some(key);
    one.key != other.key
        && one.contact == other.contact
        && (follows(&one.key, &other.key) || follows(&other.key, &one.key))
}

/// Prepares the list of a 200: the REGISTER's own bindings come first, and no other flow of their phone outlasts them.
///
/// A phone such as baresip takes its refresh interval from the first contact with its URI. For a flow at another node,
/// only the coarse expiry is known here. A phone that read that one would let its own binding expire.
pub(crate) fn put_own_first<B: Borrow<Binding>>(
    bindings: &mut [(B, ClusterTime)],
    is_own: impl Fn(&Binding) -> bool,
) {
    bindings.sort_by_key(|(binding, _)| !is_own(Borrow::<Binding>::borrow(binding)));
    let count = bindings.partition_point(|(binding, _)| is_own(Borrow::<Binding>::borrow(binding)));
    let Some((own, others)) = bindings.split_at_mut_checked(count) else { return };
    for (other, expires) in others {
        let other: &Binding = Borrow::<Binding>::borrow(other);
        let of_phone = own.iter().filter(|(one, _)| {
            let one: &Binding = Borrow::<Binding>::borrow(one);
            one.spec.contact == other.spec.contact || one.spec.key.is_same_phone(&other.spec.key)
        });
        *expires = of_phone.map(|(_, until)| *until).fold(*expires, Ord::min);
    }
}

#[cfg(test)]
mod tests;
