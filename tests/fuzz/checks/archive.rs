//! Unpacks the input as a ZIP, tar or tar.gz archive. All its files must be below its own path.

use tandem_pbx_import::Tree;

/// Returns whether the input is accepted as an archive.
pub(crate) fn check(input: &[u8]) -> bool {
    let tree = Tree::of(&[("source", input)]);
    let is_archive = tree.unpack("source") == Ok(true);
    for path in tree.paths() {
        assert!(path.starts_with("source") && tree.has(&path));
        // The file can itself be damaged gzip.
        let _ = tree.text(&path);
    }
    is_archive
}
