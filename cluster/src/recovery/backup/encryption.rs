//! Passphrase encryption of a byte stream: `TANDEMB1 | salt | chunks`. Each chunk is `length u32 | ChaCha20-Poly1305 of
//! up to 1 MiB`.
//!
//! The key is the Argon2id hash of the passphrase. A chunk's nonce encodes its number and whether it is the last, so
//! that modified, reordered or missing chunks and truncation are detected.

use std::io::{self, Read, Write};

use argon2::{Algorithm, Argon2, Params, Version};
use chacha20poly1305::aead::Aead;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, Nonce};

use crate::rpc::handshake::random;

const MAGIC: &[u8; 8] = b"TANDEMB1";
const CHUNK_BYTES: usize = 1024 * 1024;
/// The size of a chunk's authentication tag.
const TAG_BYTES: usize = 16;
/// Memory (KiB), passes and lanes of Argon2id: about a third of a second on one core.
const MEMORY_KIB: u32 = 64 * 1024;
const PASSES: u32 = 3;
const LANES: u32 = 1;

/// Why a stream cannot be decrypted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DecryptError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("this is not a Tandem backup")]
    NotABackup,
    #[error("its encryption has a later version")]
    Newer,
    #[error("the passphrase is wrong, or chunk {0} of the backup was modified")]
    Modified(u64),
    #[error("the backup is truncated at chunk {0}")]
    Truncated(u64),
}

/// Argon2 rejects only a passphrase of more than 4 GiB.
fn argon2_error(error: argon2::Error) -> io::Error {
    io::Error::other(error.to_string())
}

struct ChunkCipher {
    cipher: ChaCha20Poly1305,
    number: u64,
}

impl ChunkCipher {
    fn new(passphrase: &str, salt: &[u8; 32]) -> io::Result<ChunkCipher> {
        let params = Params::new(MEMORY_KIB, PASSES, LANES, Some(32)).map_err(argon2_error)?;
        let mut key = [0; 32];
        Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
            .hash_password_into(passphrase.as_bytes(), salt, &mut key)
            .map_err(argon2_error)?;
        Ok(ChunkCipher { cipher: ChaCha20Poly1305::new(&key.into()), number: 0 })
    }

    fn nonce(&mut self, last: bool) -> Nonce {
        let mut nonce = [0; 12];
        nonce.iter_mut().zip(self.number.to_le_bytes()).for_each(|(to, from)| *to = from);
        if let Some(end) = nonce.last_mut() {
            *end = u8::from(last);
        }
        self.number += 1;
        nonce.into()
    }
}

/// Encrypts the bytes written to it. The stream is not valid until [`Encryptor::finish`] is called.
pub(crate) struct Encryptor<W> {
    to: W,
    chunks: ChunkCipher,
    buffer: Vec<u8>,
}

impl<W: Write> Encryptor<W> {
    pub(crate) fn new(mut to: W, passphrase: &str) -> io::Result<Encryptor<W>> {
        let salt: [u8; 32] = random()?;
        to.write_all(MAGIC)?;
        to.write_all(&salt)?;
        Ok(Encryptor {
            to,
            chunks: ChunkCipher::new(passphrase, &salt)?,
            buffer: Vec::with_capacity(CHUNK_BYTES),
        })
    }

    fn encrypt_chunk(&mut self, last: bool) -> io::Result<()> {
        let nonce = self.chunks.nonce(last);
        let encrypted = self.chunks.cipher.encrypt(&nonce, self.buffer.as_slice());
        let encrypted = encrypted.map_err(|_| io::Error::other("cannot encrypt a chunk"))?;
        self.buffer.clear();
        let length = u32::try_from(encrypted.len()).map_err(io::Error::other)?;
        self.to.write_all(&length.to_le_bytes())?;
        self.to.write_all(&encrypted)
    }

    pub(crate) fn finish(mut self) -> io::Result<W> {
        self.encrypt_chunk(true)?;
        self.to.flush()?;
        Ok(self.to)
    }
}

impl<W: Write> Write for Encryptor<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.buffer.len() == CHUNK_BYTES {
            self.encrypt_chunk(false)?;
        }
        let taken = bytes.len().min(CHUNK_BYTES - self.buffer.len());
        self.buffer.extend_from_slice(bytes.get(..taken).unwrap_or_default());
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}

/// Decrypts a stream chunk by chunk.
pub(crate) struct Decryptor<R> {
    from: R,
    chunks: ChunkCipher,
    last: bool,
}

