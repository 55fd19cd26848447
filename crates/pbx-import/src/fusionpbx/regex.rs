//! Expands the regular expression of a dialplan into patterns in Asterisk's notation.

use std::iter::Peekable;
use std::str::Chars;

const PATTERNS_MAX: usize = 64;
const LENGTH_MAX: usize = 32;
const EXPRESSION_MAX: usize = 500;
/// A range of more lengths than this, as in `\d{9,17}`, becomes one open pattern.
const LENGTHS_MAX: usize = 4;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Pattern {
    pub(super) pattern: String,
    /// The position of the first group, if that reaches to the end.
    pub(super) captured_from: Option<usize>,
    /// `None` for an open pattern.
    pub(super) length: Option<usize>,
    /// It lacks the expression's limit on the length.
    pub(super) is_wider: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Key(String),
    /// Any further keys, with whether the expression limits their number.
    Rest(bool),
    Start,
    End,
    Open,
    Close,
}

/// All the sequences that an expression matches.
type Choices = Vec<Vec<Part>>;

/// `None` if the notation cannot say it.
pub(super) fn patterns(expression: &str) -> Option<Vec<Pattern>> {
    let mut parser = Parser { chars: expression.trim().chars().peekable(), groups: 0 };
    let choices = (expression.len() <= EXPRESSION_MAX).then(|| parser.alternatives())??;
    parser.chars.next().is_none().then(|| choices.iter().map(|parts| pattern(parts)).collect())?
}

fn pattern(parts: &[Part]) -> Option<Pattern> {
    let (mut pattern, mut length, mut rest) = (String::new(), 0, None);
    let (mut has_start, mut has_end, mut open, mut close) = (false, false, None, None);
    for part in parts {
        match part {
            Part::Key(key) if has_start && !has_end && rest.is_none() => {
                pattern.push_str(key);
                length += 1;
            }
            Part::Rest(is_limited) if !has_end && close.is_none() => rest = Some(*is_limited),
            Part::Start if length == 0 => has_start = true,
            Part::End => has_end = true,
            Part::Open => open = Some(length),
            Part::Close => close = Some(length),
            _ => return None,
        }
    }
    let is_open = rest.is_some() || !has_end;
    let captured_from = open.filter(|_| close == Some(length) && (has_end || rest.is_some()));
    pattern.extend(is_open.then_some('!'));
    (!pattern.is_empty()).then_some(Pattern {
        pattern,
        captured_from,
        length: (!is_open).then_some(length),
        is_wider: rest == Some(true),
    })
}

struct Parser<'a> {
    chars: Peekable<Chars<'a>>,
    groups: usize,
}

