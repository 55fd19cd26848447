//! Finds the reports that a CDR's phones have published.

use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::phones::{DialogKey, Endpoint, PhoneReport};
use tandem_state::{Cdr, ClusterTime, EventKind, TenantId};

use super::{Archive, ArchiveError};

/// The most reports that are read for one dialog. A phone sends one for each stream, and again after a codec change.
const REPORTS_MAX: usize = 8;

/// The index key of the event with this sequence number, which holds a phone's report.
pub(super) fn report_key(tenant: TenantId, dialog: DialogKey, seq: u64) -> Vec<u8> {
    [&b"V"[..], &tenant.0.to_be_bytes(), &dialog.0.to_be_bytes(), &seq.to_be_bytes()].concat()
}

impl Archive {
    /// The reports that an endpoint has published about its call, each with its time of arrival.
    pub fn phone_reports(
        &self,
        cdr: &Cdr,
        endpoint: &Endpoint,
    ) -> Result<Vec<(ClusterTime, PhoneReport)>, ArchiveError> {
        let key = |seq| report_key(cdr.tenant, endpoint.dialog, seq);
        let (first, mut reports) = (self.first_retained(Stream::Events), Vec::new());
        for row in self.shared.current_index()?.rows(key(first)..key(u64::MAX)).take(REPORTS_MAX) {
            let seq = row?.0.last_chunk().map_or(0, |seq| u64::from_be_bytes(*seq));
            if let ArchivePayload::Event(event) = self.record(Stream::Events, seq)?.payload
                && let EventKind::QualityReported(report) = event.kind
            {
                reports.push((event.at, *report));
            }
        }
        Ok(reports)
    }
}
