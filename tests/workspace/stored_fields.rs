//! Reads the `#[n(…)]` attributes of the replicated types, and checks what the compiler cannot know about a new field.

use std::path::{Path, PathBuf};

/// The version of the newest release.
const NEWEST_CLOSED: u16 = 7;
const OPEN: u16 = NEWEST_CLOSED + 1;

/// Each stored file hash without the mark `file`, by how its file is kept.
const FILES: [(&str, &[&str]); 4] = [
    (
        "`State::files` lists it, and `trash/item.rs` or `trash/collect.rs` does for the trash",
        &[
            "Cutover.report",
            "PortDocument.file",
            "Recording.sound",
            "Transcript.file",
            "TrashEntry.files",
            "VoicemailMessage.sound",
        ],
    ),
    ("`State::files` lists it, and it is never in the trash", &["BundleContents.index"]),
    (
        "a command passes it to a row that is listed",
        &[
            "Command.Invoice.document",
            "CutoverAction.SetReport.1",
            "ImportAction.File.1",
            "InvoiceBackfill.pdf",
            "InvoiceBackfill.ubl",
            "InvoiceFiles.document",
            "InvoiceFiles.pdf",
            "InvoiceFiles.ubl",
        ],
    ),
    (
        "it names a file without keeping it",
        &[
            "BundleChange.Erase.2",
            "Erasure.files",
            "ObjectId.hash",
            "ObjectStoreAction.Upload.1",
            "Transcript.sound",
        ],
    ),
];

/// Each time without the mark `deadline` that the open version stores, by what a step of cluster time does to it.
const TIMES: [(&str, &[&str]); 2] = [
    ("`Subject::shift_times` or `config/shift.rs` moves it", &[]),
    ("it stays, as a record of the past or a date of the calendar", &[]),
];

/// Each field of the open version whose example is a phone number and that is not marked `dialled`, by what happens
/// if that number does not exist.
const NUMBERS: [(&str, &[&str]); 4] = [
    ("`refers_to` returns it, so it exists", &[]),
    ("there is a warning, from `config/mentions.rs`, a step's `numbers` or `emergency/setup.rs`", &[]),
    ("an alert names it", &[]),
    ("no call looks it up", &[]),
];

/// A field, a variant, or a field of a variant.
struct Member {
    /// The second number is that of a variant's field.
    number: (u32, Option<u32>),
    since: u16,
    /// Such as `Command.Invoice.document`.
    path: String,
    field_type: String,
    comment: String,
    /// The attributes from `#[n(…)]` on.
    attributes: String,
}

impl Member {
    fn has_mark(&self, mark: &str) -> bool {
        let marks = self.attributes.split("#[field(").skip(1).filter_map(|rest| rest.split(")]").next());
        marks.flat_map(|all| all.split(", ")).any(|one| first_word(one) == mark)
    }
}

struct StoredType {
    name: String,
    /// The indentation of its variants, if it is an enum.
    variants_at: Option<usize>,
    /// Whether it derives `Deserialize` and `ToSchema`.
    is_in_requests: bool,
    members: Vec<Member>,
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start().len()
}

fn first_word(text: &str) -> &str {
    text.trim_start().split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next().unwrap_or_default()
}

