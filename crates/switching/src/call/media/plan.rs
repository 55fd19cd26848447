//! Builds the call's media plan from the negotiated SDP: the ends, transcoding, packet times and music on hold.

use super::*;
use crate::call::Monitoring;
use crate::call::features::control::Control;
use crate::call::features::mobile::Mobility;
use crate::call::features::recording::{Recorder, keep_barge_in_recording};
use crate::call::features::streams::Streams;
use crate::call::features::transfer::Transfers;
use crate::call::flow::FlowRunner;
use crate::call::legs::Legs;
use crate::call::signalling::dial::Dialling;
use crate::endpoint::relay::host_behind;

impl Leg {
    /// The media plan for this leg's media end.
    pub(in crate::call) fn end_plan(&self) -> EndPlan {
        let remote = self.media.remote.parsed();
        let mut plan = EndPlan::symmetric(self.media.end, None);
        plan.sip_source = host_behind(&self.dialog.route_set).or(Some(self.path.flow().remote.ip()));
        plan.trusted_networks =
            self.trunk().into_iter().flat_map(|line| &line.networks).map(Network::range).collect();
        plan.former_host = self.media.rtp_host;
        plan.outgoing_dtmf = self.outgoing_dtmf();
        let Some(sdp) = remote else { return plan };
        let Some(line) = relay::main_line(sdp).and_then(|at| sdp.media.get(at)) else {
            return EndPlan { may_send: false, may_receive: false, ..plan };
        };
        plan.carries = if line.is_fax() { MediaKind::Datagrams } else { MediaKind::Audio };
        plan.ptime_ms = line.receive_ptime_ms();
        plan.expected = self.expected_media(line);
        let plan = self.with_remote_media(plan, sdp, line);
        if let Some(plan) = self.webrtc_plan(&plan) {
            return plan;
        }
        let Some(ours) = self.media.key else { return plan };
        let keys = line.crypto().and_then(|crypto| {
            Some(Keys {
                ours,
                theirs: MasterKey(crypto.key),
                suite: Suite::from_name(crypto.suite)?,
                their_mki_len: crypto.mki_len,
            })
        });
        match keys {
            Some(keys) => EndPlan { srtp: Some(keys), ..plan },
            // Never fall back to plain RTP when SRTP was negotiated.
            None => EndPlan { remote: None, may_send: false, may_receive: false, ..plan },
        }
    }

    /// Sets the remote address and the direction in `plan` from an `m=` line of the peer's SDP.
    pub(in crate::call) fn with_remote_media(&self, mut plan: EndPlan, sdp: &Sdp, line: &Media) -> EndPlan {
        plan.sip_source = host_behind(&self.dialog.route_set).or(Some(self.path.flow().remote.ip()));
        let destination = family::destination(sdp, line);
        plan.remote = destination.filter(|remote| !is_null_address(remote.ip()));
        plan.remote_rtcp = plan.remote.and_then(|rtp| Some(SocketAddr::new(rtp.ip(), line.rtcp_port()?)));
        // Some devices write a constant, such as 1, which anybody could send.
        let ssrc = line.attribute("ssrc").and_then(|value| value.split(' ').next()?.parse::<u32>().ok());
        plan.signalled_ssrc = ssrc.filter(|ssrc| *ssrc > u32::from(u16::MAX));
        (plan.may_send, plan.may_receive) = match sdp.direction(line) {
            Direction::SendRecv => (true, true),
            Direction::SendOnly => (true, false),
            Direction::RecvOnly => (false, true),
            Direction::Inactive => (false, false),
        };
        plan.may_receive &= destination.is_some_and(|remote| !is_null_address(remote.ip()));
        plan
    }

    /// The payload types of our SDP that the peer's SDP lists too. Where the peer has another number for a codec,
    /// Tandem sends with that number and receives both (RFC 3264 section 5.1).
    pub(in crate::call) fn payloads(&self) -> Vec<PayloadType> {
        let (local, remote) = (self.media.local.parsed(), self.media.remote.parsed());
        let theirs = remote.and_then(Sdp::audio);
        let mut payloads = Vec::new();
        let line = local.and_then(|local| local.audio_agreed_with(remote));
        for codec in line.map(Media::codecs).unwrap_or_default() {
            let number = theirs.map_or(Some(codec.payload_type), |theirs| theirs.payload_type_for(&codec));
            let (Some(number), ours) = (number, payload(codec)) else { continue };
            if number != ours.number {
                payloads.push(PayloadType { number, ..ours.clone() });
            }
            payloads.push(PayloadType { is_receive_only: number != ours.number, ..ours });
        }
        payloads
    }
}

