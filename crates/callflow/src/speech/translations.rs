//! Tests of the Spanish, French and German grammars, against the texts of their prompts.

use super::SayFormat::{Amount, Characters, Date, Number, Time};
use super::sentence::in_words;
use super::*;

fn check(language: Language, rows: &[(SayFormat, &str, &str)]) {
    for (format, value, spoken) in rows {
        assert_eq!(in_words(language, *format, value), *spoken, "{value}");
    }
}

#[test]
fn spanish_numbers_agree_with_their_noun() {
    check(
        Language::SPANISH,
        &[
            (Number, "100", "cien"),
            (Number, "131", "ciento treinta y uno"),
            (Number, "21500", "veintiún mil quinientos"),
            (Number, "-1.5", "menos uno coma cinco"),
            (Number, "1000000000", "mil millones"),
            (Date, "2026-12-21", "el veintiuno de diciembre de dos mil veintiséis"),
            (Time, "01:00", "la una en punto"),
            (Time, "21:05", "las veintiuna y cinco"),
            (Amount, "201 GBP", "doscientas una libras"),
            (Amount, "1.01 USD", "un dólar con un centavo"),
            (Amount, "1000000 EUR", "un millón de euros"),
        ],
    );
}

#[test]
fn french_counts_in_twenties_from_sixty() {
    check(
        Language::FRENCH,
        &[
            (Number, "71", "soixante et onze"),
            (Number, "77", "soixante dix-sept"),
            (Number, "81", "quatre-vingt un"),
            (Number, "1199", "mille cent quatre-vingt dix-neuf"),
            (Number, "1000000", "un million"),
            (Date, "2026-05-01", "le premier mai deux mille vingt six"),
            (Time, "14:21", "quatorze heures vingt et une"),
            (Amount, "12.50 EUR", "douze euro et cinquante centime"),
            (Amount, "2000000 EUR", "deux million d'euros"),
        ],
    );
}

#[test]
fn german_units_come_before_the_tens() {
    check(
        Language::GERMAN,
        &[
            (Number, "1", "eins"),
            (Number, "121", "ein hundert ein und zwanzig"),
            (Number, "1001", "ein tausend eins"),
            (Number, "1002000000", "eine Milliarde zwei Millionen"),
            (Date, "1984-03-31", "der ein und dreißigste März neunzehn hundert vier und achtzig"),
            (Time, "01:01", "ein Uhr eins"),
            (Amount, "1.50 EUR", "ein Euro und fünfzig Cent"),
            (Amount, "-9.90 CHF", "minus neun Komma neun null C H F"),
        ],
    );
}

#[test]
fn every_word_of_every_language_has_a_prompt() {
    let numbers = (0..=1_100_u64).chain([21_000, 1_000_000, 2_000_000, 1_000_000_000, 999_999_999_999]);
    let amounts =
        |number: u64| ["GBP", "EUR", "USD"].map(|code| format!("{number}.{:02} {code}", number % 100));
    let mut values: Vec<_> = numbers.clone().flat_map(amounts).map(|amount| (Amount, amount)).collect();
    values.extend(numbers.map(|number| (Number, format!("-{number}.5"))));
    values.extend((1..=31).map(|day| (Date, format!("1984-01-{day:02}"))));
    values.extend((1..=12).map(|month| (Date, format!("2026-{month:02}-01"))));
    values.extend((0..60).map(|minute| (Time, format!("{:02}:{minute:02}", minute % 24))));
    values.push((Characters, "abcdefghijklmnopqrstuvwxyz".to_owned()));
    for language in Language::BUILT_IN {
        let known: std::collections::BTreeSet<&str> = language.script().map(|(name, _)| name).collect();
        for prompt in values.iter().flat_map(|(format, value)| speak(language, *format, value)) {
            assert!(known.contains(prompt.name()), "{language:?} {prompt:?}");
        }
    }
}

#[test]
fn a_queue_position_is_spoken_in_the_language() {
    let prompts = localize(queue_position(21, None), Language::GERMAN);
    let names: Vec<&str> = prompts.iter().map(Prompt::name).collect();
    assert_eq!(names, ["queue-place", "say-ein", "say-and", "say-20"]);
}
