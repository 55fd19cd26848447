//! An S3 server for tests: SeaweedFS with the bucket `audio`.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::support::demo::ChildGuard;
use crate::support::{SOON, eventually, scratch};

pub(super) struct SeaweedFs {
    pub(super) url: String,
    folder: PathBuf,
    _process: ChildGuard,
}

impl SeaweedFs {
    /// The first start installs it.
    pub(super) fn start(address: Ipv4Addr) -> SeaweedFs {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let installation = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("seaweedfs");
        let installed = Command::new(root.join("tests/tools/seaweedfs.sh")).arg(&installation).status();
        assert!(installed.expect("a shell").success(), "cannot install SeaweedFS");
        let folder = scratch(&format!("seaweedfs-{address}"));
        let [program, data] = [&installation, &folder].map(|path| path.display().to_string());
        let script = root.join("tests/e2e/integrations/object_stores/serve.sh");
        let process = ChildGuard::start(
            &script,
            &[&program, &data, &address.to_string()],
            Stdio::null(),
            Stdio::inherit(),
        );
        let server = SeaweedFs { url: format!("http://{address}:8333"), folder, _process: process };
        // A new server takes one object, and then holds the next upload until it has warmed up.
        for key in ["/first", "/second", "/third"] {
            eventually(SOON * 9, "SeaweedFS stores an object", || {
                let _ = server.request("PUT", "", "");
                server.request("PUT", key, "ready")
            });
        }
        server
    }

    /// The store `s3` with these further settings.
    pub(super) fn store(&self, mut settings: Value) -> Value {
        let base = json!({"name": "s3", "url": self.url, "bucket": "audio", "prefix": "live",
            "access_key_id": "tandem", "secret_access_key": "tandem-secret"});
        for (field, value) in base.as_object().unwrap() {
            settings.as_object_mut().unwrap().entry(field).or_insert(value.clone());
        }
        settings
    }

    /// The body of a successful response. `path` follows the bucket's name.
    pub(super) fn request(&self, method: &str, path: &str, body: &str) -> Option<Vec<u8>> {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--fail", "--noproxy", "*", "--max-time", "20", "-X", method]);
        curl.args(["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "tandem:tandem-secret"]);
        curl.args(["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]);
        if !body.is_empty() {
            curl.args(["-H", "Content-Type: text/plain", "--data-binary", body]);
        }
        let output = curl.arg(format!("{}/audio{path}", self.url)).output().expect("curl");
        output.status.success().then_some(output.stdout)
    }

    /// The names of the objects in one of the store's folders.
    pub(super) fn names(&self, folder: &str) -> Vec<String> {
        let list = eventually(SOON * 3, "the bucket's listing", || self.request("GET", "?list-type=2", ""));
        let (list, start) = (String::from_utf8(list).unwrap(), format!("<Key>live/{folder}/"));
        let names = list.split(&start).skip(1).filter_map(|rest| Some(rest.split_once('<')?.0.to_owned()));
        names.filter(|name| !name.is_empty()).collect()
    }

    /// After `-STOP`, the server accepts connections and answers nothing, until `-CONT`.
    pub(super) fn signal(&self, name: &str) -> bool {
        let pid = std::fs::read_to_string(self.folder.join("pid")).unwrap_or_default();
        Command::new("kill").args([name, pid.trim()]).status().is_ok_and(|status| status.success())
    }
}

impl Drop for SeaweedFs {
    /// A stopped server ignores SIGTERM, and a running one takes many seconds to end.
    fn drop(&mut self) {
        self.signal("-KILL");
    }
}
