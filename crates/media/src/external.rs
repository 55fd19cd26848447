//! The interfaces through which the fax process, the G.729 encoder and audio streams exchange media with one end of a
//! session.

use std::fmt::Debug;
use std::sync::Arc;

use crate::band::Band;
use crate::processor::FRAME;

/// 20 ms at 8 kHz.
pub type Samples = [i16; FRAME];

/// Negotiated T.38 fax parameters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct T38 {
    /// Maximum modem rate in bits per second.
    pub bit_rate: u16,
    /// Maximum datagram size in octets, which limits redundancy.
    pub datagram_max: u16,
}

/// The external program's side of the link. Media workers call these methods, so they must not block or allocate.
pub trait ExternalMedia: Debug + Send + Sync {
    /// Delivers 20 ms of received audio and returns the next 20 ms to send, or `None` if none is ready.
    fn exchange_audio(&self, received: Samples) -> Option<Samples>;

    /// Called every 20 ms while T.38 datagrams replace audio.
    fn tick(&self, params: T38);

    /// Delivers a datagram from the remote party.
    fn receive_datagram(&self, datagram: &[u8]);

    /// Writes the next datagram to send into `out` and returns its length.
    fn next_datagram(&self, out: &mut [u8]) -> Option<usize>;
}

/// A shared handle to an [`ExternalMedia`]. Clones compare equal.
#[derive(Debug, Clone)]
pub struct ExternalLink(pub Arc<dyn ExternalMedia>);

impl PartialEq for ExternalLink {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::addr_eq(Arc::as_ptr(&self.0), Arc::as_ptr(&other.0))
    }
}

impl Eq for ExternalLink {}

/// A track of an audio stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// The audio from the party.
    Inbound,
    /// The audio that the party hears.
    Outbound,
}

/// The server's side of an audio stream. Media workers call these methods, so they must not block or allocate.
pub trait StreamMedia: Debug + Send + Sync {
    /// The band of all frames.
    fn band(&self) -> Band;

    /// Whether the server sends audio too.
    fn is_duplex(&self) -> bool;

    /// Delivers 20 ms of a track.
    fn deliver(&self, direction: Direction, frame: &[i16]);

    /// Overwrites a frame of silence with the next 20 ms to play, if the server has sent any.
    fn next_frame(&self, frame: &mut [i16]);
}

/// A shared handle to a [`StreamMedia`]. Clones compare equal.
#[derive(Debug, Clone)]
pub struct StreamLink(pub Arc<dyn StreamMedia>);

impl PartialEq for StreamLink {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::addr_eq(Arc::as_ptr(&self.0), Arc::as_ptr(&other.0))
    }
}

impl Eq for StreamLink {}

/// 20 ms of G.729.
pub type G729Frame = [u8; 20];

/// The program that encodes G.729. Media workers call these methods, so they must not block.
pub trait G729Program: Debug + Send + Sync {
    /// A new encoder, unless the program has too many.
    fn open(&self) -> Option<Box<dyn G729Encoder>>;
}

/// One stream's encoder in that program.
pub trait G729Encoder: Debug + Send {
    /// Hands a frame over, and returns the oldest earlier one that has been encoded.
    fn exchange(&mut self, frame: Samples) -> Option<G729Frame>;
}

/// A shared handle to a [`G729Program`]. Clones compare equal.
#[derive(Debug, Clone)]
pub struct G729Link(pub Arc<dyn G729Program>);

impl PartialEq for G729Link {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::addr_eq(Arc::as_ptr(&self.0), Arc::as_ptr(&other.0))
    }
}

impl Eq for G729Link {}
