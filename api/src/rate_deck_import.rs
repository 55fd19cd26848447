//! Parses carriers' rate decks from CSV. Columns may be in any order and have various headers. One invalid row rejects
//! the whole file.

use std::collections::BTreeMap;

use csv::{ByteRecord, ReaderBuilder, Trim};
use tandem_state::NumberClass;
use tandem_state::billing::money::{Increments, Money};
use tandem_state::bounds::truncate;
use tandem_state::config::Rate;

use crate::csv_table::{CsvError, delimiter, strip_bom};

/// The meaning of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Column {
    Prefix,
    Country,
    Area,
    PerMinute,
    ConnectFee,
    Increments,
    FirstIncrement,
    NextIncrement,
    Minimum,
    OffPeak,
    Class,
    Currency,
    EffectiveFrom,
}

/// Each column, with its name in `map` and the headers that carriers use for it. Headers are compared by their letters
/// and digits only.
const COLUMNS: [(Column, &str, &[&str]); 13] = [
    (Column::Prefix, "prefix", &["prefix", "code", "dialcode", "destinationcode", "digits", "numberprefix"]),
    (Column::Country, "country_code", &["countrycode", "cc"]),
    (Column::Area, "area_code", &["areacode", "citycode", "regioncode"]),
    (
        Column::PerMinute,
        "per_minute",
        &[
            "perminute",
            "rate",
            "price",
            "priceperminute",
            "rateperminute",
            "pricemin",
            "ratemin",
            "costperminute",
            "cost",
        ],
    ),
    (
        Column::ConnectFee,
        "connect",
        &["connect", "connectfee", "connectionfee", "connectioncharge", "setup", "setupfee", "setupcharge"],
    ),
    (
        Column::Increments,
        "increments",
        &[
            "increments",
            "increment",
            "billingincrement",
            "billingincrements",
            "billing",
            "interval",
            "intervals",
        ],
    ),
    (
        Column::FirstIncrement,
        "first_s",
        &[
            "firstincrement",
            "initialincrement",
            "firstinterval",
            "initialinterval",
            "interval1",
            "minimumduration",
            "minduration",
        ],
    ),
    (
        Column::NextIncrement,
        "next_s",
        &[
            "nextincrement",
            "subsequentincrement",
            "nextinterval",
            "subsequentinterval",
            "intervaln",
            "interval2",
        ],
    ),
    (Column::Minimum, "minimum", &["minimum", "minimumcharge", "mincharge"]),
    (Column::OffPeak, "off_peak", &["offpeak", "offpeakrate", "offpeakprice"]),
    (Column::Class, "class", &["class"]),
    (Column::Currency, "currency", &["currency"]),
    (
        Column::EffectiveFrom,
        "since",
        &["effectivedate", "effective", "effectivefrom", "startdate", "validfrom", "date"],
    ),
];

/// The name in `map` that skips a column.
const IGNORED: &str = "ignore";

const ROWS_MAX: usize = 1_000_000;
/// Maximum length of a row's error message, in bytes.
const ERROR_BYTES_MAX: usize = 200;
/// Maximum number of invalid rows that are reported.
const REPORTED_ROWS_MAX: usize = 1_000;
/// Maximum number of ignored columns that are reported.
const IGNORED_COLUMNS_MAX: usize = 20;

#[derive(Debug)]
pub(crate) struct ParsedRateDeck {
    pub(crate) rates: Vec<Rate>,
    /// Headers of the columns that were ignored.
    pub(crate) ignored_columns: Vec<String>,
}

