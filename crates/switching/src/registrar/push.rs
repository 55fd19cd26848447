//! Push notifications in a REGISTER (RFC 8599): the `pn-*` parameters of its Contact, and the `Feature-Caps` of the
//! response. A binding's Contact is stored without those parameters, so that no other party can see them.

use tandem_sip::header::Header;
use tandem_sip::message::{Contacts, Message};
use tandem_sip::uri::{Uri, unescape};
use tandem_state::config::{PushKind, PushService};
use tandem_state::push::{PUSH_BINDING_MS, PUSH_TOKEN_MAX, PushAction, PushAddress, PushBinding};
use tandem_state::{BindingKey, NewBinding, State, TenantId};

use super::Change;
use super::registration::BindingId;
use crate::machine::Now;
use crate::requests::authentication::User;

pub(crate) const FEATURE_CAPS: Header<'static> = Header::Other("Feature-Caps");
/// 555 Push Notification Service Not Supported.
pub(crate) const UNSUPPORTED_SERVICE: u16 = 555;
/// An unchanged push binding is committed again after this time, which extends it.
const RENEW_AFTER_MS: u64 = 24 * 3_600_000;

/// Without a push service, the Contact keeps its parameters, because a proxy before Tandem may send the notifications.
pub(super) fn remove_parameters(state: &State, spec: &mut NewBinding) {
    if services(state).next().is_some() {
        spec.contact = without_parameters(&spec.contact);
    }
}

/// A contact URI without its `pn-*` parameters.
fn without_parameters(uri: &str) -> String {
    let (user, host) = uri.split_at(uri.find('@').unwrap_or(0));
    let is_push = |part: &&str| part.get(..3).is_some_and(|start| start.eq_ignore_ascii_case("pn-"));
    let kept: Vec<&str> = host.split(';').filter(|part| !is_push(part)).collect();
    format!("{user}{}", kept.join(";"))
}

fn services(state: &State) -> impl Iterator<Item = &PushService> {
    state.all_of::<PushService>(TenantId::PROVIDER)
}

/// The push address that a contact asks for. The error is the status of the response. Without any push service,
/// Tandem ignores the parameters, as a registrar without RFC 8599 does.
pub(super) fn requested_address(state: &State, contact: &str) -> Result<Option<PushAddress>, u16> {
    if services(state).next().is_none() {
        return Ok(None);
    }
    let Ok(uri) = Uri::parse(contact) else { return Ok(None) };
    let value = |name| unescape(uri.param(name).unwrap_or_default()).into_owned();
    let (provider, token, parameter) = (value("pn-provider"), value("pn-prid"), value("pn-param"));
    if provider.is_empty() {
        return Ok(None);
    }
    let mut offered = services(state).filter(|service| provider.eq_ignore_ascii_case(service.kind.name()));
    if token.is_empty() {
        // The phone only asks whether the service is supported (section 4.1.5).
        return offered.next().map(|_| None).ok_or(UNSUPPORTED_SERVICE);
    }
    let service = offered.find(|service| serves(service, &parameter)).ok_or(UNSUPPORTED_SERVICE)?;
    address(service, &token, &parameter).map(Some).ok_or(400)
}

/// Whether `pn-param` names the service's app (sections 10 and 11).
fn serves(service: &PushService, parameter: &str) -> bool {
    match service.kind {
        PushKind::Webpush => true,
        PushKind::Fcm => parameter.is_empty() || parameter == service.app,
        PushKind::Apns => parameter
            .strip_prefix(&format!("{}.{}", service.team_id, service.app))
            .is_some_and(|rest| ["", ".voip", ".voip&remote", ".remote&voip"].contains(&rest)),
    }
}

