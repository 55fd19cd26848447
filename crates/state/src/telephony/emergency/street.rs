//! The parts of a street address that emergency services get as separate fields (RFC 5139).

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::billing::address::check_line;
use crate::config::ValidationError;

/// The street of a location in parts, for carriers that get the address with the call. Each part has up to 128 bytes.
/// Example: `{"house_number": "200", "direction_before": "W", "road": "Elm", "road_type": "St", "floor": "3"}`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StreetParts {
    /// House number. Only its digits. Example: `"200"`.
    #[n(1)]
    pub house_number: String,
    /// Number suffix. The letter after the digits of the house number. Example: `"a"`.
    #[n(2)]
    pub house_suffix: String,
    /// Direction before. The direction before the road's name. Example: `"W"`.
    #[n(3)]
    pub direction_before: String,
    /// Road. The name of the road. Required. Example: `"Elm"`.
    #[n(4)]
    pub road: String,
    /// Road type. The word after the road's name, where addresses have it apart. Example: `"St"`.
    #[n(5)]
    pub road_type: String,
    /// Direction after. The direction after the road's name. Example: `"NW"`.
    #[n(6)]
    pub direction_after: String,
    /// Floor. The floor of the building. Example: `"3"`.
    #[n(7)]
    pub floor: String,
    /// Unit. The flat or suite. Example: `"5"`.
    #[n(8)]
    pub unit: String,
}

/// Words that mark a piece of a street line as a place inside a building.
const INSIDE: [&str; 9] = ["apartment", "apt", "building", "flat", "floor", "level", "room", "suite", "unit"];

impl StreetParts {
    pub(super) fn check(&self) -> Result<(), ValidationError> {
        const FIELD: &str = "street_parts";
        if self.road.trim().is_empty() {
            return Err(ValidationError::new(FIELD, reason!(Required as bad_street, "needs a road")));
        }
        if !self.house_number.bytes().all(|byte| byte.is_ascii_digit()) {
            let why = reason!(
                BadFormat as bad_street,
                "needs a house_number of digits; the rest belongs in house_suffix"
            );
            return Err(ValidationError::new(FIELD, why));
        }
        let StreetParts {
            house_number,
            house_suffix,
            direction_before,
            road,
            road_type,
            direction_after,
            floor,
            unit,
        } = self;
        let parts =
            [house_number, house_suffix, direction_before, road, road_type, direction_after, floor, unit];
        parts.into_iter().try_for_each(|part| check_line(FIELD, part))
    }

    /// Finds the house number and the road in a line of text. Also returns what is left of the line.
    pub fn guess(street: &str) -> (StreetParts, String) {
        let is_inside = |piece: &&str| {
            let mut words = piece.split_whitespace().map(|word| word.trim_end_matches('.').to_lowercase());
            street.contains(',') && words.any(|word| INSIDE.contains(&word.as_str()))
        };
        let (mut left, pieces): (Vec<&str>, Vec<&str>) =
            street.split(',').map(str::trim).partition(is_inside);
        let words: Vec<&str> = pieces.iter().flat_map(|piece| piece.split_whitespace()).collect();
        let Some((at, (digits, suffix))) =
            words.iter().enumerate().find_map(|(at, word)| Some((at, house(word)?)))
        else {
            return (StreetParts { road: street.trim().to_owned(), ..StreetParts::default() }, String::new());
        };
        let (before, after) = (words.get(..at).unwrap_or_default(), words.get(at + 1..).unwrap_or_default());
        let (road, suffix) = match after {
            _ if before.is_empty() => (after, suffix),
            [letter, rest @ ..] if suffix.is_empty() && letter.len() == 1 => {
                left.extend(rest);
                (before, *letter)
            }
            _ => {
                left.extend(after);
                (before, suffix)
            }
        };
        let (house_number, house_suffix, road) = (digits.to_owned(), suffix.to_owned(), road.join(" "));
        (StreetParts { house_number, house_suffix, road, ..StreetParts::default() }, left.join(" "))
    }
}

/// The digits of a house number, and what follows them. `3rd` and `17.` are ordinals.
fn house(word: &str) -> Option<(&str, &str)> {
    let (digits, rest) = word.split_at(word.find(|c: char| !c.is_ascii_digit()).unwrap_or(word.len()));
    let is_ordinal = [".", "st", "nd", "rd", "th"].contains(&rest.to_ascii_lowercase().as_str());
    (!digits.is_empty() && !is_ordinal).then_some((digits, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_house_number_is_found_before_or_after_the_road() {
        for (street, expected) in [
            ("4 Park Row", "4||Park Row|"),
            ("12, rue de Rivoli", "12||rue de Rivoli|"),
            ("Straße des 17. Juni 135a", "135|a|Straße des 17. Juni|"),
            ("Lindenweg 12 a", "12|a|Lindenweg|"),
            ("Lindenweg 12 Haus 3", "12||Lindenweg|Haus 3"),
            ("Unit 5, 20 Mill Lane", "20||Mill Lane|Unit 5"),
            ("3rd Floor, 4 Park Row", "4||Park Row|3rd Floor"),
            ("350 5th Avenue", "350||5th Avenue|"),
            ("Rose Cottage", "||Rose Cottage|"),
        ] {
            let (parts, left) = StreetParts::guess(street);
            assert_eq!([parts.house_number, parts.house_suffix, parts.road, left].join("|"), expected);
        }
    }
}
