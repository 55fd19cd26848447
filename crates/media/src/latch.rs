//! Symmetric RTP (RFC 4961) and latching (RFC 7362): learns the address of a party behind NAT from the source of its
//! packets.
//!
//! Rules, in order:
//! 1. Without symmetric RTP, packets are accepted from the SDP host and sent to the SDP address.
//! 2. The SDP host, the SIP source host and the hosts of a trunk's networks are *known*. Their packets are accepted at
//!    once, and replace a latch on an unknown host.
//! 3. While no address is latched, an unknown host is accepted if it passes probation: [`PROBATION_PACKETS`] packets in
//!    sequence, at a phone's pace, within [`PROBATION_US`]. Some NATs use different public addresses for media and
//!    signalling. It is latched, and so gets the call's audio, only if no known host has sent anything for
//!    [`UNKNOWN_HOST_US`], or if it is in the /24 of a NAT's public address. There is no probation while the party may
//!    not send. A host that passed at the call's previous owner is latched at once, but is still unknown. So is a host
//!    whose packets pass SRTP authentication, or have the SSRC that a known host's RTCP names as its own. Once such
//!    RTCP has arrived, an unknown host with another SSRC is refused, and loses its latch.
//!    The SSRC in the party's SDP (RFC 5576) identifies a host too, and replaces an unknown host with another SSRC. It
//!    excludes none, because an SBC may pass the attribute on and send with its own SSRC.
//! 4. After latching, packets from other addresses are strays, with three exceptions. The exact SDP address always
//!    wins. A packet that continues the stream (same SSRC, next sequence number) is accepted after a short silence,
//!    because the NAT may have changed the port. Any other valid packet from a known host is accepted after a long
//!    silence.
//! 5. A new SDP address resets the latch.
//!
//! With ICE, packets are accepted only from the [nominated](Latch::nominate) address.
//!
//! An attacker who sprays packets at the RTP ports therefore cannot inject audio into an active stream, redirect it, or
//! replace a party that has gone silent.
//!
//! Not prevented: an attacker who passes probation on the port of a party that has never sent anything. That attacker
//! is heard, and after the wait receives the call's audio, until a known host sends RTP or RTCP.

use std::net::{IpAddr, SocketAddr};

use crate::packet::Header;
use crate::plan::HostRange;

/// Silence after which the same stream may move to a new address (NAT rebinding).
pub const REBIND_US: u64 = 200_000;
/// Silence after which any valid stream from a known host is accepted.
pub const RELEARN_US: u64 = 2_000_000;
/// How long known hosts must be silent before an unknown host is latched.
pub const UNKNOWN_HOST_US: u64 = 3_000_000;
/// Packets in sequence that an unknown host must send. A phone with a ptime of 60 ms sends 16 per second; an attacker
/// who sprays all ports of a node sends one or two to each.
pub const PROBATION_PACKETS: u8 = 12;
/// Time limit for passing probation. Other unknown hosts are ignored meanwhile.
pub const PROBATION_US: u64 = 1_000_000;
/// No phone sends its packets for the probation faster, but a flood does.
const PROBATION_MIN_US: u64 = 100_000;
/// The largest sequence number step that probation tolerates, to allow for loss and reordering.
const STEP_MAX: u16 = 3;

/// The signalled and the learned address of one end's remote party.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Latch {
    signalled: SignalledPeer,
    trusted_networks: Vec<HostRange>,
    /// The unknown host that has passed probation before.
    former_host: Option<IpAddr>,
    /// When the latch was reset or a known host last sent RTCP.
    since_us: u64,
    learned: Option<Learned>,
    /// The unknown host that is on probation while no address is latched.
    probation: Option<Probation>,
    /// The party's SSRC according to RTCP from a known host.
    reported_ssrc: Option<u32>,
    /// The last unknown source that was refused while no address was latched, with the times of its first and last
    /// packet.
    waiting: Option<(SocketAddr, u64, u64)>,
    /// No audio is expected, as before the answer, so a wait costs none.
    is_idle: bool,
    /// The unknown host that was latched after such a wait, and the length of the wait.
    waited: Option<(IpAddr, u64)>,
}

