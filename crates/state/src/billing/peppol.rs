//! Peppol participant identifiers: the addresses of an e-invoice's seller and buyer.

use tandem_callflow::reason;

use super::legacy;
use crate::config::ValidationError;

/// The codes of the Electronic Address Scheme list that Peppol BIS Billing 3.0.19 and 3.0.21 both accept.
const SCHEMES: &str = "\
    0002 0007 0009 0060 0088 0096 0097 0106 0130 0135 0142 0151 0158 0183 0184 0188 0190 0191 0192 0195 0196 \
    0198 0199 0200 0201 0204 0208 0209 0210 0211 0216 0218 0221 0225 0230 0235 0240 9910 9913 9914 9915 9918 \
    9919 9920 9922 9923 9924 9925 9926 9927 9928 9929 9930 9931 9932 9933 9934 9935 9936 9937 9938 9939 9940 \
    9941 9942 9943 9944 9945 9946 9947 9948 9949 9950 9951 9952 9953 9957 9959";
/// The codes that only 3.0.21 has. State machine version 6 accepts them.
const ADDED: &str = "0242 0244 0245 0246 0248";
/// The codes that 3.0.21 no longer has. Stored identifiers and apply files with them stay valid.
const RETIRED: &str = "0037 0147 0154 0170 0177 0193 0194 0202 0203 0205 0212 0213 0215 0217";
const VALUE_MAX: usize = 130;

/// Validates an identifier such as `0088:5790000435968`.
pub fn check_peppol_id(field: &'static str, id: &str) -> Result<(), ValidationError> {
    let (scheme, value) = id.split_once(':').unwrap_or_default();
    let is_plain = (1..=VALUE_MAX).contains(&value.len()) && value.bytes().all(|b| b.is_ascii_graphic());
    if !is_plain || ![SCHEMES, ADDED, RETIRED].iter().any(|list| has_scheme(list, id)) {
        return Err(unknown_scheme(field));
    }
    if !has_form_of(scheme, value) {
        let why = reason!(
            BadFormat as bad_check_digits,
            "has a Peppol ID with a wrong length or wrong check digits"
        );
        return Err(ValidationError::new(field, why));
    }
    Ok(())
}

/// Whether an access point no longer accepts the identifier's scheme.
pub fn is_retired_peppol_id(id: &str) -> bool {
    has_scheme(RETIRED, id)
}

pub(crate) fn check_scheme_at(
    field: &'static str,
    id: Option<&str>,
    apply_version: u16,
) -> Result<(), ValidationError> {
    if legacy::lacks_added_peppol_schemes(apply_version) && id.is_some_and(|id| has_scheme(ADDED, id)) {
        Err(unknown_scheme(field))
    } else {
        Ok(())
    }
}

fn has_scheme(list: &str, id: &str) -> bool {
    id.split_once(':').is_some_and(|(scheme, _)| list.split(' ').any(|known| known == scheme))
}

fn unknown_scheme(field: &'static str) -> ValidationError {
    let why = reason!(
        BadFormat as expects(example = "0088:5790000435968"),
        "needs a Peppol ID with a known scheme, a colon and the identifier, such as {example}"
    );
    ValidationError::new(field, why)
}

/// Checks the schemes for which an access point refuses a malformed identifier.
fn has_form_of(scheme: &str, value: &str) -> bool {
    let value = if scheme == "0184" { value.strip_prefix("DK").unwrap_or(value) } else { value };
    let digits: Vec<u32> = value.chars().map(|c| c.to_digit(10)).collect::<Option<_>>().unwrap_or_default();
    let weighted = |weights: &[u32]| digits.iter().zip(weights).map(|(digit, by)| digit * by).sum::<u32>();
    match scheme {
        // Sweden's organisation number (Luhn).
        "0007" => {
            let products = digits.iter().zip([2, 1].into_iter().cycle()).map(|(digit, by)| digit * by);
            digits.len() == 10 && products.map(|one| one / 10 + one % 10).sum::<u32>().is_multiple_of(10)
        }
        // GS1's Global Location Number.
        "0088" => digits.len() == 13 && weighted(&[1, 3, 1, 3, 1, 3, 1, 3, 1, 3, 1, 3, 1]).is_multiple_of(10),
        // The Australian Business Number.
        "0151" => digits.len() == 11 && weighted(&[10, 1, 3, 5, 7, 9, 11, 13, 15, 17, 19]) % 89 == 10,
        // Denmark's CVR number.
        "0184" => digits.len() == 8,
        // Norway's organisation number.
        "0192" => digits.len() == 9 && weighted(&[3, 2, 7, 6, 5, 4, 3, 2, 1]).is_multiple_of(11),
        // Belgium's enterprise number.
        "0208" => {
            digits.len() == 10 && value.parse::<u64>().is_ok_and(|all| 97 - all / 100 % 97 == all % 100)
        }
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_identifier_needs_a_known_scheme_and_its_check_digits() {
        let is_valid = |id: &str| check_peppol_id("peppol_id", id).is_ok();
        for id in
            ["0088:5790000435968", "0007:5560360793", "0151:51824753556", "0192:974760673", "0208:0403170701"]
        {
            assert!(is_valid(id), "{id}");
            assert!(!is_valid(&format!("{}9", &id[..id.len() - 1])), "{id}");
        }
        assert!(
            is_valid("9930:DE123456789") && is_valid("0184:DK12345678") && is_valid("0204:991-33333TEST-33")
        );
        assert!(is_valid("0245:2020000000") && is_valid("0037:123") && is_retired_peppol_id("0037:123"));
        assert_eq!(
            [5, 6].map(|at| check_scheme_at("id", Some("0245:2020000000"), at).is_ok()),
            [false, true]
        );
        for id in ["DE123456789", "9930:", "1234:5", "9930:DE 123", "0184:123", "0088:GLN"] {
            assert!(!is_valid(id), "{id}");
        }
    }
}
