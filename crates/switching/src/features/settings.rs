//! Feature codes that change the caller's own extension: DND, call forwarding, call waiting, caller blocking, speed
//! dials, hot desking, wake-up calls, and agent login and pause. Also the BLF state of these codes.

use tandem_callflow::{ForwardCondition, Setting};
use tandem_state::config::conditional::ConditionalChanges;
use tandem_state::config::{
    ANONYMOUS, ConfigChange, Extension, Forward, Number, Queue, ScheduledCall, VOICEMAIL,
};
use tandem_state::queues::{QueueAction, QueueLogin};
use tandem_state::{Absence, Command, State, TenantId};

use crate::call::FlowPosition;
use crate::context::NodeContext;
use crate::features::night_mode;
use crate::features::scheduled_call;
use crate::routing;
use crate::routing::feature_codes::{self, FeatureCode};

/// A setting that one code turns on and another off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Switch {
    DoNotDisturb,
    CallWaiting,
    /// Being logged in to the queues.
    Queues,
}

impl Switch {
    fn toggle(self) -> Setting {
        match self {
            Switch::DoNotDisturb => Setting::DoNotDisturb,
            Switch::CallWaiting => Setting::CallWaiting,
            Switch::Queues => Setting::LogIn,
        }
    }

    fn is_on(self, state: &State, tenant: TenantId, number: &str) -> Option<bool> {
        // The BLF keys of the other two are lit while they are off.
        Some(is_lit(state, tenant, number, self.toggle())? == (self == Switch::DoNotDisturb))
    }

    /// The flow that toggles the setting, or only confirms it if it is as wanted.
    pub(crate) fn flow(
        self,
        state: &State,
        tenant: TenantId,
        number: &str,
        on: bool,
    ) -> Option<FlowPosition> {
        let may_set = self != Switch::Queues || state.is_agent(tenant, number);
        if !may_set || self.is_on(state, tenant, number) != Some(on) {
            return FlowPosition::change_setting(self.toggle());
        }
        FlowPosition::announcement(match (self, on) {
            (Switch::Queues, true) => "agent-on",
            (Switch::Queues, false) => "agent-off",
            _ => on_off_prompt(on),
        })
    }
}

/// The built-in prompt that confirms the new value, and the command that changes the setting. `None` if the caller may
/// not make this change.
pub(crate) fn set(
    known: &NodeContext<'_>,
    tenant: TenantId,
    number: &str,
    setting: &Setting,
) -> Option<(&'static str, Command)> {
    let state = known.view;
    match setting {
        Setting::Pause => toggle_agent_absence(state, tenant, number, Absence::Paused(String::new())),
        Setting::LogIn => toggle_agent_absence(state, tenant, number, Absence::LoggedOut),
        Setting::Queue(queue) => {
            state.find::<Queue>(tenant, queue).filter(|queue| queue.has_agent(number))?;
            let is_logged_in = !state.queues.is_logged_in(tenant, queue, number);
            let login = QueueLogin { agent: number.to_owned(), queue: queue.clone(), is_logged_in };
            Some((
                if is_logged_in { "agent-on" } else { "agent-off" },
                QueueAction::SetLogin(login).of(tenant),
            ))
        }
        Setting::Score(_) => None,
        Setting::DoNotDisturb => {
            let known = state.extension(tenant, number)?;
            let do_not_disturb = !known.do_not_disturb;
            Some((
                on_off_prompt(do_not_disturb),
                put_extension(state, tenant, Extension { do_not_disturb, ..known.clone() })?,
            ))
        }
        Setting::Anonymous => toggle_blocked_caller(state, tenant, number, ANONYMOUS),
        Setting::Refuse(caller) => toggle_blocked_caller(state, tenant, number, caller),
        Setting::SpeedDial { key, to } => {
            let mut now = state.extension(tenant, number)?.clone();
            now.speed_dials.insert(key.clone(), to.clone());
            now.speed_dials.retain(|_, to| !to.is_empty());
            Some((on_off_prompt(!to.is_empty()), put_extension(state, tenant, now)?))
        }
        Setting::CallWaiting => {
            let known = state.extension(tenant, number)?;
            let one_call = !known.one_call;
            Some((
                on_off_prompt(!one_call),
                put_extension(state, tenant, Extension { one_call, ..known.clone() })?,
            ))
        }
        Setting::Sit(guest) => {
            let known = state.extension(tenant, number)?;
            // Logging in at the user's own phone only logs the guest out.
            let guest = if guest == number { String::new() } else { guest.clone() };
            Some((
                on_off_prompt(!guest.is_empty()),
                put_extension(state, tenant, Extension { guest, ..known.clone() })?,
            ))
        }
        Setting::BlockLastCaller => block_last_caller(state, tenant, number),
        Setting::RingGroups(group) => super::ring_group::toggle_login(state, tenant, number, group),
        Setting::NightMode(name) => {
            let (is_active, command) = night_mode::toggle(known, tenant, number, name)?;
            Some((on_off_prompt(is_active), command))
        }
        Setting::WakeUp(time) => wake_up(known, tenant, number, time),
        Setting::Forward { when, to } => {
            let now = forwarded(state, tenant, number, *when, to)?;
            Some((on_off_prompt(!to.is_empty()), put_extension(state, tenant, now)?))
        }
    }
}

