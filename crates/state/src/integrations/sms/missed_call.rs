//! The text to the caller of a missed call. Each caller gets at most one from a tenant in 24 hours.

use super::{NewSms, Sms};
use crate::apply::ApplyStep;
use crate::bounds::DAY_MS;
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

/// Limits what calls with forged numbers can cost a tenant in a day.
const TEXTED_CALLERS_MAX: u32 = 500;

pub(super) fn text_caller(state: &mut State, step: &mut ApplyStep<'_>, sms: &NewSms) -> Outcome {
    let (NewSms { tenant, did, remote, text, .. }, now) = (sms, step.now);
    let own =
        state.sms.texted_callers.range((*tenant, String::new())..).take_while(|((of, _), _)| of == tenant);
    let recent: Vec<&String> =
        own.filter(|(_, at)| !has_expired(**at, now)).map(|((_, number), _)| number).collect();
    if recent.contains(&remote) {
        return Ok(Reply::Done);
    }
    if recent.len() >= TEXTED_CALLERS_MAX as usize {
        return Err(Refusal::LimitReached {
            name: "texts after missed calls per day".to_owned(),
            limit: TEXTED_CALLERS_MAX,
        });
    }
    let id = state.send_sms(step, *tenant, "", did, remote, text)?;
    state.sms.texted_callers.insert((*tenant, remote.clone()), now);
    Ok(Reply::SmsQueued(id))
}

pub(super) fn has_expired(texted_at: ClusterTime, now: ClusterTime) -> bool {
    now.since_ms(texted_at) >= DAY_MS
}

impl Sms {
    pub(super) fn forget_texted(&mut self, is_meant: impl Fn(&(TenantId, String), ClusterTime) -> bool) {
        let rows = self.texted_callers.iter().filter(|(key, at)| is_meant(key, **at));
        for key in Vec::from_iter(rows.map(|(key, _)| key.clone())) {
            self.texted_callers.remove(&key);
        }
    }
}