/// The properties of a remote party that are known from signalling.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SignalledPeer {
    /// The RTP address in its SDP.
    pub sdp_address: Option<SocketAddr>,
    /// Its SIP source host.
    pub sip_source: Option<IpAddr>,
    /// Send RTP to the source address of its packets.
    pub symmetric: bool,
    /// The party uses ICE.
    pub uses_ice: bool,
    /// The party uses SRTP, so only it can make a valid packet.
    pub uses_srtp: bool,
    /// The party's direction is `recvonly` or `inactive`.
    pub is_silent: bool,
    /// The SSRC in its SDP.
    pub ssrc: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Learned {
    address: SocketAddr,
    last_us: u64,
    /// The SSRC of the last packet. `None` with ICE until there is one.
    ssrc: Option<u32>,
}

/// The progress of an unknown host's stream through probation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Probation {
    address: SocketAddr,
    ssrc: u32,
    since_us: u64,
    /// The highest sequence number so far.
    sequence: u16,
    len: u8,
    /// The stream has passed at a phone's pace.
    is_heard: bool,
}

impl Latch {
    /// Updates the signalled properties. A change of SDP address or mode resets the latch; hold and session refresh do
    /// not.
    pub fn set_signalled(&mut self, now_us: u64, signalled: SignalledPeer) {
        let is_same = self.signalled.sdp_address == signalled.sdp_address
            && self.signalled.symmetric == signalled.symmetric;
        if !is_same || self.signalled.uses_ice != signalled.uses_ice {
            (self.since_us, self.learned, self.probation) = (now_us, None, None);
            (self.reported_ssrc, self.waiting, self.waited) = (None, None, None);
        }
        self.signalled = signalled;
    }

    /// Sets the networks whose hosts are known besides those from signalling.
    pub fn trust(&mut self, networks: &[HostRange]) {
        networks.clone_into(&mut self.trusted_networks);
    }

    /// Sets the unknown host that has passed probation before.
    pub fn expect_host(&mut self, host: Option<IpAddr>) {
        self.former_host = host;
    }

    /// Decides whether a valid packet from `from` belongs to the remote party, and if so latches onto that address.
    /// `continues` is called only when needed, and reports whether the packet continues the current stream.
    pub fn accept(
        &mut self,
        now_us: u64,
        from: SocketAddr,
        header: Header,
        continues: impl FnOnce() -> bool,
    ) -> bool {
        let accepted = self.is_acceptable(now_us, from, header, continues);
        if self.learned.is_none() {
            self.note_wait(now_us, from, accepted);
        }
        if accepted {
            self.learned = Some(Learned { address: from, last_us: now_us, ssrc: Some(header.ssrc) });
        }
        accepted || (self.learned.is_none() && self.is_heard(now_us, from, header))
    }

    /// Whether the packet has just continued a stream that has passed probation, and waits to be latched.
    fn is_heard(&self, now_us: u64, from: SocketAddr, header: Header) -> bool {
        let own = (from, header.ssrc, now_us);
        self.probation.is_some_and(|one| one.is_heard && (one.address, one.ssrc, one.since_us) == own)
    }

    /// Sets whether the party's audio is expected. Only then does a wait count.
    pub fn expect_audio(&mut self, is_expected: bool) {
        self.is_idle = !is_expected;
    }

    fn note_wait(&mut self, now_us: u64, from: SocketAddr, is_accepted: bool) {
        let continued = (self.waiting.take()).filter(|(address, _, last_us)| {
            *address == from && now_us.saturating_sub(*last_us) < PROBATION_US
        });
        let since_us = continued.map_or(now_us, |(_, since_us, _)| since_us);
        if is_accepted {
            self.waited = Some((from.ip(), now_us.saturating_sub(since_us)));
        } else if !self.is_idle && !self.signalled.is_silent {
            self.waiting = Some((from, since_us, now_us));
        }
    }

    /// How long the latched host had to wait, because signalling does not name it.
    pub fn waited_us(&self) -> u64 {
        let latched = self.latched().map(|address| address.ip()).filter(|host| !self.is_known(*host));
        self.waited.filter(|(host, _)| Some(*host) == latched).map_or(0, |(_, waited_us)| waited_us)
    }

    /// Latches onto the address of an authenticated ICE check.
    pub fn nominate(&mut self, now_us: u64, address: SocketAddr) {
        self.learned = Some(Learned { address, last_us: now_us, ssrc: None });
    }