/// Parses a rate deck. `mappings` assigns headers to columns, as in `per_minute=Rate USD`. The error lists the invalid
/// rows with line, column and reason.
pub(crate) fn read(text: &[u8], mappings: &[String], currency: &str) -> Result<ParsedRateDeck, CsvError> {
    let text = strip_bom(text)?;
    let mut reader =
        ReaderBuilder::new().delimiter(delimiter(text)).flexible(true).trim(Trim::All).from_reader(text);
    let headers: Vec<String> = match reader.byte_headers() {
        Ok(headers) => headers.iter().map(|name| String::from_utf8_lossy(name).into_owned()).collect(),
        Err(error) => return Err(format!("invalid CSV: {error}").into()),
    };
    let columns = columns(&headers, mappings)?;
    // Carriers use the header "Minimum" for both a minimum charge and a minimum duration.
    let is_unclear = |at: &&usize| headers.get(**at).is_some_and(|name| name.eq_ignore_ascii_case("minimum"));
    let unclear = columns
        .get(&Column::Minimum)
        .filter(is_unclear)
        .filter(|_| !mappings.iter().any(|pair| pair.starts_with("minimum=")));
    let (mut rates, mut lines, mut bad) = (Vec::new(), BTreeMap::<String, u64>::new(), Vec::new());
    let (mut row, mut bad_count) = (ByteRecord::new(), 0_usize);
    loop {
        match reader.read_byte_record(&mut row) {
            Ok(true) => {}
            Ok(false) => break,
            Err(error) => return Err(format!("invalid CSV: {error}").into()),
        }
        let line = row.position().map_or(0, |at| line_of(text, at));
        if row.iter().all(<[u8]>::is_empty) {
            continue;
        }
        if row.as_slice().iter().any(|byte| b"\r\n".contains(byte)) {
            return Err(format!(
                "line {line}: a quote is not closed, so the field would include the following rows"
            )
            .into());
        }
        let read = rate(&row, &columns, &headers, currency).and_then(|rate| {
            if rate.minimum > Money(0)
                && unclear.and_then(|at| row.get(*at)).is_some_and(|field| !field.contains(&b'.'))
            {
                let why =
                    "may be seconds or money; choose with --map first_s=Minimum or --map minimum=Minimum";
                return Err((Column::Minimum, why.to_owned()));
            }
            match lines.insert(rate.prefix.clone(), line) {
                Some(first) => Err((Column::Prefix, format!("{} is already on line {first}", rate.prefix))),
                None => Ok(rate),
            }
        });
        match read {
            Ok(rate) => rates.push(rate),
            Err((column, why)) => {
                bad_count += 1;
                if bad.len() < REPORTED_ROWS_MAX {
                    let name = columns.get(&column).and_then(|at| headers.get(*at));
                    let name = truncate(name.map_or("?", String::as_str), ERROR_BYTES_MAX);
                    bad.push(format!("line {line}, column {name}: {}", truncate(&why, ERROR_BYTES_MAX)));
                }
            }
        }
        if rates.len() > ROWS_MAX {
            return Err(format!("the file has more than {ROWS_MAX} rows").into());
        }
    }
    if bad_count > bad.len() {
        bad.push(format!("and {} more rows", bad_count - bad.len()));
    }
    let ignored_columns = headers
        .iter()
        .enumerate()
        .filter(|(at, name)| !name.is_empty() && !columns.values().any(|read| read == at));
    let ignored_columns = ignored_columns
        .take(IGNORED_COLUMNS_MAX)
        .map(|(_, name)| truncate(name, ERROR_BYTES_MAX).to_owned())
        .collect();
    match (bad.is_empty(), rates.is_empty()) {
        (false, _) => Err(CsvError(bad)),
        (true, true) => Err("the file has no rows".to_owned().into()),
        (true, false) => Ok(ParsedRateDeck { rates, ignored_columns }),
    }
}

/// The line on which a record starts. The reader's position is before any empty lines that precede the record.
fn line_of(text: &[u8], at: &csv::Position) -> u64 {
    let rest = usize::try_from(at.byte()).ok().and_then(|start| text.get(start..)).unwrap_or_default();
    let empty = rest.iter().take_while(|byte| b"\r\n".contains(byte)).filter(|byte| **byte == b'\n');
    at.line() + u64::try_from(empty.count()).unwrap_or(0)
}

