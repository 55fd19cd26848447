//! Tracks call monitoring (listen, whisper, barge and take over). Each session and its mode are written to the audit
//! log.

use tandem_callflow::{MonitorMode, StepState};

use super::lifecycle::call_info;
use crate::apply::{ApplyStep, Publication};
use crate::calls::{Call, CallDirection, Calls, MonitorSession, StepKind, TRANSFER_FLOW, legacy};
use crate::config::{Common, User};
use crate::event::{EventKind, MonitorEvent};
use crate::ids::*;

impl Call {
    /// The monitor session that the current call-flow step describes, if any.
    fn requested_monitor(&self) -> Option<MonitorSession> {
        let step = self.program.path.last()?;
        let StepKind::Named(StepState::Supervise(step_state)) = &step.kind else { return None };
        let call = CallId(step_state.target?.call);
        let (took_over, queue) = (false, String::new());
        Some(MonitorSession {
            call,
            agent: step.id.clone(),
            mode: step_state.mode,
            took_over,
            queue,
            is_inbound: false,
        })
    }
}

/// A supervisor in an audit record, as an erasure finds it: `user ann@acme.example at extension acme/104`.
pub fn audited_supervisor(common: &Common, tenant: TenantId, number: &str) -> String {
    let users = common.all_of::<User>(tenant).filter(|user| user.extension.as_deref() == Some(number));
    let user = users.max_by_key(|user| user.role).map(|user| format!("user {} at ", user.email));
    user.unwrap_or_default() + &audited_extension(common, tenant, number)
}

/// An extension in an audit record: `extension acme/101`.
pub fn audited_extension(common: &Common, tenant: TenantId, number: &str) -> String {
    format!("extension {}/{number}", common.tenant(tenant).map_or("", |tenant| tenant.name.as_str()))
}

/// The audit record of a supervisor's step.
fn audit(common: &Common, call: &Call, verb: &str, session: &MonitorSession) -> Publication {
    let (supervisor, MonitorSession { call: of, agent, .. }) = (&call.from.number, session);
    if legacy::audits_without_tenant(common) {
        return Publication::Audit(format!("extension {supervisor} {verb} {agent} in call {of}"));
    }
    let supervisor = audited_supervisor(common, call.tenant, supervisor);
    let agent = audited_extension(common, call.tenant, agent);
    Publication::Audit(format!("{supervisor} {verb} {agent} in call {of}"))
}

impl Calls {
    /// Starts, changes or ends the call's monitor session to match its current step.
    pub(crate) fn sync_monitor(&self, common: &Common, step: &mut ApplyStep<'_>, call: &mut Call) {
        let now = call
            .requested_monitor()
            .filter(|now| self.active.get(&now.call).is_some_and(|of| of.tenant == call.tenant));
        let now = now.map(|now| MonitorSession {
            agent: self.monitored_agent(common, call).unwrap_or(now.agent),
            ..now
        });
        if now == call.monitor || call.monitor.as_ref().is_some_and(|observer| observer.took_over) {
            return;
        }
        if let (Some(former), None) = (&call.monitor, &now) {
            if legacy::always_takes_over(common) || self.takes_over(call, former) {
                let former = former.clone();
                return self.replace_agent(common, step, call, former);
            }
            // The monitored call has ended, and the supervisor's node finds the step by this session.
            if call.requested_monitor().is_some() {
                return;
            }
        }
        let former = std::mem::replace(&mut call.monitor, now.clone());
        let Some(of) = now.as_ref().or(former.as_ref()) else { return };
        if let Some(session) = &now {
            let verb = match session.mode {
                MonitorMode::Listen => "listens to",
                MonitorMode::Whisper => "whispers to",
                MonitorMode::Barge => "joins",
            };
            step.effects.push(audit(common, call, verb, session));
        }
        let event = MonitorEvent {
            call: call_info(call),
            monitored: of.call,
            agent: of.agent.clone(),
            mode: now.map(|now| now.mode),
        };
        step.event(Some(call.tenant), EventKind::Monitor(Box::new(event)));
    }

