//! Tests the crate's guarantees on every kind of record.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::*;

/// A record as state machine version 2 defines it.
#[derive(Debug, Clone, PartialEq, Record)]
struct Parcel {
    #[n(1)]
    to: String,
    #[n(3)]
    grams: Option<u32>,
    #[n(4)]
    inner: Vec<Parcel>,
    #[n(2, since = 2)]
    label: Option<Label>,
}

#[derive(Debug, Clone, PartialEq, Record)]
enum Label {
    #[n(1)]
    Plain,
    #[n(2)]
    Stamped(#[n(1)] u64, #[n(2)] String),
    #[n(5, since = 2)]
    Coloured {
        #[n(1)]
        rgb: [u8; 3],
    },
}

/// The same record in version 1.
#[derive(Debug, Clone, PartialEq, Record)]
struct OldParcel {
    #[n(1)]
    to: String,
    #[n(3)]
    grams: Option<u32>,
    #[n(4)]
    inner: Vec<OldParcel>,
}

/// A record with a required field.
#[derive(Debug, Clone, PartialEq, Record)]
struct Marked {
    #[n(1)]
    mark: Label,
    #[n(2)]
    rows: BTreeMap<(u16, String), Result<u8, i64>>,
    #[n(3)]
    names: BTreeSet<String>,
    #[n(4)]
    at: Option<std::net::SocketAddr>,
    #[n(5)]
    id: Id,
    #[n(6)]
    done: Result<(), String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Record)]
struct Id(u128);

const VERSION_2: ApplyVersion = ApplyVersion(2);

fn parcel(label: Option<Label>) -> Parcel {
    Parcel { to: "Ann".into(), grams: Some(0), inner: Vec::new(), label }
}

fn marked() -> Marked {
    Marked {
        mark: Label::Plain,
        rows: BTreeMap::new(),
        names: BTreeSet::new(),
        at: None,
        id: Id(0),
        done: Ok(()),
    }
}

#[test]
fn the_encoding_matches_the_documented_format() {
    let label = Some(Label::Stamped(300, String::new()));
    // Length 13; field 1 with 3 bytes; field 2 is variant 2 with 3 bytes (its field 1 is 300); field 3 is 0.
    let expected =
        [13, 1 << 2 | 1, 3, b'A', b'n', b'n', 2 << 2 | 2, 2 << 1 | 1, 3, 1 << 2, 0xac, 2, 3 << 2, 0];
    assert_eq!(encode(&parcel(label)), expected);
    assert_eq!(encode(&Parcel { to: String::new(), grams: None, inner: Vec::new(), label: None }), [0]);
    assert_eq!((encode(&Label::Plain), encode(&Label::Stamped(0, String::new()))), (vec![2], vec![4]));
}

#[test]
fn a_new_field_keeps_old_bytes_readable_and_is_not_written_before_its_version() {
    let old = OldParcel { to: "Ann".into(), grams: Some(0), inner: vec![] };
    assert_eq!(decode(&encode(&old), VERSION_2), Ok(parcel(None)));
    let mut new = parcel(Some(Label::Plain));
    new.inner = vec![new.clone()];
    assert_eq!(new.downgrade(VERSION_2), Ok(()));
    assert!(new.inner[0].label.is_some());
    assert_eq!(new.downgrade(ApplyVersion(1)), Ok(()));
    assert_eq!((&new.label, &new.inner[0].label), (&None, &None));
    assert_eq!(decode(&encode(&new), ApplyVersion(1)), Ok(OldParcel { inner: vec![old.clone()], ..old }));
}

#[test]
fn a_newer_variant_reports_the_version_that_it_needs() {
    let mut mark = Marked { mark: Label::Coloured { rgb: [1, 2, 3] }, ..marked() };
    assert_eq!((mark.downgrade(ApplyVersion(1)), mark.downgrade(VERSION_2)), (Err(VERSION_2), Ok(())));
}

