//! Finds a tenant's extensions by the keys that a caller presses, for the steps `directory` and `menu`.

use tandem_callflow::{DirectoryEntry, ExtensionSearch, GreetingKind, SearchResult};

use crate::config::{Common, Extension, Object};
use crate::ids::TenantId;
use crate::names::fold;

/// The letters of the keys 2 to 9 (ITU-T E.161).
const KEYPAD: [&str; 8] = ["abc", "def", "ghi", "jkl", "mno", "pqrs", "tuv", "wxyz"];
/// German writes these letters in a second way, which callers spell too.
const UMLAUTS: [(char, &str); 3] = [('ä', "ae"), ('ö', "oe"), ('ü', "ue")];

/// Answers a step's search. Only an extension can be the result, and never another number of the tenant.
pub fn find_extension(common: &Common, tenant: TenantId, search: ExtensionSearch) -> SearchResult {
    let (found, has_longer) = match &search {
        ExtensionSearch::Number { digits, .. } => {
            let next = extensions_after(common, tenant, digits).next();
            (
                common.extension(tenant, digits),
                next.is_some_and(|one| one.number.starts_with(digits.as_str())),
            )
        }
        ExtensionSearch::Name { keys, after } => {
            let mut later = extensions_after(common, tenant, after);
            (later.find(|one| is_listed(one) && matches(&one.name, keys)), false)
        }
    };
    let entry = found.map(|one| {
        let file = Object::greeting_name(&one.number, GreetingKind::Name);
        let recording = common.find::<Object>(tenant, &file).map(|object| object.name.clone());
        DirectoryEntry { number: one.number.clone(), spelling: fold(&one.name), recording }
    });
    SearchResult { search, entry, has_longer }
}

/// The extensions whose numbers sort after this text.
fn extensions_after<'a>(
    common: &'a Common,
    tenant: TenantId,
    number: &str,
) -> impl Iterator<Item = &'a Extension> + use<'a> {
    // No extension sorts between a number and that number with a space.
    let rows = common.config().extensions.range((tenant, format!("{number} "))..);
    rows.take_while(move |((of, _), _)| *of == tenant).map(|(_, one)| one)
}

fn is_listed(extension: &Extension) -> bool {
    extension.unlisted != Some(true) && extension.pbx.is_none()
}

/// Whether the keys spell the name from the start of one of its words.
fn matches(name: &str, keys: &str) -> bool {
    let written_out = || {
        let lower = name.to_lowercase();
        UMLAUTS.iter().fold(lower, |text, (umlaut, letters)| text.replace(*umlaut, letters))
    };
    starts_a_word(&fold(name), keys) || (!name.is_ascii() && starts_a_word(&fold(&written_out()), keys))
}

/// The keys can run on into the next word, as in `O'Brien` and `Li Wei`.
fn starts_a_word<'a>(folded: &'a str, keys: &str) -> bool {
    let later_words = |rest: &&'a str| rest.split_once(|c: char| !c.is_alphabetic()).map(|(_, later)| later);
    let is_spelled = |rest: &str| rest.chars().filter_map(key_of).take(keys.len()).eq(keys.chars());
    !keys.is_empty() && std::iter::successors(Some(folded), later_words).any(is_spelled)
}

fn key_of(letter: char) -> Option<char> {
    KEYPAD.iter().zip('2'..='9').find(|(letters, _)| letters.contains(letter)).map(|(_, key)| key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Pbx;
    use crate::fixture::{extension, started};
    use crate::tables::State;

    const ACME: TenantId = TenantId(1);

    #[test]
    fn a_name_matches_from_the_start_of_each_word_without_its_accents() {
        let found = [
            ("Émilie Müller", "364"),
            ("Émilie Müller", "685"),
            ("Émilie Müller", "683"),
            ("Sean O'Brien", "627"),
            ("Sean O'Brien", "274"),
            ("Li Wei", "549"),
            ("Anna Smith-Jones", "566"),
            ("Łukasz", "58"),
        ];
        for (name, keys) in found {
            assert!(matches(name, keys), "{name} {keys}");
        }
        for (name, keys) in [("Ann Smith", "648"), ("Ann", "2662"), ("Ann", ""), ("", "2"), ("王伟", "926")]
        {
            assert!(!matches(name, keys), "{name} {keys}");
        }
    }

    fn office() -> State {
        let mut state = started().at_version(5);
        let ann = |number: &str| Extension { name: "Ann".into(), ..extension(number) };
        let unlisted = Extension { unlisted: Some(true), ..ann("202") };
        let pbx = Extension { pbx: Some(Box::<Pbx>::default()), ..ann("203") };
        for one in [ann("20"), ann("201"), unlisted, pbx] {
            state.common.put_resource(ACME, one);
        }
        state.common.put_resource(TenantId(2), ann("204"));
        let name = Object::greeting_name("201", GreetingKind::Name);
        state.common.put_resource(ACME, Object { name, ..Object::default() });
        state
    }

    #[test]
    fn the_directory_has_only_the_tenants_listed_people() {
        let state = office();
        let next = |after: &str| {
            let search = ExtensionSearch::Name { keys: "266".into(), after: after.into() };
            find_extension(&state, ACME, search).entry.map(|entry| (entry.number, entry.recording.is_some()))
        };
        assert_eq!(
            ["", "20", "201"].map(next),
            [Some(("20".into(), false)), Some(("201".into(), true)), None]
        );
    }

    #[test]
    fn a_number_finds_any_extension_of_the_tenant() {
        let state = office();
        let find = |digits: &str| {
            let result = find_extension(
                &state,
                ACME,
                ExtensionSearch::Number { digits: digits.into(), is_complete: false },
            );
            (result.entry.is_some(), result.has_longer)
        };
        assert_eq!(
            ["2", "20", "202", "204"].map(find),
            [(false, true), (true, true), (true, false), (false, false)]
        );
    }
}
