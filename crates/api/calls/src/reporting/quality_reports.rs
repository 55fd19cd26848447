//! Audio quality by phone model, firmware, site and carrier, and the reports that phones publish about their calls.

use std::cmp::Reverse;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query, parse_time};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{PhoneReportView, QualityRowView};
use tandem_api_core::workers::blocking;
use tandem_billing::cdr::phones::{PhoneMetricsView, party_name};
use tandem_cluster::archive::{Archive, ArchiveError, EndpointFilter, QualityDimension};
use tandem_state::{CallId, Cdr, ClusterTime, TenantId};
use utoipa::{IntoParams, ToSchema};

type Report = Result<Vec<QualityRowView>, Problem>;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(of_all), Access::RESELLER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(of_tenant), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Whole);
    table.route(handler!(of_call), Access::USER, BodyLimit::None, ListKind::Whole);
}

/// The grouping of a report's rows.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum QualityBy {
    Model,
    Firmware,
    Site,
    Carrier,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct QualityQuery {
    /// The grouping of the rows. The default is `model`. Only operators can group by `carrier`.
    #[param(inline)]
    by: Option<QualityBy>,
    /// Only calls that started at or after this time (RFC 3339). The default is the first call.
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that started before this time (RFC 3339). The default is now.
    #[param(format = DateTime)]
    until: Option<String>,
}

/// Conditions on CDRs, which one party of the call must all meet. An empty value is no condition.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PartyConditions {
    /// Only calls of a phone of this model, as the quality report spells it.
    #[param(example = "Yealink T46S")]
    phone_model: Option<String>,
    /// Only calls of a phone with this firmware.
    #[param(example = "66.86.0.15")]
    firmware: Option<String>,
    /// Only calls of a phone at this public address. The role `user` cannot search by it.
    #[param(example = "198.51.100.7")]
    site: Option<String>,
    /// Only answered calls with a leg on this trunk, also an inbound leg that was forwarded. For operators only.
    #[param(example = "carrier-a")]
    carrier: Option<String>,
    /// `poor` for calls in which that party's MOS was below 3.6, or `fault` for calls with a media fault on its leg.
    #[param(example = "poor")]
    audio: Option<String>,
}

impl PartyConditions {
    pub(crate) fn filter(&self, session: &Session) -> Result<EndpointFilter, Problem> {
        let given = |value: &Option<String>| value.clone().filter(|text| !text.trim().is_empty());
        let (site, carrier, audio) = (given(&self.site), given(&self.carrier), given(&self.audio));
        let (is_poor, has_fault) = (audio.as_deref() == Some("poor"), audio.as_deref() == Some("fault"));
        if audio.is_some() && !is_poor && !has_fault {
            return Err(Problem::bad_parameter("audio", "audio must be poor or fault"));
        }
        if site.is_some() && session.only_extension().is_some() {
            return Err(Problem::forbidden("a user cannot search by site"));
        }
        if carrier.is_some() {
            session.require_operator()?;
        }
        let (model, firmware) = (given(&self.phone_model), given(&self.firmware));
        Ok(EndpointFilter { model, firmware, site, carrier, is_poor, has_fault })
    }
}

/// Get a quality report
///
/// Sums the answered calls of all tenants, or of a reseller and its customers. The groups with the most poor calls
/// come first.
#[utoipa::path(get, path = "/v1/reports/quality", tag = "reports", params(QualityQuery, ReadConsistency),
    responses((status = 200, body = List<QualityRowView>)))]
pub(crate) async fn of_all(
    api: Shared,
    session: Session,
    list: Listing,
    Query(query): Query<QualityQuery>,
) -> Listed {
    let visible = || session.view.index().by_name.values().copied().filter(|id| session.can_see_tenant(*id));
    let tenants: Option<Vec<TenantId>> = (!session.is_operator()).then(|| visible().collect());
    list.whole(report(&api, &session, tenants, &query).await?).await
}

/// Get a tenant's quality report
///
/// Sums the tenant's answered calls. The groups with the most poor calls come first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/reports/quality", tag = "reports",
    params(("tenant" = String, Path), QualityQuery, ReadConsistency),
    responses((status = 200, body = List<QualityRowView>)))]
pub(crate) async fn of_tenant(
    api: Shared,
    session: Session,
    list: Listing,
    Path(tenant): Path<String>,
    Query(query): Query<QualityQuery>,
) -> Listed {
    let (tenant, _) = session.tenant(&tenant)?;
    list.whole(report(&api, &session, Some(vec![tenant]), &query).await?).await
}

async fn report(
    api: &Api,
    session: &Session,
    tenants: Option<Vec<TenantId>>,
    query: &QualityQuery,
) -> Report {
    let dimension = match query.by {
        Some(QualityBy::Model) | None => QualityDimension::Model,
        Some(QualityBy::Firmware) => QualityDimension::Firmware,
        Some(QualityBy::Site) => QualityDimension::Site,
        Some(QualityBy::Carrier) => session.require_operator().map(|()| QualityDimension::Carrier)?,
    };
    let since = parse_time("since", query.since.as_deref())?.unwrap_or_default();
    let until = parse_time("until", query.until.as_deref())?.unwrap_or(ClusterTime(u64::MAX));
    if until < since {
        return Err(Problem::bad_parameter("until", "until must not be before since"));
    }
    let archive = api.cluster.archive();
    let groups = blocking(move || archive.quality(tenants.as_deref(), dimension, since..until)).await??;
    let rows = groups.into_iter().map(|(group, totals)| QualityRowView::of(&session.view, group, &totals));
    let mut items: Vec<QualityRowView> = rows.collect();
    items.sort_by_key(|row| Reverse((row.poor_calls, row.fault_calls, row.calls)));
    Ok(items)
}

/// List the phones' reports on a call
///
/// Returns the quality reports (RFC 6035) that phones have published about a call that has ended. A report can arrive
/// some seconds after the CDR.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/calls/{id}/quality-reports", tag = "cdrs",
    params(("tenant" = String, Path), ("id" = String, Path, description = "The call's ID."), ReadConsistency),
    responses((status = 200, body = List<PhoneReportView>)))]
pub(crate) async fn of_call(
    api: Shared,
    session: Session,
    list: Listing,
    Path((tenant, id)): Path<(String, String)>,
) -> Listed {
    let (tenant, _) = session.tenant(&tenant)?;
    let unknown = || Problem::not_found("the tenant has no CDR of this call");
    let (call, archive) = (id.parse::<CallId>().map_err(|_| unknown())?, api.cluster.archive());
    let items = blocking(move || {
        let mut cdrs = archive.cdrs_of_call(call)?;
        cdrs.retain(|cdr| cdr.tenant == tenant && session.sees_cdr(cdr));
        (!cdrs.is_empty()).then(|| published(&archive, &cdrs)).transpose()
    });
    let items = items.await??.ok_or_else(unknown)?;
    list.whole(items).await
}

fn published(archive: &Archive, cdrs: &[Cdr]) -> Result<Vec<PhoneReportView>, ArchiveError> {
    let mut views = Vec::new();
    for cdr in cdrs {
        for phone in cdr.endpoints.iter().filter(|endpoint| endpoint.trunk.is_empty()) {
            views.extend(archive.phone_reports(cdr, phone)?.into_iter().map(|(at, report)| {
                PhoneReportView {
                    cdr: cdr.id.clone(),
                    party: party_name(phone).to_owned(),
                    extension: report.extension,
                    at: at.rfc3339(),
                    codec: report.codec,
                    metrics: PhoneMetricsView::of(report.metrics),
                }
            }));
        }
    }
    Ok(views)
}
