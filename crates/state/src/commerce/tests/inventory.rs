use proptest::prelude::*;

use super::*;

#[test]
fn a_released_number_ages_and_only_its_tenant_can_have_it_meanwhile() {
    let mut shop = Shop::open();
    for _ in 0..2 {
        shop.order(ACME, &[number(OWN)]).unwrap();
        shop.wait(2 * DAY_MS);
        shop.release(ACME, OWN).unwrap();
        shop.wait(2 * DAY_MS);
        assert_eq!((shop.number_state(OWN), shop.state.find_did(OWN)), (Some(NumberState::Aging), None));
        assert!(shop.order(PARTNER, &[number(OWN)]).is_err());
    }
    shop.wait(DAY_MS);
    shop.order(PARTNER, &[number(OWN)]).unwrap();
}

#[test]
fn a_suppliers_number_goes_back_after_ageing() {
    let mut shop = Shop::open();
    let id = shop.order(ACME, &[number(SUPPLIED)]).unwrap();
    shop.act(ACME, delivery(id, 0, DeliveryReport::Delivered("7".into()))).unwrap();
    shop.release(ACME, SUPPLIED).unwrap();
    let idle = shop.state.numbers.inventory_totals(&shop.state.common)[&("api".to_owned(), "USD".to_owned())]
        .clone();
    assert_eq!(Vec::from_iter(idle), [(NumberState::Aging, (1, money("0.30")))]);
    shop.wait(2 * DAY_MS);
    assert!(shop.order(ACME, &[number(SUPPLIED)]).is_err());
    shop.finish(Work::Release(SUPPLIED.into()));
    assert_eq!(shop.number_state(SUPPLIED), None);
}

#[test]
fn ranges_cannot_overlap() {
    let mut shop = Shop::open();
    let mut add =
        |first, last| shop.apply(json!({"number_ranges": [{"name": "more", "first": first, "last": last}]}));
    for (first, last) in [
        ("+442079460199", "+442079460200"),
        ("+442079460000", "+442079460999"),
        ("+442079460150", "+442079460150"),
    ] {
        assert!(add(first, last).is_err(), "{first}");
    }
    assert!(add("+442079460200", "+442079460299").is_ok() && add("+44207946015", "+44207946016").is_ok());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]
    #[test]
    fn a_search_equals_a_filter_over_all_numbers(
        taken in prop::collection::btree_set(100..130_u32, 0..8),
        prefix in r"(\+(4(41[0-2]?)?)?)?",
        contains in "[0-4]{0,2}",
        after in r"(\+441[0-2][0-9]?)?",
        state in prop::sample::select(vec![None, Some(NumberState::Available), Some(NumberState::InService)]),
    ) {
        let mut shop = Shop::open();
        let range = |name, first, last| json!({"name": name, "first": first, "last": last});
        let ranges = [range("london", "+44105", "+44124"), range("b", "+44126", "+44126"), range("c", "+441095", "+441130")];
        let dids: Vec<Value> = taken.iter().map(|n| json!({"number": format!("+44{n}"), "to": {"extension": "101"}})).collect();
        shop.apply(json!({"number_ranges": ranges, "tenants": [{"name": "acme", "numbers": dids}]})).unwrap();
        let mut all: Vec<String> = (100..1_200).map(|n| format!("+44{n}")).collect();
        all.retain(|number| shop.number_state(number).is_some_and(|own| state.is_none_or(|wanted| wanted == own)));
        all.retain(|number| number.starts_with(&prefix) && number.contains(&contains) && *number > after);
        all.sort();
        let found = shop.state.numbers.inventory(&shop.state.common, InventoryQuery { prefix: &prefix, contains: &contains, state, after: &after });
        prop_assert_eq!(found.map(|entry| entry.number).collect::<Vec<_>>(), all);
    }
}
