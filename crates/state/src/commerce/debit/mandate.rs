//! A customer's mandate: given on the gateway's page, or signed and then entered by staff.

use std::sync::Arc;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::settings::{compact, is_bic};
use super::{DebitBook, DebitScheme, Debits, SepaCreditor};
use crate::billing::Day;
use crate::billing::address::check_line;
use crate::billing::issuer::is_iban;
use crate::bounds::{ACTION_MAX, DISPLAY_NAME_MAX, check_len, check_non_blank_len, invalid};
use crate::commerce::{Commerce, Payment, PaymentMethod, PaymentState, Work, field_refusal};
use crate::config::{Common, Issuer, PaymentGateway, PostalAddress};
use crate::ids::TenantId;
use crate::outbox::Outbox;
use crate::outcome::Refusal;

const REFERENCE_MAX: usize = 35;
/// The first letters of the IBANs of the European Economic Area.
const EEA: &str = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IS IT LI LT LU LV MT NL NO PL PT RO SE SI SK";
/// Those of the rest of SEPA. A debit from there needs the debtor's address and BIC.
const BEYOND_EEA: &str = "AD AL CH GB GI MC MD ME MK RS SM VA";

/// A customer's permission to debit a bank account.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Mandate {
    #[n(1)]
    pub scheme: DebitScheme,
    /// The reference that the customer's bank knows. ACH has none.
    #[n(2)]
    pub reference: String,
    #[n(3)]
    pub holder: String,
    /// The end of the account's number.
    #[n(4)]
    pub last4: String,
    #[n(5)]
    pub signed: Day,
    #[n(6)]
    pub source: MandateSource,
}

/// The way in which a mandate's debits are collected.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum MandateSource {
    #[n(1)]
    Gateway(#[n(1)] GatewayMandate),
    /// By collection file, for the creditor with this identifier.
    #[n(2)]
    File(#[n(1)] String, #[n(2)] BankDetails),
}

/// A mandate as its gateway knows it. Only the gateway has the account's number.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct GatewayMandate {
    #[n(1)]
    pub gateway: String,
    /// The gateway's ID of the bank account.
    #[n(2)]
    pub method: String,
    /// The gateway's ID of the mandate.
    #[n(3)]
    pub id: String,
}

/// A debtor's account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BankDetails {
    #[n(1)]
    pub iban: String,
    #[n(2)]
    pub bic: String,
    #[n(3)]
    pub address: Option<Box<PostalAddress>>,
}

/// A signed SEPA mandate, as staff type it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SignedMandate {
    #[n(1)]
    pub reference: String,
    #[n(2)]
    pub holder: String,
    #[n(3)]
    pub signed: Day,
    #[n(4)]
    pub account: BankDetails,
}

impl Mandate {
    pub fn at_gateway(&self) -> Option<&GatewayMandate> {
        match &self.source {
            MandateSource::Gateway(known) => Some(known),
            MandateSource::File(..) => None,
        }
    }

    /// The creditor identifier and the account of a signed mandate.
    pub fn on_file(&self) -> Option<(&str, &BankDetails)> {
        match &self.source {
            MandateSource::Gateway(_) => None,
            MandateSource::File(creditor, account) => Some((creditor, account)),
        }
    }
}

impl BankDetails {
    /// The details in the form that a file needs.
    fn checked(&self) -> Result<BankDetails, Refusal> {
        let (iban, bic) = (compact(&self.iban), compact(&self.bic));
        let has_digits = iban.get(2..4).is_some_and(|digits| digits.bytes().all(|b| b.is_ascii_digit()));
        if !is_iban(&iban) || !has_digits {
            let why = reason!(BadFormat as bad_check_digits, "has a wrong length or wrong check digits");
            return Err(invalid("iban", why));
        }
        let is_in = |countries: &str| countries.split(' ').any(|code| iban.starts_with(code));
        if !is_in(EEA) && !is_in(BEYOND_EEA) {
            return Err(invalid("iban", reason!(NotApplicable, "is not of a country in SEPA")));
        }
        if !bic.is_empty() && !is_bic(&bic) {
            let why =
                reason!(BadFormat as expects(example = "COBADEFFXXX"), "is not a BIC such as {example}");
            return Err(invalid("bic", why));
        }
        let lacking = [("bic", bic.is_empty()), ("address", self.address.is_none())];
        if let Some((field, _)) = lacking.into_iter().find(|(_, lacks)| *lacks && !is_in(EEA)) {
            return Err(invalid(
                field,
                reason!(Required as required, "is required for an account outside the EEA"),
            ));
        }
        self.address.iter().try_for_each(|address| address.check("address")).map_err(field_refusal)?;
        Ok(BankDetails { iban, bic, address: self.address.clone() })
    }
}

