//! The public holidays of countries and regions, from the table that `data/public_holidays.py` writes and describes.
//!
//! The table changes between releases, so `apply` must never read it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use jiff::civil::Date;

const TABLE: &str = include_str!("../../../data/public_holidays.txt");
/// The first and the last year of the table.
pub const YEARS: (i16, i16) = (2026, 2035);
/// Stands for a country without a region.
const NO_REGION: &str = ".";
/// The regions of the US that are not states. Businesses there close on the local holidays.
const US_TERRITORIES: [&str; 6] = ["AS", "GU", "MP", "PR", "UM", "VI"];

static SECTIONS: LazyLock<BTreeMap<&str, &str>> =
    LazyLock::new(|| TABLE.split("\n=").skip(1).filter_map(|section| section.split_once('\n')).collect());

/// A country whose public holidays are known.
#[derive(Debug, Clone, Copy)]
pub struct Country {
    /// ISO 3166-1 alpha-2.
    pub code: &'static str,
    section: &'static str,
}

impl Country {
    pub fn all() -> impl Iterator<Item = Country> {
        SECTIONS.iter().map(|(&code, &section)| Country { code, section })
    }

    pub fn find(code: &str) -> Option<Country> {
        SECTIONS.get_key_value(code).map(|(&code, &section)| Country { code, section })
    }

    /// The code and the name of each region.
    pub fn regions(self) -> impl Iterator<Item = (&'static str, &'static str)> {
        self.section.lines().map_while(|line| line.strip_prefix('>')?.split_once('|'))
    }

    pub fn has_region(self, region: &str) -> bool {
        self.regions().any(|(code, _)| code == region)
    }

    /// Whether businesses usually stay open on a region's holiday. A US state's own days are mostly days of
    /// remembrance.
    pub fn is_optional(self, region: &str, day: Date, name: &str) -> bool {
        if self.code != "US" || US_TERRITORIES.contains(&region) {
            return false;
        }
        let nationwide = self.holidays("", day.year());
        // A state may have a name of its own for a federal day.
        let is_renamed = |federal| !self.holidays(region, day.year()).contains(federal);
        !nationwide.iter().any(|federal| federal.0 == day && (federal.1 == name || is_renamed(federal)))
    }

    /// The date and name of each holiday in a year. An empty or unknown region has the nationwide ones.
    pub fn holidays(self, region: &str, year: i16) -> Vec<(Date, &'static str)> {
        if !(YEARS.0..=YEARS.1).contains(&year) {
            return Vec::new();
        }
        let place = if self.has_region(region) { region } else { NO_REGION };
        let (prefix, mut found) = (format!("{:02}", year % 100), Vec::new());
        for line in self.section.lines() {
            let mut parts = line.split('|');
            let (Some(name), Some(places), Some(dates)) = (parts.next(), parts.next(), parts.next()) else {
                continue;
            };
            let is_listed = places.trim_start_matches('!').split(',').any(|listed| listed == place);
            if is_listed != places.starts_with('!') {
                found.extend(dates.split(' ').filter_map(|text| Some((date_in(year, &prefix, text)?, name))));
            }
        }
        found.sort_unstable();
        found
    }
}

/// Reads `MMDD`, or `YYMMDD` if it begins with the year's `prefix`.
fn date_in(year: i16, prefix: &str, text: &str) -> Option<Date> {
    let month_day = if text.len() == 4 { text } else { text.strip_prefix(prefix)? };
    let (month, day) = month_day.split_at_checked(2)?;
    Date::new(year, month.parse().ok()?, day.parse().ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_the_code_and_the_manual_name_the_same_years() {
        assert!(TABLE.contains(&format!("\n# Years {} {}\n", YEARS.0, YEARS.1)));
        let manual = include_str!("../../../../../docs/guide/opening-hours.md");
        assert!(manual.contains(&format!("until the end of {}", YEARS.1)));
    }

    #[test]
    fn a_region_adds_and_removes_holidays() {
        let days = |region: &str| {
            let all = Country::find("GB").unwrap().holidays(region, 2027);
            all.iter().map(|(day, _)| day.strftime("%m-%d").to_string()).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(days("ENG"), "01-01 03-26 03-29 05-03 05-31 08-30 12-25 12-26 12-27 12-28");
        assert_eq!(days("SCT"), "01-01 01-02 01-04 03-26 05-03 05-31 08-02 11-30 12-25 12-26 12-27 12-28");
        assert_eq!(days(""), "01-01 03-26 05-03 05-31 12-25 12-26 12-27 12-28");
        assert!(Country::find("GB").unwrap().holidays("", YEARS.1 + 1).is_empty());
        assert!(Country::find("UK").is_none());
    }
}
