//! Uploads old voicemail once, and follows what its owner does with it at the source between two loads.
//!
//! A message's fingerprint is `STATE:ID` under the name `message FOLDER/TIME-HASH.ENDING`. The hash is of its path at
//! the source, which changes when Asterisk renumbers a mailbox or moves a message to another folder.

use std::collections::BTreeSet;

use serde_json::json;

use super::merge::Fingerprints;
use super::{Fault, JSON, Job, Loader, encode, parse, text};
use crate::folder::AudioFile;

const KIND: &str = "message ";
const NEW: &str = "new";
const HEARD: &str = "heard";
const DELETED: &str = "deleted";

fn name_of(file: &AudioFile) -> String {
    format!("{KIND}{}", file.path)
}

/// The mailbox and the time of a message.
fn identity(name: &str) -> &str {
    name.rsplit_once('-').map_or(name, |(identity, _)| identity)
}

/// Gives each moved message's fingerprint its new name. Returns the names of the messages that the source lacks.
fn follow_moves(prints: &mut Fingerprints, present: &BTreeSet<String>) -> Vec<String> {
    let is_absent = |name: &&String| name.starts_with(KIND) && !present.contains(*name);
    let mut absent: Vec<String> = prints.0.keys().filter(is_absent).cloned().collect();
    absent.retain(|old| {
        let mut alike =
            present.range(identity(old).to_owned()..).take_while(|new| identity(new) == identity(old));
        let Some(new) = alike.find(|new| !prints.0.contains_key(*new)) else { return true };
        let print = prints.0.remove(old).unwrap_or_default();
        prints.0.insert(new.clone(), print);
        false
    });
    absent
}

impl Loader<'_, '_> {
    /// A message that was deleted at the source is named and counts as heard. A load deletes nothing.
    pub(super) fn follow_mailboxes(&mut self, job: &mut Job<'_>) -> Result<(), Fault> {
        let present = job.listed.files.iter().filter(|file| file.kind == "message").map(name_of).collect();
        let mut absent = follow_moves(&mut job.prints, &present);
        absent.retain(|name| job.prints.get(name).is_some_and(|(state, _)| state != DELETED));
        let tenant = &job.listed.name;
        if !absent.is_empty() && (present.is_empty() || job.listed.missing_audio > 0) {
            let why = "the import lacks voicemail that an earlier one had, which stays as it is";
            self.loaded.warnings.push(format!("{tenant}: {why}"));
            return Ok(());
        }
        for name in absent {
            let id = job.prints.get(&name).map(|(_, id)| id.to_owned()).unwrap_or_default();
            if let Some(message) = self.get(&format!("{}/messages/{}", job.base, encode(&id)))? {
                let message = parse(&message);
                let [time, mailbox] = ["time", "extension"].map(|field| text(&message, field));
                self.mark_heard(job, &id)?;
                let result = "was deleted at the source; it counts as heard, and stays until you delete it";
                self.loaded
                    .warnings
                    .push(format!("{tenant}: message of {time} in mailbox {mailbox} {result}"));
            }
            job.prints.set(&name, DELETED, &id);
        }
        Ok(())
    }

    /// A message is uploaded once, so one that its owner has deleted in Tandem stays deleted.
    pub(super) fn load_message(
        &mut self,
        job: &mut Job<'_>,
        file: &AudioFile,
    ) -> Result<Option<char>, Fault> {
        let (name, state) = (name_of(file), if file.heard { HEARD } else { NEW });
        let (sign, id) = match job.prints.get(&name) {
            Some((before, _)) if before != NEW || !file.heard => return Ok(None),
            Some((_, id)) => (self.mark_heard(job, id)?.then_some('~'), id.to_owned()),
            None if self.dry_run => return Ok(Some('+')),
            None => {
                let [mailbox, name, time, from] =
                    [&file.mailbox, &file.name, &file.time, &file.from].map(|one| encode(one));
                let query =
                    format!("mailbox={mailbox}&time={time}&from={from}&name={name}&heard={}", file.heard);
                let (path, bytes) = (format!("{}/migration/messages?{query}", job.base), self.read(file)?);
                (Some('+'), text(&parse(&self.send("POST", &path, "audio/wav", bytes)?), "id").to_owned())
            }
        };
        job.prints.set(&name, state, &id);
        Ok(sign)
    }

    /// Returns whether Tandem still has the message.
    fn mark_heard(&mut self, job: &Job<'_>, id: &str) -> Result<bool, Fault> {
        if self.dry_run {
            return Ok(true);
        }
        let path = format!("{}/messages/{}", job.base, encode(id));
        match self.send("PUT", &path, JSON, json!({"heard": true}).to_string().into()) {
            Err(Fault::Refused(404, _)) => Ok(false),
            other => other.map(|_| true),
        }
    }
}
