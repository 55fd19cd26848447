//! Reads the [quality rollups](tandem_reports::quality).

use std::ops::Range;

use tandem_reports::periods::{period_key, pieces};
use tandem_reports::quality::{QualityDimension, QualityReport, count, grains};
use tandem_state::archive::Stream;
use tandem_state::{ClusterTime, TenantId};

use super::catalog::read;
use super::{Archive, ArchiveError};

impl Archive {
    /// The quality of the calls that started in the period, for these tenants or for all.
    pub fn quality(
        &self,
        tenants: Option<&[TenantId]>,
        dimension: QualityDimension,
        period: Range<ClusterTime>,
    ) -> Result<QualityReport, ArchiveError> {
        let (index, mut report) = (self.current_catalog()?, QualityReport::new());
        // The rollups of expired CDRs stay until a cleanup.
        let Some(retained) = index.cdr_span()? else { return Ok(report) };
        let period = period.start.max(retained.start)..period.end;
        for scope in tenants.unwrap_or(&[TenantId::PROVIDER]) {
            for (grain, piece) in pieces(period.start.0..period.end.0, grains(*scope)) {
                let Some(grain) = grain else {
                    self.each_cdr(&index, *scope, piece, &mut |cdr| {
                        dimension
                            .shares(cdr)
                            .for_each(|(group, one)| count(&mut report, dimension, group, &one));
                    })?;
                    continue;
                };
                let [from, to] =
                    [piece.start, piece.end].map(|at| period_key(dimension.tag(), grain, *scope, at));
                let group_at = from.len();
                for row in index.rows_within(
                    Stream::Cdrs,
                    from..to,
                    ClusterTime(piece.start)..ClusterTime(piece.end),
                ) {
                    let (key, value) = row?;
                    count(
                        &mut report,
                        dimension,
                        read(key.get(group_at..).unwrap_or_default())?,
                        &read(&value)?,
                    );
                }
            }
        }
        Ok(report)
    }
}
