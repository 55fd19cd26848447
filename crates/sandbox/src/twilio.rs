//! A fake of the Twilio APIs for numbers, pricing, trunking, porting and SMS. Their four hosts share one base URL here.

mod numbers;
mod porting;

use std::collections::BTreeSet;

use serde_json::json;

use crate::sms::{SentSms, UNSUBSCRIBED};
use crate::supplier::{Block, REGULATED_COUNTRY, SipConnection, SupplierAccount};
use crate::wire::{Call, Outcome, Pairs, Reply, random_id};

pub const ACCOUNT_SID: &str = "AC00000000000000000000000000000000";
pub const AUTH_TOKEN: &str = "sandbox-auth-token";
/// The account's approved regulatory bundle.
pub const BUNDLE_SID: &str = "BU00000000000000000000000000000000";
/// The bundle's document, and the address in it.
const DOCUMENT_SID: &str = "RD00000000000000000000000000000000";
const BUNDLE_ADDRESS_SID: &str = "AD00000000000000000000000000000000";

const STOCK: [Block; 3] = [
    Block { prefix: "+4416149602", locality: "Manchester", area: "161", monthly: "1.15" },
    Block { prefix: "+131255501", locality: "Chicago", area: "312", monthly: "1.15" },
    Block { prefix: "+4930231251", locality: "Berlin", area: "30", monthly: "1.35" },
];

#[derive(Default)]
pub(crate) struct Twilio {
    pub(crate) account: SupplierAccount,
    /// The SIDs of the account's addresses and documents.
    records: BTreeSet<String>,
}

impl Twilio {
    pub(crate) fn answer(&mut self, call: &Call) -> Outcome {
        if !call.has_basic_auth(ACCOUNT_SID, AUTH_TOKEN) {
            return Err(error(401, 20003, "Authenticate"));
        }
        match (call.method.as_str(), call.segments().as_slice()) {
            ("POST", ["2010-04-01", "Accounts", ACCOUNT_SID, "Messages.json"]) => self.send_sms(&call.form()),
            (_, ["2010-04-01", "Accounts", ACCOUNT_SID, rest @ ..]) => self.answer_numbers(call, rest),
            (_, ["v1", "Porting", rest @ ..]) => self.answer_porting(call, rest),
            ("GET", ["v2", "RegulatoryCompliance", rest @ ..]) => compliance(&call.query, rest),
            ("GET", ["v1", "PhoneNumbers", "Countries", country]) => prices(country),
            ("POST", ["v1", "Documents"]) => {
                require(&call.multipart(), &["document_type", "File"])?;
                Ok((201, json!({"sid": self.add_record("RD")})))
            }
            ("POST", ["v1", "Trunks"]) => {
                let name = call.form().get("FriendlyName").into();
                let added = SipConnection { id: sid("TK"), name, targets: Vec::new() };
                self.account.connections.push(added.clone());
                Ok((201, trunk(&added)))
            }
            ("GET", ["v1", "Trunks"]) => {
                let trunks: Vec<_> = self.account.connections.iter().map(trunk).collect();
                Ok((200, json!({"trunks": trunks, "meta": {"next_page_url": null}})))
            }
            (_, ["v1", "Trunks", id, "OriginationUrls"]) => self.answer_origination_urls(call, id),
            _ => Err(not_found()),
        }
    }

    fn send_sms(&mut self, form: &Pairs) -> Outcome {
        require(form, &["From", "To", "Body"])?;
        let [from, to, text, callback] =
            ["From", "To", "Body", "StatusCallback"].map(|name| form.get(name).to_owned());
        if to == UNSUBSCRIBED {
            return Err(error(400, 21610, "The recipient has unsubscribed."));
        }
        // The fragment holds connection settings. Twilio neither sends nor signs it.
        let webhook_url = callback.split('#').next().unwrap_or_default().to_owned();
        let id = sid("SM");
        self.account.messages.push(SentSms { id: id.clone(), from, to, text, webhook_url });
        Ok((201, json!({"sid": id, "account_sid": ACCOUNT_SID, "status": "queued"})))
    }

    fn add_record(&mut self, kind: &str) -> String {
        let id = sid(kind);
        self.records.insert(id.clone());
        id
    }

    fn answer_origination_urls(&mut self, call: &Call, id: &str) -> Outcome {
        let trunk = self.account.connections.iter_mut().find(|trunk| trunk.id == id).ok_or_else(not_found)?;
        if call.method == "GET" {
            let urls: Vec<_> =
                trunk.targets.iter().map(|url| json!({"sip_url": url, "enabled": true})).collect();
            return Ok((200, json!({"origination_urls": urls, "meta": {"next_page_url": null}})));
        }
        let form = call.form();
        require(&form, &["Enabled", "FriendlyName", "Priority", "SipUrl", "Weight"])?;
        if !form.get("SipUrl").starts_with("sip:") {
            return Err(error(400, 20001, "SipUrl must use the sip scheme"));
        }
        trunk.targets.push(form.get("SipUrl").into());
        Ok((201, json!({"sid": sid("OU"), "trunk_sid": id, "sip_url": form.get("SipUrl")})))
    }
}

fn compliance(query: &Pairs, path: &[&str]) -> Outcome {
    let body = match path {
        ["Regulations"] => {
            let regulation = json!({"iso_country": REGULATED_COUNTRY, "number_type": "local",
                "requirements": {"end_user": [{"type": "business"}], "supporting_document": [[{"type": "document"}]]}});
            json!({"results": query.allows("IsoCountry", REGULATED_COUNTRY).then_some(regulation).as_slice()})
        }
        ["Bundles", BUNDLE_SID, "ItemAssignments"] => {
            json!({"results": [{"object_sid": sid("IT")}, {"object_sid": DOCUMENT_SID}]})
        }
        ["SupportingDocuments", DOCUMENT_SID] => {
            json!({"sid": DOCUMENT_SID, "attributes": {"address_sids": [BUNDLE_ADDRESS_SID]}})
        }
        _ => return Err(not_found()),
    };
    Ok((200, body))
}

fn prices(country: &str) -> Outcome {
    let monthly = STOCK.iter().find(|block| block.country() == country).ok_or_else(not_found)?.monthly;
    let price = json!({"number_type": "local", "base_price": monthly, "current_price": monthly});
    Ok((200, json!({"iso_country": country, "price_unit": "USD", "phone_number_prices": [price]})))
}

fn trunk(trunk: &SipConnection) -> serde_json::Value {
    json!({"sid": trunk.id, "account_sid": ACCOUNT_SID, "friendly_name": trunk.name})
}

fn sid(kind: &str) -> String {
    format!("{kind}{}", random_id())
}

pub(crate) fn number_sid() -> String {
    sid("PN")
}

fn require(form: &Pairs, names: &[&str]) -> Result<(), Reply> {
    let missing = names.iter().find(|name| form.get(name).is_empty());
    missing.map_or(Ok(()), |name| {
        Err(error(400, 20001, &format!("Missing required parameter {name} in the post body")))
    })
}

fn error(status: u16, code: u32, message: &str) -> Reply {
    (status, json!({"code": code, "message": message, "status": status}))
}

fn not_found() -> Reply {
    error(404, 20404, "The requested resource was not found")
}
