//! `tandem call originate`, `transfer`, `hold` and the other commands of call control.

use serde_json::{Value, json};
use tandem_api::views::{CallView, OriginatedCallView};

use super::calls::format_call;
use super::with_client;
use crate::cli::Remote;
use crate::cli::call_control::{CallParty, ControlCommand, LiveCall};
use crate::client::{Client, segment};
use crate::output::{print, show};

pub(super) fn run(command: ControlCommand) -> anyhow::Result<()> {
    match command {
        ControlCommand::Originate { tenant, from, by, destination, remote } => {
            let body = with_field(with_field(json!(destination), "from", json!(from)), "by", json!(by));
            with_client(&remote, |client| originate(client, &tenant, body, &remote))
        }
        ControlCommand::Transfer { call, destination, voicemail } => {
            act(&call, "transfer", with_field(json!(destination), "voicemail", json!(voicemail)))
        }
        ControlCommand::Hold(call) => act(&call, "hold", json!({})),
        ControlCommand::Resume(call) => act(&call, "resume", json!({})),
        ControlCommand::Mute(call) => act(&call, "mute", json!({})),
        ControlCommand::Unmute(call) => act(&call, "unmute", json!({})),
        ControlCommand::Play { call, prompt, repeats } => {
            act(&call, "play", json!({"prompt": prompt, "loop": repeats}))
        }
        ControlCommand::Stop(call) => act(&call, "stop", json!({})),
        ControlCommand::Dtmf { call, digits } => act(&call, "dtmf", json!({"digits": digits})),
        ControlCommand::Handover(call) => act(&call, "handover", json!({})),
        ControlCommand::Record { call, pause } => {
            with_client(&call.remote, |client| record(client, &call, !pause))
        }
    }
}

fn with_field(mut body: Value, name: &str, value: Value) -> Value {
    if let Some(fields) = body.as_object_mut() {
        fields.insert(name.to_owned(), value);
    }
    body
}

async fn originate(client: Client, tenant: &str, body: Value, remote: &Remote) -> anyhow::Result<()> {
    let started: OriginatedCallView = client.post(&super::scoped(Some(tenant), "calls"), &[], &body).await?;
    show(remote.format(), &started, |started| {
        let call = started.call.as_deref().unwrap_or("not active; see `tandem cdrs`");
        format!("call         {call}\ninteraction  {}\n", started.interaction)
    })
}

fn act(CallParty { call, party }: &CallParty, action: &str, body: Value) -> anyhow::Result<()> {
    let body = with_field(body, "party", json!(party));
    with_client(&call.remote, |client| async move {
        let after: CallView = client.post(&path_of(&client, call, action).await?, &[], &body).await?;
        show(call.remote.format(), &after, format_call)
    })
}

async fn record(client: Client, call: &LiveCall, on: bool) -> anyhow::Result<()> {
    let state: Value =
        client.put(&path_of(&client, call, "recording").await?, &json!({"recording": on})).await?;
    match (on, state.get("recording") == Some(&Value::Bool(true))) {
        (true, false) => {
            anyhow::bail!("the recording did not start, because the tenant has reached a recording quota")
        }
        (_, true) => print(&format!("recording {}\n", call.id)),
        (false, false) => print(&format!("paused the recording of {}\n", call.id)),
    }
}

/// The route of an action. An operator need not name the tenant.
async fn path_of(client: &Client, call: &LiveCall, action: &str) -> anyhow::Result<String> {
    let id = segment(&call.id);
    let tenant = match &call.tenant {
        Some(tenant) => tenant.clone(),
        None => client.get::<CallView>(&format!("/v1/calls/{id}"), &[]).await?.tenant,
    };
    Ok(super::scoped(Some(&tenant), &format!("calls/{id}/{action}")))
}
