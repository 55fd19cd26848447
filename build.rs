//! Finds the commit for `tandem --version` under `cargo install --git`.
//!
//! Cargo's own checkouts never change. In any other, asking git would make each commit rebuild the end-to-end tests, so
//! `make build` passes the commit there.
#![allow(clippy::print_stdout, reason = "cargo reads a build script's standard output")]

use std::path::Path;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    // Cargo marks its checkout, and names the folder after the commit.
    if Path::new(".cargo-ok").exists()
        && let Ok(folder) = std::env::current_dir()
        && let Some(commit) = folder.file_name().and_then(|name| name.to_str())
        && commit.bytes().all(|byte| byte.is_ascii_hexdigit())
    {
        println!("cargo:rustc-env=TANDEM_COMMIT={commit}");
    }
}
