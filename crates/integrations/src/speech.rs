//! Speech: the client of OpenAI-compatible speech servers, the splitting of audio into turns, and the prompt sets of
//! the languages.

mod client;
pub mod prompt_sets;
mod turns;

use serde::{Deserialize, Serialize};
use tandem_cluster::Cluster;
use tandem_state::bundles::FileRef;

pub use client::SpeechClient;
pub use turns::{Channels, Turn};

/// Why a transcript's file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum TranscriptError {
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("no reachable node has the transcript")]
    Missing,
    #[error("the transcript's file is damaged")]
    Damaged,
}

/// The text of one turn. A transcript's file is a JSON array of these.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Segment {
    /// 0 for the left or only channel.
    pub channel: usize,
    pub start_ms: usize,
    pub end_ms: usize,
    pub text: String,
}

/// The text of all segments, without speakers.
pub fn plain_text(segments: &[Segment]) -> String {
    segments.iter().map(|segment| segment.text.as_str()).collect::<Vec<_>>().join(" ")
}

/// Reads the segments of a transcript. One without a file has none.
pub async fn read_segments(
    cluster: &Cluster,
    file: Option<FileRef>,
) -> Result<Vec<Segment>, TranscriptError> {
    let Some(file) = file else { return Ok(Vec::new()) };
    let bytes = cluster.file(file).await?;
    let bytes = bytes.ok_or(TranscriptError::Missing)?;
    serde_json::from_slice(&bytes).map_err(|_| TranscriptError::Damaged)
}
