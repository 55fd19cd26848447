//! Deletes a tenant that has a row in every table. The search for what is left reads the tables' text, because the
//! deletion itself goes by their `Owner`.

use std::collections::BTreeSet;

use super::used_tenant::{ID, commit, fill_subjects};
use crate::config::*;
use crate::fixture::*;
use crate::privacy::PrivacyAction;
use crate::trash::TrashAction;
use crate::trash::collect::KEPT_TABLES;
use crate::*;

const NAME: &str = "zyxwv";

/// The tables that have no row of a tenant at its deletion.
const WITHOUT_TENANT: [(&[u64], &str); 4] = [
    (&[1, 2, 8, 9, 11, 62, 70, 71, 77, 83, 92, 93], "rows of nodes, hosts, streams and the account at a CA"),
    (
        &[14, 15, 35, 49, 51, 53, 54, 73, 74, 75],
        "rows of the provider's trunks, currencies, gateways and alerts",
    ),
    (
        &[22, 48, 65, 66, 76, 78, 79, 81, 86, 87, 97, 98, 99],
        "rows of DIDs, invoices, files, buckets, bundles, imports and moves",
    ),
    (&[4, 5, 24, 34], "active calls and held credit, which prevent the deletion"),
];

/// The tables whose rows outlive a tenant.
const OUTLIVING: [(&[u64], &str); 4] = [
    (&[6, 7], "a repeated request gets its first outcome"),
    (&[21], "a DID ages before another tenant gets it"),
    (&[61], "an erasure must reach every node"),
    (&[26, 47, 63], "the ledger and the payments stay, with the name and the sums that they need"),
];

/// The tables whose rows go with a tenant, and that are not in `KEPT_TABLES`.
const NOT_RESTORED: [(&[u64], &str); 6] = [
    (&[69], "credentials"),
    (&[3, 10, 46, 52, 94], "phones register, and are tested, again"),
    (&[19, 36, 84, 91], "the restore of a resource makes or brings its row"),
    (&[30, 32, 39, 43, 44, 72, 95, 96], "pending work would be late, and its errors are outdated"),
    (&[42, 59, 80, 82, 85, 100], "the rows count for a short time"),
    (&[88, 89], "the trash itself"),
];

fn numbers(list: &[(&[u64], &str)]) -> BTreeSet<u64> {
    list.iter().flat_map(|(numbers, _)| numbers.iter().copied()).collect()
}

fn names_the_tenant(text: &str) -> bool {
    text.contains(NAME) || text.contains(&ID.to_string())
}

/// The numbers of the stored tables whose text passes the test.
fn tables_with(state: &State, test: fn(&str) -> bool) -> BTreeSet<u64> {
    let tables = state.subjects().flat_map(|subject| subject.tables());
    tables.filter(|(_, table)| test(&format!("{table:?}"))).map(|(number, _)| number).collect()
}

macro_rules! resources {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        fn fill_resources(state: &mut State) {
            $(if $type::TENANT_OWNED {
                state.common.put_resource(ID, $type::default());
            })*
        }
    };
}

crate::for_each_resource!(resources);

fn filled() -> State {
    let mut state = started().at_version(5);
    state.common.last_tenant = TenantId(ID.0 - 1);
    commit(&mut state, configure(vec![ConfigChange::tenant(tenant(NAME)), put_extension(NAME, "101")]));
    commit(&mut state, PrivacyAction::Erase(ID, "555".into()).into());
    fill_subjects(&mut state);
    fill_resources(&mut state);
    state
}

#[test]
fn a_deleted_tenant_leaves_nothing_behind() {
    let mut state = filled();
    let mut filled_tables = tables_with(&state, names_the_tenant);
    commit(&mut state, configure(vec![ConfigChange::remove::<Tenant>(NAME, NAME)]));
    filled_tables.extend(tables_with(&state, names_the_tenant));
    let all = tables_with(&state, |_| true);
    let unfilled: BTreeSet<u64> = all.difference(&filled_tables).copied().collect();
    assert_eq!(unfilled, numbers(&WITHOUT_TENANT), "give the tenant a row in each new table");

    commit(&mut state, TrashAction::Purge(1).into());
    assert_eq!(tables_with(&state, names_the_tenant), numbers(&OUTLIVING));
    // This covers the resources and the derived tables too.
    (state.nodes, state.numbers, state.privacy) = Default::default();
    state.commerce.edit().payments.clear();
    state.billing.edit().former_tenants.clear();
    state.common.last_tenant = TenantId(0);
    let rest = format!("{state:?}");
    assert!(!names_the_tenant(&rest), "{rest}");
}

/// A node that starts from a snapshot would otherwise differ from the others.
#[test]
fn rebuilding_the_derived_tables_changes_no_stored_one() {
    let mut state = filled();
    let hash = state.hash();
    state.rebuild_derived();
    assert_eq!(state.hash(), hash);
}

#[test]
fn each_table_of_a_tenant_returns_from_the_trash_or_says_why_not() {
    let state = filled();
    for table in KEPT_TABLES {
        let has_rows = state.subjects().any(|subject| !subject.encode_rows_of(table, ID).is_empty());
        assert!(has_rows, "the `Owner` of table {table} does not lead to the tenant's rows");
    }
    let mut rest = tables_with(&state, |_| true);
    let others = [numbers(&WITHOUT_TENANT), numbers(&OUTLIVING), BTreeSet::from(KEPT_TABLES)];
    rest.retain(|table| others.iter().all(|listed| !listed.contains(table)));
    assert_eq!(rest, numbers(&NOT_RESTORED), "add each new table to KEPT_TABLES or NOT_RESTORED");
}

#[test]
fn a_reseller_stays_while_a_gateway_or_a_sign_up_page_has_its_name() {
    let fills: [fn(&mut State); 2] = [
        |state| {
            let gateway = PaymentGateway { name: "a".into(), reseller: "acme".into(), ..Default::default() };
            state.common.put_resource(TenantId::PROVIDER, gateway);
        },
        |state| {
            let page = SignupPage { name: "a".into(), reseller: "acme".into(), ..Default::default() };
            state.common.put_resource(TenantId::PROVIDER, page);
        },
    ];
    let removal = [ConfigChange::remove::<Tenant>("acme", "acme")];
    for fill in fills {
        let mut state = started();
        fill(&mut state);
        assert!(state.clone().at_version(4).check_changes(removal.iter()).is_ok());
        let refusal = state.at_version(5).check_changes(removal.iter()).unwrap_err().to_string();
        assert!(refusal.contains("is the reseller of"), "{refusal}");
    }
}

#[test]
fn each_stored_table_has_a_number_of_its_own() {
    let state = State::default();
    let numbers: Vec<u64> =
        state.subjects().flat_map(|subject| subject.tables()).map(|(number, _)| number).collect();
    assert_eq!(numbers.iter().collect::<BTreeSet<_>>().len(), numbers.len());
}
