use std::fs;

use super::*;

/// Encryption that is switched on, with its key in `data`.
pub(crate) fn active(data: &Path) -> Arc<Encryption> {
    let encryption = Encryption::open(data, &KeyLocation::Unspecified).unwrap();
    encryption.activate().unwrap();
    encryption
}

/// A node's folder with an empty data directory, and the default place of its key.
fn folder() -> (tempfile::TempDir, PathBuf, PathBuf) {
    let dir = tempfile::tempdir().unwrap();
    let (data, key) = (dir.path().join("data"), dir.path().join(STORAGE_KEY_FILE));
    fs::create_dir(&data).unwrap();
    (dir, data, key)
}

fn refusal(data: &Path, location: &KeyLocation) -> String {
    Encryption::open(data, location).unwrap_err().to_string()
}

#[test]
fn only_a_new_cluster_or_an_invited_node_encrypts_from_its_start() {
    let (_dir, data, _) = folder();
    let started = |is_new_cluster| {
        let encryption = Encryption::open(&data, &KeyLocation::Unspecified).unwrap();
        encryption.start(is_new_cluster).unwrap();
        encryption.is_active()
    };
    assert!(!started(false));
    assert_eq!(fs::read_dir(&data).unwrap().count(), 0);
    request(&data).unwrap();
    assert!(started(false));
    fs::remove_file(data.join(MARKER)).unwrap();
    assert!(started(true) && started(false));
}

#[test]
fn a_key_in_the_data_directory_is_a_warning_until_it_is_moved_out() {
    let (_dir, data, outside) = folder();
    let location = KeyLocation::Preferred(outside.clone());
    let encryption = Encryption::open(&data, &location).unwrap();
    encryption.activate().unwrap();
    let level = || encryption.finding().unwrap().level;
    assert!(encryption.finding().unwrap().todo.contains(outside.to_str().unwrap()));
    fs::copy(data.join(STORAGE_KEY_FILE), &outside).unwrap();
    assert_eq!(level(), Level::Warning);
    fs::remove_file(data.join(STORAGE_KEY_FILE)).unwrap();
    assert_eq!(level(), Level::Ok);
    assert!(Encryption::open(&data, &location).unwrap().is_active());
    fs::remove_file(&outside).unwrap();
    assert_eq!(level(), Level::Failure);
}

#[test]
fn a_missing_or_wrong_key_is_refused_with_its_path() {
    let (dir, data, _) = folder();
    let (file, other) = (dir.path().join("mine"), dir.path().join("other"));
    Encryption::open(&data, &KeyLocation::Required(file.clone())).unwrap().activate().unwrap();
    assert!(Encryption::open(&data, &KeyLocation::Unspecified).unwrap().is_active(), "the place is recorded");

    let location = KeyLocation::Required(other.clone());
    assert!(refusal(&data, &location).contains("other does not exist; the key was last in"));
    create_storage_key(&other).unwrap();
    assert!(refusal(&data, &location).contains("other holds another key"));
    fs::write(&file, "").unwrap();
    assert!(refusal(&data, &KeyLocation::Unspecified).contains("mine cannot be read"));
}

#[test]
fn a_key_that_was_deleted_before_its_first_use_is_not_used() {
    let (_dir, data, file) = folder();
    create_storage_key(&file).unwrap();
    let encryption = Encryption::open(&data, &KeyLocation::Preferred(file.clone())).unwrap();
    fs::remove_file(&file).unwrap();
    assert!(encryption.activate().unwrap_err().contains("restart the node"));
    assert!(encryption.writing_key().is_none() && !data.join(MARKER).exists());
}
