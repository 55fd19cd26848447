//! Output: tables for people, JSON and YAML for programs, and errors on standard error.

mod table;

use std::io::{self, IsTerminal, Write};

use serde::Serialize;

pub(crate) use self::table::{Cell, columns, table};
pub(crate) use tandem_state::escape::{escape_controls, escape_controls_multiline};

use crate::cli::Format;

/// Prints text unchanged. A broken pipe is not an error.
pub(crate) fn print(text: &str) -> anyhow::Result<()> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        done => Ok(done?),
    }
}

/// Prints a value in the chosen format. `table` renders the table format.
pub(crate) fn show<T: Serialize>(
    format: Format,
    value: &T,
    table: impl FnOnce(&T) -> String,
) -> anyhow::Result<()> {
    print(&match format {
        Format::Table => table(value),
        Format::Json => json(value)?,
        Format::Yaml => yaml(value)?,
    })
}

/// Formats a value as JSON. Also escapes characters that JSON allows unescaped, such as C1 controls.
pub(crate) fn json<T: Serialize>(value: &T) -> anyhow::Result<String> {
    Ok(escape_controls_multiline(&serde_json::to_string_pretty(value)?) + "\n")
}

/// A value as YAML.
pub(crate) fn yaml<T: Serialize>(value: &T) -> anyhow::Result<String> {
    let text = serde_saphyr::to_string(value)?;
    Ok(if text.ends_with('\n') { text } else { text + "\n" })
}

/// Makes text bold if standard output uses colours.
pub(crate) fn bold(text: &str) -> String {
    if coloured() { format!("\u{1b}[1m{text}\u{1b}[0m") } else { text.to_owned() }
}

/// Whether standard output is a terminal and `NO_COLOR` is unset.
pub(crate) fn coloured() -> bool {
    io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none()
}

/// Prints an error to standard error.
pub(crate) fn print_error(text: &str) {
    let _ = writeln!(io::stderr().lock(), "tandem: {text}");
}

/// Prints a progress message to standard error.
pub(crate) fn progress(text: &str) {
    let _ = writeln!(io::stderr().lock(), "{text}");
}

/// `yes` or `no`.
pub(crate) fn yes_no(value: bool) -> &'static str {
    if value { "yes" } else { "no" }
}
