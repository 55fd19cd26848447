//! The audience of queue statistics without a login: the readers of mailed reports, and wall displays.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::Queues;
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{DISPLAY_NAME_MAX, check_len, excerpt, invalid};
use crate::config::{Common, Queue, User, UserRole};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;

const DISPLAYS_MAX: u32 = 50;

/// The period of a mailed report: a `day`, a `week` from Monday, or a `month`, in the tenant's time zone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReportPeriod {
    #[n(1)]
    Day,
    #[default]
    #[n(2)]
    Week,
    #[n(3)]
    Month,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct ReportMail {
    #[n(1)]
    pub every: ReportPeriod,
    /// The end of the last period that was mailed. The first mail needs no new period.
    #[n(2)]
    #[calendar_date]
    pub mailed_until: Option<ClusterTime>,
}

/// A link that shows the wallboard, and grants nothing else.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct DisplayLink {
    #[n(1)]
    pub name: String,
    /// The SHA-256 of its secret.
    #[n(2)]
    pub hash: [u8; 32],
    /// Empty for all.
    #[n(3)]
    pub queues: Vec<String>,
}

impl Queues {
    pub fn displays_of(&self, tenant: TenantId) -> impl Iterator<Item = (&String, &DisplayLink)> {
        let rows = self.displays.range((tenant, String::new())..);
        rows.map_while(move |((of, id), link)| (*of == tenant).then_some((id, link)))
    }

    pub(super) fn set_display(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, id): (TenantId, &str),
        link: Option<&DisplayLink>,
    ) -> Result<(), Refusal> {
        let name = format!("display link {}/{id}", common.tenant_name(tenant));
        let Some(link) = link else {
            self.displays.remove(&(tenant, id.to_owned())).ok_or_else(|| Refusal::NoSuch(name.clone()))?;
            step.effects.push(Publication::Audit(format!("remove {name}")));
            return Ok(());
        };
        check_len("name", &link.name, DISPLAY_NAME_MAX)?;
        if let Some(gone) = link.queues.iter().find(|name| common.find::<Queue>(tenant, name).is_none()) {
            return Err(invalid(
                "queues",
                reason!(UnknownReference as missing(name = excerpt(gone)), "names {name}, which is no queue"),
            ));
        }
        if self.displays_of(tenant).count() >= DISPLAYS_MAX as usize {
            return Err(step.limit_hit(tenant, "display_links", DISPLAYS_MAX));
        }
        self.displays.insert((tenant, id.to_owned()), link.clone());
        step.effects.push(Publication::Audit(format!("put {name}")));
        Ok(())
    }

    pub(super) fn subscribe(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, email): (TenantId, &str),
        every: Option<ReportPeriod>,
    ) -> Result<(), Refusal> {
        let user = common.find::<User>(tenant, email).ok_or_else(|| Refusal::NoSuch("user".to_owned()))?;
        let row = (tenant, email.to_owned());
        match every {
            Some(_) if user.role < UserRole::Supervisor || user.unconfirmed => {
                let why = reason!(
                    NotApplicable as needs_supervisor,
                    "must be a supervisor or an administrator with a confirmed address"
                );
                return Err(invalid("user", why));
            }
            Some(every) => self.report_mails.entry(row).or_default().every = every,
            None => drop(self.report_mails.remove(&row)),
        }
        let verb = if every.is_some() { "put" } else { "remove" };
        step.effects
            .push(Publication::Audit(format!("{verb} report mail {}/{email}", common.tenant_name(tenant))));
        Ok(())
    }

    pub(crate) fn restore_report_mail(&mut self, (tenant, email): (TenantId, &str), mail: ReportMail) {
        self.report_mails.insert((tenant, email.to_owned()), mail);
    }

    pub(super) fn note_mailed(&mut self, (tenant, email): (TenantId, &str), until: ClusterTime) {
        if let Some(mail) = self.report_mails.get_mut(&(tenant, email.to_owned())) {
            mail.mailed_until = Some(until);
        }
    }
}
