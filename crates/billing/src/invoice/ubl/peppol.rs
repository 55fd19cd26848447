//! The requirements of Peppol BIS Billing 3 beyond EN 16931, with its rules for sellers in some countries.

use tandem_state::billing::money::Money;
use tandem_state::billing::{check_peppol_id, is_retired_peppol_id};

use crate::invoice::{Party, Statement};

pub(super) const CUSTOMIZATION: &str =
    "urn:cen.eu:en16931:2017#compliant#urn:fdc:peppol.eu:2017:poacc:billing:3.0";
pub(super) const PROFILE: &str = "urn:fdc:peppol.eu:2017:poacc:billing:01:1.0";

/// The address scheme of each country's VAT IDs, by their prefix.
const VAT_SCHEMES: &str = "\
    AD:9922 AL:9923 AT:9914 BA:9924 BE:9925 BG:9926 CH:9927 CY:9928 CZ:9929 DE:9930 EE:9931 EL:9933 ES:9920 \
    FR:9957 GB:9932 HR:9934 HU:9910 IE:9935 IT:0211 LI:9936 LT:9937 LU:9938 LV:9939 MC:9940 ME:9941 MK:9942 \
    MT:9943 NL:9944 PL:9945 PT:9946 RO:9947 RS:9948 SI:9949 SK:9950 SM:9951 TR:9952 VA:9953";
/// The countries whose rules prescribe the scheme of a company's registration number.
const REGISTERS: [(&str, &str); 3] = [("DK", "0184"), ("IS", "0196"), ("NL", "0106")];
const SWEDISH_RATES: [Money; 4] = [Money(0), Money(6_000_000), Money(12_000_000), Money(25_000_000)];

fn country(party: &Party) -> &str {
    party.postal_address.as_ref().map_or("", |address| address.country.as_str())
}

/// Whether the seller and the buyer are both in this country.
pub(super) fn is_within(statement: &Statement, code: &str) -> bool {
    country(&statement.seller) == code && country(&statement.buyer) == code
}

fn compact(id: &str) -> String {
    id.replace([' ', '.', '-'], "")
}

/// The VAT ID without its separators.
pub(super) fn vat_id(party: &Party) -> String {
    compact(&party.vat_id)
}

/// The scheme and the identifier of a party's address: its Peppol ID, or else its VAT ID.
pub(super) fn endpoint(party: &Party) -> Option<(&str, String)> {
    if let Some((scheme, id)) = party.peppol_id.split_once(':') {
        return Some((scheme, id.to_owned()));
    }
    // A Belgian company must be registered under its enterprise number, which is its VAT ID without the prefix.
    let enterprise = vat_id(party).strip_prefix("BE").map(|digits| format!("{digits:0>10}"));
    if let Some(id) = enterprise.filter(|id| check_peppol_id("peppol_id", &format!("0208:{id}")).is_ok()) {
        return Some(("0208", id));
    }
    let mut schemes = VAT_SCHEMES.split(' ').filter_map(|pair| pair.split_once(':'));
    let (_, scheme) = schemes.find(|(prefix, _)| party.vat_id.starts_with(*prefix))?;
    Some((scheme, vat_id(party)))
}

/// The registration number, which can be empty, and its scheme where a national rule needs one. A Peppol ID in that
/// scheme is a registration number too.
pub(super) fn legal_id(party: &Party) -> (Option<&'static str>, String) {
    let scheme = REGISTERS.iter().find(|(code, _)| *code == country(party)).map(|(_, scheme)| *scheme);
    let own = party.registration_number.trim();
    match (scheme, endpoint(party)) {
        (Some(_), _) if !own.is_empty() => (scheme, compact(own)),
        (Some(register), Some((given, id))) if register == given => (scheme, id),
        _ if country(party) == "SE" => (None, compact(own)),
        _ => (None, own.to_owned()),
    }
}

/// The data that a statement which meets EN 16931 still lacks.
pub(super) fn missing(statement: &Statement) -> Vec<String> {
    let Statement { seller, buyer, .. } = statement;
    let common = [
        (endpoint(seller).is_none(), "the issuer's `peppol_id`"),
        (endpoint(buyer).is_none(), "the customer's `peppol_id`"),
        (
            is_retired_peppol_id(&seller.peppol_id),
            "a `peppol_id` of the issuer in a scheme that Peppol still has",
        ),
        (
            is_retired_peppol_id(&buyer.peppol_id),
            "a `peppol_id` of the customer in a scheme that Peppol still has",
        ),
    ];
    let all = common.into_iter().chain(national(statement));
    all.filter(|(is_missing, _)| *is_missing).map(|(_, what)| what.to_owned()).collect()
}

/// Each requirement of the seller's country, and whether it is unmet.
fn national(statement: &Statement) -> Vec<(bool, &'static str)> {
    let Statement { seller, buyer, iban, taxes, .. } = statement;
    let (code, vat_id, (_, registration)) = (country(seller), vat_id(seller), legal_id(seller));
    let is_domestic = code == country(buyer);
    let lacks_postcode =
        |party: &Party| party.postal_address.iter().all(|one| one.postcode.trim().is_empty());
    let own_postcode = (lacks_postcode(seller), "the issuer's postcode");
    let other_postcode = (is_domestic && lacks_postcode(buyer), "the customer's postcode");
    let is_valid = |scheme: &str, id: &str| check_peppol_id("peppol_id", &format!("{scheme}:{id}")).is_ok();
    let (bad_registration, bad_vat_id) =
        ("a valid `registration_number` of the issuer", "a valid `vat_id` of the issuer");
    match code {
        "DE" if is_domestic => vec![
            (seller.telephone.trim().is_empty(), "the issuer's `telephone`"),
            (seller.email.is_empty(), "the issuer's `email`"),
            own_postcode,
            other_postcode,
        ],
        "DK" => vec![(!is_valid("0184", &registration), bad_registration)],
        "GR" => vec![(true, "the registration mark of the Greek tax authority")],
        "IS" => vec![
            (registration.is_empty(), bad_registration),
            (is_domestic && legal_id(buyer).1.is_empty(), "the customer's `peppol_id` in the scheme 0196"),
            own_postcode,
            other_postcode,
        ],
        "IT" => vec![own_postcode],
        "NL" => vec![
            (iban.is_empty() && statement.amount_due.value() > Money(0), "the issuer's `iban`"),
            (statement.is_credit_note() && statement.corrected_numbers().is_empty(), "a corrected invoice"),
            own_postcode,
            other_postcode,
        ],
        "NO" => {
            let number = vat_id.strip_prefix("NO").map(|rest| rest.strip_suffix("MVA").unwrap_or_default());
            vec![(number.is_some_and(|number| !is_valid("0192", number)), bad_vat_id)]
        }
        "SE" => {
            let is_malformed =
                |digits: &str| digits.len() != 12 || !digits.bytes().all(|b| b.is_ascii_digit());
            vec![
                (vat_id.strip_prefix("SE").is_some_and(is_malformed), bad_vat_id),
                (!registration.is_empty() && !is_valid("0007", &registration), bad_registration),
                (
                    taxes.iter().any(|one| !SWEDISH_RATES.contains(&one.percent)),
                    "a tax rate of 6, 12 or 25 %",
                ),
            ]
        }
        _ => Vec::new(),
    }
}
