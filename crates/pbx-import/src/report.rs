//! The list of all source objects, and what became of each.
//!
//! A parser adds each row, section or element that it meets. Only the writer can mark one as taken, and it does so
//! when Tandem has accepted the result. So an object that a reader overlooks is listed as not taken.

use std::cell::RefCell;

use crate::folder::{Object, Outcome};

const UNREAD: &str = "The importer has no equivalent for it.";
/// How deeply objects can be parts of each other.
const DEPTH_MAX: usize = 8;

/// A source object in the [`Report`]. The default stands for none, and notes about it are ignored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Item(usize);

#[derive(Debug, Default)]
struct Entry {
    tenant: Option<String>,
    kind: String,
    source: String,
    target: Option<String>,
    notes: Vec<String>,
    refusal: Option<String>,
    /// The reason, if it is not taken and has no `refusal`.
    otherwise: Option<&'static str>,
    whole: Item,
    /// The objects whose differences are its own too.
    sequels: Vec<Item>,
    /// The domain, whose tenant it has.
    owner: Item,
    is_hidden: bool,
}

#[derive(Debug, Default)]
pub struct Report {
    entries: RefCell<Vec<Entry>>,
}

impl Report {
    /// Adds an object, such as the `extension` at `pjsip.conf:12 [101]`. Neither text may hold a secret.
    pub fn add(&self, kind: &str, source: impl Into<String>) -> Item {
        let mut entries = self.entries.borrow_mut();
        entries.push(Entry { kind: kind.to_owned(), source: source.into(), ..Entry::default() });
        Item(entries.len())
    }

    /// Says what a row is, once a reader knows: its kind, and the name or number by which people know it.
    pub fn describe(&self, item: Item, kind: &str, name: &str) {
        self.edit(item, |entry| {
            kind.clone_into(&mut entry.kind);
            if !name.is_empty() {
                entry.source = format!("{} ({})", name.chars().take(80).collect::<String>(), entry.source);
            }
        });
    }

    /// Says in a sentence how the result differs from the source.
    pub fn approximate(&self, item: Item, how: impl Into<String>) {
        let how = how.into();
        self.edit(item, |entry| {
            if !entry.notes.contains(&how) {
                entry.notes.push(how);
            }
        });
    }

    /// Says in a sentence why the object is not taken. The first reason stays.
    pub fn reject(&self, item: Item, why: impl Into<String>) {
        self.edit(item, |entry| _ = entry.refusal.get_or_insert(why.into()));
    }

    /// Says that `part` went into `whole`, as an option into its menu. It is taken if `whole` is.
    pub fn part_of(&self, part: Item, whole: Item) {
        self.edit(part, |entry| entry.whole = whole);
    }

    /// Says that `item` is not exact unless `other` is, as a line of a dialplan and the ring group that it makes.
    pub(crate) fn depends_on(&self, item: Item, other: Item) {
        self.edit(item, |entry| entry.sequels.push(other));
    }

    /// Gives the reason for the case that nothing takes the object.
    pub fn unless_taken(&self, item: Item, why: &'static str) {
        self.edit(item, |entry| entry.otherwise = Some(why));
    }

    /// Says which domain an object is in, if the source has several.
    pub(crate) fn belongs_to(&self, item: Item, domain: Item) {
        self.edit(item, |entry| entry.owner = domain);
    }

    /// Names the tenant of a domain or of another object.
    pub(crate) fn assign(&self, item: Item, tenant: &str) {
        self.edit(item, |entry| entry.tenant = Some(tenant.to_owned()));
    }

    /// Omits an object that another line stands for, such as that of a domain which `--domain` has excluded.
    pub(crate) fn exclude(&self, item: Item) {
        self.edit(item, |entry| entry.is_hidden = true);
    }

    /// Records what an object has become, such as `ring group front`. The first target stays.
    pub(crate) fn take(&self, item: Item, target: &str) {
        self.edit(item, |entry| _ = entry.target.get_or_insert_with(|| target.to_owned()));
    }

    fn edit(&self, item: Item, change: impl FnOnce(&mut Entry)) {
        let mut entries = self.entries.borrow_mut();
        item.0.checked_sub(1).and_then(|index| entries.get_mut(index)).map(change);
    }

    /// All objects in the order of their arrival. Those without a tenant get `tenant`.
    pub fn objects(&self, tenant: Option<&str>) -> Vec<Object> {
        let entries = self.entries.borrow();
        let whole_of = |entry: &&Entry| entries.get(entry.whole.0.checked_sub(1)?);
        let object = |entry| {
            let entry: &Entry = entry;
            let chain = || std::iter::successors(Some(entry), whole_of).take(DEPTH_MAX);
            let decisive = chain().find(|one| one.refusal.is_some() || one.target.is_some());
            let sequels = entry.sequels.iter().filter_map(|one| entries.get(one.0.checked_sub(1)?));
            let differing = sequels.filter(|one| one.refusal.is_some() || !one.notes.is_empty()).take(3);
            let differing = differing.map(|one| format!("See the {} {}.", one.kind, one.source));
            let notes: Vec<String> = entry.notes.iter().cloned().chain(differing).collect();
            let (result, target, note) = match decisive {
                Some(Entry { refusal: Some(_), kind, source, .. }) if entry.refusal.is_none() => (
                    Outcome::NotTaken,
                    None,
                    Some(format!("It is part of the {kind} {source}, which is not taken.")),
                ),
                Some(Entry { refusal: Some(why), .. }) => (Outcome::NotTaken, None, Some(why.clone())),
                None => (Outcome::NotTaken, None, Some(entry.otherwise.unwrap_or(UNREAD).to_owned())),
                Some(taken) if notes.is_empty() => (Outcome::Exact, taken.target.clone(), None),
                Some(taken) => (Outcome::Approximated, taken.target.clone(), Some(notes.join(" "))),
            };
            let owners = chain().filter_map(|one| entries.get(one.owner.0.checked_sub(1)?));
            let tenant =
                chain().chain(owners).find_map(|one| one.tenant.as_deref()).or(tenant).map(str::to_owned);
            Object { tenant, kind: entry.kind.clone(), source: entry.source.clone(), result, target, note }
        };
        entries.iter().filter(|entry| !entry.is_hidden).map(object).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_the_writer_took_and_its_parts_are_taken() {
        let report = Report::default();
        let [menu, option, odd, group, member, overlooked] = [(); 6].map(|()| report.add("row", "a.sql:1"));
        [(option, menu), (odd, menu), (member, group)].into_iter().for_each(|(a, b)| report.part_of(a, b));
        report.take(menu, "call flow ivr-1");
        report.approximate(odd, "It differs.");
        report.approximate(overlooked, "It differs.");
        report.reject(group, "It is empty.");
        let objects = report.objects(None);
        let results: Vec<Outcome> = objects.iter().map(|one| one.result).collect();
        use Outcome::*;
        assert_eq!(results, [Exact, Exact, Approximated, NotTaken, NotTaken, NotTaken]);
        assert_eq!(objects[1].target.as_deref(), Some("call flow ivr-1"));
        assert_eq!(objects[4].note.as_deref(), Some("It is part of the row a.sql:1, which is not taken."));
    }
}
