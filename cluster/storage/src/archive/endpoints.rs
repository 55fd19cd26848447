//! Finds the events about phones: their quality reports, and their last registrations.

use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::config::Kind;
use tandem_state::phones::{Endpoint, PhoneReport};
use tandem_state::{Cdr, ClusterTime, Event, EventKind, TenantId};

use super::index::{ALWAYS, keys, last_number};
use super::{Archive, ArchiveError};

/// The most reports that are read for one dialog. A phone sends one for each stream, and again after a codec change.
const REPORTS_MAX: usize = 8;

impl Archive {
    /// The last retained event `registration.removed` of an extension.
    pub fn last_unbinding(&self, tenant: TenantId, number: &str) -> Result<Option<Event>, ArchiveError> {
        let found =
            self.shared.current_index()?.last_unbinding(tenant, keys::resource(Kind::Extension, number))?;
        let record = found.map(|seq| self.record(Stream::Events, seq)).transpose()?;
        Ok(record
            .and_then(|one| if let ArchivePayload::Event(event) = one.payload { Some(*event) } else { None }))
    }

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
