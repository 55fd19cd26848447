//! A fake of the device API of Grandstream's GDMS. It reports most failures with the status 200.

use md5::{Digest, Md5};
use ring::digest::{SHA256, digest};
use serde_json::{Value, json};

use crate::redirect::{
    CLIENT_ID, CLIENT_SECRET, FOREIGN_SERIAL, RedirectAccount, RedirectedPhone, plain_mac,
};
use crate::wire::{Call, Outcome, Pairs, Reply, hex, random_id, text};

pub const USERNAME: &str = "sandbox";
pub const PASSWORD: &str = "sandbox-password";
pub const SITE: &str = "3345";

pub(crate) fn answer(account: &mut RedirectAccount, call: &Call) -> Outcome {
    let (segments, body) = (call.segments(), call.json());
    match segments.strip_prefix(&["oapi"]).unwrap_or(&segments) {
        ["oauth", "token"] => log_in(account, &Pairs([call.query.0.clone(), call.form().0].concat())),
        _ if !account.knows_token(call.query.get("access_token")) => {
            Err((401, json!({"error": "invalid_token"})))
        }
        _ if call.query.number("timestamp").is_none() || call.query.get("signature") != signature(call) => {
            Err(failure(40003, "The signature is not valid"))
        }
        ["v1.0.0", "device", "add"] => Ok(each_device(&body, |device| add(account, device))),
        ["v1.0.0", "device", "config", "xml"] => configure(account, call),
        ["v1.0.0", "device", "list"] => Ok(list(account, &body)),
        _ => Err((404, json!({"error": "not_found"}))),
    }
}

fn log_in(account: &mut RedirectAccount, fields: &Pairs) -> Outcome {
    let password = sha256(hex(&Md5::digest(PASSWORD)).as_bytes());
    let expected = [
        ("grant_type", "password"),
        ("client_id", CLIENT_ID),
        ("client_secret", CLIENT_SECRET),
        ("username", USERNAME),
        ("password", password.as_str()),
    ];
    if expected.iter().any(|(name, value)| fields.get(name) != *value) {
        return Err((400, json!({"error": "invalid_grant", "error_description": "Bad credentials"})));
    }
    Ok((200, json!({"access_token": account.issue_token(), "token_type": "bearer", "expires_in": 3600})))
}

/// The signature covers the sorted query, form fields and client credentials, and then the hash of a JSON body. An
/// uploaded file counts with its MD5 hash.
fn signature(call: &Call) -> String {
    let mut form = call.multipart().0;
    for (_, file) in form.iter_mut().filter(|(name, _)| name == "xml") {
        *file = hex(&Md5::digest(file.as_bytes()));
    }
    let query = call.query.0.iter().chain(&form).map(|(name, value)| (name.as_str(), value.as_str()));
    let mut fields: Vec<(&str, &str)> = query.filter(|(name, _)| *name != "signature").collect();
    fields.extend([("client_id", CLIENT_ID), ("client_secret", CLIENT_SECRET)]);
    fields.sort_unstable();
    fields.dedup();
    let mut parts: Vec<String> = fields.iter().map(|(name, value)| format!("{name}={value}")).collect();
    parts.extend((!call.json().is_null()).then(|| sha256(&call.body)));
    sha256(format!("&{}&", parts.join("&")).as_bytes())
}

/// Runs an operation on each device of a list. `retCode` is 0 even if it fails for all of them.
fn each_device(body: &Value, mut operation: impl FnMut(&Value) -> Result<(), &'static str>) -> Reply {
    let Some(devices) = body.as_array() else { return failure(50005, "The body must be a list") };
    let refused = |device: &Value| {
        let why = operation(device).err()?;
        Some(json!({"mac": text(device, "/mac"), "sn": text(device, "/sn"), "errorMsg": why}))
    };
    let errors: Vec<Value> = devices.iter().filter_map(refused).collect();
    let (total, failed) = (devices.len(), errors.len());
    success(json!({"total": total, "success": total - failed, "failure": failed, "errorDeviceList": errors}))
}

fn add(account: &mut RedirectAccount, device: &Value) -> Result<(), &'static str> {
    let (mac, serial) =
        (plain_mac(text(device, "/mac")).ok_or("The MAC address is not valid")?, text(device, "/sn"));
    let site = device.get("siteId").map(Value::to_string).unwrap_or_default();
    match serial {
        _ if site.trim_matches('"') != SITE => return Err("The site does not exist"),
        "" => return Err("The serial number does not match"),
        FOREIGN_SERIAL => return Err("The device belongs to another account"),
        _ if account.phones.contains_key(&mac) => return Err("The device already exists"),
        _ => {}
    }
    account
        .phones
        .insert(mac, RedirectedPhone { id: random_id(), serial: serial.into(), url: String::new() });
    Ok(())
}

/// Reads a phone's provisioning server from its configuration: P212 is the protocol, and P237 the path.
fn configure(account: &mut RedirectAccount, call: &Call) -> Outcome {
    let form = call.multipart();
    let phone = plain_mac(form.get("mac")).and_then(|mac| account.phones.get_mut(&mac));
    let phone = phone.ok_or_else(|| failure(30002, "The device does not exist"))?;
    let value =
        |tag: &str| form.get("xml").split_once(tag)?.1.split('<').next().filter(|value| !value.is_empty());
    let scheme = if value("<P212>") == Some("1") { "http" } else { "https" };
    phone.url = value("<P237>").map(|path| format!("{scheme}://{path}")).unwrap_or_default();
    Ok(success(Value::Null))
}

fn list(account: &RedirectAccount, body: &Value) -> Reply {
    let wanted = plain_mac(text(body, "/mac")).unwrap_or_default();
    let phones = account.phones.iter().filter(|(mac, _)| mac.contains(&wanted));
    let phones: Vec<Value> =
        phones.map(|(mac, phone)| json!({"mac": mac, "sn": phone.serial, "siteId": SITE})).collect();
    success(json!({"total": phones.len(), "result": phones}))
}

fn success(data: Value) -> Reply {
    (200, json!({"retCode": 0, "msg": "", "data": data}))
}

fn failure(code: u32, message: &str) -> Reply {
    (200, json!({"retCode": code, "msg": message, "data": null}))
}

fn sha256(bytes: &[u8]) -> String {
    hex(digest(&SHA256, bytes).as_ref())
}
