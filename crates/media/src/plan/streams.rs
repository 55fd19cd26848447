//! Audio streams in a media plan.

use super::{EndId, MediaPlan, ProcessorPlan};
use crate::external::StreamLink;

/// One audio stream of a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreamPlan {
    /// The party whose audio is the inbound track. The audio that it hears is the outbound track.
    pub of: EndId,
    /// The end whose audio is relayed to that party.
    pub peer: Option<EndId>,
    /// The party hears the stream.
    pub plays: bool,
    pub link: Option<StreamLink>,
}

impl ProcessorPlan {
    /// Stands for all streams of a party, until [`MediaPlan::attach_streams`] replaces it.
    pub fn stream(of: EndId, may_play: bool) -> ProcessorPlan {
        ProcessorPlan::Stream(StreamPlan { of, peer: None, plays: may_play, link: None })
    }
}

impl MediaPlan {
    /// Replaces the stand-in for streams with one processor for each link. The first duplex link plays in place of
    /// silence.
    pub fn attach_streams(&mut self, links: &[StreamLink]) {
        let stand_in = self.processors.extract_if(.., |one| matches!(one, ProcessorPlan::Stream(_))).last();
        let Some(ProcessorPlan::Stream(StreamPlan { of, plays: may_play, .. })) = stand_in else { return };
        let is_transcoded =
            |from: &EndId| self.processors.contains(&ProcessorPlan::Transcoder { from: *from, to: of });
        let peer = self.source_of(of).filter(|from| !is_transcoded(from));
        for link in links {
            let plays = may_play && link.0.is_duplex() && self.remove_silence(of);
            self.processors.push(ProcessorPlan::Stream(StreamPlan {
                of,
                peer,
                plays,
                link: Some(link.clone()),
            }));
        }
    }

    /// Removes the player of silence for an end. False if the end has none, or hears a clip.
    fn remove_silence(&mut self, end: EndId) -> bool {
        let is_clip =
            |one: &ProcessorPlan| matches!(one, ProcessorPlan::Player { to, clip: Some(_) } if *to == end);
        let silence = ProcessorPlan::Player { to: end, clip: None };
        !self.processors.iter().any(is_clip)
            && self.processors.extract_if(.., |one| *one == silence).count() > 0
    }
}
