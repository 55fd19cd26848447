//! Books the payments that only a salvaged node has. A payment that the cluster may get in another way is left to staff.

use tandem_api_core::api::Api;
use tandem_api_core::change::internal_key;
use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::SalvageView;
use tandem_api_core::workers::blocking;
use tandem_cluster::Archive;
use tandem_state::billing::{EntryKind, NewEntry};
use tandem_state::bounds::{ACTION_MAX, truncate};
use tandem_state::commerce::PaymentState;
use tandem_state::{Command, LedgerEntry};

/// Ledger entries read at once.
const PAGE: usize = 500;
/// The search goes on for this many pages before the salvaged entry's time, because the two sides' clocks can differ.
const EARLIER_PAGES: usize = 20;
const SALVAGED: &str = "salvaged entry ";

pub(super) enum Outcome {
    Booked,
    Known,
    /// With the reason.
    Left(String),
}

impl Outcome {
    pub(super) fn add_to(self, report: &mut SalvageView, tenant: &str, salvaged: &LedgerEntry) {
        let (NewEntry { amount, reason, .. }, at) = (&salvaged.entry, rfc3339(salvaged.at));
        match self {
            Outcome::Booked => report.payments_imported += 1,
            Outcome::Known => report.payments_known += 1,
            Outcome::Left(why) => {
                report.payments_left.push(format!("{tenant}: {amount} at {at} ({reason}): {why}"))
            }
        }
    }
}

pub(super) async fn book_if_new(
    api: &Api,
    session: &Session,
    salvaged: &LedgerEntry,
) -> Result<Outcome, Problem> {
    let (archive, wanted) = (api.cluster.archive(), salvaged.clone());
    if let Some(outcome) = blocking(move || look_up(&archive, &wanted)).await?? {
        return Ok(outcome);
    }
    let (tenant, amount) = (salvaged.tenant, salvaged.entry.amount);
    if salvaged.entry.kind != EntryKind::TopUp {
        return Ok(Outcome::Left("it is a refund or a correction".to_owned()));
    }
    // As a bare top-up, it would not keep its line of the bank statement from being booked again.
    if is_bank_transfer(salvaged) {
        return Ok(Outcome::Left(
            "it is a bank transfer: import its statement again, or enter it".to_owned(),
        ));
    }
    if salvaged.entry.reason.starts_with("direct debit ") {
        return Ok(Outcome::Left("it is a direct debit: its gateway or its statement reports it".to_owned()));
    }
    let mut payments = session.view.commerce.payments_of(tenant);
    if payments.any(|payment| payment.state == PaymentState::Pending && payment.request.amount == amount) {
        return Ok(Outcome::Left(
            "a payment of this amount is pending, and its gateway may report it".to_owned(),
        ));
    }
    let entry = NewEntry { reason: reason_of(salvaged), ..salvaged.entry.clone() };
    // The key makes concurrent salvages of the same directory book each payment once.
    let key = internal_key(&format!("salvage payment {tenant} {} {}", salvaged.number, salvaged.at.0));
    let committed =
        api.cluster.propose(session.principal(), Some(key), Command::PostEntry { tenant, entry }).await?;
    Ok(committed.outcome.map_or_else(|refusal| Outcome::Left(refusal.to_string()), |_| Outcome::Booked))
}

/// The reason of such an entry has the ID of its payment. A top-up that staff have typed has none.
fn is_bank_transfer(salvaged: &LedgerEntry) -> bool {
    let id = salvaged.entry.reason.strip_prefix("bank transfer ").and_then(|rest| rest.split(' ').next());
    id.is_some_and(|id| id.parse::<u64>().is_ok())
}

/// The reason under which a payment is booked here. It names the first booking, also after a chain of salvages.
fn reason_of(salvaged: &LedgerEntry) -> String {
    let LedgerEntry { number, at, entry, .. } = salvaged;
    if entry.reason.starts_with(SALVAGED) {
        return entry.reason.clone();
    }
    truncate(&format!("{SALVAGED}{number} of {}: {}", rfc3339(*at), entry.reason), ACTION_MAX).to_owned()
}

/// `None` if the ledger has nothing that could be this entry.
fn look_up(archive: &Archive, salvaged: &LedgerEntry) -> Result<Option<Outcome>, Problem> {
    let newest_up_to = |number: u64| {
        let page = archive.ledger(salvaged.tenant, Some(&number.saturating_add(1).to_string()), 1);
        page.map(|page| page.items.into_iter().next())
    };
    let is_known = match newest_up_to(salvaged.number)? {
        Some(own) => (own.number, own.at, &own.entry) == (salvaged.number, salvaged.at, &salvaged.entry),
        // The ledger begins after it, so it has expired.
        None => newest_up_to(u64::MAX)?.is_some(),
    };
    if is_known { Ok(Some(Outcome::Known)) } else { look_up_later(archive, salvaged) }
}

fn look_up_later(archive: &Archive, salvaged: &LedgerEntry) -> Result<Option<Outcome>, Problem> {
    let (reason, mut cursor, mut similar, mut earlier_pages) = (reason_of(salvaged), None, None, 0);
    loop {
        let page = archive.ledger(salvaged.tenant, cursor.as_deref(), PAGE)?;
        earlier_pages += usize::from(page.items.last().is_none_or(|own| own.at < salvaged.at));
        let is_alike = |own: &&LedgerEntry| {
            (own.entry.kind, own.entry.amount) == (salvaged.entry.kind, salvaged.entry.amount)
        };
        for own in page.items.iter().filter(is_alike) {
            if reason_of(own) == reason {
                return Ok(Some(Outcome::Known));
            }
            if own.at >= salvaged.at && !own.entry.reason.starts_with(SALVAGED) {
                similar =
                    Some(Outcome::Left(format!("entry {} of the ledger has the same amount", own.number)));
            }
        }
        if page.next_cursor.is_none() || earlier_pages > EARLIER_PAGES {
            return Ok(similar);
        }
        cursor = page.next_cursor;
    }
}
