//! Chooses the mapping of an import: the request's, or else the one that is saved for the file's source.

use tandem_sheets::{ImportError, Mapping};
use tandem_state::commerce::Action;
use tandem_state::{Command, Message, State, TenantId, message};

use crate::problem::Problem;

pub struct ChosenMapping {
    pub mapping: Mapping,
    /// Says that a saved mapping applies.
    pub note: Option<Message>,
    /// Saves the request's mapping, once the file has been read with it.
    pub saving: Option<Command>,
}

impl ChosenMapping {
    /// `source` names the bank's layout or the carrier. It is `None` for a file that cannot have a saved mapping.
    pub fn of(
        view: &State,
        (owner, source): (TenantId, Option<String>),
        map: &str,
        is_saved: bool,
    ) -> Result<ChosenMapping, Problem> {
        let mapping = Mapping::parse(map).map_err(ImportError::from)?;
        if is_saved {
            let none =
                || Problem::bad_parameter("save_map", "only a file with one table can have a saved mapping");
            let action = Action::SaveImportMap(owner, source.ok_or_else(none)?, mapping.to_pairs());
            return Ok(ChosenMapping { mapping, note: None, saving: Some(action.into()) });
        }
        let saved =
            source.filter(|_| mapping.is_empty()).and_then(|source| view.commerce.import_map(owner, &source));
        let mapping = saved.map_or(Ok(mapping), Mapping::from_pairs).map_err(ImportError::from)?;
        let note = saved
            .map(|pairs| message!(saved_mapping(pairs), "the saved mapping applies: {}", pairs.join(", ")));
        Ok(ChosenMapping { mapping, note, saving: None })
    }

    /// Adds the note to a refusal, whose cause the saved mapping may be.
    pub fn explain(&self, ImportError(causes): ImportError) -> ImportError {
        ImportError(causes.into_iter().chain(self.note.clone()).collect())
    }
}