/// The extension with this forward set, or cancelled if `to` is empty. `None` if its phones may not set that forward.
pub(crate) fn forwarded(
    state: &State,
    tenant: TenantId,
    number: &str,
    when: ForwardCondition,
    to: &str,
) -> Option<Extension> {
    if !is_valid_destination(state, tenant, to) {
        return None;
    }
    let known = state.extension(tenant, number).filter(|known| {
        // A forwarded call cannot ask for the PIN. And forwarding that a fraudster sets during a block would
        // carry calls once the block is lifted.
        let may_call = !known.asks_pin && state.billing.fraud_block(tenant, number).is_none();
        may_call || routing::external_number(state, tenant, to).is_none()
    })?;
    let mut forward = known.forward.as_deref().cloned().unwrap_or_default();
    let mut former = known.former_forward.as_deref().cloned().unwrap_or_default();
    let (present, other) = (destination(&mut forward, when), destination(&mut former, when));
    let replaced = std::mem::replace(present, to.to_owned());
    if to.is_empty() && !replaced.is_empty() {
        // The user switches the own forward off, and not the mailbox that it has replaced.
        if other == VOICEMAIL && replaced != VOICEMAIL {
            VOICEMAIL.clone_into(present);
        }
        *other = replaced;
    } else if !to.is_empty() && (replaced.is_empty() || replaced == VOICEMAIL) && replaced != to {
        *other = replaced;
    }
    let [forward, former] = [forward, former].map(|one| Some(Box::new(one)).filter(|one| !one.is_none()));
    let former_forward = former.filter(|_| !tandem_state::tenants::legacy::forgets_forwards(state));
    Some(Extension { forward, former_forward, ..known.clone() })
}

/// The target of a forward that its user has switched off, or that is on.
pub(crate) fn last_target(own: &Extension, when: ForwardCondition) -> Option<String> {
    let both = [&own.forward, &own.former_forward].into_iter().flatten();
    let targets = both.map(|one| destination(&mut one.as_ref().clone(), when).clone());
    targets.filter(|to| !to.is_empty()).min_by_key(|to| to == VOICEMAIL)
}

/// Whether a BLF key with this feature code is lit on an extension's phones. `None` if the code has no BLF state.
pub(crate) fn blf_state(state: &State, tenant: TenantId, number: &str, code: &str) -> Option<bool> {
    state.extension(tenant, number)?;
    let setting = match feature_codes::parse(state, tenant, code)? {
        FeatureCode::Set(Setting::BlockLastCaller) => return None,
        FeatureCode::Switch(switch, on) => return Some(switch.is_on(state, tenant, number)? == on),
        FeatureCode::Set(setting) => setting,
        FeatureCode::RingGroup(group) => Setting::RingGroups(group.to_owned()),
        FeatureCode::HotDesk(guest) => Setting::Sit(guest.to_owned()),
        FeatureCode::Park(slot) => return Some(feature_codes::parked_call(state, tenant, slot).is_some()),
        _ => return None,
    };
    is_lit(state, tenant, number, setting)
}

