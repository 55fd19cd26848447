//! The notices of a change that staff have made for many customers, and of its undo.

use tandem_state::TenantId;
use tandem_state::billing::money::Money;
use tandem_state::commerce::bulk::{ChangeStage, CustomerChange, CustomerTerms, LimitName, SpendLimitName};
use tandem_state::config::Plan;

use super::payments::BILLING_PAGE;
use super::reader::{Notice, Reader, labelled, list};

fn find<'a>(reader: &Reader<'a>, id: u64) -> Option<(&'a CustomerChange, ChangeStage)> {
    let change = CustomerChange::all_for(reader.view, reader.id).find(|change| change.id == id)?;
    Some((change, change.stage_of(reader.view, reader.id)?))
}

/// `None` if the change was undone or has failed meanwhile.
pub(super) fn made(reader: &Reader<'_>, id: u64) -> Option<Notice> {
    let (t, (change, stage)) = (reader.t, find(reader, id)?);
    let subject = match (stage, change.request.start) {
        (ChangeStage::Waiting | ChangeStage::Applied, Some(day)) => {
            t.tr_with("Your account changes on {day}", &[("day", &t.day(&day.to_string()))])
        }
        (ChangeStage::Applied, None) => t.tr("Your account has changed").to_owned(),
        _ => return None,
    };
    let [before, after] = change.difference(reader.view, reader.id)?;
    let paragraphs = [
        change.request.message.clone(),
        t.tr("These are your new terms:").to_owned(),
        terms(reader, change, &before, &after),
        reader.link(t.tr("See your balance and invoices"), BILLING_PAGE),
    ];
    Some(Notice::new(subject, paragraphs))
}

pub(super) fn undone(reader: &Reader<'_>, id: u64) -> Option<Notice> {
    let (t, (change, _)) = (reader.t, find(reader, id)?);
    let text = t.tr_with(
        "We have withdrawn the change of your account that we announced on {day}. Your former terms apply.",
        &[("day", &t.day(&reader.day_of(change.created).to_string()))],
    );
    let link = reader.link(t.tr("See your balance and invoices"), BILLING_PAGE);
    Some(Notice::new(t.tr("A change of your account is withdrawn"), [text, link]))
}

fn terms(
    reader: &Reader<'_>,
    change: &CustomerChange,
    before: &CustomerTerms,
    after: &CustomerTerms,
) -> String {
    let (had, has) =
        (before.plans.as_deref().unwrap_or_default(), after.plans.as_deref().unwrap_or_default());
    let (t, mut lines) = (reader.t, Vec::new());
    let plan = |name: &str| reader.view.find::<Plan>(TenantId::PROVIDER, name);
    for ended in had.iter().filter(|name| !has.contains(name)) {
        let label = plan(ended).map_or(ended.as_str(), Plan::label);
        lines.push(t.tr_with("Plan {plan} ends", &[("plan", &label)]));
    }
    for new in has.iter().filter(|name| !had.contains(name)).filter_map(|name| plan(name)) {
        let ((monthly, each), label) = (change.plan_price(reader.view, reader.id, new), new.label());
        lines.push(fee(reader, &t.tr_with("Plan {plan}", &[("plan", &label)]), monthly));
        if !each.is_zero() {
            lines.push(fee(reader, &t.tr_with("Extensions on plan {plan}", &[("plan", &label)]), each));
        }
    }
    lines.extend(after.rate_deck.iter().map(|_| t.tr("Other call prices apply").to_owned()));
    list(lines.into_iter().chain(limits(reader, after)))
}

fn fee(reader: &Reader<'_>, item: &str, monthly: Money) -> String {
    reader.t.tr_with("{item}: {amount} a month", &[("item", &item), ("amount", &reader.amount(monthly))])
}

fn limits(reader: &Reader<'_>, terms: &CustomerTerms) -> Vec<String> {
    let (t, mut lines) = (reader.t, Vec::new());
    let mut add = |label: &str, value: Option<String>| {
        lines.push(labelled(label, value.as_deref().unwrap_or(t.tr("no limit"))));
    };
    for (name, limit) in &terms.limits {
        let label = match name {
            LimitName::Calls => t.tr("Concurrent calls"),
            LimitName::CallsPerSecond => t.tr("New calls per second"),
            LimitName::Registrations => t.tr("Registered phones"),
            LimitName::StorageMb => t.tr("Storage in MB"),
            LimitName::SmsPerDay => t.tr("SMS per day"),
        };
        add(label, limit.map(|limit| limit.to_string()));
    }
    for (name, limit) in &terms.spend_limits {
        let label = match name {
            SpendLimitName::Daily => t.tr("Daily spend limit"),
            SpendLimitName::Monthly => t.tr("Monthly spend limit"),
            SpendLimitName::ExtensionDaily => t.tr("Daily spend limit of each extension"),
        };
        add(label, limit.map(|limit| reader.amount(limit)));
    }
    if let Some(limit) = terms.credit_limit {
        add(t.tr("Credit limit"), Some(reader.amount(limit)));
    }
    lines
}
