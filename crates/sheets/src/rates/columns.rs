//! The columns of a rate sheet: their usual headers, and the decisions that need the values of a whole column.

use std::collections::BTreeSet;

use tandem_state::{Message, message};

use super::{amount, currency, judged, prefix, prices, status};
use crate::cells;
use crate::errors::{Examples, ImportError, excerpt, in_cell};
use crate::layout::{Layout, Role, Schema};
use crate::table::Row;
use crate::{Answer, advise};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Prefix,
    Country,
    Area,
    Npa,
    Nxx,
    Name,
    Origin,
    Jurisdiction,
    PerMinute,
    Interstate,
    Intrastate,
    Indeterminate,
    /// The price for callers in the European Economic Area.
    Eea,
    NewRate,
    OldRate,
    Connect,
    Increments,
    FirstIncrement,
    NextIncrement,
    Minimum,
    OffPeak,
    Class,
    Barred,
    Currency,
    Since,
    Until,
    Status,
    Change,
}

pub(super) type Sheet<'a> = Layout<'a, Field>;

pub(super) const MONEY_FIELDS: [Field; 10] = [
    Field::PerMinute,
    Field::Interstate,
    Field::Intrastate,
    Field::Indeterminate,
    Field::Eea,
    Field::NewRate,
    Field::OldRate,
    Field::Connect,
    Field::Minimum,
    Field::OffPeak,
];

pub(super) const SCHEMA: Schema<Field> = Schema {
    fields: &[
        (
            Field::Prefix,
            "prefix",
            "prefix code dialcode destinationcode digits numberprefix | prefixes codes dialcodes destinationcodes \
             destinationprefix destinationprefixes dialprefix dialingcode diallingcode dialingcodes diallingcodes \
             dialingprefix dialstring e164 e164prefix breakout breakoutcode numberrange präfix vorwahl préfixe \
             indicatif prefijo prefisso",
        ),
        (Field::Country, "country_code", "countrycode cc | countryprefix countrydialcode callingcode"),
        (Field::Area, "area_code", "areacode citycode regioncode | areacodes citycodes ndc"),
        (Field::Npa, "npa", "npa npanxx npanxxx"),
        (Field::Nxx, "nxx", "nxx"),
        (
            Field::Origin,
            "origin",
            "origin origins origination originationprefix originationprefixes originprefix originprefixes origincode \
             origincodes originationcode originationcodes origingroup originzone anumber anumberprefix callerprefix",
        ),
        (
            Field::PerMinute,
            "per_minute",
            "perminute rate price priceperminute rateperminute pricemin ratemin costperminute cost | permin rates \
             ratepermin pricepermin costpermin costmin rateminute priceminute perminuterate currentrate currentprice \
             peak peakrate peakprice tariff preis minutenpreis preisprominute preismin prix tarif precio tarifa \
             prezzo interstate intrastate indeterminate interstaterate intrastaterate indeterminaterate inter intra \
             interrate intrarate ijrate rateinter rateintra rateinterstate rateintrastate rateindeterminate",
        ),
        // `prices::assign` recognises the headers of these four.
        (Field::Interstate, "interstate", ""),
        (Field::Intrastate, "intrastate", ""),
        (Field::Indeterminate, "indeterminate", ""),
        (Field::Eea, "eea", ""),
        (Field::Jurisdiction, "jurisdiction", "jurisdiction"),
        (Field::Barred, "barred", "barred blocked forbidden prohibited gesperrt"),
        // `assign_name` recognises its other headers.
        (Field::Name, "name", ""),
        (Field::NewRate, "new_rate", "newrate newprice newratemin newratepermin newrateperminute futurerate"),
        (Field::OldRate, "old_rate", "oldrate oldprice previousrate previousprice prevrate"),
        (
            Field::Connect,
            "connect",
            "connect connectfee connectionfee connectioncharge setup setupfee setupcharge | pricepercall percall \
             ratepercall costpercall connectcharge connectioncost callsetup callsetupfee setupcost flagfall",
        ),
        (
            Field::Increments,
            "increments",
            "increments increment billingincrement billingincrements billing interval intervals | pulse rounding \
             billinginterval roundingrule roundingrules takt taktung",
        ),
        (
            Field::FirstIncrement,
            "first_s",
            "firstincrement initialincrement firstinterval initialinterval interval1 minimumduration minduration | \
             initduration initialduration initincrement initialperiod firstperiod firstpulse mintime minimumtime \
             minimumcallduration initialbillingincrement",
        ),
        (
            Field::NextIncrement,
            "next_s",
            "nextincrement subsequentincrement nextinterval subsequentinterval intervaln interval2 | nextperiod \
             additionalincrement additionalinterval additionalperiod subsequentperiod nextpulse \
             subsequentbillingincrement",
        ),
        (Field::Minimum, "minimum", "minimum minimumcharge mincharge | minimumcost mincost minimumfee"),
        (Field::OffPeak, "off_peak", "offpeak offpeakrate offpeakprice"),
        (Field::Class, "class", "class"),
        (Field::Currency, "currency", "currency | currencycode curr ccy währung devise moneda"),
        (
            Field::Since,
            "since",
            "effectivedate effective effectivefrom startdate validfrom effdate begindate activationdate datefrom \
             fromdate effectivedatetime gültigab | date",
        ),
        (
            Field::Until,
            "until",
            "enddate validto validuntil validtill expirydate expirationdate expires expiry effectiveto \
             effectiveuntil effectiveenddate dateto todate gültigbis",
        ),
        (Field::Status, "status", "status ratestatus codestatus"),
        (Field::Change, "change", "change changes changetype ratechange changeindicator indicator action"),
    ],
    keys: &[Field::Prefix, Field::Country, Field::Npa],
    options: &[
        "unit",
        "dates",
        "country",
        "callers",
        "group",
        "thousands",
        "default_increments",
        "default_connect",
        "default_minimum",
        "default_since",
    ],
    normalize,
    is_data: |cell| amount::is_number(cell) || prefix::is_prefix(cell),
    // `Code` and `Country code` also head ISO codes, and `Tariff` names.
    fits: |field, cell| match field {
        Field::Prefix | Field::Country => cells::has_digit(cell),
        Field::PerMinute => !cells::is_name(cell) || status::is_no_price(cell),
        _ => true,
    },
    first_wins: &[],
};

