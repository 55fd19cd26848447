//! A fake of the redirect service in Yealink's YMCS API v2.

use serde_json::{Value, json};

use crate::redirect::{
    CLIENT_ID, CLIENT_SECRET, FOREIGN_SERIAL, RedirectAccount, RedirectedPhone, plain_mac,
};
use crate::wire::{Call, Outcome, Reply, items, random_id, text};

pub(crate) fn answer(account: &mut RedirectAccount, call: &Call) -> Outcome {
    if call.header("timestamp").parse::<u64>().is_err() || call.header("nonce").is_empty() {
        return Err(error(400, "900400", "The headers timestamp and nonce are required"));
    }
    let body = call.json();
    match (call.method.as_str(), call.segments().as_slice()) {
        ("POST", ["v2", "token"]) => log_in(account, call, &body),
        _ if !account.knows_token(call.bearer()) => Err(error(401, "900401", "The token is not valid")),
        ("POST", ["v2", "rps", "devices"]) => add(account, &body),
        ("POST", ["v2", "rps", "addDevicesByMac"]) => {
            Err(error(403, "900403", "The account needs serial numbers"))
        }
        ("POST", ["v2", "rps", "listDevices"]) => Ok((200, list(account, &body))),
        ("POST", ["v2", "rps", "delDevices"]) => Ok((200, delete(account, &body))),
        _ => Err(error(404, "900404", "The resource does not exist")),
    }
}

fn log_in(account: &mut RedirectAccount, call: &Call, body: &Value) -> Outcome {
    if !call.has_basic_auth(CLIENT_ID, CLIENT_SECRET) || text(body, "/grant_type") != "client_credentials" {
        return Err(error(401, "900401", "The client credentials are not valid"));
    }
    Ok((200, json!({"access_token": account.issue_token(), "token_type": "bearer", "expires_in": 3600})))
}

fn add(account: &mut RedirectAccount, body: &Value) -> Outcome {
    let field = |pointer| text(body, pointer).to_owned();
    let (serial, url) = (field("/sn"), field("/uniqueServerUrl"));
    let mac = plain_mac(text(body, "/mac")).filter(|_| !serial.is_empty());
    let mac = mac.ok_or_else(|| error(400, "900400", "mac and sn are required"))?;
    if serial == FOREIGN_SERIAL {
        return Err(error(400, "800004", "The device belongs to another enterprise"));
    }
    if account.phones.contains_key(&mac) {
        return Err(error(400, "800003", "The device already exists"));
    }
    let phone = RedirectedPhone { id: random_id(), serial, url };
    let added = view(&mac, &phone);
    account.phones.insert(mac, phone);
    Ok((201, added))
}

fn list(account: &RedirectAccount, body: &Value) -> Value {
    let wanted = plain_mac(text(body, "/filter/mac")).unwrap_or_default();
    let phones = account.phones.iter().filter(|(mac, _)| mac.contains(&wanted));
    let phones: Vec<Value> = phones.map(|(mac, phone)| view(mac, phone)).collect();
    json!({"skip": 0, "total": phones.len(), "data": phones})
}

fn delete(account: &mut RedirectAccount, body: &Value) -> Value {
    let (ids, before) = (items(body, "/deviceIds"), account.phones.len());
    let by_mac = text(body, "/deviceIdType") == "mac";
    let names = |id: &str, mac: &str, phone: &RedirectedPhone| match by_mac {
        true => plain_mac(id).as_deref() == Some(mac),
        false => id == phone.id,
    };
    account.phones.retain(|mac, phone| !ids.iter().filter_map(Value::as_str).any(|id| names(id, mac, phone)));
    let deleted = before - account.phones.len();
    json!({"total": ids.len(), "successCount": deleted, "failureCount": ids.len() - deleted, "errors": []})
}

fn view(mac: &str, phone: &RedirectedPhone) -> Value {
    json!({"id": phone.id, "mac": mac, "sn": phone.serial, "uniqueServerUrl": phone.url})
}

fn error(status: u16, code: &str, message: &str) -> Reply {
    (status, json!({"code": code, "requestId": random_id(), "message": message}))
}