fn columns(headers: &[String], mappings: &[String]) -> Result<BTreeMap<Column, usize>, String> {
    let plain = |name: &str| {
        name.chars().filter(|c| c.is_ascii_alphanumeric()).collect::<String>().to_ascii_lowercase()
    };
    let header_list = headers.join(", ");
    let (mut columns, mut taken) = (BTreeMap::new(), Vec::new());
    for mapping in mappings {
        let (field, header) = mapping
            .split_once('=')
            .ok_or_else(|| format!("{mapping:?} is not a column mapping such as per_minute=Rate"))?;
        if field == IGNORED {
            taken.extend(headers.iter().position(|name| name.eq_ignore_ascii_case(header.trim())));
            continue;
        }
        let column = COLUMNS.iter().find(|(_, name, _)| *name == field).map(|(column, ..)| *column);
        let column = column.ok_or_else(|| {
            let all: Vec<&str> = COLUMNS.iter().map(|(_, name, _)| *name).collect();
            format!("cannot map a column to {field}; expected one of {}", all.join(", "))
        })?;
        let at = headers.iter().position(|name| name.eq_ignore_ascii_case(header.trim()));
        let at = at.ok_or_else(|| format!("no column is named {header:?}; found: {header_list}"))?;
        columns.insert(column, at);
        taken.push(at);
    }
    for (column, field, names) in
        COLUMNS.iter().filter(|(column, ..)| !columns.contains_key(column)).copied().collect::<Vec<_>>()
    {
        let fits = |(_, header): &(usize, &String)| names.contains(&plain(header).as_str());
        let candidates = headers.iter().enumerate().filter(|(at, _)| !taken.contains(at));
        let found: Vec<(usize, &String)> = candidates.filter(fits).collect();
        match found.as_slice() {
            [] => {}
            [(at, _)] => drop(columns.insert(column, *at)),
            [(_, one), (_, other), ..] => {
                return Err(format!(
                    "{one:?} and {other:?} both match {field}; choose one with {field}={one}"
                ));
            }
        }
    }
    let is_split = columns.contains_key(&Column::Country);
    for (column, field) in [(Column::Prefix, "prefix"), (Column::PerMinute, "per_minute")] {
        if !(columns.contains_key(&column) || column == Column::Prefix && is_split) {
            return Err(format!(
                "cannot find the {field} column; map it with {field}=HEADER; found: {header_list}"
            ));
        }
    }
    Ok(columns)
}

fn rate(
    row: &ByteRecord,
    columns: &BTreeMap<Column, usize>,
    headers: &[String],
    currency: &str,
) -> Result<Rate, (Column, String)> {
    let text = |column: Column| {
        let field = columns.get(&column).and_then(|at| row.get(*at)).unwrap_or_default();
        std::str::from_utf8(field).map_err(|_| (column, "is not valid UTF-8".to_owned()))
    };
    let money = |column: Column| match text(column)? {
        "" => Ok(None),
        amount => match amount.parse::<Money>() {
            Ok(amount) if amount >= Money(0) => Ok(Some(amount)),
            Ok(_) => Err((column, format!("{amount:?} is negative"))),
            Err(error) => Err((column, error.to_string())),
        },
    };
    if row.len() > headers.len() {
        return Err((
            Column::PerMinute,
            "the row has more fields than the header (check for a decimal comma)".to_owned(),
        ));
    }
    if let Some((column, _)) = columns.iter().filter(|(_, at)| **at >= row.len()).min_by_key(|(_, at)| **at) {
        return Err((
            *column,
            "is missing because the row is too short; the file may be truncated".to_owned(),
        ));
    }
    let row_currency = text(Column::Currency)?;
    if !row_currency.is_empty() && !row_currency.eq_ignore_ascii_case(currency) {
        return Err((
            Column::Currency,
            format!("{row_currency:?} differs from the deck's currency, {currency}"),
        ));
    }
    if !text(Column::EffectiveFrom)?.is_empty() {
        let why = "per-row dates are not supported; import each date's rows separately, with --since and --map \
            ignore=HEADER";
        return Err((Column::EffectiveFrom, why.to_owned()));
    }
    let prefix = match text(Column::Prefix)? {
        "" => prefix(&[text(Column::Country)?, text(Column::Area)?].concat()),
        whole => prefix(whole),
    };
    let prefix = prefix.map_err(|why| (Column::Prefix, why))?;
    let per_minute = money(Column::PerMinute)?.ok_or((Column::PerMinute, "is empty".to_owned()))?;
    let increments =
        match (text(Column::Increments)?, text(Column::FirstIncrement)?, text(Column::NextIncrement)?) {
            ("", "", "") => Increments::default(),
            ("", first, next) => {
                let next = if next.is_empty() { first } else { next };
                let first = if first.is_empty() { next } else { first };
                increments(&format!("{first}/{next}")).map_err(|why| (Column::FirstIncrement, why))?
            }
            (next, first, "") if !first.is_empty() && next.bytes().all(|b| b.is_ascii_digit()) => {
                increments(&format!("{first}/{next}")).map_err(|why| (Column::FirstIncrement, why))?
            }
            (text, ..) => increments(text).map_err(|why| (Column::Increments, why))?,
        };
    let class: Option<NumberClass> = match text(Column::Class)? {
        "" => None,
        text => Some(
            serde_json::from_value(text.to_ascii_lowercase().into())
                .map_err(|_| (Column::Class, format!("{text:?} is not a number class such as mobile")))?,
        ),
    };
    Ok(Rate {
        prefix,
        per_minute,
        connect: money(Column::ConnectFee)?.unwrap_or_default(),
        increments,
        minimum: money(Column::Minimum)?.unwrap_or_default(),
        off_peak: money(Column::OffPeak)?,
        class,
    })
}

