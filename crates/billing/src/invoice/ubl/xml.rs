//! A minimal XML writer. In UBL, aggregates are in the namespace `cac` and values in `cbc`.

/// An indented XML document.
pub(crate) struct Xml {
    text: String,
    depth: usize,
    /// The prefixes of the names of groups and of values.
    prefixes: (&'static str, &'static str),
}

impl Xml {
    /// A UBL document with the root element `Invoice` or `CreditNote`.
    pub(super) fn document(root: &str, content: impl FnOnce(&mut Xml)) -> String {
        const SCHEMAS: &str = "urn:oasis:names:specification:ubl:schema:xsd";
        let text = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{root} xmlns=\"{SCHEMAS}:{root}-2\" \
            xmlns:cac=\"{SCHEMAS}:CommonAggregateComponents-2\" xmlns:cbc=\"{SCHEMAS}:CommonBasicComponents-2\">\n"
        );
        Xml { text, depth: 1, prefixes: ("cac:", "cbc:") }.complete(root, content)
    }

    /// A document whose elements are all in one namespace.
    pub(crate) fn in_namespace(root: &str, namespace: &str, content: impl FnOnce(&mut Xml)) -> String {
        let text = format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{root} xmlns=\"{namespace}\">\n");
        Xml { text, depth: 1, prefixes: ("", "") }.complete(root, content)
    }

    fn complete(mut self, root: &str, content: impl FnOnce(&mut Xml)) -> String {
        content(&mut self);
        format!("{}</{root}>\n", self.text)
    }

    pub(crate) fn group(&mut self, name: &str, content: impl FnOnce(&mut Xml)) {
        let prefix = self.prefixes.0;
        self.line(&format!("<{prefix}{name}>"));
        self.depth += 1;
        content(self);
        self.depth -= 1;
        self.line(&format!("</{prefix}{name}>"));
    }

    /// Writes a value, unless it is blank: UBL forbids empty elements.
    pub(crate) fn value(&mut self, name: &str, text: &str) {
        if !text.trim().is_empty() {
            let prefix = self.prefixes.1;
            self.line(&format!("<{prefix}{name}>{}</{prefix}{name}>", escape(text)));
        }
    }

    /// Writes a value with an attribute for its unit.
    pub(crate) fn measure(&mut self, name: &str, (attribute, unit): (&str, &str), text: &str) {
        let (prefix, unit, text) = (self.prefixes.1, escape(unit), escape(text));
        self.line(&format!("<{prefix}{name} {attribute}=\"{unit}\">{text}</{prefix}{name}>"));
    }

    fn line(&mut self, text: &str) {
        self.text.extend(["  ".repeat(self.depth).as_str(), text, "\n"]);
    }
}

/// Escapes markup, and replaces the characters that XML 1.0 cannot hold with spaces.
fn escape(text: &str) -> String {
    let legal = text.replace(|c: char| c.is_control() || matches!(c, '\u{FFFE}' | '\u{FFFF}'), " ");
    legal.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
