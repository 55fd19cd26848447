//! A small generator of pseudo-random numbers (SplitMix64). Its seed is fixed, so sample data is repeatable.

#[derive(Debug, Default)]
pub(super) struct Random(u64);

impl Random {
    fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub(super) fn id(&mut self) -> u128 {
        (u128::from(self.draw()) << 64) | u128::from(self.draw())
    }

    /// A number from `low` up to, but not including, `high`.
    pub(super) fn between(&mut self, low: u32, high: u32) -> u32 {
        let offset = self.draw().checked_rem(high.saturating_sub(low).into()).unwrap_or(0);
        low + u32::try_from(offset).unwrap_or(0)
    }

    /// True in this percentage of cases.
    pub(super) fn chance(&mut self, percent: u32) -> bool {
        self.between(0, 100) < percent
    }

    /// One of the items, each as likely as the others.
    pub(super) fn pick<T>(&mut self, items: impl Iterator<Item = T>) -> Option<T> {
        self.weighted(items.map(|item| (1, item)))
    }

    /// One of the items, each as likely as its weight.
    pub(super) fn weighted<T>(&mut self, items: impl Iterator<Item = (u32, T)>) -> Option<T> {
        let (mut total, mut chosen) = (0, None);
        for (weight, item) in items.filter(|(weight, _)| *weight > 0) {
            total += weight;
            if self.between(0, total) < weight {
                chosen = Some(item);
            }
        }
        chosen
    }
}
