//! Dial patterns in Asterisk's notation, as sets of characters that can be compared and intersected.

/// The set that a final `.` or `!` matches. Each ASCII character has one bit.
const ANY: u128 = u128::MAX;
const KEYS: &str = "0123456789*#+";

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Pattern {
    /// The characters that each position matches.
    pub(crate) sets: Vec<u128>,
    /// Any number of characters can follow.
    pub(crate) is_open: bool,
}

pub(crate) fn bit(key: char) -> u128 {
    1_u128.checked_shl(key.into()).unwrap_or_default()
}

fn range(first: char, last: char) -> u128 {
    (first..=last.min('\x7f')).map(bit).fold(0, |set, one| set | one)
}

/// The character of a set that has only one.
pub(crate) fn only_key(set: u128) -> Option<char> {
    char::from_u32(set.trailing_zeros()).filter(|_| set.count_ones() == 1)
}

fn keys(set: u128) -> impl Iterator<Item = char> + Clone {
    KEYS.chars().filter(move |key| set & bit(*key) != 0)
}

/// Reads what is between brackets, such as `1-37`.
fn bracketed(text: &[char]) -> u128 {
    let (mut set, mut rest) = (0, text);
    loop {
        (set, rest) = match rest {
            [first, '-', last, rest @ ..] => (set | range(*first, *last), rest),
            [one, rest @ ..] => (set | bit(*one), rest),
            [] => return set,
        };
    }
}

impl Pattern {
    /// Reads a pattern without its underscore. Like Asterisk, it ignores hyphens.
    pub(crate) fn new(text: &str) -> Pattern {
        let (mut sets, mut chars) = (Vec::new(), text.chars());
        while let Some(one) = chars.next() {
            sets.push(match one.to_ascii_uppercase() {
                '-' => continue,
                '.' | '!' => {
                    sets.extend((one == '.').then_some(ANY));
                    return Pattern { sets, is_open: true };
                }
                'X' => range('0', '9'),
                'Z' => range('1', '9'),
                'N' => range('2', '9'),
                '[' => bracketed(&chars.by_ref().take_while(|one| *one != ']').collect::<Vec<char>>()),
                _ => bit(one),
            });
        }
        Pattern { sets, is_open: false }
    }

    /// The pattern that matches only this text.
    pub(crate) fn literal(text: &str) -> Pattern {
        Pattern { sets: text.chars().filter(|one| *one != '-').map(bit).collect(), is_open: false }
    }

    /// The text, if the pattern matches only one.
    pub(crate) fn as_literal(&self) -> Option<String> {
        self.sets.iter().map(|set| only_key(*set)).collect::<Option<String>>().filter(|_| !self.is_open)
    }

    pub(crate) fn matches(&self, text: &str) -> bool {
        let fits = text.len() == self.sets.len() || (self.is_open && text.len() > self.sets.len());
        fits && self.sets.iter().zip(text.chars()).all(|(set, key)| set & bit(key) != 0)
    }

    /// Whether it matches all that `other` does.
    pub(crate) fn covers(&self, other: &Pattern) -> bool {
        self.and(other).as_ref() == Some(other)
    }

    /// The intersection of both.
    pub(crate) fn and(&self, other: &Pattern) -> Option<Pattern> {
        let at = |one: &Pattern, index| one.sets.get(index).copied().or(one.is_open.then_some(ANY));
        let both = |index| Some(at(self, index)? & at(other, index)?).filter(|set| *set != 0);
        let sets = (0..self.sets.len().max(other.sets.len())).map(both).collect::<Option<_>>()?;
        Some(Pattern { sets, is_open: self.is_open && other.is_open })
    }

    /// The pattern of its numbers without their first keys, and behind others.
    pub(crate) fn rewritten(&self, strip: usize, prepend: &str) -> Pattern {
        let sets = prepend.chars().map(bit).chain(self.sets.iter().skip(strip).copied());
        Pattern { sets: sets.collect(), is_open: self.is_open }
    }

    /// Sorts patterns as Asterisk tries them: from the left, the narrower position first.
    pub(crate) fn rank(&self) -> Vec<(u32, u32)> {
        let end = (if self.is_open { 1_000 } else { 2_000 }, 0);
        self.sets.iter().map(|set| (set.count_ones(), set.trailing_zeros())).chain([end]).collect()
    }

    /// One of the shortest numbers that it matches. It avoids 0 and 1, which are prefixes.
    pub(crate) fn sample(&self) -> String {
        let key = |set: &u128| match *set {
            ANY => Some('5'),
            set => keys(set).find(|key| *key > '1').or(keys(set).next()),
        };
        self.sets.iter().filter_map(key).collect()
    }

    /// All numbers that it matches, unless they are more than `most`.
    pub(crate) fn numbers(&self, most: usize) -> Option<Vec<String>> {
        let extend = |starts: Vec<String>, set: &u128| {
            let all = starts.iter().flat_map(|start| keys(*set).map(move |key| format!("{start}{key}")));
            Some(all.collect::<Vec<String>>()).filter(|all| all.len() <= most)
        };
        self.sets.iter().try_fold(vec![String::new()], extend).filter(|_| !self.is_open)
    }

    /// Whether a phone can dial something that it matches.
    pub(crate) fn is_dialable(&self) -> bool {
        !self.sets.is_empty() && self.sets.iter().all(|set| keys(*set).next().is_some())
    }

    /// The notation of an outbound rule.
    pub(crate) fn text(&self) -> String {
        let (sets, end) = match self.sets.split_last() {
            Some((&ANY, sets)) if self.is_open => (sets, "."),
            _ => (self.sets.as_slice(), if self.is_open { "!" } else { "" }),
        };
        let position = |set: &u128| match keys(*set).collect::<String>() {
            all if all == "0123456789" => "X".to_owned(),
            all if all == "123456789" => "Z".to_owned(),
            all if all == "23456789" => "N".to_owned(),
            one if one.len() == 1 => one,
            all => format!("[{all}]"),
        };
        sets.iter().map(position).collect::<String>() + end
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_are_intersected_and_sorted_as_asterisk_matches_them() {
        let and = |one, other| Pattern::new(one).and(&Pattern::new(other)).map(|both| both.text());
        assert_eq!(and("0X.", "X[1-37]XX").as_deref(), Some("0[1237]XX"));
        assert_eq!(and("9.", "X!").as_deref(), Some("9."));
        assert_eq!([and("0Z.", "00."), and("XX", "XX.")], [None, None]);
        let mut all = ["X!", "X.", "0X.", "0Z.", "00X.", "NXX"];
        all.sort_by_key(|one| Pattern::new(one).rank());
        assert_eq!(all, ["00X.", "0Z.", "0X.", "NXX", "X.", "X!"]);
        assert!(Pattern::new("s-.").covers(&Pattern::literal("s-BUSY")));
        assert_eq!(Pattern::new("2[01]").numbers(2).unwrap(), ["20", "21"]);
    }
}
