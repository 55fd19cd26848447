use std::io::Write;

use super::*;

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

/// The library's builder refuses the names that matter here.
fn tar(files: &[(&str, tar::EntryType, &[u8])]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, kind, bytes) in files {
        let mut header = tar::Header::new_gnu();
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        header.set_entry_type(*kind);
        header.set_size(bytes.len() as u64);
        header.set_cksum();
        archive.append(&header, *bytes).unwrap();
    }
    archive.into_inner().unwrap()
}

fn zip(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (path, bytes) in files {
        archive.start_file(*path, zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(bytes).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn unused(tree: &Tree) -> Vec<String> {
    let report = Report::default();
    tree.report_unused(&report);
    report.objects(None).into_iter().map(|one| one.source).collect()
}

#[test]
fn no_name_in_an_archive_reaches_the_file_system() {
    let root = tempfile::tempdir().unwrap();
    let (scratch, outside) = (root.path().join("out/scratch"), root.path().join("absolute"));
    std::fs::create_dir_all(&scratch).unwrap();
    let names = ["../../up", outside.to_str().unwrap(), "./a\\b"];
    let mut entries = names.map(|name| (name, tar::EntryType::Regular, &b"text"[..])).to_vec();
    entries.push(("link", tar::EntryType::Symlink, b""));
    for archive in [gzip(&tar(&entries)), tar(&entries), zip(&names.map(|name| (name, &b"text"[..])))] {
        std::fs::write(root.path().join("backup"), archive).unwrap();
        let own = tempfile::tempdir_in(&scratch).unwrap();
        let tree = Tree::new(Some(own.path()), Limits::default());
        tree.add(&root.path().join("backup"), "").unwrap();
        assert_eq!(
            (tree.paths().len(), tree.text("a/b").unwrap().as_str(), tree.has("link")),
            (3, "text", false)
        );
        assert_eq!(own.path().read_dir().unwrap().count(), 3);
        assert_eq!([root.path(), &root.path().join("out")].map(|at| at.read_dir().unwrap().count()), [2, 1]);
    }
}

#[test]
fn what_unpacks_to_more_than_the_limit_is_refused() {
    let large = vec![b'a'; 3 << 20];
    let why = |archive: Vec<u8>, unpacked| {
        let tree =
            Tree { limits: Limits { files: 9, unpacked, skipped: "" }, ..Tree::of(&[("backup", archive)]) };
        tree.unpack("backup").and_then(|_| tree.bytes("backup")).err().map(|error| error.why)
    };
    let file = tar(&[("a", tar::EntryType::Regular, &large)]);
    for archive in [gzip(&large), zip(&[("a", &large)]), gzip(&file)] {
        assert!(why(archive, 2 << 20).unwrap().ends_with("more than the limit of 2 MiB"));
    }
    assert_eq!(why(file, 9 << 20), None);
    assert!(why(tar(&[("a", tar::EntryType::GNULongName, &large)]), 9 << 20).unwrap().ends_with("1 MiB"));
    let many = tar(&[("a", tar::EntryType::Regular, &b""[..]); 11]
        .iter()
        .zip("abcdefghijk".split_inclusive(|_| true))
        .map(|(one, name)| (name, one.1, one.2))
        .collect::<Vec<_>>());
    assert_eq!(why(many, 9 << 20).unwrap(), "exceeds the limit of 9 files");
}

#[test]
fn a_truncated_archive_is_an_error_that_names_it() {
    let text: Vec<u8> = (0..9_000_u32).flat_map(|n| n.wrapping_mul(2_654_435_761).to_le_bytes()).collect();
    let file = tar(&[("a", tar::EntryType::Regular, &text)]);
    for archive in [gzip(&file), zip(&[("a", &text)]), file] {
        let tree = Tree::of(&[("backup", &archive[..archive.len() * 2 / 3])]);
        assert!(tree.unpack("backup").unwrap_err().file.starts_with("backup"));
    }
}

#[test]
fn links_in_a_folder_are_reported_and_not_followed() {
    let root = tempfile::tempdir().unwrap();
    std::fs::create_dir(root.path().join("etc")).unwrap();
    for name in ["a.conf", "b.wav", "b.gsm", "c", "d"] {
        std::fs::write(root.path().join("etc").join(name), b"Z\xf6e\n\xc3\xb6").unwrap();
    }
    std::os::unix::fs::symlink(root.path().join("etc"), root.path().join("link")).unwrap();
    let tree = Tree::new(None, Limits::default());
    tree.add(root.path(), "").unwrap();
    assert_eq!(
        (tree.text("etc/a.conf").unwrap().as_str(), tree.audio("etc/b").as_str()),
        ("Zöe\nö", "etc/b.wav")
    );
    assert_eq!(unused(&tree), ["link", "etc/{c, d}"]);
}
