//! Runs the checks of the fuzz targets on their seeds.

#[path = "../../../tests/fuzz/checks/mutations.rs"]
mod mutations;
#[path = "../../../tests/fuzz/checks/vcard.rs"]
mod vcard;
#[path = "../../../tests/fuzz/checks/xlsx.rs"]
mod xlsx;

#[test]
fn mutated_workbooks_are_read_or_refused() {
    mutations::run("xlsx", xlsx::check);
}

#[test]
fn mutated_vcards_give_usable_contacts_or_none() {
    mutations::run("vcard", vcard::check);
}
