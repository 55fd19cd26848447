//! FusionPBX's provisioning path, for the phones of a tenant that has `old_provisioning`.
//!
//! The path and its many spellings are another product's, so it is not in the OpenAPI document. Until the hand-over, a
//! file has no SIP login, server or provisioning URL: the phone keeps its own, and so can return to the old system.

mod http_auth;

use std::net::IpAddr;
use std::time::Instant;

use axum::http::{HeaderMap, Method, Uri, header};
use axum::response::Response;
use axum::routing::get;
use axum::{Extension, Router};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::client_network::ClientNetwork;
use tandem_api_core::connections::ConnectionSlot;
use tandem_api_core::console_session::check_backoff;
use tandem_api_core::login::ThrottleKey;
use tandem_api_core::problem::Problem;
use tandem_state::config::{Device, Kind, OldProvisioning, Resource as _};
use tandem_state::{State, TenantId};

use self::http_auth::{Client, Login};
use super::template::Template;
use super::variables::DeviceVariables;
use super::{DeviceRequest, configuration, phone_book, refused, respond};

pub(crate) fn routes() -> Router<Api> {
    let paths = ["/app/provision", "/app/provision/", "/app/provision/{*file}"];
    paths.into_iter().fold(Router::new(), |router, path| router.route(path, get(serve)))
}

#[derive(Debug, Default, Deserialize)]
struct Parameters {
    /// Newer versions call it `address`.
    #[serde(alias = "address")]
    mac: Option<String>,
    file: Option<String>,
}

/// The file that a phone requests.
#[derive(Debug, PartialEq, Eq)]
struct Wanted {
    mac: String,
    /// Empty for the phone's only configuration file.
    file: String,
}

impl Wanted {
    /// `None` for a file that all phones of a model share.
    fn of(uri: &Uri, user_agent: &str) -> Option<Wanted> {
        let Parameters { mac, file } = tandem_api_core::query::parse_uri(uri).ok()?;
        let last = uri.path().rsplit('/').next().filter(|name| !matches!(*name, "index.php" | "provision"));
        let file = file.or(last.map(str::to_owned)).unwrap_or_default();
        // Yealink ends its `User-Agent` with the MAC address, and its URL of the phone book has none.
        let announced = user_agent.rsplit(' ').next().filter(|_| file.is_empty() || is_phone_book(&file));
        let mac = (mac.and_then(|mac| mac_in(&Device::normalize_key(&mac))))
            .or_else(|| mac_in(uri.path()))
            .or_else(|| mac_in(&Device::normalize_key(announced?)))?;
        let file = file.replace("{$mac}", &mac).replace("{$address}", &mac);
        Some(Wanted { mac, file })
    }

    fn template(&self, device: &Device) -> Option<Template> {
        let mut own = Template::all().filter(|template| template.file_of(device).is_some());
        let stem = self.file.strip_suffix(".xml").or(self.file.strip_suffix(".cfg")).unwrap_or(&self.file);
        if device.vendor != "poly" && (stem.is_empty() || Device::normalize_key(stem) == self.mac) {
            return own.next();
        }
        own.find(|template| template.mac_in(&self.file).as_ref() == Some(&self.mac))
    }
}

/// The first MAC address in a text, also after the `pb` of a phone book's folder. The names of common files, such as
/// `y000000000028.cfg`, start with zeros.
fn mac_in(text: &str) -> Option<String> {
    let mut runs = text.split(|c: char| !c.is_ascii_hexdigit());
    let found = runs.find_map(|run| run.get(run.len().checked_sub(12).filter(|more| *more <= 1)?..));
    found.filter(|mac| !mac.starts_with("000000")).map(str::to_ascii_lowercase)
}

fn is_phone_book(file: &str) -> bool {
    file.contains("phonebook") || file.contains("directory")
}

/// The device with this MAC address, if the path is open for its tenant.
fn find<'a>(view: &'a State, mac: &str) -> Option<(TenantId, &'a Device, &'a OldProvisioning)> {
    let (owner, _) = view.index().claims.get(&(Kind::Device, mac.to_owned()))?;
    let tenant = view.tenant(*owner).filter(|tenant| !tenant.is_staged())?;
    let settings = tenant.old_provisioning.as_deref().filter(|settings| settings.is_open(view.time))?;
    Some((*owner, view.find::<Device>(*owner, mac).filter(|device| !device.is_app())?, settings))
}

