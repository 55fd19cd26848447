//! Streams one person's data as a ZIP file.

use std::collections::BTreeMap;
use std::io::{self, BufWriter, Write};

use axum::body::Body;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures_util::StreamExt;
use serde_json::{Value, json};
use tandem_api_core::api::Shared;
use tandem_api_core::change::write_audit_record;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::unreadable;
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::messaging::sms::SmsView;
use tandem_api_core::views::reporting::timeline::entries_naming;
use tandem_api_core::views::{AuditView, CdrView, EventView, RecordingView, VoicemailView};
use tandem_cluster::archive::ArchiveError;
use tandem_cluster::{Cluster, FoundAudio};
use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::bundles::{BundleRow, BundledItem, FileRef};
use tandem_state::config::Extension;
use tandem_state::messaging::chat::{ChatMessage, ChatRecord};
use tandem_state::privacy::{Holdings, Person};
use tandem_state::queues::log::{QueueEntry, QueueRecord};
use tandem_state::{ClusterTime, State};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use zip::ZipWriter;
use zip::write::{SimpleFileOptions, StreamWriter};

use super::{PersonQuery, person, scan_permit};
use crate::nodes::backup::ChunkWriter;

/// The size of the response's chunks, and the number of them that are buffered for a slow client.
pub(crate) const CHUNK_BYTES: usize = 64 * 1024;
pub(crate) const CHUNKS_MAX: usize = 4;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(download), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Export a person's data
///
/// Returns a ZIP file with the person's settings, contacts, CDRs, events, chat messages and SMS as JSON, and the
/// voicemail, greetings, faxes, recordings and transcripts.
/// An operator's export also has the audit records. The export itself is
/// audited, without the number.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/personal-data/export", tag = "personal_data",
    params(("tenant" = String, Path), PersonQuery, ReadConsistency),
    responses((status = 200, description = "A ZIP file", content_type = "application/octet-stream")))]
pub(super) async fn download(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(query): Query<PersonQuery>,
) -> Result<Response, Problem> {
    let (person, permit) = (person(&session, &tenant, &query.number)?, scan_permit(&api, &session).await?);
    write_audit_record(&api, &session, None, format!("export a person's data in tenant {tenant}")).await?;
    let ((chunks, mut receiver), cluster) = (mpsc::channel(CHUNKS_MAX), api.cluster.clone());
    tokio::task::spawn_blocking(move || {
        let zip = ZipWriter::new_stream(BufWriter::with_capacity(CHUNK_BYTES, ChunkWriter(chunks.clone())));
        let mut export =
            Export { cluster, view: &session.view, person, zip, is_abandoned: &|| chunks.is_closed() };
        let written = export.write(session.is_operator());
        if let Err(error) = written {
            tracing::warn!(%error, "the export of a person's data failed");
            // This aborts the response before the file's directory, so that nobody takes a part for the whole.
            let _ = chunks.blocking_send(Err(error));
        }
        let _ = export.zip.finish().map(|rest| rest.into_inner().flush());
        drop(permit);
    });
    // Once the response has begun, it has no room for the cause of a failure.
    let first = tokio::time::timeout(2 * api.limits.request_timeout, receiver.recv()).await.ok().flatten();
    let first = first
        .transpose()
        .map_err(|error| error.downcast::<ArchiveError>().map_or_else(unreadable, Problem::from))?;
    let rest =
        futures_util::stream::unfold(receiver, |mut from| async move { Some((from.recv().await?, from)) });
    let body = futures_util::stream::iter(first.map(Ok)).chain(rest);
    let name = "attachment; filename=\"personal-data.zip\"";
    let headers = [(header::CONTENT_TYPE, "application/octet-stream"), (header::CONTENT_DISPOSITION, name)];
    Ok((headers, Body::from_stream(body)).into_response())
}

struct Export<'a> {
    cluster: Cluster,
    view: &'a State,
    person: Person,
    zip: ZipWriter<StreamWriter<BufWriter<ChunkWriter>>>,
    is_abandoned: &'a dyn Fn() -> bool,
}