/// The lower-case words of a text.
pub(super) fn words(text: &str) -> impl Iterator<Item = String> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).map(str::to_lowercase)
}

/// Joins the words of a header, without those for currencies and units, which [`currency::check`] examines.
fn normalize(header: &str) -> String {
    let is_unit = |word: &str| currency::is_unit(word) || ["in", "utc", "gmt"].contains(&word);
    let plain: String = words(header).filter(|word| !is_unit(word)).collect();
    if plain == "min" && currency::named_in(header).next().is_some() { "permin".to_owned() } else { plain }
}

/// Gives the columns their roles, and checks that a prefix and a price can be read.
pub(super) fn settle(sheet: &mut Sheet<'_>) -> Result<(), ImportError> {
    prices::assign(sheet);
    sheet.recognize_headers();
    leave_out_totals(sheet);
    judged::assign(sheet);
    sheet.require(&[SCHEMA.keys, &prices::PER_MINUTE])?;
    if sheet.rows.is_empty() {
        return Err(message!(no_rows, "the file has no rows").into());
    }
    if sheet.mapping.get("per_minute").is_some() && sheet.mapping.get("new_rate").is_none() {
        reassign(sheet, Field::NewRate, Role::Skipped);
    }
    settle_prefix(sheet)?;
    Ok(check_minimum(sheet)?)
}