async fn serve(
    api: Shared,
    Extension(connection): Extension<ConnectionSlot>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let text_of = |name: header::HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let Some(wanted) = Wanted::of(&uri, text_of(header::USER_AGENT).unwrap_or_default()) else {
        return Err(Problem::not_found("no such file"));
    };
    let (mut view, from) = (api.cluster.view(), connection.source());
    let client = Client { cluster: &api.cluster, from, now: view.time };
    let Some(authorization) = text_of(header::AUTHORIZATION) else { return Ok(client.challenge(false)) };
    // Another node may just have handed the phone over.
    if find(&view, &wanted.mac).is_some_and(|(_, _, settings)| settings.hand_over) {
        view = api.consistent_view().await?;
    }
    let (found, keys) = (find(&view, &wanted.mac), throttle_keys(from, &wanted.mac));
    check_backoff(&api, &keys)?;
    if view.registrations.is_banned(from, view.time) {
        return Err(refused("banned"));
    }
    let login = client.verify(authorization, (&method, &uri), found.map(|(_, _, settings)| settings));
    let (Login::Right, Some((owner, device, settings))) = (login, found) else {
        if login == Login::Wrong {
            // The phones of a closed path must not lock out the others in their office.
            let (counted, reason) = if found.is_some() { (2, "wrong_secret") } else { (1, "unknown_phone") };
            api.login_throttle.record_failure(keys.get(..counted).unwrap_or_default(), Instant::now());
            metrics::counter!("tandem_provision_refused_total", "reason" => reason).increment(1);
        }
        return Ok(client.challenge(login == Login::Stale));
    };
    if is_phone_book(&wanted.file) {
        return phone_book::whole(view.clone(), owner, device.vendor.clone()).await;
    }
    let template = wanted.template(device).ok_or_else(|| Problem::not_found("no such file"))?;
    let network = ClientNetwork::of(&connection, &headers);
    if settings.hand_over {
        // All phones know the old login, so it must not reveal the password of a phone in use.
        if device.fetched.is_some() {
            return Err(refused("link_used"));
        }
        let request = DeviceRequest { template, owner, device, one_time_token: None };
        return configuration(&api, &view, &method, request, network).await;
    }
    without_account(&view, owner, device, template)
}

fn throttle_keys(from: IpAddr, mac: &str) -> [ThrottleKey; 2] {
    [
        ThrottleKey::NetworkAndAccount(from, format!("provisioning of {mac}")),
        ThrottleKey::Account(format!("provisioning from {from}")),
    ]
}

fn without_account(
    view: &State,
    owner: TenantId,
    device: &Device,
    template: Template,
) -> Result<Response, Problem> {
    // A Poly resets each setting that its files omit. Without a file, it keeps them all.
    if device.vendor == "poly" {
        return Err(Problem::not_found("no such file"));
    }
    let variables = DeviceVariables::of(view, owner, device, ClientNetwork(None))
        .ok_or_else(|| super::unserved(device))?;
    let text = template.render(&variables.keeping_account())?;
    metrics::counter!("tandem_provision_fetched_total", "vendor" => device.vendor.clone()).increment(1);
    Ok(respond(template, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mac_address_is_found_in_each_form_of_the_path() {
        let yealink = "Yealink SIP-T54W 96.86.0.70 00:15:65:aa:bb:cc";
        for (path, user_agent, file) in [
            ("/001565AABBCC.cfg", "", Some("001565AABBCC.cfg")),
            ("/cfg001565aabbcc.xml", "", Some("cfg001565aabbcc.xml")),
            ("/snomD785-001565AABBCC.htm", "", Some("snomD785-001565AABBCC.htm")),
            ("?mac=00-15-65-aa-bb-cc", "", Some("")),
            ("/index.php?address=001565aabbcc&file=%7B%24mac%7D.cfg", "", Some("001565aabbcc.cfg")),
            ("/pb001565aabbcc/phonebook.xml", "", Some("phonebook.xml")),
            ("/?file=directory.xml&contacts=extensions", yealink, Some("directory.xml")),
            ("/y000000000096.cfg", yealink, None),
            ("/000000000000.cfg", "", None),
        ] {
            let uri: Uri = format!("/app/provision{path}").parse().unwrap();
            let expected = file.map(|file| Wanted { mac: "001565aabbcc".into(), file: file.into() });
            assert_eq!(Wanted::of(&uri, user_agent), expected, "{path}");
        }
    }
}
