use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::*;

/// The value of the string literal at the start of `code`.
fn literal(code: &str) -> String {
    let code = code.trim_start();
    assert!(code.starts_with('"'), "translate only literals: {}", code.lines().next().unwrap());
    let (mut text, mut chars) = (String::new(), code.chars().skip(1).peekable());
    loop {
        match chars.next().unwrap() {
            '"' => return text,
            '\\' => match chars.next().unwrap() {
                'n' => text.push('\n'),
                '\n' => while chars.next_if(|c| c.is_whitespace()).is_some() {},
                other => text.push(other),
            },
            other => text.push(other),
        }
    }
}

fn collect_texts(path: &Path, texts: &mut BTreeSet<String>) {
    if path.is_dir() {
        fs::read_dir(path).unwrap().for_each(|entry| collect_texts(&entry.unwrap().path(), texts));
    } else if path.extension().is_some_and(|kind| kind == "rs") && !path.ends_with("texts/tests.rs") {
        let code = fs::read_to_string(path).unwrap();
        texts.extend(code.split(".tr(").skip(1).chain(code.split(".tr_with(").skip(1)).map(literal));
    }
}

fn placeholders(text: &str) -> BTreeSet<&str> {
    text.split('{').skip(1).map(|part| part.split_once('}').unwrap().0).collect()
}

#[test]
fn each_catalogue_has_exactly_the_texts_of_the_code_and_their_placeholders() {
    let mut used = BTreeSet::new();
    for folder in [
        "src",
        "../jobs/src",
        "../api/core/src",
        "../api/admin/src",
        "../api/calls/src",
        "../api/money/src",
        "../api/tenants/src",
    ] {
        collect_texts(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), &mut used);
    }
    assert_eq!(CATALOGUES.len() + 1, Language::BUILT_IN.len());
    for (language, catalogue) in &*CATALOGUES {
        let (code, known) = (language.code(), catalogue.keys().cloned().collect::<BTreeSet<String>>());
        let missing: Vec<&String> = used.difference(&known).collect();
        let unused: Vec<&String> = known.difference(&used).collect();
        assert!(missing.is_empty(), "crates/billing/texts/{code}.json lacks {missing:#?}");
        assert!(unused.is_empty(), "delete from crates/billing/texts/{code}.json: {unused:#?}");
        for (english, translated) in catalogue {
            assert_eq!(placeholders(english), placeholders(translated), "{code}: {english}");
        }
    }
}

#[test]
fn days_and_amounts_follow_the_language_and_an_unknown_one_gets_english() {
    let sample = |code: &str| {
        let t = Locale::of_code(code);
        format!("{} {}", t.day("2026-12-31"), t.money("EUR", &"3.10"))
    };
    let expected = ["31.12.2026 3,10 EUR", "31/12/2026 3,10 EUR", "2026-12-31 EUR 3.10"];
    assert_eq!(["de", "fr", "it"].map(sample), expected);
}

#[test]
fn a_country_has_a_name_in_each_language() {
    let names = ["en", "de", "fr", "es", "it"].map(|code| Locale::of_code(code).country("DE"));
    assert_eq!(names, ["Germany", "Deutschland", "Allemagne", "Alemania", "Germany"].map(Some));
    assert_eq!(Locale::default().country("ZZ"), None);
}

#[test]
fn braces_in_a_value_are_not_replaced() {
    let text = Locale::default().tr_with("{a} and {b}", &[("a", &"{b}"), ("b", &2)]);
    assert_eq!(text, "{b} and 2");
}
