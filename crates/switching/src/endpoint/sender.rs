//! Finds the phone behind a request's proxies.

use std::net::{IpAddr, SocketAddr};

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::via::Via;
use tandem_state::registrations::Behind;
use tandem_state::{Flow, State};

use super::relay;

/// The host from which the first proxy has got a request. It may be forged. `None` without a proxy.
pub(crate) fn first_host(request: &Message) -> Option<IpAddr> {
    let lowest = request.values(Header::Via).skip(1).last()?;
    Via::parse(lowest).ok()?.source().map(|source| source.ip())
}

/// Where a phone's request has come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sender {
    source: SocketAddr,
    pub(crate) behind: Option<Behind>,
}

impl Sender {
    /// Each listed proxy vouches for the `Via` below its own. Whatever is below that may be forged.
    pub(crate) fn of(view: &State, flow: &Flow, request: &Message) -> Sender {
        let source = relay::origin(view, flow, request).remote;
        let own_hops = if source == flow.remote { 1 } else { 2 };
        let mut below = request.values(Header::Via).skip(own_hops);
        let (mut hop, mut behind) = (source, (source != flow.remote).then_some(Behind::Proxy(source)));
        while let Some(proxy) = tandem_state::config::SipProxy::at(view, hop.ip()) {
            let named = below.next().filter(|_| !proxy.push_server);
            let Some(next) = named.and_then(|via| Via::parse(via).ok()?.source()) else {
                return Sender { source, behind: Some(Behind::SharedAddress) };
            };
            (hop, behind) = (next, Some(Behind::Proxy(next)));
        }
        Sender {
            source,
            behind: behind.or_else(|| below.next().map(|_| Behind::Unlisted(first_host(request)))),
        }
    }

    /// The phone's own public address, if it is known.
    pub(crate) fn phone(self) -> Option<SocketAddr> {
        Behind::phone_address(self.behind, self.source)
    }

    /// The phone's address, or else that of the server that stands for it.
    pub(crate) fn address(self) -> SocketAddr {
        self.phone().unwrap_or(self.source)
    }
}
