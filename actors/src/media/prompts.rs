//! The sounds that players play: those that ship, and tenants' own. Each is decoded when it is first wanted, off the threads that serve
//! calls.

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

/// Where a sound comes from.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum File {
    /// It ships under this name.
    Shipped(String),
    /// It is a tenant's.
    Own(FileHash),
}

/// Sounds that were played lately.
pub(crate) struct Sounds {
    cluster: Cluster,
    known: Mutex<HashMap<File, Samples>>,
    /// One is decoded at a time, for all who wait for it.
    loading: tokio::sync::Mutex<()>,
}

/// Samples that are kept at hand: over an hour, 64 MB.
const SAMPLES_MAX: usize = 32 * 1024 * 1024;

impl Sounds {
    pub(crate) fn new(cluster: Cluster) -> Sounds {
        Sounds { cluster, known: Mutex::default(), loading: tokio::sync::Mutex::default() }
    }

    /// Puts the samples into a tenant's plan; gives the files that have to be loaded first. A tenant's own sound comes before the one
    /// that ships under its name; one that there is not is as good as an empty one.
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

/// Loads those that ship before anybody waits for one.
pub(crate) async fn prepare(sounds: Arc<Sounds>) {
    let shipped = prompt::all_shipped().map(|(name, _)| File::Shipped(name.to_owned()));
    load(&sounds, shipped.collect()).await;
}

/// Loads and decodes files. One that can't be had is as good as an empty one.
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
                    tracing::error!(%hash, %error, "a sound can't be read");
                    None
                });
                tokio::task::spawn_blocking(move || audio::of_wav(&bytes?).ok())
            }
        };
        match decoded.await.ok().flatten() {
            Some(samples) => sounds.keep(file, samples.into()),
            None => tracing::error!(?file, "there is no such sound, or it can't be played"),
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