/// Normalises a prefix to E.164. `44`, `+44` and `0044` are the same, and `44 20` is `+4420`.
fn prefix(text: &str) -> Result<String, String> {
    if has_several_prefixes(text) {
        return Err(format!(
            "{text:?} may be several prefixes; put each on its own row, or remove the spaces"
        ));
    }
    let digits: String = text.chars().filter(|c| *c != ' ').collect();
    let digits = digits.strip_prefix('+').or_else(|| digits.strip_prefix("00")).unwrap_or(&digits);
    let fits = (1..=15).contains(&digits.len())
        && digits.bytes().all(|b| b.is_ascii_digit())
        && !digits.starts_with('0');
    if fits { Ok(format!("+{digits}")) } else { Err(format!("{text:?} is not a prefix such as 4420")) }
}

/// Detects several prefixes in one field, such as `4420 4421`: the first group is too long for a country code, or the
/// next group starts with the same digits.
fn has_several_prefixes(text: &str) -> bool {
    let mut groups = text.split_whitespace().map(|group| group.trim_start_matches(['+', '0']));
    let Some((first, next)) = groups.next().zip(groups.next()) else { return false };
    first.len() > 3 || (first.len() == 3 && next.len() == 3 && first.get(..2) == next.get(..2))
}

/// Parses billing increments such as `60/1`. A single `60` means `60/60`.
fn increments(text: &str) -> Result<Increments, String> {
    let pair = text.replace(['-', '+', ' '], "/");
    let pair = if pair.contains('/') { pair } else { format!("{pair}/{pair}") };
    serde_json::from_value(pair.into()).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prices(text: &str) -> Result<Vec<(String, String)>, String> {
        let rates = read(text.as_bytes(), &[], "GBP").map_err(|bad| bad.to_string())?.rates;
        Ok(rates.into_iter().map(|rate| (rate.prefix, rate.per_minute.to_string())).collect())
    }

    fn pair(prefix: &str, price: &str) -> (String, String) {
        (prefix.to_owned(), price.to_owned())
    }

    #[test]
    fn columns_may_have_any_order_and_various_headers() {
        let all = vec![pair("+44", "0.012"), pair("+1234", "0.20")];
        for text in [
            "Destination,Code,Rate\nUK,44,0.012\nX,1234,0.2\n",
            "\u{feff}Price / min;Dial Code\r\n0.012;0044\r\n\r\n0.20;+1 234\r\n",
            "prefix\tper_minute\tinterval\n44\t0.012\t60/1\n;;\n1234\t0.2\t1\n"
                .replace(";;", "\t\t")
                .as_str(),
        ] {
            assert_eq!(prices(text), Ok(all.clone()), "{text}");
        }
        let mapped_rates =
            read(b"A,B\n44,0.5\n", &["per_minute=b".to_owned(), "prefix=A".to_owned()], "GBP").unwrap().rates;
        assert_eq!((mapped_rates.len(), mapped_rates[0].per_minute), (1, Money(500_000)));
    }

    #[test]
    fn split_columns_are_joined_and_ambiguous_values_are_rejected() {
        let text = "Country code,Area code,Rate,First increment,Next increment,Currency\n44,20,0.9,60,30,gbp\n\
            49,,0.1,,6,\n";
        let rates = read(text.as_bytes(), &[], "GBP").unwrap().rates;
        let of = |rate: &Rate| (rate.prefix.clone(), rate.increments.to_string());
        assert_eq!(of(&rates[0]), pair("+4420", "60/30"));
        assert_eq!(of(&rates[1]), pair("+49", "6/6"));
        for (text, message) in [
            ("code,rate,name\n44,1,\"UK\n447,9,mobile\n", "line 2: a quote is not closed"),
            ("code,rate,increment,connect\n44,1,60,\n33,0.1", "line 3, column increment: is missing"),
            ("code,rate\n441-449,1\n", "is not a prefix"),
            ("code,rate\n4420 4421,1\n", "may be several prefixes"),
            ("code,rate\n+447 448,1\n", "may be several prefixes"),
            ("code,rate,currency\n44,1,USD\n", "differs from the deck's currency, GBP"),
            ("code,rate,Effective Date\n44,1,2027-01-01\n", "--since"),
        ] {
            let why = prices(text).unwrap_err();
            assert!(why.contains(message), "{why}");
        }
        let ignored = read(b"code,rate,date\n44,1,x\n", &["ignore=date".into()], "GBP");
        assert_eq!(ignored.map(|list| list.rates.len()), Ok(1));
    }

    #[test]
    fn all_columns_of_a_rate_are_read() {
        let text = "code,rate,connect,increments,minimum,off_peak,class\n49,0.02,0.05,30/6,0.1,0.01,Mobile\n";
        let rate = &read(text.as_bytes(), &[], "GBP").unwrap().rates[0];
        let written = serde_json::to_string(rate).unwrap();
        let expected = r#"{"prefix":"+49","per_minute":"0.02","connect":"0.05","increments":"30/6","minimum":"0.10","class":"mobile","off_peak":"0.01"}"#;
        assert_eq!(written, expected);
    }

    #[test]
    fn each_invalid_row_is_reported_by_line_column_and_reason_and_nothing_is_imported() {
        let text = "code,rate\n44,0.01\n\n4420,\"0,02\"\n44,0.03\n04,1\n49,-1\n33,\n1,0.5,7\n";
        let message = prices(text).unwrap_err();
        let lines: Vec<&str> = message.split("; ").collect();
        assert_eq!(lines.len(), 6, "{message}");
        assert!(lines[0].starts_with("line 4, column rate: \"0,02\" is not an amount"), "{message}");
        assert_eq!(lines[1], "line 5, column code: +44 is already on line 2");
        assert_eq!(lines[2], "line 6, column code: \"04\" is not a prefix such as 4420");
        assert!(lines[3].starts_with("line 7") && lines[4] == "line 8, column rate: is empty", "{message}");
        let many: String = (0..REPORTED_ROWS_MAX + 30).map(|_| "x,y\n").collect();
        assert!(prices(&format!("code,rate\n{many}")).unwrap_err().ends_with("and 30 more rows"));
    }

    #[test]
    fn an_undetectable_column_requires_a_mapping() {
        for (text, message) in [
            ("a,b\n1,2\n", "cannot find the prefix column"),
            ("code,rate,price\n1,2,3\n", "both match per_minute"),
            ("code,rate\n", "the file has no rows"),
            ("", "cannot find the prefix column"),
        ] {
            let why = prices(text).unwrap_err();
            assert!(why.contains(message), "{text}: {why}");
        }
        assert!(read(b"a,b\n", &["prefix=c".into()], "GBP").unwrap_err().to_string().contains("found: a, b"));
        assert!(read(b"a,b\n", &["prize=a".into()], "GBP").is_err());
    }

    #[test]
    fn an_ambiguous_minimum_requires_a_mapping_and_ignored_columns_are_reported() {
        let text = "code,rate,Minimum,Increment,Surcharge\n44,0.1,30,6,1\n";
        assert!(prices(text).unwrap_err().contains("line 2, column Minimum: may be seconds or money"));
        for (map, expected) in
            [("first_s=Minimum", pair("30/6", "0.00")), ("minimum=Minimum", pair("6/6", "30.00"))]
        {
            let ParsedRateDeck { rates, ignored_columns } =
                read(text.as_bytes(), &[map.into()], "GBP").unwrap();
            assert_eq!((rates[0].increments.to_string(), rates[0].minimum.to_string()), expected);
            assert_eq!(ignored_columns, ["Surcharge"]);
        }
    }
}
