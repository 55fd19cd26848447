//! `tandem manual`: writes the customer-facing part of the guide as HTML, under a provider's own name.
//!
//! The pages are embedded at build time. Lines between `<!-- operator -->` and `<!-- /operator -->` are left out, and
//! links to pages outside this guide become plain text.

use std::path::Path;

use anyhow::Context;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html};

use crate::failure::usage;
use crate::output;

/// The pages in reading order: file name without extension, and Markdown.
const PAGES: &[(&str, &str)] = &[
    ("phones", include_str!("../../docs/guide/phones.md")),
    ("phone-keys", include_str!("../../docs/guide/phone-keys.md")),
    ("console", include_str!("../../docs/guide/console.md")),
    ("phone", include_str!("../../docs/guide/console/phone.md")),
    ("desk", include_str!("../../docs/guide/console/desk.md")),
    ("calls", include_str!("../../docs/guide/console/calls.md")),
    ("pbx", include_str!("../../docs/guide/console/pbx.md")),
    ("flows", include_str!("../../docs/guide/console/flows.md")),
    ("customers", include_str!("../../docs/guide/console/customers.md")),
    ("shop", include_str!("../../docs/guide/console/shop.md")),
    ("calling-features", include_str!("../../docs/guide/calling-features.md")),
    ("outbound-calls-and-blocklist", include_str!("../../docs/guide/outbound-calls-and-blocklist.md")),
    ("voicemail", include_str!("../../docs/guide/voicemail.md")),
    ("mobile-handover", include_str!("../../docs/guide/mobile-handover.md")),
    ("call-quality", include_str!("../../docs/guide/call-quality.md")),
    ("call-control", include_str!("../../docs/guide/call-control.md")),
    ("chat", include_str!("../../docs/guide/chat.md")),
    ("sms", include_str!("../../docs/guide/sms.md")),
    ("feature-codes", include_str!("../../docs/reference/feature-codes.md")),
    ("call-flows", include_str!("../../docs/guide/call-flows.md")),
    ("ring-groups", include_str!("../../docs/guide/ring-groups.md")),
    ("rotas", include_str!("../../docs/guide/rotas.md")),
    ("effect-of-a-change", include_str!("../../docs/guide/effect-of-a-change.md")),
    ("queues", include_str!("../../docs/guide/queues.md")),
    ("queue-reports", include_str!("../../docs/guide/queue-reports.md")),
    ("conferences-recording-fax", include_str!("../../docs/guide/conferences-recording-fax.md")),
    ("voice-agents", include_str!("../../docs/guide/voice-agents.md")),
    ("webhooks", include_str!("../../docs/guide/webhooks.md")),
    ("crms", include_str!("../../docs/guide/crms.md")),
    ("phone-book", include_str!("../../docs/guide/phone-book.md")),
    ("speech", include_str!("../../docs/guide/speech.md")),
    ("single-sign-on", include_str!("../../docs/guide/single-sign-on.md")),
    ("microsoft", include_str!("../../docs/guide/microsoft.md")),
    ("push-notifications", include_str!("../../docs/guide/push-notifications.md")),
    ("call-rules", include_str!("../../docs/reference/call-rules.md")),
    ("phone-interop", include_str!("../../docs/reference/phone-interop.md")),
];

const STYLE: &str = include_str!("manual/style.css");

/// The replacements for the product name and the demo API address.
struct Brand<'a> {
    name: &'a str,
    url: Option<&'a str>,
}

pub(super) fn write(name: &str, url: Option<&str>, folder: &Path) -> anyhow::Result<()> {
    if name.trim().is_empty() {
        return Err(usage("--name is empty", "give the name under which your customers know the service"));
    }
    if url.is_some_and(|url| !url.starts_with("https://") && !url.starts_with("http://")) {
        return Err(usage("--url is not an HTTP URL", "for example: --url https://pbx.example.net"));
    }
    let brand = Brand { name: name.trim(), url: url.map(|url| url.trim_end_matches('/')) };
    std::fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
    for (file, content) in files(&brand) {
        let path = folder.join(file);
        std::fs::write(&path, content).with_context(|| path.display().to_string())?;
    }
    output::print(&format!("wrote the guide; open {}\n", folder.join("index.html").display()))
}

fn files(brand: &Brand) -> Vec<(String, String)> {
    let mut files = vec![
        ("style.css".to_owned(), STYLE.to_owned()),
        ("index.html".to_owned(), page(brand, "index", "Contents", &contents())),
    ];
    for &(name, markdown) in PAGES {
        let body = render(&for_customers(markdown), brand);
        files.push((format!("{name}.html"), page(brand, name, title(markdown), &body)));
    }
    files
}

fn title(markdown: &str) -> &str {
    markdown.lines().find_map(|line| line.strip_prefix("# ")).unwrap_or_default()
}

fn for_customers(markdown: &str) -> String {
    let mut is_hidden = false;
    let mut text = String::new();
    for line in markdown.lines() {
        match line.trim() {
            "<!-- operator -->" => is_hidden = true,
            "<!-- /operator -->" => is_hidden = false,
            _ if is_hidden => {}
            _ => text.extend([line, "\n"]),
        }
    }
    text
}

