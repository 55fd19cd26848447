//! Parses the input as compound RTCP. An accepted datagram must yield no more than fits into it.
#![no_main]

use libfuzzer_sys::fuzz_target;
use tandem_media::rtcp::{self, ReportBlock};

/// The length of a packet's header in octets.
const HEADER_LEN: usize = 4;

fuzz_target!(|input: &[u8]| receive(input));

fn receive(datagram: &[u8]) {
    let Ok(compound) = rtcp::read(datagram) else { return };
    let mut scores = compound.clone().filter_map(|packet| packet.voip_metrics()?.mos_lq_x10);
    assert!(scores.all(|mos| (10..=50).contains(&mos)));
    let octets: usize = compound.map(|packet| HEADER_LEN + packet.blocks().count() * ReportBlock::LEN).sum();
    assert!((HEADER_LEN..=datagram.len()).contains(&octets));
}
