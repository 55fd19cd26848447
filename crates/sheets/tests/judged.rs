//! Files whose headers no list has: the cells decide, and what they leave open is asked once.

mod bills;
mod lists;
mod rates;
mod statements;

use tandem_sheets::{ImportError, Mapping, Report};

/// The rows of a file as text, and the report.
type Read = Result<(Vec<String>, Report), ImportError>;

fn mapping(text: &str) -> Mapping {
    Mapping::parse(text).unwrap()
}

/// Each file is read without a mapping. All that fail are reported together.
fn assert_all_read(read: impl Fn(&str, &str) -> Read, files: &[&str], expected: &[&str]) {
    let wrong = |file: &&str| {
        let rows = read(file, "").map(|(rows, _)| rows).map_err(|error| error.to_string());
        (!rows.as_ref().is_ok_and(|rows| rows == expected)).then(|| format!("{file}=> {rows:?}"))
    };
    let all: Vec<String> = files.iter().filter_map(wrong).collect();
    assert!(all.is_empty(), "{}", all.join("\n\n"));
}

fn refusal(read: Read) -> ImportError {
    read.map(|(rows, _)| rows).unwrap_err()
}

fn codes(messages: &[tandem_state::Message]) -> Vec<&str> {
    messages.iter().map(|message| &*message.code).collect()
}

/// The mapping that a refusal proposes.
fn proposal(ImportError(messages): &ImportError) -> String {
    let proposal = messages.iter().find(|message| message.code == "proposed_mapping").unwrap();
    let settings = proposal.params["answers"][0].as_array().unwrap().iter();
    settings.map(|pair| format!("{}={}", pair[0].as_str().unwrap(), pair[1])).collect::<Vec<_>>().join(",")
}
