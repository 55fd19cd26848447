//! A program's requests to the simulated API.

use std::collections::BTreeMap;

use tandem_reports::history::{History, Interaction};
use tandem_reports::queues::{QueueQuery, QueueReport, QueueReportRow, QueuesBy};
use tandem_state::calls::{ControlAction, ControlOrder, ControlRefusal};
use tandem_state::config::{ConfigChange, ScheduledCall, ScheduledTarget, VoicemailMessage};
use tandem_state::{Cause, Command, QueueStats, TenantId};
use tandem_switching::call::Input;

use super::{Event, Simulation};
use crate::calls::scenario::*;
use crate::calls::system::{AgentState, Charge, Observation};

/// The API repeats an order this often while its call is unsettled.
const TRIES_MAX: u32 = 60;
const RETRY_MS: u64 = 50;
/// The balance of a tenant at the start, in millionths.
const BALANCE: i64 = 100_000_000;

impl Simulation {
    pub(super) fn tenant_id(&self, tenant: Tenant) -> TenantId {
        self.state.tenant_by_name(tenant_name(tenant)).expect("the tenant exists").0
    }

    pub(super) fn tenant_of_id(&self, id: TenantId) -> Tenant {
        TENANTS.into_iter().find(|tenant| self.tenant_id(*tenant) == id).unwrap_or_default()
    }

    pub(super) fn request(&mut self, action: Action, tries: u32) {
        if let Action::ApiOriginate { from, to } = action {
            return self.originate(from, to.dialled(), false);
        }
        match action.controlled().map(|party| self.control(party, &action)) {
            Some(Err(ControlRefusal::Unsettled)) if tries < TRIES_MAX => {
                self.scheduler.schedule(RETRY_MS, Event::Api(action, tries + 1));
            }
            Some(Err(refusal)) => self.errors.push(format!("`{}` was refused: {refusal}", action.written())),
            Some(Ok(())) | None => {}
        }
    }

    pub fn originate(&mut self, from: Number, to: String, is_at_mobile: bool) {
        let (id, to) = (format!("call-{}", self.proposals), ScheduledTarget::Number(to));
        let (calls, at) = (from.to_string(), self.state.time);
        let call = ScheduledCall { id, calls, at, to, is_at_mobile, ..ScheduledCall::default() };
        self.commit_now(Command::Configure {
            changes: vec![ConfigChange::put(tenant_name(tenant_of(from)), call)],
        });
    }

    fn control(&mut self, party: Party, action: &Action) -> Result<(), ControlRefusal> {
        let call_id = self.devices.call_id_of(party);
        let leg = self.state.calls.legs().values().find(|leg| Some(&leg.dialog.call_id) == call_id.as_ref());
        let call = leg.and_then(|leg| Some((leg.id, self.state.calls.active().get(&leg.call)?)));
        let (leg, call) = call.ok_or(ControlRefusal::PartyGone)?;
        let (owner, tenant, call) = (call.owner, self.tenant_of_id(call.tenant), call.id);
        let action = match *action {
            Action::ApiHold { .. } => ControlAction::Hold(true),
            Action::ApiResume { .. } => ControlAction::Hold(false),
            Action::ApiMute { .. } => ControlAction::Mute(true),
            Action::ApiUnmute { .. } => ControlAction::Mute(false),
            Action::ApiTransfer { to, .. } => {
                ControlAction::Transfer { to: to.dialled(), domain: domain_of(tenant) }
            }
            Action::ApiHangUp { .. } => {
                self.send_to_owner(call, Input::HangUp(Cause::AdminHangup));
                return Ok(());
            }
            _ => {
                let on = Some(matches!(action, Action::ApiRecord { .. }));
                self.commit_now(Command::SetRecording { call, by: None, on });
                return Ok(());
            }
        };
        let order = ControlOrder { legs: vec![leg], action };
        self.call(owner, call).ok_or(ControlRefusal::Unsettled)?.machine.check_control(&order)?;
        self.on_node_event(
            owner,
            crate::node::Event::Input(call, None, Box::new(Input::Control(Box::new(order)))),
        );
        Ok(())
    }

    pub(super) fn observe_api(&mut self, seen: &mut Observation) {
        for tenant in TENANTS {
            let id = self.tenant_id(tenant);
            seen.slots.insert(
                tenant,
                self.state.calls.slots_of(&self.state.common, id).try_into().unwrap_or(usize::MAX),
            );
            for number in numbers(tenant, Kind::Extension) {
                let state = match self.state.agent(id, &number.to_string()).0 {
                    tandem_state::AgentState::Idle => AgentState::Idle,
                    tandem_state::AgentState::Offered | tandem_state::AgentState::Talking => {
                        AgentState::OnCall
                    }
                    _ => AgentState::Unavailable,
                };
                seen.agents.insert(number, state);
            }
        }
        seen.calls_begun = std::mem::take(&mut self.calls_begun);
        seen.errors.append(&mut self.errors);
        if std::mem::take(&mut self.has_changed) {
            seen.errors.extend(self.state.check_invariants().err().map(|violation| format!("{violation:?}")));
        }
    }

