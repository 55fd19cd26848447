//! Inbound calls from carriers: identifies the trunk by its source address, finds the dialled DID, and normalises the
//! caller's number.

use std::net::IpAddr;
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::config::{CallerIn, DialledIn, Number, NumberTarget, Tenant, Trunk, check_e164};
use tandem_state::numbers::dial_plan::is_internal;
use tandem_state::{Party, State, TenantId};

use super::{TrunkLine, trunk_line};
use crate::requests::authentication::User;
use crate::routing::caller_id;
use crate::routing::moved_tenant::leads_to_conference_here;
use crate::routing::numbering_plan::NumberingPlan;

/// The maximum length of a caller's name, in characters.
pub(super) const NAME_MAX: usize = 80;

/// An inbound call from a carrier.
#[derive(Debug, Clone)]
pub struct InboundCall {
    pub trunk_line: Arc<TrunkLine>,
    /// The caller, as a user of the tenant that owns the DID, and the extension or number to route to. `None` if no
    /// tenant has the DID.
    pub call: Option<(User, String)>,
}

/// Identifies the trunk and DID of an inbound INVITE. `None` if `source` is not the address of a trunk in service.
/// A staged tenant's own trunk brings only emergency callbacks.
pub fn identify_inbound(view: &State, source: IpAddr, invite: &Message) -> Option<InboundCall> {
    let mut all: Vec<&Trunk> = view.index().trunks.at_source(source);
    all.retain(|trunk| trunk.teams.is_none());
    // Extension numbers repeat between tenants, so the address or the domain must leave only one. A staged tenant's
    // domain counts too, or its call would ring another tenant's extension.
    let named: Vec<&Trunk> = all.iter().copied().filter(|trunk| is_named(view, trunk, invite)).collect();
    all.retain(|trunk| trunk.is_in_service(view) || is_emergency_callback(view, trunk, invite));
    let first = *all.first()?;
    let likely = if named.is_empty() { &all } else { &named };
    let parties = |trunk: &Trunk| {
        let is_certain = likely.iter().all(|other| other.tenant == trunk.tenant);
        let internal = is_certain.then(|| from_old_system(view, trunk, invite)).flatten();
        internal.or_else(|| inbound_parties(view, trunk, invite)).or_else(|| unmoved(view, trunk, invite))
    };
    let did = |trunk: &Trunk| {
        let own = called_did(view, trunk, invite).map(|(_, did)| did.number.clone());
        own.or_else(|| Some(unmoved(view, trunk, invite)?.1))
    };
    // A tenant's trunk competes only for that tenant's calls.
    let trunks = || all.iter().copied().filter(|trunk| trunk.tenant.is_none() || parties(trunk).is_some());
    // Trunks that share an address are distinguished by the user name that Tandem registered with, or else by the DID.
    let by_did = || {
        let bringing = trunks().filter(|trunk| !trunk.brings.is_empty());
        let matching = bringing.filter_map(|trunk| Some((trunk.brings(&did(trunk)?)?, trunk)));
        matching.max_by_key(|(length, _)| *length).map(|(_, trunk)| trunk)
    };
    let trunk = trunks()
        .find(|trunk| is_sent_to_contact(trunk, invite))
        .or_else(|| trunks().find(|trunk| is_named(view, trunk, invite)))
        .or_else(by_did)
        .or_else(|| trunks().min_by_key(|trunk| trunk.tenant.is_some()))
        .unwrap_or(first);
    let called = did(trunk).unwrap_or_default();
    let stir = crate::routing::stir::inbound(view, trunk, invite);
    Some(InboundCall {
        trunk_line: Arc::new(TrunkLine { called, stir, ..trunk_line(view, trunk) }),
        call: parties(trunk),
    })
}

/// Whether the INVITE calls the number that a recent emergency call has presented.
fn is_emergency_callback(view: &State, trunk: &Trunk, invite: &Message) -> bool {
    called_did(view, trunk, invite)
        .is_some_and(|(tenant, did)| !view.emergency.calls().called_back_at(tenant, &did.number).is_empty())
}

/// The tenant whose own trunk this is.
fn owner<'a>(view: &'a State, trunk: &Trunk) -> Option<(TenantId, &'a Tenant)> {
    view.tenant_by_name(trunk.tenant.as_deref()?)
}

