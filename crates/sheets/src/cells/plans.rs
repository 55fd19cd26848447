//! Checks prefixes and numbers against the numbering plans, and finds the country that a text names.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

use tandem_state::names::fold;
use tandem_state::numbers::class::NUMBERING_PLANS;
use tandem_state::without_national_prefix;

/// The calling codes that belong to no country.
const GLOBAL_CODES: &str = "379 800 808 870 878 881 882 883 888 979";
/// The first two digits of three-digit country codes.
const LONG_COUNTRY_CODES: &str = "21 22 23 24 25 26 29 35 37 38 42 50 59 67 68 69 80 85 87 88 96 97 99";
/// The countries that are recognised in text: the calling code, the ISO codes, and the names without spaces.
const COUNTRIES: &str = "1 us ca usa unitedstates canada,27 za southafrica,30 gr greece,31 nl netherlands nederland,\
    32 be belgium belgique,33 fr france,34 es spain espana,36 hu hungary,39 it italy italia,40 ro romania,\
    41 ch switzerland schweiz suisse,43 at austria osterreich,44 gb uk unitedkingdom greatbritain,45 dk denmark,\
    46 se sweden sverige,47 no norway,48 pl poland polska,49 de germany deutschland,52 mx mexico,55 br brazil brasil,\
    61 au australia,64 nz newzealand,65 sg singapore,81 jp japan,91 in india,351 pt portugal,352 lu luxembourg,\
    353 ie ireland,358 fi finland,420 cz czechia czechrepublic,972 il israel";

/// The dialling rules of one country.
pub(crate) struct Plan {
    /// The international prefix.
    pub(crate) exit: &'static str,
    /// Whether national numbers are dialled with a prefix such as 0.
    pub(crate) has_trunk_prefix: bool,
    /// The digits of a fixed or mobile number without any prefix.
    pub(crate) lengths: RangeInclusive<usize>,
}

static PLANS: LazyLock<BTreeMap<&'static str, Plan>> = LazyLock::new(|| {
    let plan = |line: &'static str| {
        let [code, exit, trunk, least, most] = <[&str; 5]>::try_from(Vec::from_iter(line.split(' '))).ok()?;
        let lengths = least.parse().ok()?..=most.parse().ok()?;
        Some((code, Plan { exit, has_trunk_prefix: trunk != "-" && code != "1", lengths }))
    };
    let global = |code| (code, Plan { exit: "00", has_trunk_prefix: false, lengths: 6..=12 });
    let countries = NUMBERING_PLANS.lines().filter_map(plan);
    countries.chain(GLOBAL_CODES.split(' ').map(global)).collect()
});

pub(crate) fn of(country: &str) -> Option<&'static Plan> {
    PLANS.get(country)
}

/// The calling code with which a prefix begins.
pub(crate) fn country_code(digits: &str) -> &str {
    let length = match digits.get(..2).unwrap_or(digits) {
        start if start.starts_with(['1', '7']) => 1,
        start if LONG_COUNTRY_CODES.split(' ').any(|long| long == start) => 3,
        _ => 2,
    };
    digits.get(..length).unwrap_or(digits)
}

/// Like [`country_code`], if the code is assigned.
pub(crate) fn code_of(digits: &str) -> Option<&'static str> {
    PLANS.get_key_value(country_code(digits)).map(|(code, _)| *code)
}

/// Whether E.164 numbers can start with these digits.
pub(crate) fn is_possible_prefix(digits: &str) -> bool {
    let code = country_code(digits);
    match digits.strip_prefix(code).unwrap_or_default() {
        "" => PLANS.range(code..).next().is_some_and(|(longer, _)| longer.starts_with(code)),
        _ if of(code).is_none() => false,
        national if code == "1" => !national.starts_with(['0', '1']),
        national if national.starts_with('0') => {
            let number = format!("+{digits}");
            without_national_prefix(&number) == Some(number)
        }
        _ => true,
    }
}

/// Whether these digits can be a whole E.164 number.
pub(crate) fn is_possible_number(digits: &str) -> bool {
    let code = country_code(digits);
    is_possible_prefix(digits)
        && of(code).is_some_and(|plan| plan.lengths.contains(&(digits.len() - code.len())))
}

/// The calling code of the country with which a text starts, as `UK London` does. An ISO code must be the whole text.
pub(crate) fn country_named(text: &str) -> Option<&'static str> {
    let folded = fold(text);
    let words: Vec<&str> =
        folded.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).collect();
    let starts = [1, 2].map(|count| words.get(..count).map(<[&str]>::concat).unwrap_or_default());
    let is_named = |name: &str| starts.iter().any(|start| start == name) && (name.len() > 2 || name == "uk");
    let mut countries = COUNTRIES.split(',').filter_map(|country| country.split_once(' '));
    let found = countries.find(|(_, names)| names.split(' ').any(|name| name == folded || is_named(name)));
    found.filter(|_| !words.contains(&"to")).map(|(code, _)| code)
}