    /// The address to send to.
    pub fn target(&self) -> Option<SocketAddr> {
        match self.learned {
            Some(learned) if self.signalled.symmetric => Some(learned.address),
            _ => self.signalled.sdp_address,
        }
    }

    /// Whether the peer's SDP names an address for this stream.
    pub fn has_sdp_address(&self) -> bool {
        self.signalled.sdp_address.is_some()
    }

    /// The latched address, if any.
    pub fn latched(&self) -> Option<SocketAddr> {
        self.learned.map(|learned| learned.address)
    }

    /// Whether an address is latched that differs from the SDP address.
    pub fn is_translated(&self) -> bool {
        self.latched().is_some_and(|latched| Some(latched) != self.signalled.sdp_address)
    }

    /// Whether this is the SDP host, the SIP source host or a trusted one. If signalling names no host, every host
    /// qualifies.
    pub fn is_known(&self, host: IpAddr) -> bool {
        let hosts = [self.signalled.sdp_address.map(|address| address.ip()), self.signalled.sip_source];
        hosts == [None, None]
            || hosts.contains(&Some(host))
            || self.trusted_networks.iter().any(|network| network.contains(&host))
    }

    /// Records RTCP from a known host, which restarts the wait before an unknown host is considered.
    pub fn note_known_host(&mut self, now_us: u64) {
        self.since_us = now_us;
    }

    /// Records the SSRC that an RTCP report from a known host names as its own. An unknown host that sends another one
    /// is not the party.
    pub fn note_reporter(&mut self, ssrc: u32) {
        self.reported_ssrc = Some(ssrc);
        let is_authenticated = self.signalled.uses_ice || self.signalled.uses_srtp;
        let is_other = |learned: Learned| learned.ssrc != Some(ssrc) && !self.is_known(learned.address.ip());
        if !is_authenticated && self.learned.is_some_and(is_other) {
            (self.learned, self.probation) = (None, None);
        }
    }

    /// Whether the first address to be latched may be that of an unknown host.
    fn admits_unknown_host(&mut self, now_us: u64, from: SocketAddr, header: Header) -> bool {
        match self.reported_ssrc {
            _ if self.signalled.uses_srtp => true,
            Some(ssrc) => ssrc == header.ssrc,
            None if self.former_host == Some(from.ip()) || self.is_signalled(header.ssrc) => true,
            None => !self.signalled.is_silent && self.passes_probation(now_us, from, header),
        }
    }

    /// Whether the SDP names this SSRC, and no RTCP contradicts it.
    fn is_signalled(&self, ssrc: u32) -> bool {
        self.signalled.ssrc == Some(ssrc) && self.reported_ssrc.is_none_or(|reported| reported == ssrc)
    }

    fn is_acceptable(
        &mut self,
        now_us: u64,
        from: SocketAddr,
        header: Header,
        continues: impl FnOnce() -> bool,
    ) -> bool {
        if self.signalled.uses_ice {
            return self.latched() == Some(from);
        }
        if !self.signalled.symmetric {
            return self.signalled.sdp_address.is_some_and(|sdp_address| sdp_address.ip() == from.ip());
        }
        let is_known = self.is_known(from.ip());
        let Some(learned) = self.learned else {
            return is_known || self.admits_unknown_host(now_us, from, header);
        };
        let quiet_us = now_us.saturating_sub(learned.last_us);
        let is_unidentified = || learned.ssrc != Some(header.ssrc) && !self.is_known(learned.address.ip());
        learned.address == from
            || (self.is_signalled(header.ssrc) && is_unidentified())
            || self.signalled.sdp_address == Some(from)
            || (is_known && (quiet_us >= RELEARN_US || !self.is_known(learned.address.ip())))
            || (quiet_us >= REBIND_US && continues())
    }

    /// Whether the party is behind NAT, and the host is next to the NAT's public address. A carrier-grade NAT without
    /// paired pooling (RFC 4787 section 4.1) takes each flow's address from such a range.
    fn is_in_nat_pool(&self, host: IpAddr) -> bool {
        let (Some(IpAddr::V4(source)), IpAddr::V4(host)) = (self.signalled.sip_source, host) else {
            return false;
        };
        let is_behind_nat = self.signalled.sdp_address.is_some_and(|sdp| sdp.ip() != IpAddr::V4(source));
        let is_public = !source.is_private() && !source.is_loopback();
        is_behind_nat && is_public && source.to_bits() >> 8 == host.to_bits() >> 8
    }

