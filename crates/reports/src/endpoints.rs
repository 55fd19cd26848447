//! Selects the CDRs behind a row of a quality report.

use tandem_state::Cdr;
use tandem_state::phones::Endpoint;

use crate::quality::{QualityDimension, QualityTotals, parties};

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
    pub fn matches(&self, cdr: &Cdr) -> bool {
        *self == EndpointFilter::default()
            || parties(cdr).any(|endpoint| self.matches_endpoint(cdr, endpoint))
    }

    /// Whether only [impaired](is_impaired) CDRs can match.
    pub fn needs_impairment(&self) -> bool {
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
pub fn is_impaired(cdr: &Cdr) -> bool {
    parties(cdr)
        .map(|endpoint| QualityTotals::of(cdr, endpoint))
        .any(|totals| totals.poor + totals.faulty > 0)
}
