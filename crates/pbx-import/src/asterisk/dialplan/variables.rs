//! Substitutes variables and simple expressions. A value that depends on a live call gives a reason instead.
//!
//! A text can stand for all numbers of a pattern: each position that is not fixed is a character of Unicode's private
//! use area. So `${EXTEN:1}` works on a pattern as on a number, and the result shows what is stripped and prepended.

use std::collections::BTreeMap;

use super::Dialplan;
use crate::pattern::{Pattern, only_key};

const FIRST_POSITION: u32 = 0xe000;
/// Any number of further digits.
const REST: char = '\u{f000}';
/// The number of whoever calls.
pub(super) const CALLER: &str = "\u{f001}";
const TEXT_MAX: usize = 4_096;
const DEPTH_MAX: usize = 16;

/// A text, or the end of a sentence that says why it is not known.
pub(super) type Known = Result<String, String>;

pub(super) fn is_fixed(text: &str) -> bool {
    !text.contains(|one| ('\u{e000}'..='\u{f8ff}').contains(&one))
}

/// The text that stands for all numbers of a pattern.
pub(super) fn symbols(pattern: &Pattern) -> String {
    let positions = pattern.sets.iter().zip(FIRST_POSITION..);
    let positions = positions.filter_map(|(set, symbol)| only_key(*set).or(char::from_u32(symbol)));
    positions.chain(pattern.is_open.then_some(REST)).collect()
}

/// How many digits of `dialled` are stripped, and which are prepended, to make `text`.
pub(super) fn rewrite(dialled: &Pattern, text: &str) -> Option<(usize, String)> {
    let own = symbols(dialled);
    let kept = own.chars().rev().zip(text.chars().rev()).take_while(|(one, other)| one == other).count();
    let prepend: String = text.chars().take(text.chars().count() - kept).collect();
    let is_whole = is_fixed(&prepend) && (kept > 0 || !dialled.is_open);
    is_whole.then(|| (own.chars().count() - kept, prepend))
}

/// A text in which only global variables are substituted.
pub(super) fn with_globals(text: &str, dialplan: &Dialplan) -> Option<String> {
    Variables { dialplan, own: &BTreeMap::new(), context: "", exten: None }.expand(text).ok()
}

/// The variable to which a line of the dialplan gives a value by `Set`.
pub(super) fn set_by(line: &str) -> Option<&str> {
    let start = line.to_ascii_lowercase().find("set(")? + "set(".len();
    let name = line.get(start..)?.split_once('=')?.0.trim().trim_start_matches('_');
    name.chars().all(|one| one.is_ascii_alphanumeric() || "_-".contains(one)).then_some(name)
}

pub(super) struct Variables<'a> {
    pub(super) dialplan: &'a Dialplan,
    /// The channel's variables, by their lower-case name.
    pub(super) own: &'a BTreeMap<String, Known>,
    pub(super) context: &'a str,
    pub(super) exten: Option<&'a str>,
}

impl Variables<'_> {
    pub(super) fn expand(&self, text: &str) -> Known {
        self.expand_at(text, 0)
    }

    fn expand_at(&self, text: &str, depth: usize) -> Known {
        let (mut expanded, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('$') {
            expanded.push_str(before);
            let brackets = match after.chars().next() {
                Some('{') => ('{', '}'),
                Some('[') => ('[', ']'),
                _ => {
                    expanded.push('$');
                    rest = after;
                    continue;
                }
            };
            let inner;
            (inner, rest) = enclosed(after, brackets).ok_or("has a bracket that is not closed")?;
            if depth > DEPTH_MAX || expanded.len() > TEXT_MAX {
                return Err("is too long".to_owned());
            }
            let inner = self.expand_at(inner, depth + 1)?;
            expanded += &if brackets.0 == '{' { self.part(&inner, depth)? } else { evaluate(&inner)? };
        }
        Ok(expanded + rest)
    }

    /// The value of `NAME:OFFSET:LENGTH`.
    fn part(&self, reference: &str, depth: usize) -> Known {
        let end = reference.rfind(')').map_or(reference.find(':').unwrap_or(reference.len()), |at| at + 1);
        let (name, range) = reference.split_at_checked(end).unwrap_or((reference, ""));
        let value = self.value(name, depth)?;
        match range.strip_prefix(':') {
            None => Ok(value),
            Some(range) => {
                substring(&value, range).ok_or_else(|| "cuts a number of unknown length".to_owned())
            }
        }
    }

    fn value(&self, name: &str, depth: usize) -> Known {
        let key = name.to_ascii_lowercase().replace("(number)", "(num)");
        // Since version 12, names that differ in case are different variables. The files do not state the version.
        let spellings = self.dialplan.spellings.get(&key);
        if let Some(other) = spellings.and_then(|all| all.iter().find(|one| *one != name)) {
            return Err(format!("needs a variable that differs from `{other}` only in case"));
        }
        if let Some(own) = self.own.get(&key) {
            return own.clone();
        }
        let (function, argument) = super::split_action(name);
        let hint = |context, number| self.expand_at(self.dialplan.hint(context, number)?, depth + 1).ok();
        let global = |name: &str| self.dialplan.globals.get(&name.to_ascii_lowercase()).cloned();
        let found = match (function.to_ascii_lowercase().as_str(), argument) {
            ("exten", "") => self.exten.map(str::to_owned),
            ("context", "") => self.exten.map(|_| self.context.to_owned()),
            ("hint", "") => self.exten.and_then(|number| hint(self.context, number)),
            ("hint", _) => argument.split_once('@').and_then(|(number, context)| hint(context, number)),
            ("callerid", _) if key == "callerid(num)" => Some(CALLER.to_owned()),
            ("pjsip_dial_contacts", _) if !argument.contains(',') => Some(format!("PJSIP/{argument}")),
            ("global", _) => global(argument),
            // The step that asks gets a note. The state of a custom device is a switch, and stays unknown.
            ("device_state", _) if key.contains("sip/") => Some("NOT_INUSE".to_owned()),
            ("len", _) if !argument.contains(REST) && !argument.contains(CALLER) => {
                Some(argument.chars().count().to_string())
            }
            ("isnull", _) => Some(u8::from(argument.is_empty()).to_string()),
            ("exists", _) => Some(u8::from(!argument.is_empty()).to_string()),
            ("if", _) => argument.split_once('?').and_then(|(condition, values)| {
                let (yes, no) = values.split_once(':').unwrap_or((values, ""));
                Some(if is_true(condition).ok()? { yes } else { no }.trim().to_owned())
            }),
            _ if self.exten.is_some() && is_argument(&key) => Some(String::new()),
            _ => global(name),
        };
        let shown = function.chars().filter(|one| one.is_ascii_alphanumeric() || *one == '_').take(40);
        found.ok_or_else(|| format!("needs `{}`, whose value the files do not fix", String::from_iter(shown)))
    }
}