/// The parts of a call that its media plan follows from.
pub(in crate::call) struct MediaPlanner<'a> {
    pub(in crate::call) legs: &'a Legs,
    pub(in crate::call) flow: &'a FlowRunner,
    pub(in crate::call) dialling: &'a Dialling,
    pub(in crate::call) mobility: &'a Mobility,
    pub(in crate::call) control: &'a Control,
    pub(in crate::call) recorder: &'a Recorder,
    pub(in crate::call) streams: &'a Streams,
    pub(in crate::call) monitoring: &'a Option<Monitoring>,
    pub(in crate::call) transfers: &'a Transfers,
}

impl Legs {
    /// Whether one of the two legs joined by a handover, without an offer/answer exchange with the other.
    pub(super) fn has_handed_over_leg(&self, callee: &Leg) -> bool {
        self.caller.control.is_handed_over || callee.control.is_handed_over
    }
}

impl MediaPlanner<'_> {
    /// The media plan of a caller and its peer.
    fn bridge_plan(&self) -> Option<MediaPlan> {
        let peer_leg = match self.legs.phase {
            Phase::Dialling { .. } => self.dialling.early_media_leg(),
            Phase::Answering { winner } | Phase::Bridged { winner, .. } => Some(winner),
            Phase::AnsweringLocally { .. } | Phase::InFlow { .. } | Phase::Ending { .. } | Phase::Over => {
                None
            }
        };
        let callee = self.legs.callees.iter().find(|leg| Some(leg.id) == peer_leg)?;
        let mut plan = MediaPlan::bridge(self.legs.caller.end_plan(), callee.end_plan());
        let held = self.legs.caller.holds() || callee.holds();
        let is_bridged = matches!(self.legs.phase, Phase::Bridged { .. });
        for end in plan.ends.iter_mut().filter(|_| is_bridged) {
            let leg = if end.end == callee.media.end { callee } else { &self.legs.caller };
            // A trunk may send each key by INFO too, which only the report of its event shows.
            let is_reported = leg.may_use_feature_codes() || leg.is_trunk();
            end.dtmf_payload_type = is_reported.then(|| leg.dtmf_payload_type()).flatten();
            end.withholds_codes = leg.may_use_feature_codes();
            end.keepalive = leg.keepalive().filter(|_| end.may_receive);
        }
        plan.detect_media_timeout = is_bridged && !held;
        if self.legs.has_no_common_codec(callee) {
            self.set_payloads(&mut plan, callee);
            let (one, other) = (self.legs.caller.media.end, callee.media.end);
            let both = [(one, other), (other, one)].map(|(from, to)| ProcessorPlan::Transcoder { from, to });
            plan.processors.extend(both);
        } else if self.add_repacketizers(&mut plan, callee)
            || callee.direction == LegDirection::In
            || self.legs.caller.is_link()
            || callee.route.has(Feature::OwnCodecs)
            || self.legs.has_handed_over_leg(callee)
            || self.legs.caller.differs_in_dtmf_from(callee)
            || [&self.legs.caller, callee].into_iter().any(Leg::has_renumbered_payload)
        {
            // Each leg has its own payload type numbers.
            self.set_payloads(&mut plan, callee);
        }
        if is_bridged && plan.ends.iter().any(|end| !end.payloads.is_empty()) {
            self.report_unmapped_dtmf(&mut plan, callee);
        }
        if is_bridged && self.legs.caller.holds() != callee.holds() {
            let (holds, waits) =
                if callee.holds() { (callee, &self.legs.caller) } else { (&self.legs.caller, callee) };
            self.set_payloads(&mut plan, callee);
            let (from, to) = (holds.media.end, waits.media.end);
            // A phone may leave its microphone open, but what a trunk or another call sends is meant to be heard.
            let is_heard =
                (holds.is_trunk() || holds.is_link()) && plan.end(from).is_some_and(|end| end.may_send);
            if !is_heard {
                plan.play_to(to, music_on_hold());
            } else if waits.has_own_codec() {
                plan.play(ProcessorPlan::Filler { from, to, clip: Some(music_on_hold()), resumes: true });
            }
        }
        // A caller that has an SDP answer makes no ringback of its own, and the callee may send none.
        if matches!(self.legs.phase, Phase::Dialling { .. })
            && callee.invite.has_rung_without_media()
            && [&self.legs.caller, callee].into_iter().all(Leg::has_own_codec)
        {
            self.set_payloads(&mut plan, callee);
            let (from, to, resumes) =
                (callee.media.end, self.legs.caller.media.end, callee.invite.wants_local_ringback());
            plan.play(ProcessorPlan::Filler { from, to, clip: Some(super::ringback()), resumes });
        }
        if let Some(monitoring) = self.monitoring.as_ref().filter(|_| is_bridged) {
            self.set_payloads(&mut plan, callee);
            self.add_monitoring_to(&mut plan, monitoring, [&self.legs.caller, callee]);
        }
        if is_bridged && self.recorder.needs_audio() {
            self.set_payloads(&mut plan, callee);
            self.add_recording_to(&mut plan, callee.id);
        }
        if let Some(streams) = self.stream_processor().filter(|_| is_bridged) {
            self.set_payloads(&mut plan, callee);
            plan.processors.push(streams);
        }
        self.plan_extra_streams(&mut plan, callee);
        if matches!(self.legs.phase, Phase::Dialling { .. }) && self.dialling.is_early_audio_one_way() {
            plan.unlink(callee.media.end);
            callee.media.extra_streams.iter().for_each(|stream| plan.unlink(stream.end));
        }
        if self.mobility.is_active() || matches!(self.legs.phase, Phase::Dialling { .. }) {
            let (ends, processors) = self.confirmation_plans();
            plan.ends.extend(ends);
            plan.processors.extend(processors);
        }
        Some(plan)
    }

    /// Makes the relay report the DTMF that it cannot pass to the other leg, so that the call converts it.
    pub(super) fn report_unmapped_dtmf(&self, plan: &mut MediaPlan, callee: &Leg) {
        for end in &mut plan.ends {
            let (leg, peer) = if end.end == callee.media.end {
                (callee, &self.legs.caller)
            } else {
                (&self.legs.caller, callee)
            };
            end.extracts_tones = leg.has_only_tones_for(peer);
            if leg.has_events_unknown_to(peer) {
                end.dtmf_payload_type = leg.dtmf_payload_type();
            }
        }
    }

    /// Regroups the audio for a party that asked for another packet time than its peer uses. Returns whether one did.
    pub(super) fn add_repacketizers(&self, plan: &mut MediaPlan, callee: &Leg) -> bool {
        const USUAL_MS: u16 = 20;
        let has_any_length =
            |leg: &&Leg| ["PCMA/", "PCMU/", "G722/"].iter().any(|codec| leg.media.codec.starts_with(codec));
        let ([one, other], true) = (&plan.ends[..], [&self.legs.caller, callee].iter().all(has_any_length))
        else {
            return false;
        };
        let differs = |(from, to): &(&EndPlan, &EndPlan)| {
            to.ptime_ms
                .is_some_and(|ms| (USUAL_MS..=60).contains(&ms) && ms != from.ptime_ms.unwrap_or(USUAL_MS))
        };
        let directions = [(one, other), (other, one)].into_iter().filter(differs);
        let transcoders: Vec<_> =
            directions.map(|(from, to)| ProcessorPlan::Transcoder { from: from.end, to: to.end }).collect();
        let is_needed = !transcoders.is_empty();
        plan.processors.extend(transcoders);
        is_needed
    }
}

