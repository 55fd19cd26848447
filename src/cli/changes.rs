//! The commands of the change history.

use clap::Args;

use super::Remote;

#[derive(Debug, Args)]
pub(crate) struct ChangesOptions {
    /// Only the changes of one resource of this type, such as `extension` or `ring_group`
    #[arg(requires = "key")]
    pub(crate) kind: Option<String>,
    /// That resource's name, number or address. A tenant's resource needs --tenant
    pub(crate) key: Option<String>,
    /// Only this tenant's changes. A tenant token needs it
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    /// The most actions to show
    #[arg(long, default_value_t = 20)]
    pub(crate) limit: usize,
    #[command(flatten)]
    pub(crate) remote: Remote,
}

#[derive(Debug, Args)]
pub(crate) struct UndoOptions {
    /// The ID, from `tandem changes`
    pub(crate) id: u64,
    /// Undo only what the action has changed in this tenant. A tenant token needs it
    #[arg(long)]
    pub(crate) tenant: Option<String>,
    #[command(flatten)]
    pub(crate) remote: Remote,
}
