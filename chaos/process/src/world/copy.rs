//! A copy of the cluster, which is restored from a backup and runs on a node's machine.

use super::World;
use crate::api::Api;
use std::fs;
use std::net::SocketAddrV4;
use std::path::PathBuf;

const API_PORT: u16 = 8081;

impl World {
    fn folder_of_copy(&self) -> PathBuf {
        self.dir.join("copy")
    }

    /// Backs the cluster up, restores that without `--drill`, and starts the copy.
    pub(crate) fn start_copy(&self, index: usize) -> anyhow::Result<()> {
        let (folder, host) = (self.folder_of_copy(), self.network_mode.node(index));
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder)?;
        let [config, backup] =
            ["tandem.toml", "backup"].map(|name| folder.join(name).to_string_lossy().into_owned());
        let text = format!(
            "[node]\nname = \"copy\"\ndata = \"data\"\n\
             [cluster]\nlisten = \"{host}:7401\"\n\
             [api]\nlisten = \"{host}:{API_PORT}\"\n\
             [sip]\nudp = [\"{host}:5070\"]\ntcp = []\n\
             [rtp]\nlisten = \"{host}\"\nports = \"30000-30099\"\n"
        );
        fs::write(&config, text)?;
        self.cli(index, &["backup", &backup])?;
        self.cli(index, &["restore", &backup, "--config", &config])?;
        self.start_in(index, &folder)
    }

    pub(crate) fn api_of_copy(&self, index: usize) -> Api {
        Api { address: SocketAddrV4::new(self.network_mode.node(index), API_PORT), ..self.api(index) }
    }

    pub(crate) fn worker_of_copy(&self) -> Option<u32> {
        super::worker_in(&self.folder_of_copy())
    }
}
