//! Finds prompts and music. Asterisk names a file without its ending, and without the folder of its language.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::Audio;
use crate::report::{Item, Report};
use crate::tree::{Tree, audio_stem};

pub(crate) struct Sounds<'a> {
    tree: &'a Tree,
    /// The paths of the audio files without their endings, by their last part.
    stems: BTreeMap<String, BTreeSet<String>>,
}

impl<'a> Sounds<'a> {
    pub(crate) fn new(tree: &'a Tree) -> Sounds<'a> {
        let mut stems: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for stem in tree.paths().iter().filter_map(|path| audio_stem(path)) {
            stems.entry(last_part(stem).to_owned()).or_default().insert(stem.to_owned());
        }
        Sounds { tree, stems }
    }

    /// The file of a prompt such as `custom/welcome`, if possible in this language. Empty if there is none.
    pub(crate) fn find(&self, name: &str, language: &str) -> String {
        let own = format!("{language}/{name}");
        let stems =
            self.stems.get(last_part(name)).into_iter().flatten().filter(|stem| ends_with(stem, name));
        let best = stems.min_by_key(|stem| (!ends_with(stem, &own), stem.len()));
        best.map(|stem| self.tree.audio(stem)).unwrap_or_default()
    }

    /// The prompts in the folders `custom`, where installations keep their own.
    pub(super) fn custom_prompts(&self, report: &Report) -> Vec<Audio> {
        let names = self.stems.values().flatten().filter_map(|stem| stem.get(stem.rfind("/custom/")? + 1..));
        let prompt = |name: &str| {
            let audio = self.find(name, "en");
            Audio { item: report.add("prompt", audio.as_str()), name: name.to_owned(), audio }
        };
        names.collect::<BTreeSet<&str>>().into_iter().map(prompt).collect()
    }

    /// The folders in `moh` that have audio. `moh` itself is named `default`.
    pub(crate) fn music_folders(&self) -> BTreeSet<&str> {
        let folders = self.stems.values().flatten().filter_map(|stem| {
            let mut folders = stem.rsplit('/').skip(1);
            match (folders.next()?, folders.next()) {
                ("moh", _) => Some("default"),
                (name, Some("moh")) if !name.starts_with('.') => Some(name),
                _ => None,
            }
        });
        folders.collect()
    }

    /// A class of music that plays the files of a folder, such as `moh` or `/var/lib/asterisk/moh/jazz`.
    pub(crate) fn music(
        &self,
        item: Item,
        name: &str,
        mode: &str,
        folder: &str,
        report: &Report,
    ) -> Option<Audio> {
        if !["", "files", "quietmp3", "mp3", "mp3nb", "quietmp3nb"].contains(&mode) {
            report.reject(item, "It plays a stream or a playlist, and not the files of a folder.");
            return None;
        }
        let folder =
            folder.trim_start_matches("/var/lib/asterisk/").trim_start_matches("/usr/share/asterisk/");
        let is_inside =
            |stem: &&String| ends_with(stem.rsplit_once('/').unwrap_or_default().0, folder.trim_matches('/'));
        let stems: Vec<&String> = self.stems.values().flatten().filter(is_inside).collect();
        if stems.len() > 1 {
            report.approximate(item, format!("Only the first of its {} pieces plays.", stems.len()));
        }
        let audio = stems.first().map(|stem| self.tree.audio(stem)).unwrap_or_default();
        Some(Audio { item, name: name.to_owned(), audio })
    }
}

fn last_part(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or_default()
}

/// Whether `end` is the last whole parts of a path.
fn ends_with(path: &str, end: &str) -> bool {
    path.strip_suffix(end).is_some_and(|start| start.is_empty() || start.ends_with('/'))
}
