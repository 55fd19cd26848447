//! An extension's self-service call handling: DND, call forwarding, call waiting, blocklist, speed dials and PIN.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::Command;
use tandem_state::config::{Calendar, ConfigChange, Extension, Forward, Resource, Secret, UserRole};
use utoipa::ToSchema;

use super::Shared;
use crate::change::{Change, carry_out};
use crate::config_edge::Here;
use crate::freshness::Freshness;
use crate::problem::Problem;
use crate::query::Path;
use crate::response::Answer;
use crate::session::Session;

/// The call handling settings of an extension, which its user can change.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Reach {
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
    /// Calendar. An iCalendar or CalDAV calendar. The extension is in DND while it shows a busy event.
    #[serde(skip_serializing_if = "Option::is_none")]
    calendar: Option<Box<Calendar>>,
    /// PIN. 4 to 12 digits, for hot desking and PIN-protected outbound calls. Omit it to keep the current PIN, or send
    /// an empty string to remove it. Example: `"4711"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(write_only, value_type = Option<String>)]
    pin: Option<Secret>,
}

impl From<&Extension> for Reach {
    fn from(extension: &Extension) -> Reach {
        let forward = extension.forward.as_deref().cloned().unwrap_or_default();
        let mut shown = extension.clone();
        shown.conceal();
        let Extension { do_not_disturb, one_call, refuses, speed_dials, calendar, pin, .. } = shown;
        Reach { do_not_disturb, forward, refuses, one_call, speed_dials, calendar, pin }
    }
}

fn own<'a>(session: &'a Session, tenant: &str, number: &str) -> Result<&'a Extension, Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    let known = session.view.extension(tenant, number);
    let is_his = session.who.role >= UserRole::TenantAdmin || session.who.extension == number;
    let known = known.filter(|_| is_his);
    known.ok_or_else(|| Problem::not_found(format!("no extension {number}")))
}

/// Get an extension's call handling
///
/// Returns settings such as DND, call forwarding and speed dials. Users and supervisors can read only those of their
/// own extension.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reach/{extension}", tag = "extensions",
    params(("tenant" = String, Path), ("extension" = String, Path), Freshness), responses((status = 200, body = Reach)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<Answer<Reach>, Problem> {
    let reach = own(&session, &tenant, &number)?.into();
    Ok(session.answer(reach))
}

/// Replace an extension's call handling
///
/// Omitted fields are reset to their defaults, except `pin`. Users and supervisors can change only their own extension.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/reach/{extension}", tag = "extensions",
    params(("tenant" = String, Path), ("extension" = String, Path)), request_body = Reach,
    responses((status = 200, body = Reach)))]
pub(crate) async fn change(
    api: Shared,
    Path((tenant, number)): Path<(String, String)>,
    Change { session, key, body }: Change<Reach>,
) -> Result<Answer<Reach>, Problem> {
    let Reach { do_not_disturb, forward, refuses, one_call, speed_dials, calendar, pin } = body;
    let forward = Some(Box::new(forward)).filter(|forward| !forward.is_none());
    let known = own(&session, &tenant, &number)?.clone();
    let mut now =
        Extension { do_not_disturb, forward, refuses, one_call, speed_dials, calendar, pin, ..known.clone() };
    now.complete(Some(&known), "", &Here)?;
    let changes = vec![ConfigChange::put(tenant, now.clone())];
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    Ok(Answer::ok(done.position, (&now).into()))
}
