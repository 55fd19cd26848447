//! The version and the commit of this build.
//!
//! `make build` or the build script passes the commit in `TANDEM_COMMIT`.

use std::sync::LazyLock;

/// `git archive` replaces this with the commit (`export-subst` in `.gitattributes`).
const ARCHIVE_COMMIT: &str = "$Format:%h$";

/// The text that `--version` prints after the name. Scripts read its first word.
pub(crate) fn text() -> &'static str {
    static TEXT: LazyLock<String> = LazyLock::new(|| format!("{} ({})", env!("CARGO_PKG_VERSION"), commit()));
    TEXT.as_str()
}

pub(crate) fn commit() -> &'static str {
    choose_commit(option_env!("TANDEM_COMMIT"), ARCHIVE_COMMIT)
}

fn choose_commit<'a>(given: Option<&'a str>, archived: &'a str) -> &'a str {
    match given {
        Some(commit) if !commit.is_empty() => commit,
        _ if archived.starts_with('$') => "unknown commit",
        _ => archived,
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn the_commit_comes_from_the_build_or_else_from_the_archive() {
        assert_eq!(choose_commit(Some("abc1234-dirty"), "def5678"), "abc1234-dirty");
        assert_eq!(choose_commit(Some(""), "def5678"), "def5678");
        assert_eq!(choose_commit(None, "def5678"), "def5678");
        assert_eq!(choose_commit(None, "$placeholder$"), "unknown commit");
    }

    #[test]
    fn the_version_is_the_second_word_and_the_commit_follows() {
        let expected = format!("tandem {} ({})\n", env!("CARGO_PKG_VERSION"), commit());
        assert_eq!(Cli::command().render_version(), expected);
    }
}
