//! Executes the outputs of a call's machine.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tandem_callflow::{Event, WebhookRequest};
use tandem_media::plan::{EndId, MediaPlan};
use tandem_state::calls::legacy;
use tandem_state::config::StoredAudio;
use tandem_state::{CallId, Cause, NodeEpoch, NodeId, TenantId};
use tandem_switching::call::{self, Awaited, Effect, Shell};
use tandem_switching::failover::offered_media;
use tandem_switching::{Call, Now, features};
use tandem_transport::rtp::{PlanRejected, Session, SessionCounters};

use crate::calls::hangup::hang_up_on_owner;
use crate::calls::quality::{party_media, quality_stats};
use crate::calls::shell::CallShell;
use crate::calls::{Calls, node_share, older_voicemail, webhooks};
use crate::media::plan_order::PlanOrder;
use crate::media::{fax, prompts};
use crate::sip::connections;
use crate::supervision::machine_actor::Ports;
use crate::supervision::registry::Member;
use crate::supervision::slot::Slot;
use crate::trunks::test::probe::Sighting;

/// The handles through which a call's machine acts.
pub(crate) struct CallPorts {
    pub(crate) calls: Arc<Calls>,
    pub(crate) call: CallId,
    tenant: TenantId,
    /// The lease epoch under which this node owns the call. When that lease ends, the call moves or ends.
    pub(crate) epoch: NodeEpoch,
    pub(crate) media: Session,
    first_sequence: u16,
    started_ms: u64,
    plans: Arc<PlanOrder>,
    speech: Arc<crate::media::speech::LastSpeech>,
    /// Set after a handover: this node keeps the call's ports open briefly after its machine has ended.
    lingers: AtomicBool,
    pub(crate) streams: crate::media::streams::CallStreams,
}

impl Ports for CallPorts {
    type Machine = Call;
    const KIND: &'static str = "call";
    /// Enough for a plain call from its INVITE to its CDR.
    const STEPS_PER_COPY: usize = 16;

    fn now(&self) -> Now {
        self.calls.node.now()
    }

    fn tenant(&self) -> TenantId {
        self.tenant
    }

    fn name(&self) -> String {
        self.call.to_string()
    }

    fn execute(&self, slot: &Arc<Slot<Call>>, mut output: call::Output) {
        crate::sip::stir::sign(&self.calls, slot, &mut output);
        // If the call has returned to this node, its transactions belong to the new machine. Do not abandon them.
        if output == call::Output::Abandon && !self.calls.registry.is_current(&self.call, slot) {
            return;
        }
        match slot.with(|call| call.to_endpoint_inputs(self.epoch, output)) {
            Ok(inputs) => inputs.into_iter().for_each(|input| self.calls.endpoints.send(input)),
            Err(effect) => self.run_effect(slot, effect),
        }
    }

    fn on_finished(member: &Member<Self>) {
        let ports = &member.ports;
        ports.log_departure(member.slot.with(Call::successor));
        ports.calls.media.recordings.forget_name(call::name_recording_id(ports.call));
        ports.calls.media.faxes.wires.remove(ports.call);
        ports.calls.remove_call(&member.slot);
    }

    /// A separate task writes the CDR.
    fn on_given_up(member: &Member<Self>) {
        super::abandon(member);
    }
}

impl CallPorts {
    pub(crate) fn new(calls: Arc<Calls>, call: &Call, media: Session) -> Self {
        let (tenant, epoch) = (call.tenant(), call.node_epoch());
        let (plans, lingers) = (Arc::default(), AtomicBool::new(false));
        let now = calls.node.now();
        let first_sequence = call.first_sequence(now);
        let streams = Default::default();
        CallPorts {
            calls,
            call: call.id(),
            tenant,
            epoch,
            media,
            first_sequence,
            started_ms: now.steady_ms,
            plans,
            speech: Arc::default(),
            lingers,
            streams,
        }
    }

