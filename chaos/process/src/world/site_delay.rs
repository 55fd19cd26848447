//! The standing delay between sites. A node forgets it when it restarts and when its links are healed.

use super::{POLL_INTERVAL, World};

impl World {
    /// Makes a running node delay the cluster traffic that it receives from other sites.
    pub(crate) fn delay_other_sites(&self, index: usize) -> anyhow::Result<()> {
        if self.site_delay_ms == 0 {
            return Ok(());
        }
        for peer in (0..3).filter(|peer| self.layout.site(*peer) != self.layout.site(index)) {
            self.inject_fault(index, &format!("delay {} {}", self.name(peer), self.site_delay_ms))?;
        }
        Ok(())
    }

    /// Sets the delay again on each restarted node, as soon as it accepts commands, until the run is over.
    pub(crate) fn keep_site_delay(&self, is_over: impl Fn() -> bool) {
        let mut delayed = [0, 1, 2].map(|index| self.worker(index));
        while self.site_delay_ms > 0 && !is_over() {
            for (index, known) in delayed.iter_mut().enumerate() {
                let worker = self.worker(index);
                if worker.is_some() && worker != *known && self.delay_other_sites(index).is_ok() {
                    *known = worker;
                }
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}
