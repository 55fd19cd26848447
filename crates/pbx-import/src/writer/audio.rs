//! Lists the prompts, music, greetings and messages to upload, and puts headerless telephony audio into WAV files.

use jiff::Timestamp;
use tandem_state::config::Object;

use super::draft::List;
use super::{Writer, hash, line, sentence};
use crate::folder::AudioFile;
use crate::model::{Audio, Mailbox};
use crate::report::Item;

const MISSING: &str = "Its audio file is not among the given files.";
const GREETINGS: [&str; 4] = ["standard", "busy", "away", "name"];
/// WAVE format tags (RFC 2361).
const PCM: u16 = 1;
const A_LAW: u16 = 6;
const MU_LAW: u16 = 7;
const GSM: u16 = 0x31;

impl Writer<'_> {
    pub(super) fn write_audio(&mut self) {
        let pbx = self.pbx;
        for (kind, all) in [("prompt", &pbx.prompts), ("music", &pbx.music)] {
            for Audio { item, name: own, audio } in all {
                if let Some(name) = self.files.get(&(kind, own.as_str())) {
                    self.take(*item, format!("file {name}"));
                    continue;
                }
                let ending = self.ending(audio);
                let stem = own.rsplit('/').next().unwrap_or_default();
                let stem = crate::tree::audio_stem(stem).unwrap_or(stem);
                // A file with the name of a built-in prompt would replace that.
                let is_prefixed = kind == "music" || Object::is_built_in_prompt(&super::slug(stem));
                let name = self.names.new_name(
                    List::Files,
                    &if is_prefixed { format!("{kind}-{stem}") } else { stem.to_owned() },
                    own,
                );
                match ending.and_then(|ending| {
                    self.draft.put_file(&name).map(|()| ending).map_err(|why| sentence(&why))
                }) {
                    Ok(ending) => {
                        self.add_file(
                            *item,
                            &format!("{name}.{ending}"),
                            audio,
                            kind,
                            AudioFile { name: name.clone(), ..Default::default() },
                        );
                        self.files.insert((kind, own), name);
                    }
                    Err(why) => self.report.reject(*item, why),
                }
            }
        }
    }

    /// Tandem's name of a prompt or a class of music. A missing one is noted at `item`.
    pub(super) fn file_name(&self, item: Item, kind: &'static str, name: &str) -> Option<String> {
        let found = self.files.get(&(kind, name)).cloned();
        if found.is_none() && !name.is_empty() {
            self.note(item, format!("The {kind} `{}` is missing.", line(name, 100)));
        }
        found
    }

    pub(super) fn music(&self, item: Item, name: &str) -> Option<String> {
        let own = if name == "default" { None } else { self.file_name(item, "music", name) };
        own.or_else(|| (!name.is_empty()).then(|| "hold-music".to_owned()))
    }

    pub(super) fn write_mailbox_audio(&mut self, mailbox: &Mailbox, number: &str) {
        // A greeting or a message need not have a line of its own in the report.
        let lose =
            |writer: &Self, part: Item, why: String| match [mailbox.item, Item::default()].contains(&part) {
                true => writer.note(mailbox.item, format!("A greeting or a message is left out. {why}")),
                false => writer.report.reject(part, why),
            };
        let mut seen = std::collections::BTreeSet::new();
        for Audio { item, name, audio } in &mailbox.greetings {
            match self.ending(audio) {
                Ok(ending) if GREETINGS.contains(&name.as_str()) && seen.insert(name.clone()) => {
                    let file =
                        AudioFile { name: name.clone(), mailbox: number.to_owned(), ..Default::default() };
                    self.add_file(*item, &format!("{number}/{name}.{ending}"), audio, "greeting", file);
                }
                Ok(_) => lose(self, *item, "A mailbox has one greeting of each kind.".to_owned()),
                Err(why) => lose(self, *item, why),
            }
        }
        for message in &mailbox.messages {
            let time = Timestamp::from_second(message.time).ok().filter(|_| message.time > 0);
            let (ending, time) = match (self.ending(&message.audio), time) {
                (Ok(ending), Some(time)) => (ending, time),
                (found, _) => {
                    lose(
                        self,
                        message.item,
                        found.err().unwrap_or_else(|| "It has no valid time.".to_owned()),
                    );
                    continue;
                }
            };
            let file = AudioFile {
                name: line(&message.caller_name, 128),
                mailbox: number.to_owned(),
                time: time.to_string(),
                from: self
                    .plan
                    .public(&message.caller_number)
                    .unwrap_or_else(|| line(&message.caller_number, 32)),
                heard: message.heard,
                ..Default::default()
            };
            let id = hash(&message.audio);
            let name = format!("{number}/{}-{}.{ending}", message.time, id.get(..8).unwrap_or_default());
            self.add_file(message.item, &name, &message.audio, "message", file);
        }
    }

    fn add_file(&mut self, item: Item, name: &str, source: &str, kind: &str, file: AudioFile) {
        let path = format!("audio/{}/{name}", self.pbx.tenant);
        let file = AudioFile { path, kind: kind.to_owned(), source: source.to_owned(), ..file };
        self.take(item, file.target());
        self.tenant.files.push(file);
    }

    /// The ending of the file to upload, or why there is none.
    fn ending(&mut self, path: &str) -> Result<&'static str, String> {
        if !self.tree.has(path) {
            self.tenant.missing_audio += 1;
            return Err(MISSING.to_owned());
        }
        self.tree.mark_used(path);
        if self.tree.is_too_large(path) {
            return Err("Its audio file exceeds the limit of 128 MiB.".to_owned());
        }
        match self.tree.start(path, 64).as_slice() {
            start if start.len() <= 60 => Err("Its audio file is empty or cannot be read.".to_owned()),
            [b'R', b'I', b'F', b'F', ..] => Ok("wav"),
            _ if raw_format(path).is_some() => Ok("wav"),
            [b'I', b'D', b'3', ..] | [0xff, 0xe0..=0xff, ..] => Ok("mp3"),
            [b'O', b'g', b'g', b'S', ..] => Ok("ogg"),
            [b'f', b'L', b'a', b'C', ..] => Ok("flac"),
            [_, _, _, _, b'f', b't', b'y', b'p', ..] => Ok("m4a"),
            _ => Err("Tandem cannot read the format of its audio file.".to_owned()),
        }
    }
}