    /// Logs that the call has ended, or where it went. The view may not show a planned move yet.
    fn log_departure(&self, successor: Option<NodeId>) {
        let (call, tenant, view) = (self.call, self.tenant, self.calls.node.cluster.view());
        let owner = view.calls.active().get(&call).map(|record| record.owner);
        let Some(to) = owner.filter(|owner| *owner != self.calls.node.id).or(successor) else {
            return tracing::info!(%call, %tenant, "call ended");
        };
        let to = view.nodes.records().get(&to).map_or_else(|| to.to_string(), |node| node.name.clone());
        tracing::info!(%call, %tenant, %to, "call moved to another node");
        if successor.is_some() {
            metrics::counter!("tandem_calls_handed_over_total").increment(1);
        }
    }

    fn run_effect(&self, slot: &Arc<Slot<Call>>, effect: Effect) {
        let shell = CallShell { calls: &self.calls, media: &self.media, slot };
        match effect {
            Effect::Send { ref message, .. } if !self.calls.node.may_send(self.epoch, message) => {}
            Effect::Send { message, flow } => {
                // If an ACK is lost, the peer retransmits its 2xx, which triggers another ACK.
                let _ = connections::send(&self.calls.client, &flow, message.bytes().clone());
            }
            Effect::Propose { kind, command } => shell.propose(command, Awaited::Outcome(kind)),
            Effect::OpenEnds(count) => shell.open_ends(count),
            Effect::OpenPort(end) => {
                let is_admitted = node_share::admits_port(&self.calls, slot, &self.media, &[]);
                let address = is_admitted.then(|| self.media.add_port(end).ok()).flatten();
                slot.answer(call::Input::PortOpened { end, address });
            }
            Effect::ResolveTargets(request) if request.replaces_leg.is_some() => {
                shell.resolve_after_catch_up(*request)
            }
            Effect::ResolveTargets(request) => shell.resolve_targets(&request),
            Effect::Feature(request) if self.needs_older_voicemail(&request) => {
                self.fetch_voicemail(slot, request)
            }
            Effect::Feature(request) => shell.run_feature(request),
            Effect::SetMedia(plan) => self.set_media(slot, plan),
            // Only voicemail is checked here. The Raft log has already checked the quota of a call recording.
            Effect::Record { metadata, .. }
                if matches!(*metadata, StoredAudio::Message(_))
                    && !crate::mailbox::admits(&self.calls.node.cluster, self.tenant) =>
            {
                slot.answer(call::Input::FlowEvent(Event::MailboxFull));
            }
            Effect::Record { recording, epoch, metadata } => {
                self.calls.media.recordings.begin(recording, self.tenant, epoch, *metadata);
            }
            Effect::Fax(fax) => {
                let (from, to) = slot.with(|call| call.parties());
                let line = fax::FaxCall { tenant: self.tenant, call: self.call, from, to };
                fax::begin(&self.calls.media.faxes, Arc::clone(slot), line, fax);
            }
            Effect::RecordName => self.calls.media.recordings.begin_name(call::name_recording_id(self.call)),
            Effect::Webhook { number, webhook } => self.call_webhook(slot, number, *webhook),
            Effect::RecordingEnded(recording) => self.calls.media.recordings.on_recording_ended(recording),
            Effect::RecordingAbandoned(recording) => self.calls.media.recordings.discard(recording),
            Effect::CountPackets(end) => self.count_packets(slot, end),
            Effect::StreamDigit(digit) => self.streams.send_digit(digit),
            Effect::TestDigit(digit) => {
                self.calls.sockets.probe.note(&Sighting::Digit(self.call, digit.into()))
            }
            Effect::CloseMedia => self.close_media(slot),
            Effect::CloseMediaAfterHandover => self.lingers.store(true, Ordering::Relaxed),
            Effect::ForwardHangUp(cause) => self.forward_hangup(self.call, cause),
            Effect::HangUpConsultation(call) => self.hang_up(call, Cause::NormalClearing),
            Effect::EndMonitoring(by) => {
                let supervisor = self.calls.call(by).into_iter();
                supervisor.for_each(|slot| slot.answer(call::Input::FlowEvent(Event::MonitoredCallEnded)));
            }
            Effect::MoveElsewhere => {
                let view = self.calls.node.cluster.view();
                let to =
                    view.calls.successor_for(&view.conferences, &view.nodes, self.call, self.calls.node.id);
                to.into_iter().for_each(|to| slot.answer(call::Input::Move { to }));
            }
            Effect::AvoidAddress(address) => self.calls.env.hops.avoid(address),
            Effect::TakeoverRefused(trunk) => {
                tracing::warn!(call = %self.call, trunk, "the carrier refuses the takeover; run `tandem trunks test`");
                metrics::counter!("tandem_takeover_refused_total", "trunk" => trunk).increment(1);
            }
            Effect::Emergency(call) => self.calls.report_emergency(*call),
            Effect::Push(request) => crate::registrations::push::notify(&self.calls, slot, *request),
            Effect::UnregisterLeg(leg) => self.calls.env.dialogs.remove(leg.into(), slot),
        }
    }

