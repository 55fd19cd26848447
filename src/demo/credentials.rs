//! `credentials.json`: the operator token and every extension's password, for scripts and softphones.

use std::fs::{self, OpenOptions};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::PathBuf;

use anyhow::Context;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tandem_api::HostEnv;
use tandem_state::config::ResourceEnv;
use tandem_state::config::apply_file::ApplyFile;

use super::layout::Layout;

/// The contents of the file.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Credentials {
    pub(super) admin_token: String,
    pub(super) extensions: Vec<Login>,
    /// The password of the sample users and of the sample customers' extensions, if the demo has sample data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) sample_password: Option<String>,
    /// The URL of the sandbox, if the cluster is set up to use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) sandbox_url: Option<String>,
    /// The addresses of the extensions and users whose password here is outdated.
    #[serde(skip)]
    pub(super) outdated: Vec<String>,
}

/// The SIP account of one extension.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Login {
    pub(super) tenant: String,
    pub(super) domain: String,
    pub(super) number: String,
    pub(super) password: String,
}

impl Login {
    pub(super) fn address(&self) -> String {
        format!("{}@{}", self.number, self.domain)
    }
}

/// The entries of a list in an export.
fn entries<'a>(owner: &'a Value, list: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    owner.get(list).and_then(Value::as_array).into_iter().flatten()
}

fn text<'a>(entry: &'a Value, pointer: &str) -> &'a str {
    entry.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

impl Credentials {
    /// The logins that an export no longer has with these passwords. It hashes passwords, and so blocks.
    pub(super) fn outdated_in(&self, export: &Value, sample_users: &[&str]) -> Vec<String> {
        let is_current = |login: &Login| {
            let digest = HostEnv.digests(&login.number, &login.domain, &login.password).md5;
            let tenant = entries(export, "tenants").filter(|tenant| text(tenant, "/name") == login.tenant);
            tenant
                .flat_map(|tenant| entries(tenant, "extensions"))
                .any(|one| text(one, "/password_digest/md5") == digest)
        };
        let has_password = |email: &str, password: &str| {
            let users = entries(export, "tenants").chain([export]).flat_map(|owner| entries(owner, "users"));
            let mut hashes =
                users.filter(|user| text(user, "/email") == email).map(|user| text(user, "/password_hash"));
            hashes.any(|hash| HostEnv.hash_password(password, hash) == hash)
        };
        let is_changed =
            |email: &&str| self.sample_password.as_ref().is_some_and(|own| !has_password(email, own));
        let extensions = self.extensions.iter().filter(|login| !is_current(login)).map(Login::address);
        extensions.chain(sample_users.iter().copied().filter(is_changed).map(str::to_owned)).collect()
    }

    /// Loads the credentials of an earlier run, if any.
    pub(super) fn load(layout: &Layout) -> anyhow::Result<Option<Credentials>> {
        let path = path(layout);
        match fs::read(&path) {
            Ok(bytes) => {
                Ok(Some(serde_json::from_slice(&bytes).with_context(|| path.display().to_string())?))
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).with_context(|| path.display().to_string()),
        }
    }

    /// Writes the file atomically, with mode 0600.
    pub(super) fn save(&self, layout: &Layout) -> anyhow::Result<()> {
        let path = path(layout);
        let draft = path.with_extension("json.new");
        let mut text = serde_json::to_vec_pretty(self)?;
        text.push(b'\n');
        let _ = fs::remove_file(&draft);
        let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&draft);
        let written = file.and_then(|mut file| file.write_all(&text).and_then(|()| file.sync_all()));
        written.and_then(|()| fs::rename(&draft, &path)).with_context(|| path.display().to_string())
    }

    /// Updates the logins from an apply file. For each tenant whose extensions the file lists, keeps only those with a
    /// known password.
    pub(super) fn take_from(&mut self, wanted: &ApplyFile) {
        for tenant in wanted.tenants.iter().flatten() {
            let name = tenant.own.key();
            let known = self.extensions.iter().find(|login| login.tenant == name).map(|login| &login.domain);
            let domain =
                tenant.own.text("domain").or(known.map(String::as_str)).unwrap_or_default().to_owned();
            let Some(extensions) = &tenant.extensions else { continue };
            let (others, former): (Vec<Login>, Vec<Login>) =
                std::mem::take(&mut self.extensions).into_iter().partition(|login| login.tenant != name);
            self.extensions = others;
            for extension in extensions {
                let number = extension.key();
                let kept = former.iter().find(|login| login.number == number);
                let kept =
                    kept.filter(|_| !extension.has("password_digest")).map(|login| login.password.as_str());
                if let Some(password) = extension.text("password").or(kept) {
                    let (tenant, password) = (name.clone(), password.to_owned());
                    self.extensions.push(Login { tenant, domain: domain.clone(), number, password });
                }
            }
        }
    }
}

fn path(layout: &Layout) -> PathBuf {
    layout.dir.join("credentials.json")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_password_is_outdated() {
        let login = |number: &str| Login {
            tenant: "acme".into(),
            domain: "acme.example".into(),
            number: number.into(),
            password: "first".into(),
        };
        let extensions = vec![login("101"), login("102")];
        let credentials =
            Credentials { extensions, sample_password: Some("first".into()), ..Credentials::default() };
        let extension = |number, password| serde_json::json!({"password_digest": HostEnv.digests(number, "acme.example", password)});
        let user = |email: &str, password| serde_json::json!({"email": email, "password_hash": HostEnv.hash_password(password, "")});
        let acme = serde_json::json!({"name": "acme", "users": [user("ben@acme.example", "second")],
            "extensions": [extension("101", "second"), extension("102", "first")]});
        let export = serde_json::json!({"tenants": [acme], "users": [user("ops@example.com", "first")]});
        let outdated = credentials.outdated_in(&export, &["ops@example.com", "ben@acme.example"]);
        assert_eq!(outdated, ["101@acme.example", "ben@acme.example"]);
    }

    #[test]
    fn logins_take_passwords_from_the_apply_file_and_keep_known_ones() {
        let file = serde_json::json!({"tenants": [{"name": "acme", "domain": "acme.example", "extensions": [
            {"number": "1", "password": "new"}, {"number": "2"},
                {"number": "3", "password_digest": {"md5": "d", "sha256": ""}}]}]});
        let wanted: ApplyFile = serde_json::from_value(file).unwrap();
        let login = |tenant: &str, number: &str, password: &str| Login {
            tenant: tenant.into(),
            domain: format!("{tenant}.example"),
            number: number.into(),
            password: password.into(),
        };
        let former = ["1", "2", "3", "4"].map(|number| login("acme", number, "old"));
        let extensions = [&[login("globex", "1", "other")][..], &former].concat();
        let mut credentials = Credentials { admin_token: "t".into(), extensions, ..Credentials::default() };
        credentials.take_from(&wanted);
        let expected = [login("globex", "1", "other"), login("acme", "1", "new"), login("acme", "2", "old")];
        assert!(credentials.extensions == expected);
    }
}
