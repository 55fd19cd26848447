//! The short numbers of each region, from the table that `data/short_numbers.py` writes and describes,
//! and from `data/corrections.txt`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::legacy;
use crate::config::{Common, Tenant};

/// A country, or a territory that shares its calling code.
#[derive(Debug, Default)]
pub(crate) struct Region {
    name: &'static str,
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

impl From<&'static str> for Patterns {
    fn from(list: &'static str) -> Patterns {
        Patterns(list.split_whitespace().collect())
    }
}

type Regions = BTreeMap<&'static str, Vec<Region>>;

/// The lines of a table, without its comments.
pub(super) fn rows(table: &'static str) -> impl Iterator<Item = &'static str> {
    table.lines().filter(|line| !line.starts_with('#'))
}

fn generated() -> Regions {
    let mut regions = Regions::new();
    for line in rows(include_str!("../../../data/short_numbers.txt")) {
        let mut fields = line.split('|');
        let [code, name, zones, emergency, free, charged, premium] =
            std::array::from_fn(|_| fields.next().unwrap_or_default());
        let [zones, emergency] = [zones, emergency].map(|list| list.split_whitespace().collect());
        let [free, charged, premium] = [free, charged, premium].map(Patterns::from);
        regions.entry(code).or_default().push(Region { name, zones, emergency, free, charged, premium });
    }
    regions
}

static GENERATED: LazyLock<Regions> = LazyLock::new(generated);

static CORRECTED: LazyLock<Regions> = LazyLock::new(|| {
    let mut regions = generated();
    for line in rows(include_str!("../../../data/corrections.txt")) {
        let mut fields = line.split('|');
        let [name, emergency, free, charged] = std::array::from_fn(|_| fields.next().unwrap_or_default());
        for region in regions.values_mut().flatten().filter(|region| region.name == name) {
            region.emergency.extend(emergency.split_whitespace());
            // A tenant that lists its own emergency numbers still reaches these.
            region.free.0.extend(free.split_whitespace().chain(emergency.split_whitespace()));
            region.charged.0.extend(charged.split_whitespace());
        }
    }
    regions
});

impl Region {
    /// The tenant's region. Its time zone chooses among those that share its calling code.
    pub(crate) fn of(common: &Common, tenant: &Tenant) -> Option<&'static Region> {
        let all = if legacy::knows_no_corrections(common) { &GENERATED } else { &CORRECTED };
        let regions = all.get(tenant.dial_rules.as_ref()?.country.as_str())?;
        regions.iter().find(|region| region.zones.contains(&tenant.timezone.as_str())).or(regions.first())
    }

    /// Whether an E.164 form is a calling code with one of its charged service numbers.
    pub(super) fn is_charged(number: &str) -> bool {
        let code = super::calling_code::calling_code(number);
        let regions = code.strip_prefix('+').and_then(|code| CORRECTED.get(code));
        let short = number.strip_prefix(code).unwrap_or_default();
        regions.into_iter().flatten().any(|region| region.charged.has(short) && !region.premium.has(short))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::numbers::class::NumberClass;

    #[test]
    fn each_correction_has_its_region() {
        for line in rows(include_str!("../../../data/corrections.txt")) {
            let fields = Vec::from_iter(line.split('|'));
            assert!(
                fields.len() == 4 && GENERATED.values().flatten().any(|one| one.name == fields[0]),
                "{line}"
            );
        }
    }

    #[test]
    fn no_charged_number_is_premium_by_the_prefix_of_longer_numbers() {
        let mut saved = 0;
        for (code, region) in CORRECTED.iter().flat_map(|(code, all)| all.iter().map(move |one| (code, one)))
        {
            let digits = |pattern: &&'static str| ["0", "4", "9"].map(|digit| pattern.replace('X', digit));
            // 118 is directory enquiries.
            for short in region.charged.0.iter().flat_map(digits).filter(|one| !one.starts_with("118")) {
                let number = format!("+{code}{short}");
                assert_eq!(
                    NumberClass::for_call(None, &number, None, code),
                    NumberClass::Domestic,
                    "{number}"
                );
                saved += usize::from(NumberClass::of(&number, None, code) == NumberClass::Premium);
            }
        }
        assert!(saved > 0);
    }
}
