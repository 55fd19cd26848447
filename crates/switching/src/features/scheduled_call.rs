//! Originates the call for a [`ScheduledCall`]: wake-up calls, queue callbacks, conference dial-out, outgoing faxes.
//! There is no caller, so the call is built from a synthetic INVITE that is never sent.

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::tz::TimeZone;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::quote_display;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::{ScheduledCall, ScheduledTarget, Tenant};
use tandem_state::{CallDirection, ClusterTime, InteractionId, Party, State, TenantId};

use crate::call::FlowPosition;
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::endpoint::dialog::DialogId;
use crate::features::linked_calls;
use crate::requests::NewCall;
use crate::requests::authentication::User;
use crate::routing::{self, Route};

/// Before an extension's number, it names that extension's mobile alone.
pub(crate) const MOBILE_TARGET: &str = "mobile:";
/// Before an extension's number, it makes the phones auto-answer whatever the extension's settings are.
pub(crate) const EMERGENCY_PAGE_TARGET: &str = "page:";

/// The destination of an originated call once it is answered.
#[derive(Debug, Clone)]
pub struct Originate {
    /// The call flow that the first leg to answer enters.
    pub flow_position: FlowPosition,
    /// The interaction that a queue callback continues, or that the API has chosen.
    pub interaction: Option<InteractionId>,
}

/// Builds the call for a scheduled call. Returns `None` if that or its destination no longer exists.
pub fn call(ctx: &NodeContext<'_>, tenant: TenantId, id: &str) -> Option<NewCall> {
    let (scheduled, config) = (ctx.view.find::<ScheduledCall>(tenant, id)?, ctx.view.tenant(tenant)?);
    let originate_to = Originate {
        flow_position: flow_position(ctx.view, tenant, config, scheduled)?,
        interaction: scheduled
            .callback
            .as_ref()
            .map(|callback| callback.interaction)
            .or(scheduled.interaction),
    };
    let maker = scheduled.calling_extension().to_owned();
    let key = name(scheduled);
    let title = tandem_state::names::of_target(ctx.view, tenant, &key).unwrap_or(&key).to_owned();
    let shown = Party { number: maker, name: title };
    // The events of every call but a callback name its destination by this key.
    let from =
        if scheduled.callback.is_some() { shown.clone() } else { Party { name: key, ..shown.clone() } };
    let outside = routing::external_number(ctx.view, tenant, &scheduled.calls);
    let direction = if outside.is_some() { CallDirection::Outbound } else { CallDirection::Internal };
    let extension_name = ctx.view.extension(tenant, &scheduled.calls).map(|extension| extension.name.clone());
    let to = Party {
        number: outside.unwrap_or_else(|| scheduled.calls.clone()),
        name: extension_name.unwrap_or_default(),
    };
    let flow_position = Some(FlowPosition::scheduled_call(scheduled)?);
    let flow = linked_calls::placeholder_flow(ctx.here);
    let message = invite(ctx, &config.domain, (&shown, &to), &routing::sent_by(ctx.view, &flow))?;
    Some(NewCall {
        id: ctx.generate_call_id(),
        user: User { tenant, domain: config.domain.clone(), party: from },
        route: Route { direction, to, targets: Vec::new(), position: flow_position },
        request: Request { key: ServerKey::of(&message), message, flow },
        trunk_line: None,
        lookup: None,
        originate: Some(originate_to),
    })
}

/// The destination's key, or a title. The called phone displays it, unless the destination has a display name.
fn name(scheduled: &ScheduledCall) -> String {
    match &scheduled.to {
        ScheduledTarget::WakeUp => "Wake-up call".to_owned(),
        ScheduledTarget::Play(_) => "Announcement".to_owned(),
        ScheduledTarget::Fax(_) => "Fax".to_owned(),
        ScheduledTarget::Number(name)
        | ScheduledTarget::Flow(name)
        | ScheduledTarget::Queue(name)
        | ScheduledTarget::RingGroup(name)
        | ScheduledTarget::Rota(name)
        | ScheduledTarget::Room(name) => name.clone(),
    }
}

