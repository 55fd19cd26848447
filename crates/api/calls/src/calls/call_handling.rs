//! An extension's self-service call handling: DND, call forwarding, call waiting, blocklist, speed dials and PIN.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::JsonRequest;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::warnings::Warned;
use tandem_callflow::step::OpeningHours;
use tandem_state::config::{Calendar, Extension, Forward, QuietHours, Resource, Secret, UserRole};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(change), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// The call handling settings of an extension, which its user can change.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Reach)]
pub(crate) struct CallHandling {
    /// Do not disturb. The extension does not ring (DND). The `busy` forward, if set, takes all calls.
    do_not_disturb: bool,
    /// Call forwarding. Where calls go always, or when the extension is busy, does not answer or is unreachable.
    forward: Forward,
    /// Blocked callers. Up to 200 numbers whose calls are rejected. `anonymous` rejects calls without a caller ID.
    /// Example: `["anonymous","+442079460999"]`.
    refuses: Vec<String>,
    /// Disable call waiting. A second call gets 486 Busy Here.
    one_call: bool,
    /// Speed dials. Numbers by a key of one or two digits. The user dials `*7` and the key. Example: `{"1":"102"}`.
    speed_dials: BTreeMap<String, String>,
    /// Mobile number. The E.164 number to which a handover moves the extension's live call. Omit it to keep the current
    /// number, or send an empty string to remove it. Example: `"+447700900101"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    mobile: Option<String>,
    /// Also ring the mobile. `mobile` rings with the extension's phones, and accepts a call with 1. If omitted, the
    /// setting is kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    ring_mobile: Option<bool>,
    /// Mobile hours. Up to 20 periods in the tenant's time zone to which `ring_mobile` is limited. If omitted, they are
    /// kept; with an empty list, the mobile always rings. Example: `["Mon-Fri 08:00-18:00"]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>)]
    mobile_hours: Option<Vec<OpeningHours>>,
    /// Forward exceptions. Up to 200 numbers whose calls and transfers ring the extension in spite of an `always`
    /// forward. The entry `internal` exempts all extensions from `forward.always`. If omitted, they are kept; an empty
    /// list removes them. Example: `["102"]`.
    #[serde(skip_serializing_if = "Option::is_none")]
    forward_except: Option<Vec<String>>,
    /// Forwards for internal callers. Each one that is set takes the place of that in `forward` when an extension
    /// calls. If omitted, they are kept; an empty object removes them.
    #[serde(skip_serializing_if = "Option::is_none")]
    forward_internal: Option<Box<Forward>>,
    /// Quiet hours. The extension takes calls as in DND during these hours. If omitted, they are kept; an empty object
    /// removes them.
    #[serde(skip_serializing_if = "Option::is_none")]
    quiet_hours: Option<Box<QuietHours>>,
    /// Calendar. An iCalendar or CalDAV calendar. The extension is in DND while it shows a busy event.
    #[serde(skip_serializing_if = "Option::is_none")]
    calendar: Option<Box<Calendar>>,
    /// Calendar error. Why the calendar cannot be read. Absent if the last attempt succeeded, and ignored in a request.
    /// Example: `"the calendar file is incomplete"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(read_only)]
    calendar_error: Option<String>,
    /// PIN. 4 to 12 digits, for hot desking and PIN-protected outbound calls. Omit it to keep the current PIN, or send
    /// an empty string to remove it. Example: `"4711"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(write_only, value_type = Option<String>)]
    pin: Option<Secret>,
}

impl CallHandling {
    fn of(extension: &Extension, hides_calendar: bool) -> CallHandling {
        let forward = extension.forward.as_deref().cloned().unwrap_or_default();
        let mut shown = extension.clone();
        tandem_state::Record::conceal(&mut shown, tandem_state::config::Audience::Administrator);
        let Extension { do_not_disturb, one_call, refuses, speed_dials, calendar, pin, .. } = shown;
        let calendar_error = calendar.as_deref().and_then(Calendar::failure).map(str::to_owned);
        CallHandling {
            do_not_disturb,
            forward,
            refuses,
            one_call,
            speed_dials,
            mobile: Some(extension.mobile.clone()).filter(|mobile| !mobile.is_empty()),
            ring_mobile: shown.ring_mobile,
            mobile_hours: shown.mobile_hours,
            forward_except: shown.forward_except,
            forward_internal: shown.forward_internal,
            quiet_hours: shown.quiet_hours,
            calendar: calendar.filter(|_| !hides_calendar),
            calendar_error,
            pin,
        }
    }
}

fn find_extension<'a>(session: &'a Session, tenant: &str, number: &str) -> Result<&'a Extension, Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    let known = session.view.extension(tenant, number);
    let has_access = session.identity.role >= UserRole::TenantAdmin || session.identity.extension == number;
    let known = known.filter(|_| has_access);
    known.ok_or_else(|| Problem::not_found(format!("no extension {number}")))
}

/// Get an extension's call handling
///
/// Returns settings such as DND, call forwarding and speed dials. Users and supervisors can read only those of their
/// own extension.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reach/{extension}", tag = "extensions",
    params(("tenant" = String, Path), ("extension" = String, Path), ReadConsistency),
        responses((status = 200, body = CallHandling)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<JsonResponse<CallHandling>, Problem> {
    let settings =
        CallHandling::of(find_extension(&session, &tenant, &number)?, session.identity.limited_to.is_some());
    Ok(session.respond(settings))
}

/// Replace an extension's call handling
///
/// Omitted fields are reset to their defaults, except those that say that they are kept. Users and supervisors can
/// change only their own extension.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/reach/{extension}", tag = "extensions",
    params(("tenant" = String, Path), ("extension" = String, Path)), request_body = CallHandling,
    responses((status = 200, body = CallHandling)))]
pub(crate) async fn change(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<CallHandling>,
) -> Result<Warned<JsonResponse<CallHandling>>, Problem> {
    let hides_calendar = session.identity.limited_to.is_some();
    let change = |session: &Session| -> Result<Extension, Problem> {
        let known = find_extension(session, &tenant, &number)?;
        let CallHandling { do_not_disturb, forward, refuses, one_call, speed_dials, calendar, pin, .. } =
            body.clone();
        let forward = Some(Box::new(forward)).filter(|forward| !forward.is_none());
        let calendar = calendar.or_else(|| known.calendar.clone().filter(|_| hides_calendar));
        let mut updated = Extension {
            do_not_disturb,
            forward,
            refuses,
            one_call,
            speed_dials,
            calendar,
            pin,
            ring_mobile: body.ring_mobile,
            mobile_hours: body.mobile_hours.clone(),
            forward_except: body.forward_except.clone(),
            forward_internal: body.forward_internal.clone(),
            quiet_hours: body.quiet_hours.clone(),
            ..known.clone()
        };
        updated.mobile = body.mobile.clone().unwrap_or(updated.mobile);
        tandem_api_core::staff::check_no_secret(session, updated.pin.as_ref().map(|_| "pin"))?;
        updated.complete(Some(known), "", &HostEnv)?;
        Ok(updated)
    };
    let done = edit(&api, session, key, &tenant, change).await?;
    Ok(done.map(|(position, updated)| JsonResponse::ok(position, CallHandling::of(&updated, hides_calendar))))
}