impl StoredType {
    fn declared_in(line: &str, derives: &str) -> Option<StoredType> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let at = words.iter().take(3).position(|word| ["struct", "enum"].contains(word))?;
        let variants_at = (words[at] == "enum").then(|| indentation(line) + 4);
        let is_in_requests = derives.contains("Deserialize") && derives.contains("ToSchema");
        Some(StoredType {
            name: first_word(words.get(at + 1)?).to_owned(),
            variants_at,
            is_in_requests,
            members: Vec::new(),
        })
    }

    /// Reads the member whose attribute goes on with `text` in the first of `lines`. A macro's has no number.
    fn member(&self, text: &str, lines: &[&str], comment: &str) -> Option<Member> {
        let (arguments, rest) = text.split_once(")]")?;
        let (number, since) = arguments.split_once(", since = ").unwrap_or((arguments, "1"));
        let (number, since): (u32, u16) = (number.parse().ok()?, since.parse().expect("a literal version"));
        let mut code = lines[1..].iter().map(|line| line.trim()).filter(|line| !line.starts_with(['#', '/']));
        let comment = comment.to_owned();
        let attributes: String =
            lines.iter().copied().take_while(|line| line.trim().starts_with('#')).collect();
        if rest.is_empty() && self.variants_at == Some(indentation(lines[0])) {
            let path = format!("{}.{}", self.name, first_word(code.next()?));
            return Some(Member {
                number: (number, None),
                since,
                path,
                field_type: String::new(),
                comment,
                attributes,
            });
        }
        let field = if rest.is_empty() {
            code.find(|line| line.ends_with(',') && !line.contains('='))?
        } else {
            rest
        };
        let (name, field_type) = match field.split_once(": ") {
            Some((name, field_type)) => (name.rsplit(' ').next()?.to_owned(), field_type.to_owned()),
            None => (number.to_string(), field.to_owned()),
        };
        if self.variants_at.is_none() {
            let path = format!("{}.{name}", self.name);
            return Some(Member { number: (number, None), since, path, field_type, comment, attributes });
        }
        let variant = self.members.iter().rfind(|member| member.number.1.is_none())?;
        let (number, path) = ((variant.number.0, Some(number)), format!("{}.{name}", variant.path));
        Some(Member { number, since: since.max(variant.since), path, field_type, comment, attributes })
    }

    /// The members that closed versions know, such as `Command 1 2 2.1 2.2@3`.
    fn closed_form(&self) -> String {
        let mut closed: Vec<&Member> = self.members.iter().filter(|one| one.since <= NEWEST_CLOSED).collect();
        closed.sort_by_key(|member| member.number);
        let word = |member: &&Member| {
            let field = member.number.1.map(|field| format!(".{field}")).unwrap_or_default();
            let since = if member.since > 1 { format!("@{}", member.since) } else { String::new() };
            format!(" {}{field}{since}", member.number.0)
        };
        std::iter::once(self.name.clone()).chain(closed.iter().map(word)).collect()
    }
}

fn types_in(source: &str) -> Vec<StoredType> {
    let lines: Vec<&str> =
        source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().lines().collect();
    let (mut types, mut comment) = (Vec::<StoredType>::new(), String::new());
    for (at, line) in lines.iter().enumerate() {
        if line.trim_start().starts_with("//") {
            comment += line.trim_start().trim_start_matches('/');
            continue;
        }
        let derives = lines[..at].iter().rev().take(8).take_while(|line| !line.is_empty());
        types.extend(StoredType::declared_in(line, &derives.copied().collect::<String>()));
        for text in line.split("#[n(").skip(1) {
            let owner = types.last_mut().expect("a type before its members");
            let member = owner.member(text, &lines[at..], &comment);
            owner.members.extend(member);
        }
        if !line.trim_start().starts_with("#[") || line.contains("#[n(") {
            comment.clear();
        }
    }
    types.retain(|one| !one.members.is_empty());
    types
}

fn types_below(path: &Path) -> Vec<StoredType> {
    match std::fs::read_dir(path) {
        _ if path.file_stem().is_some_and(|stem| stem == "tests") => Vec::new(),
        Ok(entries) => {
            entries.flat_map(|entry| types_below(&entry.expect("a readable folder").path())).collect()
        }
        Err(_) if path.extension().is_some_and(|extension| extension == "rs") => {
            types_in(&std::fs::read_to_string(path).expect("a readable file"))
        }
        Err(_) => Vec::new(),
    }
}

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

fn stored_types() -> Vec<StoredType> {
    ["crates/state/src", "crates/callflow/src"]
        .into_iter()
        .flat_map(|folder| types_below(&in_repository(folder)))
        .collect()
}

/// The file of the newest closed version. `TANDEM_REWRITE` writes it once, when that version has just been closed.
fn closed_forms() -> String {
    let path = in_repository(&format!("tests/data/state/fields-v{NEWEST_CLOSED}.txt"));
    if !path.exists() && std::env::var_os("TANDEM_REWRITE").is_some() {
        let mut forms: Vec<String> = stored_types().iter().map(|one| one.closed_form() + "\n").collect();
        forms.sort();
        std::fs::write(&path, forms.concat()).expect("a writable file");
    }
    std::fs::read_to_string(path).expect("the fields of the newest closed version")
}

/// The members with the open version's `since`, and all members of the types that it has added.
fn open_members() -> Vec<Member> {
    let forms = closed_forms();
    let open_of = |one: StoredType| {
        let form = one.closed_form();
        let is_new = forms.lines().all(|closed| closed != form);
        one.members.into_iter().filter(move |member| is_new || member.since > NEWEST_CLOSED)
    };
    stored_types().into_iter().flat_map(open_of).collect()
}