/// The call flow that the answering leg enters, for an originated call that is being taken over.
pub(crate) fn originate_to(state: &State, call: &tandem_state::Call) -> Option<FlowPosition> {
    let scheduled = state.find::<ScheduledCall>(call.tenant, &call.scheduled_call)?;
    flow_position(state, call.tenant, state.tenant(call.tenant)?, scheduled)
}

fn flow_position(
    state: &State,
    tenant: TenantId,
    config: &Tenant,
    scheduled: &ScheduledCall,
) -> Option<FlowPosition> {
    match (&scheduled.to, scheduled.callback.as_deref()) {
        (_, Some(callback)) => {
            FlowPosition::callback(&callback.queued.queue, &callback.skill, callback.level)
        }
        (ScheduledTarget::WakeUp, _) => FlowPosition::wake_up(),
        (ScheduledTarget::Number(number), _) => FlowPosition::transfer(number),
        (ScheduledTarget::Flow(flow), _) => {
            FlowPosition::first(state.callflow(tenant, flow)?, &config.timezone)
        }
        (ScheduledTarget::Queue(queue), _) => FlowPosition::queue(queue),
        (ScheduledTarget::RingGroup(group), _) => FlowPosition::ring_group(group),
        (ScheduledTarget::Rota(rota), _) => FlowPosition::rota(rota),
        (ScheduledTarget::Room(room), _) => FlowPosition::conference(room),
        (ScheduledTarget::Play(prompt), _) => FlowPosition::recording(prompt),
        (ScheduledTarget::Fax(document), _) => FlowPosition::fax(document),
    }
}

/// The INVITE that stands for the caller of an originated call. It is never sent.
pub(super) fn invite(
    ctx: &NodeContext<'_>,
    domain: &str,
    (from, to): (&Party, &Party),
    sent_by: &str,
) -> Option<Message> {
    let dialog = DialogId::from(ctx.generate_leg_id());
    let uri = |party: &Party| format!("sip:{}@{domain}", party.number);
    RequestBuilder::new(Method::Invite, &uri(to))
        .via("UDP", sent_by, &dialog.branch(1, ""))
        .max_forwards(70)
        .dialog_headers(
            &format!("\"{}\" <{}>;tag={dialog}", quote_display(&from.name), uri(from)),
            &format!("<{}>", uri(to)),
            // With the domain, the leg would look like a link from another call.
            &dialog.to_string(),
            1,
        )
        .header(Header::Contact, &format!("<sip:{sent_by}>"))
        .build()
        .ok()
}

/// The next occurrence of a time of day such as `07:30` in the tenant's time zone.
pub(crate) fn next_occurrence(zone: &str, now: ClusterTime, time: &str) -> Option<ClusterTime> {
    let (zone, time) = (TimeZone::get(zone).ok()?, time.parse::<Time>().ok()?);
    let now = Timestamp::from_millisecond(now.0.try_into().ok()?).ok()?;
    let today = zone.to_datetime(now).date();
    let mut days = [today, today.tomorrow().ok()?].into_iter();
    let at = days.find_map(|day| {
        let at = zone.to_timestamp(day.to_datetime(time)).ok()?;
        Some(at).filter(|at| *at > now)
    });
    u64::try_from(at?.as_millisecond()).ok().map(ClusterTime)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_of_day_is_its_next_occurrence_in_the_tenants_time_zone() {
        let at =
            |text: &str| ClusterTime(text.parse::<Timestamp>().unwrap().as_millisecond().try_into().unwrap());
        let next_occurrence = |now, time| next_occurrence("Europe/Berlin", at(now), time);
        assert_eq!(next_occurrence("2026-12-24T21:00:00Z", "07:30"), Some(at("2026-12-25T06:30:00Z")));
        assert_eq!(next_occurrence("2026-12-25T05:00:00Z", "07:30"), Some(at("2026-12-25T06:30:00Z")));
        assert_eq!(next_occurrence("2026-12-25T06:30:00Z", "07:30"), Some(at("2026-12-26T06:30:00Z")));
        assert_eq!(
            next_occurrence("2026-03-28T12:00:00Z", "07:30"),
            Some(at("2026-03-29T05:30:00Z")),
            "daylight saving time has begun"
        );
        assert_eq!(next_occurrence("2026-12-25T06:30:00Z", "25:00"), None);
    }
}
