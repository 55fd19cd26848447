//! The e-mails with invitations. Each is queued together with its link, and ends with it.

use tandem_encoding::Record;

use super::{Outbox, Task, TaskStatus};
use crate::commerce::Allowance;
use crate::config::{Kind, Token};
use crate::ids::TenantId;
use crate::tables::{Effect, ResourceChange, State};

/// How the e-mail with a link enters the outbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum Mailing {
    /// It counts towards the tenant's `mails_per_day`.
    #[n(1)]
    Counted,
    #[n(2)]
    Exempt,
}

impl Outbox {
    /// The tasks that are a [`Task::Invitation`].
    pub fn invitations(&self) -> impl Iterator<Item = (&Task, &TaskStatus)> {
        let rows = self.tasks.range(Task::Invitation(TenantId::PROVIDER, String::new())..);
        rows.take_while(|(task, _)| matches!(task, Task::Invitation(..)))
    }

    /// Removes the e-mails whose links a change has removed.
    pub(super) fn withdraw_invitations(&mut self, change: ResourceChange<'_>) {
        if change.removes(Kind::Token) {
            self.remove(&Task::Invitation(change.owner, change.key.to_owned()));
        }
        if change.removes(Kind::Tenant) {
            let own = self.invitations().filter(|(task, _)| task.tenant() == Some(change.owner));
            let tasks: Vec<Task> = own.map(|(task, _)| task.clone()).collect();
            for task in &tasks {
                self.remove(task);
            }
        }
    }
}

/// Queues the e-mail of a new link. Beyond the tenant's daily limit, the link is stored as one without an e-mail.
pub(crate) fn queue_invitation(state: &mut State, change: ResourceChange<'_>) {
    if change.kind != Kind::Token || change.effect != Effect::Created {
        return;
    }
    let Some(link) = state.find::<Token>(change.owner, change.key).cloned() else { return };
    let Some(mailing) = link.mailing else { return };
    if mailing == Mailing::Counted
        && Allowance::Mails.take(&state.common, &mut state.commerce, change.owner).is_err()
    {
        state.common.put_resource(change.owner, Token { mailing: None, ..link });
        return;
    }
    let status = TaskStatus { since: state.common.time, ..TaskStatus::default() };
    state.outbox.insert(Task::Invitation(change.owner, link.id), status);
}

/// Ends the e-mail of a link, which then counts as one without an e-mail, and not as one that was sent.
pub(super) fn give_up_invitation(state: &mut State, owner: TenantId, id: &str) {
    state.outbox.remove(&Task::Invitation(owner, id.to_owned()));
    if let Some(link) = state.find::<Token>(owner, id).cloned() {
        state.common.put_resource(owner, Token { mailing: None, ..link });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{ConfigChange, Limits, Tenant};
    use crate::fixture::*;

    fn change(state: &mut State, changes: Vec<ConfigChange>) -> Vec<Task> {
        let seq = 100 + state.position;
        run(state, propose(1, seq, configure(changes))).outcomes.remove(0).unwrap();
        state.outbox.invitations().map(|(task, _)| task.clone()).collect()
    }

    #[test]
    fn an_invitation_is_queued_within_the_daily_limit_and_ends_with_its_link() {
        let mut state = started().at_version(5);
        let link = |id: &str, hash: u8, mailing: Option<Mailing>| {
            ConfigChange::put("acme", Token { id: id.into(), hash: [hash; 32], mailing, ..Token::default() })
        };
        let task = |id: &str| Task::Invitation(TenantId(1), id.into());
        let limits = Limits { mails_per_day: Some(1), ..Limits::default() };
        let changes = vec![
            ConfigChange::tenant(Tenant { limits, ..tenant("acme") }),
            link("a", 1, Some(Mailing::Counted)),
            link("b", 2, Some(Mailing::Counted)),
            link("c", 3, Some(Mailing::Exempt)),
            link("d", 4, None),
        ];
        assert_eq!(change(&mut state, changes), [task("a"), task("c")]);
        assert_eq!(state.find::<Token>(TenantId(1), "b").unwrap().mailing, None);
        assert_eq!(change(&mut state, vec![ConfigChange::remove::<Token>("acme", "a")]), [task("c")]);
        assert_eq!(change(&mut state, vec![link("e", 5, Some(Mailing::Exempt))]), [task("c"), task("e")]);
        give_up_invitation(&mut state, TenantId(1), "e");
        assert_eq!(state.find::<Token>(TenantId(1), "e").unwrap().mailing, None);
        assert_eq!(change(&mut state, Vec::new()), [task("c")]);
        assert!(change(&mut state, vec![ConfigChange::remove::<Tenant>("acme", "acme")]).is_empty());
    }
}
