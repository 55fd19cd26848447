//! The JSON types of night modes and public holidays.

use serde::Serialize;
use utoipa::ToSchema;

/// The state of a night mode.
#[derive(Debug, Serialize, ToSchema)]
pub struct NightModeStateView {
    /// Active. Whether the night mode is on.
    pub active: bool,
    /// End. When it switches itself off, in UTC. Null if it is off, or stays on.
    #[schema(format = DateTime)]
    pub until: Option<String>,
}

/// The countries whose public holidays this release knows.
#[derive(Debug, Serialize, ToSchema)]
pub struct HolidayCountriesView {
    /// Last year. The last year whose public holidays are known. Example: `2035`.
    pub last_year: i16,
    /// Countries. In the order of their codes.
    pub countries: Vec<HolidayCountryView>,
}

/// A country with known public holidays.
#[derive(Debug, Serialize, ToSchema)]
pub struct HolidayCountryView {
    /// Code. The ISO 3166-1 code, for a holiday list's `country`. Example: `"GB"`.
    pub code: String,
    /// Regions. The states or other parts of the country, which can have further holidays.
    pub regions: Vec<HolidayRegionView>,
}

/// A part of a country.
#[derive(Debug, Serialize, ToSchema)]
pub struct HolidayRegionView {
    /// Code. The value for a holiday list's `region`. Example: `"SCT"`.
    pub code: String,
    /// Name. The region's own name. Example: `"Scotland"`.
    pub name: String,
}

/// The public holidays of a country or region.
#[derive(Debug, Serialize, ToSchema)]
pub struct PublicHolidaysView {
    /// Holidays. Those of all known years, by date.
    pub holidays: Vec<PublicHolidayView>,
}

/// A public holiday in one year.
#[derive(Debug, Serialize, ToSchema)]
pub struct PublicHolidayView {
    /// Date. The day of the holiday. Example: `"2027-03-26"`.
    pub date: String,
    /// Name. The English name, for a holiday list's `except`. Example: `"Good Friday"`.
    pub name: String,
    /// Optional. A holiday list has this day only if its `include` names it.
    pub optional: bool,
}
