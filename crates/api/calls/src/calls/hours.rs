//! Switches night modes, and lists the public holidays that holiday lists can include.

use jiff::Timestamp;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, is_repeated};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::resources::{edit, find};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::calls::hours::{
    HolidayCountriesView, HolidayCountryView, HolidayRegionView, NightModeStateView, PublicHolidayView,
    PublicHolidaysView,
};
use tandem_state::config::NightMode;
use tandem_state::hours::public_holidays::{Country, YEARS};
use tandem_state::{ClusterTime, message};
use utoipa::{IntoParams, ToSchema};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(switch), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(countries), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(holidays), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// The state to give a night mode.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NightModeSwitch {
    /// Active. Whether the night mode is to be on.
    active: bool,
    /// End. When it switches itself off, as an RFC 3339 time in the future. If omitted, it ends at the night mode's
    /// `auto_off`, if it has one. Example: `"2035-01-02T07:00:00Z"`.
    #[schema(format = DateTime)]
    until: Option<String>,
}

/// Switch a night mode
///
/// Calls follow at once, and so do the BLF keys on its code. A user needs an extension that the night mode allows.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/night-modes/{key}/state", tag = "night_modes",
    params(("tenant" = String, Path), ("key" = String, Path)), request_body = NightModeSwitch,
    responses((status = 200, body = NightModeStateView)))]
async fn switch(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<NightModeSwitch>,
) -> Result<JsonResponse<NightModeStateView>, Problem> {
    let (now, is_repeat) = (api.cluster.now(), is_repeated(&session, key.as_ref()));
    let end = body.until.as_deref().map(parse_end).transpose()?;
    if end.is_some_and(|end| !body.active || (end <= now && !is_repeat)) {
        return Err(Problem::invalid(
            "until",
            message!(incompatible, "the end must be in the future, and needs `active: true`"),
        ));
    }
    let change = |session: &Session| -> Result<NightMode, Problem> {
        let (mode, (_, config)) = (find::<NightMode>(session, &tenant, &name)?, session.tenant(&tenant)?);
        Ok(mode.switched(body.active, end.or_else(|| mode.automatic_end(&config.timezone, now))))
    };
    let (position, mode) = edit(&api, session, key, &tenant, change).await?.into_value();
    let until = mode.until.map(ClusterTime::rfc3339);
    Ok(JsonResponse::ok(position, NightModeStateView { active: body.active, until }))
}

fn parse_end(text: &str) -> Result<ClusterTime, Problem> {
    let ms = text.parse::<Timestamp>().ok().and_then(|at| u64::try_from(at.as_millisecond()).ok());
    let why = message!(
        expects(example = "2026-12-25T07:00:00+01:00"),
        "expected an RFC 3339 time, such as {example}"
    );
    ms.map(ClusterTime).ok_or_else(|| Problem::invalid("until", why))
}

/// List the countries with public holidays
///
/// Returns the values that a holiday list's `country` and `region` can have.
#[utoipa::path(get, path = "/v1/public-holidays", tag = "holiday_lists",
    responses((status = 200, body = HolidayCountriesView)))]
async fn countries(session: Session) -> JsonResponse<HolidayCountriesView> {
    let region =
        |(code, name): (&str, &str)| HolidayRegionView { code: code.to_owned(), name: name.to_owned() };
    let view = |one: Country| HolidayCountryView {
        code: one.code.to_owned(),
        regions: one.regions().map(region).collect(),
    };
    session
        .respond(HolidayCountriesView { last_year: YEARS.1, countries: Country::all().map(view).collect() })
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct RegionQuery {
    /// The code of a region. If omitted, only the holidays of the whole country are listed.
    #[param(example = "SCT")]
    region: Option<String>,
}

/// List the public holidays of a country
#[utoipa::path(get, path = "/v1/public-holidays/{country}", tag = "holiday_lists",
    params(("country" = String, Path, description = "The country's ISO 3166-1 code.", example = "GB"), RegionQuery),
    responses((status = 200, body = PublicHolidaysView)))]
async fn holidays(
    session: Session,
    Path(code): Path<String>,
    Query(query): Query<RegionQuery>,
) -> Result<JsonResponse<PublicHolidaysView>, Problem> {
    let region = query.region.unwrap_or_default();
    let country =
        Country::find(&code.to_ascii_uppercase()).filter(|one| region.is_empty() || one.has_region(&region));
    let country = country
        .ok_or_else(|| Problem::not_found("no public holidays of this country or region".to_owned()))?;
    let days = (YEARS.0..=YEARS.1).flat_map(|year| country.holidays(&region, year));
    let holidays = days
        .map(|(day, name)| PublicHolidayView {
            date: day.to_string(),
            name: name.to_owned(),
            optional: country.is_optional(&region, day, name),
        })
        .collect();
    Ok(session.respond(PublicHolidaysView { holidays }))
}