/// The EPC allows these characters in an identifier, and no slash at an end or after another.
fn check_reference(text: &str) -> Result<(), Refusal> {
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "/-?:().,'+".contains(c));
    if is_plain && text.len() <= REFERENCE_MAX && !text.split('/').any(str::is_empty) {
        return Ok(());
    }
    let why = reason!(
        BadFormat as expects(example = "ACME-2027-1"),
        "must be 1 to 35 letters, digits and simple punctuation without spaces, such as {example}"
    );
    Err(invalid("reference", why))
}

impl<'a> Debits<'a> {
    /// The gateway on whose page a tenant can give a mandate, and its scheme.
    pub fn gateway(self, tenant: TenantId) -> Option<(&'a PaymentGateway, DebitScheme)> {
        let config = self.common.tenant(tenant).filter(|config| config.account.is_some())?;
        let gateway = self.common.gateway_for(tenant)?;
        Some((gateway, gateway.debit_scheme(&config.currency)?))
    }

    /// The issuer that can collect a tenant's invoices by file. A reseller collects only to its own issuers' accounts.
    pub fn creditor(self, tenant: TenantId) -> Option<(&'a Issuer, &'a SepaCreditor)> {
        let config = self.common.tenant(tenant).filter(|one| one.currency == DebitScheme::Sepa.currency())?;
        let name = &config.account.as_ref()?.invoices.as_ref()?.issuer;
        let issuer = self.common.find::<Issuer>(TenantId::PROVIDER, name)?;
        Some((issuer, issuer.sepa.as_ref().filter(|_| issuer.reseller == config.reseller)?))
    }

    /// A tenant's mandate, unless it was given to another gateway or creditor than the present one.
    pub fn usable_mandate(self, tenant: TenantId) -> Option<&'a Mandate> {
        let mandate = self.commerce.customer(tenant).mandate.as_deref()?;
        let is_usable = match &mandate.source {
            MandateSource::Gateway(known) => (self.gateway(tenant))
                .is_some_and(|(gateway, scheme)| gateway.name == known.gateway && scheme == mandate.scheme),
            MandateSource::File(id, _) => {
                self.creditor(tenant).is_some_and(|(_, own)| own.creditor_id == *id)
            }
        };
        is_usable.then_some(mandate)
    }

    /// The mandate under which a new invoice is collected, if any.
    pub fn collecting_mandate(self, tenant: TenantId) -> Option<&'a Mandate> {
        self.usable_mandate(tenant).filter(|_| !self.commerce.customer(tenant).pays_manually)
    }

    /// A reference names one account of one debtor, because a file has no amendments.
    fn is_reference_taken(self, tenant: TenantId, new: &Mandate) -> bool {
        let account = |one: &Mandate| one.on_file().map(|(_, account)| account.iban.clone());
        let creditor = new.on_file().map(|(creditor, _)| creditor);
        let is_alike = |one: &&Mandate| {
            one.reference.eq_ignore_ascii_case(&new.reference) && one.on_file().map(|(id, _)| id) == creditor
        };
        let others = self.commerce.customers.iter().filter(|(id, _)| **id != tenant);
        let used = self.commerce.payments_of(tenant).filter(|one| one.state != PaymentState::Cancelled);
        let used = used.filter_map(|one| Some(&one.debit.as_ref()?.mandate));
        others.filter_map(|(_, one)| one.mandate.as_deref()).any(|one| is_alike(&one))
            || used
                .filter(is_alike)
                .filter_map(account)
                .any(|iban| !iban.is_empty() && Some(iban) != account(new))
    }
}

