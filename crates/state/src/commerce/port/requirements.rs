//! The questions that a supplier has about a port order, which differ by country and type of number.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{PortDocument, PortHolder, PortOrder};
use crate::bounds::{ACTION_MAX, invalid, truncate};
use crate::commerce::Commerce;
use crate::config::Common;
use crate::ids::TenantId;
use crate::outcome::Refusal;

const REQUIREMENTS_MAX: usize = 20;
const DESCRIPTION_BYTES_MAX: usize = 1_000;

/// Information that a port order needs besides the LOA and the bill.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
pub struct PortRequirement {
    /// ID. The key of the answer in the holder's `answers`. Example: `"tax-id"`.
    #[n(1)]
    pub id: String,
    /// Name. The label of the question. Example: `"Tax ID"`.
    #[n(2)]
    pub name: String,
    /// Description. The carrier's explanation. Example: `"The tax ID of the company"`.
    #[n(3)]
    pub description: String,
    /// Document. The answer is the name of an uploaded file.
    #[n(4)]
    pub document: bool,
}

impl PortHolder {
    pub(super) fn check_answers(&self) -> Result<(), Refusal> {
        let is_long = |(id, value): (&String, &String)| id.len().max(value.len()) > ACTION_MAX;
        if self.answers.len() > REQUIREMENTS_MAX || self.answers.iter().any(is_long) {
            let why = reason!(
                BadList as bad_entries(most = REQUIREMENTS_MAX, longest = ACTION_MAX),
                "must be at most {REQUIREMENTS_MAX} of {ACTION_MAX} bytes"
            );
            return Err(invalid("holder.answers", why));
        }
        Ok(())
    }
}

impl PortOrder {
    /// The answer to the requirement with this ID, unless it is blank.
    pub fn answer(&self, id: &str) -> Option<&str> {
        self.holder.answers.get(id).map(|answer| answer.trim()).filter(|answer| !answer.is_empty())
    }

    /// The newest file whose name is the answer to the requirement with this ID.
    pub fn answering_document(&self, id: &str) -> Option<&PortDocument> {
        let name = self.answer(id)?;
        self.documents.iter().rfind(|document| document.name.trim() == name)
    }
}

impl Commerce {
    /// Adds the requirements that the port order does not have yet.
    pub(crate) fn add_port_requirements(
        &mut self,
        common: &Common,
        (tenant, id): (TenantId, u64),
        asked: &[PortRequirement],
    ) -> Result<(), Refusal> {
        let mut port = self.known_port(tenant, id)?;
        for one in asked.iter().filter(|one| one.id.len() <= ACTION_MAX) {
            if port.requirements.len() < REQUIREMENTS_MAX
                && port.requirements.iter().all(|old| old.id != one.id)
            {
                let name = truncate(&one.name, ACTION_MAX).to_owned();
                let description = truncate(&one.description, DESCRIPTION_BYTES_MAX).to_owned();
                port.requirements.push(PortRequirement { name, description, ..one.clone() });
            }
        }
        self.store_port(common, tenant, port);
        Ok(())
    }
}
