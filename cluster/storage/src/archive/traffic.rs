//! Reads the [traffic rollups](tandem_reports::traffic).

use std::ops::Range;

use tandem_reports::periods::{period_key, pieces};
use tandem_reports::traffic::{Dimension, Group, Totals, Traffic, contributions, grains};
use tandem_state::archive::Stream;
use tandem_state::{Cdr, ClusterTime, TenantId};

use super::catalog::read;
use super::index::Index;
use super::{Archive, ArchiveError};

impl Archive {
    /// The traffic of each period, for these tenants or for all.
    pub fn traffic(
        &self,
        tenants: Option<&[TenantId]>,
        dimension: Dimension,
        periods: &[Range<ClusterTime>],
    ) -> Result<Vec<Traffic>, ArchiveError> {
        self.corrected_traffic(tenants, dimension, periods, &[], &|_| ())
    }

    /// Like [`Archive::traffic`], but the CDRs that started in a `stale` period are read one by one, and are counted
    /// as `correct` leaves them. These periods are sorted by their start.
    pub fn corrected_traffic(
        &self,
        tenants: Option<&[TenantId]>,
        dimension: Dimension,
        periods: &[Range<ClusterTime>],
        stale: &[Range<ClusterTime>],
        correct: &dyn Fn(&mut Cdr),
    ) -> Result<Vec<Traffic>, ArchiveError> {
        let index = self.current_catalog()?;
        let of_period = |period: &Range<ClusterTime>| {
            let mut traffic = Traffic::new();
            for scope in tenants.unwrap_or(&[TenantId::PROVIDER]) {
                let mut reader = Reader::new(self, &index, *scope, dimension, &mut traffic);
                let (grains, mut done) = (grains(*scope, reader.dimension), period.start.0);
                for part in stale {
                    let (from, until) = (part.start.0.max(done), part.end.0.min(period.end.0));
                    if from < until {
                        reader.add(done..from, grains)?;
                        reader.add_corrected(from..until, correct)?;
                        done = until;
                    }
                }
                reader.add(done..period.end.0, grains)?;
            }
            Ok(traffic)
        };
        periods.iter().map(of_period).collect()
    }

    /// Like [`Archive::traffic`] for a condition that the rollups do not have. It reads every CDR of the periods, which
    /// are adjacent and ascending, and counts those that `select` accepts, as it leaves them.
    pub fn selected_traffic(
        &self,
        tenants: Option<&[TenantId]>,
        dimension: Dimension,
        periods: &[Range<ClusterTime>],
        select: &dyn Fn(&mut Cdr) -> bool,
    ) -> Result<Vec<Traffic>, ArchiveError> {
        let mut all = vec![Traffic::new(); periods.len()];
        let whole = periods.first().zip(periods.last()).map(|(first, last)| first.start..last.end);
        let Some(whole) = whole.filter(|whole| !whole.is_empty()) else { return Ok(all) };
        for scope in tenants.unwrap_or(&[TenantId::PROVIDER]) {
            self.scan_cdrs(*scope, whole.clone(), &mut |mut cdr: Cdr| {
                let at = periods.partition_point(|period| period.end <= cdr.start);
                if let Some(traffic) = all.get_mut(at).filter(|_| select(&mut cdr)) {
                    for (group, totals) in contributions(&cdr, dimension) {
                        traffic.entry(group).or_default().add(&totals);
                    }
                }
                Ok(())
            })?;
        }
        Ok(all)
    }
}

/// Sums the traffic of one scope.
struct Reader<'a> {
    archive: &'a Archive,
    index: &'a Index,
    scope: TenantId,
    dimension: Dimension,
    /// Replaces the groups' names: a single tenant's traffic by tenant is its total.
    name: Option<String>,
    traffic: &'a mut Traffic,
}

impl<'a> Reader<'a> {
    fn new(
        archive: &'a Archive,
        index: &'a Index,
        scope: TenantId,
        dimension: Dimension,
        traffic: &'a mut Traffic,
    ) -> Reader<'a> {
        let name =
            (dimension == Dimension::Tenant && scope != TenantId::PROVIDER).then(|| scope.0.to_string());
        let dimension = if name.is_some() { Dimension::Total } else { dimension };
        Reader { archive, index, scope, dimension, name, traffic }
    }

    fn add(&mut self, period: Range<u64>, grains: &[u64]) -> Result<(), ArchiveError> {
        pieces(period, grains).into_iter().try_for_each(|(grain, piece)| match grain {
            Some(grain) => self.add_rows(grain, piece),
            None => self.add_cdrs(piece),
        })
    }

    fn add_rows(&mut self, grain: u64, whole: Range<u64>) -> Result<(), ArchiveError> {
        let key = |start| period_key(self.dimension.tag(), grain, self.scope, start);
        let (from, to) = (key(whole.start), key(whole.end));
        let group_at = from.len();
        let (index, times) = (self.index, ClusterTime(whole.start)..ClusterTime(whole.end));
        for row in index.rows_within(Stream::Cdrs, from..to, times) {
            let (key, value) = row?;
            self.count(read(key.get(group_at..).unwrap_or_default())?, &read(&value)?);
        }
        Ok(())
    }

    fn add_cdrs(&mut self, period: Range<u64>) -> Result<(), ArchiveError> {
        let (archive, index, scope) = (self.archive, self.index, self.scope);
        archive.each_cdr(index, scope, period, &mut |cdr| {
            for (group, totals) in contributions(cdr, self.dimension) {
                self.count(group, &totals);
            }
        })
    }

    fn add_corrected(&mut self, period: Range<u64>, correct: &dyn Fn(&mut Cdr)) -> Result<(), ArchiveError> {
        let (archive, index, scope) = (self.archive, self.index, self.scope);
        archive.each_cdr(index, scope, period, &mut |cdr| {
            let mut cdr = cdr.clone();
            correct(&mut cdr);
            for (group, totals) in contributions(&cdr, self.dimension) {
                self.count(group, &totals);
            }
        })
    }

    fn count(&mut self, group: Group, totals: &Totals) {
        let group = Group { name: self.name.clone().unwrap_or(group.name), ..group };
        self.traffic.entry(group).or_default().add(totals);
    }
}
