//! The prompts that the provider uploads for a language.

use serde::{Deserialize, Serialize};
use tandem_callflow::Language;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, Resource, ValidationError, check_name};
use crate::ids::{FileHash, TenantId};

/// A recording that replaces a built-in prompt of one language, for all tenants.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SystemPrompt {
    /// Name. The language's code, a dot, and the prompt's name. Example: `"es.welcome"`.
    #[n(1)]
    pub name: String,
    /// Content hash. The SHA-256 of the WAV file, in hexadecimal.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(2)]
    #[field(file)]
    #[schema(value_type = String)]
    pub hash: FileHash,
}

impl SystemPrompt {
    pub fn name_of(language: Language, prompt: &str) -> String {
        format!("{}.{prompt}", language.code())
    }
}

impl Resource for SystemPrompt {
    const NOUN: &'static str = "system prompt";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 5_000;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)
    }
}

impl Common {
    /// The file that the provider has uploaded for a prompt of a language.
    pub fn system_prompt(&self, language: Language, prompt: &str) -> Option<FileHash> {
        if self.config().system_prompts.is_empty() {
            return None;
        }
        self.find::<SystemPrompt>(TenantId::PROVIDER, &SystemPrompt::name_of(language, prompt))
            .map(|one| one.hash)
    }
}
