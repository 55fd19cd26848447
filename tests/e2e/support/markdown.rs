//! Reads the repository's Markdown pages.

use std::path::{Path, PathBuf};

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

pub const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// The parts of a page that tests check.
#[derive(Default)]
pub struct Page {
    pub path: PathBuf,
    /// The targets of links and images.
    pub links: Vec<String>,
    /// The anchors that GitHub gives the headings.
    pub anchors: Vec<String>,
    /// Fenced code blocks: language and content.
    pub blocks: Vec<(String, String)>,
}

impl Page {
    pub fn read(path: &Path) -> Page {
        let markdown = std::fs::read_to_string(path).expect("a readable page");
        let mut page = Page { path: path.to_owned(), ..Page::default() };
        let (mut text, mut language) = (String::new(), String::new());
        for event in Parser::new_ext(&markdown, Options::ENABLE_TABLES) {
            match event {
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.links.push(dest_url.into_string());
                }
                Event::Start(Tag::Heading { .. }) => text.clear(),
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(name))) => {
                    (text, language) = (String::new(), name.into_string());
                }
                Event::Text(part) | Event::Code(part) => text.push_str(&part),
                Event::End(TagEnd::Heading(_)) => {
                    let kept = text.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
                    page.anchors.push(kept.collect::<String>().to_lowercase().replace(' ', "-"));
                }
                Event::End(TagEnd::CodeBlock) => {
                    page.blocks.push((std::mem::take(&mut language), text.clone()))
                }
                _ => {}
            }
        }
        page
    }

    pub fn blocks_in<'a>(&'a self, language: &'a str) -> impl Iterator<Item = &'a str> {
        self.blocks.iter().filter(move |(name, _)| name == language).map(|(_, text)| text.as_str())
    }
}

/// All pages, sorted by path. Build output, dependencies and hidden folders are skipped.
pub fn pages() -> Vec<Page> {
    let (mut folders, mut found) = (vec![PathBuf::from(ROOT)], Vec::new());
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).expect("a readable folder").flatten() {
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            let is_skipped =
                name.starts_with('.') || ["target", "node_modules", "demo-data"].contains(&&*name);
            if name.ends_with(".md") {
                found.push(path);
            } else if path.is_dir() && !is_skipped && !path.join("CACHEDIR.TAG").exists() {
                folders.push(path);
            }
        }
    }
    found.sort();
    found.iter().map(|path| Page::read(path)).collect()
}
