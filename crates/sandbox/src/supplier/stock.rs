//! The numbers that the fake suppliers sell.

/// The country whose numbers need an address and further details.
pub(crate) const REGULATED_COUNTRY: &str = "DE";

/// The country whose numbers are national ones at Telnyx, and need all details and a document with the order.
pub(crate) const STRICT_COUNTRY: &str = "SE";

/// A hundred numbers: the prefix and two more digits.
pub(crate) struct Block {
    pub(crate) prefix: &'static str,
    pub(crate) locality: &'static str,
    /// The national destination code.
    pub(crate) area: &'static str,
    /// The monthly cost in US dollars.
    pub(crate) monthly: &'static str,
}

impl Block {
    pub(crate) fn numbers(&self) -> impl Iterator<Item = String> {
        (0..100).map(|last| format!("{}{last:02}", self.prefix))
    }

    pub(crate) fn country(&self) -> &'static str {
        country_of(self.prefix)
    }
}

/// The ISO code of a number's country, or nothing for a country that the fakes do not serve.
pub(crate) fn country_of(number: &str) -> &'static str {
    let countries = [("+44", "GB"), ("+1", "US"), ("+49", "DE"), ("+46", "SE")];
    countries.into_iter().find(|(code, _)| number.starts_with(code)).map_or("", |(_, country)| country)
}
