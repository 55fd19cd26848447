//! Invoice issuers: the provider's companies.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{DISPLAY_NAME_MAX, ISSUERS_MAX};
use crate::config::{Resource, ValidationError, check_name};

/// The company that issues invoices, as it appears in their header and footer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Issuer {
    /// Name. The name by which accounts refer to the issuer. Example: `"tandem-ltd"`.
    #[n(1)]
    pub name: String,
    /// Address. The company's name and postal address: 1 to 6 lines of up to 128 bytes each. Example: `["Provider
    /// Ltd.", "1 Exchange Street", "London"]`.
    #[n(2)]
    pub address: Vec<String>,
    /// Footer. Up to 256 bytes of text at the bottom of an invoice, such as the tax number and bank account. Example:
    /// `"VAT GB 123 4567 89"`.
    #[n(3)]
    pub foot: String,
}

/// The maximum number of lines in an address.
const LINES_MAX: usize = 6;

/// Checks that an address fits into an envelope's window.
pub(crate) fn check_address(field: &'static str, lines: &[String]) -> Result<(), ValidationError> {
    if lines.len() > LINES_MAX || lines.iter().any(|line| line.len() > DISPLAY_NAME_MAX) {
        return Err(ValidationError::new(
            field,
            format!("is more than {LINES_MAX} lines of {DISPLAY_NAME_MAX} bytes"),
        ));
    }
    Ok(())
}

impl Resource for Issuer {
    const NOUN: &'static str = "issuer";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = ISSUERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_address("address", &self.address)?;
        if self.address.is_empty() {
            return Err(ValidationError::new("address", "is missing"));
        }
        if self.foot.len() > 2 * DISPLAY_NAME_MAX {
            return Err(ValidationError::new(
                "foot",
                format!("is longer than {} bytes", 2 * DISPLAY_NAME_MAX),
            ));
        }
        Ok(())
    }
}