#[track_caller]
fn assert_listed(
    members: impl Iterator<Item = Member>,
    (mark, name): (&str, &str),
    groups: &[(&str, &[&str])],
) {
    let members = members.filter(|member| !member.has_mark(mark));
    let is_listed = |path: &String| groups.iter().any(|(_, paths)| paths.contains(&path.as_str()));
    let missing: Vec<String> = members.map(|member| member.path).filter(|path| !is_listed(path)).collect();
    let choices: Vec<&str> = groups.iter().map(|(handling, _)| *handling).collect();
    assert!(
        missing.is_empty(),
        "mark each of {missing:?} `{mark}` if it is a field of a resource, or make one of these true, \
         and add it there in {name} of {}: {choices:#?}",
        file!()
    );
}

/// Without `since`, a node of the former release gets an entry that it cannot decode.
#[test]
fn a_closed_version_gains_and_loses_no_field() {
    let mut forms: Vec<String> = stored_types().iter().map(StoredType::closed_form).collect();
    for closed in closed_forms().lines() {
        let found = forms.iter().position(|form| form == closed);
        let now: Vec<&String> = forms.iter().filter(|form| first_word(form) == first_word(closed)).collect();
        assert!(
            found.is_some(),
            "`{closed}` has become {now:?}: give a new member `since = {OPEN}`, or give a renamed type \
             its new name in tests/data/state/fields-v{NEWEST_CLOSED}.txt"
        );
        forms.swap_remove(found.expect("checked above"));
    }
}

/// The nodes delete a file that `State::files` does not list.
#[test]
fn each_stored_file_hash_says_how_its_file_is_kept() {
    let members = stored_types().into_iter().flat_map(|one| one.members);
    assert_listed(members.filter(|member| member.field_type.contains("FileHash")), ("file", "FILES"), &FILES);
}

#[test]
fn each_new_time_says_whether_it_moves_with_the_clock() {
    let times = open_members().into_iter().filter(|member| member.field_type.contains("ClusterTime"));
    assert_listed(times, ("deadline", "TIMES"), &TIMES);
}

#[test]
fn each_new_phone_number_says_whether_it_must_exist() {
    let has_number = |member: &Member| {
        let example = member.comment.split_once("Example: `").map_or("", |(_, example)| example);
        let text = example.trim_start_matches('[').strip_prefix('"').and_then(|text| text.split('"').next());
        let digits = text.unwrap_or_default().trim_start_matches('+');
        digits.len() >= 3 && digits.bytes().all(|byte| byte.is_ascii_digit())
    };
    assert_listed(open_members().into_iter().filter(has_number), ("dialled", "NUMBERS"), &NUMBERS);
}

/// A released program does not know the field, and would remove it with each PUT.
#[test]
fn each_new_setting_of_a_released_type_is_kept_if_omitted() {
    let forms = closed_forms();
    let is_released = |one: &StoredType| forms.lines().any(|closed| closed == one.closed_form());
    // A new alternative of a choice replaces the former one, so there is nothing to keep.
    let is_choice =
        |one: &StoredType| one.variants_at.is_some() || ["Dial", "QueueDestination"].contains(&&*one.name);
    let settings =
        stored_types().into_iter().filter(|one| one.is_in_requests && is_released(one) && !is_choice(one));
    let is_lost = |one: &Member| {
        let is_setting = !one.field_type.is_empty() && !one.attributes.contains("#[serde(skip)]");
        one.since > NEWEST_CLOSED && is_setting && !one.has_mark("kept")
    };
    let lost: Vec<String> =
        settings.flat_map(|one| one.members).filter(is_lost).map(|one| one.path).collect();
    assert!(lost.is_empty(), "make each of {lost:?} an `Option`, and mark it `kept`");
}

#[test]
fn a_member_without_since_changes_the_closed_form() {
    let source = |since: &str| {
        format!(
            "pub enum Task {{\n    #[n(1)]\n    Send(#[n(1)] FileHash),\n    #[n(2, since = 2)]\n    Wait {{\n        \
             #[n(1{since})]\n        until: ClusterTime,\n    }},\n}}\n"
        )
    };
    let (forgotten, marked) = (types_in(&source("")), types_in(&source(&format!(", since = {OPEN}"))));
    assert_eq!(
        [forgotten[0].closed_form(), marked[0].closed_form()],
        ["Task 1 1.1 2@2 2.1@2", "Task 1 1.1 2@2"]
    );
    let until = &marked[0].members[3];
    assert_eq!([until.path.as_str(), until.field_type.as_str()], ["Task.Wait.until", "ClusterTime,"]);
}
