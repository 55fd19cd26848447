//! Reads the input as a phone book. Its contacts must be usable, and none may be lost when they are exported again.

use tandem_sheets::contacts;
use tandem_state::crm::{ContactNumber, NUMBERS_PER_CONTACT_MAX};

/// Returns whether the file is accepted.
pub(crate) fn check(input: &[u8]) -> bool {
    let Ok(list) = contacts::read(input) else { return false };
    for contact in &list.contacts {
        assert!(!contact.display_name().is_empty() && !contact.display_name().contains(char::is_control));
        assert!((1..=NUMBERS_PER_CONTACT_MAX).contains(&contact.numbers.len()));
        assert!(contact.numbers.iter().all(|one| ContactNumber::is_valid(&one.number)));
    }
    let exported = contacts::to_vcards(&list.contacts.iter().collect::<Vec<_>>());
    let again = contacts::read(exported.as_bytes()).expect("our own export");
    assert_eq!(again.contacts.len(), list.contacts.len());
    true
}