impl Parser<'_> {
    fn alternatives(&mut self) -> Option<Choices> {
        let (mut all, mut present) = (Vec::new(), vec![Vec::new()]);
        while let Some(one) = self.chars.next_if(|one| *one != ')') {
            if one == '|' {
                all.append(&mut std::mem::replace(&mut present, vec![Vec::new()]));
            } else {
                let atom = self.atom(one)?;
                present = product(&present, &self.repeated(atom)?)?;
            }
        }
        all.append(&mut present);
        (all.len() <= PATTERNS_MAX).then_some(all)
    }

    fn atom(&mut self, first: char) -> Option<Choices> {
        let key = |text: &str| Part::Key(text.to_owned());
        let part = match first {
            '(' => return self.group(),
            '^' => Part::Start,
            '$' => Part::End,
            '.' => key("X"),
            '0'..='9' | '#' => key(&first.to_string()),
            '\\' => match self.chars.next()? {
                'd' => key("X"),
                sign @ ('+' | '*' | '#') => key(&sign.to_string()),
                _ => return None,
            },
            '[' => match self.chars.by_ref().take_while(|one| *one != ']').collect::<String>().as_str() {
                "0-9" | "\\d" => key("X"),
                "1-9" => key("Z"),
                "2-9" => key("N"),
                set if !set.is_empty() && set.chars().all(|one| one.is_ascii_digit() || one == '-') => {
                    key(&format!("[{set}]"))
                }
                _ => return None,
            },
            _ => return None,
        };
        Some(vec![vec![part]])
    }

    fn group(&mut self) -> Option<Choices> {
        let captures = self.chars.next_if_eq(&'?').is_none();
        if !captures {
            self.chars.next_if_eq(&':')?;
        }
        self.groups += usize::from(captures);
        let is_first = captures && self.groups == 1;
        let inner = self.alternatives()?;
        self.chars.next_if_eq(&')')?;
        if is_first {
            product(&product(&[vec![Part::Open]], &inner)?, &[vec![Part::Close]])
        } else {
            Some(inner)
        }
    }

    fn repeated(&mut self, atom: Choices) -> Option<Choices> {
        let (least, most): (usize, Option<usize>) = match self.chars.next_if(|one| "?*+{".contains(*one)) {
            None => return Some(atom),
            Some('?') => (0, Some(1)),
            Some('*') => (0, None),
            Some('+') => (1, None),
            Some(_) => {
                let range: String = self.chars.by_ref().take_while(|one| *one != '}').collect();
                let (least, most) = range.split_once(',').unwrap_or((&range, &range));
                (least.parse().ok().filter(|least| *least <= LENGTH_MAX)?, most.parse().ok())
            }
        };
        let mut present = (0..least).try_fold(vec![Vec::new()], |sum, _| product(&sum, &atom))?;
        let Some(most) = most.filter(|most| most.saturating_sub(least) < LENGTHS_MAX) else {
            let is_any = atom == [[Part::Key("X".to_owned())]];
            return is_any.then(|| product(&present, &[vec![Part::Rest(most.is_some())]]))?;
        };
        let mut all = present.clone();
        for _ in least..most {
            present = product(&present, &atom)?;
            // A regular expression prefers the longer match.
            all = [present.clone(), all].concat();
        }
        Some(all)
    }
}

fn product(starts: &[Vec<Part>], ends: &[Vec<Part>]) -> Option<Choices> {
    let joined = starts.iter().flat_map(|start| ends.iter().map(move |end| [start.as_slice(), end].concat()));
    let all: Choices = joined.take(PATTERNS_MAX + 1).collect();
    (all.len() <= PATTERNS_MAX && all.iter().all(|parts| parts.len() <= LENGTH_MAX)).then_some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expressions_become_patterns_with_the_position_of_their_group() {
        let text = |expression| {
            let shown = |one: Pattern| {
                format!("{}/{}", one.pattern, one.captured_from.map_or("-".into(), |at| at.to_string()))
            };
            patterns(expression).map(|all| all.into_iter().map(shown).collect::<Vec<String>>().join(" "))
        };
        for (expression, expected) in [
            (r"^9(\d{3})$", "9XXX/1"),
            (r"^(?:\+1|1)?([2-9]\d{2}[3-5])$", "+1NXX[3-5]/2 1NXX[3-5]/1 NXX[3-5]/0"),
            (r"^(011\d{2,17})$", "011XX!/0"),
            (r"^(0\d{1,2})$", "0XX/0 0X/0"),
            (r"(^911$|^933$)", "911/0 933/0"),
            (r"^(8(00|33)\d)$", "800X/0 833X/0"),
            (r"^00(\d+)", "00X!/2"),
            (r"^(12)3$", "123/-"),
        ] {
            assert_eq!(text(expression).as_deref(), Some(expected), "{expression}");
        }
        for expression in
            [r"\d{3}$", r"^(\d+)#$", "^(?!1)", "^(1", "^1)", "^[^1]$", "^(1|2){9}$", r"^\d{999999}$", "^abc$"]
        {
            assert_eq!(text(expression), None, "{expression}");
        }
    }
}
