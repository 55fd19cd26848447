//! Gives the invented calls their phones and sites.

use std::net::IpAddr;

use tandem_state::phones::{DialogKey, Endpoint, EndpointRole};
use tandem_state::{CallDirection, Cdr};

const USER_AGENTS: [&str; 7] = [
    "Yealink SIP-T54W 96.86.0.70",
    "PolycomVVX-VVX_450-UA/6.4.3.5059",
    "Yealink SIP-T46S 66.86.0.15",
    "snomD785/10.1.159.12",
    "Yealink SIP-T54W 96.86.0.70",
    "Grandstream GRP2614 1.0.11.23",
    "Yealink SIP-T46S 66.84.0.125",
];

/// The two endpoints of an answered call.
pub(super) fn of(cdr: &Cdr) -> Vec<Endpoint> {
    let parties = [
        (EndpointRole::Caller, &cdr.from.number, CallDirection::Inbound),
        (EndpointRole::Callee, &cdr.to.number, CallDirection::Outbound),
    ];
    let endpoint = |(role, number, from_carrier): (EndpointRole, &String, CallDirection)| {
        let trunk = cdr.trunk.clone();
        let carrier = Endpoint {
            role,
            trunk,
            user_agent: String::new(),
            address: None,
            dialog: DialogKey(0),
            media: None,
        };
        // A DID that no extension answered stands for a call flow, which has no phone.
        if cdr.direction == from_carrier { Some(carrier) } else { phone(carrier, cdr.tenant.0, number) }
    };
    parties.into_iter().filter_map(endpoint).collect()
}

/// An extension always has the same phone. Every fourth works at its tenant's second site.
fn phone(base: Endpoint, tenant: u32, extension: &str) -> Option<Endpoint> {
    let nth = u32::from(extension.parse::<u16>().ok()?).wrapping_add(tenant);
    let network: [u8; 3] = if nth.is_multiple_of(4) { [203, 0, 113] } else { [198, 51, 100] };
    let [a, b, c] = network;
    Some(Endpoint {
        trunk: String::new(),
        user_agent: (*USER_AGENTS.iter().cycle().nth(usize::try_from(nth % 7).ok()?)?).to_owned(),
        address: Some(IpAddr::from([a, b, c, u8::try_from(10 + tenant % 200).ok()?])),
        ..base
    })
}
