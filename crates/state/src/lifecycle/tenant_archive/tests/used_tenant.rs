//! Exports, imports, restores and erases a tenant that has a row in every table.

use super::*;
use crate::billing::Billing;
use crate::calls::Calls;
use crate::commerce::Commerce;
use crate::tables::NEWEST_APPLY_VERSION;
use crate::tables::used_tenant::{self, ID, assert_same, contents, remove_acme};

const OTHER_ID: TenantId = TenantId(123_456_789);
/// An imported tenant is staged, and the log positions of its DIDs become ranks.
const CHANGED_BY_IMPORT: [&str; 2] = ["tenant", "Numbers::added_at"];

/// The IDs have the same lower half, so chat threads keep their names.
fn cluster(number: u128, version: u16) -> Cluster {
    Cluster { id: ClusterId(number << 64), state: started().at_version(version), records: Vec::new() }
}

fn source(version: u16) -> Cluster {
    let mut source = cluster(1, version);
    source.records = used_tenant::use_everything(&mut source.state);
    source
}

fn target(version: u16) -> Cluster {
    let mut target = cluster(2, version);
    remove_acme(&mut target.state);
    used_tenant::add_shared(&mut target.state);
    target.state.common.last_tenant = TenantId(OTHER_ID.0 - 1);
    target
}

#[test]
fn the_used_tenant_has_a_row_of_each_type_and_in_each_table() {
    let source = source(NEWEST_APPLY_VERSION);
    let Selection { rows, .. } = Selection::new(&source.state, source.id, ID).unwrap();
    let is_empty = |table: &u64| rows.iter().all(|(section, _)| section.table() != Some(*table));
    assert_eq!(Vec::from_iter(tables().filter(is_empty)), [0_u64; 0], "add rows in tables/used_tenant.rs");

    let all = contents(&source.state, [].into_iter());
    let travels = |list: &str| TRAVELLING_LISTS.split(' ').any(|known| known == list);
    let possible = Kind::ALL.iter().zip(LISTS).filter(|(_, (list, .., is_own))| *is_own || travels(list));
    let lacking = possible.map(|(kind, _)| *kind).filter(|kind| !all.contains_key(kind.noun()));
    // No archive has these two.
    let wanted = [Kind::Mail, Kind::Subscription];
    assert_eq!(Vec::from_iter(lacking), wanted, "add a resource in tables/used_tenant.rs");
}

#[test]
fn a_used_tenant_is_imported_whole_and_then_erased_whole() {
    let (source, mut target) = (source(NEWEST_APPLY_VERSION), target(NEWEST_APPLY_VERSION));
    let steps = source.export(target.id, false);
    assert_eq!(target.conflicts(&steps), [""; 0]);
    target.import(&steps);
    assert_eq!(target.acme(), OTHER_ID);
    assert_same(&contents(&source.state, tables()), &contents(&target.state, tables()), &CHANGED_BY_IMPORT);

    target.change(vec![
        ConfigChange::remove::<SignupPage>("", "own"),
        ConfigChange::remove::<PaymentGateway>("", "own"),
        ConfigChange::remove::<BankAccount>("", "own"),
    ]);
    target.change(vec![ConfigChange::remove::<Plan>("", "own"), ConfigChange::remove::<RateDeck>("", "own")]);
    target.change(vec![ConfigChange::remove::<Issuer>("", "own")]);
    remove_acme(&mut target.state);
    let tables = target.state.subjects().flat_map(|subject| subject.tables());
    let left = tables.filter(|(_, table)| format!("{table:?}").contains(&OTHER_ID.to_string()));
    // The books stay, and the import says where its records are from.
    assert_eq!(
        BTreeSet::from_iter(left.map(|(number, _)| number)),
        BTreeSet::from([Commerce::TABLE.payments, Billing::TABLE.former_tenants, Imports::TABLE.all])
    );
}

#[test]
fn a_used_tenant_is_restored_whole() {
    let mut cluster = source(NEWEST_APPLY_VERSION);
    let (backup, before) = (cluster.export(cluster.id, true), contents(&cluster.state, tables()));
    cluster.state.calls.edit().last_parties.clear();
    cluster.change(vec![ConfigChange::remove::<Contact>("acme", "a")]);
    let staged = Tenant { staged: Some(true), ..cluster.state.tenant(ID).unwrap().clone() };
    cluster.state.common.put_resource(ID, staged);
    assert_eq!(cluster.conflicts(&backup), [""; 0]);
    cluster.import(&backup);
    assert_same(&before, &contents(&cluster.state, tables()), &CHANGED_BY_IMPORT);
}

/// The steps as release 1.0.0 has written them.
fn with_last_parties_among_the_resources(source: &Cluster, to: ClusterId) -> Vec<ImportStep> {
    let mut steps = source.export(to, false);
    for step in &mut steps {
        match &mut step.action {
            ImportAction::Begin { head, .. } => head.apply_version = 6,
            ImportAction::Rows(rows) => {
                let own = rows.iter_mut().filter(|row| row.0.table() == Some(Calls::TABLE.last_parties));
                own.for_each(|row| row.0 = Section::RESOURCES);
            }
            _ => {}
        }
    }
    steps
}

#[test]
fn last_parties_among_the_resources_are_imported_from_version_7_on() {
    let (source, mut new, old) = (source(7), target(7), target(6));
    let steps = with_last_parties_among_the_resources(&source, new.id);
    new.import(&steps);
    assert_same(&contents(&source.state, tables()), &contents(&new.state, tables()), &CHANGED_BY_IMPORT);
    assert!(old.conflicts(&steps).concat().contains("unreadable row"));
}

#[test]
fn an_archive_of_version_6_leaves_out_the_last_parties_so_that_this_version_imports_it() {
    let (source, mut target) = (source(6), target(6));
    target.import(&source.export(target.id, false));
    let [before, after] = [&source, &target].map(|one| contents(&one.state, tables()));
    assert_same(&before, &after, &[&CHANGED_BY_IMPORT[..], &["Calls::last_parties"]].concat());
}