impl Call {
    /// The initial RTP sequence number for the call's streams at its current owner.
    pub fn first_sequence(&self, now: Now) -> u16 {
        stream::first_sequence(
            self.legs.info.id.0,
            now.cluster.since_ms(self.legs.info.start),
            self.legs.info.epoch.0,
        )
    }

    /// Emits the media plan for the current phase. It connects the caller to the winning leg, to the leg that sends
    /// early media, or to Tandem itself.
    pub(in crate::call) fn set_media(&mut self) {
        let planner = self.planner();
        let plan = planner.flow_media_plan().or_else(|| planner.bridge_plan());
        let Some(mut plan) = plan.or_else(|| planner.unanswered_confirmation_plan()) else { return };
        planner.apply_controls(&mut plan);
        let is_agent = |leg: &&Leg| self.monitoring.as_ref().is_some_and(|one| one.agent == leg.party.number);
        keep_barge_in_recording(&mut plan, self.legs.bridged_legs().find(is_agent).map(|leg| leg.media.end));
        self.node_handover.mute(&mut plan);
        self.legs.emit(Effect::SetMedia(plan));
    }
}

impl Call {
    fn planner(&self) -> MediaPlanner<'_> {
        let Call {
            legs, flow, dialling, mobility, control, recorder, streams, monitoring, transfers, ..
        } = self;
        MediaPlanner { legs, flow, dialling, mobility, control, recorder, streams, monitoring, transfers }
    }
}
