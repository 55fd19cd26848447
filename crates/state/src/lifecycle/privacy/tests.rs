use serde_json::json;
use tandem_callflow::Span;
use tandem_encoding::encode;

use super::*;
use crate::archive::{ArchivePayload, ArchiveRecord, StreamHead};
use crate::config::*;
use crate::fixture::*;
use crate::*;

const ACME: TenantId = TenantId(1);
const DANA: &str = "+442079460321";

fn british() -> State {
    let mut state = started().at_version(4);
    let rules = serde_json::from_value(json!({"country": "44", "international": "00", "national": "0"}));
    let acme = Tenant { dial_rules: Some(rules.unwrap()), ..tenant("acme") };
    let ann = Extension { name: "Ann".into(), email: "ann@acme.example".into(), ..extension("101") };
    commit(&mut state, configure(vec![ConfigChange::tenant(acme), ConfigChange::put("acme", ann)]));
    state
}

fn attempt_at(state: &mut State, node: u64, command: impl Into<Command>) -> Applied {
    run(state, propose(node, 100 + state.position, command.into()))
}

fn commit(state: &mut State, command: impl Into<Command>) -> Vec<ArchiveRecord> {
    let applied = attempt_at(state, 1, command);
    assert!(applied.outcomes[0].is_ok(), "{:?}", applied.outcomes);
    applied.archive.into_iter().map(|archived| archived.record).collect()
}

fn erase(number: &str) -> PrivacyAction {
    PrivacyAction::Erase(ACME, number.into())
}

fn call_to(id: u128, number: &str) -> Command {
    let mut command = refuse_call(id, Cause::Busy);
    if let Command::RefuseCall { refused, .. } = &mut command {
        refused.direction = CallDirection::Outbound;
        refused.from = Party { number: "101".into(), name: "Ann".into() };
        refused.to = Party { number: number.into(), name: "Dana".into() };
    }
    command
}

fn cdr_in(records: &[ArchiveRecord]) -> &Cdr {
    let ArchivePayload::Cdr(cdr) = &records[0].payload else { panic!("{records:?}") };
    cdr
}

#[test]
fn every_usual_spelling_names_the_same_person() {
    let state = british();
    for written in [DANA, "020 7946 0321", "+44 (0)20 7946-0321", "00442079460321", "442079460321"] {
        let person = state.person(ACME, written).unwrap();
        assert_eq!(person.number(), DANA, "{written}");
        assert!(person.is_in("02079460321") && person.is_in("*21*02079460321#"));
        assert!(!person.is_in("+4420794603210") && !person.is_in("+442079460322") && !person.is_in(""));
    }
    let extension = state.person(ACME, "101").unwrap();
    assert!(extension.is_in("101") && !extension.is_in("1010") && !extension.is_in("+44101"));
    assert!(["", "Ann", "+44", "10*"].iter().all(|written| state.person(ACME, written).is_err()));
}

#[test]
fn from_version_5_a_feature_code_with_the_number_names_the_person() {
    let mut state = british();
    assert!(!state.person(ACME, "101").unwrap().is_in("*99101"));
    state.common.apply_version = 5;
    let extension = state.person(ACME, "101").unwrap();
    let own = ["*99101", "**101", "*80101", "*3101", "*0101", "*42101", "*48101", "*712*101"];
    assert!(own.iter().all(|code| extension.is_in(code)));
    assert!(!["*991010", "*992101", "*60101", "*7101*102", "*97"].iter().any(|code| extension.is_in(code)));
    assert!(state.person(ACME, DANA).unwrap().is_in("*4202079460321"));
    let mut records = commit(&mut state, call_to(5, "*99102"));
    commit(&mut state, erase("102"));
    assert!(records.iter_mut().all(|record| state.privacy.erasures[&1].blank(record)));
    assert!(!format!("{records:?}").contains("*99102"));
}

