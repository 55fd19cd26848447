//! Fuzzes the XLSX reader.
#![no_main]

#[path = "../checks/xlsx.rs"]
mod xlsx;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    xlsx::check(input);
});
