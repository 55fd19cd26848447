//! The Telnyx API: JSON with a bearer token. Orders are asynchronous.

mod messaging;
mod numbers;
mod porting;
mod submission;
#[cfg(test)]
mod tests;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::config::{NumberSupplier, PostalAddress};
use tandem_transport::http::{HttpClient, Policy};

pub use self::porting::PortOut;
use super::api::{Destination, NumberRequest, OwnedNumber, Purchase, Supplier};
use super::country::country_of;
use super::error::{
    BAD_ADDRESS, BAD_ANSWERS, NO_ANSWERS, Refusals, Result, UNAVAILABLE, declined, exchange, required,
    required_list,
};
use crate::wire::{flag, items, scalar, text, without_blanks};

const PUBLIC_URL: &str = "https://api.telnyx.com/v2";
const PAGE_SIZE: &str = "250";
const PAGES_MAX: u64 = 40;

pub struct Telnyx(pub NumberSupplier, pub HttpClient);

impl Telnyx {
    fn request(&self, method: Method, path: &str) -> Result<RequestBuilder> {
        let base = if self.0.url.is_empty() { PUBLIC_URL } else { self.0.url.trim_end_matches('/') };
        Ok(self.1.request(Policy::Provider, method, &format!("{base}{path}"))?.bearer_auth(&self.0.api_key.0))
    }

    async fn write(&self, method: Method, path: &str, body: &Value) -> Result<Value> {
        exchange(self.request(method, path)?.json(body)).await
    }

    /// Sends a request without a body.
    async fn call(&self, method: Method, path: &str) -> Result<Value> {
        exchange(self.request(method, path)?).await
    }

    /// Reads all pages of a list.
    async fn list(&self, path: &str, filter: &[(&str, &str)]) -> Result<Vec<Value>> {
        let mut rows = Vec::new();
        for page in 1..=PAGES_MAX {
            let request = self.request(Method::GET, path)?.query(filter).query(&[("page[size]", PAGE_SIZE)]);
            let body = exchange(request.query(&[("page[number]", page)])).await?;
            rows.extend(required_list(&body, "/data")?);
            if body.pointer("/meta/total_pages").and_then(Value::as_u64).is_none_or(|pages| page >= pages) {
                break;
            }
        }
        Ok(rows)
    }

    /// The numbers that match a search, and that have this type if one is given.
    async fn available(&self, search: &NumberSearch, kind: Option<&str>) -> Result<Vec<Value>> {
        let Some(mut filter) = numbers::search_filter(search) else { return Ok(Vec::new()) };
        filter.extend(kind.map(|kind| ("filter[phone_number_type]", kind.to_owned())));
        let request = self.request(Method::GET, "/available_phone_numbers")?.query(&filter);
        match exchange(request).await {
            Err(error) if numbers::means_no_match(&error) => Ok(Vec::new()),
            body => required_list(&body?, "/data"),
        }
    }

    /// Telnyx sells only numbers that a search has returned. A number that the provider has reserved may be hidden.
    async fn find(&self, number: &str, kind: Option<&str>) -> Result<Option<Value>> {
        let search = NumberSearch { prefix: number.to_owned(), contains: String::new(), limit: 1 };
        Ok(self.available(&search, kind).await?.into_iter().find(|one| text(one, "/phone_number") == number))
    }

    async fn reserve(&self, NumberRequest { reference, line, .. }: &NumberRequest) -> Result<Value> {
        let body = json!({"customer_reference": reference, "phone_numbers": [{"phone_number": line.number}]});
        self.write(Method::POST, "/number_reservations", &body).await
    }

    /// A search does not return a number's type, but can be limited to one.
    async fn find_type(&self, number: &str) -> Result<&'static str> {
        for kind in numbers::possible_types(number) {
            if self.find(number, Some(kind)).await?.is_some() {
                return Ok(kind);
            }
        }
        Ok(numbers::number_type(number))
    }

    /// A number's type, and the requirements for ordering it.
    async fn regulation(&self, number: &str) -> Result<(&'static str, Vec<Requirement>)> {
        let rows = match country_of(number) {
            Some(country) => self.list("/requirements", &[("filter[country_code]", country)]).await?,
            None => Vec::new(),
        };
        let kind =
            if rows.is_empty() { numbers::number_type(number) } else { self.find_type(number).await? };
        Ok((kind, numbers::requirements(&rows, kind)))
    }

    /// Stores a file and returns its ID. Telnyx deletes it unless something refers to it within 30 minutes.
    pub(super) async fn upload(&self, reference: &str, name: &str, bytes: &[u8]) -> Result<String> {
        let body = json!({"file": STANDARD.encode(bytes), "filename": name, "customer_reference": reference});
        required(&self.write(Method::POST, "/documents", &body).await?, "/data/id")
    }

    async fn create_address(&self, address: &PostalAddress) -> Result<String> {
        required(&self.write(Method::POST, "/addresses", &numbers::address_body(address)).await?, "/data/id")
    }

    /// Files the address and the answers, and returns the ID of their requirement group if one is needed.
    async fn file_requirements(&self, request: &NumberRequest) -> Result<Option<String>> {
        let (kind, requirements) = self.regulation(&request.line.number).await?;
        if numbers::lacks_answers(&request.line, &requirements) {
            return Err(declined(NO_ANSWERS));
        }
        let address = match &request.line.emergency_address {
            Some(address) => Some(self.create_address(address).await.or_decline(BAD_ADDRESS)?),
            None => None,
        };
        let Some(body) = numbers::group_body(request, kind, &requirements, address.as_deref()) else {
            return Ok(None);
        };
        let group = self.write(Method::POST, "/requirement_groups", &body).await.or_decline(BAD_ANSWERS)?;
        required(group.get("data").unwrap_or(&group), "/id").map(Some)
    }

    /// The orders with Tandem's reference. The list lacks the state of each number.
    async fn orders(&self, reference: &str) -> Result<Vec<Value>> {
        let mut orders = Vec::new();
        for row in self.list("/number_orders", &[("filter[customer_reference]", reference)]).await? {
            if text(&row, "/customer_reference") == reference {
                let mut body =
                    self.call(Method::GET, &format!("/number_orders/{}", required(&row, "/id")?)).await?;
                orders.push(body.get_mut("data").map_or(row, Value::take));
            }
        }
        Ok(orders)
    }

    async fn find_or_create_connection(
        &self,
        Destination { name, transport, .. }: &Destination,
    ) -> Result<String> {
        let listed = self.list("/fqdn_connections", &[("filter[connection_name][contains]", name)]).await;
        let listed = listed.unless_refused("list connections")?.unwrap_or_default();
        if let Some(known) = listed.iter().find(|one| text(one, "/connection_name") == name) {
            return required(known, "/id");
        }
        let inbound = json!({
            "ani_number_format": "+E.164",
            "dnis_number_format": "+e164",
            "default_routing_method": "round-robin",
        });
        let body = json!({"connection_name": name, "transport_protocol": transport.to_uppercase(), "inbound": inbound});
        required(&self.write(Method::POST, "/fqdn_connections", &body).await?, "/data/id")
    }
}