impl DebitBook<'_, '_> {
    pub(super) fn enter_mandate(&mut self, tenant: TenantId, typed: &SignedMandate) -> Result<(), Refusal> {
        let debits = Debits::of(self.state);
        let (_, creditor) = debits.creditor(tenant).ok_or_else(|| {
            Refusal::Conflict(reason!(
                Unavailable,
                "a signed mandate needs an account in EUR, and an issuer of its seller with `sepa`"
            ))
        })?;
        check_reference(&typed.reference)?;
        check_non_blank_len("holder", &typed.holder, DISPLAY_NAME_MAX)?;
        check_line("holder", &typed.holder).map_err(field_refusal)?;
        if !crate::names::fold(&typed.holder).chars().any(|c| c.is_ascii_alphanumeric()) {
            return Err(invalid("holder", reason!(BadFormat, "must be written in Latin letters")));
        }
        let today = self.state.billing.issuers_day_at(tenant, self.step.now);
        if typed.signed > today {
            return Err(invalid(
                "signed",
                reason!(OutOfRange as at_most(most = today), "must not be after {most}"),
            ));
        }
        let account = typed.account.checked()?;
        let mandate = Mandate {
            scheme: DebitScheme::Sepa,
            reference: typed.reference.clone(),
            holder: typed.holder.trim().to_owned(),
            last4: account.iban.get(account.iban.len().saturating_sub(4)..).unwrap_or_default().to_owned(),
            signed: typed.signed,
            source: MandateSource::File(creditor.creditor_id.clone(), account),
        };
        if debits.is_reference_taken(tenant, &mandate) {
            let why = reason!(
                Duplicate,
                "belongs to another customer or bank account; a new mandate needs its own"
            );
            return Err(invalid("reference", why));
        }
        self.replace_mandate(tenant, Some(mandate));
        Ok(())
    }

    /// Stores the mandate that a set-up has brought, once.
    pub(crate) fn accept_mandate(
        &mut self,
        tenant: TenantId,
        setup: &mut Payment,
        reported: &Mandate,
    ) -> Result<(), Refusal> {
        let is_due =
            (setup.request.method, setup.state) == (PaymentMethod::MandateSetup, PaymentState::Succeeded);
        let Some(known) = reported.at_gateway().filter(|_| is_due && setup.saved_card.is_empty()) else {
            return Ok(());
        };
        [&reported.reference, &reported.holder, &reported.last4, &known.method, &known.id]
            .into_iter()
            .try_for_each(|text| check_len("mandate", text, ACTION_MAX))?;
        setup.saved_card.clone_from(&known.method);
        let source =
            MandateSource::Gateway(GatewayMandate { gateway: setup.gateway.clone(), ..known.clone() });
        let signed = self.state.billing.issuers_day_at(tenant, setup.created);
        self.replace_mandate(tenant, Some(Mandate { source, signed, ..reported.clone() }));
        Ok(())
    }

    pub(super) fn revoke_mandate(&mut self, tenant: TenantId) -> Result<(), Refusal> {
        if self.state.commerce.customer(tenant).mandate.is_none() {
            return Err(Refusal::NoSuch("mandate".to_owned()));
        }
        self.replace_mandate(tenant, None);
        Ok(())
    }

    /// The debits that are only announced end with their mandate.
    pub(super) fn replace_mandate(&mut self, tenant: TenantId, new: Option<Mandate>) {
        let state = &mut *self.state;
        state.commerce.drop_mandate(&state.common, &mut state.outbox, tenant);
        state.commerce.update_customer(self.step, tenant, |customer| customer.mandate = new.map(Box::new));
        self.withdraw_outdated(tenant);
    }
}

impl Commerce {
    /// Removes a tenant's mandate, also at its gateway. Another system may collect from a staged tenant.
    fn drop_mandate(&mut self, common: &Common, outbox: &mut Outbox, tenant: TenantId) {
        let former = self.customers.get_mut(&tenant).and_then(|customer| customer.mandate.take());
        if let Some(known) =
            former.as_deref().and_then(Mandate::at_gateway).filter(|_| !common.is_staged(tenant))
        {
            self.queue_work(common, outbox, Work::DetachCard(known.gateway.clone(), known.method.clone()));
        }
    }

    /// Ends the mandate of a tenant that is being removed. Its payments outlive it, without the account and its holder.
    pub(crate) fn erase_bank_details(&mut self, common: &Common, outbox: &mut Outbox, tenant: TenantId) {
        if !common.is_moving(tenant) {
            self.drop_mandate(common, outbox, tenant);
        }
        for id in Vec::from_iter(self.payments_of(tenant).filter(|one| one.debit.is_some()).map(|one| one.id))
        {
            self.payments.get_mut(&(tenant, id)).into_iter().for_each(Payment::forget_account);
        }
    }
}

impl Payment {
    /// Removes the bank account and its holder from a debit.
    pub(crate) fn forget_account(payment: &mut Arc<Payment>) {
        if payment.debit.is_some()
            && let Some(debit) = Arc::make_mut(payment).debit.as_mut()
        {
            debit.mandate.holder.clear();
            if let MandateSource::File(_, account) = &mut debit.mandate.source {
                *account = BankDetails::default();
            }
        }
    }
}
