//! Moves tenants between two states, and checks that each resource type has a decision.

mod used_tenant;

use std::collections::BTreeSet;

use super::*;
use crate::archive::{ArchivePayload, ArchiveRecord};
use crate::config::*;
use crate::fixture::*;
use crate::privacy::DueImports;
use crate::{Cause, EntryKind, NewEntry, Outcome, Reply};

/// The provider's resource lists whose rows travel with the tenant that they name or belong to.
const TRAVELLING_LISTS: &str = "bank_accounts invoices issuers payment_gateways plans rate_decks rate_tables signup_pages tokens \
    trunks users";
/// Those whose rows for the provider stay. Each list of a tenant travels, but for what `selection::travels` leaves out.
const STAYING_LISTS: &str = "area_codes caller_screening screening_versions legal_holds cdr_feeds country_numbers crm_templates default_shares denied_phones \
    announcements dunning_policies \
    exchange_rates firmware handsets hep_collectors identity_providers inner_networks mail_relays number_ranges \
    number_suppliers object_stores phone_overrides products push_services redirect_services retention sip_proxies \
    sms_gateways speech_services spend_caps stir_shaken system_prompts tax_rules webhooks";

#[test]
fn each_resource_type_of_the_provider_travels_or_stays() {
    let decided: BTreeSet<&str> = TRAVELLING_LISTS.split(' ').chain(STAYING_LISTS.split(' ')).collect();
    let of_provider = LISTS.iter().filter(|(name, _, is_top_level, _)| *is_top_level && *name != "tenants");
    let open: Vec<&str> =
        of_provider.map(|(name, ..)| *name).filter(|name| !decided.contains(name)).collect();
    assert!(open.is_empty(), "add {open:?} to `holder` and `held_by` in selection.rs, or to STAYING_LISTS");
}

/// A state with its archive.
struct Cluster {
    id: ClusterId,
    state: State,
    records: Vec<ArchiveRecord>,
}

impl Cluster {
    /// It has the rate deck `retail`, and acme as tenant 1, with an account and a CDR.
    fn with_acme(id: u128) -> Cluster {
        let mut cluster = Cluster { id: ClusterId(id), state: started().at_version(5), records: Vec::new() };
        let deck = RateDeck { name: "retail".into(), currency: "GBP".into(), ..RateDeck::default() };
        cluster.change(vec![ConfigChange::put("", deck), ConfigChange::tenant(paying("acme", ""))]);
        cluster.commit(refuse_call(1, Cause::Busy)).unwrap();
        cluster
    }

    fn without_acme(id: u128) -> Cluster {
        let mut cluster = Cluster::with_acme(id);
        cluster.change(vec![ConfigChange::remove::<Tenant>("acme", "acme")]);
        cluster.records.clear();
        cluster
    }

    fn commit(&mut self, command: Command) -> Outcome {
        let proposal = propose(1, 100 + self.state.position, command);
        let mut applied = run(&mut self.state, proposal);
        self.records.extend(applied.archive.into_iter().map(|archived| archived.record));
        applied.outcomes.remove(0)
    }

    fn change(&mut self, changes: Vec<ConfigChange>) {
        self.commit(configure(changes)).unwrap();
    }

    fn acme(&self) -> TenantId {
        self.state.tenant_by_name("acme").unwrap().0
    }

    fn adjust(&mut self, amount: i64) {
        let entry = NewEntry::of(EntryKind::Adjustment, Money(amount), "a test".into());
        self.commit(Command::PostEntry { tenant: self.acme(), entry }).unwrap();
    }

    /// The tenant and the number of each ledger entry.
    fn ledger(&self) -> Vec<(u32, u64)> {
        let entry = |record: &ArchiveRecord| match &record.payload {
            ArchivePayload::Entry(entry) => Some((entry.tenant.0, entry.number)),
            _ => None,
        };
        self.records.iter().filter_map(entry).collect()
    }

    /// The steps that import acme into `here`.
    fn export(&self, here: ClusterId, replaces: bool) -> Vec<ImportStep> {
        let mut own = Selection::new(&self.state, self.id, self.acme()).unwrap();
        let records =
            self.records.iter().filter_map(|record| own.pick(&self.state, record.clone())).collect();
        let (of, count) = (own.head.id, u64::try_from(own.rows.len()).unwrap());
        let first = [
            ImportAction::Begin { head: own.head, here, replaces },
            ImportAction::Rows(own.rows),
            ImportAction::Records(records),
        ];
        let files = own.files.into_iter().map(ImportAction::File);
        let actions =
            first.into_iter().chain(files).chain([ImportAction::Complete(count), ImportAction::Install]);
        actions.map(|action| ImportStep { of, action }).collect()
    }