#[test]
fn earlier_records_of_the_tenant_are_blanked_and_become_shorter() {
    let mut state = british();
    let mut earlier = commit(&mut state, call_to(5, DANA));
    let audit = commit(&mut state, erase("020 7946 0321"));
    let mut later = commit(&mut state, call_to(6, DANA));
    let erasure = &state.privacy.erasures[&1];
    let mut foreign = earlier[0].clone();
    if let ArchivePayload::Cdr(cdr) = &mut foreign.payload {
        cdr.tenant = TenantId(2);
    }
    assert!(!erasure.blank(&mut foreign) && !later.iter_mut().any(|record| erasure.blank(record)));
    for record in &mut earlier {
        let size = encode(&*record).len();
        assert!(erasure.blank(record) && encode(&*record).len() < size && !erasure.blank(record));
    }
    let text = format!("{earlier:?} {audit:?}");
    assert!(!text.contains("7946") && !text.contains("Dana") && text.contains("Ann"), "{text}");
    assert!(cdr_in(&earlier).to.number == "+44" && cdr_in(&earlier).lacks_destination());
    assert!(!cdr_in(&later).lacks_destination());
}

#[test]
fn an_extension_stays_without_its_person_and_the_rows_of_others_stay() {
    let mut state = british();
    let message = |id: &str, extension: &str, from: &str| {
        let (id, extension, from) = (id.into(), extension.into(), from.into());
        ConfigChange::put("acme", VoicemailMessage { id, extension, from, ..Default::default() })
    };
    let recording = |id: &str, number: &str| {
        ConfigChange::put(
            "acme",
            Recording { id: id.into(), parties: vec![party(number)], ..Default::default() },
        )
    };
    let mail = ConfigChange::put("acme", Mail { message: "a".into(), to: "ann@acme.example".into() });
    let messages = [message("a", "101", DANA), message("b", "102", "101"), message("c", "102", DANA), mail];
    let mut records = commit(&mut state, configure(messages.into()));
    records.extend(commit(&mut state, configure(vec![recording("r", "101"), recording("s", "102")])));
    records.extend(commit(&mut state, bind("101", 1)));
    let renamed = Extension { name: "Anne".into(), ..extension("101") };
    records.extend(commit(&mut state, configure(vec![ConfigChange::put("acme", renamed)])));
    commit(&mut state, erase("101"));
    assert_eq!(state.extension(ACME, "101"), Some(&extension("101")));
    assert_eq!(state.all_of::<VoicemailMessage>(ACME).map(|one| one.key()).collect::<Vec<_>>(), ["c"]);
    assert_eq!(state.all_of::<Recording>(ACME).map(|one| one.key()).collect::<Vec<_>>(), ["s"]);
    assert!(state.config().mails.is_empty() && state.outbox.tasks().is_empty());
    let erasure = &state.privacy.erasures[&1];
    assert_eq!(erasure.files.len(), 3);
    for record in &mut records {
        erasure.blank(record);
    }
    let text = format!("{records:?}");
    assert!(!text.contains("101\"") && !text.contains("192.0.2.1") && text.contains("\"102\""), "{text}");
}

#[test]
fn a_conference_recording_goes_with_any_of_its_participants() {
    let mut state = british().at_version(5);
    let (parties, participants) = (vec![party("101")], vec!["101".to_owned(), DANA.to_owned()]);
    let recording = Recording { id: "r".into(), parties, participants, ..Default::default() };
    commit(&mut state, configure(vec![ConfigChange::put("acme", recording)]));
    commit(&mut state, erase("102"));
    assert_eq!(state.all_of::<Recording>(ACME).count(), 1);
    commit(&mut state, erase(DANA));
    assert_eq!(state.all_of::<Recording>(ACME).count(), 0);
}

#[test]
fn a_person_in_a_call_is_not_erased() {
    let mut state = british();
    commit(&mut state, create_call(1));
    assert!(matches!(attempt_at(&mut state, 1, erase("101")).outcomes[0], Err(Refusal::Busy(_))));
    assert!(state.privacy.erasures.is_empty() && state.extension(ACME, "101").unwrap().name == "Ann");
}