/// Whether the Request-URI or `From` has the domain of a tenant's trunk, or that of its tenant.
fn is_named(view: &State, trunk: &Trunk, invite: &Message) -> bool {
    let Some((_, tenant)) = owner(view, trunk) else { return false };
    let is_domain =
        |host: &str| host.eq_ignore_ascii_case(&trunk.domain) || host.eq_ignore_ascii_case(&tenant.domain);
    let mut uris =
        [invite.request_uri(), invite.from().uri].into_iter().filter_map(|uri| Uri::parse(uri).ok());
    uris.any(|uri| !uri.host.is_empty() && is_domain(uri.host))
}

/// A call over the fallback trunk to an internal number. Its caller is a colleague, and keeps an extension number.
fn from_old_system(view: &State, trunk: &Trunk, invite: &Message) -> Option<(User, String)> {
    let (tenant, config) =
        owner(view, trunk).filter(|(_, own)| own.fallback_trunk.as_ref() == Some(&trunk.name))?;
    let called = number_in(invite, DialledIn::RequestUri)?;
    let user = User { tenant, domain: config.domain.clone(), party: caller_of(trunk, invite) };
    (is_internal(view, tenant, &called) && !view.is_emergency(tenant, &called)).then_some((user, called))
}

/// A call to a number that a tenant's trunk `brings`, and that is still on that tenant's old system.
fn unmoved(view: &State, trunk: &Trunk, invite: &Message) -> Option<(User, String)> {
    let (tenant, config) = owner(view, trunk)?;
    view.fallback_trunk(tenant).filter(|fallback| fallback.name != trunk.name)?;
    let is_brought = |number: &String| trunk.brings(number).is_some() && check_e164("number", number).is_ok();
    let called = find_called(trunk, invite, |number| Some(number).filter(is_brought))?;
    let user = User { tenant, domain: config.domain.clone(), party: caller_of(trunk, invite) };
    view.find_did(&called).is_none().then_some((user, called))
}

/// Whether the Request-URI has the user name of the trunk's registered Contact.
fn is_sent_to_contact(trunk: &Trunk, invite: &Message) -> bool {
    let user = Uri::parse(invite.request_uri()).ok().and_then(|uri| uri.user_text());
    trunk.auth.as_ref().is_some_and(|auth| auth.register && user.is_some_and(|user| user == auth.username))
}

/// The DID that an inbound INVITE calls, and its tenant. A tenant's trunk reaches no other tenant's DID.
pub(crate) fn called_did<'a>(
    view: &'a State,
    trunk: &Trunk,
    invite: &Message,
) -> Option<(TenantId, &'a Number)> {
    let is_allowed =
        |tenant: TenantId| trunk.tenant.is_none() || owner(view, trunk).is_some_and(|(id, _)| id == tenant);
    find_called(trunk, invite, |number| view.find_did(&number)).filter(|(tenant, _)| is_allowed(*tenant))
}

/// The first result of `find` for the E.164 numbers that an inbound INVITE may call.
fn find_called<T>(trunk: &Trunk, invite: &Message, find: impl Fn(String) -> Option<T>) -> Option<T> {
    use DialledIn::{PCalledPartyId, RequestUri, To};
    let places = match &trunk.dialled_in {
        Some(place) => std::slice::from_ref(place),
        // Such a Request-URI says nothing about who was called, even if the user name is a DID (RFC 7315 section 4.2).
        None if is_sent_to_contact(trunk, invite) => &[PCalledPartyId, To, RequestUri],
        None => &[RequestUri, PCalledPartyId, To],
    };
    let (plan, format) = (NumberingPlan::of(&trunk.country), trunk.dialect().inbound);
    let mut dialled = places.iter().filter_map(|place| number_in(invite, *place));
    dialled.find_map(|dialled| plan.readings(&dialled, format).find_map(&find))
}

fn number_in(invite: &Message, place: DialledIn) -> Option<String> {
    let uri = match place {
        DialledIn::RequestUri => invite.request_uri(),
        DialledIn::To => invite.to().uri,
        DialledIn::PCalledPartyId => NameAddr::parse(invite.header("P-Called-Party-ID")?).ok()?.uri,
    };
    Some(Uri::parse(uri).ok()?.number()?.into_owned())
}