fn is_lit(state: &State, tenant: TenantId, number: &str, setting: Setting) -> Option<bool> {
    let own = state.extension(tenant, number)?;
    let is = |now: &str, named: &str| !now.is_empty() && (named.is_empty() || now == named);
    let absence =
        || state.queues.agents().get(&(tenant, number.to_owned())).and_then(|agent| agent.absence.as_ref());
    Some(match setting {
        Setting::Pause => matches!(absence(), Some(Absence::Paused(_))),
        Setting::LogIn => absence() == Some(&Absence::LoggedOut),
        Setting::DoNotDisturb => own.do_not_disturb,
        Setting::Forward { when, to } => {
            own.forward.clone().is_some_and(|mut all| is(destination(&mut all, when), &to))
        }
        Setting::Anonymous => own.refuses(ANONYMOUS),
        Setting::Refuse(caller) => own.refuses(&caller),
        Setting::CallWaiting => own.one_call,
        Setting::BlockLastCaller | Setting::Score(_) => false,
        Setting::Queue(queue) => !state.queues.is_logged_in(tenant, &queue, number),
        Setting::WakeUp(_) => state.find::<ScheduledCall>(tenant, &wake_up_id(number)).is_some(),
        Setting::RingGroups(group) => super::ring_group::is_logged_out(state, tenant, number, &group),
        Setting::NightMode(name) => night_mode::is_lit(state, tenant, &name),
        Setting::Sit(guest) => is(&own.guest, &guest),
        Setting::SpeedDial { key, to } => own.speed_dials.get(&key).is_some_and(|now| is(now, &to)),
    })
}

fn destination(forward: &mut Forward, when: ForwardCondition) -> &mut String {
    match when {
        ForwardCondition::Always => &mut forward.always,
        ForwardCondition::Busy => &mut forward.busy,
        ForwardCondition::NoAnswer => &mut forward.no_answer,
        ForwardCondition::Unreachable => &mut forward.unreachable,
    }
}

/// Blocks this caller, or unblocks it if it was blocked.
fn toggle_blocked_caller(
    state: &State,
    tenant: TenantId,
    number: &str,
    caller: &str,
) -> Option<(&'static str, Command)> {
    let mut now = state.extension(tenant, number)?.clone();
    let before = now.refuses.len();
    now.refuses.retain(|refused| refused != caller);
    let is_on = now.refuses.len() == before;
    now.refuses.extend(is_on.then(|| caller.to_owned()));
    Some((on_off_prompt(is_on), put_extension(state, tenant, now)?))
}

/// Puts the PSTN caller of the extension's latest call on the tenant's blocklist. The change is conditional, so
/// that a node that lags cannot undo a change of the tenant's other settings.
fn block_last_caller(state: &State, tenant: TenantId, number: &str) -> Option<(&'static str, Command)> {
    let Some(caller) = state.calls.caller_to_block(state, tenant, number) else {
        return Some(("no-call", Command::Configure { changes: Vec::new() }));
    };
    let mut config = state.tenant(tenant)?.clone();
    config.change_blocklist(&[caller.to_owned()], &[]);
    Some((
        on_off_prompt(true),
        ConditionalChanges::on_all_puts(state, vec![ConfigChange::put(config.name.clone(), config)]),
    ))
}

fn wake_up_id(number: &str) -> String {
    format!("wake-up-{number}")
}

/// Sets or cancels the extension's single wake-up call.
fn wake_up(
    known: &NodeContext<'_>,
    tenant: TenantId,
    number: &str,
    time: &str,
) -> Option<(&'static str, Command)> {
    let (id, config) = (wake_up_id(number), known.view.tenant(tenant)?);
    let (prompt, change) = if time.is_empty() {
        known.view.find::<ScheduledCall>(tenant, &id)?;
        (on_off_prompt(false), ConfigChange::remove::<ScheduledCall>(config.name.clone(), id))
    } else {
        let at = scheduled_call::next_occurrence(&config.timezone, known.now.cluster, time)?;
        let one = ScheduledCall { id, calls: number.to_owned(), at, ..ScheduledCall::default() };
        (on_off_prompt(true), ConfigChange::put(config.name.clone(), one))
    };
    Some((prompt, Command::Configure { changes: vec![change] }))
}