/// `None` if the token or the keys cannot be those of the service.
fn address(service: &PushService, token: &str, parameter: &str) -> Option<PushAddress> {
    let is_base64 = |text: &str| text.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.=".contains(&b));
    let (token, keys, is_valid) = match service.kind {
        PushKind::Webpush => {
            let is_url = token.starts_with("https://") || token.starts_with("http://");
            (token, parameter, is_url && parameter.len() <= 128 && is_base64(parameter))
        }
        PushKind::Fcm => (token, "", true),
        PushKind::Apns => {
            // Linphone sends `TOKEN:voip&TOKEN:remote`.
            let token = token.split('&').find_map(|one| one.strip_suffix(":voip")).unwrap_or(token);
            (token, "", token.bytes().all(|b| b.is_ascii_alphanumeric()))
        }
    };
    let fits = (1..=PUSH_TOKEN_MAX).contains(&token.len()) && token.bytes().all(|b| b.is_ascii_graphic());
    let service = service.name.clone();
    (is_valid && fits).then(|| PushAddress { service, token: token.to_owned(), keys: keys.to_owned() })
}

/// The change that makes a binding's push binding match its REGISTER, if it differs.
pub(super) fn update(
    state: &State,
    now: Now,
    spec: &NewBinding,
    wanted: Option<PushAddress>,
) -> Option<Change> {
    let known = state
        .push
        .push_bindings_of(&state.common, spec.tenant, &spec.number)
        .find(|one| one.last.spec.key == spec.key);
    let Some(address) = wanted else { return known.map(removal) };
    let is_current = |known: &PushBinding| {
        let is_recent = known.last.spec.expires.since_ms(now.cluster) > PUSH_BINDING_MS - RENEW_AFTER_MS;
        known.address == address
            && known.last.spec.q_milli == spec.q_milli
            && is_recent
            && super::has_same_login(&known.last.spec, spec)
    };
    if known.is_some_and(is_current) {
        return None;
    }
    let id = BindingId { tenant: spec.tenant, number: spec.number.clone(), key: spec.key.clone() };
    Some(Change::Push { id, command: Box::new(PushAction::Register(Box::new(spec.clone()), address).into()) })
}

/// Removes the push bindings of a phone that unregisters, found by its key or by its token.
pub(super) fn unregister(state: &State, user: &User, key: &BindingKey, contact: &str) -> Vec<Change> {
    let address = requested_address(state, contact).ok().flatten();
    let has_token = |one: &PushBinding| {
        // The other flows of an instance share its token, and stay.
        Some(&one.address) == address.as_ref() && !one.last.spec.key.is_same_phone(key)
    };
    let own = state.push.push_bindings_of(&state.common, user.tenant, &user.party.number);
    own.filter(|one| one.last.spec.key == *key || has_token(one)).map(removal).collect()
}

pub(super) fn removal(known: &PushBinding) -> Change {
    let id = BindingId::of(&known.last);
    let command = PushAction::Unregister(id.tenant, id.number.clone(), id.key.clone()).into();
    Change::Push { id, command: Box::new(command) }
}

/// The `Feature-Caps` values of the 200: the services that the contacts name, or all for an empty `pn-provider`.
pub(crate) fn accepted_capabilities(state: &State, request: &Message) -> Vec<String> {
    if services(state).next().is_none() {
        return Vec::new();
    }
    let Contacts::List(contacts) = request.contacts() else { return Vec::new() };
    let named: Vec<&str> =
        contacts.iter().filter_map(|contact| Uri::parse(contact.uri).ok()?.param("pn-provider")).collect();
    capabilities(state, |kind| {
        named.iter().any(|name| name.is_empty() || name.eq_ignore_ascii_case(kind.name()))
    })
}

/// One `Feature-Caps` value for each wanted kind of service that the provider has.
pub(crate) fn capabilities(state: &State, is_wanted: impl Fn(PushKind) -> bool) -> Vec<String> {
    let kinds =
        [PushKind::Apns, PushKind::Fcm, PushKind::Webpush].into_iter().filter(|kind| is_wanted(*kind));
    let value = |service: &PushService| match service.public_key.as_str() {
        "" => format!("*;+sip.pns=\"{}\"", service.kind.name()),
        key => format!("*;+sip.pns=\"{}\";+sip.vapid=\"{key}\"", service.kind.name()),
    };
    kinds.filter_map(|kind| services(state).find(|service| service.kind == kind)).map(value).collect()
}

#[cfg(test)]
pub(crate) mod tests;
