//! The user's instructions for reading a file, such as `per_minute=Rate USD` or `sheet=Prices`.

use crate::errors::excerpt;

/// Pairs of a field and a column, or of an option and its value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Mapping {
    pairs: Vec<(String, String)>,
    /// How many of the last pairs are not the user's, but answers that the import tries.
    tried: usize,
}

impl Mapping {
    /// Parses comma-separated pairs. A comma that is not followed by `name=` is part of a header, and so is a
    /// comma between quotes.
    pub fn parse(text: &str) -> Result<Mapping, String> {
        let is_name = |name: &str| name.trim().bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
        let mut pairs: Vec<String> = Vec::new();
        for part in text.split(',').filter(|part| !part.is_empty()) {
            match pairs.last_mut() {
                Some(last)
                    if has_open_quote(last)
                        || !part.split_once('=').is_some_and(|(name, _)| is_name(name)) =>
                {
                    last.push(',');
                    last.push_str(part);
                }
                _ => pairs.push(part.to_owned()),
            }
        }
        Mapping::from_pairs(&pairs)
    }

    /// Parses pairs of the form `name=value`. The value may be in quotes, as messages show it.
    pub fn from_pairs(pairs: &[String]) -> Result<Mapping, String> {
        let split = |pair: &String| match pair.split_once('=') {
            Some((name, value)) => Ok((name.trim().to_owned(), unquote(value.trim()))),
            None => Err(format!("{:?} is not a column mapping of the form FIELD=HEADER", excerpt(pair))),
        };
        pairs.iter().map(split).collect::<Result<_, _>>().map(|pairs| Mapping { pairs, tried: 0 })
    }

    /// The pairs in the form `name=value`.
    pub fn to_pairs(&self) -> Vec<String> {
        self.iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    /// Whether the user has given or saved any pair.
    pub(crate) fn is_given(&self) -> bool {
        self.pairs.len() > self.tried
    }

    /// Adds a pair that is not the user's, and tells whether it is new.
    pub(crate) fn try_out(&mut self, pair: &(String, String)) -> bool {
        let is_new = !self.pairs.contains(pair);
        self.pairs.extend(is_new.then(|| pair.clone()));
        self.tried += usize::from(is_new);
        is_new
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.pairs.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Each value that is given for a name.
    pub(crate) fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.iter().filter(move |(given, _)| *given == name).map(|(_, value)| value)
    }

    /// The last value that is given for a name.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.pairs.iter().rfind(|(given, _)| given == name).map(|(_, value)| value.as_str())
    }
}

const QUOTES: [(char, char); 3] = [('"', '"'), ('\'', '\''), ('“', '”')];

fn has_open_quote(pair: &str) -> bool {
    let value = pair.split_once('=').map_or("", |(_, value)| value.trim());
    QUOTES.iter().any(|(open, close)| value.strip_prefix(*open).is_some_and(|rest| !rest.contains(*close)))
}

fn unquote(value: &str) -> String {
    let inner = || QUOTES.iter().find_map(|(open, close)| value.strip_prefix(*open)?.strip_suffix(*close));
    // Messages escape quotes and line breaks as JSON does.
    serde_json::from_str(value).unwrap_or_else(|_| inner().unwrap_or(value).to_owned())
}
