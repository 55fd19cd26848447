//! Every relative link in the Markdown pages leads to a file, and to a heading if it names one.

#[allow(dead_code, unreachable_pub, reason = "the end-to-end tests export it, and use the rest")]
#[path = "../e2e/support/markdown.rs"]
mod markdown;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use markdown::Page;

/// `make docs` gives the page of API types an anchor for each schema of the OpenAPI document.
fn anchors_of(page: &Path) -> Vec<String> {
    if !page.ends_with("docs/reference/api-types.md") {
        return Page::read(page).anchors;
    }
    let document =
        std::fs::read(Path::new(markdown::ROOT).join("console/openapi.json")).expect("the document");
    let document: serde_json::Value = serde_json::from_slice(&document).expect("JSON");
    let schemas = document.pointer("/components/schemas").and_then(serde_json::Value::as_object);
    schemas.expect("the document has schemas").keys().map(|name| name.to_lowercase()).collect()
}

/// `anchors` keeps those of each page that was read: the reference has many links to one long page.
fn resolves(page: &Page, link: &str, anchors: &mut BTreeMap<PathBuf, Vec<String>>) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.path.clone() } else { page.path.with_file_name("").join(file) };
    let Ok(target) = target.canonicalize() else { return false };
    if anchor.is_empty() {
        return true;
    }
    anchors.entry(target).or_insert_with_key(|path| anchors_of(path)).iter().any(|known| known == anchor)
}

#[test]
fn every_relative_link_has_a_target() {
    let (mut checked, mut broken, mut anchors) = (0, Vec::new(), BTreeMap::new());
    for page in markdown::pages() {
        for link in page.links.iter().filter(|link| !link.contains("://")) {
            checked += 1;
            if !resolves(&page, link, &mut anchors) {
                broken.push(format!("{}: {link}", page.path.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
    assert!(checked > 100, "only {checked} links were found");
}

#[test]
fn the_contents_list_every_page_of_the_manual() {
    let docs = Path::new(markdown::ROOT).join("docs");
    let contents = Page::read(&docs.join("README.md"));
    for page in markdown::pages() {
        let Ok(path) = page.path.strip_prefix(&docs) else { continue };
        let path = path.display().to_string();
        if path != "README.md" && !path.contains("/decisions/") {
            assert!(contents.links.contains(&path), "docs/README.md does not link to {path}");
        }
    }
}
