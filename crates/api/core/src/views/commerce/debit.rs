//! JSON types for mandates and collection files.

use serde::{Deserialize, Serialize};
use tandem_billing::collection_file::collection_reference;
use tandem_state::billing::money::Money;
use tandem_state::commerce::debit::{CollectionPlan, DEBITS_PER_FILE_MAX, DebitScheme, Debits, Mandate};
use tandem_state::commerce::{Payment, PaymentState};
use tandem_state::config::PostalAddress;
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::non_empty;

/// A customer's permission to collect its invoices by direct debit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MandateView {
    /// Tenant. The customer that has given it. Example: `"acme"`.
    pub tenant: String,
    /// Scheme. The direct debit scheme.
    pub scheme: DebitScheme,
    /// Reference. The reference that the customer's bank knows. Null for ACH. Example: `"ACME-2027-1"`.
    pub reference: Option<String>,
    /// Holder. The name of the account's holder. Example: `"Acme GmbH"`.
    pub holder: String,
    /// Last digits. The last four characters of the account's number. Example: `"3000"`.
    pub last4: String,
    /// Signed. The day on which it was given. Example: `"2027-01-08"`.
    pub signed: String,
    /// Creditor identifier. For a mandate that is collected by file. Null for one at a gateway.
    /// Example: `"DE98ZZZ09999999999"`.
    pub creditor_id: Option<String>,
    /// Usable. It was given to the customer's present gateway or creditor. Otherwise nothing is collected under it.
    pub usable: bool,
}

impl MandateView {
    pub fn of(state: &State, tenant: TenantId) -> Option<MandateView> {
        let mandate: &Mandate = state.commerce.customer(tenant).mandate.as_deref()?;
        Some(MandateView {
            tenant: state.tenant_name(tenant),
            scheme: mandate.scheme,
            reference: non_empty(&mandate.reference),
            holder: mandate.holder.clone(),
            last4: mandate.last4.clone(),
            signed: mandate.signed.to_string(),
            creditor_id: mandate.on_file().map(|(creditor, _)| creditor.to_owned()),
            usable: Debits::of(state).usable_mandate(tenant).is_some(),
        })
    }
}

/// The facts of a payment by direct debit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DebitView {
    /// Collection date. The account is debited on this day or shortly after. Example: `"2027-01-22"`.
    pub date: String,
    /// Last digits. The last four characters of the account's number. Example: `"3000"`.
    pub last4: String,
    /// Submitted. It has gone to the gateway or into a file. Until then it can be cancelled.
    pub submitted: bool,
    /// Returned. The customer's bank has refused it or taken it back.
    pub returned: bool,
    /// Collection. The ID of the file that has it. Example: `"1768469400000"`.
    pub collection: Option<String>,
}

impl DebitView {
    pub(super) fn of(payment: &Payment) -> Option<DebitView> {
        let debit = payment.debit.as_ref()?;
        Some(DebitView {
            date: debit.collect_on.to_string(),
            last4: debit.mandate.last4.clone(),
            submitted: debit.is_submitted,
            returned: payment.is_returned(),
            collection: payment.collection().map(|file| file.id.to_string()),
        })
    }
}

/// A SEPA Core mandate that the customer has signed.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MandateBody {
    /// Reference. The reference on the mandate: up to 35 letters, digits and simple punctuation.
    /// Example: `"ACME-2027-1"`.
    pub reference: String,
    /// Holder. The name of the account's holder. Example: `"Acme GmbH"`.
    pub holder: String,
    /// IBAN. The account that is debited. Example: `"DE89370400440532013000"`.
    pub iban: String,
    /// BIC. Required only for an account outside the EEA. Example: `"COBADEFFXXX"`.
    pub bic: Option<String>,
    /// Address. The holder's address. Required only for an account outside the EEA.
    pub address: Option<PostalAddress>,
    /// Signed. The day of the signature. Example: `"2026-01-08"`.
    pub signed: String,
}

/// A request to give a mandate on the gateway's page.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MandateSetupBody {
    /// Return URL. The page to which the browser returns from the gateway, with `payment=ID` added to its query. If
    /// omitted, it is the console's billing page. Example: `"https://my.provider.example/t/acme/billing"`.
    pub return_url: Option<String>,
}

/// The return of a debit.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DebitReturnBody {
    /// Reason. The bank's reason, which the customer sees. Example: `"insufficient funds"`.
    pub reason: String,
}