    /// Whether a supervisor has left the step to replace the agent. That is a transfer which no other party has ordered,
    /// and it joins the interactions first. Otherwise the call flow has continued, or the supervisor was transferred.
    fn takes_over(&self, call: &Call, session: &MonitorSession) -> bool {
        let is_joined = self.active.get(&session.call).is_some_and(|of| of.interaction == call.interaction);
        is_joined || (call.program.flow == TRANSFER_FLOW && call.program.payer.is_none())
    }

    /// The extension that the call's `supervise` step monitors. Only the step of `*3` has it as its ID.
    fn monitored_agent(&self, common: &Common, call: &Call) -> Option<String> {
        let step = call.program.path.last().filter(|_| !legacy::names_agent_by_step(common))?;
        let StepKind::Named(StepState::Supervise(step_state)) = &step.kind else { return None };
        let target = step_state.target?;
        let former = call.monitor.as_ref().filter(|former| former.call == CallId(target.call));
        let of_leg = self.legs.get(&LegId(target.leg)).map(|leg| &leg.party.number);
        of_leg.or(former.map(|former| &former.agent)).cloned()
    }

    /// The supervisor replaces the agent in the monitored call. The conversation keeps its interaction ID, and is
    /// recorded if the monitored call was to be.
    fn replace_agent(
        &self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
        former: MonitorSession,
    ) {
        let MonitorSession { call: of, agent, .. } = &former;
        step.effects.push(audit(common, call, "takes the place of", &former));
        let event = MonitorEvent { call: call_info(call), monitored: *of, agent: agent.clone(), mode: None };
        step.event(Some(call.tenant), EventKind::Monitor(Box::new(event)));
        let monitored = self.active.get(of);
        call.interaction = monitored.map_or(call.interaction, |monitored| monitored.interaction);
        let queue =
            monitored.and_then(|monitored| monitored.queued.as_ref()).map(|queued| queued.queue.clone());
        let is_inbound = !legacy::forgets_monitored_direction(common)
            && monitored.is_some_and(|monitored| monitored.direction == CallDirection::Inbound);
        call.monitor =
            Some(MonitorSession { took_over: true, queue: queue.unwrap_or_default(), is_inbound, ..former });
    }

    /// The supervisors' calls that monitor this call.
    pub fn monitors_of(&self, of: CallId) -> impl Iterator<Item = (&Call, &MonitorSession)> {
        let rows =
            self.monitors.range((of, CallId(0))..).take_while(move |((monitored, _), ())| *monitored == of);
        rows.filter_map(|((_, by), ())| self.active.get(by)).filter_map(|by| Some((by, by.monitor.as_ref()?)))
    }
}

impl Common {
    /// Ends the monitor session when the supervisor's call ends.
    pub(crate) fn end_monitor(&self, step: &mut ApplyStep<'_>, call: &mut Call) {
        if let Some(MonitorSession { call: monitored, agent, took_over: false, .. }) = call.monitor.take() {
            let event = MonitorEvent { call: call_info(call), monitored, agent, mode: None };
            step.event(Some(call.tenant), EventKind::Monitor(Box::new(event)));
        }
    }
}

#[cfg(test)]
mod tests {
    use tandem_callflow::{MonitorTarget, SuperviseStepState};

    use super::*;
    use crate::archive::{ArchivePayload, ArchiveRecord, AuditRecord};
    use crate::calls::links::tests::{commit, consult};
    use crate::config::{ConfigChange, UserRole};
    use crate::fixture::{checkpoint, configure, end_call, leased, party, propose, run, started};
    use crate::{CallChange, Command, Program, ProgramStep, State};

    /// A checkpoint of call 3 at a step of this flow, which monitors call 1 if it `supervises`.
    fn at_step(flow: &str, supervises: bool, payer: Option<&str>) -> Command {
        let target = supervises.then_some(MonitorTarget { call: 1, leg: 11 });
        let step_state = StepState::Supervise(SuperviseStepState { target, mode: MonitorMode::Listen });
        let path = vec![ProgramStep { id: "step".into(), kind: StepKind::Named(step_state) }];
        let payer = payer.map(|number| Box::new(party(number)));
        let program = Some(Program { flow: flow.into(), path, recordings_done: 0, payer });
        checkpoint(3, CallChange { program, ..CallChange::default() })
    }

