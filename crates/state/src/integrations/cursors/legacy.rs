//! The cursors and their commands as versions before 5 encode them.
//!
//! The state holds the common table at every version. So raising the version moves no row, and cannot lose one: the
//! next snapshot has table 91 in place of these three.

use super::{Advance, Backlog, CdrRange, Cursor, Cursors, Reached};
use crate::config::{Common, Kind};
use crate::crm::CrmAction;
use crate::ids::TenantId;
use crate::tables::{OrdMap, Table};
use crate::webhook::{WebhookAction, WebhookChange};
use crate::{Command, Counterpart, IntegrationAction};

crate::before_version! { 5:
    /// Webhooks, CRMs and CDR feeds each have a table and a command of their own.
    pub(super) fn has_separate_cursors;
}

const COMMON_TABLE: u64 = super::Cursors::TABLE.ranges;

/// The cursors in the tables of a snapshot before version 5.
#[derive(Debug, Default)]
pub(crate) struct SeparateCursors {
    feeds: OrdMap<String, u64>,
    webhooks: OrdMap<(TenantId, String, u64), Backlog>,
    crms: OrdMap<(TenantId, String), CdrRange>,
}

impl SeparateCursors {
    /// `None` if the active version stores the common table.
    pub(crate) fn of(common: &Common, cursors: &Cursors) -> Option<SeparateCursors> {
        if !has_separate_cursors(common) {
            return None;
        }
        let mut tables = SeparateCursors::default();
        for ((of, number), cursor) in &cursors.ranges {
            match cursor {
                Cursor::Events(backlog) => {
                    tables.webhooks.insert((of.tenant, of.key.clone(), *number), backlog.clone());
                }
                Cursor::Cdrs(range) if of.kind == Kind::CdrFeed => {
                    tables.feeds.insert(of.key.clone(), range.next);
                }
                Cursor::Cdrs(range) => {
                    tables.crms.insert((of.tenant, of.key.clone()), *range);
                }
            }
        }
        Some(tables)
    }

    /// Puts these tables in the place of the common one.
    pub(crate) fn replace_in<'a>(&'a self, tables: &mut Vec<(u64, &'a dyn Table)>) {
        tables.retain(|(number, _)| *number != COMMON_TABLE);
        tables.push((13, &self.feeds));
        tables.push((31, &self.webhooks));
        tables.push((38, &self.crms));
    }

    pub(crate) fn table_mut(&mut self, number: u64) -> Option<&mut dyn Table> {
        match number {
            13 => Some(&mut self.feeds),
            31 => Some(&mut self.webhooks),
            38 => Some(&mut self.crms),
            _ => None,
        }
    }

    pub(crate) fn move_into(self, cursors: &mut Cursors) {
        for (key, next) in self.feeds {
            let of = Counterpart { tenant: TenantId::PROVIDER, kind: Kind::CdrFeed, key };
            cursors.ranges.insert((of, 0), Cursor::Cdrs(CdrRange::endless(next)));
        }
        for ((tenant, key, number), backlog) in self.webhooks {
            let of = Counterpart { tenant, kind: Kind::Webhook, key };
            cursors.ranges.insert((of, number), Cursor::Events(backlog));
        }
        for ((tenant, key), range) in self.crms {
            cursors.ranges.insert((Counterpart { tenant, kind: Kind::Crm, key }, 0), Cursor::Cdrs(range));
        }
    }
}

impl Advance {
    /// The command for this report that all nodes can decode at the active version.
    pub fn into_command(self, common: &Common) -> Command {
        let Advance { of, to } = self;
        match (has_separate_cursors(common), of.kind, to) {
            (true, Kind::CdrFeed, Reached::Cdr { next, .. }) => Command::AdvanceFeed { feed: of.key, next },
            (true, Kind::Crm, Reached::Cdr { next, call }) => {
                CrmAction::Logged { tenant: of.tenant, crm: of.key, next, call }.into()
            }
            (true, Kind::Webhook, Reached::Event(progress)) => {
                let change = WebhookChange::Progress(progress);
                IntegrationAction::Webhook(WebhookAction { owner: of.tenant, name: of.key, change }).into()
            }
            (_, _, to) => Command::Advance(Box::new(Advance { of, to })),
        }
    }
}
