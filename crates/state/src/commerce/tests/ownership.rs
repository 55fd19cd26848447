//! A reseller's own issuers, plans and rate decks.

use super::plans::{plan, shop};
use super::*;
use crate::config::Plan;
use crate::shares::Share;

fn own_plan(name: &str) -> Value {
    json!({"name": name, "currency": "GBP", "monthly": "4", "public": true, "reseller": "partner"})
}

fn change_account(shop: &mut Shop, tenant: TenantId, deck: &str) -> Result<u64, Refusal> {
    let mut config = shop.state.tenant(tenant).unwrap().clone();
    config.account.as_mut().unwrap().rate_deck = deck.into();
    shop.run(configure(vec![ConfigChange::tenant(config)]))
}

#[test]
fn only_a_resellers_customers_can_have_what_it_owns() {
    let mut shop = shop();
    let deck = |name: &str| json!({"name": name, "currency": "GBP", "reseller": "partner"});
    shop.apply(json!({"plans": [own_plan("partner.a")], "rate_decks": [deck("partner.cheap")]})).unwrap();
    for tenant in [ACME, PARTNER] {
        assert!(shop.order(tenant, &[plan("partner.a")]).is_err());
        assert!(change_account(&mut shop, tenant, "partner.cheap").is_err());
    }
    shop.order(RESOLD, &[plan("partner.a")]).unwrap();
    change_account(&mut shop, RESOLD, "partner.cheap").unwrap();
    assert!(shop.apply(json!({"rate_decks": [deck("retail")]})).is_err(), "others pay by this deck");
}

#[test]
fn a_reseller_pays_for_the_base_plan_and_gets_features_only_from_it() {
    let mut shop = shop();
    let base = json!({"name": "base", "currency": "GBP", "reseller_monthly": "6", "features": ["menu"]});
    let mut own = own_plan("partner.a");
    (own["base"], own["features"]) = (json!("base"), json!(["menu", "voicemail"]));
    shop.apply(json!({"plans": [own, base]})).unwrap();
    shop.order(RESOLD, &[plan("partner.a")]).unwrap();
    let owed: Vec<Money> = shop.state.billing.meters_of(PARTNER).map(|(_, meter)| meter.monthly).collect();
    assert_eq!(owed, [money("6")]);
    let own = shop.state.find::<Plan>(TenantId::PROVIDER, "partner.a").unwrap();
    assert_eq!(
        ["menu", "voicemail"].map(|feature| own.has_feature(&shop.state.common, feature)),
        [true, false]
    );
    assert!(shop.run(configure(vec![ConfigChange::remove::<Plan>("", "base")])).is_err());
}

#[test]
fn a_reseller_has_a_share_of_plans_that_pruning_keeps() {
    let mut shop = shop();
    let limit = Share::Plans.terms().standard;
    let plans: Vec<Value> = (0..limit).map(|at| own_plan(&format!("partner.{at}"))).collect();
    shop.apply(json!({"plans": plans})).unwrap();
    let refused = shop.apply(json!({"plans": [own_plan("partner.more")]}));
    assert_eq!(refused, Err(Refusal::LimitReached { name: "plans".into(), limit }));
    assert_eq!(Share::Plans.used_by(&shop.state, PARTNER), limit as usize);
    let pruned = shop.plan(json!({"plans": []}), true);
    let removes = |name: &str| pruned.contains(&ConfigChange::remove::<Plan>("", name));
    assert_eq!([removes("small"), removes("partner.0")], [true, false]);
}
