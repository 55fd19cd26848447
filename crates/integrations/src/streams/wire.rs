//! The queues between a media worker and a stream's task.

use std::sync::atomic::{AtomicBool, Ordering};

use crossbeam_queue::ArrayQueue;
use tandem_callflow::{Stream, StreamFormat, StreamTracks};
use tandem_media::band::Band;
use tandem_media::external::{Direction, StreamMedia};
use tokio::sync::Notify;

/// 20 ms of audio. A narrowband frame uses the first half.
pub(super) type Frame = [i16; 320];

/// The frames that wait for the server, as while it connects. Beyond this the oldest are dropped.
const UPSTREAM_FRAMES: usize = 100;
/// The frames that are ready to be played. The rest of the bot's audio waits in the playout.
const DOWNSTREAM_FRAMES: usize = 15;

/// One stream's audio in both directions.
#[derive(Debug)]
pub struct Wire {
    pub(super) format: StreamFormat,
    pub(super) tracks: StreamTracks,
    is_duplex: bool,
    is_muted: AtomicBool,
    pub(super) upstream: ArrayQueue<(Direction, Frame)>,
    pub(super) downstream: ArrayQueue<Frame>,
    /// Signals a new frame in `upstream`.
    pub(super) arrival: Notify,
}

impl Wire {
    pub fn new(settings: &Stream) -> Wire {
        Wire {
            format: settings.format.unwrap_or_default(),
            tracks: settings.sent_tracks(),
            is_duplex: !settings.listen_only,
            is_muted: AtomicBool::new(false),
            upstream: ArrayQueue::new(UPSTREAM_FRAMES),
            downstream: ArrayQueue::new(DOWNSTREAM_FRAMES),
            arrival: Notify::new(),
        }
    }

    /// A listener gets silence while the call is confidential. A bot is a party to the call, and keeps its audio.
    pub fn set_confidential(&self, is_confidential: bool) {
        self.is_muted.store(is_confidential && !self.is_duplex, Ordering::Relaxed);
    }

    /// The samples in 20 ms.
    pub(super) fn frame_len(&self) -> usize {
        match self.format {
            StreamFormat::Mulaw => 160,
            StreamFormat::Pcm16 => 320,
        }
    }
}

impl StreamMedia for Wire {
    fn band(&self) -> Band {
        match self.format {
            StreamFormat::Mulaw => Band::Narrow,
            StreamFormat::Pcm16 => Band::Wide,
        }
    }

    fn is_duplex(&self) -> bool {
        self.is_duplex
    }

    fn deliver(&self, direction: Direction, samples: &[i16]) {
        let is_unwanted = matches!(
            (self.tracks, direction),
            (StreamTracks::Inbound, Direction::Outbound) | (StreamTracks::Outbound, Direction::Inbound)
        );
        if !is_unwanted {
            let mut frame: Frame = [0; 320];
            if !self.is_muted.load(Ordering::Relaxed) {
                frame.iter_mut().zip(samples).for_each(|(to, from)| *to = *from);
            }
            self.upstream.force_push((direction, frame));
            self.arrival.notify_one();
        }
    }

    fn next_frame(&self, samples: &mut [i16]) {
        if let Some(frame) = self.downstream.pop() {
            samples.iter_mut().zip(frame).for_each(|(to, from)| *to = from);
        }
    }
}
