//! The callers that a row applies to, as sheets write them: `33, 49`, `EEA`, or the name of a group.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use tandem_state::billing::rates::ORIGINS_MAX;

use super::columns::words;
use super::prefix;
use crate::cells::plans::country_code;
use crate::errors::excerpt;
use crate::mapping::Mapping;

/// The calling codes of the European Economic Area, with those of the French overseas departments.
const EEA: &str = "30 31 32 33 34 351 352 353 354 356 357 358 359 36 370 371 372 385 386 39 40 420 421 423 \
    43 45 46 47 48 49 262 590 594 596";
/// Compared without spaces and punctuation.
const EVERYONE: [&str; 11] =
    ["", "all", "any", "default", "other", "others", "row", "restofworld", "noneea", "noneu", "outsideeea"];
/// The names for the callers in the destination's own country.
const LOCAL: [&str; 4] = ["local", "domestic", "national", "incountry"];

/// Sorted E.164 prefixes, which the rows of a sheet share. Empty for all callers.
pub(super) type Origins = Rc<[String]>;

/// Interprets the cells of a column of origins, each distinct one once.
pub(super) struct OriginReader<'a> {
    /// The groups of the mapping, and the EEA.
    groups: BTreeMap<String, Origins>,
    /// The names of the groups that depend on the destination.
    local: BTreeSet<String>,
    cells: BTreeMap<&'a str, Option<Origins>>,
}

impl<'a> OriginReader<'a> {
    pub(super) fn new(mapping: &Mapping) -> Result<Self, String> {
        let eea = prefixes(EEA).unwrap_or_default();
        let mut groups = BTreeMap::from(["eea", "eu"].map(|name| (name.to_owned(), Rc::clone(&eea))));
        groups.extend(EVERYONE.map(|name| (name.to_owned(), Origins::default())));
        let mut local = BTreeSet::from(LOCAL.map(str::to_owned));
        for group in mapping.all("group") {
            if let Some((name, _)) = group.rsplit_once(':').filter(|(_, list)| plain(list) == "local") {
                groups.remove(&plain(name));
                local.insert(plain(name));
                continue;
            }
            let read = group.rsplit_once(':').and_then(|(name, list)| Some((plain(name), prefixes(list)?)));
            let bad = || {
                format!(
                    "group must be a name and prefixes such as \"Zone 1: 33 49\", not {:?}",
                    excerpt(group)
                )
            };
            groups.extend([read.ok_or_else(bad)?]);
        }
        Ok(OriginReader { groups, local, cells: BTreeMap::new() })
    }

    /// The callers of a row for the prefix `destination`. `None` if the cell names a group that is unknown.
    pub(super) fn read(&mut self, cell: &'a str, destination: &str) -> Option<Origins> {
        let groups = &self.groups;
        let fixed = || groups.get(&plain(cell)).cloned().or_else(|| prefixes(cell));
        self.cells.entry(cell).or_insert_with(fixed).clone().or_else(|| {
            self.local.contains(&plain(cell)).then(|| [format!("+{}", country_code(destination))].into())
        })
    }
}

fn plain(name: &str) -> String {
    words(name).collect()
}

fn prefixes(list: &str) -> Option<Origins> {
    let items = list.split([',', ';', '|', ' ', '\n']).map(str::trim).filter(|item| !item.is_empty());
    let mut all: Vec<String> =
        items.map(|item| Some(format!("+{}", prefix::single(item).ok()?))).collect::<Option<_>>()?;
    all.sort();
    all.dedup();
    (1..=ORIGINS_MAX).contains(&all.len()).then(|| all.into())
}
