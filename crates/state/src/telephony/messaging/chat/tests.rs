use super::*;
use crate::archive::ArchivePayload;
use crate::config::{ConfigChange, Extension, InstantMessage, Tenant};
use crate::fixture::*;
use crate::{Applied, Command, Outcome, Refusal, Reply, State};

const ACME: TenantId = TenantId(1);

/// A tenant with extensions 101 to 103, and the group `sales` of the first two.
struct Office {
    state: State,
    seq: u64,
}

fn sales() -> ConversationKey {
    ConversationKey::Group("sales".into())
}

fn pair() -> ConversationKey {
    ConversationKey::direct("102", "101")
}

fn put_sales(members: &[&str]) -> ConfigChange {
    let members = members.iter().map(|member| (*member).to_owned()).collect();
    ConfigChange::put("acme", ChatGroup { name: "sales".into(), title: String::new(), members })
}

impl Office {
    fn new() -> Office {
        let mut office = Office { state: started().at_version(4), seq: 100 };
        office.change(vec![put_extension("acme", "103"), put_sales(&["101", "102"])]);
        office
    }

    fn run(&mut self, command: Command) -> Applied {
        self.seq += 1;
        run(&mut self.state, propose(1, self.seq, command))
    }

    fn change(&mut self, changes: Vec<ConfigChange>) {
        let applied = self.run(configure(changes));
        assert!(applied.outcomes[0].is_ok(), "{applied:?}");
    }

    fn post(&mut self, from: &str, conversation: ConversationKey, text: &str) -> Applied {
        let send =
            SendChat { tenant: ACME, from: from.into(), conversation, text: text.into(), original: None };
        self.run(ChatAction::Send(send).into())
    }

    fn send(&mut self, from: &str, conversation: ConversationKey) -> Outcome {
        self.post(from, conversation, "Hello").outcomes.remove(0)
    }

    fn read(&mut self, extension: &str, number: u64) -> Applied {
        self.run(
            ChatAction::Read { tenant: ACME, extension: extension.into(), conversation: pair(), number }
                .into(),
        )
    }

    /// The first message that the extension can read, and its unread count.
    fn access(&self, extension: &str, key: &ConversationKey) -> Option<(u64, u64)> {
        let (conversation, membership) =
            self.state.chat.readable_conversation(&self.state.common, ACME, extension, key)?;
        Some((membership.joined_after + 1, membership.unread(conversation)))
    }

    fn waiting(&self, extension: &str) -> Vec<(&str, &str)> {
        let texts = self.state.waiting_for_phones(ACME, extension).into_iter();
        texts.map(|text| (text.from.as_str(), text.body.as_str())).collect()
    }
}

#[test]
fn a_message_is_archived_and_its_event_has_no_text() {
    let applied = Office::new().post("101", pair(), "A secret");
    assert_eq!(applied.outcomes, [Ok(Reply::Placed(1))]);
    let is_secret =
        |archived: &&crate::archive::Archived| format!("{:?}", archived.record).contains("A secret");
    let with_text: Vec<_> = applied.archive.iter().filter(is_secret).collect();
    assert!(matches!(with_text[..], [only] if matches!(only.record.payload, ArchivePayload::Chat(_))));
    assert_eq!(applied.events.iter().map(|event| event.kind.name()).collect::<Vec<_>>(), ["chat.message"]);
}

#[test]
fn the_read_position_only_moves_forward_and_never_beyond_the_last_message() {
    let mut office = Office::new();
    (0..3).for_each(|_| drop(office.send("101", pair())));
    assert_eq!((office.access("101", &pair()), office.access("102", &pair())), (Some((1, 0)), Some((1, 3))));
    assert_eq!(office.read("102", 2).events.len(), 1);
    assert_eq!(office.read("102", 1).events, []);
    assert_eq!(office.access("102", &pair()), Some((1, 1)));
    office.read("102", 99);
    office.send("101", pair()).unwrap();
    assert_eq!(office.access("102", &pair()), Some((1, 1)));
}

#[test]
fn only_members_write_and_read() {
    let mut office = Office::new();
    for key in [pair(), sales()] {
        office.send("101", key.clone()).unwrap();
        assert!(matches!(office.send("103", key.clone()), Err(Refusal::NoSuch(_))));
        assert_eq!(office.access("103", &key), None);
    }
    assert!(office.send("101", ConversationKey::direct("101", "999")).is_err());
}

