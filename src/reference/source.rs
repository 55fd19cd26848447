//! Reads the doc comments of types that have no OpenAPI schema from their Rust source.

/// A struct or enum: its comment, and the name and comment of each field or variant.
pub(super) struct Item {
    pub(super) comment: String,
    pub(super) members: Vec<(String, String)>,
}

/// Finds the item whose first line contains `declaration`, such as `enum Cause {`. The source must be formatted.
pub(super) fn item(source: &str, declaration: &str) -> Item {
    let mut lines = source.lines();
    let comment = next_declaration(&mut lines, |line| line.contains(declaration)).expect(declaration).1;
    let mut body = lines.take_while(|line| *line != "}");
    let members = std::iter::from_fn(|| next_declaration(&mut body, |_| true)).map(|(line, comment)| {
        let name = line.split([':', ',']).next().and_then(|start| start.rsplit(' ').next());
        (name.unwrap_or_default().to_owned(), comment)
    });
    Item { comment, members: members.collect() }
}

/// The next line of code that is wanted, with the doc comment above it.
fn next_declaration<'a>(
    lines: &mut impl Iterator<Item = &'a str>,
    is_wanted: impl Fn(&str) -> bool,
) -> Option<(&'a str, String)> {
    let mut comment = String::new();
    for line in lines.map(str::trim).filter(|line| !line.starts_with("#[")) {
        match line.strip_prefix("///") {
            Some(text) => comment += if text.is_empty() { "\n\n" } else { text },
            None if is_wanted(line) => return Some((line, comment.trim().to_owned())),
            None => comment.clear(),
        }
    }
    None
}
