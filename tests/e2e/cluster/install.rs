//! Tandem outside its checkout: `make install`, and a binary without `tandem-fax`.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use crate::support::demo::{Demo, other_binary, tandem};
use crate::support::{SOON, eventually, scratch, subnet};

fn write_program(path: &Path, text: &str) {
    fs::write(path, text).expect("a file");
    fs::set_permissions(path, fs::Permissions::from_mode(0o700)).expect("a mode");
}

#[test]
fn make_install_puts_both_programs_under_the_prefix() {
    let target = scratch("make-install");
    let install = || {
        let mut make = Command::new("make");
        make.args(["--old-file=build", "install", "PREFIX=/opt/a b"]).current_dir(env!("CARGO_MANIFEST_DIR"));
        make.arg(format!("CARGO_TARGET_DIR={}", target.display()))
            .arg(format!("DESTDIR={}/root", target.display()));
        make.output().expect("make runs")
    };
    assert!(String::from_utf8_lossy(&install().stderr).contains("run `make build` first"));
    fs::create_dir(target.join("release")).expect("a folder");
    for name in ["tandem", "tandem-fax"] {
        write_program(&target.join("release").join(name), name);
    }
    assert!(install().status.success());
    for name in ["tandem", "tandem-fax"] {
        let path = target.join("root/opt/a b/bin").join(name);
        assert_eq!(fs::read_to_string(&path).expect("it is installed"), name);
        assert_eq!(path.metadata().expect("a file").permissions().mode() & 0o777, 0o755);
    }
}

#[test]
fn doctor_explains_how_to_install_a_missing_fax_program() {
    let folder = scratch("without-fax");
    let program = folder.join("tandem");
    fs::hard_link(tandem(), &program).or_else(|_| fs::copy(tandem(), &program).map(drop)).expect("a binary");
    let mut settings = other_binary(&program);
    settings.push(format!("PATH={}", folder.display()));
    let demo = Demo::start_new_with_env(subnet(), &settings);
    let (level, _) = eventually(SOON, "a finding", || demo.doctor_finding(1, 1, "fax"));
    assert_eq!(level, "warning");
    let (_, text, _) = demo.cli(1, &["doctor"]);
    for advice in ["make install", "cargo install --git", &format!("fax/build.sh {}", folder.display())] {
        assert!(text.contains(advice), "{advice:?} is not in:\n{text}");
    }
    write_program(&folder.join("tandem-fax"), "");
    eventually(SOON * 2, "the warning is gone", || {
        let (_, text, _) = demo.cli(1, &["doctor"]);
        (text.contains("quorum") && !text.contains("tandem-fax")).then_some(())
    });
}