#[test]
fn the_first_report_sets_the_digest_and_completion_forgets_the_number() {
    let mut state = british();
    commit(&mut state, erase(DANA));
    commit(&mut state, erase("+4930123456"));
    let report = |id, byte| PrivacyAction::Report(id, vec![(Stream::Cdrs, [byte; 32])]);
    assert!(attempt_at(&mut state, 1, PrivacyAction::Complete(1)).outcomes[0].is_err());
    for (node, id, byte) in [(1, 1, 7), (2, 2, 8), (1, 2, 9)] {
        attempt_at(&mut state, node, report(id, byte));
    }
    assert_eq!(state.privacy.edits(Stream::Cdrs).digest, [8; 32]);
    commit(&mut state, PrivacyAction::Complete(2));
    assert!(state.privacy.erasures.values().all(|one| one.reports.len() == 2 && one.completed.is_some()));
    assert!(!String::from_utf8_lossy(&state.encode_snapshot()).contains("2079460321"));
}

fn rule(name: &str, keep: &str, allow_short: bool) -> Retention {
    Retention { name: name.into(), keep: keep.parse().unwrap(), allow_short }
}

#[test]
fn a_retention_time_in_minutes_needs_a_confirmation() {
    let field = |rule: Retention| rule.check().err().map(|error| error.field);
    assert_eq!(field(rule("cdrs", "730d", false)).or(field(rule("audit", "6m", true))), None);
    assert_eq!(field(rule("cdrs", "6m", false)), Some("keep"));
    assert_eq!(field(Retention { keep: Span(0), ..rule("cdrs", "1d", true) }), Some("keep"));
    assert_eq!(field(rule("ledger", "1d", false)), Some("name"));
}

#[test]
fn a_cdr_expires_only_when_it_is_old_fed_and_invoiced() {
    let mut state = british();
    let mut feed =
        CdrFeed { name: "billing".into(), url: "https://billing.example".into(), ..CdrFeed::default() };
    feed.complete(None, "", &FakeEnv).unwrap();
    commit(&mut state, configure(vec![ConfigChange::put("", feed)]));
    let mut record = commit(&mut state, call_to(5, DANA)).remove(0);
    let may_expire = |state: &State, record: &ArchiveRecord| state.expiry_test(Stream::Cdrs)(record);
    let floor =
        Floor { head: StreamHead { count: 1, chain: [1; 32] }, until: state.time, ..Floor::default() };
    let costs = vec![(ACME, Money(5))];
    let expire = PrivacyAction::Expire(Expiry {
        stream: Stream::Cdrs,
        from: 0,
        erasure: 0,
        floor,
        costs,
        holds: Holds::default(),
    });
    let is_refused = |state: &mut State| attempt_at(state, 1, expire.clone()).outcomes[0].is_err();
    commit(&mut state, configure(vec![ConfigChange::put("", rule("cdrs", "1d", false))]));
    commit(&mut state, Command::StepTime { to: ClusterTime(100_000_000) });
    assert!(!may_expire(&state, &record) && is_refused(&mut state), "the feed lacks it");
    commit(&mut state, Command::AdvanceFeed { feed: "billing".into(), next: 1 });
    assert!(may_expire(&state, &record));

    let mut billed = state.clone();
    if let ArchivePayload::Cdr(cdr) = &mut record.payload {
        cdr.cost = Some(Money(5));
    }
    billed.billing.edit().accounts.insert(ACME, Account::default());
    assert!(!may_expire(&billed, &record), "its month is open");
    billed
        .billing
        .edit()
        .accounts
        .insert(ACME, Account { month_start: ClusterTime(50_000), ..Account::default() });
    assert!(may_expire(&billed, &record));
    let (from, until) = (ClusterTime(0), ClusterTime(50_000));
    let month = ClosedMonth::new((from, until), Vec::new(), Vec::new());
    let account = billed.billing.edit().accounts.get_mut(&ACME).unwrap();
    account.closed_months.push(month);
    account.balance = Money(-5);
    assert!(!may_expire(&billed, &record), "its month is not billed");
    let staged = Tenant { staged: Some(true), ..billed.tenant(ACME).unwrap().clone() };
    billed.common.put_resource(ACME, staged);
    assert!(may_expire(&billed, &record), "the bill of a rolled-back tenant holds up nothing");

    let mut longer = state.clone();
    commit(&mut longer, configure(vec![ConfigChange::put("", rule("cdrs", "2d", false))]));
    assert!(!may_expire(&longer, &record) && is_refused(&mut longer));
    assert!(!is_refused(&mut state) && is_refused(&mut state), "the costs count once");
    assert_eq!(
        (state.privacy.first_retained(Stream::Cdrs), state.privacy.expired_costs[&ACME]),
        (1, Money(5))
    );
}

