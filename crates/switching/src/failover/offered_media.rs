//! Where the parties of the calls send their media, according to the replicated state. A call's new owner commits its
//! SDP once every party has accepted it.

use std::net::IpAddr;

use tandem_sip::sdp::Sdp;
use tandem_state::{Call, State};

use crate::call::legs_of;

/// The RTP ports at these addresses that the call's parties were last offered.
pub fn ports_at(view: &State, call: &Call, addresses: &[IpAddr]) -> Vec<u16> {
    let mut ports = Vec::new();
    for sdp in legs_of(view, call).filter_map(|leg| Sdp::parse(&leg.media.local_sdp).ok()) {
        let destinations = sdp.media.iter().filter_map(|media| sdp.destination(media));
        let own = destinations.filter(|(host, _)| host.parse().is_ok_and(|host| addresses.contains(&host)));
        ports.extend(own.map(|(_, port)| port));
    }
    ports
}
