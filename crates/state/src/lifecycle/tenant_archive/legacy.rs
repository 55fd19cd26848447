//! The rules of earlier state machine versions for tenant archives.

use tandem_encoding::{ApplyVersion, decode};

use super::Section;
use crate::calls::Calls;
use crate::config::Common;
use crate::ids::TenantId;

crate::before_version! { 7:
    /// The table of last parties has no section, so an import refuses its rows, and an export leaves them out.
    fn lacks_last_parties;
    /// After a move, each extension's history begins when the tenant last deleted any extension.
    pub(super) fn resets_tenures;
    /// A restore that replaces a tenant loses the inventory's rows of its DIDs, unless they are in a range.
    pub(super) fn restore_forgets_suppliers;
    /// A restore that replaces a tenant deletes all audio that is younger than the backup.
    pub(super) fn restore_drops_audio;
}

/// Whether the active version has a section for this table.
pub(super) fn has_section(common: &Common, table: u64) -> bool {
    table != Calls::TABLE.last_parties || !lacks_last_parties(common)
}

/// The section that a row belongs in. Release 1.0.0 has written the last parties among the resources.
///
/// No resource decodes as such a row. Its owner and its variant would have to pass for the key, and nothing follows
/// them that could be the value.
pub(super) fn corrected(common: &Common, written: Section, row: &[u8]) -> Section {
    let is_last_party = written == Section::RESOURCES
        && !lacks_last_parties(common)
        && decode::<((TenantId, String), String)>(row, ApplyVersion(common.apply_version)).is_ok();
    if is_last_party { Section::of_table(Calls::TABLE.last_parties) } else { written }
}