/// The format tag and the sampling rate of a file without a header, which Asterisk knows by its ending.
fn raw_format(path: &str) -> Option<(u16, u32)> {
    match path.rsplit_once('.')?.1 {
        "ulaw" | "ul" | "pcm" => Some((MU_LAW, 8_000)),
        "alaw" | "al" => Some((A_LAW, 8_000)),
        "sln" | "slin" => Some((PCM, 8_000)),
        "sln16" => Some((PCM, 16_000)),
        "sln32" => Some((PCM, 32_000)),
        "sln48" => Some((PCM, 48_000)),
        "gsm" => Some((GSM, 8_000)),
        _ => None,
    }
}

/// The file in a format that a cluster accepts.
pub(crate) fn uploadable(path: &str, bytes: Vec<u8>) -> Vec<u8> {
    match raw_format(path).filter(|_| !bytes.starts_with(b"RIFF")) {
        Some((GSM, rate)) => wav(GSM, rate, &wav49(&bytes)),
        Some((tag, rate)) => wav(tag, rate, &bytes),
        None => bytes,
    }
}

/// Half a second of silence.
pub(crate) fn silence() -> Vec<u8> {
    wav(MU_LAW, 8_000, &[0xff; 4_000])
}

fn wav(tag: u16, rate: u32, data: &[u8]) -> Vec<u8> {
    let (bytes_per_second, block, bits, extension): (u32, u16, u16, &[u8]) = match tag {
        PCM => (rate * 2, 2, 16, &[]),
        // A block has 320 samples.
        GSM => (1_625, 65, 0, &[2, 0, 0x40, 1]),
        _ => (rate, 1, 8, &[]),
    };
    let chunk = |id: &[u8], body: &[u8]| {
        let length = u32::try_from(body.len()).unwrap_or(u32::MAX).to_le_bytes();
        [id, &length, body, if body.len() % 2 == 1 { &[0] } else { &[] }].concat()
    };
    let (tag, mono, block, bits) =
        (tag.to_le_bytes(), 1_u16.to_le_bytes(), block.to_le_bytes(), bits.to_le_bytes());
    let format =
        [&tag[..], &mono, &rate.to_le_bytes(), &bytes_per_second.to_le_bytes(), &block, &bits, extension];
    chunk(b"RIFF", &[b"WAVE".to_vec(), chunk(b"fmt ", &format.concat()), chunk(b"data", data)].concat())
}

/// Repacks GSM frames of 33 bytes (RFC 3551 section 4.5.8), whose fields start with their high bit, into blocks of two
/// frames, whose fields start with their low bit.
fn wav49(frames: &[u8]) -> Vec<u8> {
    let subframe = [7, 2, 2, 6].into_iter().chain([3; 13]);
    let widths: Vec<usize> =
        [6, 6, 5, 5, 4, 4, 3, 3].into_iter().chain(subframe.cycle().take(4 * 17)).collect();
    let mut blocks = Vec::new();
    for pair in frames.as_chunks::<66>().0 {
        let mut bits = Vec::with_capacity(520);
        for frame in pair.chunks(33) {
            // The first four bits are a signature.
            let mut at = 4;
            for width in &widths {
                bits.extend(
                    (at..at + width)
                        .rev()
                        .map(|bit| frame.get(bit / 8).map_or(0, |byte| byte >> (7 - bit % 8) & 1)),
                );
                at += width;
            }
        }
        blocks.extend(bits.chunks(8).map(|eight| eight.iter().rev().fold(0, |byte, bit| byte << 1 | bit)));
    }
    blocks
}
