//! A minimal XML writer for UBL, whose aggregates are in the namespace `cac` and whose values are in `cbc`.

/// An indented XML document.
pub(super) struct Xml {
    text: String,
    depth: usize,
}

impl Xml {
    /// A UBL document with the root element `Invoice` or `CreditNote`.
    pub(super) fn document(root: &str, content: impl FnOnce(&mut Xml)) -> String {
        const SCHEMAS: &str = "urn:oasis:names:specification:ubl:schema:xsd";
        let text = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{root} xmlns=\"{SCHEMAS}:{root}-2\" \
            xmlns:cac=\"{SCHEMAS}:CommonAggregateComponents-2\" xmlns:cbc=\"{SCHEMAS}:CommonBasicComponents-2\">\n"
        );
        let mut xml = Xml { text, depth: 1 };
        content(&mut xml);
        format!("{}</{root}>\n", xml.text)
    }

    pub(super) fn group(&mut self, name: &str, content: impl FnOnce(&mut Xml)) {
        self.line(&format!("<cac:{name}>"));
        self.depth += 1;
        content(self);
        self.depth -= 1;
        self.line(&format!("</cac:{name}>"));
    }

    /// Writes a value, unless it is blank: UBL forbids empty elements.
    pub(super) fn value(&mut self, name: &str, text: &str) {
        if !text.trim().is_empty() {
            self.line(&format!("<cbc:{name}>{}</cbc:{name}>", escape(text)));
        }
    }

    /// Writes a value with an attribute for its unit.
    pub(super) fn measure(&mut self, name: &str, (attribute, unit): (&str, &str), text: &str) {
        self.line(&format!("<cbc:{name} {attribute}=\"{}\">{}</cbc:{name}>", escape(unit), escape(text)));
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
