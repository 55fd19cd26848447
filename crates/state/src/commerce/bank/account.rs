//! The bank accounts that staff have named, and the choice of the account that a statement belongs to.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::NAME_MAX;
use super::books::AccountBooks;
use crate::billing::rate_deck::check_currency;
use crate::bounds::PARTNERS_MAX;
use crate::commerce::Commerce;
use crate::config::{Common, Issuer, Kind, Reference, Resource, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

/// A shorter number ends another one by chance.
const DIGITS_MIN: usize = 6;

/// A bank account of the provider or of a reseller. Its name is that of its account in the journal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct BankAccount {
    /// Name. The journal calls the account `assets:bank:NAME`. Example: `"main"`.
    #[n(1)]
    pub name: String,
    /// Currency. The ISO 4217 code of its statements. Example: `"GBP"`.
    #[n(2)]
    pub currency: String,
    /// Account number. The IBAN or the number by which Tandem recognises its statements.
    /// Example: `"GB33BUKB20201555555555"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub number: String,
    /// Issuer. The issuer whose books have the account. If omitted, it is the issuer with this IBAN. Without one, any
    /// closing of the seller's books closes the account. Example: `"tandem-ltd"`.
    #[n(4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub issuer: String,
    /// Reseller. The tenant that owns the account. If omitted, the provider does. Example: `"partner"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reseller: String,
}

impl Resource for BankAccount {
    const NOUN: &'static str = "bank account";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = PARTNERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_currency(&self.currency)?;
        let fits = |c: char| c.is_ascii_alphanumeric() || " -/.".contains(c);
        if self.number.len() > NAME_MAX || !self.number.chars().all(fits) {
            let why = reason!(
                BadFormat as expects(example = "GB33BUKB20201555555555"),
                "is not an account number such as {example}"
            );
            return Err(ValidationError::new("number", why));
        }
        Ok(())
    }

    fn refers_to(&self) -> Vec<Reference> {
        let issuer = Reference { kind: Kind::Issuer, key: self.issuer.clone() };
        Vec::from_iter(Some(issuer).filter(|issuer| !issuer.key.is_empty()))
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        state.check_reseller(&self.reseller)
    }
}

/// The account of a statement, as an import names it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct AccountChoice {
    /// The ID of its books; 0 if it has none yet.
    #[n(1)]
    pub id: u64,
    #[n(2)]
    pub name: String,
    #[n(3)]
    pub currency: String,
    /// Empty if neither a statement nor a [`BankAccount`] has given it.
    #[n(4)]
    pub number: String,
    #[n(5)]
    pub issuer: String,
}

fn plain(number: &str) -> String {
    number.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_uppercase()
}

/// Whether two numbers name one account. Some formats have only the national part of an IBAN.
pub fn is_same_account(one: &str, other: &str) -> bool {
    let (one, other) = (plain(one), plain(other));
    let ends = |long: &str, short: &str| short.len() >= DIGITS_MIN && long.ends_with(short);
    !one.is_empty() && (one == other || ends(&one, &other) || ends(&other, &one))
}

impl AccountChoice {
    pub fn of_books(id: u64, books: &AccountBooks) -> AccountChoice {
        AccountChoice { id, ..books.account().clone() }
    }
}

impl Commerce {
    /// An owner's accounts: those that have books, and those that staff have named. A named account takes over the
    /// books of its number, or the only ones in its currency.
    pub fn bank_accounts(&self, common: &Common, owner: TenantId) -> Vec<AccountChoice> {
        let seller = common.tenant(owner).map_or("", |tenant| tenant.name.as_str());
        let named: Vec<&BankAccount> =
            common.all_of::<BankAccount>(TenantId::PROVIDER).filter(|one| one.reseller == seller).collect();
        let books = self.bank_books_of(owner).map(|(id, books)| AccountChoice::of_books(id, books));
        let (mut free, mut all): (Vec<AccountChoice>, _) = (books.collect(), Vec::new());
        let is_named = |books: &AccountChoice| named.iter().any(|one| one.name == books.name);
        for one in &named {
            let in_currency = |books: &&AccountChoice| books.currency == one.currency;
            let is_only = free.iter().filter(in_currency).count() == 1
                && named.iter().filter(|other| other.currency == one.currency).count() == 1;
            let fits = |books: &AccountChoice| match books.number.is_empty() || one.number.is_empty() {
                true => is_only,
                false => is_same_account(&books.number, &one.number),
            };
            let is_own = |books: &AccountChoice| {
                in_currency(&books) && (books.name == one.name || (!is_named(books) && fits(books)))
            };
            let books = free.iter().position(is_own).map(|at| free.remove(at)).unwrap_or_default();
            let number = if one.number.is_empty() { books.number } else { plain(&one.number) };
            let (name, currency, issuer) = (one.name.clone(), one.currency.clone(), one.issuer.clone());
            all.push(AccountChoice { id: books.id, name, currency, number, issuer });
        }
        all.into_iter().chain(free).map(|one| with_issuer(common, one)).collect()
    }

    /// The account of a statement with this number, which may be empty, and whether no other account fits. An unknown
    /// account is named after its number, or else after its currency.
    pub fn bank_account_for(
        &self,
        common: &Common,
        owner: TenantId,
        (number, currency): (&str, &str),
    ) -> (AccountChoice, bool) {
        let (mut known, number) = (self.bank_accounts(common, owner), plain(number));
        known.retain(|one| one.currency == currency);
        if let Some(same) = known.iter().find(|one| is_same_account(&one.number, &number)) {
            return (same.clone(), true);
        }
        if let [only] = known.as_slice()
            && (only.number.is_empty() || number.is_empty())
        {
            let number = number.max(only.number.clone());
            return (with_issuer(common, AccountChoice { number, ..only.clone() }), true);
        }
        let is_certain = known.is_empty() || !number.is_empty();
        let name = if number.is_empty() { currency.to_owned() } else { number.clone() };
        let id = known.iter().find(|one| one.name == name).map_or(0, |one| one.id);
        let new = AccountChoice { id, name, currency: currency.to_owned(), number, issuer: String::new() };
        (with_issuer(common, new), is_certain)
    }
}

fn with_issuer(common: &Common, mut account: AccountChoice) -> AccountChoice {
    let mut issuers = common.all_of::<Issuer>(TenantId::PROVIDER);
    if account.issuer.is_empty()
        && let Some(issuer) = issuers.find(|one| is_same_account(&one.iban, &account.number))
    {
        account.issuer.clone_from(&issuer.name);
    }
    account
}
