//! Converts the counters of a call's media session to the quality figures of its CDR.

use std::iter::once;

use tandem_media::EndCounters;
use tandem_media::quality::{self, Impairment};
use tandem_state::phones::PartyMedia;
use tandem_state::{Quality, StreamQuality};
use tandem_transport::rtp::SessionCounters;

/// The call quality for the CDR.
pub(super) fn quality_stats(counters: &SessionCounters) -> Quality {
    let mut packets = counters.ends.iter().map(|end| end.received.packets);
    let (caller_packets, callee_packets) = (packets.next().unwrap_or(0), packets.sum());
    let Some(worst) = counters.quality(Impairment::G711) else { return Quality::default() };
    Quality {
        mos_x100: u16::try_from(worst.mos_x100).unwrap_or(u16::MAX),
        loss_ppm: worst.loss_ppm,
        jitter_us: worst.jitter_us,
        longest_gap_ms: worst.longest_gap_ms,
        caller_packets,
        callee_packets,
        media_bytes: counters.ends.iter().map(|end| end.received.octets + end.sent.octets).sum(),
        from_caller: stream_quality(counters.ends.iter().take(1)),
        from_callee: stream_quality(counters.ends.iter().skip(1)),
        caller_xr: super::xr::last_report(counters.ends.iter().take(1)),
        callee_xr: super::xr::last_report(counters.ends.iter().skip(1)),
    }
}

/// The worst quality of the audio that arrived at these ends.
fn stream_quality<'a>(ends: impl Iterator<Item = &'a EndCounters>) -> Option<StreamQuality> {
    let each = ends.map(|end| quality::quality_at(end, Impairment::G711));
    let worst = each.fold(None, quality::worse)?;
    let mos_x100 = u16::try_from(worst.mos_x100).unwrap_or(u16::MAX);
    Some(StreamQuality { mos_x100, loss_ppm: worst.loss_ppm, jitter_us: worst.jitter_us })
}

/// The measurements of each party, unless the call had only its first two, for which [`quality_stats`] is enough.
pub(super) fn party_media(counters: &SessionCounters, has_lost_party: bool) -> Option<Vec<PartyMedia>> {
    let ends = || counters.former.iter().chain(&counters.ends).filter(|end| end.evidence.party != 0);
    let measure = |end: &EndCounters| PartyMedia {
        party: end.evidence.party,
        audio: stream_quality(once(&end.of_party())),
        xr: super::xr::last_report(once(end)),
        has_fault: false,
    };
    (has_lost_party || ends().count() > 2).then(|| ends().map(measure).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn end(party: u64, packets: u64, lost: u64) -> EndCounters {
        let mut end = EndCounters::default();
        (end.evidence.party, end.received.packets, end.received.lost) = (party, packets, lost);
        end
    }

    #[test]
    fn the_loss_of_a_transferor_is_not_that_of_the_party_who_gets_its_end() {
        let (caller, transferor) = (end(1, 500, 0), end(2, 80, 20));
        let plain = SessionCounters { ends: vec![caller, transferor, end(0, 0, 0)], former: Vec::new() };
        assert_eq!(party_media(&plain, false), None);
        let target = EndCounters { before_party: (80, 20), ..end(3, 480, 20) };
        let parties =
            party_media(&SessionCounters { ends: vec![caller, target], former: vec![transferor] }, false);
        let loss = |one: PartyMedia| (one.party, one.audio.unwrap().loss_ppm);
        assert_eq!(
            parties.unwrap().into_iter().map(loss).collect::<Vec<_>>(),
            [(2, 200_000), (1, 0), (3, 0)]
        );
    }
}
