//! Fuzzes the SMPP reader.
#![no_main]
#![allow(dead_code, reason = "the modules also write PDUs")]

// The modules are private, and their crate would bring the whole cluster into the build.
#[path = "../../../crates/integrations/src/sms/smpp/deliver.rs"]
mod deliver;
#[path = "../../../crates/integrations/src/sms/smpp/pdu.rs"]
mod pdu;
#[path = "../checks/smpp.rs"]
mod smpp;

/// Stands in for the error of that crate, which `pdu` makes from a text.
type RemoteError = String;

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    smpp::check(input);
});
