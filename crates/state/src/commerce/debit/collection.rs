//! Collection files: the SEPA debits that a seller hands to its own bank.
//!
//! No table has them. Each debit has its file's header, so the same file can be written again from the payments.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::schedule::{COLLECTED, request_for};
use super::settings::compact;
use super::{Debit, DebitBook, DebitScheme, Debits};
use crate::billing::Day;
use crate::billing::money::Money;
use crate::bounds::{excerpt, invalid};
use crate::commerce::{Payment, PaymentState, recipients};
use crate::config::{Invoice, Issuer, MailRelay};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// The debits of one file. One command records or settles them all, and must not delay calls.
pub const DEBITS_PER_FILE_MAX: usize = 1_000;
/// A later date is a typing error, and would pause dunning until then.
const AHEAD_DAYS_MAX: i64 = 60;
/// The largest amount of a SEPA debit.
const AMOUNT_MAX: Money = Money(999_999_999_990_000);

/// The header of a collection file, as it was when the file was made.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Collection {
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub created: ClusterTime,
    #[n(3)]
    pub issuer: String,
    /// The issuer's legal name.
    #[n(4)]
    pub creditor: String,
    #[n(5)]
    pub iban: String,
    #[n(6)]
    pub bic: String,
    /// The number of its debits.
    #[n(7)]
    pub count: u32,
    #[n(8)]
    pub total: Money,
}

/// A request to collect the invoices of one issuer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CollectionRequest {
    /// If empty, it is the seller's only issuer that collects by file.
    #[n(1)]
    pub issuer: String,
    /// The collection date. `None` for the first that the notice period allows.
    #[n(2)]
    pub date: Option<Day>,
    /// Includes the invoices whose earlier debit has come back.
    #[n(3)]
    pub retries: bool,
}

/// An invoice that a collection would debit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DueDebit {
    pub tenant: TenantId,
    pub invoice: String,
    pub amount: Money,
}

/// The effect of a [`CollectionRequest`].
#[derive(Debug)]
pub struct CollectionPlan<'a> {
    pub issuer: &'a Issuer,
    pub date: Day,
    /// All that are due. A file takes the first [`DEBITS_PER_FILE_MAX`].
    pub due: Vec<DueDebit>,
    /// The customers that are left out, because no e-mail address could get their notice.
    pub unreachable: Vec<TenantId>,
}

fn issuer_of<'a>(state: &'a State, seller: TenantId, name: &str) -> Result<&'a Issuer, Refusal> {
    let reseller = state.tenant(seller).map_or("", |tenant| tenant.name.as_str());
    let own = state.all_of::<Issuer>(TenantId::PROVIDER).filter(|one| one.reseller == reseller);
    let fitting = own.filter(|one| one.sepa.is_some() && (name.is_empty() || one.name == name));
    let why = match Vec::from_iter(fitting).as_slice() {
        [only] => return Ok(only),
        [] if name.is_empty() => reason!(Required, "is missing: none of your issuers has `sepa`"),
        [] => {
            reason!(UnknownReference as not_found, "{} is not one of your issuers with `sepa`", excerpt(name))
        }
        _ => reason!(Required as required, "is required, because several of your issuers have `sepa`"),
    };
    Err(invalid("issuer", why))
}