#[test]
fn unknown_fields_are_rejected_by_name_or_skipped() {
    let bytes = encode(&parcel(Some(Label::Stamped(7, "x".into()))));
    let unknown = |of| DecodeError::UnknownField { of, number: 2 };
    assert_eq!(decode::<OldParcel>(&bytes, ApplyVersion(1)), Err(unknown("OldParcel")));
    // A newer build that acts as version 1 rejects it too.
    assert_eq!(decode::<Parcel>(&bytes, ApplyVersion(1)), Err(unknown("Parcel")));
    assert_eq!(decode_skipping::<Parcel>(&bytes, ApplyVersion(1)), Ok(parcel(None)));
    assert_eq!(decode_skipping::<OldParcel>(&bytes, ApplyVersion(1)).unwrap().to, "Ann");
    let coloured = encode(&Label::Coloured { rgb: [0; 3] });
    let unknown = Err(DecodeError::UnknownVariant { of: "Label", number: 5 });
    assert_eq!(decode::<Label>(&coloured, ApplyVersion(1)), unknown);
    assert_eq!(decode_skipping::<Label>(&coloured, ApplyVersion(1)), unknown);
}

#[test]
fn a_field_without_a_default_is_required() {
    assert_eq!(decode::<Marked>(&[0], VERSION_2), Err(DecodeError::Missing { of: "Marked", number: 1 }));
    assert_eq!(Marked::absent(), None);
    assert_eq!(Parcel::absent(), decode(&[0], VERSION_2).ok());
}

#[test]
fn non_canonical_encodings_are_rejected() {
    let odd: [(&[u8], &str); 8] = [
        (&[2, 5, 9], "a truncated string"),
        (&[4, 12, 1, 5, 0], "fields out of order"),
        (&[4, 12, 1, 12, 1], "a duplicate field"),
        (&[3, 12, 0x81, 0], "a number that is not in its shortest form"),
        (&[2, 4, 1], "a field with the wrong wire type"),
        (&[2, 7, 0], "a field with an unknown wire type"),
        (&[1, 12], "a field without a value"),
        (&[0, 0], "bytes after the value"),
    ];
    for (bytes, what) in odd {
        assert!(decode::<Parcel>(bytes, VERSION_2).is_err(), "{what}");
    }
    let endless = [0xff; 9].into_iter().chain([1]).collect::<Vec<u8>>();
    assert_eq!(decode::<Parcel>(&endless, VERSION_2), Err(DecodeError::Short));
    assert!(decode::<u64>(&[0xff; 11], VERSION_2).is_err());
}

fn label() -> impl Strategy<Value = Label> {
    prop_oneof![
        Just(Label::Plain),
        (any::<u64>(), ".{0,9}").prop_map(|(number, text)| Label::Stamped(number, text)),
        any::<[u8; 3]>().prop_map(|rgb| Label::Coloured { rgb }),
    ]
}

fn parcels() -> impl Strategy<Value = Parcel> {
    let one = (".{0,200}", any::<Option<u32>>(), proptest::option::of(label()));
    let one = one.prop_map(|(to, grams, label)| Parcel { to, grams, inner: Vec::new(), label });
    one.prop_recursive(3, 20, 4, |inner| {
        (inner.clone(), proptest::collection::vec(inner, 0..4))
            .prop_map(|(parcel, inner)| Parcel { inner, ..parcel })
    })
}

fn marks() -> impl Strategy<Value = Marked> {
    let rows = proptest::collection::btree_map((any::<u16>(), ".{0,3}"), any::<Result<u8, i64>>(), 0..9);
    let names = proptest::collection::btree_set(".{0,3}", 0..9);
    (label(), rows, names, any::<Option<std::net::SocketAddr>>(), any::<u128>(), any::<Result<(), String>>())
        .prop_map(|(mark, rows, names, at, id, done)| Marked { mark, rows, names, at, id: Id(id), done })
}