    fn needs_older_voicemail(&self, request: &features::Request) -> bool {
        older_voicemail::Wanted::by(&self.calls.node.cluster.view(), self.tenant, request).is_some()
    }

    fn fetch_voicemail(&self, slot: &Arc<Slot<Call>>, request: features::Request) {
        let (calls, slot, tenant) = (Arc::clone(&self.calls), Arc::clone(slot), self.tenant);
        tokio::spawn(async move {
            let input = older_voicemail::answer(&calls, &slot, tenant, request).await;
            input.into_iter().for_each(|input| slot.answer(input));
        });
    }

    fn call_webhook(&self, slot: &Arc<Slot<Call>>, number: u32, webhook: WebhookRequest) {
        let (from, to) = slot.with(|call| call.parties());
        let caller_info = webhooks::WebhookCall { call: self.call, tenant: self.tenant, from, to };
        let (calls, slot) = (Arc::clone(&self.calls), Arc::clone(slot));
        tokio::spawn(async move {
            let answer = webhooks::send(&calls.egress, caller_info, webhook).await;
            slot.answer(call::Input::WebhookResponse { number, answer });
        });
    }

    /// Applies a media plan. Prompts that are not cached are loaded first, and silence plays until then.
    fn set_media(&self, slot: &Arc<Slot<Call>>, mut plan: MediaPlan) {
        let number = self.plans.begin();
        plan.first_sequence = Some(self.first_sequence);
        plan.g729.clone_from(&self.calls.media.g729);
        self.calls.media.recordings.fill_caller_name(&mut plan, call::name_recording_id(self.call));
        self.calls.media.faxes.wires.attach_to(&mut plan, self.call);
        self.streams.attach_to(&mut plan);
        features::voicemail::choose_greetings(&mut plan, &self.calls.node.cluster.view(), self.tenant);
        let to_load =
            self.calls.media.prompts.fill_plan(&mut plan, &self.calls.node.cluster.view(), self.tenant);
        let to_speak = self.speech.fill_plan(&mut plan);
        if to_load.is_empty() && to_speak.is_none() {
            return apply(self.call, &self.media, plan);
        }
        apply(self.call, &self.media, plan.clone().without_clips());
        let (calls, media, plans) = (Arc::clone(&self.calls), self.media.clone(), Arc::clone(&self.plans));
        let (call, tenant, speech, slot) =
            (self.call, self.tenant, Arc::clone(&self.speech), Arc::clone(slot));
        tokio::spawn(async move {
            prompts::load(&calls.media.prompts, to_load).await;
            let is_ready = match to_speak {
                Some(source) => speech.fetch(&calls, tenant, source).await,
                None => true,
            };
            if !is_ready {
                return plans.if_latest(number, || slot.answer(call::Input::FlowEvent(Event::SpeechFailed)));
            }
            calls.media.prompts.fill_plan(&mut plan, &calls.node.cluster.view(), tenant);
            speech.fill_plan(&mut plan);
            plans.if_latest(number, || apply(call, &media, plan));
        });
    }

    /// Ends another call, at any node.
    fn hang_up(&self, call: CallId, cause: Cause) {
        match self.calls.call(call) {
            Some(slot) => slot.answer(call::Input::HangUp(cause)),
            None => self.forward_hangup(call, cause),
        }
    }

    fn forward_hangup(&self, call: CallId, cause: Cause) {
        let calls = Arc::clone(&self.calls);
        tokio::spawn(async move {
            if let Err(error) = hang_up_on_owner(&calls.node, call, cause).await {
                tracing::warn!(%call, %error, "cannot forward the hangup to the call's new owner");
            }
        });
    }

