//! Finds the CDRs behind a row of a quality report, and the reports that a CDR's phones have published.

use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::phones::{DialogKey, Endpoint, PhoneReport};
use tandem_state::{Cdr, ClusterTime, EventKind, TenantId};

use super::quality::{QualityDimension, QualityTotals, parties};
use super::{Archive, ArchiveError};

/// The most reports that are read for one dialog. A phone sends one for each stream, and again after a codec change.
const REPORTS_MAX: usize = 8;

/// Conditions that one endpoint of a CDR must all meet. The values are spelled as in a quality report.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EndpointFilter {
    pub model: Option<String>,
    pub firmware: Option<String>,
    pub site: Option<String>,
    pub carrier: Option<String>,
    pub is_poor: bool,
    pub has_fault: bool,
}

impl EndpointFilter {
    pub(super) fn matches(&self, cdr: &Cdr) -> bool {
        *self == EndpointFilter::default()
            || parties(cdr).any(|endpoint| self.matches_endpoint(cdr, endpoint))
    }

    /// Whether only [impaired](is_impaired) CDRs can match.
    pub(super) fn needs_impairment(&self) -> bool {
        self.is_poor || self.has_fault
    }

    fn matches_endpoint(&self, cdr: &Cdr, endpoint: &Endpoint) -> bool {
        let is = |wanted: &Option<String>, own: &dyn Fn() -> Option<String>| {
            wanted.as_ref().is_none_or(|wanted| own().is_some_and(|own| own.eq_ignore_ascii_case(wanted)))
        };
        let group = |dimension: QualityDimension| dimension.group(cdr, endpoint);
        let totals = QualityTotals::of(cdr, endpoint);
        (!self.is_poor || totals.poor > 0)
            && (!self.has_fault || totals.faulty > 0)
            && is(&self.model, &|| Some(group(QualityDimension::Model)?.name))
            && is(&self.firmware, &|| group(QualityDimension::Firmware)?.firmware)
            && is(&self.site, &|| Some(group(QualityDimension::Site)?.name))
            && is(&self.carrier, &|| Some(group(QualityDimension::Carrier)?.name))
    }
}

/// Whether an endpoint of the CDR had poor audio or a media fault.
pub(super) fn is_impaired(cdr: &Cdr) -> bool {
    parties(cdr)
        .map(|endpoint| QualityTotals::of(cdr, endpoint))
        .any(|totals| totals.poor + totals.faulty > 0)
}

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
