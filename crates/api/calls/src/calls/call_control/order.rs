//! Sends an order to a call's owner, audits it, and waits until the replicated state shows its effect.

use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use tandem_api_core::api::Api;
use tandem_api_core::change::write_audit_record;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::session::Session;
use tandem_api_core::switch::ControlError;
use tandem_api_core::views::CallView;
use tandem_media::codec::Coding;
use tandem_media::plan::Codec;
use tandem_state::calls::{ControlAction, ControlOrder, ControlRefusal, legacy};
use tandem_state::config::CodeTable;
use tandem_state::{Call, LegRecord, State, TenantId, message};
use tokio::time::Instant;

use crate::calls::find_controllable;

/// How long an order is repeated while its call is unsettled, as during a re-INVITE or a takeover.
const SETTLE_WAIT: Duration = Duration::from_secs(3);
const SETTLE_POLL: Duration = Duration::from_millis(50);
/// How long the response waits for the owner's checkpoint.
const EFFECT_WAIT: Duration = Duration::from_secs(5);

pub(super) type Controlled = Result<JsonResponse<CallView>, Problem>;

/// A call that the session may control, as of the latest commit.
pub(super) struct ControlledCall {
    pub(super) session: Session,
    pub(super) call: Call,
}

impl ControlledCall {
    pub(super) async fn find(
        api: &Api,
        mut session: Session,
        (tenant, id): (String, String),
    ) -> Result<Self, Problem> {
        // A program acts on an event that another node may have published first.
        session.view = api.consistent_view().await?;
        let (tenant, _) = session.tenant(&tenant)?;
        let call = find_controllable(&session, tenant, &id)?.clone();
        if session.view.is_emergency(tenant, &call.to.number) {
            return Err(Problem::conflict("call control does not act on an emergency call"));
        }
        require_support(&session.view)?;
        Ok(ControlledCall { session, call })
    }

    pub(super) fn view(&self) -> &State {
        &self.session.view
    }

    pub(super) fn tenant(&self) -> TenantId {
        self.call.tenant
    }

    /// Carries out the action on these legs, and responds with the call.
    pub(super) async fn order(&self, api: &Api, legs: Vec<&LegRecord>, action: ControlAction) -> Controlled {
        let order = ControlOrder { legs: legs.iter().map(|leg| leg.id).collect(), action };
        let sent = self.send(api, &order).await;
        let (name, outcome) = (name_of(&order.action), if sent.is_ok() { "accepted" } else { "refused" });
        metrics::counter!("tandem_call_control_total", "action" => name, "outcome" => outcome).increment(1);
        sent?;
        let shown = wait_for(api, EFFECT_WAIT, |view| legs.iter().all(|leg| shows(view, leg, &order.action)));
        let (audited, shown) = tokio::join!(
            write_audit_record(api, &self.session, None, self.describe(&legs, &order.action)),
            shown
        );
        audited?;
        self.respond(api, &order.action, shown)
    }

    async fn send(&self, api: &Api, order: &ControlOrder) -> Result<(), Problem> {
        // The transferee may be its own payer, and routing would then take the code as dialled by it.
        if let ControlAction::Transfer { to, .. } | ControlAction::AttendedTransfer { to, .. } = &order.action
            && CodeTable::of(self.view(), self.tenant()).is_personal(to)
        {
            return Err(problem_of(ControlError::Refused(ControlRefusal::SettingCode)));
        }
        let until = Instant::now() + SETTLE_WAIT;
        loop {
            match api.switch.control(self.call.id, order.clone()).await {
                Err(ControlError::Refused(ControlRefusal::Unsettled)) if Instant::now() < until => {
                    tokio::time::sleep(SETTLE_POLL).await;
                }
                sent => return sent.map_err(problem_of),
            }
        }
    }

    fn respond(&self, api: &Api, action: &ControlAction, shown: Option<Arc<State>>) -> Controlled {
        // A short prompt may have ended before this node saw it begin.
        let is_prompt = matches!(action, ControlAction::Play(Some(_)));
        if is_prompt && shown.is_none() && self.has_relayed_codec(&api.cluster.view()) {
            return Err(Problem::conflict(ControlRefusal::RelayedCodec.to_string()));
        }
        let view = shown.or_else(|| is_prompt.then(|| api.cluster.view())).ok_or_else(|| {
            Problem::unavailable(
                "the call has not confirmed the action; get the call, and repeat the action if needed",
            )
        })?;
        let body = match view.calls.active().get(&self.call.id) {
            Some(call) => CallView::of(&view, call),
            None => CallView::of(self.view(), &self.call),
        };
        let status = if is_move(action) { StatusCode::ACCEPTED } else { StatusCode::OK };
        Ok(JsonResponse::new(status, view.position, body))
    }

    /// Whether a party has stayed with a codec such as G.729, although it was offered another.
    fn has_relayed_codec(&self, view: &State) -> bool {
        let mut legs = self.call.bridge.keys().filter_map(|leg| view.calls.legs().get(leg));
        legs.any(|leg| is_relayed(&leg.media.codec))
    }