    pub(super) fn leftovers(&mut self) -> Vec<String> {
        let seen = self.devices.observe();
        let counts = [
            ("lines", seen.lines.len()),
            ("replicated calls", self.state.calls.active().len()),
            ("replicated legs", self.state.calls.legs().len()),
            ("scheduled calls", self.state.config().appointments.len()),
            ("reservations", self.state.billing.reservations().len()),
            ("machines and dialogs", self.processes.values().map(|process| process.node.machines()).sum()),
        ];
        counts
            .into_iter()
            .filter(|(_, count)| *count > 0)
            .map(|(what, count)| format!("{count} {what}"))
            .collect()
    }

    /// The tenant's call history, oldest first.
    pub fn history(&self, tenant: Tenant) -> Vec<Interaction> {
        let (id, mut calls) = (self.tenant_id(tenant), BTreeMap::<_, Vec<_>>::new());
        for cdr in self.cdrs.iter().filter(|cdr| cdr.tenant == id) {
            calls.entry(cdr.interaction).or_default().push(cdr.clone());
        }
        let history = History::new(&self.state.common, id);
        let mut calls = Vec::from_iter(calls.into_values().filter_map(|cdrs| history.interaction(cdrs)));
        calls.sort_by_key(|call| call.start);
        calls
    }

    pub fn queue_stats(&self, queue: Number) -> QueueStats {
        let tenant = self.tenant_id(tenant_of(queue));
        self.state.queues.queue_stats_since(&self.state.common, tenant, &format!("n{queue}"), 86_400_000)
    }

    pub fn waiting_callers(&self, queue: Number) -> u32 {
        self.state.queues.waiting_before(self.tenant_id(tenant_of(queue)), &format!("n{queue}"), None)
    }

    /// A row of a tenant's queue report for all time.
    pub fn queue_report(&self, tenant: Tenant, by: QueuesBy, key: &str) -> QueueReportRow {
        let (tenant, queues, now) = (self.tenant_id(tenant), &self.state.queues, self.state.time);
        let query = QueueQuery::new(&self.state, tenant, Default::default()..now.plus_ms(1), by);
        let (mut report, archived) =
            (QueueReport::new(&query), self.queue_log.iter().filter(|one| one.tenant == tenant));
        archived.chain(queues.open_records(tenant).map(|(_, one)| one)).for_each(|one| report.add(one));
        queues.open_spans(tenant, now).for_each(|one| report.add(&one));
        report.rows(&self.state).into_iter().find(|row| row.key == key).unwrap_or_default()
    }

    /// The caller and the dialled number of each answered call in a queue's log.
    pub fn served_callers(&self, queue: Number) -> Vec<(String, String)> {
        let records = self.state.queues.open_records(self.tenant_id(tenant_of(queue)));
        let calls = records.filter_map(|(_, record)| record.call());
        let own = calls.filter(|call| call.queue == format!("n{queue}") && call.result.is_answered());
        own.map(|call| (call.caller.clone(), call.dialled.clone())).collect()
    }

    pub fn stored_messages(&self, tenant: Tenant) -> usize {
        self.state.all_of::<VoicemailMessage>(self.tenant_id(tenant)).count()
    }

    /// The caller whom the extension's code would put on the blocklist.
    pub fn caller_to_block(&self, extension: Number) -> Option<&str> {
        let tenant = self.tenant_id(tenant_of(extension));
        self.state.calls.caller_to_block(&self.state.common, tenant, &extension.to_string())
    }

    pub(super) fn misrecorded(&self) -> Vec<String> {
        let calls =
            TENANTS.into_iter().flat_map(|tenant| self.witness.misrecorded(tenant, &self.history(tenant)));
        let queues =
            TENANTS.into_iter().flat_map(|tenant| numbers(tenant, Kind::Queue)).filter_map(|queue| {
                let all = self.queue_stats(queue);
                let reported = self.queue_report(tenant_of(queue), QueuesBy::Queue, &format!("n{queue}"));
                let counts = |row: &QueueReportRow| {
                    (
                        row.offered,
                        row.answered,
                        row.abandoned,
                        row.service_level_percent,
                        row.answer_speed_s,
                        row.talk_s,
                    )
                };
                (all.offered != all.answered + all.missed + all.left
                    || counts(&reported) != counts(&all.into()))
                .then(|| format!("queue {queue} has {all:?}, and its report {reported:?}"))
            });
        calls.chain(queues).collect()
    }

    pub(super) fn charges(&self) -> Vec<Charge> {
        let charge = |cdr: &tandem_state::Cdr| {
            Some(Charge {
                tenant: self.tenant_of_id(cdr.tenant),
                payer: cdr.from.number.clone(),
                to: cdr.to.number.clone(),
                seconds: cdr.billed_s.into(),
                cost: cdr.cost.filter(|cost| cost.0 != 0)?.0,
            })
        };
        self.cdrs.iter().filter_map(charge).collect()
    }

    pub(super) fn spent(&self) -> BTreeMap<Tenant, i64> {
        let balance = |tenant| {
            self.state.billing.accounts().get(&self.tenant_id(tenant)).map_or(0, |account| account.balance.0)
        };
        TENANTS.into_iter().map(|tenant| (tenant, BALANCE - balance(tenant))).collect()
    }
}
