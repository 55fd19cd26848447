//! `tandem invoices` and `tandem invoice show`.

use std::fs::File;
use std::path::PathBuf;

use anyhow::Context;
use tandem_api::List;
use tandem_api::views::{InvoiceDocumentView, InvoiceView};

use crate::cli::Format;
use crate::client::{Client, segment};
use crate::failure::refused;
use crate::output::{print, show, table};

pub(super) async fn list(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let invoices: List<InvoiceView> =
        client.list(&super::scoped(tenant.as_deref(), "invoices"), &[], usize::MAX).await?;
    show(format, &invoices, |invoices| {
        let row = |one: InvoiceView| [one.number, one.tenant, one.from, one.until, one.total, one.currency];
        match invoices.items.is_empty() {
            true => "no invoices have been issued\n".to_owned(),
            false => table(
                ["NUMBER", "TENANT", "FROM", "UNTIL", "TOTAL", "CURRENCY"],
                invoices.items.iter().cloned().map(row),
            ),
        }
    })
}

/// Shows an invoice, or writes its PDF to a file.
pub(super) async fn one(
    client: Client,
    number: String,
    pdf: Option<PathBuf>,
    format: Format,
) -> anyhow::Result<()> {
    let number = format!("{number:0>8}");
    let all: List<InvoiceView> = client.list("/v1/invoices", &[], usize::MAX).await?;
    let found = all.items.into_iter().find(|one| one.number == number);
    let found = found.ok_or_else(|| refused(format!("no invoice {number}"), "see `tandem invoices`"))?;
    let path = format!("/v1/tenants/{}/invoices/{number}", segment(&found.tenant));
    if let Some(file) = pdf {
        let mut to = File::create(&file).with_context(|| file.display().to_string())?;
        client.read_file(&format!("{path}/pdf"), &mut to).await?;
        return print(&format!("wrote invoice {number} to {}\n", file.display()));
    }
    let invoice: InvoiceDocumentView = client.get(&path, &[]).await?;
    show(format, &invoice, |invoice| {
        let document = &invoice.document;
        let calls = document.usage.iter().map(|one| {
            let minutes = format!("{}:{:02}", one.seconds / 60, one.seconds % 60);
            [format!("calls, {}", one.class), one.calls.to_string(), minutes, one.cost.to_string()]
        });
        let plans = document.plans.iter().map(|one| {
            let what = format!("plan {}, {} to {}", one.plan, one.from, one.until);
            [what, String::new(), String::new(), one.cost.to_string()]
        });
        let corrections = document
            .corrections()
            .map(|(what, amount)| [what.to_lowercase(), String::new(), String::new(), amount.to_string()]);
        let rows = table(["WHAT", "CALLS", "MINUTES", "AMOUNT"], calls.chain(plans).chain(corrections));
        let (total, tax) = (&document.total, &document.tax);
        format!(
            "{rows}total {} {total}, of which {tax} are tax\nnet {}, issued {}\n",
            document.currency,
            document.net(),
            document.issued
        )
    })
}
