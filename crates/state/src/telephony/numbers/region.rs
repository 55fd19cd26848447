//! The short numbers of each region, from the table that `data/short_numbers.py` writes and describes.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::config::Tenant;

/// A country, or a territory that shares its calling code.
#[derive(Debug, Default)]
pub(crate) struct Region {
    zones: Vec<&'static str>,
    pub(crate) emergency: Vec<&'static str>,
    pub(crate) free: Patterns,
    pub(crate) charged: Patterns,
    pub(crate) premium: Patterns,
}

/// Numbers in which an `X` stands for any digit.
#[derive(Debug, Default)]
pub(crate) struct Patterns(Vec<&'static str>);

impl Patterns {
    pub(crate) fn has(&self, number: &str) -> bool {
        let fits = |(wanted, digit): (u8, u8)| digit.is_ascii_digit() && (wanted == digit || wanted == b'X');
        self.0.iter().any(|one| one.len() == number.len() && one.bytes().zip(number.bytes()).all(fits))
    }
}

static BY_CODE: LazyLock<BTreeMap<&'static str, Vec<Region>>> = LazyLock::new(|| {
    let mut regions: BTreeMap<&str, Vec<Region>> = BTreeMap::new();
    for line in include_str!("../../../data/short_numbers.txt").lines().filter(|line| !line.starts_with('#'))
    {
        let mut fields = line.split('|');
        let (code, _name) = (fields.next().unwrap_or_default(), fields.next());
        let mut list = || fields.next().unwrap_or_default().split_whitespace().collect();
        let (zones, emergency) = (list(), list());
        let (free, charged, premium) = (Patterns(list()), Patterns(list()), Patterns(list()));
        regions.entry(code).or_default().push(Region { zones, emergency, free, charged, premium });
    }
    regions
});

impl Region {
    /// The tenant's region. Its time zone chooses among those that share its calling code.
    pub(crate) fn of(tenant: &Tenant) -> Option<&'static Region> {
        let regions = BY_CODE.get(tenant.dial_rules.as_ref()?.country.as_str())?;
        regions.iter().find(|region| region.zones.contains(&tenant.timezone.as_str())).or(regions.first())
    }
}
