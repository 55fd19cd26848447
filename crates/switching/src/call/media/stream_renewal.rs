//! Video and text after a pickup, a retrieval, a handover, or an attended or semi-attended transfer. The new party
//! joins with audio alone, so that the audio waits for nothing. Once the call has settled, a re-INVITE adds the streams
//! that both parties want. If the new party is a link, the call behind it relays that re-INVITE to its own party.
//!
//! Each stream is offered with one codec, so that the two answers cannot differ. A party that has the stream with that
//! codec already gets no re-INVITE.

use tandem_sip::sdp::relay::{self, LocalMedia, StreamId};
use tandem_sip::sdp::{Codec, Direction, Media, Sdp};
use tandem_state::{LegDirection, LegId};

use super::extra_streams::{ExtraStream, find_line};
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::{Effect, Phase};
use crate::machine::Now;

/// The progress of a call towards that re-INVITE.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum StreamRenewal {
    #[default]
    Done,
    /// A party has joined.
    Due,
    /// The node is opening media ends.
    Opening,
    /// The node has opened as many as it could.
    Opened,
}

/// A stream that one leg lacks. The line has no port yet.
struct Missing {
    leg: LegId,
    which: StreamId,
    line: Media,
}

impl StreamRenewal {
    pub(in crate::call) fn on_ends_opened(&mut self) {
        if *self == StreamRenewal::Opening {
            *self = StreamRenewal::Opened;
        }
    }

    /// Schedules the re-INVITEs, or asks for their media ends first. No offer may be pending.
    pub(in crate::call) fn advance(&mut self, legs: &mut Legs, now: Now) {
        let is_due = matches!(self, StreamRenewal::Due | StreamRenewal::Opened);
        let is_bridged = matches!(legs.phase, Phase::Bridged { .. });
        if !is_due || !is_bridged || legs.is_held() || !legs.bridged_legs().all(Leg::is_idle) {
            return;
        }
        let missing = legs.winner().map(|winner| missing_streams(&legs.caller, winner)).unwrap_or_default();
        let lacks_end =
            |one: &&Missing| legs.find_leg(one.leg).and_then(|leg| leg.port_of(&one.which)).is_none();
        let short = missing.iter().filter(lacks_end).count().saturating_sub(legs.spare_ends.len());
        if short > 0 && *self == StreamRenewal::Due {
            *self = StreamRenewal::Opening;
            return legs.emit(Effect::OpenEnds(short));
        }
        *self = StreamRenewal::Done;
        if short > 0 {
            return;
        }
        for id in legs.bridged_legs().map(|leg| leg.id).collect::<Vec<_>>() {
            let own = missing.iter().filter(|one| one.leg == id);
            let lines: Vec<(StreamId, Media)> = own.filter_map(|one| with_port(legs, one)).collect();
            if let Some(leg) = legs.leg_mut(id).filter(|_| !lines.is_empty()) {
                leg.offer_extra_lines(now, lines);
            }
        }
    }
}

/// The line to offer, at the leg's media end for its stream. A leg without one gets a spare end.
fn with_port(legs: &mut Legs, Missing { leg, which, line }: &Missing) -> Option<(StreamId, Media)> {
    if legs.find_leg(*leg)?.port_of(which).is_none() {
        let (end, local_address) = legs.spare_ends.pop()?;
        legs.leg_mut(*leg)?.media.extra_streams.push(ExtraStream {
            which: which.clone(),
            end,
            local_address,
        });
    }
    let port = legs.find_leg(*leg)?.port_of(which)?;
    Some((which.clone(), Media { port, ..line.clone() }))
}

fn missing_streams(one: &Leg, other: &Leg) -> Vec<Missing> {
    let remotes = [one, other].into_iter().filter_map(|leg| leg.media.remote.parsed());
    let mut streams: Vec<StreamId> = remotes.flat_map(relay::extra_streams).collect();
    streams.sort();
    streams.dedup();
    streams.iter().filter_map(|which| missing_lines([one, other], which)).flatten().collect()
}

/// The offers that one stream needs. `None` if a party does not want it, or if they have no codec in common.
fn missing_lines([one, other]: [&Leg; 2], which: &StreamId) -> Option<Vec<Missing>> {
    let (ours, theirs) = (one.wanted_line(other, which)?, other.wanted_line(one, which)?);
    let is_shared =
        |codec: &Codec| [&ours, &theirs].iter().all(|line| line.payload_type_for(codec).is_some());
    let mut in_use = [one, other].into_iter().filter_map(|leg| leg.codec_in_use(which));
    let codec = in_use.find(is_shared).or_else(|| ours.first_codec_shared_with(&theirs))?;
    let mut missing = Vec::new();
    for (leg, own, far) in [(one, &ours, &theirs), (other, &theirs, &ours)] {
        if leg.codec_in_use(which).is_some_and(|used| used.label().eq_ignore_ascii_case(&codec.label())) {
            continue;
        }
        let (mut line, format) = (far.clone(), far.payload_type_for(&codec)?.to_string());
        line.retain_formats(|listed| listed == format);
        line.adopt_payload_types(own);
        line.protocol.clone_from(&own.protocol);
        line.set_direction(Direction::SendRecv);
        missing.push(Missing { leg: leg.id, which: which.clone(), line });
    }
    Some(missing)
}

/// An RTP stream of a party's SDP, without the party's address and keys. `None` if the party has declined it.
fn relayed_line(sdp: &Sdp, which: &StreamId) -> Option<Media> {
    let line = find_line(sdp, which).filter(|line| line.is_plain_rtp() && line.crypto().is_none())?;
    let alone = Sdp { media: vec![line.clone()], ..sdp.clone() };
    let ours = LocalMedia { session_id: 0, version: 0, address: "", ports: &[Some(line.port)] };
    relay::rewrite(&alone, &ours).media.pop().filter(|line| line.port != 0)
}

impl Leg {
    fn port_of(&self, which: &StreamId) -> Option<u16> {
        let stream = self.media.extra_streams.iter().find(|stream| stream.which == *which)?;
        Some(stream.local_address.port())
    }

    /// The party's line for a stream. The phone that a handover rang was offered audio alone, so it is taken to want
    /// what `peer` has.
    fn wanted_line(&self, peer: &Leg, which: &StreamId) -> Option<Media> {
        let sdp = self.media.remote.parsed().filter(|_| self.media.webrtc.is_none())?;
        let is_plain_phone = !self.is_trunk() && !self.is_teams() && self.media.key.is_none();
        let was_rung = self.control.is_handed_over && self.direction == LegDirection::Out;
        if was_rung && is_plain_phone && find_line(sdp, which).is_none() {
            return relayed_line(peer.media.remote.parsed()?, which);
        }
        relayed_line(sdp, which)
    }

    /// The codec of a stream that this leg has negotiated, unless the stream is on hold.
    fn codec_in_use(&self, which: &StreamId) -> Option<Codec> {
        let (local, remote) = (self.media.local.parsed()?, self.media.remote.parsed()?);
        let is_open = |line: &&Media| line.port != 0 && local.direction(line) == Direction::SendRecv;
        let ours = find_line(local, which).filter(is_open).filter(|_| self.port_of(which).is_some())?;
        let theirs = find_line(remote, which)?;
        // The answer's first codec is in use, and an answer lists no more codecs than its offer.
        match ours.formats.len() > theirs.formats.len() {
            true => theirs.first_codec_shared_with(ours),
            false => ours.first_codec_shared_with(theirs),
        }
    }
}
