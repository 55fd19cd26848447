//! On each node, the shop's CDRs, ledger and balance reconcile exactly. Each entry's balance is the previous balance
//! plus its amount, each rated call is charged once, no reservation remains, and the balance is never negative.

use super::CheckResult;
use crate::history::{FinalNodeState, History};
use crate::workload::micros;
use crate::world::content::SHOP;
use serde_json::Value;
use std::collections::BTreeMap;

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    for node in &history.final_states {
        let violations = violations(node).into_iter().map(|what| format!("{}: {what}", node.name));
        result.violations.extend(violations);
        result.checked += call_costs(node).len();
    }
    let first = history.final_states.first();
    let spent: i64 = first.map(|node| call_costs(node).values().sum()).unwrap_or_default();
    let entries = first.map_or(0, |node| node.ledger.len());
    result.stats = format!("{entries} entries, {spent} millionths spent on calls");
    result
}

/// The cost of each call, by CDR id.
fn call_costs(node: &FinalNodeState) -> BTreeMap<&str, i64> {
    let own = node.cdrs.iter().filter(|cdr| text(cdr, "tenant") == SHOP.name);
    let cost = own.filter_map(|cdr| Some((text(cdr, "id"), micros(cdr.get("cost")?.as_str()?)?)));
    cost.filter(|(_, cost)| *cost != 0).collect()
}

fn violations(node: &FinalNodeState) -> Vec<String> {
    let mut violations = Vec::new();
    let (mut balance, mut charged) = (0, BTreeMap::new());
    for entry in node.ledger.iter().rev() {
        let (Some(amount), Some(after)) = (micros(text(entry, "amount")), micros(text(entry, "balance")))
        else {
            violations.push(format!("an entry without amounts: {entry}"));
            continue;
        };
        if balance + amount != after {
            violations.push(format!("{balance} plus {amount} is not {after}: {entry}"));
        }
        if after < 0 {
            violations.push(format!("the balance is negative: {entry}"));
        }
        balance = after;
        if text(entry, "kind") == "call" && charged.insert(text(entry, "cdr"), -amount).is_some() {
            violations.push(format!("a call was charged twice: {entry}"));
        }
    }
    let costs = call_costs(node);
    if charged != costs {
        let differ = costs.iter().filter(|(id, cost)| charged.get(*id) != Some(*cost));
        let unknown = charged.iter().filter(|(id, _)| !costs.contains_key(*id));
        let named: Vec<_> = differ.chain(unknown).map(|(id, cost)| format!("{id} ({cost})")).collect();
        violations.push(format!("CDRs and ledger disagree on the cost of {}", named.join(", ")));
    }
    let shown = ["balance", "reserved"].map(|field| micros(text(&node.account, field)));
    if shown != [Some(balance), Some(0)] {
        violations.push(format!("the ledger ends with {balance}, and the account is {}", node.account));
    }
    violations
}

fn text<'a>(value: &'a Value, key: &str) -> &'a str {
    value.get(key).and_then(Value::as_str).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn violations(change: impl Fn(&mut FinalNodeState)) -> String {
        fixture::violations(check, |history| history.final_states.iter_mut().take(1).for_each(&change))
    }

    #[test]
    fn a_call_that_was_charged_twice_or_never_is_found() {
        let twice = violations(|node| {
            let mut again = node.ledger[0].clone();
            again["balance"] = "0.910001".into();
            node.ledger.insert(0, again);
            node.account["balance"] = "0.910001".into();
        });
        assert!(twice.starts_with("n1: a call was charged twice"), "{twice}");
        let never = violations(|node| {
            node.ledger.remove(0);
            node.account["balance"] = "1.010001".into();
        });
        assert_eq!(never, "n1: CDRs and ledger disagree on the cost of 9-1 (50000)");
    }

    #[test]
    fn one_unit_that_is_missing_is_found() {
        let balance = violations(|node| node.account["balance"] = "0.96".into());
        assert!(balance.contains("the ledger ends with 960001"), "{balance}");
        let reserved = violations(|node| node.account["reserved"] = "0.000001".into());
        assert!(reserved.contains("the ledger ends with"), "{reserved}");
        let entry = violations(|node| node.ledger[0]["amount"] = "-0.049999".into());
        assert!(entry.contains("1010001 plus -49999 is not 960001"), "{entry}");
    }

    #[test]
    fn a_negative_balance_is_found() {
        let found = violations(|node| {
            node.ledger[0]["amount"] = "-1.010002".into();
            node.ledger[0]["balance"] = "-0.000001".into();
        });
        assert!(found.contains("the balance is negative"), "{found}");
    }
}
