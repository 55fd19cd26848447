//! The import folder: `apply.yaml`, `import.json`, `report.md` and `audio/`. It holds secrets, so only its owner can
//! read it.

mod markdown;

use std::fmt::Write as _;
use std::fs::{self, DirBuilder, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::tree::{Limits, Tree};
use crate::{Error, Result, System, writer};

pub const FORMAT: u32 = 1;
pub const APPLY: &str = "apply.yaml";
pub const MANIFEST: &str = "import.json";
pub const REPORT: &str = "report.md";
/// It keeps the seed for the next run, and marks the folder as an import's.
const SEED: &str = ".seed";
const SCRATCH: &str = ".unpacked";

/// `import.json`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Manifest {
    pub format: u32,
    pub system: String,
    pub version: Option<String>,
    pub tenants: Vec<Tenant>,
    pub objects: Vec<Object>,
    pub weak_passwords: Vec<WeakPassword>,
    #[serde(default)]
    pub warnings: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Tenant {
    pub name: String,
    pub domain: String,
    pub balance: Option<String>,
    pub files: Vec<AudioFile>,
    /// The extensions that had no login. A later load leaves their passwords alone.
    #[serde(default)]
    pub without_login: Vec<String>,
    /// The number of audio files that the source names and lacks.
    #[serde(default)]
    pub missing_audio: usize,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AudioFile {
    /// Relative to the folder.
    pub path: String,
    /// `prompt`, `music`, `greeting` or `message`.
    pub kind: String,
    /// The name of the file in Tandem, the kind of greeting, or the name of a message's caller.
    pub name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mailbox: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub time: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub from: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub heard: bool,
    /// The path in the source's tree.
    #[serde(skip)]
    pub source: String,
}

impl AudioFile {
    /// Whether call flows can name it.
    pub fn is_played(&self) -> bool {
        ["prompt", "music"].contains(&self.kind.as_str())
    }

    /// Its name in the report.
    pub fn target(&self) -> String {
        let AudioFile { name, mailbox, time, from, .. } = self;
        match self.kind.as_str() {
            "greeting" => format!("{name} greeting of mailbox {mailbox}"),
            "message" => format!(
                "message of {time} from {} in mailbox {mailbox}",
                if from.is_empty() { "anonymous" } else { from }
            ),
            _ => format!("file {name}"),
        }
    }
}

/// A source object, and what became of it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Object {
    pub tenant: Option<String>,
    pub kind: String,
    pub source: String,
    pub result: Outcome,
    pub target: Option<String>,
    pub note: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    Exact,
    Approximated,
    NotTaken,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct WeakPassword {
    pub tenant: String,
    pub login: String,
}

impl Manifest {
    /// Reads a folder's `import.json`.
    pub fn read(folder: &Path) -> Result<Manifest> {
        let file = folder.join(MANIFEST).display().to_string();
        if !folder.join(MANIFEST).exists() {
            return Err(Error::of(
                &folder.display().to_string(),
                "is not an import folder; give the --out of a conversion",
            ));
        }
        let bytes = fs::read(&file).map_err(|error| Error::of(&file, error))?;
        let manifest: Manifest =
            serde_json::from_slice(&bytes).map_err(|error| Error::at(&file, error.line(), error))?;
        if manifest.format != FORMAT {
            return Err(Error::of(
                &file,
                format!("has format {}, but this release reads {FORMAT}", manifest.format),
            ));
        }
        Ok(manifest)
    }

    /// Such as `1 tenant: 20 exact, 2 approximated, 1 not taken`.
    pub fn summary(&self) -> String {
        let count = |result| self.objects.iter().filter(|one| one.result == result).count();
        let [exact, approximated, not] =
            [Outcome::Exact, Outcome::Approximated, Outcome::NotTaken].map(count);
        let (tenants, s) = (self.tenants.len(), if self.tenants.len() == 1 { "" } else { "s" });
        format!("{tenants} tenant{s}: {exact} exact, {approximated} approximated, {not} not taken")
    }
}

/// The content of an import folder, without the audio.
#[derive(Debug)]
pub struct Conversion {
    pub manifest: Manifest,
    /// The lists of the apply file.
    pub tenants: Vec<Value>,
    pub trunks: Vec<Value>,
}

impl Conversion {
    pub(crate) fn new(system: System, version: Option<String>) -> Conversion {
        let manifest = Manifest {
            format: FORMAT,
            system: system.name().to_owned(),
            version: version.map(|version| writer::line(&version, 40)),
            tenants: Vec::new(),
            objects: Vec::new(),
            weak_passwords: Vec::new(),
            warnings: Vec::new(),
        };
        Conversion { manifest, tenants: Vec::new(), trunks: Vec::new() }
    }

    /// The apply file, with one line for each resource, and one YAML document for each tenant.
    pub fn yaml(&self) -> String {
        let mut text =
            String::from("# Load this folder with `tandem import load`, which uploads the prompts first.\n");
        for tenant in &self.tenants {
            text.push_str("---\ntenants:\n");
            for (nth, (key, value)) in tenant.as_object().into_iter().flatten().enumerate() {
                text.push_str(if nth == 0 { "  - " } else { "    " });
                add_field(&mut text, key, value, "      ");
            }
        }
        for trunks in self.trunks.chunks(100) {
            text.push_str("---\n");
            add_field(&mut text, "trunks", &trunks.into(), "  ");
        }
        text
    }
}

fn add_field(text: &mut String, key: &str, value: &Value, indent: &str) {
    let items = value.as_array().filter(|items| items.first().is_some_and(Value::is_object));
    let _ = write!(text, "{key}:");
    for item in items.map_or(std::slice::from_ref(value), Vec::as_slice) {
        let _ = if items.is_some() { write!(text, "\n{indent}- ") } else { write!(text, " ") };
        add_flow(text, item);
    }
    text.push('\n');
}

/// YAML's flow style. All strings are quoted, as in JSON.
fn add_flow(text: &mut String, value: &Value) {
    let comma = |nth| if nth == 0 { "" } else { ", " };
    match value {
        Value::Array(items) => {
            text.push('[');
            for (nth, item) in items.iter().enumerate() {
                text.push_str(comma(nth));
                add_flow(text, item);
            }
            text.push(']');
        }
        Value::Object(fields) => {
            text.push('{');
            for (nth, (key, item)) in fields.iter().enumerate() {
                text.push_str(comma(nth));
                let is_plain =
                    key.len() > 1 && key.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
                if is_plain {
                    text.push_str(key)
                } else {
                    add_flow(text, &key.as_str().into())
                }
                text.push_str(": ");
                add_flow(text, item);
            }
            text.push('}');
        }
        // JSON allows characters in a string that YAML does not.
        _ => value.to_string().chars().for_each(|one| match one {
            '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
                let _ = write!(text, "\\u{:04x}", u32::from(one));
            }
            _ => text.push(one),
        }),
    }
}

/// An import folder that is being written. It deletes the unpacked source when it is dropped.
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    /// For [`Options::seed`](crate::Options::seed): that of the former run, if there was one.
    pub seed: String,
}

