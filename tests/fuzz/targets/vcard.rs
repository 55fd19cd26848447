//! Fuzzes the vCard reader.
#![no_main]

#[path = "../checks/vcard.rs"]
mod vcard;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    vcard::check(input);
});
