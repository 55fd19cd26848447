//! Files of a tenant, such as prompts. Their bytes are never in the log.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::OBJECTS_MAX;
use crate::config::{Resource, Unfit, check_name};
use crate::ids::{ClusterTime, FileHash};

/// A file. The nodes have its bytes under their hash.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Object {
    /// By which it is found, such as the `prompt` of a step.
    #[n(1)]
    pub name: String,
    /// SHA-256 of its bytes, in hexadecimal digits.
    #[n(2)]
    #[schema(value_type = String)]
    pub hash: FileHash,
    /// Its size.
    #[n(3)]
    pub bytes: u64,
    /// When it came.
    #[n(4)]
    #[schema(value_type = u64)]
    pub created: ClusterTime,
}

impl Resource for Object {
    const NOUN: &'static str = "object";
    const KEY: &'static str = "name";
    const MAX: usize = OBJECTS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("name", &self.name)
    }
}