impl Export<'_> {
    fn write(&mut self, has_audit: bool) -> io::Result<()> {
        let view = self.view;
        let mut held = view.holdings(&self.person);
        let deleted = view.trash.add_holdings(&self.person, &mut held);
        let audio = self.audio(&held)?;
        let mut summary = summary(view, &self.person, (&held, &audio), &deleted);
        let open = view.queues.open_records(self.person.tenant).map(|(_, record)| record);
        let open = open.filter(|record| self.person.blank_queue_record(&mut QueueRecord::clone(record)));
        let open = Value::from_iter(open.map(|record| queue_item(view, record)));
        summary.as_object_mut().map(|fields| fields.insert("recent_queue_calls".to_owned(), open));
        self.add("person.json", format!("{summary:#}\n").as_bytes())?;
        let streams = [
            ("cdrs", Stream::Cdrs),
            ("events", Stream::Events),
            ("chat", Stream::Chat),
            ("queues", Stream::Queues),
        ];
        for (name, stream) in streams.into_iter().chain(has_audit.then_some(("audit", Stream::Audit))) {
            self.add_records(name, stream)?;
        }
        for one in &audio {
            let (folder, kind) = match one.row.message() {
                None => ("recordings", "wav"),
                Some(message) if message.pages > 0 => ("faxes", "pdf"),
                Some(_) => ("voicemail", "wav"),
            };
            let name = format!("{folder}/{}", one.row.id());
            self.add_file(&format!("{name}.{kind}"), one.audio_file())?;
            self.add_transcript(&name, one)?;
        }
        // The trash can hold earlier versions of a greeting.
        for (nth, file) in held.greetings.iter().enumerate() {
            self.add_file(&format!("greetings/{}-{nth}.wav", file.name.replace(':', "-")), file.hash)?;
        }
        Ok(())
    }

    /// The person's messages and recordings: in bundles, in the state and in the trash.
    fn audio(&self, held: &Holdings<'_>) -> io::Result<Vec<FoundAudio>> {
        let (view, tenant, reader) = (self.view, self.person.tenant, self.cluster.audio());
        let (mut found, in_trash) = (BTreeMap::new(), view.trash.transcripts_of(&self.person));
        for (key, bundle) in view.bundles.of_tenant(tenant) {
            let own =
                reader.of_bundle(view, key, bundle)?.into_iter().filter(|one| one.row.names(&self.person));
            found.extend(own.map(|one| (one.row.key(tenant), one)));
        }
        let messages = held.messages.iter().map(|one| BundledItem::Message((*one).clone()));
        for audio in messages.chain(held.recordings.iter().map(|one| BundledItem::Recording((*one).clone())))
        {
            let row = BundleRow::from(audio);
            let key = row.key(tenant);
            let transcript = view.speech.transcripts().get(&key).or(in_trash.get(&key).copied()).cloned();
            found.insert(key, FoundAudio { row: BundleRow { transcript, ..row }, bundle: None });
        }
        Ok(found.into_values().collect())
    }

    fn add(&mut self, name: &str, bytes: &[u8]) -> io::Result<()> {
        // Audio hardly compresses, and the node's cores are for calls.
        let method = if name.ends_with(".json") {
            zip::CompressionMethod::DEFLATE
        } else {
            zip::CompressionMethod::STORE
        };
        let time = zip_time(self.view.time).unwrap_or_default();
        let options = SimpleFileOptions::default().compression_method(method).last_modified_time(time);
        self.zip.start_file(name, options)?;
        self.zip.write_all(bytes)
    }

    fn add_file(&mut self, name: &str, file: impl Into<FileRef>) -> io::Result<()> {
        let file @ FileRef { hash, .. } = file.into();
        let bytes = Handle::current().block_on(self.cluster.file(file))?;
        self.add(
            name,
            &bytes.ok_or_else(|| io::Error::other(format!("no reachable node has the file {hash}")))?,
        )
    }

    fn add_transcript(&mut self, name: &str, audio: &FoundAudio) -> io::Result<()> {
        let Some(transcript) = &audio.row.transcript else { return Ok(()) };
        match transcript.file {
            Some(hash) => self.add_file(&format!("{name}.json"), audio.file(hash)),
            None if transcript.text.is_empty() => Ok(()),
            None => self.add(&format!("{name}.txt"), transcript.text.as_bytes()),
        }
    }

    /// Writes a JSON array with one record per line.
    fn add_records(&mut self, name: &str, stream: Stream) -> io::Result<()> {
        self.add(&format!("{name}.json"), b"[")?;
        let Export { cluster, view, person, zip, is_abandoned } = self;
        let (mut separator, mut written) = ("", Ok(()));
        let searched = cluster.archive().records_of(person, stream, &mut |records| {
            let mut items = records.iter().filter_map(|record| item(view, person, &record.payload));
            written =
                items.try_for_each(|item| write!(zip, "{}\n{item}", std::mem::replace(&mut separator, ",")));
            written.is_ok() && !is_abandoned()
        });
        written?;
        match searched.map_err(io::Error::other)? {
            true => zip.write_all(b"\n]\n"),
            false => Err(io::ErrorKind::BrokenPipe.into()),
        }
    }
}

