//! Runs the checks of the fuzz targets on their seeds.

#[path = "../../../tests/fuzz/checks/archive.rs"]
mod archive;
#[path = "../../../tests/fuzz/checks/importers.rs"]
mod importers;
#[path = "../../../tests/fuzz/checks/mutations.rs"]
mod mutations;

use tandem_pbx_import::System;

#[test]
fn mutated_archives_are_unpacked_or_refused() {
    mutations::run("archive", archive::check);
}

#[test]
fn mutated_exports_give_tenants_that_apply_or_an_error() {
    mutations::run("fusionpbx", |input| importers::check(System::FusionPbx, input));
    mutations::run("freepbx", |input| importers::check(System::FreePbx, input));
    mutations::run("asterisk", |input| importers::check(System::Asterisk, input));
    mutations::run("threecx", |input| importers::check(System::ThreeCx, input));
}
