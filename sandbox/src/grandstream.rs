//! A fake of the device API of Grandstream's GDMS. It reports most failures with the status 200.

use md5::{Digest, Md5};
use ring::digest::{SHA256, digest};
use serde_json::{Value, json};

use crate::redirect::{CLIENT_ID, CLIENT_SECRET, FOREIGN_SERIAL, RedirectAccount, RedirectedPhone, plain_mac};
use crate::wire::{Call, Outcome, Pairs, Reply, hex, random_id, text};

pub const USERNAME: &str = "sandbox";
pub const PASSWORD: &str = "sandbox-password";
pub const SITE: &str = "3345";

pub(crate) fn answer(account: &mut RedirectAccount, call: &Call) -> Outcome {
    let (segments, body) = (call.segments(), call.json());
    match segments.strip_prefix(&["oapi"]).unwrap_or(&segments) {
        ["oauth", "token"] => log_in(account, &Pairs([call.query.0.clone(), call.form().0].concat())),
        _ if !account.knows_token(call.query.get("access_token")) => Err((401, json!({"error": "invalid_token"}))),
        _ if call.query.number("timestamp").is_none() || call.query.get("signature") != signature(call) => {
            Err(failure(40003, "The signature is not valid"))
        }
        ["v1.0.0", "device", "add"] => Ok(each_device(&body, |device| add(account, device))),
        ["v1.0.0", "device", "delete"] => Ok(each_device(&body, |device| delete(account, device))),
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

/// The signature covers the sorted query with the client's credentials, and the hash of a body.
fn signature(call: &Call) -> String {
    let query = call.query.0.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let mut fields: Vec<(&str, &str)> = query.filter(|(name, _)| *name != "signature").collect();
    fields.extend([("client_id", CLIENT_ID), ("client_secret", CLIENT_SECRET)]);
    fields.sort_unstable();
    fields.dedup();
    let mut parts: Vec<String> = fields.iter().map(|(name, value)| format!("{name}={value}")).collect();
    parts.extend((!call.body.is_empty()).then(|| sha256(&call.body)));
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
    let (mac, serial) = (plain_mac(text(device, "/mac")).ok_or("The MAC address is not valid")?, text(device, "/sn"));
    let site = device.get("siteId").map(Value::to_string).unwrap_or_default();
    match serial {
        _ if site.trim_matches('"') != SITE => return Err("The site does not exist"),
        "" => return Err("The serial number does not match"),
        FOREIGN_SERIAL => return Err("The device belongs to another account"),
        _ if account.phones.contains_key(&mac) => return Err("The device already exists"),
        _ => {}
    }
    let [url, username, password] = Default::default();
    account.phones.insert(mac, RedirectedPhone { id: random_id(), serial: serial.into(), url, username, password });
    Ok(())
}

fn delete(account: &mut RedirectAccount, device: &Value) -> Result<(), &'static str> {
    let mac = plain_mac(device.as_str().unwrap_or(text(device, "/mac"))).unwrap_or_default();
    account.phones.remove(&mac).map(drop).ok_or("The device does not exist")
}

fn list(account: &RedirectAccount, body: &Value) -> Reply {
    let wanted = plain_mac(text(body, "/mac")).unwrap_or_default();
    let phones = account.phones.iter().filter(|(mac, _)| mac.contains(&wanted));
    let phones: Vec<Value> = phones.map(|(mac, phone)| json!({"mac": mac, "sn": phone.serial, "siteId": SITE})).collect();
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
