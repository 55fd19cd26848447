//! Reads the frames of a backup or a tenant archive.

use std::collections::VecDeque;
use std::io::Read;

use tandem_storage::archive::LostRecords;

use super::encryption::Decryptor;
use super::pieces::{self, Content, Piece, PieceSource};
use super::{BackupPart, RestoreError, damaged, decryption_error, format0, tenant};
use crate::version::{is_newer, read_stored};

/// Reads the parts of a backup.
pub(super) struct PartReader<'a, R> {
    decryptor: Decryptor<R>,
    buffer: Vec<u8>,
    /// Without one, a piece is returned as a part.
    source: Option<PieceSource<'a>>,
    /// The remaining parts of a piece.
    of_piece: VecDeque<BackupPart>,
    /// The backup's log position, if damaged pieces are skipped.
    skips_at: Option<u64>,
    skipped: Vec<Piece>,
    /// Set if the backup is of format 0.
    pub(super) migration: Option<format0::Migration>,
}

impl<'a, R: Read> PartReader<'a, R> {
    pub(super) fn open(mut from: R, passphrase: &str) -> Result<PartReader<'a, R>, RestoreError> {
        let (_, magic) = pieces::read_list(&mut from).map_err(decryption_error)?;
        let decryptor = Decryptor::after(magic, from, passphrase).map_err(decryption_error)?;
        Ok(PartReader {
            decryptor,
            buffer: Vec::new(),
            source: None,
            of_piece: VecDeque::new(),
            skips_at: None,
            skipped: Vec::new(),
            migration: None,
        })
    }

    pub(super) fn with(self, source: PieceSource<'a>) -> PartReader<'a, R> {
        PartReader { source: Some(source), ..self }
    }

    /// From now on, a damaged piece gives placeholders for its records, and no files.
    pub(super) fn skip_damaged(&mut self, position: u64) {
        self.skips_at = Some(position);
    }

    pub(super) fn skipped(&self) -> &[Piece] {
        &self.skipped
    }

    /// The first part, which determines the format.
    pub(super) fn first(&mut self) -> Result<BackupPart, RestoreError> {
        let frame = self.frame()?;
        if frame == tenant::MAGIC {
            return Err(RestoreError::Decryption(
                "this is a tenant archive, for `tandem tenant import`".to_owned(),
            ));
        }
        self.migration = format0::is_first_frame(&frame).then(Default::default);
        self.decode(&frame)
    }

    pub(super) fn next(&mut self) -> Result<BackupPart, RestoreError> {
        loop {
            if let Some(part) = self.of_piece.pop_front() {
                return Ok(part);
            }
            let frame = self.frame()?;
            match (self.decode(&frame)?, self.source) {
                (BackupPart::Piece(piece), Some(source)) => match (piece.read(source), self.skips_at) {
                    (Err(RestoreError::DamagedPiece(..)), Some(position)) => self.skip(piece, position),
                    (frames, _) => self.of_piece = self.parts_in(&frames?)?,
                },
                (part, _) => return Ok(part),
            }
        }
    }

    /// The encoded state, which follows the header, and the part after it.
    pub(super) fn state(&mut self) -> Result<(Vec<u8>, BackupPart), RestoreError> {
        let mut snapshot = Vec::new();
        loop {
            match self.next()? {
                BackupPart::Keys(_) => {}
                BackupPart::State(chunk) => snapshot.extend(chunk),
                other => return Ok((snapshot, other)),
            }
        }
    }

    fn skip(&mut self, piece: Piece, position: u64) {
        if let Content::Records(stream, first, head) = piece.content {
            let records = LostRecords { stream, first, end: head.count, position }.placeholders(
                first,
                u64::MAX,
                head.chain,
            );
            self.of_piece
                .push_back(BackupPart::Records(stream, records.into_iter().map(|one| one.0).collect()));
        }
        self.skipped.push(piece);
    }

    fn parts_in(&mut self, mut frames: &[u8]) -> Result<VecDeque<BackupPart>, RestoreError> {
        let mut parts = VecDeque::new();
        while let Some((length, rest)) = frames.split_first_chunk() {
            let split = rest.split_at_checked(u32::from_le_bytes(*length) as usize);
            let (frame, rest) = split.ok_or_else(|| damaged("a piece is truncated"))?;
            parts.push_back(self.decode(frame)?);
            frames = rest;
        }
        Ok(parts)
    }

    fn decode(&mut self, frame: &[u8]) -> Result<BackupPart, RestoreError> {
        match &mut self.migration {
            Some(migration) => migration.part(frame).map_err(|e| damaged(&e)),
            None => read_stored(frame).map_err(|error| match is_newer(&error) {
                true => RestoreError::Newer(error.to_string()),
                false => damaged(&error),
            }),
        }
    }

    pub(super) fn frame(&mut self) -> Result<Vec<u8>, RestoreError> {
        let length = self.take(4)?;
        let length: [u8; 4] = length.try_into().map_err(|_| damaged("a length is missing"))?;
        let length = usize::try_from(u32::from_le_bytes(length)).map_err(|e| damaged(&e))?;
        self.take(length)
    }

    pub(super) fn is_at_end(&mut self) -> Result<bool, RestoreError> {
        Ok(self.buffer.is_empty()
            && self.decryptor.next().map_err(decryption_error)?.is_none()
            && self.decryptor.is_at_end()?)
    }

    fn take(&mut self, count: usize) -> Result<Vec<u8>, RestoreError> {
        while self.buffer.len() < count {
            match self.decryptor.next().map_err(decryption_error)? {
                Some(chunk) => self.buffer.extend(chunk),
                None => return Err(damaged("it is truncated")),
            }
        }
        let rest = self.buffer.split_off(count);
        Ok(std::mem::replace(&mut self.buffer, rest))
    }
}
