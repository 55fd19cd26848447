//! Every relative link in the Markdown pages leads to a file, and to a heading if it names one.

#[allow(dead_code, unreachable_pub, reason = "the end-to-end tests export it, and use the rest")]
#[path = "support/markdown.rs"]
mod markdown;

use markdown::Page;

fn resolves(page: &Page, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.path.clone() } else { page.path.with_file_name("").join(file) };
    target.exists() && (anchor.is_empty() || Page::read(&target).anchors.iter().any(|known| known == anchor))
}

#[test]
fn every_relative_link_has_a_target() {
    let (mut checked, mut broken) = (0, Vec::new());
    for page in markdown::pages() {
        for link in page.links.iter().filter(|link| !link.contains("://")) {
            checked += 1;
            if !resolves(&page, link) {
                broken.push(format!("{}: {link}", page.path.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
    assert!(checked > 100, "only {checked} links were found");
}

#[test]
fn the_readme_links_to_every_page_of_the_manual() {
    let readme = Page::read(&std::path::Path::new(markdown::ROOT).join("README.md"));
    for page in markdown::pages() {
        let path = page.path.strip_prefix(markdown::ROOT).expect("below the root").display().to_string();
        if path.starts_with("docs/") && !path.contains("/decisions/") {
            assert!(readme.links.contains(&path), "README.md does not link to {path}");
        }
    }
}
