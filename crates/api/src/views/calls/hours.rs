//! The JSON types of night modes and public holidays.

use serde::Serialize;
use utoipa::ToSchema;

/// The state of a night mode.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct NightModeStateView {
    /// Active. Whether the night mode is on.
    pub(crate) active: bool,
    /// End. When it switches itself off, in UTC. Null if it is off, or stays on.
    #[schema(format = DateTime)]
    pub(crate) until: Option<String>,
}

/// The countries whose public holidays this release knows.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct HolidayCountriesView {
    /// Last year. The last year whose public holidays are known. Example: `2035`.
    pub(crate) last_year: i16,
    /// Countries. In the order of their codes.
    pub(crate) countries: Vec<HolidayCountryView>,
}

/// A country with known public holidays.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct HolidayCountryView {
    /// Code. The ISO 3166-1 code, for a holiday list's `country`. Example: `"GB"`.
    pub(crate) code: String,
    /// Regions. The states or other parts of the country, which can have further holidays.
    pub(crate) regions: Vec<HolidayRegionView>,
}

/// A part of a country.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct HolidayRegionView {
    /// Code. The value for a holiday list's `region`. Example: `"SCT"`.
    pub(crate) code: String,
    /// Name. The region's own name. Example: `"Scotland"`.
    pub(crate) name: String,
}

/// The public holidays of a country or region.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PublicHolidaysView {
    /// Holidays. Those of all known years, by date.
    pub(crate) holidays: Vec<PublicHolidayView>,
}

/// A public holiday in one year.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PublicHolidayView {
    /// Date. The day of the holiday. Example: `"2027-03-26"`.
    pub(crate) date: String,
    /// Name. The English name, for a holiday list's `except`. Example: `"Good Friday"`.
    pub(crate) name: String,
    /// Optional. A holiday list has this day only if its `include` names it.
    pub(crate) optional: bool,
}
