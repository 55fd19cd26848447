//! The minor units of currencies (ISO 4217), and rounding to them.

use crate::billing::money::Money;

const NO_DECIMALS: [&str; 17] = [
    "BIF", "CLP", "DJF", "GNF", "ISK", "JPY", "KMF", "KRW", "PYG", "RWF", "UGX", "UYI", "VND", "VUV", "XAF",
    "XOF", "XPF",
];
const THREE_DECIMALS: [&str; 7] = ["BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"];
const FOUR_DECIMALS: [&str; 2] = ["CLF", "UYW"];

/// The number of decimal places of a currency's minor unit.
pub fn decimals(currency: &str) -> u32 {
    let groups: [(&[&str], u32); 3] = [(&NO_DECIMALS, 0), (&THREE_DECIMALS, 3), (&FOUR_DECIMALS, 4)];
    groups.iter().find(|(codes, _)| codes.contains(&currency)).map_or(2, |(_, decimals)| *decimals)
}

/// The smallest amount that can be paid in a currency, such as 0.01.
pub fn minor_unit(currency: &str) -> Money {
    Money(10_i64.pow(6 - decimals(currency)))
}

impl Money {
    /// Rounds to the currency's minor unit, with halves away from zero.
    #[must_use]
    pub fn rounded(self, currency: &str) -> Money {
        let unit = minor_unit(currency).0;
        Money(self.0.saturating_add(self.0.signum() * (unit / 2)) / unit * unit)
    }

    /// Rounds up to the currency's minor unit.
    #[must_use]
    pub fn rounded_up(self, currency: &str) -> Money {
        let unit = minor_unit(currency).0;
        Money(self.0.saturating_add(unit - 1).div_euclid(unit) * unit)
    }

    /// The rounded amount with exactly the currency's decimal places: `3.68`, or `554` for yen.
    pub fn in_currency(self, currency: &str) -> String {
        let (amount, places) = (self.rounded(currency).0, decimals(currency) as usize);
        let (sign, micros) = (if amount < 0 { "-" } else { "" }, amount.unsigned_abs());
        let (units, minor) = (micros / 1_000_000, micros % 1_000_000 / minor_unit(currency).0.unsigned_abs());
        if places == 0 { format!("{sign}{units}") } else { format!("{sign}{units}.{minor:0places$}") }
    }

    /// Saturating addition.
    #[must_use]
    pub fn plus(self, other: Money) -> Money {
        Money(self.0.saturating_add(other.0))
    }

    /// Saturating subtraction.
    #[must_use]
    pub fn minus(self, other: Money) -> Money {
        Money(self.0.saturating_sub(other.0))
    }

    /// The amount with the opposite sign.
    #[must_use]
    pub fn negated(self) -> Money {
        Money(self.0.saturating_neg())
    }

    pub fn is_zero(&self) -> bool {
        self.0 == 0
    }
}

impl std::iter::Sum for Money {
    fn sum<I: Iterator<Item = Money>>(amounts: I) -> Money {
        amounts.fold(Money(0), Money::plus)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_written_in_the_currencys_minor_unit() {
        for (amount, currency, expected) in [
            ("3.682332", "EUR", "3.68"),
            ("0.005", "EUR", "0.01"),
            ("-0.005", "EUR", "-0.01"),
            ("-0.004", "EUR", "0.00"),
            ("554.317781", "JPY", "554"),
            ("1.0205", "KWD", "1.021"),
        ] {
            assert_eq!(amount.parse::<Money>().unwrap().in_currency(currency), expected);
        }
        assert_eq!(Money(10_001).rounded_up("EUR"), Money(20_000));
        assert_eq!(Money(10_000).rounded_up("EUR"), Money(10_000));
    }
}
