//! Puts operators' overrides into a rendered configuration file. Each template has one setting on each line, so a
//! setting is replaced in its line, or added as a new one.

use std::collections::BTreeMap;
use std::ops::Range;

use tandem_state::config::{Device, PhoneOverride};
use tandem_state::{State, TenantId};

use super::template::escape_xml;

/// The file with the overrides that apply to the device.
pub(super) fn apply(view: &State, owner: TenantId, device: &Device, text: &str) -> String {
    let mut settings = BTreeMap::<&String, &String>::new();
    // A later one wins: the tenant's over the provider's, and then the more specific.
    for of in [TenantId::PROVIDER, owner] {
        let mut all: Vec<&PhoneOverride> =
            view.all_of::<PhoneOverride>(of).filter(|one| one.applies_to(device)).collect();
        all.sort_by_key(|one| (!one.device.is_empty(), one.model.len()));
        settings.extend(all.into_iter().flat_map(|one| &one.settings));
    }
    let mut file = File { lines: text.lines().map(str::to_owned).collect() };
    for (name, value) in settings {
        file.set(&device.vendor, name, value);
    }
    file.lines.join("\n") + "\n"
}

struct File {
    lines: Vec<String>,
}

/// An XML element: its tag, and the attribute that tells it from its siblings.
struct Element<'a> {
    tag: &'a str,
    selector: String,
}

impl<'a> Element<'a> {
    /// Reads `tag` or `tag[index]`.
    fn parse(text: &'a str, attribute: &str) -> Element<'a> {
        match text.trim_end_matches(']').split_once('[') {
            Some((tag, index)) => Element { tag, selector: format!(" {attribute}=\"{index}\"") },
            None => Element { tag: text, selector: String::new() },
        }
    }

    fn start(&self) -> String {
        format!("<{}{}", self.tag, self.selector)
    }

    fn end(&self) -> String {
        format!("</{}>", self.tag)
    }
}

impl File {
    fn set(&mut self, vendor: &str, name: &str, value: &str) {
        // The path below the root, the attribute of an index, and further attributes of a new setting.
        let (path, index, attributes) = match vendor {
            "yealink" => return self.set_line(name, value),
            "poly" => return self.set_attribute(name, value),
            "gigaset" => return self.set_parameter(name, value),
            "grandstream" => (format!("config/{name}"), "idx", ""),
            "snom" if name.starts_with("fkey[") => (format!("functionKeys/{name}"), "idx", " perm=\"R\""),
            "snom" => (format!("phone-settings/{name}"), "idx", " perm=\"R\""),
            "linphone" => {
                (format!("section[{}]", name.replace('/', "]/entry[")), "name", " overwrite=\"true\"")
            }
            _ => (name.to_owned(), "index", ""),
        };
        let path: Vec<Element<'_>> = path.split('/').map(|text| Element::parse(text, index)).collect();
        let Some((setting, parents)) = path.split_last() else { return };
        let root = 2..self.lines.len().saturating_sub(1);
        let within = parents.iter().fold(root, |within, parent| self.enter(within, parent));
        self.set_element(within, setting, attributes, value);
    }

    /// Yealink ignores an empty value, and resets a setting for `%NULL%`.
    fn set_line(&mut self, name: &str, value: &str) {
        let start = format!("{name} = ");
        self.lines.retain(|line| !line.starts_with(&start));
        self.lines.push(start + if value.is_empty() { "%NULL%" } else { value });
    }

    /// Gigaset's settings are `param` elements within `nvm`.
    fn set_parameter(&mut self, name: &str, value: &str) {
        let start = format!("<param name=\"{}\"", escape_xml(name));
        let new = format!("    {start} value=\"{}\"/>", escape_xml(value));
        if let Some(line) = self.lines.iter_mut().find(|line| line.trim_start().starts_with(&start)) {
            *line = new;
        } else if let Some(end) = self.lines.iter().rposition(|line| line.trim() == "</nvm>") {
            self.lines.insert(end, new);
        }
    }

    /// Poly's settings are attributes of any element.
    fn set_attribute(&mut self, name: &str, value: &str) {
        let (start, value) = (format!("{name}=\""), escape_xml(value));
        match self.lines.iter_mut().find(|line| line.trim_start().starts_with(&start)) {
            Some(line) => {
                let end = if line.ends_with("/>") { "/>" } else { "" };
                *line = format!("    {start}{value}\"{end}");
            }
            None => {
                let end = self.lines.len().saturating_sub(1);
                self.lines.insert(end, format!("  <override {start}{value}\"/>"));
            }
        }
    }

