//! A wire: by it a program beside the session hears somebody, and speaks to him.

use std::fmt::Debug;
use std::sync::Arc;

use crate::processor::FRAME;

/// 20 ms at 8 kHz.
pub type Samples = [i16; FRAME];

/// What was agreed for a fax that goes by T.38.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct T38 {
    /// The fastest modem, in bits a second.
    pub bit_rate: u16,
    /// Datagrams repeat earlier packets up to this length, in octets.
    pub datagram_max: u16,
}

/// The program's end of a wire. Media workers call it, so nothing here may wait or allocate.
pub trait Speaks: Debug + Send + Sync {
    /// Takes 20 ms of sound, and gives the next 20 ms; `None`: nothing is there yet.
    fn pass(&self, heard: Samples) -> Option<Samples>;

    /// 20 ms have passed in which datagrams took the place of sound.
    fn tick(&self, agreed: T38);

    /// Takes a datagram of the far party.
    fn hear_datagram(&self, datagram: &[u8]);

    /// Writes its next datagram into `out`, and gives the length.
    fn next_datagram(&self, out: &mut [u8]) -> Option<usize>;
}

/// To one of these; a copy leads there too.
#[derive(Debug, Clone)]
pub struct Wire(pub Arc<dyn Speaks>);

impl PartialEq for Wire {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::addr_eq(Arc::as_ptr(&self.0), Arc::as_ptr(&other.0))
    }
}

impl Eq for Wire {}