/// The caller and the destination of an INVITE in the trunk's dialect.
pub(crate) fn inbound_parties(view: &State, trunk: &Trunk, invite: &Message) -> Option<(User, String)> {
    let (tenant, number) = called_did(view, trunk, invite)?;
    let is_off_net = view.is_off_net(tenant) && !leads_to_conference_here(view, tenant, number);
    let is_called_back = !view.emergency.calls().called_back_at(tenant, &number.number).is_empty();
    // Only the emergency service reaches a staged tenant. A fallback trunk takes the other calls to its old system.
    if is_off_net && !is_called_back && view.fallback_trunk(tenant).is_none() {
        return None;
    }
    let called = match &number.to {
        // A PBX, the old system and an emergency callback need the DID, not its extension number.
        NumberTarget::Extension(extension)
            if view.extension(tenant, extension).is_some_and(|extension| extension.pbx.is_none())
                && !is_called_back
                && !is_off_net =>
        {
            extension
        }
        NumberTarget::Extension(_)
        | NumberTarget::Flow(_)
        | NumberTarget::Mailbox(_)
        | NumberTarget::Queue(_)
        | NumberTarget::RingGroup(_)
        | NumberTarget::Rota(_)
        | NumberTarget::Room(_) => &number.number,
    };
    let (domain, mut party) = (view.tenant(tenant)?.domain.clone(), caller_of(trunk, invite));
    // An external caller must not appear to be an extension.
    if view.extension(tenant, &party.number).is_some() {
        party.number = "anonymous".to_owned();
    }
    Some((User { tenant, domain, party }, called.clone()))
}

/// The caller of an inbound call, from `P-Asserted-Identity` (RFC 3325) or `From`. A withheld number is hidden
/// from the tenant too.
pub(crate) fn caller_of(trunk: &Trunk, invite: &Message) -> Party {
    if caller_id::requests_privacy(invite) {
        return Party { number: "anonymous".to_owned(), name: String::new() };
    }
    let asserted = caller_id::asserted_caller(invite);
    let from =
        asserted.filter(|_| trunk.dialect().caller_in == CallerIn::Pai).unwrap_or_else(|| invite.from());
    let number = caller_number(trunk, from.uri).unwrap_or_else(|| "anonymous".to_owned());
    Party { number, name: from.display_text().chars().take(NAME_MAX).collect() }
}

/// The user of a caller's URI, in E.164 form if it has one.
fn caller_number(trunk: &Trunk, uri: &str) -> Option<String> {
    let number = Uri::parse(uri).ok().and_then(|uri| Some(uri.number()?.into_owned()));
    let number = number.filter(|number| !number.is_empty() && number.bytes().all(is_valid_user_byte))?;
    let normalised = NumberingPlan::of(&trunk.country).read(&number, trunk.dialect().inbound);
    // No E.164 number begins with 0.
    Some(normalised.filter(|number| !number.starts_with("+0")).unwrap_or(number))
}

/// The caller's numbers in a carrier's INVITE, whether or not they are withheld. An absent one is empty.
#[derive(Debug)]
pub(crate) struct CallerNumbers {
    pub(crate) from: String,
    pub(crate) asserted: String,
}

impl CallerNumbers {
    pub(crate) fn of(trunk: &Trunk, invite: &Message) -> CallerNumbers {
        let number = |uri: &str| {
            caller_number(trunk, uri)
                .filter(|user| user.contains(|c: char| c.is_ascii_digit()))
                .unwrap_or_default()
        };
        let older = || NameAddr::parse(invite.header("Remote-Party-ID")?).ok();
        let asserted = caller_id::asserted_caller(invite).or_else(older).map(|one| number(one.uri));
        CallerNumbers { from: number(invite.from().uri), asserted: asserted.unwrap_or_default() }
    }

    /// The number that the trunk's dialect presents, or else the other one.
    pub(crate) fn presented(&self, trunk: &Trunk) -> &str {
        let is_asserted = trunk.dialect().caller_in == CallerIn::Pai && !self.asserted.is_empty();
        if is_asserted || self.from.is_empty() { &self.asserted } else { &self.from }
    }
}

/// Whether the byte is allowed in a caller's number or user name. Other bytes could not be sent to phones.
fn is_valid_user_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"+-_.*".contains(&byte)
}
