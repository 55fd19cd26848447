//! Converts the input as another PBX's files. A line `=== PATH` begins a file; without one, the input is one file.

use tandem_pbx_import::folder::Outcome;
use tandem_pbx_import::{Options, System, Tree};

/// Returns whether the input is accepted. An accepted input must give a tenant that applies.
pub(crate) fn check(system: System, input: &[u8]) -> bool {
    let mut files: Vec<(String, Vec<u8>)> = Vec::new();
    for line in input.split_inclusive(|byte| *byte == b'\n') {
        match (line.strip_prefix(b"=== "), files.last_mut()) {
            (Some(path), _) => files.push((String::from_utf8_lossy(path).trim().to_owned(), Vec::new())),
            (None, Some((_, bytes))) => bytes.extend_from_slice(line),
            (None, None) => files.push(("source".to_owned(), line.to_vec())),
        }
    }
    let files: Vec<(&str, &Vec<u8>)> = files.iter().map(|(path, bytes)| (path.as_str(), bytes)).collect();
    let given = |text: &str| if system == System::FusionPbx { String::new() } else { text.to_owned() };
    let options = Options {
        tenant: given("acme"),
        domain: given("acme.example"),
        country: "44".into(),
        ..Options::default()
    };
    let conversion = match tandem_pbx_import::convert(system, &Tree::of(&files), &options) {
        Ok(conversion) => conversion,
        Err(error) => {
            assert!(error.file != "tenant acme", "{error}");
            return false;
        }
    };
    for object in &conversion.manifest.objects {
        assert_eq!(object.result == Outcome::Exact, object.note.is_none());
        assert_eq!(object.result == Outcome::NotTaken, object.target.is_none());
    }
    assert!(!conversion.yaml().contains(|one: char| one.is_control() && one != '\n'));
    true
}
