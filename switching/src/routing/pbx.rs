//! SIP trunking for customer PBXs: IP authentication, caller ID screening, DID delivery and channel limits.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::config::{Extension, Kind, Number, NumberTarget, Pbx};
use tandem_state::{Flow, Party, State, TenantId, Transport};

use crate::requests::authentication::User;
use crate::routing::{self, Target, ThisNode};

/// Authenticates a PBX by its UDP source address and port.
pub(crate) fn caller(view: &State, flow: &Flow) -> Option<User> {
    let claim = (Kind::Extension, flow.remote.to_string());
    let (tenant, number) = view.index().claims.get(&claim).filter(|_| flow.transport == Transport::Udp)?;
    let (config, extension) = (view.tenant(*tenant)?, view.extension(*tenant, number)?);
    let party = Party { number: extension.number.clone(), name: extension.name.clone() };
    Some(User { tenant: *tenant, domain: config.domain.clone(), party })
}

/// The caller ID that a PBX asserts, if that number routes to the PBX. Otherwise its configured caller ID applies.
pub(crate) fn screened_caller_id(
    view: &State,
    tenant: TenantId,
    extension: &str,
    invite: &Message,
) -> Option<String> {
    view.extension(tenant, extension)?.pbx.as_ref()?;
    let asserted = invite.values(Header::PAssertedIdentity).find_map(|value| NameAddr::parse(value).ok());
    let uri = asserted.map_or_else(|| invite.from().uri.to_owned(), |value| value.uri.to_owned());
    let number = Uri::parse(&uri).ok()?.number()?.into_owned();
    let rules = view.tenant(tenant)?.dial_rules.as_ref();
    let spellings = [routing::e164(rules, &number), Some(format!("+{number}")), Some(number)];
    spellings.into_iter().flatten().find(|number| routes_to(view, tenant, number, extension))
}

fn routes_to(view: &State, tenant: TenantId, number: &str, extension: &str) -> bool {
    let number = view.find::<Number>(tenant, number);
    number.is_some_and(|number| matches!(&number.to, NumberTarget::Extension(to) if to == extension))
}

/// The targets for a call to a PBX, with the called DID in the Request-URI. Empty if all its channels are in use.
pub(crate) fn targets(
    view: &State,
    here: &ThisNode,
    (tenant, extension, pbx): (TenantId, &Extension, &Pbx),
    called: &str,
    registered: Vec<Target>,
) -> Vec<Target> {
    if tandem_state::trunks::is_pbx_full(&view.common, &view.calls, tenant, extension, None) {
        return Vec::new();
    }
    let called = if routes_to(view, tenant, called, &extension.number) { called } else { &extension.number };
    let mut targets = match pbx.static_address() {
        None => registered,
        Some(remote) => {
            let local = here.udp.iter().find(|local| local.is_ipv4() == remote.is_ipv4());
            let flow = local.map(|local| Flow {
                node: here.node,
                transport: Transport::Udp,
                local: *local,
                remote,
                connection: 0,
            });
            let target = flow.map(|flow| {
                let sent_by = routing::sent_by(view, &flow);
                let contact = format!("sip:{}@{remote}", extension.number);
                Target { srtp: extension.srtp, ..Target::new(flow, sent_by, contact) }
            });
            target.into_iter().collect()
        }
    };
    for target in &mut targets {
        target.has_channel_limit = pbx.channels.is_some();
        target.fallbacks.iter_mut().for_each(|next| next.has_channel_limit = pbx.channels.is_some());
        let others = target.fallbacks.iter_mut().map(|next| &mut next.contact);
        std::iter::once(&mut target.contact)
            .chain(others)
            .for_each(|contact| *contact = with_user(contact, called));
    }
    targets
}

/// Replaces the user part of a contact URI.
fn with_user(contact: &str, user: &str) -> String {
    let Some((scheme, rest)) = contact.split_once(':') else { return contact.to_owned() };
    let host = rest.split_once('@').map_or(rest, |(_, host)| host);
    format!("{scheme}:{user}@{host}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use crate::routing::route;
    use tandem_state::Command;
    use tandem_state::config::ConfigChange;

    const ACME: TenantId = TenantId(1);

    /// A state in which acme's 102 is a PBX with one DID.
    fn state(pbx: Pbx) -> State {
        let mut state = fixture::state();
        state.apply_version = tandem_state::tables::NEWEST_APPLY_VERSION;
        let existing = state.extension(ACME, "102").unwrap().clone();
        let to = NumberTarget::Extension("102".into());
        let changes = vec![
            ConfigChange::put("acme", Extension { pbx: Some(Box::new(pbx)), ..existing }),
            ConfigChange::put("acme", Number { number: "+442075866660".into(), to, ..Number::default() }),
        ];
        fixture::apply(&mut state, 2_000, Command::Configure { changes });
        state
    }

    fn at_an_address() -> Pbx {
        Pbx { address: "203.0.113.7:5060".into(), ..Pbx::default() }
    }

    #[test]
    fn a_pbx_gets_the_called_did_and_authenticates_by_address() {
        let state = state(at_an_address());
        let here = fixture::Node::default().here;
        let contact = |dialled: &str| {
            route(&state, &here, ACME, "", dialled).map(|route| route.targets[0].contact.clone()).unwrap()
        };
        assert_eq!(contact("+442075866660"), "sip:+442075866660@203.0.113.7:5060");
        assert_eq!(contact("102"), "sip:102@203.0.113.7:5060");
        let from = |remote: &str| Flow {
            node: here.node,
            transport: Transport::Udp,
            local: here.udp[0],
            remote: remote.parse().unwrap(),
            connection: 0,
        };
        let caller_number = |remote: &str| caller(&state, &from(remote)).map(|user| user.party.number);
        assert_eq!(
            [caller_number("203.0.113.7:5060"), caller_number("203.0.113.7:5062")],
            [Some("102".to_owned()), None]
        );
        assert_eq!(with_user("sip:x@a;line=1", "7"), "sip:7@a;line=1");
    }

    #[test]
    fn calls_to_an_unreachable_pbx_go_to_its_fallback_number() {
        let mut pbx = at_an_address();
        pbx.when_down = "+447700900123".into();
        let route = route(&state(pbx), &fixture::Node::default().here, ACME, "", "+442075866660").unwrap();
        assert!(route.position.is_some() && route.targets.is_empty(), "{route:?}");
        assert_eq!(route.to.number, "+442075866660");
    }
}