    fn import(&mut self, steps: &[ImportStep]) {
        for step in steps {
            self.commit(step.clone().into()).unwrap();
        }
    }

    fn conflicts(&self, steps: &[ImportStep]) -> Vec<String> {
        let mut dry_run = DryRun::new(&self.state);
        steps[..2].iter().for_each(|step| drop(dry_run.apply(step).unwrap()));
        dry_run.conflicts(steps[0].of)
    }
}

fn paying(name: &str, reseller: &str) -> Tenant {
    let terms = AccountSettings { rate_deck: "retail".into(), ..AccountSettings::default() };
    Tenant { account: Some(Box::new(terms)), reseller: reseller.into(), ..tenant(name) }
}

#[test]
fn the_holds_that_cover_a_tenant_arrive_with_it_and_cover_no_other() {
    let (mut source, mut target) = (Cluster::with_acme(1), Cluster::without_acme(2));
    for cluster in [&mut source, &mut target] {
        cluster.state = cluster.state.clone().at_version(7);
    }
    let general = LegalHold { name: "case".into(), number: "+447700900123".into(), ..LegalHold::default() };
    let own = LegalHold { name: "own".into(), tenant: "acme".into(), ..LegalHold::default() };
    source.change(vec![ConfigChange::put("", general), ConfigChange::put("", own)]);
    let steps = source.export(target.id, false);
    assert_eq!(target.conflicts(&steps), Vec::<String>::new());
    target.import(&steps);
    let holds = target.state.all_of::<LegalHold>(TenantId::PROVIDER);
    let holds = Vec::from_iter(holds.map(|hold| (hold.name.as_str(), hold.tenants.clone())));
    assert_eq!(holds, [("case.acme", vec![target.acme()]), ("own", vec![target.acme()])]);
}

#[test]
fn a_tenant_arrives_staged_under_a_new_id_and_no_repeated_step_doubles_anything() {
    let (mut source, mut target) = (Cluster::with_acme(1), Cluster::without_acme(2));
    source.adjust(5);
    let sound = FileHash([7; 32]);
    let recording = Recording { id: "a".into(), sound, ..Recording::default() };
    source.state.common.put_resource(TenantId(1), recording.clone());
    let steps = source.export(target.id, false);
    assert_eq!(target.conflicts(&steps), Vec::<String>::new());
    target.import(&steps[..4]);
    assert!(target.state.tenant_by_name("acme").is_none() && target.state.files().any(|file| file == sound));
    target.import(&steps);
    assert_eq!(target.commit(steps[0].clone().into()), Ok(Reply::Done));
    target.import(&steps);

    let (acme, state) = (TenantId(2), &target.state);
    assert!(state.is_staged(acme) && state.extension(acme, "102").is_some());
    assert_eq!(state.find::<Recording>(acme, "a"), Some(&recording));
    assert_eq!((state.billing.accounts()[&acme].balance, target.ledger()), (Money(5), vec![(2, 1), (2, 2)]));
    let cdrs = target.records.iter().filter_map(|record| match &record.payload {
        ArchivePayload::Cdr(cdr) => Some((cdr.tenant, cdr.is_imported())),
        _ => None,
    });
    assert_eq!(cdrs.collect::<Vec<_>>(), [(acme, true)]);
    assert!(state.imports.pending().is_empty());
}

#[test]
fn a_dry_run_names_everything_that_is_lacking_or_collides() {
    let (mut source, target) = (Cluster::with_acme(1), Cluster::with_acme(2));
    let plan = |name: &str| Plan { name: name.into(), currency: "GBP".into(), ..Plan::default() };
    let mut acme = paying("acme", "");
    acme.account.as_mut().unwrap().plans = vec!["gold".into(), "silver".into()];
    source.change(vec![
        ConfigChange::put("", plan("gold")),
        ConfigChange::put("", plan("silver")),
        ConfigChange::tenant(acme),
    ]);
    let wanted =
        ["tenant acme already exists", "this cluster has no plan gold", "this cluster has no plan silver"];
    let found = target.conflicts(&source.export(target.id, false));
    assert!(wanted.iter().all(|one| found.iter().any(|text| text == one)), "{found:?}");
}

#[test]
fn a_greeting_adds_no_conflict_to_that_of_its_tenant() {
    let (mut source, mut target) = (Cluster::with_acme(1), Cluster::without_acme(2));
    source
        .state
        .common
        .put_resource(TenantId(1), Object { name: "101:standard".into(), bytes: 1, ..Object::default() });
    target.change(vec![ConfigChange::remove::<RateDeck>("", "retail")]);
    assert_eq!(target.conflicts(&source.export(target.id, false)), ["this cluster has no rate deck retail"]);
}

