//! The syntax of Asterisk's configuration files: sections, templates, comments and includes.
//!
//! An include is looked up among the source's files, so it cannot reach another. `#exec` is reported, and never run.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::error::{Error, Result};
use crate::model::is_on;
use crate::report::{Item, Report};
use crate::table::LOST;
use crate::tree::Tree;

/// Asterisk's own limit.
const DEPTH_MAX: usize = 10;
const INCLUDES_MAX: usize = 20_000;
/// Includes and templates can multiply a small file, so lines and inherited settings are counted.
const LINES_MAX: usize = 4_000_000;

#[derive(Debug)]
pub(crate) struct Entry {
    /// In lower case.
    pub(crate) key: String,
    pub(crate) written_key: String,
    pub(crate) value: String,
    /// The file and the line.
    pub(crate) place: String,
}

/// A section, which starts with the settings of its templates.
#[derive(Debug, Default)]
pub(crate) struct Section {
    pub(crate) item: Item,
    pub(crate) name: String,
    entries: Vec<Rc<Entry>>,
    is_template: bool,
}

impl Section {
    pub(crate) fn new(item: Item, name: &str) -> Section {
        Section { item, name: name.to_owned(), ..Section::default() }
    }

    pub(crate) fn push(&mut self, key: &str, value: &str, place: &str) {
        let (written_key, value) = (key.trim().to_owned(), value.trim().to_owned());
        let key = written_key.to_ascii_lowercase();
        self.entries.push(Rc::new(Entry { key, written_key, value, place: place.to_owned() }));
    }

    pub(crate) fn entries(&self) -> impl DoubleEndedIterator<Item = &Entry> {
        self.entries.iter().map(|entry| &**entry)
    }

    /// The last value of a setting, or an empty one.
    pub(crate) fn get(&self, key: &str) -> &str {
        self.entries().rfind(|entry| entry.key == key).map_or("", |entry| entry.value.as_str())
    }

    /// The first of these settings that has a value.
    pub(crate) fn first(&self, keys: &[&str]) -> &str {
        keys.iter().map(|key| self.get(key)).find(|value| !value.is_empty()).unwrap_or_default()
    }

    /// The values of a setting that can be repeated, and can be a list with commas.
    pub(crate) fn list(&self, key: &str) -> Vec<&str> {
        let values = self.entries().filter(|entry| entry.key == key).flat_map(|entry| entry.value.split(','));
        values.map(str::trim).filter(|value| !value.is_empty()).collect()
    }

    pub(crate) fn is_on(&self, key: &str) -> bool {
        is_on(self.get(key))
    }

    pub(crate) fn number(&self, key: &str) -> Option<u32> {
        self.get(key).parse().ok()
    }

    /// The settings whose keys start with `prefix`, without it.
    pub(super) fn part(&self, prefix: &str) -> Section {
        let mut part = Section::new(self.item, &self.name);
        for entry in self.entries() {
            if let Some(key) = entry.key.strip_prefix(prefix) {
                part.push(key, &entry.value, "");
            }
        }
        part
    }

    /// Reports those of these settings without an equivalent that are in use.
    pub(crate) fn report_unused(&self, report: &Report, keys: &[&str]) {
        let is_used = |key: &&str| !["", "0", "no", "off", "false", "none"].contains(&self.get(key));
        let (restrictions, used): (Vec<&str>, Vec<&str>) = keys
            .iter()
            .copied()
            .filter(is_used)
            .partition(|key| ["acl", "permit", "contact_permit"].contains(key));
        if !restrictions.is_empty() {
            report.approximate(self.item, format!("{LOST}: {}.", restrictions.join(", ")));
        }
        if !used.is_empty() {
            report.approximate(self.item, format!("These settings are not taken: {}.", used.join(", ")));
        }
    }
}

/// The first `N` fields of a list, trimmed. Those that it lacks are empty.
pub(crate) fn fields<const N: usize>(text: &str, separator: char) -> [&str; N] {
    let mut parts = text.split(separator);
    std::array::from_fn(|_| parts.next().unwrap_or_default().trim())
}

pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// The folder of the file with this name, empty or with a final `/`. `etc/asterisk` comes before other folders.
pub(crate) fn folder_of(tree: &Tree, name: &str) -> Option<String> {
    let paths = tree.ending(name);
    let folders = paths.iter().filter_map(|path| path.strip_suffix(name));
    let folders = folders.filter(|folder| folder.is_empty() || folder.ends_with('/'));
    folders.min_by_key(|folder| !folder.ends_with("etc/asterisk/")).map(str::to_owned)
}