    fn passes_probation(&mut self, now_us: u64, from: SocketAddr, header: Header) -> bool {
        let is_in_pool = self.is_in_nat_pool(from.ip());
        // Other hosts are ignored, or sprayed packets would keep resetting a real phone's probation.
        let is_running = self.probation.is_some_and(|one| {
            now_us.saturating_sub(one.since_us) < PROBATION_US
                && (!is_in_pool || self.is_in_nat_pool(one.address.ip()))
        });
        let has_passed = match self.probation.as_mut().filter(|_| is_running) {
            Some(probation) => probation.address == from && probation.count(now_us, header),
            None => {
                self.probation = Some(Probation::new(now_us, from, header));
                false
            }
        };
        has_passed && (is_in_pool || now_us.saturating_sub(self.since_us) >= UNKNOWN_HOST_US)
    }
}

impl Probation {
    fn new(since_us: u64, address: SocketAddr, header: Header) -> Self {
        Self { address, ssrc: header.ssrc, since_us, sequence: header.sequence, len: 1, is_heard: false }
    }

    /// Counts a packet and returns whether probation is passed. Late and duplicate packets do not count. A packet out
    /// of sequence restarts the count but not the time limit.
    fn count(&mut self, now_us: u64, header: Header) -> bool {
        let ahead = header.sequence.wrapping_sub(self.sequence);
        let is_late = ahead.wrapping_neg() <= STEP_MAX;
        if header.ssrc != self.ssrc || (ahead > STEP_MAX && !is_late) {
            *self = Self::new(self.since_us, self.address, header);
        } else if !is_late {
            self.sequence = header.sequence;
            self.len = self.len.saturating_add(1);
            let is_paced = now_us.saturating_sub(self.since_us) >= PROBATION_MIN_US;
            self.is_heard |= self.len == PROBATION_PACKETS && is_paced;
        }
        if self.is_heard {
            self.since_us = now_us;
        }
        self.len >= PROBATION_PACKETS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddr {
        text.parse().expect("a literal address")
    }

    fn signalled(sdp_address: &str, symmetric: bool) -> SignalledPeer {
        SignalledPeer {
            sdp_address: Some(address(sdp_address)),
            sip_source: Some(address("192.0.2.7:5060").ip()),
            symmetric,
            ..SignalledPeer::default()
        }
    }

    fn packet(ssrc: u32, sequence: u16) -> Header {
        Header { marker: false, payload_type: 8, sequence, timestamp: 0, ssrc }
    }

    /// Sends an unknown host's packets every `step_us` from `start_us`. Returns the index of the one that latches.
    fn accepted(latch: &mut Latch, start_us: u64, step_us: u64, sequences: &[u16]) -> Option<usize> {
        let mut times = (0..).map(|number| start_us + number * step_us);
        sequences.iter().position(|sequence| {
            let now_us = times.next().expect("the iterator is endless");
            latch.accept(now_us, address("203.0.113.66:5"), packet(1, *sequence), || true)
                && latch.latched().is_some()
        })
    }

    /// A latch for a phone behind the NAT 192.0.2.7.
    fn symmetric(remote: &str) -> Latch {
        let mut latch = Latch::default();
        latch.set_signalled(0, signalled(remote, true));
        latch
    }

    #[test]
    fn a_host_that_passed_at_the_previous_owner_is_accepted_at_once_but_yields_to_a_known_one() {
        let mut latch = symmetric("10.0.0.5:4000");
        assert_eq!(accepted(&mut latch, 0, 20_000, &[1]), None);
        latch.expect_host(Some(address("203.0.113.66:5").ip()));
        assert_eq!(accepted(&mut latch, 20_000, 20_000, &[2]), Some(0));
        assert!(latch.accept(30_000, address("192.0.2.7:9"), packet(2, 1), || false));
        assert_eq!(accepted(&mut latch, 40_000, 20_000, &[3]), None);
    }

    #[test]
    fn with_ice_only_the_nominated_address_is_accepted() {
        let mut latch = Latch::default();
        latch.set_signalled(
            0,
            SignalledPeer { sdp_address: None, uses_ice: true, ..signalled("192.0.2.7:4000", true) },
        );
        let (one, other) = (address("192.0.2.7:4000"), address("192.0.2.7:4002"));
        assert!(!latch.accept(0, one, packet(1, 1), || true));
        assert_eq!(latch.target(), None);
        latch.nominate(0, one);
        assert!(latch.accept(0, one, packet(1, 1), || true));
        assert!(!latch.accept(9_000_000, other, packet(1, 2), || true));
        latch.nominate(9_000_000, other);
        assert_eq!(latch.target(), Some(other));
        assert!(!latch.accept(9_000_000, one, packet(1, 2), || true));
    }

    #[test]
    fn the_first_packet_of_a_known_host_is_accepted_and_a_stray_is_not() {
        let mut latch = symmetric("10.0.0.1:4000");
        assert_eq!(latch.target(), Some(address("10.0.0.1:4000")));
        assert!(
            !latch.accept(0, address("203.0.113.66:5"), packet(1, 1), || true),
            "an unknown host is rejected even if it sends first"
        );
        assert!(latch.accept(0, address("192.0.2.7:61000"), packet(1, 1), || false));
        assert!(!latch.accept(20_000, address("203.0.113.66:5"), packet(1, 1), || false));
        assert_eq!(latch.target(), Some(address("192.0.2.7:61000")));
    }

    #[test]
    fn an_unknown_host_is_accepted_late_and_only_until_a_known_host_sends() {
        let (mut latch, sequences) = (symmetric("10.0.0.1:4000"), (1..=12).collect::<Vec<u16>>());
        assert_eq!(accepted(&mut latch.clone(), UNKNOWN_HOST_US - 240_000, 20_000, &sequences), None);
        latch.note_known_host(1_000_000);
        assert_eq!(
            accepted(&mut latch.clone(), UNKNOWN_HOST_US, 20_000, &sequences),
            None,
            "a known host sent RTCP"
        );
        let late_us = UNKNOWN_HOST_US + 1_000_000;
        assert_eq!(accepted(&mut latch, late_us, 20_000, &sequences), Some(11));
        assert!(latch.accept(late_us + 300_000, address("192.0.2.7:61000"), packet(2, 1), || false));
        assert!(!latch.accept(late_us + 300_001, address("203.0.113.66:5"), packet(1, 13), || false));
        assert_eq!(latch.target(), Some(address("192.0.2.7:61000")));
    }

    #[test]
    fn an_unknown_host_is_heard_after_its_probation_but_gets_no_audio_yet() {
        let lost = |step_us: u64| {
            let (mut latch, from) = (symmetric("10.0.0.1:4000"), address("203.0.113.66:5"));
            let refused = (0..140_u16)
                .filter(|nth| !latch.accept(u64::from(*nth) * step_us, from, packet(1, *nth), || true));
            (refused.count(), latch.target() == Some(from))
        };
        assert_eq!([lost(20_000), lost(2_000)], [(11, false), (140, false)], "a phone, and a flood");
    }

    #[test]
    fn another_address_of_the_partys_nat_needs_only_the_probation() {
        let first = |latch: &mut Latch, from: &str, step_us: u64| {
            (0..100_u16).find(|nth| {
                latch.accept(u64::from(*nth) * step_us, address(from), packet(1, *nth), || true)
                    && latch.latched().is_some()
            })
        };
        let mut latch = symmetric("10.0.0.1:4000");
        assert_eq!(first(&mut latch, "192.0.2.8:5", 20_000), Some(11));
        assert!(
            latch.accept(300_000, address("192.0.2.7:9"), packet(2, 1), || false),
            "a known host still wins"
        );
        assert_eq!(first(&mut symmetric("10.0.0.1:4000"), "192.0.2.8:5", 100_000), None, "sprayed packets");
        assert_eq!(first(&mut symmetric("10.0.0.1:4000"), "198.51.100.8:5", 20_000), None);
        assert_eq!(first(&mut symmetric("192.0.2.7:4000"), "192.0.2.8:5", 20_000), None, "there is no NAT");
    }

    #[test]
    fn the_wait_of_an_unknown_host_is_measured_while_it_is_latched() {
        let (mut latch, sequences) = (symmetric("10.0.0.1:4000"), (0..200).collect::<Vec<u16>>());
        assert_eq!(accepted(&mut latch, 0, 20_000, &sequences), Some(150));
        assert_eq!(latch.waited_us(), 3_000_000);
        assert!(latch.accept(4_000_000, address("192.0.2.7:9"), packet(2, 1), || false));
        assert_eq!(latch.waited_us(), 0);

        let mut ringing = symmetric("10.0.0.1:4000");
        ringing.expect_audio(false);
        assert_eq!((accepted(&mut ringing, 0, 20_000, &sequences), ringing.waited_us()), (Some(150), 0));
    }

    #[test]
    fn the_ssrc_in_a_known_hosts_rtcp_decides_on_an_unknown_host() {
        let (mut latch, sequences) = (symmetric("10.0.0.1:4000"), (0..200).collect::<Vec<u16>>());
        assert_eq!(accepted(&mut latch, UNKNOWN_HOST_US, 20_000, &sequences), Some(11));
        latch.note_reporter(2);
        assert_eq!(latch.target(), Some(address("10.0.0.1:4000")), "a muted party gets its audio back");
        assert_eq!(accepted(&mut latch, 10 * UNKNOWN_HOST_US, 20_000, &sequences), None);

        let mut latch = symmetric("10.0.0.1:4000");
        latch.note_reporter(1);
        assert_eq!(accepted(&mut latch, 0, 20_000, &sequences), Some(0));
        latch.note_reporter(1);
        assert_eq!(latch.target(), Some(address("203.0.113.66:5")));
    }

    #[test]
    fn the_ssrc_in_the_sdp_admits_an_unknown_host_at_once_and_displaces_only_a_third_party() {
        let (party, sequences) = (address("198.51.100.8:5"), (0..200).collect::<Vec<u16>>());
        let mut fresh = Latch::default();
        fresh.set_signalled(0, SignalledPeer { ssrc: Some(2), ..signalled("10.0.0.1:4000", true) });
        assert!(fresh.clone().accept(0, party, packet(2, 1), || false));

        let mut latch = fresh.clone();
        assert_eq!(accepted(&mut latch, 0, 20_000, &sequences), Some(150), "an SBC may use another SSRC");
        assert!(latch.accept(3_300_000, party, packet(2, 1), || false));
        assert!(!latch.accept(3_300_001, address("198.51.100.9:5"), packet(2, 2), || true));
        assert_eq!(latch.target(), Some(party));

        assert!(fresh.accept(0, address("192.0.2.7:9"), packet(3, 1), || false));
        assert!(!fresh.accept(20_000, party, packet(2, 1), || false), "a known host stays");
    }

    #[test]
    fn srtp_needs_no_probation_and_a_party_that_may_not_send_has_none() {
        let (peer, sequences) = (signalled("10.0.0.1:4000", true), (0..500).collect::<Vec<u16>>());
        let peers = [SignalledPeer { uses_srtp: true, ..peer }, SignalledPeer { is_silent: true, ..peer }];
        let first = peers.map(|peer| {
            let mut latch = Latch::default();
            latch.set_signalled(0, peer);
            accepted(&mut latch, 0, 20_000, &sequences)
        });
        assert_eq!(first, [Some(0), None]);
    }

    #[test]
    fn a_host_that_sprays_all_ports_is_never_accepted() {
        for step_us in [100_000, 500_000, 1_000_000] {
            let mut latch = symmetric("10.0.0.1:4000");
            let sequences: Vec<u16> = (0..1_000).collect();
            assert_eq!(accepted(&mut latch, UNKNOWN_HOST_US, step_us, &sequences), None, "{step_us}");
        }
        let mut latch = symmetric("10.0.0.1:4000");
        let scattered: Vec<u16> = (0..1_000).map(|number| number * 60).collect();
        assert_eq!(
            accepted(&mut latch, UNKNOWN_HOST_US, 1_000, &scattered),
            None,
            "the sprayer uses one sequence counter for all ports"
        );
    }

    #[test]
    fn probation_tolerates_slow_lost_duplicate_and_reordered_packets() {
        let mut latch = symmetric("10.0.0.1:4000");
        let sequences: Vec<u16> = (1..=12).collect();
        assert_eq!(accepted(&mut latch, UNKNOWN_HOST_US, 60_000, &sequences), Some(11));
        let mut latch = symmetric("10.0.0.1:4000");
        let sequences = [65_533, 65_534, 65_534, 0, 65_535, 1, 4, 5, 6, 7, 8, 9, 10, 11, 12];
        assert_eq!(accepted(&mut latch, UNKNOWN_HOST_US, 20_000, &sequences), Some(13));
    }

    #[test]
    fn sprayed_packets_do_not_block_a_real_stream_from_an_unknown_host() {
        let mut latch = symmetric("10.0.0.1:4000");
        let accepted = (0..100_u16).find(|number| {
            let now_us = UNKNOWN_HOST_US + u64::from(*number) * 60_000;
            if number % 8 == 0 {
                assert!(!latch.accept(now_us, address("203.0.113.99:9"), packet(9, *number), || true));
            }
            latch.accept(now_us + 1, address("203.0.113.66:5"), packet(1, *number), || true)
        });
        assert!(accepted.is_some_and(|number| number < 40), "the stream is accepted within 40 packets");
    }

    #[test]
    fn an_unknown_host_never_replaces_a_latched_stream() {
        let mut latch = symmetric("10.0.0.1:4000");
        assert!(latch.accept(0, address("192.0.2.7:1"), packet(1, 1), || false));
        for quiet_s in [3, 60, 3_600] {
            assert!(
                !latch.accept(quiet_s * 1_000_000, address("203.0.113.66:5"), packet(1, 1), || false),
                "{quiet_s}"
            );
        }
        assert!(
            latch.accept(3_600_000_000, address("192.0.2.7:2"), packet(1, 1), || false),
            "the known host is accepted again"
        );
    }

    #[test]
    fn the_sdp_address_overrides_an_earlier_latch() {
        let mut latch = symmetric("10.0.0.1:4000");
        assert!(latch.accept(0, address("192.0.2.7:5"), packet(1, 1), || false));
        assert!(latch.accept(1_000, address("10.0.0.1:4000"), packet(1, 1), || false));
        assert!(!latch.accept(2_000, address("192.0.2.7:5"), packet(1, 1), || false));
        assert_eq!(latch.target(), Some(address("10.0.0.1:4000")));
    }

    #[test]
    fn the_same_stream_may_move_after_a_short_silence_and_another_after_a_long_one() {
        let mut latch = symmetric("10.0.0.1:4000");
        assert!(latch.accept(0, address("192.0.2.7:1"), packet(1, 1), || false));
        assert!(!latch.accept(REBIND_US - 1, address("192.0.2.7:2"), packet(1, 1), || true));
        assert!(latch.accept(REBIND_US, address("192.0.2.7:2"), packet(1, 1), || true));
        assert!(!latch.accept(REBIND_US + RELEARN_US - 1, address("192.0.2.7:3"), packet(1, 1), || false));
        assert!(latch.accept(REBIND_US + RELEARN_US, address("192.0.2.7:3"), packet(1, 1), || false));
    }

    #[test]
    fn a_new_sdp_address_resets_the_latch_and_the_same_one_does_not() {
        let mut latch = symmetric("10.0.0.1:4000");
        assert!(latch.accept(0, address("192.0.2.7:1"), packet(1, 1), || false));
        latch.set_signalled(1, signalled("10.0.0.1:4000", true));
        assert_eq!(latch.target(), Some(address("192.0.2.7:1")));
        latch.set_signalled(2, signalled("10.0.0.2:4000", true));
        assert_eq!(latch.target(), Some(address("10.0.0.2:4000")));
    }

    #[test]
    fn without_symmetric_rtp_only_the_sdp_address_is_used() {
        let mut latch = Latch::default();
        latch.set_signalled(0, signalled("10.0.0.1:4000", false));
        assert!(!latch.accept(0, address("192.0.2.7:1"), packet(1, 1), || true));
        assert!(latch.accept(0, address("10.0.0.1:9"), packet(1, 1), || false));
        assert_eq!(latch.target(), Some(address("10.0.0.1:4000")));
    }
}
