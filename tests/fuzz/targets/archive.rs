//! Fuzzes the unpacking of archives.
#![no_main]

#[path = "../checks/archive.rs"]
mod archive;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    archive::check(input);
});
