//! Streams the XML parts of a workbook. Namespace prefixes are dropped, because some programs write them.

use std::io::BufReader;
use std::ops::ControlFlow;

use quick_xml::XmlVersion;
use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};

use tandem_state::Message;

use crate::table::archive::Archive;

pub(super) enum Node<'a> {
    Open(&'a str, Attributes<'a>),
    Close(&'a str),
    /// A piece of an element's text.
    Text(&'a str),
}

pub(super) struct Attributes<'a>(&'a BytesStart<'a>);

impl Attributes<'_> {
    pub(super) fn get(&self, name: &str) -> Option<String> {
        let mut all = self.0.attributes();
        let found = all.with_checks(false).flatten().find(|one| one.key.local_name().into_inner() == name)?;
        Some(found.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
    }

    pub(super) fn is_set(&self, name: &str) -> bool {
        self.get(name).is_some_and(|value| value == "1" || value == "true")
    }

    pub(super) fn number(&self, name: &str) -> Option<usize> {
        self.get(name)?.parse().ok()
    }
}

pub(super) fn unreadable(error: impl std::fmt::Display) -> String {
    format!("cannot read the workbook; save it again as XLSX or CSV: {error}")
}

/// Passes each node of a part to `visit`, until that breaks. Returns false if the workbook has no such part.
pub(super) fn scan(
    archive: &mut Archive<'_>,
    part: &str,
    mut visit: impl FnMut(Node<'_>) -> Result<ControlFlow<()>, Message>,
) -> Result<bool, Message> {
    let is_part = |name: &String| name.replace('\\', "/").eq_ignore_ascii_case(part);
    let Some(at) = crate::table::archive::names(archive).iter().position(is_part) else { return Ok(false) };
    let mut reader =
        quick_xml::Reader::from_reader(BufReader::new(archive.by_index(at).map_err(unreadable)?));
    reader.config_mut().expand_empty_elements = true;
    let (mut buffer, mut depth) = (Vec::new(), 0_usize);
    loop {
        buffer.clear();
        let flow = match reader.read_event_into(&mut buffer).map_err(unreadable)? {
            Event::Start(start) => {
                depth += 1;
                visit(Node::Open(start.local_name().into_inner(), Attributes(&start)))?
            }
            Event::End(end) => {
                depth = depth.saturating_sub(1);
                visit(Node::Close(end.local_name().into_inner()))?
            }
            Event::Text(text) => visit(Node::Text(&text))?,
            Event::CData(text) => visit(Node::Text(&text))?,
            Event::GeneralRef(name) => match name.resolve_char_ref().map_err(unreadable)? {
                Some(character) => visit(Node::Text(character.encode_utf8(&mut [0; 4])))?,
                None => visit(Node::Text(resolve_predefined_entity(&name).unwrap_or_default()))?,
            },
            Event::Eof if depth > 0 => return Err(unreadable(format_args!("{part} is truncated")).into()),
            Event::Eof => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        };
        if flow.is_break() {
            return Ok(true);
        }
    }
}

/// Like [`scan`], for a part that is read to its end.
pub(super) fn read(
    archive: &mut Archive<'_>,
    part: &str,
    mut visit: impl FnMut(Node<'_>),
) -> Result<bool, Message> {
    scan(archive, part, |node| {
        visit(node);
        Ok(ControlFlow::Continue(()))
    })
}

/// Collects the text of a string or a value, without phonetic hints and formulas.
#[derive(Default)]
pub(super) struct CellText {
    text: String,
    is_in_text: bool,
    is_in_hint: bool,
}

impl CellText {
    pub(super) fn follow(&mut self, node: &Node<'_>) {
        match node {
            Node::Open("t" | "v", _) => self.is_in_text = true,
            Node::Close("t" | "v") => self.is_in_text = false,
            Node::Open("rPh", _) => self.is_in_hint = true,
            Node::Close("rPh") => self.is_in_hint = false,
            Node::Text(text) if self.is_in_text && !self.is_in_hint => self.text.push_str(text),
            _ => {}
        }
    }

    /// Takes the text. Excel writes a carriage return as `_x000D_`.
    pub(super) fn take(&mut self) -> String {
        let text = std::mem::take(&mut self.text);
        if text.contains("_x000D_") { text.replace("_x000D_", "") } else { text }
    }
}
