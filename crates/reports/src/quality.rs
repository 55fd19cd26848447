//! Quality rollups: totals of the CDRs' endpoints by phone, site and carrier. They work like the
//! [traffic rollups](super::traffic).
//!
//! Keys: `Q grain dimension tenant start group`. The totals by model are the sums of those by firmware.

use std::collections::BTreeMap;

use tandem_encoding::{Record, encode};
use tandem_state::phones::{Endpoint, EndpointRole, POOR_MOS_X100, PhoneModel};
use tandem_state::{Cdr, TenantId};

use crate::periods::{DAY_MS, HOUR_MS, period_key};

/// The most groups of one report. Phones choose their own names and addresses, so there can be any number.
const GROUPS_MAX: usize = 20_000;

/// The property by which endpoints are grouped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QualityDimension {
    Model,
    Firmware,
    /// A tenant's public address.
    Site,
    Carrier,
}

/// The endpoints whose totals are added. The default group takes those that exceed a report's limit.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default, Record)]
pub struct QualityGroup {
    /// The model, address or trunk.
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub firmware: Option<String>,
    /// The tenant of a site.
    #[n(3)]
    pub tenant: Option<TenantId>,
}

/// Sums over endpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct QualityTotals {
    #[n(1)]
    pub calls: u64,
    /// The calls in which audio arrived from the endpoint. The next three sums cover those.
    #[n(2)]
    pub measured: u64,
    #[n(3)]
    pub mos_x100: u64,
    #[n(4)]
    pub loss_ppm: u64,
    #[n(5)]
    pub jitter_us: u64,
    #[n(6)]
    pub poor: u64,
    /// The calls with a media fault on the endpoint's leg.
    #[n(7)]
    pub faulty: u64,
    /// The calls for which the endpoint reported a MOS in RTCP-XR.
    #[n(8)]
    pub reported: u64,
    #[n(9)]
    pub reported_mos_x100: u64,
}

impl QualityTotals {
    /// The share of one endpoint. Its RTCP-XR report does not make it poor, because the loss that it reports may have
    /// happened on the other party's leg.
    pub(crate) fn of(cdr: &Cdr, endpoint: &Endpoint) -> QualityTotals {
        let audio = cdr.audio_from(endpoint);
        let reported = cdr.xr_from(endpoint).and_then(|xr| xr.mos_lq_x100.or(xr.mos_cq_x100));
        QualityTotals {
            calls: 1,
            measured: audio.is_some().into(),
            mos_x100: audio.map_or(0, |audio| audio.mos_x100.into()),
            loss_ppm: audio.map_or(0, |audio| audio.loss_ppm.into()),
            jitter_us: audio.map_or(0, |audio| audio.jitter_us.into()),
            poor: audio.is_some_and(|audio| audio.mos_x100 < POOR_MOS_X100).into(),
            faulty: cdr.has_fault_of(endpoint).into(),
            reported: reported.is_some().into(),
            reported_mos_x100: reported.map_or(0, u64::from),
        }
    }

    pub fn add(&mut self, other: &QualityTotals) {
        macro_rules! add {
            ($($field:ident),*) => { $(self.$field = self.$field.saturating_add(other.$field);)* };
        }
        add!(calls, measured, mos_x100, loss_ppm, jitter_us, poor, faulty, reported, reported_mos_x100);
    }
}

/// Totals by group.
pub type QualityReport = BTreeMap<QualityGroup, QualityTotals>;

impl QualityDimension {
    /// The table and the dimension in keys.
    pub fn tag(self) -> [u8; 2] {
        match self {
            Self::Model | Self::Firmware => *b"Qp",
            Self::Site => *b"Qs",
            Self::Carrier => *b"Qk",
        }
    }

    /// The group of an endpoint, if it has one in this dimension.
    pub(crate) fn group(self, cdr: &Cdr, endpoint: &Endpoint) -> Option<QualityGroup> {
        let named = |name| QualityGroup { name, ..QualityGroup::default() };
        let is_phone = endpoint.trunk.is_empty();
        match self {
            Self::Carrier => (!is_phone).then(|| named(endpoint.trunk.clone())),
            Self::Site => {
                let site = tandem_fair_slots::format_network(endpoint.address?);
                Some(QualityGroup { tenant: Some(cdr.tenant), ..named(site) })
            }
            Self::Model | Self::Firmware => is_phone.then(|| {
                let PhoneModel { name, firmware } = PhoneModel::of(&endpoint.user_agent);
                let known = |text: String| if text.is_empty() { "unknown".to_owned() } else { text };
                QualityGroup { firmware: Some(known(firmware)), ..named(known(name)) }
            }),
        }
    }

    pub fn shares(self, cdr: &Cdr) -> impl Iterator<Item = (QualityGroup, QualityTotals)> {
        parties(cdr).filter_map(move |one| Some((self.group(cdr, one)?, QualityTotals::of(cdr, one))))
    }
}

/// The endpoints for which the CDR has measurements.
pub(crate) fn parties(cdr: &Cdr) -> impl Iterator<Item = &Endpoint> {
    cdr.endpoints.iter().filter(|endpoint| endpoint.role != EndpointRole::Former || endpoint.media.is_some())
}

/// The periods that are rolled up, longest first.
pub fn grains(scope: TenantId) -> &'static [u64] {
    if scope == TenantId::PROVIDER { &[DAY_MS, HOUR_MS] } else { &[DAY_MS] }
}

/// The additions of a batch of CDRs to the rollup rows, by key.
#[derive(Debug, Default)]
pub struct QualityRollups(pub BTreeMap<Vec<u8>, QualityTotals>);

impl QualityRollups {
    pub fn add(&mut self, cdr: &Cdr) {
        for dimension in [QualityDimension::Firmware, QualityDimension::Site, QualityDimension::Carrier] {
            for (group, totals) in dimension.shares(cdr) {
                let group = encode(&group);
                for scope in crate::traffic::scopes(cdr) {
                    for grain in grains(scope) {
                        let period = period_key(dimension.tag(), *grain, scope, cdr.start.0 / grain * grain);
                        self.0.entry([&period[..], &group].concat()).or_default().add(&totals);
                    }
                }
            }
        }
    }
}

/// Adds totals to their group in a report.
pub fn count(
    report: &mut QualityReport,
    dimension: QualityDimension,
    group: QualityGroup,
    totals: &QualityTotals,
) {
    let firmware = group.firmware.filter(|_| dimension == QualityDimension::Firmware);
    let group = QualityGroup { firmware, ..group };
    let has_room = report.len() < GROUPS_MAX || report.contains_key(&group);
    report.entry(if has_room { group } else { QualityGroup::default() }).or_default().add(totals);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_beyond_the_limit_are_counted_together() {
        let (mut report, one) =
            (QualityReport::new(), QualityTotals { calls: 1, ..QualityTotals::default() });
        let group = |nth: usize| QualityGroup { name: nth.to_string(), ..QualityGroup::default() };
        for nth in (0..GROUPS_MAX + 3).chain([0]) {
            count(&mut report, QualityDimension::Site, group(nth), &one);
        }
        assert_eq!(report.len(), GROUPS_MAX + 1);
        assert_eq!((report[&QualityGroup::default()].calls, report[&group(0)].calls), (3, 2));
    }
}