/// The sum of a column of prefixes looks like a prefix.
fn leave_out_totals(sheet: &mut Sheet<'_>) {
    const TOTALS: [&str; 10] = [
        "total",
        "totals",
        "subtotal",
        "grand total",
        "sum",
        "average",
        "summe",
        "gesamt",
        "totale",
        "somme",
    ];
    let mut totals = Examples::default();
    sheet.rows.retain(|row: &Row<'_>| {
        let label = row.filled_cells().next().unwrap_or_default().trim_end_matches([':', ' ']);
        let is_total = TOTALS.iter().any(|word| word.eq_ignore_ascii_case(label));
        if is_total {
            totals.add(|| format!("line {} ({:?})", row.line(), excerpt(&row.text())));
        }
        !is_total
    });
    sheet.notes.extend(totals.after(message!(rows_noted, "rows of totals are left out")));
}

/// Reads the destinations' names from a column that has no other use, and that cannot change a price.
pub(super) fn assign_name(sheet: &mut Sheet<'_>) {
    const HEADERS: &str = "destination destinationname destinations name description destinationdescription \
        ziel destino breakoutname countryname country";
    let has_text = |column: &usize| sheet.values(*column).any(|cell| cell.contains(char::is_alphabetic));
    let named = |header: &str| {
        sheet.unknown().filter(|column| normalize(sheet.header_of(*column)) == header).find(has_text)
    };
    let found = HEADERS.split(' ').find_map(named).filter(|_| !sheet.has(Field::Name));
    if let Some(column) = found {
        sheet.assign(column, Role::Read(Field::Name));
    }
    judged::assign_name(sheet);
}

fn reassign(sheet: &mut Sheet<'_>, field: Field, role: Role<Field>) {
    if let Some(column) = sheet.column(field) {
        sheet.assign(column, role);
    }
}

/// Decides which columns make up the prefix.
fn settle_prefix(sheet: &mut Sheet<'_>) -> Result<(), Message> {
    settle_north_american(sheet)?;
    if let Some(country) = sheet.column(Field::Country) {
        if normalize(sheet.header_of(country)) == "npa" {
            return Err("an NPA is not a country code; Tandem puts +1 before the fields npa and nxx".into());
        }
        if sheet.has(Field::Prefix) && !sheet.values(country).any(prefix::is_prefix) {
            sheet.assign(country, Role::Skipped);
        }
    }
    let unused: &[Field] = match (sheet.has(Field::Prefix), sheet.has(Field::Npa), sheet.has(Field::Country))
    {
        (true, _, true) => &[Field::Npa, Field::Nxx],
        (true, _, false) => &[Field::Npa, Field::Nxx, Field::Area],
        (false, true, _) => &[Field::Country, Field::Area],
        (false, false, _) => &[Field::Nxx],
    };
    unused.iter().for_each(|field| reassign(sheet, *field, Role::Unknown));
    match (sheet.has(Field::Country), sheet.has(Field::Prefix)) {
        (true, true) => settle_code_beside_country(sheet),
        (true, false) if sheet.mapping.get("area_code").is_none() => {
            match repeats_country(sheet, Field::Area) {
                (repeating @ 2.., all) if repeating == all => Err(unclear_code(sheet, Field::Area)),
                _ => Ok(()),
            }
        }
        _ => Ok(()),
    }
}