/// Whether it is `arg1`, `arg2` and so on.
pub(super) fn is_argument(key: &str) -> bool {
    key.strip_prefix("arg").is_some_and(crate::asterisk::conf::is_digits)
}

/// The content of the bracket with which the text starts, and the text behind it.
fn enclosed(text: &str, (open, close): (char, char)) -> Option<(&str, &str)> {
    let mut depth = 0;
    let end = text.find(|one| {
        depth += i32::from(one == open) - i32::from(one == close);
        depth == 0
    })?;
    text.get(1..end).zip(text.get(end + 1..))
}

fn substring(value: &str, range: &str) -> Option<String> {
    let chars: Vec<char> = value.chars().collect();
    let (offset, length) = range.split_once(':').map_or((range, None), |(at, length)| (at, Some(length)));
    let offset: isize = offset.trim().parse().ok()?;
    let length: Option<isize> = length.map(|length| length.trim().parse()).transpose().ok()?;
    let from_end = |count: isize| chars.len().saturating_sub(count.unsigned_abs());
    let start = if offset < 0 { from_end(offset) } else { offset.unsigned_abs().min(chars.len()) };
    let end = match length {
        Some(length) if length < 0 => from_end(length),
        Some(length) => start.saturating_add(length.unsigned_abs()).min(chars.len()),
        None => chars.len(),
    };
    // The positions from the first text of unknown length on are not known.
    let known = chars.iter().position(|one| *one == REST || CALLER.contains(*one));
    let is_known = |known| offset >= 0 && start <= known && length.is_none_or(|one| one >= 0 && end <= known);
    known.is_none_or(is_known).then(|| chars.get(start..end).unwrap_or_default().iter().collect())
}

const UNDECIDED: &str = "has a condition that depends on the call";

/// Evaluates a value, or one comparison.
fn evaluate(expression: &str) -> Known {
    let operand = |text: &str| {
        let text = text.trim();
        let quoted = text.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
        let is_plain = match quoted {
            Some(inner) => !inner.contains('"'),
            None => !text.is_empty() && !text.contains(|one: char| "\"|&+-*/%!<>=~:?() ".contains(one)),
        };
        match (is_plain, is_fixed(text)) {
            (true, true) => Ok(text.to_owned()),
            (true, false) => Err(UNDECIDED.to_owned()),
            (false, _) => Err("has an expression that is more than one comparison".to_owned()),
        }
    };
    let split = |operator| expression.split_once(operator).map(|(left, right)| (left, operator, right));
    let Some((left, operator, right)) = ["!=", "<=", ">=", "==", "=", "<", ">"].into_iter().find_map(split)
    else {
        return operand(expression);
    };
    let (left, right) = (operand(left)?, operand(right)?);
    let numbers = left.parse::<i64>().ok().zip(right.parse::<i64>().ok());
    let order = numbers.map_or_else(|| left.cmp(&right), |(left, right)| left.cmp(&right));
    let holds = match operator {
        "!=" => order.is_ne(),
        "<=" => order.is_le(),
        ">=" => order.is_ge(),
        "<" => order.is_lt(),
        ">" => order.is_gt(),
        _ => order.is_eq(),
    };
    Ok(u8::from(holds).to_string())
}

/// A condition is false if it is empty or starts with the number 0.
pub(super) fn is_true(condition: &str) -> Result<bool, String> {
    let text = condition.trim();
    let digits = text.split(|one: char| !one.is_ascii_digit()).next().unwrap_or_default();
    let holds = if digits.is_empty() { !text.is_empty() } else { digits.contains(|one| one != '0') };
    if is_fixed(text) { Ok(holds) } else { Err(UNDECIDED.to_owned()) }
}

/// Splits arguments at the commas outside brackets. Before version 1.6, `|` separated them.
pub(super) fn split(text: &str) -> Vec<&str> {
    let (separator, mut depth) = (if text.contains(',') { ',' } else { '|' }, 0);
    let is_end = |one: char| {
        depth += i32::from("([".contains(one)) - i32::from(")]".contains(one));
        one == separator && depth == 0
    };
    text.split(is_end).map(str::trim).collect()
}
