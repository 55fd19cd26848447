//! How calls reach an extension: its user changes that himself.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_state::Command;
use tandem_state::config::{Calendar, ConfigChange, Extension, Forward, Resource, Secret, Unfit, UserRole};
use utoipa::ToSchema;

use super::Shared;
use crate::change::{Change, carry_out};
use crate::config_edge::Here;
use crate::freshness::Freshness;
use crate::problem::Problem;
use crate::query::Path;
use crate::response::Answer;
use crate::session::Session;

/// How calls reach an extension.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Reach {
    /// Nobody rings it.
    do_not_disturb: bool,
    /// Where its calls go instead.
    forward: Forward,
    /// Numbers that don't reach it; `anonymous` stands for all who show none.
    refuses: Vec<String>,
    /// Whoever calls while it talks finds it busy.
    one_call: bool,
    /// What it dials for `*7` and these one or two digits.
    speed_dials: BTreeMap<String, String>,
    /// While it says that its user is busy, nobody rings it.
    #[serde(skip_serializing_if = "Option::is_none")]
    calendar: Option<Box<Calendar>>,
    /// 4 to 12 digits, which its user types where he sits down at another phone; left out, it stays, and an empty text takes it away.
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

/// How calls reach an extension.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reach/{extension}", tag = "extensions",
    params(("tenant" = String, Path), ("extension" = String, Path), Freshness), responses((status = 200, body = Reach)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, number)): Path<(String, String)>,
) -> Result<Answer<Reach>, Problem> {
    let reach = own(&session, &tenant, &number)?.into();
    Ok(session.answer(reach))
}

/// Changes that, all of it.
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
    now.complete(Some(&known), "", &Here).map_err(|Unfit { field, why }| Problem::invalid(field, why))?;
    let changes = vec![ConfigChange::put(tenant, now.clone())];
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    Ok(Answer::ok(done.position, (&now).into()))
}
