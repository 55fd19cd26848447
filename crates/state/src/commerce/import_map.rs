//! The mappings with which the files of a bank or a carrier are read, so that staff answer each question once.

use tandem_callflow::reason;

use super::Commerce;
use crate::apply::{ApplyStep, Publication};
use crate::billing::rate_deck::check_import_map;
use crate::bounds::{check_len, excerpt, invalid};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// The longest name of a source, in bytes.
const SOURCE_MAX: usize = 1_024;
const OF_PROVIDER_MAX: u32 = 2_000;
const OF_RESELLER_MAX: u32 = 50;

impl Commerce {
    /// The pairs of the form `FIELD=HEADER` that an owner has saved for a source of files.
    pub fn import_map(&self, owner: TenantId, source: &str) -> Option<&[String]> {
        self.import_maps.get(&(owner, source.to_owned())).map(Vec::as_slice)
    }
}

/// Saves a mapping, or removes it if it is empty.
pub(super) fn save(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (owner, source): (TenantId, &str),
    pairs: &[String],
) -> Result<(), Refusal> {
    if owner != TenantId::PROVIDER {
        state.known_tenant(owner)?;
    }
    check_len("source", source, SOURCE_MAX)?;
    check_import_map(pairs)
        .map_err(|_| invalid("map", reason!(BadList as oversized, "is too long to be saved")))?;
    let (maps, row) = (&mut state.commerce.import_maps, (owner, source.to_owned()));
    maps.remove(&row);
    if !pairs.is_empty() {
        let limit = if owner == TenantId::PROVIDER { OF_PROVIDER_MAX } else { OF_RESELLER_MAX };
        let own = maps.range((owner, String::new())..).take_while(|((of, _), _)| *of == owner);
        if own.count() >= limit as usize {
            return Err(Refusal::LimitReached { name: "saved mappings".to_owned(), limit });
        }
        maps.insert(row, pairs.to_vec());
    }
    step.effects.push(Publication::Audit(format!("save the mapping for {}", excerpt(source))));
    Ok(())
}
