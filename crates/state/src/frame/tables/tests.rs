//! Deletes a tenant that has a row in every table. The search for what is left reads the tables' text, because the
//! deletion itself goes by their `Owner`.

use std::collections::BTreeSet;

use super::TableTerms;
use super::used_tenant::{ID, commit, fill_subjects};
use crate::config::*;
use crate::fixture::*;
use crate::privacy::PrivacyAction;
use crate::trash::TrashAction;
use crate::*;

const NAME: &str = "zyxwv";

/// The tables that have no row of a tenant at its deletion.
const WITHOUT_TENANT: [(&str, &str); 4] = [
    (
        "Nodes::records Nodes::leases Archive::heads Nodes::service_addresses \
         Registrations::failing_hosts Privacy::streams Survival::setting Survival::progress \
         Registrations::unshortened Certificates::accounts Certificates::announced Certificates::orders",
        "rows of nodes, hosts, streams and the account at a CA",
    ),
    (
        "Trunks::health Billing::provider_spend Trunks::registered_flows Trunks::recent_calls \
         Trunks::tests Sms::seen Sms::early_receipts AlertLog::records AlertLog::silences \
         AlertLog::thresholds Commerce::bank_books Commerce::customer_changes Privacy::deferred Warrants::all \
         Warrants::log",
        "rows of the provider's trunks, currencies, gateways, bank accounts, changes and alerts",
    ),
    (
        "Numbers::aging Billing::written_off ObjectStores::moved_files ObjectStores::contents \
         Bundles::all ObjectStores::history_folders Billing::sealed Numbers::added_at Imports::all \
         Imports::pending Moves::departures Moves::backlog Moves::arrivals",
        "rows of DIDs, invoices, files, buckets, bundles, imports and moves",
    ),
    (
        "Calls::active Calls::legs Commerce::holds AudioStreams::active",
        "active calls and held credit, which prevent the deletion",
    ),
];

/// The tables whose rows outlive a tenant.
const OUTLIVING: [(&str, &str); 6] = [
    ("Billing::month_ends", "a report names the lost customers"),
    ("Holders::assignments Holders::subscribers", "a disclosure names the holder of a past call's number"),
    ("Nodes::windows Nodes::idempotency", "a repeated request gets its first outcome"),
    ("Numbers::held", "a DID ages before another tenant gets it"),
    ("Privacy::erasures", "an erasure must reach every node"),
    (
        "Commerce::payments Billing::former_tenants Privacy::expired_costs",
        "the ledger and the payments stay, with the name and the sums that they need",
    ),
];

fn names(list: &[(&'static str, &str)]) -> BTreeSet<&'static str> {
    list.iter().flat_map(|(names, _)| names.split(' ')).collect()
}

fn names_the_tenant(text: &str) -> bool {
    text.contains(NAME) || text.contains(&ID.to_string())
}

/// The stored tables whose text passes the test.
fn tables_with(state: &State, test: fn(&str) -> bool) -> BTreeSet<&'static str> {
    let tables = state.subjects().flat_map(|subject| subject.tables()).zip(TableTerms::all());
    tables.filter(|((_, table), _)| test(&format!("{table:?}"))).map(|(_, terms)| terms.name).collect()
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
    let did = crate::config::Number { number: "+4930123456".into(), ..Default::default() };
    state.common.put_resource(ID, did);
    state.commerce.edit().announced.insert(ID, Default::default());
    state.billing.edit().month_ends.insert((Default::default(), ID), Default::default());
    state.holders.begin(&state.clone().at_version(7).common);
    state
}

#[test]
fn a_deleted_tenant_leaves_nothing_behind() {
    let mut state = filled();
    let mut filled_tables = tables_with(&state, names_the_tenant);
    commit(&mut state, configure(vec![ConfigChange::remove::<Tenant>(NAME, NAME)]));
    filled_tables.extend(tables_with(&state, names_the_tenant));
    let all = tables_with(&state, |_| true);
    let unfilled: BTreeSet<&str> = all.difference(&filled_tables).copied().collect();
    assert_eq!(unfilled, names(&WITHOUT_TENANT), "give the tenant a row in each new table");

    commit(&mut state, TrashAction::Purge(1).into());
    assert_eq!(tables_with(&state, names_the_tenant), names(&OUTLIVING));
    // This covers the resources and the derived tables too.
    (state.nodes, state.numbers, state.privacy, state.holders) = Default::default();
    state.commerce.edit().payments.clear();
    state.billing.edit().former_tenants.clear();
    state.billing.edit().month_ends.clear();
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
fn the_owner_of_each_table_in_the_trash_leads_to_the_tenants_rows() {
    let state = filled();
    for table in TableTerms::all().filter(|table| table.goes_to_trash()) {
        assert!(
            state.subjects().any(|one| !one.encode_rows_of(table.number, ID).is_empty()),
            "{}",
            table.name
        );
    }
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
