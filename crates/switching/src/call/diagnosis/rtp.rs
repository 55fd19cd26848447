//! Judges the evidence about one party's RTP. A cause takes the place of its symptoms, and in doubt there is no fault.

use std::net::SocketAddr;

use tandem_media::relay::{Evidence, Path};
use tandem_state::{FaultFinding, MediaFault};

use super::nat::Addressing;

/// A party must be silent this long. A host that signalling does not name is accepted only after 3 s.
const NO_RTP_MS: u64 = 3_800;
/// A shorter wait for such a host is hardly noticed.
const REFUSED_MS: u64 = 1_000;
/// RTP and RTCP must both have stopped for this long: three report intervals.
const STOPPED_MS: u64 = 15_000;
/// Sender reports must count this many packets that did not arrive.
const MISSING_PACKETS: u64 = 100;
/// Seconds with wrong keys or payload types. A renegotiation takes less.
const BAD_SECONDS: u32 = 3;
/// Packets that reports must fail to confirm: 4 s of audio.
const UNCONFIRMED_PACKETS: u64 = 200;
/// The same for reports without a block from a party that has sent blocks, because it may send both kinds.
const UNREPORTED_PACKETS: u64 = 750;
/// A call with one-way audio ends sooner, so a party that has sent no block by then never does.
const ONE_WAY_MAX_MS: u64 = 60_000;
/// Loss counts from 2.5 %, so that a short call on a line with 5 % is still named.
const LOSS_PER_MILLE: u64 = 25;
const LOST_MIN: u64 = 6;
const PACKETS_MIN: u64 = 150;
/// A single burst of loss counts if it is this long.
const OUTAGE_PACKETS: u64 = 100;
/// The packets that one change of a NAT binding may cost.
const REBIND_PACKETS: u64 = 50;
/// A single report must show this much jitter.
const CLEAR_JITTER_US: u64 = 25_000;
/// Drift counts from this rate, once it has added up to this time. Quartz clocks stay within 100 ppm.
const DRIFT_PPM: u64 = 1_000;
const DRIFT_US: u64 = 40_000;

/// The facts from signalling.
#[derive(Debug, Default)]
pub(super) struct Circumstances {
    pub(super) addressing: Addressing,
    /// The codecs that the party may send.
    pub(super) codecs: String,
    pub(super) uses_ice: bool,
    pub(super) is_taken_over: bool,
    /// A media timeout has ended the call.
    pub(super) has_timed_out: bool,
}