/// The sections of a file and of its includes, without the templates. There are none if the file is missing.
pub(crate) fn load(tree: &Tree, report: &Report, folder: &str, name: &str) -> Result<Vec<Section>> {
    let path = format!("{folder}{name}");
    let mut loader = Loader {
        tree,
        report,
        folder,
        sections: Vec::new(),
        by_name: BTreeMap::new(),
        current: None,
        open: Vec::new(),
        includes: 0,
        lines: 0,
    };
    if tree.has(&path) {
        loader.file(&path)?;
    }
    loader.sections.retain(|section| !section.is_template);
    Ok(loader.sections)
}

struct Loader<'a> {
    tree: &'a Tree,
    report: &'a Report,
    folder: &'a str,
    sections: Vec<Section>,
    /// The positions of the sections by their lower-case name.
    by_name: BTreeMap<String, Vec<usize>>,
    current: Option<usize>,
    /// The files that are being read, the outermost first.
    open: Vec<String>,
    includes: usize,
    lines: usize,
}

impl Loader<'_> {
    fn file(&mut self, path: &str) -> Result<()> {
        let text = self.tree.text(path)?;
        self.open.push(path.to_owned());
        let (mut comments, mut comment_start) = (0, 0);
        for (line, number) in text.lines().zip(1..) {
            self.lines += 1;
            if self.lines > LINES_MAX {
                return Err(Error::at(path, number, format!("expands to more than {LINES_MAX} lines")));
            }
            if comments == 0 {
                comment_start = number;
            }
            self.line(without_comments(line, &mut comments).trim(), path, number)?;
        }
        self.open.pop();
        match comments {
            0 => Ok(()),
            _ => Err(Error::at(path, comment_start, "starts a comment with `;--` that never ends")),
        }
    }

    fn line(&mut self, line: &str, path: &str, number: usize) -> Result<()> {
        if line.is_empty() {
            return Ok(());
        }
        let place = format!("{path}:{number}");
        if let Some(header) = line.strip_prefix('[') {
            return self.header(header, &place).map_err(|why| Error::at(path, number, why));
        }
        if let Some(directive) = line.strip_prefix('#') {
            return self.directive(directive, path, number);
        }
        let section = self.current.and_then(|index| self.sections.get_mut(index));
        let section = section.ok_or_else(|| Error::at(path, number, "is outside any section"))?;
        let Some((key, value)) = line.split_once('=') else {
            self.report.reject(self.report.add("line", place), "It has no `=`, so Asterisk ignores it too.");
            return Ok(());
        };
        match key.strip_suffix('+') {
            Some(key) => {
                let joined = format!("{}{}", section.get(&key.trim().to_ascii_lowercase()), value.trim());
                self.lines += joined.len();
                section.push(key, &joined, &place);
            }
            None => section.push(key, value.strip_prefix('>').unwrap_or(value), &place),
        }
        Ok(())
    }

    /// Reads `name]`, with options such as `(!)`, `(+)` or `(template,other)` after it.
    fn header(&mut self, header: &str, place: &str) -> std::result::Result<(), &'static str> {
        let (name, rest) = header.split_once(']').ok_or("has no `]` after the section's name")?;
        let options = match rest.strip_prefix('(') {
            Some(rest) => rest.split_once(')').ok_or("has no `)` after the section's options")?.0,
            None => "",
        };
        let options: Vec<&str> = options.split(',').map(str::trim).filter(|one| !one.is_empty()).collect();
        let index = match options.iter().find_map(|option| option.strip_prefix('+')) {
            Some(filter) => self.find(name, filter).ok_or("adds to a section that does not exist")?,
            None => {
                let is_template = options.contains(&"!");
                let kind = if is_template { "template" } else { "section" };
                let item = self.report.add(kind, format!("[{name}] ({place})"));
                self.by_name.entry(name.to_lowercase()).or_default().push(self.sections.len());
                self.sections.push(Section { is_template, ..Section::new(item, name) });
                self.sections.len() - 1
            }
        };
        self.current = Some(index);
        options
            .iter()
            .filter(|one| !one.starts_with(['!', '+']))
            .try_for_each(|base| self.inherit(index, base))
    }

    fn inherit(&mut self, index: usize, base: &str) -> std::result::Result<(), &'static str> {
        let base = self.find(base, "").filter(|base| *base != index).and_then(|base| self.sections.get(base));
        let base = base.ok_or("inherits from a template that does not exist")?;
        let (entries, template) = (base.entries.clone(), base.is_template.then_some(base.item));
        self.lines += entries.len();
        if self.lines > LINES_MAX {
            return Err("inherits too many settings");
        }
        if let Some(section) = self.sections.get_mut(index) {
            section.entries.extend(entries);
            self.report.part_of(template.unwrap_or_default(), section.item);
        }
        Ok(())
    }

    /// The first section with this name, and with the setting in `filter`, such as `type=auth`.
    fn find(&self, name: &str, filter: &str) -> Option<usize> {
        let [key, value] = fields(filter, '=');
        let fits = |index: &usize| {
            key.is_empty() || self.sections.get(*index).is_some_and(|one| one.get(key) == value)
        };
        self.by_name.get(&name.to_lowercase())?.iter().copied().find(fits)
    }

    fn directive(&mut self, directive: &str, path: &str, number: usize) -> Result<()> {
        let (word, argument) = directive.split_once(char::is_whitespace).unwrap_or((directive, ""));
        let (report, place) = (self.report, format!("{path}:{number}"));
        let reject = |source: String, why: &str| report.reject(report.add("directive", source), why);
        match word.to_ascii_lowercase().as_str() {
            "include" | "tryinclude" => {}
            "exec" => {
                reject(
                    format!("#exec ({place})"),
                    "The importer runs no program. Put its output in its place.",
                );
                return Ok(());
            }
            _ => {
                reject(place, "It is no directive, so Asterisk ignores it too.");
                return Ok(());
            }
        }
        let name = argument.trim().trim_matches(['"', '<', '>']);
        let files = self.resolve(name).map(|pattern| self.matches(&pattern)).unwrap_or_default();
        if files.is_empty() {
            reject(format!("#include {name} ({place})"), "The source has no such file.");
        }
        for file in files {
            self.includes += 1;
            if self.open.contains(&file) {
                return Err(Error::at(path, number, "includes a file that includes this one"));
            }
            if self.open.len() > DEPTH_MAX || self.includes > INCLUDES_MAX {
                return Err(Error::at(path, number, "has too many includes"));
            }
            self.file(&file)?;
        }
        Ok(())
    }

    /// The path of an include in the tree, or `None` if it leads out of the tree.
    fn resolve(&self, name: &str) -> Option<String> {
        let path = match (name.strip_prefix("/etc/asterisk/"), name.strip_prefix('/')) {
            (Some(name), _) => format!("{}{name}", self.folder),
            (None, Some(name)) => format!("{}{name}", self.folder.strip_suffix("etc/asterisk/")?),
            (None, None) => format!("{}{name}", self.folder),
        };
        let mut parts = Vec::new();
        for part in path.split('/') {
            match part {
                "" | "." => {}
                ".." => _ = parts.pop()?,
                _ => parts.push(part),
            }
        }
        Some(parts.join("/"))
    }

    fn matches(&self, pattern: &str) -> Vec<String> {
        let mut paths = self.tree.under(pattern.split('*').next().unwrap_or_default());
        paths.retain(|path| {
            path.split('/').count() == pattern.split('/').count()
                && path.split('/').zip(pattern.split('/')).all(|(name, pattern)| fits(name, pattern))
        });
        paths
    }
}

/// Whether a name fits a pattern in which `*` stands for any text.
fn fits(name: &str, pattern: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return name == pattern };
    let (middle, end) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = name.strip_prefix(start).and_then(|name| name.strip_suffix(end));
    let found = inner
        .and_then(|inner| middle.split('*').try_fold(inner, |rest, part| Some(rest.split_once(part)?.1)));
    found.is_some()
}

/// Removes what follows a `;`, and what is between `;--` and `--;`. `open` counts the open block comments.
fn without_comments(line: &str, open: &mut usize) -> String {
    let (mut kept, mut rest) = (String::new(), line);
    while let Some((before, after)) = rest.split_once(';') {
        rest = after;
        if *open == 0 {
            kept.push_str(before);
        }
        if before.ends_with('\\') {
            if *open == 0 {
                kept.pop();
                kept.push(';');
            }
        } else if let Some(inside) = after.strip_prefix("--").filter(|inside| !inside.starts_with('-')) {
            (*open, rest) = (*open + 1, inside);
        } else if *open == 0 {
            return kept;
        } else if before.ends_with("--") {
            *open -= 1;
        }
    }
    if *open == 0 { kept + rest } else { kept }
}
