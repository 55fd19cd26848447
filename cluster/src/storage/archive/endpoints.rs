//! Finds the reports that a CDR's phones have published.

use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::phones::{Endpoint, PhoneReport};
use tandem_state::{Cdr, ClusterTime, EventKind};

use super::index::{ALWAYS, keys, last_number};
use super::{Archive, ArchiveError};

/// The most reports that are read for one dialog. A phone sends one for each stream, and again after a codec change.
const REPORTS_MAX: usize = 8;

impl Archive {
    /// The reports that an endpoint has published about its call, each with its time of arrival.
    pub fn phone_reports(
        &self,
        cdr: &Cdr,
        endpoint: &Endpoint,
    ) -> Result<Vec<(ClusterTime, PhoneReport)>, ArchiveError> {
        let key = |seq| keys::phone_report(cdr.tenant, endpoint.dialog, seq);
        let (first, mut reports) = (self.first_retained(Stream::Events), Vec::new());
        let index = self.shared.current_index()?;
        for row in index
            .rows_within(Stream::Events, key(first)..key(u64::MAX), cdr.start..ALWAYS.end)
            .take(REPORTS_MAX)
        {
            let seq = last_number(&row?.0);
            if let ArchivePayload::Event(event) = self.record(Stream::Events, seq)?.payload
                && let EventKind::QualityReported(report) = event.kind
            {
                reports.push((event.at, *report));
            }
        }
        Ok(reports)
    }
}
