//! Amounts in Stripe's unit, which is not always the currency's minor unit.

use tandem_state::billing::money::Money;

/// ISK and UGX are missing: they have no minor unit, but Stripe counts them in hundredths.
const NO_DECIMALS: [&str; 15] =
    ["BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF", "VND", "VUV", "XAF", "XOF", "XPF"];
const THREE_DECIMALS: [&str; 5] = ["BHD", "JOD", "KWD", "OMR", "TND"];

/// The millionths in one of Stripe's units.
fn unit(currency: &str) -> i64 {
    match currency {
        _ if NO_DECIMALS.contains(&currency) => 1_000_000,
        _ if THREE_DECIMALS.contains(&currency) => 1_000,
        _ => 10_000,
    }
}

/// An amount in Stripe's unit. `None` if it is not a whole number of them.
pub fn to_units(amount: Money, currency: &str) -> Option<i64> {
    (amount.0 % unit(currency) == 0).then(|| amount.0 / unit(currency))
}

/// The amount of a number of Stripe's units.
pub(super) fn from_units(units: i64, currency: &str) -> Option<Money> {
    units.checked_mul(unit(currency)).map(Money)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_convert_to_stripes_unit_and_back() {
        for (text, currency, units) in [
            ("20.05", "GBP", 2005),
            ("80", "JPY", 80),
            ("80", "ISK", 8000),
            ("80", "UGX", 8000),
            ("1.25", "KWD", 1250),
        ] {
            let amount = text.parse().unwrap();
            assert_eq!(to_units(amount, currency), Some(units), "{currency}");
            assert_eq!(from_units(units, currency), Some(amount), "{currency}");
        }
    }

    #[test]
    fn a_fraction_of_a_unit_is_never_rounded_away() {
        assert_eq!(to_units("10.50".parse().unwrap(), "MGA"), None);
        assert_eq!(from_units(i64::MAX, "GBP"), None);
    }
}
