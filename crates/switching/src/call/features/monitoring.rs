//! Call monitoring: a supervisor listens to a two-party call, whispers to the agent, barges in, or takes the call over.

use tandem_callflow::{MonitorMode, StepState};
use tandem_media::plan::{ConferenceId, ListenMode, MediaPlan, ProcessorPlan, SpeakMode};
use tandem_state::{CallId, LegId};

use crate::call::flow::position::FlowPosition;
use crate::call::leg::Leg;
use crate::call::media::plan::MediaPlanner;
use crate::call::{Call, Effect, Phase};
use crate::machine::Now;

/// How a call is being monitored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Monitoring {
    /// The extension of the monitored agent.
    pub agent: String,
    /// Listen, whisper or barge.
    pub mode: MonitorMode,
    /// The agent hears a beep when monitoring starts.
    pub plays_beep: bool,
    /// The call of each supervisor, with the agent that it monitors.
    pub supervisors: Vec<(CallId, String)>,
}

impl Monitoring {
    /// Whether the party gets its peer's audio from the mix, which carries no DTMF events.
    pub(in crate::call) fn mixes_for(&self, leg: &Leg) -> bool {
        self.mode == MonitorMode::Barge
            || (self.mode == MonitorMode::Whisper && leg.party.number == self.agent)
    }
}

/// The conference that mixes a monitored call with its supervisors.
pub(in crate::call) fn monitoring_conference(call: CallId) -> ConferenceId {
    ConferenceId(format!("call {call}").into())
}

impl FlowPosition {
    /// The call that the current step has found to monitor.
    pub(in crate::call) fn monitored_call(&self) -> Option<CallId> {
        match self.progress.step_state() {
            StepState::Supervise(state) => state.target.map(|target| CallId(target.call)),
            _ => None,
        }
    }
}

impl MediaPlanner<'_> {
    /// Adds both parties to the supervisor's conference. A party that hears the supervisor also gets its peer's audio
    /// from the mix; otherwise the direct relay stays.
    pub(in crate::call) fn add_monitoring_to(
        &self,
        plan: &mut MediaPlan,
        monitoring: &Monitoring,
        legs: [&Leg; 2],
    ) {
        let [one, other] = legs;
        for (leg, peer) in [(one, other), (other, one)] {
            if monitoring.mixes_for(peer) {
                let own = plan.ends.iter_mut().filter(|end| end.end == leg.media.end);
                own.for_each(|end| end.dtmf_payload_type = leg.dtmf_payload_type());
            }
            let (end, is_agent) = (leg.media.end, leg.party.number == monitoring.agent);
            let hears_supervisor = plan.processors.iter().any(|node| node.plays_to() == Some(end));
            let hears = match monitoring.mode {
                _ if hears_supervisor => ListenMode::Nothing,
                MonitorMode::Barge => ListenMode::All,
                MonitorMode::Whisper if is_agent => ListenMode::AllAndWhispers,
                MonitorMode::Whisper | MonitorMode::Listen => ListenMode::Nothing,
            };
            if hears != ListenMode::Nothing {
                plan.unlink(end);
            }
            plan.processors.push(ProcessorPlan::Participant {
                end,
                conference: monitoring_conference(self.legs.info.id),
                says: SpeakMode::All,
                hears,
                chimes: false,
                name: None,
            });
        }
    }
}

impl Call {
    /// Starts, changes or stops the monitoring of this call.
    pub(in crate::call) fn set_monitoring(&mut self, monitoring: Option<Monitoring>) {
        if self.monitoring == monitoring {
            return;
        }
        let begins = self.monitoring.is_none();
        self.monitoring = monitoring;
        let with_beep = self.monitoring.as_ref().filter(|monitoring| monitoring.plays_beep && begins);
        let agent = with_beep.and_then(|monitoring| {
            self.legs.confirmed_legs().find(|leg| leg.party.number == monitoring.agent)
        });
        if let Some(id) = agent.map(|leg| leg.id) {
            self.recorder.announce(id, "beep");
        }
        if matches!(self.legs.phase, Phase::Bridged { .. }) {
            self.set_media();
        }
    }

    /// Ends the monitoring of the agents who have left. While the other party waits, no event shows that.
    pub(in crate::call) fn dismiss_supervisors(&mut self) {
        for (by, agent) in self.monitoring.iter().flat_map(|monitoring| &monitoring.supervisors) {
            if !self.legs.confirmed_legs().any(|leg| leg.party.number == *agent && !leg.is_link()) {
                self.legs.emit(Effect::EndMonitoring(*by));
            }
        }
    }

    /// Makes this call's caller replace `leg` in another call, as when a supervisor takes over from an agent.
    pub(in crate::call) fn replace_in_other_call(&mut self, now: Now, leg: LegId) {
        let Some(domain) = self.flow.stop() else { return };
        let party = self.legs.caller.party.to_party();
        let Some(position) = FlowPosition::transfer(&party.number) else { return };
        self.transfers.begin_replacing(leg, party);
        self.transfer_to_flow(now, position, domain);
    }
}
