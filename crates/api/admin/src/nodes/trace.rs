//! The SIP trace: recent SIP messages from all nodes.

use std::net::IpAddr;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::switch::TraceSelection;
use tandem_api_core::views::SipMessageView;
use tandem_state::privacy::TraceScope;
use utoipa::IntoParams;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(trace), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
}

/// Filters for the SIP trace. At least one is required.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TraceQuery {
    /// The ID of a call.
    call: Option<String>,
    /// The number of a caller, a callee or a registering extension.
    number: Option<String>,
    /// The IP address of a phone.
    ip: Option<String>,
}

/// Get a SIP trace
///
/// Returns the recent SIP messages of a call, number or host, from all nodes and for all legs of the matching calls. At
/// least one filter is required. Messages are kept only in memory, for a few minutes on a busy node. Credentials are
/// masked. An erasure of a person's data removes that tenant's messages.
#[utoipa::path(get, path = "/v1/sip/trace", tag = "calls", params(TraceQuery),
    responses((status = 200, body = List<SipMessageView>)))]
pub(crate) async fn trace(api: Shared, session: Session, list: Listing) -> Listed {
    let query: TraceQuery = list.own_query()?;
    let call =
        query.call.map(|id| id.parse().map_err(|_| Problem::bad_parameter("call", "call must be a call ID")));
    let host = query
        .ip
        .map(|ip| ip.parse::<IpAddr>().map_err(|_| Problem::bad_parameter("ip", "ip must be an IP address")));
    let filter = TraceSelection { call: call.transpose()?, number: query.number, host: host.transpose()? };
    if filter == TraceSelection::default() {
        return Err(Problem::bad_parameter("call", "give at least one of call, number and ip"));
    }
    let mut found = api.switch.trace(filter).await;
    // A node may not have applied an erasure that is still open.
    for (_, erasure) in session.view.privacy.open_erasures() {
        let scope = TraceScope::of(&session.view.common, erasure);
        found.retain(|message| !scope.covers(message.at, &message.text));
    }
    let items = found.iter().map(|message| SipMessageView::of(&session.view, message)).collect();
    list.whole(items).await
}