    /// The text of the audit record. DTMF digits may be a PIN, so it omits them.
    fn describe(&self, legs: &[&LegRecord], action: &ControlAction) -> String {
        let parties = legs.iter().map(|leg| leg.party.number.as_str()).collect::<Vec<_>>().join(" and ");
        let text = match action {
            ControlAction::Play(Some(playback)) => format!("play {} to {parties}", playback.prompt),
            ControlAction::Play(None) => format!("stop the prompt of {parties}"),
            ControlAction::Dtmf(_) => format!("send DTMF to {parties}"),
            ControlAction::Transfer { to, .. } => format!("transfer {parties} to {to}"),
            ControlAction::AttendedTransfer { to, .. } => {
                format!("transfer {parties} to {to} after a consultation")
            }
            ControlAction::ToMobile(number) => format!("hand {parties} over to {number}"),
            ControlAction::ToPhones => format!("hand {parties} over to its phones"),
            ControlAction::Hold(_) | ControlAction::Mute(_) => format!("{} {parties}", name_of(action)),
        };
        format!("{text} in call {}", self.call.id)
    }
}

/// Whether a node may be unable to encode the codec with this label, such as `G729/8000`.
fn is_relayed(label: &str) -> bool {
    let mut parts = label.split('/');
    let name = parts.next().unwrap_or_default().to_owned();
    let Some(clock_rate) = parts.next().and_then(|rate| rate.parse().ok()) else { return false };
    let channels = parts.next().and_then(|count| count.parse().ok()).unwrap_or(1);
    Coding::of(&Codec { name, clock_rate, channels }).is_none_or(|coding| coding == Coding::G729)
}

pub(super) fn require_support(view: &State) -> Result<(), Problem> {
    let advice = message!(
        ask_provider,
        "call control is available once all nodes are upgraded and the cluster has raised its version"
    );
    if legacy::predates_call_control(view) { Err(Problem::conflict(advice)) } else { Ok(()) }
}

/// The first view that meets the condition; `None` if there is none within the time.
pub(super) async fn wait_for(
    api: &Api,
    within: Duration,
    is_met: impl Fn(&State) -> bool,
) -> Option<Arc<State>> {
    let until = Instant::now() + within;
    loop {
        let view = api.cluster.view();
        if is_met(&view) {
            return Some(view);
        }
        let left = until.checked_duration_since(Instant::now())?;
        if !api.cluster.wait_applied(view.position.saturating_add(1), left).await {
            return None;
        }
    }
}

/// Whether the view has the action's effect on the leg, whose record is from before the action.
fn shows(view: &State, before: &LegRecord, action: &ControlAction) -> bool {
    let Some(control) = view.calls.legs().get(&before.id).map(LegRecord::control) else { return true };
    match action {
        ControlAction::Hold(on) => control.is_on_hold == *on,
        ControlAction::Mute(on) => control.is_muted == *on,
        ControlAction::Play(playback) => control.playback == *playback,
        ControlAction::Dtmf(_) => true,
        ControlAction::Transfer { .. }
        | ControlAction::AttendedTransfer { .. }
        | ControlAction::ToMobile(_)
        | ControlAction::ToPhones => control.moves() > before.control().moves(),
    }
}

fn is_move(action: &ControlAction) -> bool {
    matches!(
        action,
        ControlAction::Transfer { .. }
            | ControlAction::AttendedTransfer { .. }
            | ControlAction::ToMobile(_)
            | ControlAction::ToPhones
    )
}

/// The last segment of the action's route.
fn name_of(action: &ControlAction) -> &'static str {
    match action {
        ControlAction::Hold(true) => "hold",
        ControlAction::Hold(false) => "resume",
        ControlAction::Mute(true) => "mute",
        ControlAction::Mute(false) => "unmute",
        ControlAction::Play(Some(_)) => "play",
        ControlAction::Play(None) => "stop",
        ControlAction::Dtmf(_) => "dtmf",
        ControlAction::Transfer { .. } | ControlAction::AttendedTransfer { .. } => "transfer",
        ControlAction::ToMobile(_) | ControlAction::ToPhones => "handover",
    }
}

fn problem_of(error: ControlError) -> Problem {
    match error {
        ControlError::NotFound => Problem::not_found("no such call, or it has ended"),
        ControlError::Unreachable(why) => Problem::unreachable(why),
        ControlError::Refused(why @ (ControlRefusal::Unsettled | ControlRefusal::NotAccepted)) => {
            Problem::unavailable(why.to_string())
        }
        ControlError::Refused(why) => Problem::conflict(why.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::is_relayed;

    #[test]
    fn every_codec_without_an_encoder_refuses_a_prompt() {
        assert_eq!(["G729/8000", "GSM/8000", "ILBC/8000"].map(is_relayed), [true; 3]);
        assert_eq!(["PCMA/8000", "G722/8000", "OPUS/48000/2", ""].map(is_relayed), [false; 4]);
    }
}
