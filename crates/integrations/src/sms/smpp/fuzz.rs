//! Runs the check of the fuzz target on its seeds.

#[path = "../../../../../tests/fuzz/checks/mutations.rs"]
mod mutations;
#[path = "../../../../../tests/fuzz/checks/smpp.rs"]
mod smpp;

use super::{deliver, pdu};

#[test]
fn mutated_streams_are_read_or_refused() {
    mutations::run("smpp", smpp::check);
}