#[test]
fn a_group_member_reads_from_joining_until_leaving() {
    let mut office = Office::new();
    office.send("101", sales()).unwrap();
    office.change(vec![put_sales(&["101", "103"])]);
    assert_eq!((office.access("102", &sales()), office.access("103", &sales())), (None, None));
    office.send("101", sales()).unwrap();
    assert_eq!(
        (office.access("101", &sales()), office.access("103", &sales())),
        (Some((1, 0)), Some((2, 1)))
    );
}

#[test]
fn a_successor_does_not_read_the_history_of_a_removed_extension() {
    let mut office = Office::new();
    office.send("101", pair()).unwrap();
    office.send("101", sales()).unwrap();
    let remove = ConfigChange::remove::<Extension>("acme", "102");
    office.change(vec![
        put_sales(&["101"]),
        remove,
        put_extension("acme", "102"),
        put_sales(&["101", "102"]),
    ]);
    assert_eq!(office.waiting("102"), []);
    for key in [pair(), sales()] {
        assert_eq!(office.access("102", &key), None);
        office.send("101", key.clone()).unwrap();
        assert_eq!((office.access("101", &key), office.access("102", &key)), (Some((1, 0)), Some((2, 1))));
    }
}

#[test]
fn a_group_that_is_created_again_has_a_history_of_its_own() {
    let mut office = Office::new();
    office.send("101", sales()).unwrap();
    let former = office.state.chat.conversation(ACME, &sales()).unwrap().thread;
    office.change(vec![ConfigChange::remove::<ChatGroup>("acme", "sales"), put_sales(&["101"])]);
    assert_eq!(office.send("101", sales()), Ok(Reply::Placed(1)));
    assert_ne!(office.state.chat.conversation(ACME, &sales()).unwrap().thread, former);
}

#[test]
fn a_removed_tenant_leaves_no_rows() {
    let mut office = Office::new();
    office.send("101", pair()).unwrap();
    office.change(vec![ConfigChange::remove::<Tenant>("acme", "acme")]);
    assert_eq!(office.state.chat, Chat::default());
}

#[test]
fn phones_get_the_messages_of_others_until_one_accepts_them() {
    let mut office = Office::new();
    office.post("101", pair(), "One");
    office.post("101", sales(), "Two");
    assert_eq!(
        (office.waiting("101"), office.waiting("102")),
        (vec![], vec![("101", "One"), ("sales", "101: Two")])
    );
    let id = office.state.all_of::<InstantMessage>(ACME).next().unwrap().id.clone();
    assert_eq!(office.run(ChatAction::Delivered(ACME, id).into()).archive, []);
    assert_eq!(office.waiting("102"), [("sales", "101: Two")]);
}

#[test]
fn the_size_the_rate_and_the_queue_for_phones_are_limited() {
    let mut office = Office::new();
    for text in [" ".to_owned(), "x".repeat(TEXT_BYTES_MAX + 1)] {
        assert!(matches!(office.post("101", pair(), &text).outcomes[0], Err(Refusal::Invalid { .. })));
    }
    for count in 0..MESSAGES_PER_MINUTE_MAX {
        assert!(office.post("101", pair(), &count.to_string()).outcomes[0].is_ok());
    }
    assert!(matches!(office.send("101", pair()), Err(Refusal::LimitReached { .. })));
    assert_eq!((office.waiting("102").len(), office.waiting("102")[0].1), (100, "20"));
    office.send("102", pair()).unwrap();
    office.state.common.time = office.state.time.plus_ms(60_000);
    office.send("101", pair()).unwrap();
}

#[test]
fn a_sender_is_not_blocked_for_the_time_that_is_set_back() {
    let mut office = Office::new();
    (office.state.common.apply_version, office.state.common.time) =
        (7, office.state.time.plus_ms(86_400_000));
    (0..MESSAGES_PER_MINUTE_MAX).for_each(|_| drop(office.send("101", pair()).unwrap()));
    let (common, subjects) = office.state.subjects_mut();
    subjects.for_each(|subject| subject.shift_times(common, -3_600_000));
    office.state.common.time = office.state.time.shifted(-3_600_000 + 60_000);
    office.send("101", pair()).unwrap();
}

#[test]
fn an_id_names_one_conversation() {
    for key in [pair(), sales(), ConversationKey::sms("+441", "BANK:UK")] {
        assert_eq!(ConversationKey::parse(&key.to_string()), Some(key));
    }
    assert_eq!(ConversationKey::parse("direct:102:101"), Some(pair()));
    for id in ["", "101", "direct:101", "group:", "sms:1:2", "sms:+441:"] {
        assert_eq!(ConversationKey::parse(id), None, "{id}");
    }
}
