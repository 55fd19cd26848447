//! The data that EN 16931 requires of the seller and the buyer.

use tandem_state::billing::TaxCategory;

use super::sums::Sums;
use crate::invoice::{Party, Statement};

/// ISO 3166-1 alpha-2, and `XI` for Northern Ireland.
const COUNTRIES: &str = "\
    AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN BO BQ BR BS BT BV BW \
    BY BZ CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ EC EE EG EH ER ES ET FI \
    FJ FK FM FO FR GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM HN HR HT HU ID IE IL IM IN \
    IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK LR LS LT LU LV LY MA MC MD ME \
    MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG NI NL NO NP NR NU NZ OM PA PE PF \
    PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG SH SI SJ SK SL SM SN SO SR SS ST SV \
    SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM US UY UZ VA VC VE VG VI VN VU WF WS XI \
    YE YT ZA ZM ZW";

fn is_country(code: &str) -> bool {
    COUNTRIES.split(' ').any(|known| known == code)
}

/// The settings that a statement lacks for a valid e-invoice.
pub(super) fn missing(statement: &Statement, sums: &Sums) -> Vec<String> {
    let Statement { seller, buyer, .. } = statement;
    let mut missing = of_parties(statement);
    if seller.vat_id.is_empty() && !sums.is_outside_scope() {
        missing.push("the issuer's `vat_id`".to_owned());
    } else if seller.vat_id.is_empty() && seller.registration_number.trim().is_empty() {
        missing.push("the issuer's `vat_id` or `registration_number`".to_owned());
    }
    if buyer.vat_id.is_empty() && sums.breakdown.keys().any(|vat| vat.category == TaxCategory::ReverseCharge)
    {
        missing.push("the customer's `vat_id`".to_owned());
    }
    missing
}

/// The addresses and country codes that are missing.
pub(super) fn of_parties(statement: &Statement) -> Vec<String> {
    [of_party("the issuer's", &statement.seller), of_party("the customer's", &statement.buyer)].concat()
}

fn of_party(whose: &str, party: &Party) -> Vec<String> {
    let address = match &party.postal_address {
        None => Some(format!("{whose} `postal_address`")),
        Some(address) if is_country(&address.country) => None,
        Some(address) => {
            Some(format!("an ISO 3166 code in place of {} in {whose} `postal_address`", address.country))
        }
    };
    // Greek VAT IDs start with EL.
    let prefix = party.vat_id.get(..2).filter(|prefix| *prefix != "EL" && !is_country(prefix));
    let vat_id = prefix.map(|prefix| format!("an ISO 3166 code in place of {prefix} in {whose} `vat_id`"));
    address.into_iter().chain(vat_id).collect()
}
