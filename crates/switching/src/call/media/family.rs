//! The address family of a leg's media (RFC 6157).
//!
//! A dual-stack node binds each port in both families, so a leg's family decides only which address its SDP names.
//! [`Leg::rtp_address`] is the one place that chooses it.

use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::sync::Arc;

use tandem_sip::message::Message;
use tandem_sip::sdp::{Media, Sdp, relay};
use tandem_state::Transport;
use tandem_state::nodes::nat::Nat;

use super::{LegMedia, SdpText};
use crate::call::Settings;
use crate::call::leg::Leg;
use crate::call::signalling::messages;
use crate::endpoint::nat::address_of;
use crate::endpoint::relay::host_behind;
use crate::routing::ThisNode;

/// The facts by which a leg chooses between the node's RTP addresses.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Families {
    /// The node's RTP address beside the IPv4 one. `None` on a node with one family.
    ipv6: Option<Ipv6Addr>,
    /// The SIP peer that has rejected the current offer with an IPv6 address.
    rejected_by: Option<SocketAddr>,
    nat: Option<Arc<Nat>>,
}

/// Whether a request offers audio in an address family that the node lacks. No answer can serve that offer (RFC 6157
/// section 4.1). WebRTC is exempt, because ICE chooses its addresses.
pub fn offers_other_family(request: &Message, here: &ThisNode) -> bool {
    let other = if here.rtp.is_ipv4() { "c=IN IP6" } else { "c=IN IP4" };
    let text = messages::sdp_text(request).filter(|text| here.rtp_ipv6.is_none() && text.contains(other));
    text.and_then(|text| Sdp::parse(&text).ok()).is_some_and(|sdp| has_other_family(&sdp, here.rtp))
}

fn has_other_family(sdp: &Sdp, own: IpAddr) -> bool {
    let host = sdp.audio().and_then(|audio| host_of(sdp, audio));
    host.is_some_and(|host| host.is_ipv4() != own.is_ipv4())
}

/// The address of an `m=` line, with an IPv4-mapped address as IPv4.
pub(super) fn destination(sdp: &Sdp, line: &Media) -> Option<SocketAddr> {
    let (host, port) = sdp.destination(line)?;
    Some(SocketAddr::new(host.parse::<IpAddr>().ok()?.to_canonical(), port))
}

/// The host of an `m=` line, unless it is a placeholder, as in WebRTC and in a hold of RFC 2543.
fn host_of(sdp: &Sdp, line: &Media) -> Option<IpAddr> {
    let host = destination(sdp, line)?.ip();
    (!host.is_unspecified() && !line.is_webrtc()).then_some(host)
}

fn main_host(sdp: &Sdp) -> Option<IpAddr> {
    host_of(sdp, sdp.media.get(relay::main_line(sdp)?)?)
}

impl LegMedia {
    /// Whether an offer moves the party's audio to a family that the node lacks. A party that is there already, as in
    /// an emergency call, must be able to refresh its session.
    pub(in crate::call) fn leaves_family(&self, offer: &SdpText) -> bool {
        let own = self.local_address.ip();
        let is_other = |sdp: Option<&Sdp>| sdp.is_some_and(|sdp| has_other_family(sdp, own));
        self.families.ipv6.is_none() && is_other(offer.parsed()) && !is_other(self.remote.parsed())
    }
}

impl Leg {
    /// Gives the leg the families and the codecs of this node. It must precede the leg's first SDP.
    pub(super) fn use_families(&mut self, settings: &Settings) {
        self.media.families.ipv6 = settings.rtp_ipv6;
        self.media.own_codecs = settings.codecs;
        self.media.families.nat.clone_from(&settings.nat);
    }

    /// The same before each initial INVITE. An earlier offer in the other family must not leave its address in the `o=`
    /// line.
    pub(super) fn use_families_for_invite(&mut self, settings: &Settings) {
        self.use_families(settings);
        let offer = self.media.local.parsed().filter(|_| settings.rtp_ipv6.is_some());
        if offer.is_some_and(|offer| has_other_family(offer, self.rtp_address().ip())) {
            self.media.local.store(None);
        }
    }

    /// The address that our SDP names for this leg's main stream.
    pub(in crate::call) fn rtp_address(&self) -> SocketAddr {
        let first = self.media.local_address;
        match self.media.families.ipv6 {
            Some(ipv6) if self.uses_ipv6() => SocketAddr::new(ipv6.into(), first.port()),
            _ => SocketAddr::new(self.address_inside_nat().unwrap_or(first.ip()), first.port()),
        }
    }

    /// The node's local RTP address, for a party that reaches it without the NAT. A browser never gets it, because a
    /// reverse proxy hides where the browser is.
    fn address_inside_nat(&self) -> Option<IpAddr> {
        let nat = self.media.families.nat.as_deref()?;
        let is_browser = matches!(self.path.flow().transport, Transport::Ws | Transport::Wss);
        let is_inside = nat.is_inside(self.path.flow().remote.ip()) && nat.is_inside(self.signalling_host());
        nat.local_of(self.media.local_address.ip()).filter(|_| is_inside && !is_browser)
    }

    /// The same port in the node's other family, for a second ICE candidate.
    pub(in crate::call) fn other_rtp_address(&self) -> Option<SocketAddr> {
        let (first, ipv6) = (self.media.local_address, self.media.families.ipv6?);
        Some(if self.uses_ipv6() { first } else { SocketAddr::new(ipv6.into(), first.port()) })
    }

    /// The party's SDP decides. Without an address there, a call keeps its family, and a new one takes that of the
    /// signalling.
    fn uses_ipv6(&self) -> bool {
        let agreed = || self.media.local.parsed().filter(|_| self.dialog.is_confirmed()).and_then(main_host);
        match self.media.remote.parsed().and_then(main_host).or_else(agreed) {
            Some(host) => host.is_ipv6(),
            None => {
                self.media.families.rejected_by != Some(self.path.flow().remote)
                    && self.signalling_host().is_ipv6()
            }
        }
    }

    /// The party's own SIP host. A proxy may reach this node in another family than the phone behind it has.
    fn signalling_host(&self) -> IpAddr {
        let routes = &self.dialog.route_set;
        let contact = || address_of(&self.dialog.remote_target).filter(|_| !routes.is_empty());
        host_behind(routes)
            .unwrap_or_else(|| contact().unwrap_or(self.path.flow().remote).ip())
            .to_canonical()
    }

    /// Handles a rejected offer, and returns whether to repeat it with IPv4: some devices signal over IPv6 but have
    /// media only over IPv4. If that is rejected too, the family was not the reason, and a further offer has IPv6.
    pub(in crate::call) fn fall_back_to_ipv4(&mut self) -> bool {
        let was_ipv6 = self.media.local.parsed().and_then(main_host).is_some_and(|host| host.is_ipv6());
        let falls_back = was_ipv6 && self.media.families.ipv6.is_some();
        self.media.families.rejected_by = falls_back.then_some(self.path.flow().remote);
        falls_back
    }
}
