//! The Twilio API: forms with basic authentication, on several hosts. Orders are synchronous.

mod numbers;
mod porting;
#[cfg(test)]
mod tests;

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::config::{NumberSupplier, PostalAddress};
use tandem_transport::http::{HttpClient, Policy};

use self::numbers::NumberType;
use super::api::{Destination, NumberRequest, OwnedNumber, Purchase, Supplier};
use super::country::country_of;
use super::error::{BAD_ADDRESS, BAD_ANSWERS, Refusals, Result, declined, exchange, required, required_list};
use crate::wire::{items, text, without_blanks};

/// The largest page of a list.
const PAGE_SIZE: (&str, &str) = ("PageSize", "1000");

pub struct Twilio(pub NumberSupplier, pub HttpClient);

impl Twilio {
    /// Starts a request to a subdomain of `twilio.com`. A configured URL stands for all of them.
    fn request(&self, method: Method, subdomain: &str, path: &str) -> Result<RequestBuilder> {
        let url = match self.0.url.trim_end_matches('/') {
            "" | "https://api.twilio.com" => format!("https://{subdomain}.twilio.com{path}"),
            base => format!("{base}{path}"),
        };
        Ok(self
            .1
            .request(Policy::Provider, method, &url)?
            .basic_auth(&self.0.account, Some(&self.0.api_key.0)))
    }

    fn account(&self, method: Method, resource: &str) -> Result<RequestBuilder> {
        self.request(method, "api", &format!("/2010-04-01/Accounts/{}/{resource}.json", self.0.account))
    }

    /// Posts a flat JSON object as a form.
    async fn post(&self, resource: &str, form: &Value) -> Result<Value> {
        exchange(self.account(Method::POST, resource)?.form(form)).await
    }

    /// The numbers of one type that match a search. A country that lacks the type responds with 404.
    async fn available(&self, kind: NumberType, search: &NumberSearch) -> Result<Vec<Value>> {
        let Some(country) = country_of(&search.prefix) else { return Ok(Vec::new()) };
        let request =
            self.account(Method::GET, &format!("AvailablePhoneNumbers/{country}/{}", kind.resource))?;
        match exchange(request.query(&numbers::search_query(search))).await.unless_missing()? {
            Some(body) => required_list(&body, "/available_phone_numbers"),
            None => Ok(Vec::new()),
        }
    }

    async fn available_by_type(&self, search: &NumberSearch) -> Result<[(NumberType, Vec<Value>); 3]> {
        let [local, mobile, toll_free] = numbers::TYPES;
        let found = tokio::try_join!(
            self.available(local, search),
            self.available(mobile, search),
            self.available(toll_free, search)
        )?;
        Ok([(local, found.0), (mobile, found.1), (toll_free, found.2)])
    }

    async fn prices(&self, prefix: &str) -> Result<Value> {
        let Some(country) = country_of(prefix) else { return Ok(Value::Null) };
        exchange(self.request(Method::GET, "pricing", &format!("/v1/PhoneNumbers/Countries/{country}"))?)
            .await
    }

    async fn create_address(&self, address: &PostalAddress, is_for_emergencies: bool) -> Result<String> {
        required(&self.post("Addresses", &numbers::address_form(address, is_for_emergencies)).await?, "/sid")
    }

    /// Reads a resource of the regulatory compliance API.
    async fn compliance(&self, path: &str, query: &[(&str, &str)]) -> Result<Value> {
        let request = self.request(Method::GET, "numbers", &format!("/v2/RegulatoryCompliance/{path}"))?;
        exchange(request.query(query)).await
    }

    async fn needs_bundle(&self, number: &str, kind: NumberType) -> Result<bool> {
        let Some(country) = country_of(number).filter(|one| !matches!(*one, "US" | "CA")) else {
            return Ok(false);
        };
        let listed = self.compliance("Regulations", &[("IsoCountry", country)]).await?;
        Ok(items(&listed, "/results").iter().any(|one| kind.is_regulated_by(one)))
    }

    /// The address of one of a bundle's documents. With a bundle, Twilio takes no other.
    async fn address_in(&self, bundle: &str) -> Result<Option<String>> {
        if !bundle.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            return Err(declined(BAD_ANSWERS));
        }
        let assigned = self.compliance(&format!("Bundles/{bundle}/ItemAssignments"), &[]).await;
        for item in required_list(&assigned.or_decline(BAD_ANSWERS)?, "/results")? {
            let sid = text(&item, "/object_sid");
            if sid.starts_with("RD") {
                let document = self.compliance(&format!("SupportingDocuments/{sid}"), &[]).await?;
                if let Ok(address) = required(&document, "/attributes/address_sids/0") {
                    return Ok(Some(address));
                }
            }
        }
        Ok(None)
    }

    async fn incoming(&self, filter: (&str, &str)) -> Result<Vec<Value>> {
        let request = self.account(Method::GET, "IncomingPhoneNumbers")?.query(&[filter]);
        required_list(&exchange(request).await?, "/incoming_phone_numbers")
    }

    /// Returns the member of a trunking collection whose `field` has a value, or creates one from `form`.
    async fn find_or_create(
        &self,
        path: &str,
        (list, field, value): (&str, &str, &str),
        form: &Value,
    ) -> Result<Value> {
        let listed = exchange(self.request(Method::GET, "trunking", path)?.query(&[PAGE_SIZE])).await;
        let listed = listed.unless_refused("list trunks")?.unwrap_or_default();
        if let Some(known) = items(&listed, list).iter().find(|one| text(one, field) == value) {
            return Ok(known.clone());
        }
        exchange(self.request(Method::POST, "trunking", path)?.form(form)).await
    }
}