#[test]
fn a_later_archive_continues_an_import_and_an_earlier_one_is_refused() {
    let (mut source, mut target) = (Cluster::with_acme(1), Cluster::without_acme(2));
    let early = source.export(target.id, false);
    target.import(&early[..4]);
    source.adjust(5);
    source.change(vec![ConfigChange::remove::<Extension>("acme", "102")]);
    let late = source.export(target.id, false);
    target.import(&late[..3]);
    assert!(early.iter().all(|step| target.commit(step.clone().into()).is_err()));
    target.import(&late);
    assert_eq!(target.ledger(), [(2, 1), (2, 2)]);
    assert!(target.state.extension(TenantId(2), "102").is_none());
}

#[test]
fn a_reseller_brings_its_customers_and_its_plans() {
    let (mut source, mut target) = (Cluster::with_acme(1), Cluster::without_acme(2));
    let plan =
        Plan { name: "own".into(), currency: "GBP".into(), reseller: "acme".into(), ..Plan::default() };
    let mut customer = paying("initech", "acme");
    customer.account.as_mut().unwrap().plans = vec!["own".into()];
    source.change(vec![ConfigChange::put("", plan), ConfigChange::tenant(customer)]);
    target.import(&source.export(target.id, false));
    let claims = target.state.billing.claims_on(TenantId(3)).unwrap();
    assert_eq!(claims.first_creditor().unwrap().reseller, Some(TenantId(2)));
    assert!(target.state.find::<Plan>(TenantId::PROVIDER, "own").is_some());
}

#[test]
fn a_tenant_that_returns_replaces_its_staged_copy_and_continues_its_ledger() {
    let (mut home, mut away) = (Cluster::with_acme(1), Cluster::without_acme(2));
    away.import(&home.export(away.id, false));
    away.adjust(5);
    away.change(vec![ConfigChange::remove::<Extension>("acme", "102")]);
    let back = away.export(home.id, true);
    assert!(home.conflicts(&back).contains(&"tenant acme already exists".to_owned()), "the copy is active");
    home.import(&back[..2]);
    home.state.common.put_resource(TenantId(1), Tenant { staged: Some(true), ..paying("acme", "") });
    home.import(&back[..3]);
    assert!(home.state.imports.is_ahead(TenantId(1)));
    home.import(&back);
    assert_eq!((home.acme(), home.ledger()), (TenantId(1), vec![(1, 1), (1, 2)]));
    assert!(home.state.extension(TenantId(1), "102").is_none() && !home.state.imports.is_ahead(TenantId(1)));
}

#[test]
fn a_deleted_tenant_is_restored_under_its_id_and_its_ledger_goes_on() {
    let mut cluster = Cluster::with_acme(1);
    cluster.adjust(5);
    let backup = cluster.export(cluster.id, false);
    cluster.adjust(-5);
    let delete = |cluster: &mut Cluster| {
        let removal = configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")]);
        let mut proposal = propose(1, 100 + cluster.state.position, removal);
        proposal.principal = crate::Principal::Token("ops".into());
        run(&mut cluster.state, proposal).outcomes.remove(0).unwrap();
    };
    delete(&mut cluster);
    cluster.import(&backup);
    cluster.adjust(2);
    assert_eq!(cluster.ledger(), [(1, 1), (1, 2), (1, 3), (1, 4)]);
    assert_eq!(cluster.state.billing.accounts()[&TenantId(1)].balance, Money(2));

    // The first deletion is still in the trash, and its restore must not take the ledger back.
    cluster.adjust(-2);
    delete(&mut cluster);
    cluster.commit(crate::trash::TrashAction::Restore(1).into()).unwrap();
    cluster.adjust(1);
    assert_eq!(cluster.ledger().last(), Some(&(1, 6)));
}

#[test]
fn a_restore_keeps_the_registrations_whose_password_it_does_not_change() {
    let registered_after_restore = |version| {
        let mut cluster = Cluster::with_acme(1);
        cluster.state = cluster.state.clone().at_version(version);
        let backup = cluster.export(cluster.id, true);
        let mut changed = cluster.state.extension(TenantId(1), "102").unwrap().clone();
        changed.secret.md5 = "f".repeat(32);
        cluster.change(vec![ConfigChange::put("acme", changed), put_extension("acme", "103")]);
        ["101", "102", "103"].into_iter().for_each(|number| drop(cluster.commit(bind(number, 1)).unwrap()));
        cluster.state.common.put_resource(TenantId(1), Tenant { staged: Some(true), ..paying("acme", "") });
        cluster.import(&backup);
        Vec::from_iter(cluster.state.registrations.bindings().keys().map(|row| row.1.clone()))
    };
    assert_eq!(registered_after_restore(6), ["101"]);
    assert_eq!(registered_after_restore(5), [""; 0]);
}

