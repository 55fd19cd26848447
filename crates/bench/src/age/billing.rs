//! The monthly invoices of the benchmark `age`, and their payments.

use futures_util::{StreamExt, TryStreamExt, stream};
use serde_json::{from_value, json};
use tandem_cluster::Cluster;
use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceBuyer, InvoiceFiles, MonthBill, PeriodBounds};
use tandem_state::commerce::{Action, NewPayment, PaymentMethod, TenantAction};
use tandem_state::config::{ConfigChange, Issuer, Plan, RateDeck, Tenant};
use tandem_state::nodes::clock::TimeStep;
use tandem_state::{Command, TenantId};

use super::{DAY_MS, MONTH_DAYS, commit};
use crate::support::{Failed, extensions};

/// The tenants in one command.
const BATCH: usize = 20;

/// A tenant with ten extensions and a plan, and what that needs of the provider.
pub(crate) fn customer(name: &str) -> Result<Command, Failed> {
    let deck: RateDeck = from_value(json!({"name": "retail", "currency": "GBP", "rates": []}))?;
    let plan: Plan = from_value(json!({"name": "office", "currency": "GBP", "monthly": "50"}))?;
    let issuer: Issuer = from_value(json!({"name": "us", "address": ["Provider Ltd."]}))?;
    let account = json!({"rate_deck": "retail", "plans": ["office"], "credit_limit": "1000",
        "invoices": {"issuer": "us"}});
    let tenant: Tenant = from_value(json!({"name": name, "domain": format!("{name}.example"),
        "timezone": "Europe/London", "currency": "GBP", "account": account}))?;
    let own = [
        ConfigChange::put("", deck),
        ConfigChange::put("", plan),
        ConfigChange::put("", issuer),
        ConfigChange::tenant(tenant),
    ];
    Ok(Command::Configure { changes: own.into_iter().chain(extensions(name, 100, 10)).collect() })
}

/// Begins a month, and invoices the one before.
pub(crate) async fn end_month(node: &Cluster) -> Result<(), Failed> {
    // A month does not end by a downtime until an operator confirms the time.
    commit(node, Command::Time(TimeStep::Set(node.now()))).await?;
    let (tenants, now) = (Vec::from_iter(node.view().billing.accounts().keys().copied()), node.view().time);
    // The next start may be a little early.
    let (day_ends, month_ends) =
        (now.plus_ms(DAY_MS.try_into()?), now.plus_ms(((MONTH_DAYS - 1) * DAY_MS).try_into()?));
    for some in tenants.chunks(BATCH) {
        let bounds = |tenant: &TenantId| PeriodBounds {
            tenant: *tenant,
            day_ends,
            month_ends,
            month_begins: now,
            days: None,
        };
        commit(node, Command::OpenPeriods { periods: some.iter().map(bounds).collect() }).await?;
        let (view, mut bills) = (node.view(), Vec::new());
        for tenant in some {
            let account = view.billing.accounts().get(tenant).ok_or("an account is gone")?;
            let Some(month) = account.closed_months.first() else { continue };
            let (booked, total) = (Money(0), Some(month.cost().rounded("GBP")));
            let files = Some(files(node, view.next_invoice_number(bills.len().try_into()?)).await?);
            let (tenant, until, nth) = (*tenant, month.until, account.books.next_bill());
            bills.push(MonthBill { tenant, until, booked, added_tax: Money(0), total, files, nth });
        }
        if !bills.is_empty() {
            commit(node, Action::BillMonths(bills).into()).await?;
        }
    }
    let view = node.view();
    let payments = view.billing.receivables().iter().map(|((tenant, invoice), unpaid)| {
        let (method, amount, invoice) = (PaymentMethod::BankTransfer, unpaid.open, invoice.clone());
        let payment =
            TenantAction::StartPayment(NewPayment { method, amount, invoice, ..NewPayment::default() });
        commit(node, Action::Tenant(*tenant, payment).into())
    });
    stream::iter(payments).buffer_unordered(BATCH).try_collect().await
}

async fn files(node: &Cluster, number: String) -> Result<InvoiceFiles, Failed> {
    let store = |kind: &str| node.store_file(format!("{number} as {kind}").into_bytes());
    let (document, pdf, ubl) = tokio::try_join!(store("JSON"), store("PDF"), store("UBL"))?;
    let (due, buyer) = (node.view().time, Some(InvoiceBuyer::default()));
    Ok(InvoiceFiles { number, document, pdf, ubl: Some(ubl), due, buyer, ..InvoiceFiles::default() })
}