/// The body of the start page: each page with its sections.
fn contents() -> String {
    let mut body = String::from("<h1>User guide</h1>\n");
    for &(name, markdown) in PAGES {
        body += &format!("<h2><a href=\"{name}.html\">{}</a></h2>\n<ul>\n", escape(title(markdown)));
        for heading in for_customers(markdown).lines().filter_map(|line| line.strip_prefix("## ")) {
            body +=
                &format!("<li><a href=\"{name}.html#{}\">{}</a></li>\n", anchor(heading), escape(heading));
        }
        body += "</ul>\n";
    }
    body
}

fn page(brand: &Brand, current: &str, heading: &str, body: &str) -> String {
    let (provider, heading) = (escape(brand.name), escape(heading));
    let menu = PAGES.iter().map(|&(name, markdown)| {
        let mark = if name == current { " aria-current=\"page\"" } else { "" };
        format!("<a href=\"{name}.html\"{mark}>{}</a>\n", escape(title(markdown)))
    });
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <title>{heading} | {provider}</title>\n<link rel=\"stylesheet\" href=\"style.css\">\n\
         <nav>\n<a class=\"brand\" href=\"index.html\">{provider}</a>\n{}</nav>\n<main>\n{body}</main>\n</html>\n",
        menu.collect::<String>()
    )
}

fn render(markdown: &str, brand: &Brand) -> String {
    let mut events: Vec<Event> = Vec::new();
    let mut is_unlinked = false;
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Link { link_type, dest_url, title, id }) => match link_target(&dest_url) {
                Some(url) => {
                    events.push(Event::Start(Tag::Link { link_type, dest_url: url.into(), title, id }))
                }
                None => is_unlinked = true,
            },
            Event::End(TagEnd::Link) if is_unlinked => is_unlinked = false,
            Event::End(TagEnd::Heading(_)) => {
                add_anchor(&mut events);
                events.push(event);
            }
            Event::Text(text) => events.push(Event::Text(brand.apply(&text).into())),
            Event::Code(text) => events.push(Event::Code(brand.apply(&text).into())),
            other => events.push(other),
        }
    }
    let mut body = String::new();
    html::push_html(&mut body, events.into_iter());
    body
}

impl Brand<'_> {
    fn apply(&self, text: &str) -> String {
        let text = text.replace("$TANDEM_TOKEN", "$API_TOKEN");
        let text = text.replace("http://127.0.0.1:8080", self.url.unwrap_or("https://pbx.example.net"));
        text.replace("Tandem", self.name)
    }
}

/// Gives the heading that `events` ends with an ID that is made of its text.
fn add_anchor(events: &mut [Event]) {
    let mut text = String::new();
    for event in events.iter_mut().rev() {
        match event {
            Event::Text(part) | Event::Code(part) => text.insert_str(0, part),
            Event::Start(Tag::Heading { id, .. }) => return *id = Some(anchor(&text).into()),
            _ => {}
        }
    }
}

/// A heading's anchor, by GitHub's rule, so that the links in the Markdown keep working.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

/// The HTML address for a Markdown link, or `None` if its target is not part of this guide.
fn link_target(url: &str) -> Option<String> {
    if url.starts_with("https://") || url.starts_with('#') {
        return Some(url.to_owned());
    }
    let (path, fragment) = url.split_at(url.find('#').unwrap_or(url.len()));
    let name = path.rsplit('/').next()?.strip_suffix(".md")?;
    PAGES.iter().any(|(page, _)| *page == name).then(|| format!("{name}.html{fragment}"))
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    const BRAND: Brand = Brand { name: "Bell & <Sons>", url: Some("https://pbx.bell.example") };

    #[test]
    fn the_guide_names_the_provider_and_never_the_product() {
        for (file, content) in files(&BRAND) {
            let leak = content
                .lines()
                .find(|line| line.to_lowercase().contains("tandem") || line.contains("127.0.0"));
            assert_eq!(leak, None, "in {file}; put passages for operators between the markers");
            assert!(!content.contains("<Sons>"), "{file} does not escape the name");
            assert!(file == "style.css" || content.contains("Bell &amp; &lt;Sons&gt;"), "{file}");
        }
    }

    #[test]
    fn the_guide_does_not_mention_the_apply_file_which_only_operators_have() {
        for (file, content) in files(&BRAND) {
            assert!(!content.to_lowercase().replace('\n', " ").contains("apply file"), "{file}");
        }
    }

    #[test]
    fn every_link_and_image_has_a_target_in_the_guide() {
        let files = files(&BRAND);
        for (file, content) in &files {
            assert!(!content.contains("<img"), "{file} has an image, which is not copied");
            let links = content.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next());
            for link in links.filter(|link| !link.starts_with("https://")) {
                let (page, fragment) = link.split_once('#').unwrap_or((link, ""));
                let page = if page.is_empty() { file } else { page };
                let target = files.iter().find(|(name, _)| name == page).map(|(_, content)| content);
                let id = format!("id=\"{fragment}\"");
                assert!(
                    target.is_some_and(|page| fragment.is_empty() || page.contains(&id)),
                    "{file}: {link}"
                );
            }
        }
    }

    #[test]
    fn an_empty_name_or_a_url_without_a_scheme_is_refused() {
        let folder = Path::new("/nonexistent");
        assert!(write(" ", None, folder).is_err_and(|error| error.to_string().contains("--name")));
        assert!(write("Bell", Some("pbx"), folder).is_err_and(|error| error.to_string().contains("--url")));
    }
}