impl<R: Read> Decryptor<R> {
    /// Continues a stream whose first bytes have been read.
    pub(crate) fn after(magic: [u8; 8], mut from: R, passphrase: &str) -> Result<Decryptor<R>, DecryptError> {
        let mut salt = [0; 32];
        read_all(&mut from, &mut salt, DecryptError::NotABackup)?;
        if matches!(magic.strip_prefix(b"TANDEMB"), Some([b'3'..=b'9'])) {
            return Err(DecryptError::Newer);
        }
        if &magic != MAGIC {
            return Err(DecryptError::NotABackup);
        }
        Ok(Decryptor { from, chunks: ChunkCipher::new(passphrase, &salt)?, last: false })
    }

    /// Whether no data follows the last chunk.
    pub(crate) fn is_at_end(&mut self) -> io::Result<bool> {
        Ok(self.from.read(&mut [0])? == 0)
    }

    /// The next chunk, or `None` after the last.
    pub(crate) fn next(&mut self) -> Result<Option<Vec<u8>>, DecryptError> {
        if self.last {
            return Ok(None);
        }
        let number = self.chunks.number;
        let mut length = [0; 4];
        read_all(&mut self.from, &mut length, DecryptError::Truncated(number))?;
        let length = usize::try_from(u32::from_le_bytes(length)).unwrap_or(usize::MAX);
        if length > CHUNK_BYTES + TAG_BYTES {
            return Err(DecryptError::Modified(number));
        }
        let mut encrypted = vec![0; length];
        read_all(&mut self.from, &mut encrypted, DecryptError::Truncated(number))?;
        let (more, last) = (self.chunks.nonce(false), {
            self.chunks.number = number;
            self.chunks.nonce(true)
        });
        if let Ok(decrypted) = self.chunks.cipher.decrypt(&more, encrypted.as_slice()) {
            return Ok(Some(decrypted));
        }
        let decrypted = self
            .chunks
            .cipher
            .decrypt(&last, encrypted.as_slice())
            .map_err(|_| DecryptError::Modified(number))?;
        self.last = true;
        Ok(Some(decrypted))
    }
}

pub(super) fn read_all(
    from: &mut impl Read,
    into: &mut [u8],
    short: DecryptError,
) -> Result<(), DecryptError> {
    match from.read_exact(into) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(short),
        done => Ok(done?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encrypted(bytes: &[u8]) -> Vec<u8> {
        let mut encryptor = Encryptor::new(Vec::new(), "open sesame").unwrap();
        encryptor.write_all(bytes).unwrap();
        encryptor.finish().unwrap()
    }

    fn decrypted(encrypted: &[u8], passphrase: &str) -> Result<Vec<u8>, DecryptError> {
        let mut decryptor =
            Decryptor::after(encrypted[..8].try_into().unwrap(), &encrypted[8..], passphrase)?;
        let mut bytes = Vec::new();
        while let Some(chunk) = decryptor.next()? {
            bytes.extend(chunk);
        }
        Ok(bytes)
    }

    #[test]
    fn only_the_right_passphrase_decrypts_a_stream() {
        let bytes: Vec<u8> = (0..CHUNK_BYTES + 100).map(|at| u8::try_from(at % 251).unwrap()).collect();
        let file = encrypted(&bytes);
        assert_eq!(decrypted(&file, "open sesame").unwrap(), bytes);
        assert!(matches!(decrypted(&file, "open barley"), Err(DecryptError::Modified(0))));
        assert_eq!(decrypted(&encrypted(b""), "open sesame").unwrap(), b"");
    }

    #[test]
    fn a_modified_reordered_or_missing_chunk_is_detected() {
        let whole = CHUNK_BYTES + TAG_BYTES + 4;
        let file = encrypted(&vec![7; 3 * CHUNK_BYTES]);
        let (head, chunks) = file.split_at(8 + 32);
        let mut changed = file.clone();
        changed[100] ^= 1;
        assert!(matches!(decrypted(&changed, "open sesame"), Err(DecryptError::Modified(0))));
        let swapped = [head, &chunks[whole..2 * whole], &chunks[..whole], &chunks[2 * whole..]].concat();
        assert!(matches!(decrypted(&swapped, "open sesame"), Err(DecryptError::Modified(0))));
        let cut = [head, &chunks[..2 * whole]].concat();
        assert!(matches!(decrypted(&cut, "open sesame"), Err(DecryptError::Truncated(2))));
        assert!(matches!(decrypted(b"TANDEMP1", "open sesame"), Err(DecryptError::NotABackup)));
    }
}