impl Supplier for Telnyx {
    async fn search(&self, search: &NumberSearch) -> Result<Vec<NumberOffer>> {
        Ok(self.available(search, None).await?.iter().filter_map(numbers::offer).collect())
    }

    async fn requirements(&self, number: &str) -> Result<Vec<Requirement>> {
        Ok(self.regulation(number).await?.1)
    }

    async fn connect(&self, destination: &Destination) -> Result<String> {
        let id = self.find_or_create_connection(destination).await?;
        let known = self.list("/fqdns", &[("filter[connection_id]", &id)]).await;
        let known = known.unless_refused("list FQDNs")?.unwrap_or_default();
        for (host, port) in &destination.nodes {
            if !known.iter().any(|one| text(one, "/fqdn") == host && scalar(one, "/port") == port.to_string())
            {
                let body = json!({"connection_id": id, "fqdn": host, "port": port, "dns_record_type": "a"});
                self.write(Method::POST, "/fqdns", &body).await?;
            }
        }
        Ok(id)
    }

    async fn prepare(&self, request: &NumberRequest, connection: &str) -> Result<Value> {
        let row = self.find(&request.line.number, None).await.unless_refused("find a number")?.flatten();
        if row.as_ref().and_then(numbers::offer).is_some_and(|offer| !offer.is_affordable(&self.0)) {
            return Err(declined(UNAVAILABLE));
        }
        // The number's type comes from searches, which may not show it once it is reserved.
        let group = self.file_requirements(request).await?;
        if row.as_ref().is_some_and(|row| flag(row, "/reservable") == Some(true)) {
            self.reserve(request).await.unless_refused("reserve a number")?;
        }
        let has_sms = row.as_ref().is_none_or(|row| numbers::has_feature(row, "sms"));
        let profile = if has_sms { self.profile_of(&request.tenant).await? } else { String::new() };
        let number = json!({"phone_number": request.line.number, "requirement_group_id": group});
        let body = json!({
            "customer_reference": request.reference,
            "connection_id": connection,
            "messaging_profile_id": profile,
            "phone_numbers": [number],
        });
        Ok(without_blanks(body))
    }

    async fn order(&self, request: &NumberRequest, prepared: &Value) -> Result<Purchase> {
        let body = self.write(Method::POST, "/number_orders", prepared).await?;
        Ok(numbers::purchase(body.get("data").unwrap_or(&Value::Null), &request.line.number))
    }

    async fn look_up(&self, request: &NumberRequest) -> Result<Option<Purchase>> {
        let orders = self.orders(&request.reference).await?;
        Ok(orders.iter().map(|order| numbers::purchase(order, &request.line.number)).max())
    }

    async fn withdraw(&self, request: &NumberRequest) -> Result<()> {
        for order in self.orders(&request.reference).await? {
            let is_pending = matches!(numbers::purchase(&order, &request.line.number), Purchase::Pending(_));
            for id in items(&order, "/sub_number_orders_ids") {
                if is_pending {
                    self.call(Method::PATCH, &format!("/sub_number_orders/{}/cancel", text(id, ""))).await?;
                }
            }
        }
        Ok(())
    }

    async fn owned(&self, number: &str) -> Result<Option<OwnedNumber>> {
        // The filter takes digits only, and also matches longer numbers.
        let rows =
            self.list("/phone_numbers", &[("filter[phone_number]", number.trim_start_matches('+'))]).await?;
        Ok(rows.iter().filter(|row| text(row, "/phone_number") == number).find_map(numbers::owned))
    }

    async fn route(&self, id: &str, connection: &str) -> Result<()> {
        self.write(Method::PATCH, &format!("/phone_numbers/{id}"), &json!({"connection_id": connection}))
            .await
            .map(drop)
    }

    async fn file_emergency_address(&self, address: &PostalAddress) -> Result<String> {
        self.create_address(address).await
    }

    async fn assign_emergency_address(&self, number: &OwnedNumber, address: &str) -> Result<bool> {
        let body = json!({"emergency_enabled": true, "emergency_address_id": address});
        let path = format!("/phone_numbers/{}/actions/enable_emergency", number.id);
        self.write(Method::POST, &path, &body).await.map(|_| true)
    }

    async fn release(&self, id: &str) -> Result<()> {
        self.call(Method::DELETE, &format!("/phone_numbers/{id}")).await.map(drop)
    }
}