/// Whether calls can be forwarded to this destination. They would be lost otherwise.
fn is_valid_destination(state: &State, tenant: TenantId, to: &str) -> bool {
    let is_own = || state.mailbox(tenant, to).is_some() || state.find::<Number>(tenant, to).is_some();
    let is_external = || routing::external_number(state, tenant, to).is_some();
    let is_old = || tandem_state::numbers::dial_plan::is_short(to) && state.fallback_trunk(tenant).is_some();
    to.is_empty()
        || to == VOICEMAIL
        || is_own()
        || ((is_external() || is_old()) && !state.is_emergency(tenant, to))
}

fn on_off_prompt(on: bool) -> &'static str {
    if on { "switched-on" } else { "switched-off" }
}

fn put_extension(state: &State, tenant: TenantId, extension: Extension) -> Option<Command> {
    let tenant = state.tenant(tenant)?.name.clone();
    Some(Command::Configure { changes: vec![ConfigChange::put(tenant, extension)] })
}

/// Pauses or logs out a queue agent, or makes the agent available again if already in that state.
fn toggle_agent_absence(
    state: &State,
    tenant: TenantId,
    number: &str,
    leaves: Absence,
) -> Option<(&'static str, Command)> {
    if !state.is_agent(tenant, number) {
        return None;
    }
    let known =
        state.queues.agents().get(&(tenant, number.to_owned())).and_then(|agent| agent.absence.as_ref());
    let is_back = match (known, &leaves) {
        (Some(known), leaves) => std::mem::discriminant(known) == std::mem::discriminant(leaves),
        (None, _) => false,
    };
    // A pause does not log a logged-out agent back in.
    let leaves = if known == Some(&Absence::LoggedOut) && !is_back { Absence::LoggedOut } else { leaves };
    let prompt = match (is_back, &leaves) {
        (true, _) => "agent-on",
        (false, Absence::Paused(_)) => "agent-paused",
        (false, Absence::LoggedOut) => "agent-off",
    };
    let absence = (!is_back).then_some(leaves);
    Some((prompt, Command::SetAgentStatus { tenant, number: number.to_owned(), absence }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::config::Forward;

    #[test]
    fn a_feature_code_toggles_its_setting() {
        let (mut state, node) = (fixture::state(), fixture::Node::default());
        state.common.apply_version = 2;
        let mut dial = |setting: Setting| {
            let (prompt, command) = set(&node.context(&state, 1_000), TenantId(1), "101", &setting).unwrap();
            fixture::apply(&mut state, 1_000, command);
            let now = state.extension(TenantId(1), "101").unwrap();
            (prompt, now.do_not_disturb, now.forward.as_deref().cloned())
        };
        assert_eq!(dial(Setting::DoNotDisturb), ("switched-on", true, None));
        assert_eq!(dial(Setting::DoNotDisturb), ("switched-off", false, None));
        let anonymous = [(); 2].map(|()| dial(Setting::Anonymous).0);
        assert_eq!(anonymous, ["switched-on", "switched-off"]);
        let waiting = [(); 2].map(|()| dial(Setting::CallWaiting).0);
        assert_eq!(waiting, ["switched-off", "switched-on"], "call waiting is on by default");
        let forward = |to: &str| Setting::Forward { when: ForwardCondition::Busy, to: to.into() };
        let there = Forward { busy: "102".into(), ..Forward::default() };
        assert_eq!(dial(forward("102")), ("switched-on", false, Some(there)));
        assert_eq!(dial(forward("")), ("switched-off", false, None));
        let wake_up = |time: &str| Setting::WakeUp(time.to_owned());
        assert_eq!(dial(wake_up("07:30")).0, "switched-on");
        assert_eq!(dial(wake_up("")).0, "switched-off");
        assert!(
            set(&node.context(&state, 1_000), TenantId(1), "101", &wake_up("")).is_none(),
            "no wake-up call is set"
        );
        assert!(
            set(&node.context(&state, 1_000), TenantId(1), "101", &forward("999")).is_none(),
            "the destination does not exist"
        );
        assert!(
            set(&node.context(&state, 1_000), TenantId(1), "101", &Setting::Pause).is_none(),
            "the extension is not a queue agent"
        );
    }
}