/// The time in UTC, as a ZIP file stores it.
pub(crate) fn zip_time(time: ClusterTime) -> Option<zip::DateTime> {
    let text = rfc3339(time);
    let part = |at: usize| text.get(at..at + 2)?.parse::<u8>().ok();
    let year = text.get(..4)?.parse().ok()?;
    zip::DateTime::from_date_and_time(year, part(5)?, part(8)?, part(11)?, part(14)?, part(17)?).ok()
}

/// The extension's secrets are left out.
fn summary(
    view: &State,
    person: &Person,
    (held, audio): (&Holdings<'_>, &[FoundAudio]),
    deleted: &[&Extension],
) -> Value {
    let settings = |own: &Extension| {
        let mut shown = own.clone();
        tandem_state::Record::conceal(&mut shown, tandem_state::config::Audience::Administrator);
        let mut fields = shown.personal_values();
        fields.insert("number".to_owned(), json!(own.number));
        fields.insert("ring_mobile".to_owned(), json!(own.rings_mobile()));
        Value::Object(fields)
    };
    let (extension, deleted) =
        (held.extension.map(settings), Value::from_iter(deleted.iter().copied().map(settings)));
    let users =
        held.users.iter().map(|user| json!({"email": user.email, "name": user.name, "role": user.role}));
    let messages =
        audio.iter().filter_map(|one| VoicemailView::of(view, person.tenant, &one.row)).map(|one| json!(one));
    let recordings =
        audio.iter().filter_map(|one| RecordingView::of(view, person.tenant, &one.row)).map(|one| json!(one));
    json!({
        "tenant": person.tenant_name, "number": person.number(), "exported": rfc3339(view.time),
        "extension": extension, "users": Value::from_iter(users), "contacts": held.contacts,
        "scheduled_calls": held.scheduled_calls, "voicemail_and_faxes": Value::from_iter(messages),
        "recordings": Value::from_iter(recordings), "deleted_extensions": deleted,
        "sms_opt_outs": held.sms_opt_outs,
    })
}

fn item(view: &State, person: &Person, payload: &ArchivePayload) -> Option<Value> {
    match payload {
        ArchivePayload::Cdr(cdr) => {
            let (mut item, own) = (json!(CdrView::of(view, cdr)), entries_naming(person, cdr));
            if !own.is_empty() {
                item.as_object_mut()?.insert("timeline".to_owned(), json!(own));
            }
            Some(item)
        }
        ArchivePayload::Event(event) => Some(json!(EventView::of(view, event))),
        ArchivePayload::Audit(record) => Some(json!(AuditView::of(view, record))),
        ArchivePayload::Chat(record) => match &**record {
            ChatRecord::Message(one) => Some(chat_item(view, one)),
            ChatRecord::Update(_) => None,
        },
        ArchivePayload::Queue(record) => Some(queue_item(view, record)),
        ArchivePayload::Entry(_) | ArchivePayload::Lost => None,
    }
}

fn queue_item(view: &State, record: &QueueRecord) -> Value {
    let (at, agent) = (rfc3339(record.at), &record.agent);
    match &record.entry {
        QueueEntry::Call(_) => json!(tandem_api_core::views::queue_call::QueueCallView::of(view, record)),
        QueueEntry::Note(note) => {
            json!({"call": note.interaction.to_string(), "at": rfc3339(note.written_at),
            "author": note.author, "outcome": note.outcome, "note": note.text})
        }
        QueueEntry::Missed(queue) => json!({"at": at, "agent": agent, "missed_in": queue}),
        QueueEntry::Presence { length_ms, pause } => {
            json!({"until": at, "agent": agent, "logged_in_s": length_ms / 1_000, "pause": pause})
        }
    }
}

/// A stored SMS names only the extension that wrote it, so its numbers come from its conversation.
fn chat_item(view: &State, message: &ChatMessage) -> Value {
    let (from, to) = match SmsView::of(view, message.clone()) {
        Some(sms) => (sms.from, Some(sms.to)),
        None => (message.from.clone(), None),
    };
    json!({"conversation": message.conversation.to_string(), "at": rfc3339(message.at), "from": from,
        "from_name": message.from_name, "to": to, "text": message.text})
}
