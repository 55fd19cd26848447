//! Refuses the options that no tenant could have, before any file is read.

use crate::{Error, Options, Result};

pub(crate) fn check(options: &Options) -> Result<()> {
    let Options { tenant, domain, currency, timezone, .. } = options;
    let country = options.country.trim_start_matches('+');
    let all = |text: &str, allows: fn(&u8) -> bool| text.as_bytes().iter().all(allows);
    let is_country = country.len() <= 3
        && all(country, u8::is_ascii_digit)
        && !country.starts_with('0')
        && country != "999";
    let is_name = tenant.len() <= 63 && all(tenant, |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
    let is_currency = currency.is_empty() || (currency.len() == 3 && all(currency, u8::is_ascii_uppercase));
    let faults = [
        (is_country, "--country", "must be a calling code, such as 44"),
        (is_name, "--tenant", "must have 1 to 63 lower-case letters, digits and `-`"),
        (
            domain.matches(':').count() != 1 && !domain.contains(['/', '@', ' ']),
            "--domain",
            "must be a host without a port",
        ),
        (is_currency, "--currency", "must be an ISO 4217 code in capitals, such as GBP"),
        (
            timezone.is_empty() || jiff::tz::TimeZone::get(timezone).is_ok(),
            "--timezone",
            "must be an IANA name, such as Europe/London",
        ),
    ];
    faults
        .into_iter()
        .find(|(is_valid, ..)| !is_valid)
        .map_or(Ok(()), |(_, option, why)| Err(Error::of(option, why)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_option_is_named() {
        let none = Options::default;
        for (options, name) in [
            (Options { country: "044".into(), ..none() }, "--country"),
            (Options { currency: "gbp".into(), ..none() }, "--currency"),
            (Options { timezone: "London".into(), ..none() }, "--timezone"),
            (Options { domain: "a.example:5060".into(), ..none() }, "--domain"),
        ] {
            assert_eq!(check(&options).unwrap_err().file, name);
        }
    }
}
