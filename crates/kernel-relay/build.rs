//! Compiles `relay.c` with clang. Without clang the object is empty, and nodes relay in userspace.
#![allow(clippy::print_stdout, reason = "cargo reads a build script's standard output")]

use std::io::{Error, ErrorKind};
use std::path::PathBuf;
use std::process::Command;

fn main() -> std::io::Result<()> {
    println!("cargo:rerun-if-changed=relay.c");
    let variable = |name| std::env::var(name).unwrap_or_default();
    let object = PathBuf::from(variable("OUT_DIR")).join("relay.o");
    let target = if variable("CARGO_CFG_TARGET_ENDIAN") == "big" { "bpfeb" } else { "bpfel" };
    // Debian keeps <asm/types.h> in a folder for each architecture.
    let headers = format!("/usr/include/{}-linux-gnu", std::env::consts::ARCH);
    // The type information of -g tells the kernel where the maps have their locks.
    let compiled = Command::new("clang")
        .args(["-target", target, "-O2", "-g", "-Wall", "-fno-stack-protector", "-fdebug-compilation-dir=."])
        .args(["-idirafter", &headers, "-c", "relay.c", "-o"])
        .arg(&object)
        .status();
    match compiled {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(Error::other(format!("clang cannot compile relay.c: {status}"))),
        Err(error) if error.kind() == ErrorKind::NotFound => std::fs::write(object, []),
        Err(error) => Err(error),
    }
}