fn with_hold(fields: serde_json::Value) -> State {
    let mut state = british().at_version(7);
    let hold = LegalHold { name: "case".into(), ..serde_json::from_value(fields).unwrap() };
    commit(&mut state, configure(vec![ConfigChange::put("", hold)]));
    state
}

#[test]
fn pruning_lifts_no_legal_hold() {
    let file = serde_json::from_value(json!({"legal_holds": []})).unwrap();
    let plan = diff::plan(&file, &with_hold(json!({"number": DANA})), true, &FakeEnv).unwrap();
    assert_eq!(plan.lines, [""; 0]);
}

fn finish_last_erasure(state: &mut State) {
    let id = state.privacy.last_erasure();
    commit(state, PrivacyAction::Report(id, Vec::new()));
    commit(state, PrivacyAction::Complete(id));
}

#[test]
fn a_hold_keeps_the_cdrs_that_meet_all_its_conditions_from_the_disks_erasure_but_not_from_that_of_readers() {
    for (hold, is_kept) in [
        (json!({"number": DANA}), true),
        (json!({"tenant": "acme"}), true),
        (json!({"minimum_age": "1d"}), true),
        (json!({"number": "+442079460999"}), false),
        (json!({"number": "+442079460999", "tenant": "acme"}), false),
    ] {
        let mut state = with_hold(hold.clone());
        let record = commit(&mut state, call_to(5, DANA)).remove(0);
        commit(&mut state, erase(DANA));
        assert_eq!(state.privacy.erasures[&1].blank_unless_held(&mut record.clone()), !is_kept, "{hold}");
        assert_eq!(state.privacy.erasures[&1].deferred_by(1, &record), Vec::from_iter(is_kept.then_some(1)));
        finish_last_erasure(&mut state);
        let mut shown = record.clone();
        state.privacy.hide(&mut shown);
        assert!(!format!("{shown:?}").contains("7946") && !is_resumption_due(&state));
    }
}

#[test]
fn an_erasure_resumes_when_the_minimum_age_has_passed_and_then_the_state_forgets_the_person() {
    let mut state = with_hold(json!({"minimum_age": "20d"}));
    let mut record = commit(&mut state, call_to(5, DANA)).remove(0);
    commit(&mut state, erase(DANA));
    finish_last_erasure(&mut state);
    for (days, is_erased) in [(1, false), (19, true)] {
        assert!(!is_resumption_due(&state));
        state.common.time = state.time.plus_ms(days * crate::bounds::DAY_MS);
        commit(&mut state, PrivacyAction::Resume);
        let resuming = state.privacy.open_erasures().next().unwrap().1;
        assert_eq!(resuming.blank_unless_held(&mut record), is_erased);
        finish_last_erasure(&mut state);
    }
    commit(&mut state, PrivacyAction::Settle(vec![1]));
    assert!(!format!("{:?} {record:?}", state.privacy).contains("7946"));
}

#[test]
fn a_hold_outlives_its_tenant_and_follows_it_to_another_cluster() {
    let mut state = with_hold(json!({"tenant": "acme"}));
    let age = serde_json::from_value::<LegalHold>(json!({"name": "law", "minimum_age": "730d"})).unwrap();
    commit(&mut state, configure(vec![ConfigChange::put("", age)]));
    let following = LegalHold::following(&state, ACME, "acme");
    let names = Vec::from_iter(following.iter().map(|hold| (hold.name.as_str(), hold.tenant.as_str())));
    assert_eq!(names, [("case", "acme"), ("law.acme", "acme")]);

    let record = commit(&mut state, call_to(5, DANA)).remove(0);
    let removals =
        vec![ConfigChange::remove::<Tenant>("acme", "acme"), ConfigChange::remove::<LegalHold>("", "law")];
    commit(&mut state, configure(removals));
    assert!(Holds::of(&state).keep(&record, state.time));
    let unknown = LegalHold { name: "other".into(), tenant: "nobody".into(), ..LegalHold::default() };
    assert!(attempt_at(&mut state, 1, configure(vec![ConfigChange::put("", unknown)])).outcomes[0].is_err());
}