/// A request to collect invoices by file.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CollectionBody {
    /// Issuer. Required only if several of your issuers have `sepa`. Example: `"tandem-gmbh"`.
    pub issuer: Option<String>,
    /// Collection date. Invoices that are due by then are collected. If omitted, it is the first day that the notice
    /// period allows. Example: `"2027-01-22"`.
    pub date: Option<String>,
    /// Retry. Also collects the invoices whose earlier debit has come back.
    #[serde(default)]
    pub retry: bool,
}

/// An invoice that a collection would debit.
#[derive(Debug, Serialize, ToSchema)]
pub struct DueDebitView {
    /// Tenant. The customer. Example: `"acme"`.
    tenant: String,
    /// Invoice. Its number. Example: `"00000017"`.
    invoice: String,
    /// Amount. Its unpaid part, in EUR. Example: `"28.45"`.
    amount: String,
}

/// The debits that a collection would have.
#[derive(Debug, Serialize, ToSchema)]
pub struct CollectionPreviewView {
    /// Issuer. The creditor. Example: `"tandem-gmbh"`.
    issuer: String,
    /// Collection date. The day on which the accounts are debited. Example: `"2027-01-22"`.
    date: String,
    /// Total. The sum of the debits, in EUR. Example: `"1520.00"`.
    total: String,
    /// Debits. One for each invoice, up to 1,000.
    debits: Vec<DueDebitView>,
    /// Remaining. The further invoices, which need another file. Example: `0`.
    remaining: usize,
    /// Unreachable. The customers that are left out, because they have no e-mail address for the notice.
    /// Example: `["acme"]`.
    unreachable: Vec<String>,
}

fn euros(amount: Money) -> String {
    amount.in_currency(DebitScheme::Sepa.currency())
}

impl CollectionPreviewView {
    pub fn of(state: &State, plan: &CollectionPlan<'_>) -> CollectionPreviewView {
        let taken = || plan.due.iter().take(DEBITS_PER_FILE_MAX);
        let debits = taken().map(|one| DueDebitView {
            tenant: state.tenant_name(one.tenant),
            invoice: one.invoice.clone(),
            amount: euros(one.amount),
        });
        CollectionPreviewView {
            issuer: plan.issuer.name.clone(),
            date: plan.date.to_string(),
            total: euros(taken().map(|one| one.amount).sum()),
            debits: debits.collect(),
            remaining: plan.due.len().saturating_sub(DEBITS_PER_FILE_MAX),
            unreachable: plan.unreachable.iter().map(|tenant| state.tenant_name(*tenant)).collect(),
        }
    }
}

/// The state of a collection.
///
/// - `pending`: some of its debits await the bank's credit.
/// - `settled`: each debit is booked or returned.
/// - `cancelled`: staff have withdrawn the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CollectionState {
    Pending,
    Settled,
    Cancelled,
}

/// A file of SEPA direct debits.
#[derive(Debug, Serialize, ToSchema)]
pub struct CollectionView {
    /// ID. Identifies the collection. Example: `"1768469400000"`.
    id: String,
    /// Reference. The file's message ID, which the bank shows. Example: `"DC1768469400000"`.
    reference: String,
    /// State. Whether its money has arrived.
    state: CollectionState,
    /// Issuer. The creditor. Example: `"tandem-gmbh"`.
    issuer: String,
    /// Collection date. The day on which the accounts are debited. Example: `"2027-01-22"`.
    date: String,
    /// Debits. Their number. Example: `48`.
    debits: u32,
    /// Returned. The number of debits that have come back. Example: `1`.
    returned: usize,
    /// Total. The sum of all debits, in EUR. Example: `"1520.00"`.
    total: String,
    /// Created. When the file was made.
    #[schema(format = DateTime)]
    created: String,
}

impl CollectionView {
    pub fn of(members: &[(TenantId, &Payment)]) -> Option<CollectionView> {
        let (_, first) = members.first()?;
        let (file, has) = (first.collection()?, |state| members.iter().any(|(_, one)| one.state == state));
        Some(CollectionView {
            id: file.id.to_string(),
            reference: collection_reference(file.id),
            state: match (has(PaymentState::Cancelled), has(PaymentState::Pending)) {
                (true, _) => CollectionState::Cancelled,
                (_, true) => CollectionState::Pending,
                _ => CollectionState::Settled,
            },
            issuer: file.issuer.clone(),
            date: first.debit.as_ref()?.collect_on.to_string(),
            debits: file.count,
            returned: members.iter().filter(|(_, one)| one.is_returned()).count(),
            total: euros(file.total),
            created: rfc3339(file.created),
        })
    }
}
