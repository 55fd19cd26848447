//! Reads XML into a tree of elements. A document type is refused, so no entity is ever expanded or fetched.

use quick_xml::escape::resolve_predefined_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use crate::error::{Error, Result};

const DEPTH_MAX: usize = 40;
/// An element takes far more memory than its text.
const ELEMENTS_MAX: usize = 3_000_000;

#[derive(Debug, Default)]
pub(super) struct Element {
    pub(super) name: String,
    pub(super) line: usize,
    text: String,
    attributes: Vec<(String, String)>,
    children: Vec<Element>,
}

impl Element {
    /// The elements at a path such as `Members/Member`, in which `*` stands for any name.
    pub(super) fn all(&self, path: &str) -> Vec<&Element> {
        path.split('/').fold(vec![self], |found, name| {
            found
                .into_iter()
                .flat_map(|one| &one.children)
                .filter(|one| name == "*" || one.name == name)
                .collect()
        })
    }

    pub(super) fn at(&self, path: &str) -> Option<&Element> {
        self.all(path).into_iter().next()
    }

    /// The text of the first element at a path, or an empty one.
    pub(super) fn text(&self, path: &str) -> &str {
        self.at(path).map_or("", |one| one.text.trim())
    }

    pub(super) fn number(&self, path: &str) -> Option<u32> {
        self.text(path).parse().ok()
    }

    pub(super) fn is_on(&self, path: &str) -> bool {
        crate::model::is_on(self.text(path))
    }

    pub(super) fn attribute(&self, name: &str) -> &str {
        self.attributes.iter().find(|(own, _)| own == name).map_or("", |(_, value)| value)
    }

    pub(super) fn own_text_or(&self, attribute: &str) -> &str {
        Some(self.text.trim()).filter(|text| !text.is_empty()).unwrap_or_else(|| self.attribute(attribute))
    }

    /// The value of a DN's property.
    pub(super) fn property(&self, name: &str) -> &str {
        let found = self.all("Properties/DNProperty").into_iter().find(|one| one.text("Name") == name);
        found.map_or("", |one| one.text("Value"))
    }
}

/// Returns the root element.
pub(super) fn read(file: &str, text: &str) -> Result<Element> {
    let mut reader = Reader::from_str(text);
    reader.config_mut().expand_empty_elements = true;
    let (mut open, mut elements, mut line, mut counted) = (Vec::<Element>::new(), 0, 1, 0);
    loop {
        let position = usize::try_from(reader.buffer_position()).unwrap_or(counted).max(counted);
        line += text
            .as_bytes()
            .get(counted..position)
            .map_or(0, |passed| passed.iter().filter(|one| **one == b'\n').count());
        counted = position;
        let error = |why: &str| Error::at(file, line, why);
        let damaged = || error("is not well-formed XML");
        let mut append =
            |text: &str| open.last_mut().into_iter().for_each(|element| element.text.push_str(text));
        match reader.read_event().map_err(|_| damaged())? {
            Event::Text(text) => append(&text),
            Event::CData(text) => append(&text),
            Event::GeneralRef(name) => match name.resolve_char_ref().map_err(|_| damaged())? {
                Some(character) => append(character.encode_utf8(&mut [0; 4])),
                None => append(resolve_predefined_entity(&name).ok_or_else(damaged)?),
            },
            Event::Start(_) if open.len() >= DEPTH_MAX => return Err(error("nests its elements too deeply")),
            Event::Start(_) if elements >= ELEMENTS_MAX => return Err(error("has too many elements")),
            Event::Start(start) => {
                elements += 1;
                open.push(element(&start, line).ok_or_else(damaged)?);
            }
            Event::End(_) => {
                let mut closed = open.pop().ok_or_else(damaged)?;
                if !closed.children.is_empty() {
                    closed.text = closed.text.trim().to_owned();
                    closed.children.shrink_to_fit();
                }
                match open.last_mut() {
                    Some(parent) => parent.children.push(closed),
                    None => return Ok(closed),
                }
            }
            Event::DocType(_) => return Err(error("has a document type, which no 3CX backup has")),
            Event::Eof if open.is_empty() => return Err(Error::at(file, 1, "is not XML")),
            Event::Eof => return Err(error("is cut off")),
            _ => {}
        }
    }
}

fn element(start: &BytesStart<'_>, line: usize) -> Option<Element> {
    let mut attributes = Vec::new();
    for attribute in start.attributes().with_checks(false) {
        let attribute = attribute.ok()?;
        let value = attribute.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned();
        attributes.push((attribute.key.local_name().into_inner().to_owned(), value));
    }
    Some(Element { name: start.local_name().into_inner().to_owned(), line, attributes, ..Element::default() })
}
