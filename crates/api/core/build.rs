//! Embeds the web console and the provisioning templates. `make` builds the console into `console/dist` beforehand.
//! Where that has not happened, as under `cargo install`, this script builds it below `OUT_DIR`.
#![allow(clippy::print_stdout, reason = "cargo reads a build script's standard output")]

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

/// The last file that the console's build writes.
const LAST_BUILD_OUTPUT: &str = "dist/app.js.br";

fn main() -> io::Result<()> {
    let folder = |name| env::var_os(name).map(PathBuf::from).ok_or_else(|| io::Error::other(name));
    let (api, out) = (folder("CARGO_MANIFEST_DIR")?, folder("OUT_DIR")?);
    println!("cargo:rerun-if-changed=../phones");
    embed(&api.join("../phones"), &out.join("phones.rs"))?;
    if env::var_os("CARGO_FEATURE_CONSOLE_FROM_DISK").is_some() {
        return fs::write(out.join("console.rs"), "&[]");
    }
    println!("cargo:rerun-if-changed=../../../console/dist");
    let mut console = api.join("../../../console");
    if !console.join(LAST_BUILD_OUTPUT).exists() {
        console = build_console(&console, &out.join("console"))?;
    }
    embed(&console.join("dist"), &out.join("console.rs"))
}

/// Builds a copy, because a build script must not write into its sources. Returns the copy's folder.
fn build_console(source: &Path, copy: &Path) -> io::Result<PathBuf> {
    println!("cargo:rerun-if-changed=../../../console/src");
    copy_folder(source, copy)?;
    fs::create_dir_all(copy.join("dist"))?;
    // With NODE_ENV=production npm leaves out the build tools.
    let build = Command::new("sh").arg(copy.join("build.sh")).env_remove("NODE_ENV").output()?;
    if !build.status.success() {
        eprintln!("{}{}", String::from_utf8_lossy(&build.stdout), String::from_utf8_lossy(&build.stderr));
        return Err(io::Error::other("npm could not build the web console"));
    }
    if !copy.join(LAST_BUILD_OUTPUT).exists() {
        println!("cargo:warning=Node.js 20 or later was not found: this binary has no web console");
    }
    Ok(copy.to_owned())
}

fn copy_folder(source: &Path, copy: &Path) -> io::Result<()> {
    for name in files(source)? {
        let to = copy.join(&name);
        fs::create_dir_all(to.parent().unwrap_or(copy))?;
        fs::copy(source.join(&name), to)?;
    }
    Ok(())
}

/// Writes a Rust expression that lists the name and content of each file below `folder`.
fn embed(folder: &Path, to: &Path) -> io::Result<()> {
    let mut list = String::from("&[\n");
    for name in files(folder)? {
        let _ = writeln!(list, "    ({name:?}, include_bytes!({:?})),", folder.join(&name));
    }
    fs::write(to, list + "]\n")
}

/// The relative paths of all files below `folder`, sorted, without hidden files and `node_modules`.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        if name.to_string_lossy().starts_with('.') || name == "node_modules" {
            continue;
        }
        match folder.join(&name) {
            inner if inner.is_dir() => {
                found.extend(files(&inner)?.iter().map(|file| Path::new(&name).join(file)))
            }
            _ => found.push(name.into()),
        }
    }
    found.sort();
    Ok(found)
}
