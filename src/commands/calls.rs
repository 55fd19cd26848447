//! `tandem calls`, `tandem call show`, `tandem call hangup`.

use tandem_api::List;
use tandem_api::views::{CallView, LegView};

use crate::cli::Format;
use crate::client::{Client, segment};
use crate::output::{escape_controls, print, show as print_value, table, yes_no};

pub(super) async fn list(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let path = super::scoped(tenant.as_deref(), "calls");
    let calls: List<CallView> = client.list(&path, &[], usize::MAX).await?;
    print_value(format, &calls, |calls| {
        let rows = calls.items.iter().map(|call| {
            let since = call.answer.as_ref().unwrap_or(&call.start).clone();
            let node = call.node.clone();
            [
                call.id.clone(),
                call.tenant.clone(),
                call.from.clone(),
                call.to.clone(),
                call.state.clone(),
                since,
                node,
            ]
        });
        let rows: Vec<_> = rows.collect();
        match rows.is_empty() {
            true => "no active calls\n".to_owned(),
            false => table(["CALL", "TENANT", "FROM", "TO", "STATE", "SINCE", "NODE"], rows.into_iter()),
        }
    })
}

pub(super) async fn show(client: Client, id: String, format: Format) -> anyhow::Result<()> {
    let call: CallView = client.get(&format!("/v1/calls/{}", segment(&id)), &[]).await?;
    print_value(format, &call, format_call)
}

pub(super) async fn hangup(client: Client, id: String) -> anyhow::Result<()> {
    client.delete(&format!("/v1/calls/{}", segment(&id))).await?;
    print(&format!("hanging up {id}\n"))
}

pub(super) fn format_call(call: &CallView) -> String {
    let answer = call.answer.as_deref().unwrap_or("not yet");
    let head = [
        format!("call    {}", call.id),
        format!("tenant  {}", call.tenant),
        format!("from    {}", escape_controls(&call.from)),
        format!("to      {}", escape_controls(&call.to)),
        format!("state   {}", call.state),
        format!("start   {}", call.start),
        format!("answer  {answer}"),
        format!("node    {} (epoch {})", call.node, call.epoch),
    ];
    let rows = call.legs.iter().chain(&call.linked_legs).map(|leg| {
        let (direction, party, transport) = (leg.direction.clone(), leg.party.clone(), leg.transport.clone());
        let (remote, codec, held) = (leg.remote.clone(), leg.codec.clone(), yes_no(leg.held).to_owned());
        [leg.id.clone(), direction, party, transport, remote, codec, held, format_control(leg)]
    });
    let legs = table(["LEG", "DIRECTION", "PARTY", "TRANSPORT", "REMOTE", "CODEC", "HELD", "CONTROL"], rows);
    head.join("\n") + "\n\n" + &legs
}

/// The effects of call control on a leg, or `-`.
fn format_control(leg: &LegView) -> String {
    let moved = leg.last_move.as_ref().map(|moved| match &moved.cause {
        Some(cause) => format!("{} {} ({cause})", moved.kind, moved.state),
        None => format!("{} {}", moved.kind, moved.state),
    });
    let flags = [(leg.on_hold, "on hold"), (leg.muted, "muted"), (leg.at_mobile, "at the mobile")];
    let flags = flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, text)| text.to_owned());
    let parts: Vec<String> =
        flags.chain(leg.playing.as_ref().map(|name| format!("hears {name}"))).chain(moved).collect();
    if parts.is_empty() { "-".to_owned() } else { parts.join(", ") }
}