    fn count_packets(&self, slot: &Arc<Slot<Call>>, end: EndId) {
        let (media, slot) = (self.media.clone(), Arc::clone(slot));
        tokio::spawn(async move {
            let counters = tokio::time::timeout(COUNTERS_WAIT, media.counters()).await.ok().flatten();
            let of_end = |counters: SessionCounters| {
                Some(counters.ends.get(usize::try_from(end.0).ok()?)?.received.packets)
            };
            slot.answer(call::Input::PacketCount(counters.and_then(of_end).unwrap_or(0)));
        });
    }

    /// Waits briefly for the worker's final counters. Without them the CDR has no quality statistics.
    fn close_media(&self, slot: &Arc<Slot<Call>>) {
        let (closing, slot) = (self.media.close(), Arc::clone(slot));
        let view = self.calls.node.cluster.view();
        let stores_refused = !legacy::predates_refused_sources(&view);
        let has_lost_party =
            view.calls.active().get(&self.call).is_some_and(|call| !call.former_endpoints.is_empty());
        let outage = self.calls.outage.get().filter(|outage| outage.affects(self.now(), self.started_ms));
        let may_be_late = outage.is_some() || slot.with(Call::is_cut_off);
        let fault_ms =
            self.calls.node.cluster.call_fault_age().and_then(|age| u64::try_from(age.as_millis()).ok());
        tokio::spawn(async move {
            let counters = tokio::time::timeout(COUNTERS_WAIT, closing).await.ok().flatten();
            if let Some((counters, fault_ms)) = counters.as_ref().zip(fault_ms) {
                slot.answer(call::Input::OwnSilence { ends: counters.ends.clone(), fault_ms });
            }
            if let Some(counters) = counters.as_ref().filter(|_| may_be_late) {
                slot.answer(call::Input::LateHangup { ends: counters.ends.clone(), outage });
            }
            if let Some(input) =
                counters.as_ref().and_then(|counters| super::media_faults::evidence(counters, stores_refused))
            {
                slot.answer(input);
            }
            if let Some(parties) =
                counters.as_ref().and_then(|counters| party_media(counters, has_lost_party))
            {
                slot.answer(call::Input::PartyMedia(parties));
            }
            let quality = counters.map(|counters| quality_stats(&counters)).unwrap_or_default();
            slot.answer(call::Input::MediaStats(quality));
        });
    }

    /// Releases the RTP ports. A second call does nothing.
    pub(crate) fn close(self: &Arc<Self>) {
        self.streams.close();
        if !self.lingers.load(Ordering::Relaxed) {
            return drop(self.media.close());
        }
        let ports = Arc::clone(self);
        tokio::spawn(async move {
            let _ = tokio::time::timeout(LINGER, ports.until_media_has_moved()).await;
            drop(ports.media.close());
        });
    }

    /// Until then, a browser may still get its audio from this node.
    async fn until_media_has_moved(&self) {
        let own = self.calls.rtp_addresses();
        let is_in_use = || {
            let view = self.calls.node.cluster.view();
            let call = view.calls.active().get(&self.call);
            call.is_some_and(|call| !offered_media::ports_at(&view, call, &own).is_empty())
        };
        while is_in_use() {
            tokio::time::sleep(LINGER_POLL).await;
        }
        tokio::time::sleep(IN_FLIGHT).await;
    }
}

fn apply(call: CallId, media: &Session, plan: MediaPlan) {
    // A hang-up can close the session first. A session that fails raises its own alert.
    if let Err(error @ PlanRejected::Busy) = media.apply(plan) {
        tracing::error!(alert = "calls_lost", %call, %error, "cannot apply the media plan");
    }
}

/// The longest time that a node keeps the ports of a call that it has handed over.
pub(crate) const LINGER: std::time::Duration = std::time::Duration::from_secs(2);
const LINGER_POLL: std::time::Duration = std::time::Duration::from_millis(20);
/// Allows for RTP that the phones sent before the new owner's ACK reached them.
const IN_FLIGHT: std::time::Duration = std::time::Duration::from_millis(60);
/// The time that an ending call waits for its media statistics.
const COUNTERS_WAIT: std::time::Duration = std::time::Duration::from_secs(1);
