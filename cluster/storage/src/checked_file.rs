//! A small file that holds one record twice, each with a checksum. Damage to one copy costs nothing.

use std::io::ErrorKind;
use std::path::Path;

use tandem_encoding::{Record, encode};

use super::segment::{SegmentError, frame, replace_file};
use crate::version::read_message;

/// `None` if the file does not exist. The fields of a later release are skipped.
pub fn read<T: Record>(path: &Path) -> Result<Option<T>, SegmentError> {
    let bytes = match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.map_err(|error| SegmentError::io(path, error))?,
    };
    let payload = frame::intact(&bytes).find_map(|frame| frame.payload);
    let payload = payload.ok_or_else(|| SegmentError::corrupt(path, 0, "its checksum does not match"))?;
    read_message(payload).map(Some).map_err(|error| SegmentError::unreadable(path, 0, &error))
}

pub fn write(path: &Path, record: &impl Record) -> Result<(), SegmentError> {
    let mut bytes = Vec::new();
    frame::put_record(&mut bytes, 0, 0, &encode(record));
    replace_file(path, &bytes.repeat(2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_one_changed_byte_costs_nothing_and_a_file_without_an_intact_copy_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let (path, record) = (folder.path().join("file"), "a record".to_owned());
        assert_eq!(read::<String>(&path).unwrap(), None);
        write(&path, &record).unwrap();
        let whole = std::fs::read(&path).unwrap();
        for at in 0..whole.len() {
            let mut bytes = whole.clone();
            bytes[at] ^= 1;
            std::fs::write(&path, bytes).unwrap();
            assert_eq!(read(&path).unwrap(), Some(record.clone()));
        }
        std::fs::write(&path, &whole[..5]).unwrap();
        assert!(read::<String>(&path).is_err());
    }
}
