//! The cache of prompts, both built-in and uploaded by tenants. A prompt is decoded on first use, on a blocking thread.

use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};

use tandem_callflow::Language;
use tandem_cluster::Cluster;
use tandem_integrations::speech::prompt_sets::{self, PromptAudio};
use tandem_media::audio::Audio;
use tandem_media::plan::MediaPlan;
use tandem_state::config::{Object, VoicemailMessage};
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{FileHash, State, TenantId};
use tandem_switching::call::{CALLER_NAME_SOURCE, VOICEMAIL_SOURCE_PREFIX};
use tokio::runtime::Handle;

use super::speech::is_speech;

/// The source of a prompt.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum PromptSource {
    /// A built-in prompt, by language and name.
    BuiltIn(Language, String),
    /// A file of a tenant or of the provider.
    File(FileHash),
    /// The voicemail message with this ID, which may be in a bundle.
    OlderMessage(TenantId, String),
}

/// The decoded samples of recently played prompts.
pub(crate) struct PromptCache {
    cluster: Cluster,
    cached: Mutex<HashMap<PromptSource, Audio>>,
    /// Serialises decoding, so that concurrent calls decode a prompt only once.
    loading: tokio::sync::Mutex<()>,
}

/// The capacity of the cache in samples: over an hour of wideband audio, 128 MB.
const SAMPLES_MAX: usize = 64 * 1024 * 1024;

impl PromptCache {
    pub(crate) fn new(cluster: Cluster) -> PromptCache {
        PromptCache { cluster, cached: Mutex::default(), loading: tokio::sync::Mutex::default() }
    }

    /// Fills a tenant's media plan with cached samples, and returns the files that must be loaded first. A tenant's
    /// prompt overrides the built-in one of the same name. A missing prompt plays as an empty one.
    pub(crate) fn fill_plan(
        &self,
        plan: &mut MediaPlan,
        state: &State,
        tenant: TenantId,
    ) -> Vec<PromptSource> {
        let mut to_load = Vec::new();
        for clip in
            plan.segments_mut().filter(|clip| clip.name != CALLER_NAME_SOURCE && !is_speech(&clip.name))
        {
            let id = clip.name.strip_prefix(VOICEMAIL_SOURCE_PREFIX);
            let own =
                id.and_then(|id| state.find::<VoicemailMessage>(tenant, id)).map(|message| message.sound);
            let own = own.or_else(|| Some(Object::played_as(state, tenant, &clip.name)?.hash));
            let older = id.filter(|_| state.bundles.has_messages(tenant));
            let file = own
                .map(PromptSource::File)
                .or_else(|| Some(PromptSource::OlderMessage(tenant, older?.to_owned())));
            let file = file.unwrap_or_else(|| built_in(state, tenant, &clip.name));
            clip.samples = self.cached(&file);
            to_load.extend(Some(file).filter(|_| clip.samples.is_none()));
        }
        to_load
    }

    /// The samples of a stored file.
    pub(crate) async fn file(&self, hash: FileHash) -> Option<Audio> {
        let file = PromptSource::File(hash);
        if self.cached(&file).is_none() {
            load(self, vec![file.clone()]).await;
        }
        self.cached(&file)
    }

    fn cached(&self, file: &PromptSource) -> Option<Audio> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner).get(file).cloned()
    }

    fn insert(&self, file: PromptSource, audio: Audio) {
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        let mut length = cached.values().chain([&audio]).map(|audio| audio.samples.len()).sum::<usize>();
        cached.retain(|_, other| {
            let fits = length <= SAMPLES_MAX;
            length -= if fits { 0 } else { other.samples.len() };
            fits
        });
        cached.insert(file, audio);
    }
}

/// A built-in prompt in the tenant's language.
fn built_in(state: &State, tenant: TenantId, name: &str) -> PromptSource {
    match prompt_sets::audio(state, state.language_of(tenant), name) {
        PromptAudio::Uploaded(hash) => PromptSource::File(hash),
        PromptAudio::Shipped(language) => PromptSource::BuiltIn(language, name.to_owned()),
    }
}

/// Loads and decodes files into the cache. A file that cannot be loaded plays as an empty one.
pub(crate) async fn load(cache: &PromptCache, files: Vec<PromptSource>) {
    for file in files {
        // A bucket may be slow, and the prompts of other calls must not wait for it.
        let is_moved = match &file {
            PromptSource::BuiltIn(..) => false,
            PromptSource::File(hash) => cache.cluster.view().object_stores.moved_file(*hash).is_some(),
            PromptSource::OlderMessage(..) => true,
        };
        let _loading = if is_moved { None } else { Some(cache.loading.lock().await) };
        if cache.cached(&file).is_some() {
            continue;
        }
        let decoded = match &file {
            PromptSource::BuiltIn(language, name) => {
                let (language, name) = (*language, name.clone());
                tokio::task::spawn_blocking(move || {
                    Audio::from_wav(&prompt_sets::shipped(language, &name)?).ok()
                })
            }
            PromptSource::OlderMessage(tenant, id) => {
                let (cluster, key) =
                    (cache.cluster.clone(), AudioKey::new(*tenant, AudioKind::Voicemail, id));
                tokio::task::spawn_blocking(move || {
                    let found = cluster.audio().find(&cluster.view(), &key).ok()??;
                    Audio::from_wav(&Handle::current().block_on(cluster.file(found.audio_file())).ok()??).ok()
                })
            }
            PromptSource::File(hash) => {
                let bytes = cache.cluster.file(*hash).await.unwrap_or_else(|error| {
                    tracing::error!(alert = "audio_lost", %hash, %error, "cannot read an audio file");
                    None
                });
                tokio::task::spawn_blocking(move || Audio::from_wav(&bytes?).ok())
            }
        };
        match decoded.await.ok().flatten() {
            Some(audio) => cache.insert(file, audio),
            None => tracing::error!(
                alert = "audio_lost",
                ?file,
                "the prompt is missing or is not a playable WAV file"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_built_in_prompt_can_be_decoded() {
        for (name, file) in tandem_callflow::prompt::all_shipped() {
            assert!(Audio::from_wav(file).is_ok_and(|audio| audio.samples.len() > 2_000), "{name}");
        }
    }
}
