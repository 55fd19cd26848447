//! Uploads the audio files that are new or have changed at the source, and sets the opening balance.

use std::path::{Component, Path};

use serde_json::json;

use super::merge::short;
use super::{Fault, JSON, Job, Loader, encode, parse, text};
use crate::folder::{AudioFile, Outcome};
use crate::writer::{audio, hash};

impl Loader<'_, '_> {
    /// A file that is refused does not stop the load. The tenant's report says so.
    pub(super) fn load_file(&mut self, job: &mut Job<'_>, file: &AudioFile) -> Result<(), Fault> {
        let (target, name) = (file.target(), &job.listed.name);
        let path = match file.kind.as_str() {
            "greeting" => format!("{}/greetings/{}/{}", job.base, encode(&file.mailbox), encode(&file.name)),
            _ => format!("{}/objects/{}", job.base, encode(&file.name)),
        };
        match if file.kind == "message" {
            self.load_message(job, file)
        } else {
            self.upload(job, file, &path)
        } {
            Ok(sign) => self.loaded.changes.extend(sign.map(|sign| format!("{sign} {name}: {target}"))),
            Err(Fault::Refused(_, why)) => {
                for object in job.objects.iter_mut().filter(|object| object.target.as_ref() == Some(&target))
                {
                    (object.result, object.target) = (Outcome::NotTaken, None);
                    object.note = Some(format!("The cluster refuses its audio: {why}."));
                }
                self.loaded.failures.push(format!("{name}: {}: {why}", file.path));
                // Call flows must name files that exist.
                if file.is_played() && !self.dry_run && self.get(&path)?.is_none() {
                    self.send("PUT", &path, "audio/wav", audio::silence())?;
                }
            }
            Err(fatal) => return Err(fatal),
        }
        Ok(())
    }

    pub(super) fn read(&self, file: &AudioFile) -> Result<Vec<u8>, Fault> {
        if !Path::new(&file.path).components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(Fault::Refused(422, "is outside the folder".to_owned()));
        }
        std::fs::read(self.folder.join(&file.path)).map_err(|error| Fault::Refused(422, error.to_string()))
    }

    /// Returns the sign of the change, if there is one.
    fn upload(&mut self, job: &mut Job<'_>, file: &AudioFile, path: &str) -> Result<Option<char>, Fault> {
        let (bytes, target) = (self.read(file)?, file.target());
        let (source, before) =
            (short(&hash(&bytes)), job.prints.get(&target).map(|(a, b)| (a.to_owned(), b.to_owned())));
        if before.as_ref().is_some_and(|(before, _)| *before == source) {
            return Ok(None);
        }
        let present = self.get(path)?.map(|stored| short(&hash(stored)));
        if let Some((_, loaded)) =
            before.filter(|(_, loaded)| ![Some(loaded), Some(&source)].contains(&present.as_ref()))
        {
            self.warn_of_conflict(job, &target);
            job.prints.set(&target, &source, &loaded);
            return Ok(None);
        }
        let stored = match self.dry_run {
            true => source.clone(),
            false => short(text(&parse(&self.send("PUT", path, "audio/wav", bytes)?), "hash")),
        };
        job.prints.set(&target, &source, &stored);
        Ok(present.map_or(Some('+'), |present| (present != stored).then_some('~')))
    }

    pub(super) fn set_balance(&mut self, job: &mut Job<'_>) -> Result<(), Fault> {
        let (name, before) = (&job.listed.name, job.prints.get("balance").map(|(before, _)| before));
        let Some(balance) = job.listed.balance.as_ref().filter(|balance| before != Some(balance)) else {
            return Ok(());
        };
        let (path, body) =
            (format!("{}/migration/balance", job.base), json!({"balance": balance}).to_string());
        match if self.dry_run { Ok(Vec::new()) } else { self.send("PUT", &path, JSON, body.into()) } {
            Ok(_) => self.loaded.changes.push(format!("~ {name}: balance {balance}")),
            // It is named once, because no later load can book it either.
            Err(Fault::Refused(409, why)) => {
                let advice = "book the difference with `tandem account adjust`";
                self.loaded.failures.push(format!("{name}: balance {balance}: {why}; {advice}"));
            }
            Err(Fault::Refused(_, why)) => {
                self.loaded.failures.push(format!("{name}: balance {balance}: {why}"));
                return Ok(());
            }
            Err(fatal) => return Err(fatal),
        }
        job.prints.set("balance", balance, "");
        Ok(())
    }
}