impl<'a> CollectionPlan<'a> {
    pub fn of(
        state: &'a State,
        seller: TenantId,
        request: &CollectionRequest,
        now: ClusterTime,
    ) -> Result<CollectionPlan<'a>, Refusal> {
        let (debits, issuer) = (Debits::of(state), issuer_of(state, seller, &request.issuer)?);
        let is_debtor = |tenant: &TenantId| {
            debits.collecting_mandate(*tenant).is_some_and(|mandate| mandate.on_file().is_some())
                && debits.creditor(*tenant).is_some_and(|(own, _)| own.name == issuer.name)
                && debits.is_in_service(*tenant)
        };
        let debtors = Vec::from_iter(state.commerce.customers.keys().copied().filter(is_debtor));
        let today = debtors.iter().map(|tenant| debits.today(*tenant, now)).max().unwrap_or(Day::in_utc(now));
        let notice = issuer.sepa.as_ref().map_or(0, |sepa| sepa.notice_days());
        let (first, last) = (today.plus(notice.into()), today.plus(AHEAD_DAYS_MAX));
        let date = request.date.unwrap_or(first);
        if !(first..=last).contains(&date) {
            let why = reason!(
                OutOfRange as out_of_range(least = first, most = last),
                "must be from {first} to {last}, because the customers get {notice} days' notice"
            );
            return Err(invalid("date", why));
        }
        let mut plan = CollectionPlan { issuer, date, due: Vec::new(), unreachable: Vec::new() };
        debtors.into_iter().for_each(|tenant| plan.add(state, tenant, request.retries));
        Ok(plan)
    }

    fn add(&mut self, state: &State, tenant: TenantId, retries: bool) {
        let debits = Debits::of(state);
        let is_own = |number: &str| {
            let invoice = state.find::<Invoice>(TenantId::PROVIDER, number);
            invoice.is_some_and(|one| one.issuer.is_empty() || one.issuer == self.issuer.name)
        };
        let due = debits.uncollected(tenant).filter(|(number, unpaid)| {
            (retries || unpaid.attempts != COLLECTED)
                && debits.today(tenant, unpaid.due) <= self.date
                && unpaid.open <= AMOUNT_MAX
                && is_own(number)
        });
        let due = Vec::from_iter(due.map(|(number, unpaid)| DueDebit {
            tenant,
            invoice: number.to_owned(),
            amount: unpaid.open.rounded_up(DebitScheme::Sepa.currency()),
        }));
        let settings = state.tenant(tenant).and_then(|config| config.account.as_ref()?.invoices.as_ref());
        let address = settings.map(|settings| settings.email.as_str()).filter(|email| !email.is_empty());
        if due.is_empty() || recipients::or_admin(state, tenant, address).is_some() {
            self.due.extend(due);
        } else {
            self.unreachable.push(tenant);
        }
    }
}

/// A debit with its tenant.
type Member<'a> = (TenantId, &'a Payment);

impl<'a> Debits<'a> {
    /// The debits of a seller's files, in the order of their IDs within each.
    pub fn collections(self, seller: TenantId) -> BTreeMap<u64, Vec<Member<'a>>> {
        self.files(seller, |_| true)
    }

    fn files(self, seller: TenantId, is_wanted: impl Fn(u64) -> bool) -> BTreeMap<u64, Vec<Member<'a>>> {
        let mut all = BTreeMap::<u64, Vec<Member<'a>>>::new();
        for ((tenant, _), payment) in &self.commerce.payments {
            if let Some(collection) = payment
                .collection()
                .filter(|one| is_wanted(one.id) && self.seller_of(*tenant, payment) == seller)
            {
                all.entry(collection.id).or_default().push((*tenant, payment));
            }
        }
        all.values_mut().for_each(|members| members.sort_by_key(|(_, payment)| payment.id));
        all
    }

    /// The seller that has collected a debit: its issuer's reseller. The customer may have another one by now.
    pub fn seller_of(self, tenant: TenantId, payment: &Payment) -> TenantId {
        let issuer =
            payment.collection().and_then(|one| self.common.find::<Issuer>(TenantId::PROVIDER, &one.issuer));
        let reseller = match issuer {
            Some(issuer) => self.common.tenant_by_name(&issuer.reseller).map(|(id, _)| id),
            None => {
                payment.creditor.as_ref().map_or_else(|| self.common.reseller(tenant), |one| one.reseller)
            }
        };
        reseller.unwrap_or(TenantId::PROVIDER)
    }

    pub fn collection(self, seller: TenantId, id: u64) -> Result<Vec<Member<'a>>, Refusal> {
        self.files(seller, |other| other == id)
            .remove(&id)
            .ok_or_else(|| Refusal::NoSuch(format!("collection {id}")))
    }
}

