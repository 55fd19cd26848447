//! Display names, and the form in which searches compare texts.

use unicode_normalization::UnicodeNormalization as _;

use crate::billing::address::check_line;
use crate::calls::{FLOW_TARGET, QUEUE_TARGET, RING_GROUP_TARGET, ROOM_TARGET, ROTA_TARGET};
use crate::config::{Callflow, Common, Conference, Queue, RingGroup, ValidationError, is_number};
use crate::ids::TenantId;

/// Validates the field `display_name`.
pub(crate) fn check(display_name: Option<&str>) -> Result<(), ValidationError> {
    check_line("display_name", display_name.unwrap_or_default())
}

/// An omitted display name keeps its stored value, and a blank one removes that.
pub(crate) fn complete(display_name: &mut Option<String>, former: Option<&String>) {
    let given = display_name.take().map(|name| name.trim().to_owned());
    *display_name = given.or_else(|| former.cloned()).filter(|name| !name.is_empty());
}

/// The name that people see for a target such as `queue:support`. Without a prefix, the target is the first queue, ring
/// group, conference or call flow with that name. `None` for a number.
pub fn of_target<'a>(common: &'a Common, tenant: TenantId, target: &str) -> Option<&'a str> {
    if is_number(target) {
        return None;
    }
    let name = |prefix: &str| target.strip_prefix(prefix).unwrap_or(target);
    let queue = common.find::<Queue>(tenant, name(QUEUE_TARGET)).map(Queue::label);
    queue
        .or_else(|| common.find::<RingGroup>(tenant, name(RING_GROUP_TARGET)).map(RingGroup::title))
        .or_else(|| {
            common
                .find::<crate::config::Rota>(tenant, target.strip_prefix(ROTA_TARGET)?)
                .map(|rota| rota.title())
        })
        .or_else(|| common.find::<Conference>(tenant, name(ROOM_TARGET)).map(Conference::label))
        .or_else(|| common.find::<Callflow>(tenant, name(FLOW_TARGET)).map(Callflow::label))
}

/// A text in lower case and without accents: `Müller` becomes `muller`, and `Straße` becomes `strasse`.
pub fn fold(text: &str) -> String {
    let mut folded = String::new();
    fold_into(&mut folded, text);
    folded
}

/// Like [`fold`], but replaces the content of a buffer.
pub fn fold_into(buffer: &mut String, text: &str) {
    buffer.clear();
    if text.is_ascii() {
        buffer.push_str(text);
        buffer.make_ascii_lowercase();
        return;
    }
    // Marks of other blocks, such as the vowels of Indic scripts, are not accents.
    let letters = text.nfd().filter(|c| !('\u{300}'..='\u{36f}').contains(c));
    for letter in letters.flat_map(char::to_lowercase) {
        // Unicode does not decompose these letters.
        match letter {
            'ß' => buffer.push_str("ss"),
            'æ' => buffer.push_str("ae"),
            'œ' => buffer.push_str("oe"),
            'ø' => buffer.push('o'),
            'ł' => buffer.push('l'),
            'đ' | 'ð' => buffer.push('d'),
            'ı' => buffer.push('i'),
            'ς' => buffer.push('σ'),
            other => buffer.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folding_removes_case_and_accents() {
        let texts = ["Müller & SÖHNE", "Mu\u{308}ller", "Straße", "Łódź", "Søren", "İzmir", "中文", "Ann"];
        let folded = ["muller & sohne", "muller", "strasse", "lodz", "soren", "izmir", "中文", "ann"];
        assert_eq!(texts.map(fold), folded);
    }

    #[test]
    fn an_omitted_display_name_stays_and_a_blank_one_is_removed() {
        let completed = |given: Option<&str>| {
            let mut name = given.map(str::to_owned);
            complete(&mut name, Some(&"Front Desk".to_owned()));
            name
        };
        assert_eq!(completed(None).as_deref(), Some("Front Desk"));
        assert_eq!(completed(Some(" Reception ")).as_deref(), Some("Reception"));
        assert_eq!(completed(Some(" ")), None);
    }
}
