//! Text-to-speech for the `say` step. The audio of a fixed text becomes one of the tenant's objects. A text with
//! variables, and its audio, exist only in the memory of their call.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_integrations::speech::SpeechClient;
use tandem_media::audio::Audio;
use tandem_media::plan::MediaPlan;
use tandem_state::commerce::{Action, Allowance, TenantAction};
use tandem_state::config::{ConfigChange, Kind, Object, Reference};
use tandem_state::{Command, State, TenantId};
use tandem_switching::call::{PRIVATE_SPEECH_SOURCE_PREFIX, SPEECH_SOURCE_PREFIX};
use tokio::sync::OnceCell;

use crate::calls::Calls;

/// The names of cached objects start with this.
const CACHE_PREFIX: &str = "say-cache-";
/// The most cached objects of a tenant. The oldest makes room.
const CACHED_MAX: usize = 200;
/// The most fixed texts that a node is fetching, for one tenant and for all.
const TENANT_FETCHES_MAX: usize = 20;
const FETCHES_MAX: usize = 200;

type Fetch = Arc<OnceCell<Option<Audio>>>;

/// The fixed texts that this node is fetching, by tenant and object name. Calls share each request.
#[derive(Default)]
pub(crate) struct SpeechFetches(Mutex<HashMap<(TenantId, String), Fetch>>);

impl SpeechFetches {
    fn join(&self, key: &(TenantId, String)) -> Option<Fetch> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let has_room =
            all.len() < FETCHES_MAX && all.keys().filter(|(of, _)| *of == key.0).count() < TENANT_FETCHES_MAX;
        (has_room || all.contains_key(key)).then(|| Arc::clone(all.entry(key.clone()).or_default()))
    }

    fn finish(&self, key: &(TenantId, String)) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(key);
    }
}

/// A call's last text-to-speech, by source name. Each later media plan with the same clip needs it again.
#[derive(Default)]
pub(crate) struct LastSpeech(Mutex<Option<(String, Audio)>>);

impl LastSpeech {
    /// Fills in the plan's text-to-speech. Returns its source name if the audio must be fetched first.
    pub(crate) fn fill_plan(&self, plan: &mut MediaPlan) -> Option<String> {
        let segment = plan.segments_mut().find(|segment| is_speech(&segment.name))?;
        let last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        segment.samples =
            last.as_ref().filter(|(name, _)| *name == segment.name).map(|(_, audio)| audio.clone());
        segment.samples.is_none().then(|| segment.name.clone())
    }

    /// Fetches a source's audio. Returns false if the step must fall back to its prompts.
    pub(crate) async fn fetch(&self, calls: &Arc<Calls>, tenant: TenantId, source: String) -> bool {
        let Some(audio) = audio_of(calls, tenant, &source).await else {
            metrics::counter!("tandem_speech_fallbacks_total").increment(1);
            return false;
        };
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((source, audio));
        true
    }
}

pub(super) fn is_speech(source: &str) -> bool {
    source.starts_with(SPEECH_SOURCE_PREFIX) || source.starts_with(PRIVATE_SPEECH_SOURCE_PREFIX)
}

async fn audio_of(calls: &Arc<Calls>, tenant: TenantId, source: &str) -> Option<Audio> {
    let client = SpeechClient::of_tenant(&calls.egress, &calls.node.cluster.view(), tenant)?;
    let client = Some(client).filter(|client| client.service.speaks())?;
    let audio = async {
        match source.strip_prefix(PRIVATE_SPEECH_SOURCE_PREFIX) {
            Some(text) => Audio::from_wav(&speak(calls, &client, tenant, text).await?).ok(),
            None => fixed_text(calls, &client, tenant, source.strip_prefix(SPEECH_SOURCE_PREFIX)?).await,
        }
    };
    let limit_ms = client.service.say_timeout.0;
    tokio::time::timeout(Duration::from_millis(limit_ms), audio).await.unwrap_or_else(|_| {
        client.report(Some(&format!("text-to-speech for a call took longer than {limit_ms} ms")));
        None
    })
}

/// Asks the service, unless the tenant has reached its daily limit.
async fn speak(calls: &Calls, client: &SpeechClient, tenant: TenantId, text: &str) -> Option<Vec<u8>> {
    let cluster = &calls.node.cluster;
    if Allowance::Speech.limit(&cluster.view(), tenant).is_some() {
        let take = Action::Tenant(tenant, TenantAction::Take(Allowance::Speech));
        cluster
            .propose(tandem_state::Principal::Node(cluster.node_id()), None, take.into())
            .await
            .ok()?
            .outcome
            .ok()?;
    }
    client.speak(text).await.ok()
}

/// The request outlives the call's timeout, so that even a slow server's audio is cached for the next call.
async fn fixed_text(
    calls: &Arc<Calls>,
    client: &SpeechClient,
    tenant: TenantId,
    text: &str,
) -> Option<Audio> {
    let name = format!("{CACHE_PREFIX}{}", client.fingerprint(text));
    let cached = calls.node.cluster.view().find::<Object>(tenant, &name).map(|object| object.hash);
    if let Some(hash) = cached
        && let Some(audio) = calls.media.prompts.file(hash).await
    {
        return Some(audio);
    }
    let key = (tenant, name);
    let fetch = calls.media.speech.join(&key)?;
    let (calls, client, text) = (Arc::clone(calls), client.clone(), text.to_owned());
    let task = async move { fetch.get_or_init(|| fetch_once(calls, client, key, text)).await.clone() };
    tokio::spawn(task).await.ok().flatten()
}

async fn fetch_once(
    calls: Arc<Calls>,
    client: SpeechClient,
    key: (TenantId, String),
    text: String,
) -> Option<Audio> {
    let wav = speak(&calls, &client, key.0, &text).await;
    let audio = wav.as_ref().and_then(|wav| Audio::from_wav(wav).ok());
    tokio::spawn(async move {
        if let Some(wav) = wav {
            store(&calls, &key, text, wav).await;
        }
        calls.media.speech.finish(&key);
    });
    audio
}

/// Caches audio as an object. After a failure, or without storage, the next call asks the server again.
async fn store(calls: &Calls, (tenant, name): &(TenantId, String), text: String, wav: Vec<u8>) -> Option<()> {
    let (cluster, bytes) = (&calls.node.cluster, u64::try_from(wav.len()).ok()?);
    cluster.view().has_storage(*tenant, bytes).then_some(())?;
    let hash = cluster.store_file(wav).await.ok()?;
    let view = cluster.view();
    let owner = &view.tenant(*tenant)?.name;
    let mut changes =
        Vec::from_iter(evicted(&view, *tenant).map(|old| ConfigChange::remove::<Object>(owner.clone(), old)));
    changes.push(ConfigChange::put(
        owner.clone(),
        Object { name: name.clone(), display_name: None, hash, bytes, created: view.time, text },
    ));
    calls.node.propose(Command::Configure { changes }).await.map(drop)
}

/// The cached object that must make room for another.
fn evicted(state: &State, tenant: TenantId) -> Option<&str> {
    let is_unused = |name: &str| {
        state.referring_to(tenant, &Reference { kind: Kind::Object, key: name.to_owned() }).next().is_none()
    };
    let cached = state
        .all_of::<Object>(tenant)
        .filter(|one| one.name.starts_with(CACHE_PREFIX) && is_unused(&one.name));
    let cached: Vec<&Object> = cached.collect();
    let is_full = cached.len() >= CACHED_MAX;
    cached.into_iter().min_by_key(|one| one.created).filter(|_| is_full).map(|one| one.name.as_str())
}