proptest! {
    #[test]
    fn records_round_trip(parcel in parcels(), mut marked in marks()) {
        prop_assert_eq!(decode::<Parcel>(&encode(&parcel), VERSION_2), Ok(parcel));
        // The flow label and scope ID of an IPv6 address are not encoded.
        marked.at = marked.at.map(|at| std::net::SocketAddr::new(at.ip(), at.port()));
        prop_assert_eq!(decode::<Marked>(&encode(&marked), VERSION_2), Ok(marked));
    }

    #[test]
    fn changed_bytes_never_panic(parcel in parcels(), marked in marks(), at: prop::sample::Index, with: u8) {
        for mut bytes in [encode(&parcel), encode(&marked)] {
            let at = at.index(bytes.len());
            bytes[at] = with;
            let _ = decode::<Parcel>(&bytes, VERSION_2);
            let _ = decode_skipping::<Marked>(&bytes, ApplyVersion(1));
        }
    }

    #[test]
    fn any_bytes_never_panic(bytes: Vec<u8>) {
        let _ = decode::<Parcel>(&bytes, VERSION_2);
        let _ = decode_skipping::<Marked>(&bytes, VERSION_2);
    }
}

#[test]
fn a_short_list_is_decoded_without_spare_capacity() {
    for length in 0..2 * RESERVED_ELEMENTS_MAX {
        let list = vec![Label::Stamped(7, "x".repeat(200)); length];
        let decoded: Vec<Label> = decode(&encode_with_capacity(&list, 0), ApplyVersion(2)).unwrap();
        assert_eq!(decoded, list);
        assert!(length > RESERVED_ELEMENTS_MAX || decoded.capacity() == length);
    }
}

#[test]
fn each_audience_sees_less_than_the_one_before_it() {
    #[derive(Clone, Record)]
    struct Login {
        #[n(1)]
        #[field(secret)]
        password: String,
        #[n(2)]
        #[field(digest)]
        hash: String,
        #[n(3)]
        #[field(pin, private)]
        pin: String,
        #[n(4)]
        #[field(for_admins)]
        codes: String,
    }
    let login = Login { password: "s".into(), hash: "d".into(), pin: "p".into(), codes: "c".into() };
    let seen =
        [Audience::Export, Audience::Administrator, Audience::History, Audience::LimitedStaff].map(|from| {
            let mut nested = vec![Some(Box::new(login.clone()))];
            nested.conceal(from);
            let Login { password, hash, pin, codes } = *nested.remove(0).unwrap();
            [password, hash, pin, codes].concat()
        });
    assert_eq!(seen, ["dpc", "pc", "c", ""]);
    let marked = MarkedFields {
        write_only: &["password", "hash"],
        for_admins: &["pin", "codes"],
        private: &["pin"],
        ..MarkedFields::NONE
    };
    assert_eq!(Login::MARKED, marked);
}

#[derive(Debug, Clone, Default, PartialEq, Record)]
struct Desk {
    #[n(1)]
    #[field(kept, for_operators, dialled = Extension)]
    keys: Option<Vec<String>>,
    #[n(2)]
    #[field(kept(even_empty))]
    is_on: Option<bool>,
    #[n(3)]
    #[field(dialled(inside))]
    spare: Option<Box<Spare>>,
}

#[derive(Debug, Clone, Default, PartialEq, Record)]
struct Spare {
    #[n(1)]
    #[field(dialled = Destination)]
    to: String,
}

#[test]
fn an_omitted_field_is_kept_and_an_empty_one_removed() {
    let former = Desk { keys: Some(vec!["101".into()]), is_on: Some(true), spare: None };
    let after = |mut given: Desk| {
        let change = given.operators_change(Some(&former));
        given.keep_omitted(Some(&former));
        (given, change)
    };
    assert_eq!(after(Desk::default()), (former.clone(), None));
    assert_eq!(after(former.clone()), (former.clone(), None));
    let emptied = after(Desk { keys: Some(Vec::new()), is_on: Some(false), spare: None });
    assert_eq!(emptied, (Desk { is_on: Some(false), ..Desk::default() }, Some("keys")));
}

#[test]
fn each_dialled_number_is_visited_with_its_path() {
    let spare = Some(Box::new(Spare { to: "+4420".into() }));
    let (desk, mut found) = (Desk { keys: Some(vec!["101".into()]), is_on: None, spare }, Vec::new());
    desk.visit_numbers("", &mut |path, kind, number| found.push(format!("{path} {kind:?} {number}")));
    assert_eq!(found, ["keys Extension 101", "spare.to Destination +4420"]);
}
