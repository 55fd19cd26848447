//! The cluster: one [`tandem_state::State`], replicated over several nodes with Raft.
//!
//! This crate stores the Raft log and the archive in its own segment store, drives openraft, talks to the other nodes
//! over its own framed RPC, and batches and timestamps proposals on the leader. It provides immutable views of the
//! state, an event feed and archive queries. Start reading at [`Cluster`], then `proposals`, `raft` and `rpc`.
//!
//! It must not depend on SIP, RTP, actors or HTTP. It is the only crate that uses openraft.

mod alerts;
mod bundles;
mod cluster;
mod config;
mod diagnostics;
mod emergency_cdrs;
mod emergency_outbox;
mod feed;
mod files;
mod fitness;
mod history;
mod integrity;
mod leadership;
mod legacy;
mod membership;
mod node;
mod polls;
mod proposals;
mod raft;
mod recovery;
mod repair;
mod rpc;
mod scrub;
mod security;
mod shared;
#[cfg(feature = "faults")]
pub mod sim;
mod survival;
mod version;

pub use alerts::{AlertBoard, SentAlerts};
pub use bundles::BundleEdit;
pub use bundles::invoices::{FoundInvoice, FoundPayment, InvoiceReader, PaymentQuery};
pub use bundles::reader::{AudioQuery, AudioReader, FoundAudio};
pub use cluster::{
    Cluster, Committed, HashError, InviteError, MemberError, ProposeError, ReadError, RotateError, StartError,
};
pub use config::{NodeConfig, Timing};
pub use diagnostics::doctor::{AUDIO_CHECK, Finding, Level, OVERLOAD_CHECK};
pub use diagnostics::status::{
    HashReport, JoinStep, Joining, MemberState, NodeHash, NodeStatus, RaftRole, RecoveryStatus, Status,
    StorageState, Survives,
};
pub use emergency_cdrs::EmergencyCdrs;
pub use emergency_outbox::EmergencyOutbox;
pub use feed::{Feed, FeedClosed, FeedItem};
pub use files::{RemoteFiles, StoreFileError};
pub use fitness::probes::Probe;
pub use integrity::failed_entry::FailedEntry;
pub use leadership::clock::set_wall_clock_offset;
pub use leadership::death_notice::{ExitNotice, send_exit_notice};
pub use leadership::lease::Lease;
pub use leadership::time_steps::TimeReport;
pub use membership::invitation::{invited_node, invited_role, inviting_addresses, inviting_cluster};
pub use membership::lost::LostNodeStatus;
pub use membership::setup::{InitError, Initialised, JoinError, Joined, cluster_of, init, init_with, join};
pub use membership::version_hold::MemberVersion;
pub use polls::Polls;
pub use proposals::propose::for_client;
pub use recovery::backup::fill::fill_history;
pub use recovery::backup::losses::{Inventory, Loss};
pub use recovery::backup::pieces::{PieceName, PieceSink, PieceSource, Pieces};
pub use recovery::backup::restore::{RestoreOptions, Restored, restore};
pub use recovery::backup::stopped::{StoppedBackupError, backup_stopped};
pub use recovery::backup::tenant::{
    ArchiveTotals, Copied, TenantArchiveError, TenantArchiveReader, VerifiedArchive, abandon_part,
    export_tenant_of_backup, install_part,
};
pub use recovery::backup::{BackupError, BackupHead, MissingFiles, RestoreError};
pub use recovery::force_quorum::{
    ForceQuorumError, ForcedQuorum, MissingHistory, OtherVoter, SurvivorInfo, examine, force_quorum,
};
pub use recovery::offline::{RefuseEntryError, refuse_entry};
pub use recovery::original::{Hold, Original, Reach};
pub use recovery::relocate::{MoveError, move_data};
pub use recovery::salvage::audio::{SalvagedAudio, salvage_files};
pub use recovery::salvage::{
    SalvageReceipt, Salvaged, keep_out, salvage, salvaged_from_text, salvaged_to_text,
};
pub use repair::{DAMAGE_CHECK, HAS_DAMAGE};
#[cfg(any(test, feature = "faults"))]
pub use rpc::faults::{LinkFault, heal_links, set_link_fault};
pub use rpc::net::bind_with_retry;
pub use rpc::peer::{PeerError, PeerFuture, PeerHandler};
pub use security::ca_replacement::ReplaceCaError;
pub use security::storage_key::{
    DataDirectory, KeyLocation, MessageKey, STORAGE_KEY_FILE, create_storage_key,
};
pub use survival::{PublicPeers, SurvivalStatus};
pub use tandem_storage::archive::Archive;
#[cfg(feature = "faults")]
pub use tandem_storage::files::limit_free_space;
pub use tandem_storage::{archive, disk};