impl Folder {
    /// Creates the folder, or opens that of an earlier import. Any other folder must be empty.
    pub fn open(path: &Path, new_seed: &str) -> Result<Folder> {
        let failed = |error| Error::of(&path.display().to_string(), error);
        create_folder(path).map_err(failed)?;
        let seed = fs::read_to_string(path.join(SEED)).ok();
        if seed.is_none() && path.read_dir().map_err(failed)?.next().is_some() {
            return Err(failed(io::Error::other("is neither empty nor the folder of an earlier import")));
        }
        fs::set_permissions(path, Permissions::from_mode(0o700)).map_err(failed)?;
        let seed = seed.filter(|seed| !seed.is_empty()).unwrap_or_else(|| new_seed.to_owned());
        let folder = Folder { path: path.to_owned(), seed };
        folder.put(SEED, folder.seed.as_bytes())?;
        folder.remove(SCRATCH)?;
        create_folder(&path.join(SCRATCH)).map_err(failed)?;
        Ok(folder)
    }

    /// An empty tree that unpacks into this folder.
    pub fn tree(&self, limits: Limits) -> Tree {
        Tree::new(Some(&self.path.join(SCRATCH)), limits)
    }

    /// Replaces the content. The manifest comes last, so that a folder which is written in part cannot be loaded.
    pub fn write(&self, conversion: &Conversion, tree: &Tree) -> Result<()> {
        let manifest = &conversion.manifest;
        [MANIFEST, "audio"].into_iter().try_for_each(|name| self.remove(name))?;
        create_folder(&self.path.join("audio")).map_err(|error| self.failed("audio", error))?;
        for file in manifest.tenants.iter().flat_map(|tenant| &tenant.files) {
            self.put(&file.path, &writer::audio::uploadable(&file.source, tree.bytes(&file.source)?))?;
        }
        self.put(APPLY, conversion.yaml().as_bytes())?;
        self.put(REPORT, markdown::render(manifest).as_bytes())?;
        let json = serde_json::to_vec(manifest).map_err(|error| Error::of(MANIFEST, error))?;
        self.put(MANIFEST, &json)
    }

    fn put(&self, name: &str, bytes: &[u8]) -> Result<()> {
        self.remove(name)?;
        let path = self.path.join(name);
        let file = path.parent().map_or(Ok(()), create_folder);
        let file = file.and_then(|()| File::options().write(true).create_new(true).mode(0o600).open(&path));
        file.and_then(|mut file| file.write_all(bytes)).map_err(|error| self.failed(name, error))
    }

    fn remove(&self, name: &str) -> Result<()> {
        let path = self.path.join(name);
        let removed = match path.symlink_metadata() {
            Ok(found) if found.is_dir() => fs::remove_dir_all(path),
            Ok(_) => fs::remove_file(path),
            Err(_) => Ok(()),
        };
        removed.map_err(|error| self.failed(name, error))
    }

    fn failed(&self, name: &str, error: io::Error) -> Error {
        Error::of(&self.path.join(name).display().to_string(), error)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        // The next run deletes what this one cannot.
        let _ = self.remove(SCRATCH);
    }
}

fn create_folder(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}
