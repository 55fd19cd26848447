//! What phones and nodes said to each other.

use std::net::IpAddr;

use serde::Deserialize;
use utoipa::IntoParams;

use super::Shared;
use crate::page::List;
use crate::problem::Problem;
use crate::query::Query;
use crate::response::Answer;
use crate::session::Session;
use crate::switch::TraceWanted;
use crate::views::SipMessageView;

/// Whose messages; one of them at least.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Asked {
    /// A call's id.
    call: Option<String>,
    /// Who calls, is called or registers.
    number: Option<String>,
    /// Where a phone is.
    ip: Option<String>,
}

/// The last SIP messages of a call, a number or a host, with all legs of their calls, from all nodes. Kept in memory only, some minutes on a
/// busy node; proofs of passwords are masked.
#[utoipa::path(get, path = "/v1/sip/trace", tag = "calls", params(Asked),
    responses((status = 200, body = List<SipMessageView>)))]
pub(crate) async fn trace(
    api: Shared,
    session: Session,
    Query(asked): Query<Asked>,
) -> Result<Answer<List<SipMessageView>>, Problem> {
    session.operator()?;
    let call = asked.call.map(|id| id.parse().map_err(|_| Problem::bad_parameter("call", "not a call's id")));
    let host = asked
        .ip
        .map(|ip| ip.parse::<IpAddr>().map_err(|_| Problem::bad_parameter("ip", "not an IP address")));
    let wanted = TraceWanted { call: call.transpose()?, number: asked.number, host: host.transpose()? };
    if wanted == TraceWanted::default() {
        return Err(Problem::bad_parameter("call", "name a call, a number or an ip"));
    }
    let found = api.switch.trace(wanted).await;
    let items = found.iter().map(|message| SipMessageView::of(&session.view, message)).collect();
    Ok(session.answer(List { items, next_cursor: None }))
}
