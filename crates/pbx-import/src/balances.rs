//! Reads the tenants' balances from a CSV file with the columns `tenant` or `domain`, and `balance`.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;

use crate::folder::Tenant;
use crate::report::Report;
use crate::{Error, Options, Result, table};

pub(crate) fn add(options: &Options, report: &Report, tenants: &mut [Tenant]) -> Result<()> {
    let Some((file, text)) = &options.balances else { return Ok(()) };
    let names =
        tenants.iter().enumerate().flat_map(|(at, one)| [(one.name.clone(), at), (one.domain.clone(), at)]);
    let names: BTreeMap<String, usize> = names.collect();
    for row in table::csv(report, file, "balance", text)? {
        let has = |column| row.columns().has(column);
        if !has("balance") || !(has("tenant") || has("domain")) {
            return Err(Error::at(file, 1, "needs the columns `tenant` or `domain`, and `balance`"));
        }
        let (name, balance) = (row.first(&["tenant", "domain"]).to_lowercase(), row.text("balance"));
        report.describe(row.item, "balance", &name);
        let Some(tenant) = names.get(&name).and_then(|at| tenants.get_mut(*at)) else {
            report.reject(row.item, "The import has no such tenant.");
            continue;
        };
        report.assign(row.item, &tenant.name);
        if serde_json::from_value::<Money>(balance.as_str().into()).is_err() {
            report.reject(row.item, "It is not an amount such as 12.50 or -3.");
        } else if tenant.balance.is_some() {
            report.reject(row.item, "An earlier row has the tenant's balance.");
        } else {
            report.take(row.item, &format!("balance {balance}"));
            tenant.balance = Some(balance);
        }
    }
    Ok(())
}
