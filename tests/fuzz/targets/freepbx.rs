//! Fuzzes the FreePBX importer.
#![no_main]

#[path = "../checks/importers.rs"]
mod importers;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    importers::check(tandem_pbx_import::System::FreePbx, input);
});
