//! `tandem sms send` and `tandem sms list`.

use serde_json::{Value, json};
use tandem_api::List;
use tandem_api::views::messaging::sms::SmsView;

use super::{scoped, with_client};
use crate::cli::Remote;
use crate::cli::sms::SmsCommand;
use crate::client::Client;
use crate::output::{show, table};

/// The characters of a text that the table shows.
const EXCERPT_CHARS: usize = 40;

pub(super) fn run(command: SmsCommand) -> anyhow::Result<()> {
    match command {
        SmsCommand::Send { tenant, from, to, text, remote } => {
            let body = json!({"from": from, "to": to, "text": text});
            with_client(&remote, |client| send(client, &tenant, &body, &remote))
        }
        SmsCommand::List { tenant, last, remote } => {
            with_client(&remote, |client| list(client, &tenant, last, &remote))
        }
    }
}

async fn send(client: Client, tenant: &str, body: &Value, remote: &Remote) -> anyhow::Result<()> {
    let sms: SmsView = client.once()?.post(&scoped(Some(tenant), "sms"), &[], body).await?;
    show(remote.format(), &sms, |sms| rows(std::slice::from_ref(sms)))
}

async fn list(client: Client, tenant: &str, last: usize, remote: &Remote) -> anyhow::Result<()> {
    let all: List<SmsView> = client.list(&scoped(Some(tenant), "sms"), &[], last).await?;
    show(
        remote.format(),
        &all,
        |all| if all.items.is_empty() { "no SMS\n".to_owned() } else { rows(&all.items) },
    )
}

fn rows(messages: &[SmsView]) -> String {
    let row = |SmsView { id, at, from, to, state, parts, price, text, error, .. }: SmsView| {
        let state = json!(state).as_str().unwrap_or_default().to_owned();
        let [at, price, text, error] = [at, price, text, error].map(Option::unwrap_or_default);
        let excerpt = printable(&text).chars().take(EXCERPT_CHARS).collect();
        [id, at, printable(&from), to, state, parts.to_string(), price, excerpt, printable(&error)]
    };
    table(
        ["ID", "TIME", "FROM", "TO", "STATE", "PARTS", "PRICE", "TEXT", "ERROR"],
        messages.iter().cloned().map(row),
    )
}

/// An outsider's text must not control the terminal.
fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}
