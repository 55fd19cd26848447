//! The cache of prompts, both built-in and uploaded by tenants. A prompt is decoded on first use, on a blocking thread.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError};

use tandem_callflow::prompt;
use tandem_cluster::Cluster;
use tandem_media::audio;
use tandem_media::plan::MediaPlan;
use tandem_state::config::{Message, Object};
use tandem_state::{FileHash, State, TenantId};
use tandem_switching::call::{MESSAGE, NAME};

type Samples = Arc<[i16]>;

/// The source of a prompt.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum File {
    /// A built-in prompt, by name.
    Shipped(String),
    /// A tenant's file.
    Own(FileHash),
}

/// The decoded samples of recently played prompts.
pub(crate) struct Sounds {
    cluster: Cluster,
    known: Mutex<HashMap<File, Samples>>,
    /// Serialises decoding, so that concurrent calls decode a prompt only once.
    loading: tokio::sync::Mutex<()>,
}

/// The capacity of the cache in samples: over an hour of audio, 64 MB.
const SAMPLES_MAX: usize = 32 * 1024 * 1024;

impl Sounds {
    pub(crate) fn new(cluster: Cluster) -> Sounds {
        Sounds { cluster, known: Mutex::default(), loading: tokio::sync::Mutex::default() }
    }

    /// Fills a tenant's media plan with cached samples, and returns the files that must be loaded first. A tenant's
    /// prompt overrides the built-in one of the same name. A missing prompt plays as an empty one.
    pub(crate) fn put_into(&self, plan: &mut MediaPlan, state: &State, tenant: TenantId) -> Vec<File> {
        let mut to_load = Vec::new();
        for sound in plan.sounds_mut().filter(|sound| sound.name != NAME) {
            let message = sound.name.strip_prefix(MESSAGE).and_then(|id| state.find::<Message>(tenant, id));
            let own = message.map(|message| message.sound);
            let own = own.or_else(|| Some(state.find::<Object>(tenant, &sound.name)?.hash));
            let file = own.map_or_else(|| File::Shipped(sound.name.clone()), File::Own);
            sound.samples = self.known(&file);
            to_load.extend(Some(file).filter(|_| sound.samples.is_none()));
        }
        to_load
    }

    fn known(&self, file: &File) -> Option<Samples> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).get(file).cloned()
    }

    fn keep(&self, file: File, samples: Samples) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let mut length = known.values().map(|samples| samples.len()).sum::<usize>() + samples.len();
        known.retain(|_, other| {
            let fits = length <= SAMPLES_MAX;
            length -= if fits { 0 } else { other.len() };
            fits
        });
        known.insert(file, samples);
    }
}

/// Loads the built-in prompts before any call needs them.
pub(crate) async fn prepare(sounds: Arc<Sounds>) {
    let shipped = prompt::all_shipped().map(|(name, _)| File::Shipped(name.to_owned()));
    load(&sounds, shipped.collect()).await;
}

/// Loads and decodes files into the cache. A file that cannot be loaded plays as an empty one.
pub(crate) async fn load(sounds: &Sounds, files: Vec<File>) {
    for file in files {
        let _loading = sounds.loading.lock().await;
        if sounds.known(&file).is_some() {
            continue;
        }
        let decoded = match &file {
            File::Shipped(name) => {
                let bytes = prompt::shipped(name);
                tokio::task::spawn_blocking(move || audio::of_wav(bytes?).ok())
            }
            File::Own(hash) => {
                let bytes = sounds.cluster.file(*hash).await.unwrap_or_else(|error| {
                    tracing::error!(%hash, %error, "cannot read an audio file");
                    None
                });
                tokio::task::spawn_blocking(move || audio::of_wav(&bytes?).ok())
            }
        };
        match decoded.await.ok().flatten() {
            Some(samples) => sounds.keep(file, samples.into()),
            None => tracing::error!(?file, "the prompt is missing or is not a playable WAV file"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_sound_that_ships_can_be_played() {
        for (name, file) in prompt::all_shipped() {
            assert!(audio::of_wav(file).is_ok_and(|samples| samples.len() > 1_000), "{name}");
        }
    }
}