/// US carriers write the area code and the exchange, without the country code, under headers such as `Prefix`.
fn settle_north_american(sheet: &mut Sheet<'_>) -> Result<(), Message> {
    /// Fewer codes may well be six digits each in an international sheet.
    const TELLING_ROWS: usize = 20;
    let is_alone = !sheet.has(Field::Country) && !sheet.has(Field::Npa);
    let Some(column) = sheet.column(Field::Prefix).filter(|_| is_alone) else { return Ok(()) };
    let is_code = |cell: &str| prefix::north_american(cell, "").is_ok();
    let lacks_country = |cell: &str| !cell.starts_with(['+', '1']);
    if !sheet.has_only(column, is_code) || !sheet.values(column).any(lacks_country) {
        return Ok(());
    }
    let label = sheet.label(column);
    if [Field::Interstate, Field::Intrastate, Field::Jurisdiction].into_iter().any(|field| sheet.has(field)) {
        sheet.assign(column, Role::Read(Field::Npa));
        sheet
            .notes
            .push(format!("the sheet has prices by US jurisdiction, so +1 is put before {label:?}").into());
        return Ok(());
    }
    let is_exchange =
        |cell: &str| cell.len() == 6 && cell.as_bytes().get(3).is_some_and(|first| *first >= b'2');
    let areas: BTreeSet<Option<&str>> = sheet.values(column).map(|cell| cell.get(..3)).collect();
    if areas.len() >= TELLING_ROWS
        && sheet.has_only(column, is_exchange)
        && sheet.mapping.get("prefix").is_none()
    {
        return Err(advise!(
            message!(unclear_column(label), "{label:?} may hold North American codes without +1"),
            "; if it does, use {}, and otherwise {}",
            Answer::text("npa", &label),
            Answer::text("prefix", &label)
        ));
    }
    Ok(())
}

/// Next to a country code, a column such as `Code` holds either whole prefixes or area codes.
fn settle_code_beside_country(sheet: &mut Sheet<'_>) -> Result<(), Message> {
    let (repeating, all) = repeats_country(sheet, Field::Prefix);
    // A country can have several codes, of which the column names one.
    if repeating == all || (all >= 20 && 10 * repeating >= 9 * all) {
        return Ok(());
    }
    if repeating * 2 >= all || sheet.has(Field::Area) || sheet.mapping.get("prefix").is_some() {
        return Err(unclear_code(sheet, Field::Prefix));
    }
    reassign(sheet, Field::Prefix, Role::Read(Field::Area));
    Ok(())
}

/// How many values of a field start with their row's country code, and how many values there are.
fn repeats_country(sheet: &Sheet<'_>, field: Field) -> (usize, usize) {
    let pairs = sheet.rows.iter().map(|row| (sheet.cell(*row, Field::Country), sheet.cell(*row, field)));
    let pairs = pairs.filter(|(country, code)| !country.is_empty() && !code.is_empty());
    pairs.fold((0, 0), |(repeating, all), (country, code)| {
        (repeating + usize::from(prefix::digits(code).starts_with(&prefix::digits(country))), all + 1)
    })
}

fn unclear_code(sheet: &Sheet<'_>, field: Field) -> Message {
    let (country, code) = (sheet.label_of(Field::Country), sheet.label_of(field));
    advise!(
        message!(unclear_column(label = code), "cannot tell whether {code:?} includes {country:?}"),
        "; if it does, use {}, and otherwise {}",
        Answer::text("prefix", &code).and(Answer::text("ignore", &country)),
        Answer::text("area_code", &code)
    )
}

/// Carriers write both a minimum charge and a minimum duration under headers such as `Minimum` and `Min Charge`.
fn check_minimum(sheet: &Sheet<'_>) -> Result<(), Message> {
    const DURATIONS: [&str; 11] = ["6", "12", "15", "18", "20", "30", "45", "60", "90", "120", "180"];
    let Some(column) = sheet.column(Field::Minimum).filter(|_| sheet.mapping.get("minimum").is_none()) else {
        return Ok(());
    };
    let label = sheet.label(column);
    let is_vague =
        label.eq_ignore_ascii_case("minimum") || words(&label).any(|word| currency::is_seconds(&word));
    let may_be_seconds = |cell: &str| {
        DURATIONS.contains(&cell.strip_suffix(".00").unwrap_or(cell))
            || (is_vague && cell.parse::<u32>().is_ok_and(|whole| whole > 0))
    };
    match sheet.rows.iter().find(|row| may_be_seconds(row.cell(column))) {
        Some(row) => Err(in_cell(
            row.line(),
            &label,
            "",
            advise!(
                message!(unclear_column(label), "may be seconds or money"),
                "; choose with {} or {}",
                Answer::text("first_s", &label),
                Answer::text("minimum", &label)
            ),
        )),
        None => Ok(()),
    }
}
