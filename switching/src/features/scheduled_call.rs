//! Originates the call for a [`ScheduledCall`]: wake-up calls, queue callbacks, conference dial-out, outgoing faxes.
//! There is no caller, so the call is built from a synthetic INVITE that is never sent.

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::tz::TimeZone;
use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::{Appointment, Purpose, Tenant};
use tandem_state::{CallDirection, ClusterTime, InteractionId, Party, State, TenantId};

use crate::call::Place;
use crate::context::Known;
use crate::endpoint::Request;
use crate::endpoint::dialog::DialogId;
use crate::features::linked_calls;
use crate::requests::NewCall;
use crate::requests::authentication::User;
use crate::routing::{self, Route};

/// The destination of an originated call once it is answered.
#[derive(Debug, Clone)]
pub struct Summons {
    /// The call flow that the first leg to answer enters.
    pub place: Place,
    /// The interaction that the call continues, for a queue callback.
    pub interaction: Option<InteractionId>,
}

/// Builds the call for a scheduled call. Returns `None` if that or its destination no longer exists.
pub fn call(known: &Known<'_>, tenant: TenantId, id: &str) -> Option<NewCall> {
    let (one, config) = (known.view.find::<Appointment>(tenant, id)?, known.view.tenant(tenant)?);
    let summons = Summons {
        place: place(known.view, tenant, config, one)?,
        interaction: one.callback.as_ref().map(|callback| callback.interaction),
    };
    let maker = one.maker().to_owned();
    let from = Party { number: maker, name: name(one) };
    let outside = routing::outside(known.view, tenant, &one.calls);
    let direction = if outside.is_some() { CallDirection::Outbound } else { CallDirection::Internal };
    let of_house = known.view.extension(tenant, &one.calls).map(|extension| extension.name.clone());
    let to =
        Party { number: outside.unwrap_or_else(|| one.calls.clone()), name: of_house.unwrap_or_default() };
    let place = Some(Place::appointment(id, &one.calls)?);
    let flow = linked_calls::way_to_itself(known.here);
    let message = invite(known, &config.domain, (&from, &to), &routing::sent_by(known.view, &flow))?;
    Some(NewCall {
        id: known.draw_call(),
        user: User { tenant, domain: config.domain.clone(), party: from },
        route: Route { direction, to, targets: Vec::new(), place },
        request: Request { key: ServerKey::of(&message), message, flow },
        line: None,
        summons: Some(summons),
    })
}

/// The caller ID name that the called phone displays.
fn name(one: &Appointment) -> String {
    match &one.to {
        Purpose::WakeUp => "Wake-up call".to_owned(),
        Purpose::Fax(_) => "Fax".to_owned(),
        Purpose::Number(name) | Purpose::Flow(name) | Purpose::Queue(name) | Purpose::Room(name) => {
            name.clone()
        }
    }
}

/// The call flow that the answering leg enters, for an originated call that is being taken over.
pub(crate) fn summons(state: &State, call: &tandem_state::Call) -> Option<Place> {
    let one = state.find::<Appointment>(call.tenant, &call.appointment)?;
    place(state, call.tenant, state.tenant(call.tenant)?, one)
}

fn place(state: &State, tenant: TenantId, config: &Tenant, one: &Appointment) -> Option<Place> {
    match (&one.to, one.callback.as_deref()) {
        (_, Some(callback)) => Place::called_back(&callback.queued.queue, &callback.skill, callback.level),
        (Purpose::WakeUp, _) => Place::wake_up(),
        (Purpose::Number(number), _) => Place::put_through(number),
        (Purpose::Flow(flow), _) => Place::first(state.callflow(tenant, flow)?, &config.timezone),
        (Purpose::Queue(queue), _) => Place::queue(queue),
        (Purpose::Room(room), _) => Place::room(room),
        (Purpose::Fax(document), _) => Place::fax(document),
    }
}

fn invite(known: &Known<'_>, domain: &str, (from, to): (&Party, &Party), sent_by: &str) -> Option<Message> {
    let dialog = DialogId::from(known.draw_leg());
    let uri = |party: &Party| format!("sip:{}@{domain}", party.number);
    RequestBuilder::new(Method::Invite, &uri(to))
        .via("UDP", sent_by, &dialog.branch(1, ""))
        .max_forwards(70)
        .dialog_headers(
            &format!("<{}>;tag={dialog}", uri(from)),
            &format!("<{}>", uri(to)),
            &format!("{dialog}@{domain}"),
            1,
        )
        .header(Header::Contact, &format!("<sip:{sent_by}>"))
        .build()
        .ok()
}

/// The next occurrence of a time of day such as `07:30` in the tenant's time zone.
pub(crate) fn next(zone: &str, now: ClusterTime, time: &str) -> Option<ClusterTime> {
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
    fn a_time_of_the_day_is_the_next_one_on_the_tenants_clock() {
        let at =
            |text: &str| ClusterTime(text.parse::<Timestamp>().unwrap().as_millisecond().try_into().unwrap());
        let next = |now, time| next("Europe/Berlin", at(now), time);
        assert_eq!(next("2026-12-24T21:00:00Z", "07:30"), Some(at("2026-12-25T06:30:00Z")));
        assert_eq!(next("2026-12-25T05:00:00Z", "07:30"), Some(at("2026-12-25T06:30:00Z")));
        assert_eq!(next("2026-12-25T06:30:00Z", "07:30"), Some(at("2026-12-26T06:30:00Z")));
        assert_eq!(
            next("2026-03-28T12:00:00Z", "07:30"),
            Some(at("2026-03-29T05:30:00Z")),
            "daylight saving time has begun"
        );
        assert_eq!(next("2026-12-25T06:30:00Z", "25:00"), None);
    }
}
