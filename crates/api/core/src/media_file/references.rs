//! Keeps PDFs from being used as prompts, and audio from being sent as a fax. The replicated state does not know what a
//! file contains, so the API checks this.

use tandem_state::config::{
    AnyResource, ConfigChange, Kind, Object, Reference, Resource, ScheduledCall, ScheduledTarget,
};
use tandem_state::{State, TenantId};

use super::is_document;
use crate::api::Api;
use crate::problem::Problem;

/// Refuses changes that refer to a file of the wrong kind. A file that no node can read at present passes.
pub async fn check_changes(api: &Api, view: &State, changes: &[ConfigChange]) -> Result<(), Problem> {
    for change in changes {
        let ConfigChange::Put { tenant, resource } = change else { continue };
        let tenant = if let AnyResource::Tenant(config) = resource { &config.name } else { tenant };
        let Some(id) = view.index().by_name.get(tenant) else { continue };
        let (field, references, needs_document) = match resource {
            AnyResource::Callflow(flow) => ("steps", flow.refers_to(), false),
            AnyResource::Queue(queue) => ("music", queue.refers_to(), false),
            AnyResource::RingGroup(group) => ("music", group.refers_to(), false),
            AnyResource::Tenant(config) => {
                let music = config.hold_music.clone().map(|key| Reference { kind: Kind::Object, key });
                ("hold_music", Vec::from_iter(music), false)
            }
            AnyResource::Conference(room) => ("plays", room.refers_to(), false),
            AnyResource::ScheduledCall(call) => ("to", call.refers_to(), is_fax(call)),
            _ => continue,
        };
        for Reference { kind, key } in references {
            let Some(object) = view.find::<Object>(*id, &key).filter(|_| kind == Kind::Object) else {
                continue;
            };
            if holds_document(api, object).await.is_some_and(|is_pdf| is_pdf != needs_document) {
                return Err(Problem::invalid(field, mismatch(&format!("{tenant}/{key}"), needs_document)));
            }
        }
    }
    Ok(())
}

fn is_fax(call: &ScheduledCall) -> bool {
    matches!(call.to, ScheduledTarget::Fax(_))
}

async fn holds_document(api: &Api, object: &Object) -> Option<bool> {
    let (_, start) = api.cluster.file_part(object.hash, 0).await.ok()??;
    Some(is_document(&start))
}

fn mismatch(name: &str, needs_document: bool) -> String {
    if needs_document {
        format!("object {name} is audio, but a fax must be a PDF document")
    } else {
        format!("object {name} is a PDF document, but a prompt must be audio")
    }
}

/// Refuses an upload under a name that is in use for the other kind of file.
pub fn check_upload(view: &State, tenant: TenantId, name: &str, is_pdf: bool) -> Result<(), Problem> {
    let file = Reference { kind: Kind::Object, key: name.to_owned() };
    let sends_fax = |by: &Reference| {
        by.kind == Kind::ScheduledCall && view.find::<ScheduledCall>(tenant, &by.key).is_some_and(is_fax)
    };
    let is_played = || {
        Object::is_built_in_prompt(name)
            || Object::mailbox_in(name).is_some()
            || view.referring_to(tenant, &file).any(|by| !sends_fax(by))
            || view.tenant(tenant).is_some_and(|config| config.hold_music.as_deref() == Some(name))
    };
    let is_faxed = || view.referring_to(tenant, &file).any(sends_fax);
    let why = match is_pdf {
        true if is_played() => "is a prompt, but the file is a PDF document",
        false if is_faxed() => "is waiting to be faxed, but the file is audio",
        _ => return Ok(()),
    };
    Err(Problem::invalid("body", format!("{name} {why}; upload it under another name")))
}