pub(super) fn judge(evidence: &Evidence, leg: &Circumstances) -> Vec<MediaFault> {
    if evidence.has_carried_fax {
        return Vec::new();
    }
    if let Some(fault) = mismatch(evidence, leg).or_else(|| never_sent(evidence, leg)) {
        return vec![fault];
    }
    let rebinding = rebinding(evidence);
    // An outage in both directions is one fault.
    let outage =
        stopped(evidence, leg).or_else(|| not_received(evidence, leg).filter(|_| rebinding.is_none()));
    let jitter_to = jitter(&evidence.outbound, 2, FaultFinding::JitterTo);
    // Many phones report a late packet as lost.
    let loss_to = loss(&evidence.outbound, 1, evidence, FaultFinding::LossTo).filter(|_| jitter_to.is_none());
    let loss_from = loss(&evidence.inbound, 3, evidence, FaultFinding::LossFrom);
    let jitter_from = jitter(&evidence.inbound, 3, FaultFinding::JitterFrom);
    [
        unsignalled_source(evidence),
        rebinding,
        outage,
        loss_from,
        loss_to,
        jitter_from,
        jitter_to,
        drift(evidence),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn mismatch(evidence: &Evidence, leg: &Circumstances) -> Option<MediaFault> {
    let Evidence { undecryptable, foreign, foreign_type, .. } = *evidence;
    if undecryptable.seconds >= BAD_SECONDS {
        let seconds = undecryptable.seconds.into();
        return Some(MediaFault::new(FaultFinding::SrtpAuthentication, undecryptable.packets, seconds));
    }
    (foreign.seconds >= BAD_SECONDS).then(|| {
        MediaFault::new(FaultFinding::WrongPayloadType, foreign.packets, foreign_type.into())
            .with_text(&leg.codecs)
    })
}

/// A party whose RTCP counts no packets is muted. After a takeover, so may be one without RTCP.
fn never_sent(evidence: &Evidence, leg: &Circumstances) -> Option<MediaFault> {
    if evidence.has_sent_rtp {
        return None;
    }
    let is_blocked = evidence.missing_packets >= MISSING_PACKETS;
    let is_absent = evidence.rtcp_silent_ms.is_none() && (!leg.is_taken_over || leg.has_timed_out);
    let is_mute = evidence.expected_ms >= NO_RTP_MS && (is_blocked || is_absent);
    let unreceived = not_received(evidence, leg);
    let seconds = evidence.expected_ms.div_ceil(1_000);
    match leg.addressing {
        Addressing::Private { sdp, source } if !is_blocked && (is_mute || unreceived.is_some()) => {
            Some(MediaFault::new(FaultFinding::PrivateAddress, 0, seconds).with_addresses([sdp, source]))
        }
        _ if is_mute => alg(evidence, leg, 0)
            .or_else(|| Some(MediaFault::new(FaultFinding::NoRtp, evidence.missing_packets, seconds))),
        _ => unreceived,
    }
}

/// An address that RTP really comes from is right, whoever has written it.
fn alg(evidence: &Evidence, leg: &Circumstances, unreceived: u64) -> Option<MediaFault> {
    let Addressing::Rewritten { sdp, own, field } = leg.addressing else { return None };
    let fault = MediaFault::new(FaultFinding::SipAlg, unreceived, evidence.expected_ms.div_ceil(1_000));
    (evidence.latched != Some(sdp))
        .then(|| fault.with_addresses([sdp, SocketAddr::new(own, 0)]).with_text(field))
}

/// Silence alone may be mute or silence suppression.
fn stopped(evidence: &Evidence, leg: &Circumstances) -> Option<MediaFault> {
    let is_long = evidence.silent_ms >= STOPPED_MS;
    let is_gone = evidence.rtcp_silent_ms.map_or(leg.has_timed_out, |ms| ms >= STOPPED_MS);
    let is_blocked = evidence.missing_packets >= MISSING_PACKETS && evidence.silent_ms >= NO_RTP_MS;
    let seconds = evidence.silent_ms / 1_000;
    (is_blocked || (is_long && is_gone))
        .then(|| MediaFault::new(FaultFinding::RtpStopped, evidence.missing_packets, seconds))
}

/// Browsers send reports without blocks as a matter of course.
fn not_received(evidence: &Evidence, leg: &Circumstances) -> Option<MediaFault> {
    let reports = evidence.unconfirmed;
    let needed = match (reports.has_block, reports.was_confirmed) {
        (true, _) => UNCONFIRMED_PACKETS,
        (false, _) if leg.uses_ice => return None,
        (false, true) => UNREPORTED_PACKETS,
        (false, false) if evidence.expected_ms > ONE_WAY_MAX_MS => return None,
        (false, false) => UNCONFIRMED_PACKETS,
    };
    let plain = || {
        let fault = MediaFault::new(FaultFinding::RtpNotReceived, reports.packets, reports.reports.into());
        fault.with_addresses(evidence.latched)
    };
    (reports.packets >= needed).then(|| alg(evidence, leg, reports.packets).unwrap_or_else(plain))
}

fn unsignalled_source(evidence: &Evidence) -> Option<MediaFault> {
    let fault = MediaFault::new(FaultFinding::UnsignalledSource, evidence.refused_ms, 0);
    (evidence.refused_ms >= REFUSED_MS).then(|| fault.with_addresses(evidence.latched))
}

fn rebinding(evidence: &Evidence) -> Option<MediaFault> {
    let addresses = evidence.last_rebind.filter(|_| evidence.rebinds > 0)?;
    Some(MediaFault::new(FaultFinding::NatRebinding, evidence.rebinds.into(), 0).with_addresses(addresses))
}

/// The loss must spread over `lossy_min` samples, or be an outage.
fn loss(path: &Path, lossy_min: u32, evidence: &Evidence, finding: FaultFinding) -> Option<MediaFault> {
    let lost = u64::try_from(path.lost).ok()?;
    let unexplained = lost.saturating_sub(u64::from(evidence.rebinds) * REBIND_PACKETS);
    let is_high = unexplained >= LOST_MIN && unexplained * 1_000 >= path.packets * LOSS_PER_MILLE;
    let is_lasting = path.lossy >= lossy_min || lost >= OUTAGE_PACKETS;
    (path.packets >= PACKETS_MIN && is_high && is_lasting)
        .then(|| MediaFault::new(finding, lost, path.packets))
}

/// The jitter must be high in a third of the samples, and in `jittery_min` of them. A short call has only one report.
fn jitter(path: &Path, jittery_min: u32, finding: FaultFinding) -> Option<MediaFault> {
    let jitter_us = path.jitter_sum_us.checked_div(path.jittery.into())?;
    let is_clear = finding == FaultFinding::JitterTo && path.samples == 1 && jitter_us >= CLEAR_JITTER_US;
    let percent = u64::from(path.jittery) * 100 / u64::from(path.samples.max(1));
    (percent >= 33 && (path.jittery >= jittery_min || is_clear))
        .then(|| MediaFault::new(finding, jitter_us / 1_000, percent))
}

/// A clock drifts the same way in nearly every second; a queue that fills also drains.
fn drift(evidence: &Evidence) -> Option<MediaFault> {
    let drift = evidence.drift;
    let (finding, steps) = match drift.gained_us > 0 {
        true => (FaultFinding::ClockFast, drift.fast),
        false => (FaultFinding::ClockSlow, drift.slow),
    };
    let total_us = drift.gained_us.unsigned_abs();
    let ppm = total_us.saturating_mul(1_000_000).checked_div(drift.span_us)?;
    let is_steady = steps >= 5 && steps * 5 >= drift.steps * 4;
    (is_steady && ppm >= DRIFT_PPM && total_us >= DRIFT_US)
        .then(|| MediaFault::new(finding, ppm, drift.span_us / 1_000_000))
}

#[cfg(test)]
mod tests;
