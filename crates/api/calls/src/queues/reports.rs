//! The reports of a call centre, for any period.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, time_zone};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{QueueQuery, QueueReportRow, QueuesBy};
use utoipa::IntoParams;

use crate::reporting::call_counts::period;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(report), Access::SUPERVISOR, BodyLimit::None, ListKind::Whole);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ReportOptions {
    /// The grouping of the rows. The default is `queue`.
    #[param(inline)]
    by: Option<QueuesBy>,
    /// Only calls that entered their queue at or after this time (RFC 3339). The default is 30 days before `until`.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that entered their queue before this time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
    /// Only the calls of the queue with this name, which may have been deleted.
    queue: Option<String>,
    /// The IANA time zone of hours and days. The default is the tenant's.
    timezone: Option<String>,
}

impl ReportOptions {
    /// A supervisor's query is limited to the own queues.
    pub(super) fn query(self, session: &Session, tenant: &str) -> Result<QueueQuery, Problem> {
        let (tenant, _) = session.tenant(tenant)?;
        let period = period(session, self.since.as_deref(), self.until.as_deref())?;
        let mut query = QueueQuery::new(&session.view, tenant, period, self.by.unwrap_or_default());
        query.queues = match self.queue.filter(|name| !name.is_empty()) {
            Some(name) if session.identity.can_see_queue(&name) => vec![name],
            Some(name) => return Err(Problem::not_found(format!("no queue {name}"))),
            None => session.identity.queues.clone(),
        };
        if self.timezone.is_some() {
            query.zone = time_zone(self.timezone.as_deref())?;
        }
        Ok(query)
    }
}

/// Get a queue report
///
/// Sums the queue calls of a period by queue, agent, hour of the day, dialled number, outcome code or day. A call
/// counts at its arrival, once it has left the queue or its agent. Supervisors get the calls of their queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reports/queues", tag = "reports",
    params(("tenant" = String, Path), ReportOptions, ReadConsistency),
    responses((status = 200, body = List<QueueReportRow>)))]
async fn report(
    api: Shared,
    list: Listing,
    Path(tenant): Path<String>,
    Query(options): Query<ReportOptions>,
) -> Listed {
    let (query, cluster) = (options.query(list.session(), &tenant)?, api.cluster.clone());
    list.whole(blocking(move || cluster.archive().queue_report(&query, &|| cluster.view())).await??).await
}