    fn monitoring(version: u16) -> State {
        let mut state = started().at_version(version);
        consult(&mut state);
        commit(&mut state, at_step("coaching", true, None));
        state
    }

    /// Whether the command is audited as a takeover, and whether call 3 then has a session that says so.
    fn outcome(state: &mut State, command: Command) -> (bool, Option<bool>) {
        let is_audited = commit(state, command).archive.iter().any(|one| {
            matches!(&one.record.payload, ArchivePayload::Audit(audit) if audit.action.contains("takes the place"))
        });
        let session = state.calls.active.get(&CallId(3)).unwrap().monitor.as_ref();
        (is_audited, session.map(|session| session.took_over))
    }

    #[test]
    fn only_a_supervisor_who_replaces_the_agent_is_audited_as_such() {
        let (ended, taken) = ((false, None), (true, Some(true)));
        for (version, flow, payer, expected) in [
            (4, "coaching", None, taken),
            (5, "coaching", None, ended),
            (5, "", None, ended),
            (5, TRANSFER_FLOW, Some("102"), ended),
            (5, TRANSFER_FLOW, None, taken),
        ] {
            let found = outcome(&mut monitoring(version), at_step(flow, false, payer));
            assert_eq!(found, expected, "{version} {flow} {payer:?}");
        }
        let mut state = monitoring(5);
        commit(&mut state, Command::JoinInteraction { call: CallId(3), leg: LegId(11) });
        assert_eq!(
            outcome(&mut state, at_step("", false, None)),
            taken,
            "the first checkpoint is the answer"
        );
    }

    #[test]
    fn a_checkpoint_just_after_the_end_of_the_monitored_call_is_no_takeover() {
        let mut state = monitoring(5);
        commit(&mut state, end_call(1, CallChange::default()));
        assert_eq!(outcome(&mut state, at_step("coaching", true, None)), (false, Some(false)));
        assert_eq!(outcome(&mut state, at_step("coaching", false, None)), (false, None));
    }

    #[test]
    fn a_session_names_the_agent_whatever_its_step_is_called() {
        for (version, agent) in [(4, "watch"), (5, "101")] {
            let mut state = started().at_version(version);
            consult(&mut state);
            let target = Some(MonitorTarget { call: 1, leg: 11 });
            let step_state = StepState::Supervise(SuperviseStepState { target, mode: MonitorMode::Whisper });
            let path = vec![ProgramStep { id: "watch".into(), kind: StepKind::Named(step_state) }];
            let program = Some(Program { flow: "coaching".into(), path, recordings_done: 0, payer: None });
            commit(&mut state, checkpoint(3, CallChange { program, ..CallChange::default() }));
            let agents: Vec<&str> =
                state.calls.monitors_of(CallId(1)).map(|(_, one)| one.agent.as_str()).collect();
            assert_eq!(agents, [agent]);
        }
    }

    #[test]
    fn an_erasure_finds_the_supervisor_and_the_agent_in_an_audit_record() {
        let (mut state, acme) = (leased(), TenantId(1));
        state.common.apply_version = 4;
        let (email, extension) = ("sue@acme.example".to_owned(), Some("101".to_owned()));
        let sue = User { email, extension, role: UserRole::Supervisor, ..User::default() };
        let applied = run(&mut state, propose(1, 900, configure(vec![ConfigChange::put("acme", sue)])));
        assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
        let action = format!(
            "{} joins {}",
            audited_supervisor(&state, acme, "101"),
            audited_extension(&state, acme, "102")
        );
        assert_eq!(action, "user sue@acme.example at extension acme/101 joins extension acme/102");
        for (number, left) in [
            ("101", "user * at extension * joins extension acme/102"),
            ("102", "user sue@acme.example at extension acme/101 joins extension *"),
        ] {
            let principal = crate::Principal::Node(NodeId(1));
            let audit =
                AuditRecord { at: state.time, principal, action: action.clone(), change: None, client: None };
            let payload = ArchivePayload::Audit(audit);
            let mut record = ArchiveRecord { payload, ..applied.archive[0].record.clone() };
            assert!(state.person(acme, number).unwrap().blank(&mut record));
            assert!(matches!(record.payload, ArchivePayload::Audit(audit) if audit.action == left), "{left}");
        }
    }
}