    /// The first line of the range that opens the element: one with children, or else one with a value.
    fn find(&self, mut within: Range<usize>, element: &Element<'_>, has_children: bool) -> Option<usize> {
        let start = element.start();
        let is_wanted = |line: &String| {
            line.trim_start().strip_prefix(&start).is_some_and(|rest| rest.starts_with([' ', '>', '/']))
                && has_children != (line.contains("</") || line.ends_with("/>"))
        };
        within.find(|at| self.lines.get(*at).is_some_and(is_wanted))
    }

    /// The lines of an element's children. Adds the element if it is missing.
    fn enter(&mut self, within: Range<usize>, element: &Element<'_>) -> Range<usize> {
        let (last, end) = (within.end, element.end());
        let Some(open) = self.find(within, element, true) else {
            self.lines.insert(last, format!("  {end}"));
            self.lines.insert(last, format!("  {}>", element.start()));
            return last + 1..last + 1;
        };
        let close = (open..last).find(|at| self.lines.get(*at).is_some_and(|line| line.trim() == end));
        open + 1..close.unwrap_or(last)
    }

    fn set_element(&mut self, within: Range<usize>, element: &Element<'_>, attributes: &str, value: &str) {
        let (last, rest) = (within.end, format!(">{}{}", escape_xml(value), element.end()));
        match self.find(within, element, false).and_then(|at| self.lines.get_mut(at)) {
            Some(line) => {
                let start = line.split('>').next().unwrap_or_default().trim_end_matches('/');
                *line = format!("{start}{rest}");
            }
            None => self.lines.insert(last, format!("    {}{attributes}{rest}", element.start())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The children of the root after one override, without indentation and line breaks.
    fn overridden(vendor: &str, children: &str, name: &str) -> String {
        let text = format!("<?xml?>\n<root>\n{children}\n</root>");
        let mut file = File { lines: text.lines().map(str::to_owned).collect() };
        file.set(vendor, name, "a&b");
        let all: String = file.lines.iter().map(|line| line.trim()).collect();
        all.strip_prefix("<?xml?><root>").unwrap().strip_suffix("</root>").unwrap().replace("a&amp;b", "NEW")
    }

    #[test]
    fn a_setting_is_replaced_or_added_in_its_vendors_form() {
        let lines = "<sip>\n<l index=\"1\">\n<a>1</a>\n</l>\n<l index=\"2\">\n<a>2</a>\n</l>\n</sip>";
        for (vendor, children, name, expected) in [
            ("cisco", "<ab>1</ab>\n<a/>", "a", "<ab>1</ab><a>NEW</a>"),
            ("grandstream", "<config v=\"1\">\n</config>", "P8", "<config v=\"1\"><P8>NEW</P8></config>"),
            ("poly", "<x\na.b=\"1\"/>", "a.b", "<xa.b=\"NEW\"/>"),
            (
                "gigaset",
                "<nvm>\n<param name=\"a.b\" value=\"1\"/>\n</nvm>",
                "a.b",
                "<nvm><param name=\"a.b\" value=\"NEW\"/></nvm>",
            ),
            ("gigaset", "<nvm>\n</nvm>", "a", "<nvm><param name=\"a\" value=\"NEW\"/></nvm>"),
            ("poly", "<x/>", "a.b", "<x/><override a.b=\"NEW\"/>"),
            (
                "snom",
                "<phone-settings>\n<a idx=\"1\" perm=\"\">1</a>\n</phone-settings>",
                "a[2]",
                "<phone-settings><a idx=\"1\" perm=\"\">1</a><a idx=\"2\" perm=\"R\">NEW</a></phone-settings>",
            ),
            (
                "fanvil",
                lines,
                "sip/l[2]/a",
                "<sip><l index=\"1\"><a>1</a></l><l index=\"2\"><a>NEW</a></l></sip>",
            ),
            ("fanvil", "<sip>\n</sip>", "sip/l[3]/a", "<sip><l index=\"3\"><a>NEW</a></l></sip>"),
            ("fanvil", "<sip>\n</sip>", "sip", "<sip></sip><sip>NEW</sip>"),
            (
                "linphone",
                "",
                "sip/a",
                "<section name=\"sip\"><entry name=\"a\" overwrite=\"true\">NEW</entry></section>",
            ),
        ] {
            assert_eq!(overridden(vendor, children, name), expected, "{vendor} {name}");
        }
    }
}
