//! Finds the screening rule that a caller ID matches (decision 0200).

use std::sync::Arc;

use tandem_state::calls::Provenance;
use tandem_state::config::{ScreeningAction, ScreeningRule, ScreeningVersion, Trunk};
use tandem_state::{FileHash, State, TenantId};

use super::numbering_plan;
use super::trunks::TrunkLine;
use crate::context::NodeContext;

/// No national number is shorter.
const NATIONAL_DIGITS_MIN: usize = 7;

/// The caller of one call.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Screened<'a> {
    /// The trunk that has brought the call. `None` for a customer's call.
    pub(crate) trunk: Option<&'a Trunk>,
    /// The number that the callee would see, also if it is withheld.
    pub(crate) presented: &'a str,
    /// The call's other caller numbers. They need not be diallable, so only lists apply to them.
    pub(crate) others: &'a [String],
}

impl<'a> Screened<'a> {
    /// A customer's call to a carrier.
    pub(crate) fn outbound(provenance: &'a Provenance, others: &'a [String]) -> Screened<'a> {
        Screened { trunk: None, presented: &provenance.network_number, others }
    }

    /// The strictest rule that matches.
    pub(crate) fn rule<'v>(self, ctx: &NodeContext<'v>) -> Option<&'v ScreeningRule> {
        let view: &'v State = ctx.view;
        let rules = view.all_of::<ScreeningRule>(TenantId::PROVIDER);
        let trunk = self.trunk.map(|trunk| trunk.name.as_str());
        let matching = rules.filter(|rule| rule.applies_to(trunk) && self.matches(ctx, rule));
        matching.min_by_key(|rule| std::cmp::Reverse(rule.action))
    }

    pub(crate) fn is_blocked(self, ctx: &NodeContext<'_>) -> bool {
        self.rule(ctx).is_some_and(|rule| rule.action == ScreeningAction::Block)
    }

    fn matches(self, ctx: &NodeContext<'_>, rule: &ScreeningRule) -> bool {
        let view = ctx.view;
        // While a new import is being loaded, the one before it applies.
        let imported =
            ScreeningVersion::of_rule(view, &rule.name).find_map(|one| ctx.local.number_set(one.file));
        let is_listed = |number: &str| {
            let is_in = rule.lists(number)
                || imported.as_ref().is_some_and(|set| set.contains(number))
                || (rule.unassigned && view.numbers.is_unassigned(&view.common, number));
            is_in && !rule.excepts(number)
        };
        is_listed(self.presented)
            || self.others.iter().any(|number| is_listed(number))
            || (rule.invalid && self.is_invalid() && !rule.excepts(self.presented))
    }

    /// Digits without a plus sign are those that the trunk's `country` has not explained.
    fn is_invalid(self) -> bool {
        let number = self.presented;
        if number.starts_with('+') {
            return !numbering_plan::is_possible(number);
        }
        // A tenant's own trunk can bring the extension numbers of its old system.
        self.trunk.is_some_and(|trunk| {
            let is_numeric = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
            let is_placed = !trunk.country.is_empty() || number.len() < NATIONAL_DIGITS_MIN;
            trunk.tenant.is_none() && is_numeric && is_placed
        })
    }
}

/// Names the rule that has matched in the call's CDR.
pub(crate) fn note_rule(line: Option<&mut Arc<TrunkLine>>, rule: &str) {
    let provenance = line.and_then(|line| Arc::make_mut(line).provenance.as_mut());
    provenance.into_iter().for_each(|provenance| rule.clone_into(&mut provenance.screened_by));
}

/// Screens a forward, a transfer or a scheduled call to a carrier. Returns whether no rule blocks it.
pub(crate) fn passes(ctx: &NodeContext<'_>, line: Option<&mut Arc<TrunkLine>>) -> bool {
    let provenance = line.as_ref().and_then(|line| line.provenance.as_deref());
    let Some(rule) = provenance.and_then(|one| Screened::outbound(one, &[]).rule(ctx)) else { return true };
    note_rule(line, &rule.name);
    rule.action != ScreeningAction::Block
}

/// The lists that a node must load: the latest of each rule, and the one to which a rollback returns.
pub fn list_files(view: &State) -> impl Iterator<Item = FileHash> {
    let rules = view.all_of::<ScreeningRule>(TenantId::PROVIDER);
    rules.flat_map(|rule| ScreeningVersion::of_rule(view, &rule.name).take(2)).map(|version| version.file)
}