impl DebitBook<'_, '_> {
    /// Records a debit for each invoice that is due, and returns the collection's ID.
    pub(super) fn collect(&mut self, seller: TenantId, request: &CollectionRequest) -> Result<u64, Refusal> {
        let CollectionPlan { issuer, date, mut due, .. } =
            CollectionPlan::of(self.state, seller, request, self.step.now)?;
        if self.state.all_of::<MailRelay>(TenantId::PROVIDER).next().is_none() {
            let why = reason!(
                Unavailable,
                "the customers must get a notice by e-mail; add a relay to `mail_relays`"
            );
            return Err(Refusal::Conflict(why));
        }
        if due.is_empty() {
            return Err(Refusal::Conflict(reason!(WrongState, "no invoice is left to collect by {date}")));
        }
        due.truncate(DEBITS_PER_FILE_MAX);
        let issuer = issuer.clone();
        let name = issuer.postal_address.as_ref().map(|address| &address.name).or(issuer.address.first());
        let collection = Arc::new(Collection {
            id: self.state.commerce.next_commerce_id(&self.state.common),
            created: self.step.now,
            creditor: name.unwrap_or(&issuer.name).clone(),
            iban: compact(&issuer.iban),
            bic: compact(&issuer.bic),
            count: u32::try_from(due.len()).unwrap_or(u32::MAX),
            total: due.iter().map(|one| one.amount).sum(),
            issuer: issuer.name,
        });
        for DueDebit { tenant, invoice, amount } in due {
            let Some(mandate) = self.state.commerce.customer(tenant).mandate.as_deref() else { continue };
            let collection = Some(Arc::clone(&collection));
            let debit = Debit { is_submitted: true, collection, ..Debit::announced(mandate.clone(), date) };
            self.state.billing.set_collection_attempts(tenant, &invoice, COLLECTED);
            self.announce(tenant, request_for(&invoice, amount), debit);
            self.update_dunning(tenant);
        }
        Ok(collection.id)
    }

    pub(super) fn members(&self, seller: TenantId, id: u64) -> Result<Vec<(TenantId, Payment)>, Refusal> {
        let members = Debits::of(self.state).collection(seller, id)?;
        Ok(members.into_iter().map(|(tenant, payment)| (tenant, payment.clone())).collect())
    }

    /// Books the pending debits without a statement. Its line counts once when it comes.
    pub(super) fn confirm_collection(&mut self, seller: TenantId, id: u64) -> Result<(), Refusal> {
        let mut pending = self.members(seller, id)?;
        pending.retain(|(_, one)| one.state == PaymentState::Pending);
        if pending.is_empty() {
            return Err(Refusal::Conflict(reason!(WrongState, "no debit of the collection is pending")));
        }
        for (tenant, mut payment) in pending {
            let Some(debit) = payment.debit.as_mut() else { continue };
            let day = debit.collect_on;
            if Debits::of(self.state).today(tenant, self.step.now) < day {
                return Err(Refusal::Conflict(reason!(
                    WrongState,
                    "the bank does not collect it before {day}"
                )));
            }
            debit.is_confirmed = true;
            self.receive(tenant, payment, (seller, day))?;
        }
        Ok(())
    }

    /// The invoices go into the next file.
    pub(super) fn cancel_collection(&mut self, seller: TenantId, id: u64) -> Result<(), Refusal> {
        let members = self.members(seller, id)?;
        if members.iter().any(|(_, one)| one.state != PaymentState::Pending) {
            let why = reason!(WrongState, "only a collection whose debits are all pending can be cancelled");
            return Err(Refusal::Conflict(why));
        }
        for (tenant, payment) in members {
            self.state.billing.set_collection_attempts(tenant, &payment.request.invoice, 0);
            self.cancel(tenant, payment);
            self.update_dunning(tenant);
        }
        Ok(())
    }
}
