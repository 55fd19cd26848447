//! Finds the bank account of each line of a statement. One file can have several.

use std::collections::BTreeMap;

use tandem_state::commerce::bank::{AccountChoice, BankAccount, BankCredit, is_same_account};
use tandem_state::{State, TenantId};

/// The accounts of one file, by the number and the currency that it gives them.
#[derive(Debug, Default)]
pub struct Accounts(BTreeMap<(String, String), (AccountChoice, bool)>);

impl Accounts {
    /// Chooses by the numbers and currencies of a file.
    pub fn of<'a>(
        state: &State,
        owner: TenantId,
        stated: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Accounts {
        let mut all = Accounts::default();
        for (number, currency) in stated {
            let key = (number.to_owned(), currency.to_owned());
            if all.0.contains_key(&key) {
                continue;
            }
            let (mut account, is_certain) = state.commerce.bank_account_for(state, owner, (number, currency));
            // An account that had no number takes only the file's first one.
            let is_taken = |(other, _): &(AccountChoice, bool)| {
                (&other.name, &other.currency) == (&account.name, &account.currency)
                    && !number.is_empty()
                    && !other.number.is_empty()
                    && !is_same_account(&other.number, number)
            };
            if all.0.values().any(is_taken) {
                account = AccountChoice { id: 0, name: account.number.clone(), ..account };
            }
            all.0.insert(key, (account, is_certain));
        }
        all
    }

    /// Refuses a file that could be of several accounts, if staff have named one. Release 1.0 had no named accounts, and
    /// took each such file, so without them its lines get an account of their own.
    pub fn check_choice(&self, state: &State, owner: TenantId) -> Result<(), String> {
        let Some((unsure, _)) = self.iter().find(|(_, is_certain)| !is_certain) else { return Ok(()) };
        let all = state
            .commerce
            .bank_accounts(state, owner)
            .into_iter()
            .filter(|one| one.currency == unsure.currency);
        let names = Vec::from_iter(all.map(|one| one.name));
        match names.iter().any(|name| state.find::<BankAccount>(TenantId::PROVIDER, name).is_some()) {
            true => {
                Err(format!("the file does not say which account it is of; name one of {}", names.join(", ")))
            }
            false => Ok(()),
        }
    }

    /// Puts all of a file into the account that staff have named. The error says why it does not fit.
    pub fn named<'a>(
        state: &State,
        (owner, name): (TenantId, &str),
        stated: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Result<Accounts, String> {
        let (known, mut all) = (state.commerce.bank_accounts(state, owner), Accounts::default());
        let named = Vec::from_iter(known.iter().filter(|one| one.name == name));
        for (number, currency) in stated {
            let mut account = match named.iter().find(|one| one.currency == currency) {
                Some(account) => (*account).clone(),
                None if named.is_empty() => {
                    let (name, currency) = (name.to_owned(), currency.to_owned());
                    AccountChoice { name, currency, ..AccountChoice::default() }
                }
                None => {
                    return Err(format!("account {name} does not have the statement's currency, {currency}"));
                }
            };
            let has_number =
                |one: &&AccountChoice| one.currency == currency && is_same_account(&one.number, number);
            if let Some(other) = known.iter().find(has_number).filter(|other| other.name != name) {
                return Err(format!("the statement is that of account {}", other.name));
            }
            if account.number.is_empty() {
                number.clone_into(&mut account.number);
            } else if !number.is_empty() && !is_same_account(&account.number, number) {
                return Err(format!(
                    "account {name} has the number {}, and the statement {number}",
                    account.number
                ));
            }
            all.0.insert((number.to_owned(), currency.to_owned()), (account, true));
        }
        Ok(all)
    }

    /// The account for a number and a currency of the file, and whether no other one fits.
    pub fn get(&self, number: &str, currency: &str) -> Option<&(AccountChoice, bool)> {
        self.0.get(&(number.to_owned(), currency.to_owned()))
    }

    pub fn of_line(&self, line: &BankCredit) -> Option<&(AccountChoice, bool)> {
        self.get(&line.account, &line.currency)
    }

    pub fn iter(&self) -> impl Iterator<Item = &(AccountChoice, bool)> {
        self.0.values()
    }
}
