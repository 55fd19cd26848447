//! G.722 frames of several streams, which are coded in step before their sessions ask for them.
//!
//! Queueing a frame changes nothing in its stream. A coder takes a result only if its state and its input equal those
//! of the job, and otherwise codes the frame itself. So a packet that the relay then drops, or a frame that it never
//! sends, costs only time.

use super::g722::G722;
use super::g722::in_step::{self, Job, LANES};
use super::{Decoder, Encoder};
use crate::band::{Band, Pcm, Resampler};
use crate::processor::FRAME;

/// Up to eight frames to decode, and as many to encode. The default is empty, and has allocated nothing.
#[derive(Debug, Default)]
pub struct G722Batch {
    decoding: Jobs<G722>,
    encoding: Jobs<EncoderInput>,
}

#[derive(Debug)]
struct Jobs<I> {
    /// The input of each job.
    inputs: Vec<I>,
    jobs: Vec<Job>,
    is_done: bool,
}

#[derive(Debug)]
struct EncoderInput {
    state: G722,
    frame: Pcm,
    /// For a narrowband frame, the resampler before and after it.
    resamplers: Option<[Resampler; 2]>,
}

impl<I> Default for Jobs<I> {
    fn default() -> Self {
        Jobs { inputs: Vec::new(), jobs: Vec::new(), is_done: false }
    }
}

impl<I> Jobs<I> {
    fn with_capacity() -> Self {
        Jobs { inputs: Vec::with_capacity(LANES), jobs: Vec::with_capacity(LANES), is_done: false }
    }

    fn has_room(&self) -> bool {
        !self.is_done && self.jobs.len() < LANES
    }

    fn push(&mut self, input: I, job: Job) {
        self.inputs.push(input);
        self.jobs.push(job);
    }

    fn run(&mut self, code: fn(&mut [Job])) {
        if !self.is_done {
            code(&mut self.jobs);
            self.is_done = true;
        }
    }

    fn results(&self) -> impl Iterator<Item = (&I, &Job)> {
        self.inputs.iter().zip(&self.jobs).take_while(|_| self.is_done)
    }

    fn clear(&mut self) {
        self.inputs.clear();
        self.jobs.clear();
        self.is_done = false;
    }
}

impl G722Batch {
    /// The frames of one direction that are coded at once.
    pub(crate) const FRAMES: usize = LANES;

    pub(crate) fn with_capacity() -> Self {
        G722Batch { decoding: Jobs::with_capacity(), encoding: Jobs::with_capacity() }
    }

    /// Queues the first 20 ms of a payload, if it is G.722 and has that much.
    pub(crate) fn queue_payload(&mut self, decoder: &Decoder, payload: &[u8]) {
        if let (Decoder::G722(state, _), Some(octets)) = (decoder, payload.first_chunk())
            && self.decoding.has_room()
        {
            let job = Job { state: G722::clone(state), samples: [[0; 2]; FRAME], octets: *octets };
            self.decoding.push(G722::clone(state), job);
        }
    }

    /// Queues a frame, if the encoder is one for G.722.
    pub(crate) fn queue_frame(&mut self, encoder: &Encoder, frame: Pcm) {
        let Encoder::G722(state, resampler) = encoder else { return };
        if !self.encoding.has_room() {
            return;
        }
        let mut resamplers = match (frame.band(), resampler.as_deref()) {
            (Band::Wide, None) => None,
            (Band::Narrow, Some(resampler)) => Some([resampler.clone(), resampler.clone()]),
            // The stream changes its band with this frame.
            _ => return,
        };
        let mut job = Job { state: G722::clone(state), samples: [[0; 2]; FRAME], octets: [0; FRAME] };
        match &mut resamplers {
            Some([_, after]) => job.samples.as_flattened_mut().copy_from_slice(&after.convert(&frame)),
            None => job.samples.as_flattened_mut().copy_from_slice(&frame),
        }
        self.encoding.push(EncoderInput { state: G722::clone(state), frame, resamplers }, job);
    }

    pub(crate) fn is_decoding_full(&self) -> bool {
        !self.decoding.has_room()
    }

    pub(crate) fn decode(&mut self) {
        self.decoding.run(in_step::decode);
    }

    pub(crate) fn encode(&mut self) {
        self.encoding.run(in_step::encode);
    }

    pub(crate) fn clear(&mut self) {
        self.decoding.clear();
        self.encoding.clear();
    }

    /// If the start of this payload has been decoded, advances the decoder, and returns the samples and the rest.
    pub(super) fn take_samples<'a>(&self, state: &mut G722, payload: &'a [u8]) -> Option<(&[i16], &'a [u8])> {
        let (octets, rest) = payload.split_first_chunk()?;
        let (_, job) =
            self.decoding.results().find(|(before, job)| *before == state && job.octets == *octets)?;
        state.clone_from(&job.state);
        Some((job.samples.as_flattened(), rest))
    }

    /// If this frame has been encoded, advances the encoder, and returns the octets.
    pub(super) fn take_octets(&self, encoder: &mut Encoder, frame: &Pcm) -> Option<&[u8; FRAME]> {
        let Encoder::G722(state, resampler) = encoder else { return None };
        let (input, job) = self.encoding.results().find(|(input, _)| {
            let before = input.resamplers.as_ref().map(|[before, _]| before);
            input.state == **state && input.frame == *frame && before == resampler.as_deref()
        })?;
        G722::clone_from(state, &job.state);
        if let (Some(resampler), Some([_, after])) = (resampler, &input.resamplers) {
            Resampler::clone_from(resampler, after);
        }
        Some(&job.octets)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{Coding, ENCODED_MAX};

    #[test]
    fn a_result_is_taken_only_once_it_is_done_and_only_for_the_same_state_and_input() {
        let [frame, other] = [900, -900].map(|sample| Pcm::new(Band::Narrow, [sample; FRAME]));
        let (mut batch, mut encoder) = (G722Batch::default(), Encoder::new(Coding::G722));
        encoder.encode(&other, &mut [0; ENCODED_MAX]);
        batch.queue_frame(&encoder, frame);
        batch.queue_payload(&Decoder::new(Coding::G722), &[7; 240]);
        let mut state = G722::default();
        assert!(batch.take_octets(&mut encoder, &frame).is_none());
        assert!(batch.take_samples(&mut state, &[7; 240]).is_none());
        batch.encode();
        batch.decode();
        let encoded = [other, frame, frame].map(|frame| batch.take_octets(&mut encoder, &frame).is_some());
        assert_eq!(encoded, [false, true, false]);
        let rest =
            [8, 7, 7].map(|octet| batch.take_samples(&mut state, &[octet; 240]).map(|(_, rest)| rest.len()));
        assert_eq!(rest, [None, Some(80), None]);
    }
}