impl Supplier for Twilio {
    async fn search(&self, search: &NumberSearch) -> Result<Vec<NumberOffer>> {
        let (found, prices) = tokio::join!(self.available_by_type(search), self.prices(&search.prefix));
        // Numbers can be sold although their cost is unknown.
        let prices = prices.unwrap_or_default();
        Ok(found?.iter().flat_map(|(kind, rows)| numbers::offers(*kind, rows, &prices)).collect())
    }

    async fn requirements(&self, number: &str) -> Result<Vec<Requirement>> {
        let search = NumberSearch { prefix: number.to_owned(), contains: String::new(), limit: 1 };
        for (kind, rows) in self.available_by_type(&search).await? {
            let found = rows.into_iter().find(|row| text(row, "/phone_number") == number);
            if let Some(row) = found {
                return Ok(numbers::requirements(&row, self.needs_bundle(number, kind).await?));
            }
        }
        Ok(Vec::new())
    }

    async fn connect(&self, Destination { name, transport, nodes }: &Destination) -> Result<String> {
        let form = json!({"FriendlyName": name});
        let sid = required(
            &self.find_or_create("/v1/Trunks", ("/trunks", "/friendly_name", name), &form).await?,
            "/sid",
        )?;
        let path = format!("/v1/Trunks/{sid}/OriginationUrls");
        for (host, port) in nodes {
            let url = numbers::sip_url(host, *port, transport);
            let form =
                json!({"FriendlyName": host, "SipUrl": url, "Priority": 10, "Weight": 10, "Enabled": true});
            self.find_or_create(&path, ("/origination_urls", "/sip_url", &url), &form).await?;
        }
        Ok(sid)
    }

    async fn prepare(
        &self,
        NumberRequest { reference, line, .. }: &NumberRequest,
        connection: &str,
    ) -> Result<Value> {
        let bundle =
            line.requirements.get(numbers::BUNDLE).map(|sid| sid.trim()).filter(|sid| !sid.is_empty());
        let address = match (bundle, &line.emergency_address) {
            (Some(bundle), _) => self.address_in(bundle).await?,
            (None, Some(address)) => Some(self.create_address(address, false).await.or_decline(BAD_ADDRESS)?),
            (None, None) => None,
        };
        Ok(without_blanks(json!({
            "PhoneNumber": line.number,
            "FriendlyName": reference,
            "TrunkSid": connection,
            "AddressSid": address,
            "BundleSid": bundle,
            "SmsUrl": self.0.sms_url,
        })))
    }

    async fn order(&self, request: &NumberRequest, prepared: &Value) -> Result<Purchase> {
        Ok(numbers::purchase(&self.post("IncomingPhoneNumbers", prepared).await?, &request.line.number))
    }

    async fn look_up(
        &self,
        NumberRequest { reference, line, .. }: &NumberRequest,
    ) -> Result<Option<Purchase>> {
        let rows = self.incoming(("FriendlyName", reference)).await?;
        let own = rows.iter().filter(|row| text(row, "/friendly_name") == reference);
        Ok(own.map(|row| numbers::purchase(row, &line.number)).max())
    }

    /// An order at Twilio ends with its response.
    async fn withdraw(&self, _: &NumberRequest) -> Result<()> {
        Ok(())
    }

    async fn owned(&self, number: &str) -> Result<Option<OwnedNumber>> {
        let rows = self.incoming(("PhoneNumber", number)).await?;
        Ok(rows.iter().find(|row| text(row, "/phone_number") == number).map(numbers::owned))
    }

    async fn route(&self, id: &str, connection: &str) -> Result<()> {
        let form = without_blanks(json!({"TrunkSid": connection, "SmsUrl": self.0.sms_url}));
        self.post(&format!("IncomingPhoneNumbers/{id}"), &form).await.map(drop)
    }

    async fn file_emergency_address(&self, address: &PostalAddress) -> Result<String> {
        self.create_address(address, true).await
    }

    /// A change takes two requests: an empty SID unregisters the former address.
    async fn assign_emergency_address(&self, number: &OwnedNumber, address: &str) -> Result<bool> {
        let sid = if number.has_emergency_address { "" } else { address };
        let form = json!({"EmergencyAddressSid": sid});
        self.post(&format!("IncomingPhoneNumbers/{}", number.id), &form).await?;
        Ok(!number.has_emergency_address)
    }

    /// Twilio releases a number only after its emergency address is removed, which can take some time.
    async fn release(&self, id: &str) -> Result<()> {
        let resource = format!("IncomingPhoneNumbers/{id}");
        if numbers::owned(&exchange(self.account(Method::GET, &resource)?).await?).has_emergency_address {
            let form = json!({"EmergencyAddressSid": ""});
            self.post(&resource, &form).await.unless_refused("remove an emergency address")?;
        }
        exchange(self.account(Method::DELETE, &resource)?).await.map(drop)
    }
}