#[test]
fn a_restore_keeps_later_voicemail_and_recordings() {
    let kept = |version| {
        let mut cluster = Cluster::with_acme(1);
        cluster.state = cluster.state.clone().at_version(version);
        let (backup, tenant) = (cluster.export(cluster.id, true), TenantId(1));
        cluster.change(vec![put_extension("acme", "103")]);
        for mailbox in ["101", "103"] {
            let message =
                VoicemailMessage { id: mailbox.into(), extension: mailbox.into(), ..Default::default() };
            cluster.state.common.put_resource(tenant, message);
        }
        cluster.state.common.put_resource(tenant, Recording { id: "a".into(), ..Recording::default() });
        cluster.state.common.put_resource(tenant, Tenant { staged: Some(true), ..paying("acme", "") });
        cluster.import(&backup);
        let config = cluster.state.config();
        Vec::from_iter(config.messages.keys().chain(config.recordings.keys()).map(|row| row.1.clone()))
    };
    assert_eq!(kept(7), ["101", "a"]);
    assert_eq!(kept(6), [""; 0]);
}

#[test]
fn a_restore_keeps_emergency_callbacks_and_the_history_of_alerts() {
    use crate::alerts::log::{AlertAction, AlertRecord};
    let mut cluster = Cluster::with_acme(1);
    cluster.state = cluster.state.clone().at_version(6);
    let backup = cluster.export(cluster.id, true);
    let tenant = TenantId(1);
    let mut call = crate::emergency::EmergencyCall { tenant, callback: "+441".into(), ..Default::default() };
    call.from.number = "101".into();
    cluster.commit(crate::Command::Emergency(Box::new(call))).unwrap();
    let raised = vec![AlertRecord { tenant: Some(tenant), ..AlertRecord::default() }];
    cluster
        .commit(crate::Command::Alerts(Box::new(AlertAction::Report { raised, cleared: Vec::new() })))
        .unwrap();
    cluster.state.common.put_resource(tenant, Tenant { staged: Some(true), ..paying("acme", "") });
    cluster.import(&backup);
    assert_eq!(cluster.state.emergency.calls().called_back_at(tenant, "+441"), ["101"]);
    assert_eq!(cluster.state.alert_log.open().count(), 1);
}

#[test]
fn an_imported_cdr_loses_its_parties_at_its_own_retention_time() {
    use crate::bounds::DAY_MS;
    use crate::privacy::PrivacyAction;
    let (source, mut target) = (Cluster::with_acme(1), Cluster::without_acme(2));
    target.state.common.apply_version = 7;
    let wait_until = |cluster: &mut Cluster, day| {
        cluster.commit(Command::StepTime { to: ClusterTime(day * DAY_MS) }).unwrap();
    };
    wait_until(&mut target, 90);
    target.import(&source.export(target.id, false));
    let rule = Retention { name: "cdrs".into(), keep: "100d".parse().unwrap(), allow_short: false };
    target.change(vec![ConfigChange::put("", rule)]);
    let acme = target.acme();
    target.state.billing.edit().accounts.get_mut(&acme).unwrap().month_start = ClusterTime(80 * DAY_MS);
    assert_eq!(DueImports::of(&target.state), None);
    wait_until(&mut target, 101);
    assert_eq!(DueImports::of(&target.state.clone().at_version(6)), None);
    assert_eq!(DueImports::of(&target.state).unwrap().tenants, [(acme, ClusterTime(0)..ClusterTime(DAY_MS))]);
    target.commit(PrivacyAction::ExpireImports.into()).unwrap();

    let erasure = &target.state.privacy.erasures()[&1];
    let is_cdr = |record: &&ArchiveRecord| matches!(record.payload, ArchivePayload::Cdr(_));
    let [mut own, mut imported] =
        [&source, &target].map(|one| one.records.iter().find(is_cdr).unwrap().clone());
    assert!(!erasure.blank(&mut own) && erasure.blank(&mut imported) && !erasure.blank(&mut imported));
    let ArchivePayload::Cdr(cdr) = &imported.payload else { panic!() };
    assert_eq!([&cdr.from, &cdr.to], [&party(""); 2]);

    wait_until(&mut target, 105);
    assert_eq!(DueImports::of(&target.state), None, "the next step is a twentieth of the time later");
    wait_until(&mut target, 106);
    assert_eq!(
        DueImports::of(&target.state).unwrap().tenants,
        [(acme, ClusterTime(DAY_MS)..ClusterTime(6 * DAY_MS))]
    );
}
