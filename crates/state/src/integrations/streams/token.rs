//! The secrets that tenants share with their voice agents.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::credentials::keep_secret;
use crate::config::{Resource, ResourceEnv, Secret, ValidationError, check_name};

const TOKENS_MAX: usize = 100_000;

/// A secret that a voice agent uses as its Twilio auth token. It signs the requests of the streams that name it, and
/// lets the agent hang up a call that it is connected to.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StreamToken {
    /// Name. The name by which `stream` steps refer to the token. Example: `"bot"`.
    #[n(1)]
    pub name: String,
    /// Secret. 16 to 128 characters without spaces. If omitted, the stored secret stays.
    /// Example: `"4f1c9a7e5b3d48e2a6c0d9b8e7f6a5b4"`.
    #[n(2)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
}

impl Resource for StreamToken {
    const NOUN: &'static str = "stream token";
    const KEY: &'static str = "name";
    const MAX: usize = TOKENS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        let Secret(secret) = &self.secret;
        if (16..=128).contains(&secret.len()) && secret.bytes().all(|b| b.is_ascii_graphic()) {
            return Ok(());
        }
        let why = reason!(
            BadFormat as bad_word(least = 16, most = 128),
            "needs {least} to {most} characters without spaces (an export has secrets with --with-secrets)"
        );
        Err(ValidationError::new("secret", why))
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        keep_secret(&mut self.secret, former.map(|former| &former.secret));
        Ok(())
    }
}
