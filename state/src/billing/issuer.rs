//! Who writes invoices.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{ISSUERS_MAX, SHOWN_NAME_MAX};
use crate::config::{Resource, Unfit, check_name};

/// The company that stands at the head of invoices.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Issuer {
    /// By which accounts name it, such as `tandem-ltd`.
    #[n(1)]
    pub name: String,
    /// Its name and address, line by line.
    #[n(2)]
    pub address: Vec<String>,
    /// What stands at the foot: tax number, bank account.
    #[n(3)]
    pub foot: String,
}

/// Lines of an address.
const LINES_MAX: usize = 6;

/// Whether an address fits into an envelope's window.
pub(crate) fn check_address(field: &'static str, lines: &[String]) -> Result<(), Unfit> {
    if lines.len() > LINES_MAX || lines.iter().any(|line| line.len() > SHOWN_NAME_MAX) {
        return Err(Unfit::new(field, format!("is more than {LINES_MAX} lines of {SHOWN_NAME_MAX} bytes")));
    }
    Ok(())
}

impl Resource for Issuer {
    const NOUN: &'static str = "issuer";
    const KEY: &'static str = "name";
    const IS_OF_PROVIDER: bool = true;
    const SERVES_TENANTS: bool = true;
    const MAX: usize = ISSUERS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("name", &self.name)?;
        check_address("address", &self.address)?;
        if self.address.is_empty() {
            return Err(Unfit::new("address", "is missing"));
        }
        if self.foot.len() > 2 * SHOWN_NAME_MAX {
            return Err(Unfit::new("foot", format!("is longer than {} bytes", 2 * SHOWN_NAME_MAX)));
        }
        Ok(())
    }
}
