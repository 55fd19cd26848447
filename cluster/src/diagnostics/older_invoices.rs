//! `doctor`'s check of the invoices from before version 5. Their faults are history, so they raise no alert.

use tandem_state::State;
use tandem_state::billing::legacy;
use tandem_state::config::Invoice;

use super::doctor::{Finding, Level};

const CHECK: &str = "older invoices";
/// The limit on invoices that the finding describes.
const LISTED_MAX: usize = 10;

/// `None` before version 5, and if there is no such invoice.
pub(super) fn finding(view: &State) -> Option<Finding> {
    let all = view.config().invoices.values();
    let older: Vec<&Invoice> = all.filter(|invoice| invoice.coverage.is_none()).collect();
    (!legacy::predates_books(view) && !older.is_empty()).then(|| describe(view, &older))
}

fn describe(view: &State, older: &[&Invoice]) -> Finding {
    let wrong: Vec<&Invoice> = older.iter().copied().filter(|invoice| invoice.has_open_fault()).collect();
    let waiting = older.iter().filter(|invoice| invoice.awaits_backfill()).count();
    if wrong.is_empty() && waiting > 0 {
        return Finding::ok(
            CHECK,
            format!("{waiting} of {} still have to be stored and checked", older.len()),
        );
    }
    if wrong.is_empty() {
        return Finding::ok(CHECK, format!("all {} are stored, and none has an open fault", older.len()));
    }
    let text = |one: &&Invoice| {
        format!("{} of {}: {}", one.number, view.billing.account_name(view, one.tenant), one.fault)
    };
    let named = wrong.iter().take(LISTED_MAX).map(text).collect::<Vec<_>>().join("; ");
    Finding::bad(
        CHECK,
        Level::Warning,
        format!("faults in {} of {}: {named}", wrong.len(), older.len()),
        "`tandem invoices --faulty` lists all. Settle each with its customer, then run `tandem invoice acknowledge \
         NUMBER`: docs/guide/invoices.md#older-invoices",
    )
}

#[cfg(test)]
mod tests {
    use tandem_state::billing::InvoiceBuyer;

    use super::*;

    #[test]
    fn a_wrong_invoice_is_a_warning_until_it_is_acknowledged() {
        let (number, fault) =
            ("00000002".to_owned(), "its period overlaps that of invoice 00000001".to_owned());
        let wrong = Invoice { number, fault, buyer: Some(InvoiceBuyer::default()), ..Invoice::default() };
        let found = describe(&State::default(), &[&wrong]);
        assert_eq!(found.level, Level::Warning);
        assert!(found.what.contains("00000002") && found.what.ends_with(&wrong.fault), "{}", found.what);
        let acknowledged = Invoice { is_fault_acknowledged: true, ..wrong };
        assert_eq!(describe(&State::default(), &[&acknowledged]).level, Level::Ok);
    }
}
