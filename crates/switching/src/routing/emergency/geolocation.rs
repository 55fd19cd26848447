//! The caller's location in an INVITE: the `Geolocation` header (RFC 6442), and a PIDF-LO (RFC 4119, RFC 5139).

use std::fmt::Write;

use tandem_sip::build::RequestBuilder;
use tandem_sip::message::Message;
use tandem_state::config::{Location, PostalAddress};
use tandem_state::emergency::EmergencyCall;
use tandem_state::emergency::street::StreetParts;

use crate::context::NodeContext;

const MEDIA_TYPE: &str = "application/pidf+xml";
/// A larger document from a PBX is not relayed.
const DOCUMENT_BYTES_MAX: usize = 16 * 1024;
const REFERENCE_BYTES_MAX: usize = 500;
const BOUNDARY: &str = "tandem-location-7c1e";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Geolocation {
    /// A PIDF-LO in the body, and its Content-ID.
    Value { id: String, document: String },
    /// The header's value, with the URI of a location server.
    Reference(String),
}

impl Geolocation {
    /// A PBX knows best where its phones are. A phone's own location counts only if Tandem knows none.
    pub(super) fn of(
        ctx: &NodeContext<'_>,
        call: &EmergencyCall,
        invite: Option<&Message>,
    ) -> Option<Geolocation> {
        let domain = &ctx.view.tenant(call.tenant)?.domain;
        let id = format!("{:016x}@{domain}", ctx.local.random());
        let is_pbx = ctx.view.extension(call.tenant, &call.from.number).is_some_and(|own| own.pbx.is_some());
        let relayed =
            invite.filter(|_| is_pbx || call.address.is_none()).and_then(|invite| relayed(invite, &id));
        relayed.or_else(|| {
            let entity = format!("pres:{}@{domain}", call.callback.trim_start_matches('+'));
            let (address, location) =
                (call.address.as_ref()?, ctx.view.find::<Location>(call.tenant, &call.location));
            let parts =
                location.filter(|own| own.address == *address).and_then(|own| own.street_parts.as_ref());
            Some(Geolocation::Value {
                document: pidf_lo(&entity, (address, parts), &ctx.now.cluster.rfc3339()),
                id,
            })
        })
    }

    /// Adds the location and the SDP to an INVITE.
    pub(crate) fn add_to(&self, request: RequestBuilder, sdp: Option<&str>) -> RequestBuilder {
        let request = request.header("Geolocation-Routing", "yes");
        let (id, document) = match (self, sdp) {
            (Geolocation::Value { id, document }, _) => (id, document),
            (Geolocation::Reference(uri), None) => return request.header("Geolocation", uri),
            (Geolocation::Reference(uri), Some(sdp)) => {
                return request.header("Geolocation", uri).body("application/sdp", sdp.as_bytes().to_vec());
            }
        };
        let sdp = sdp.map(|sdp| format!("--{BOUNDARY}\r\nContent-Type: application/sdp\r\n\r\n{sdp}\r\n"));
        let body = format!(
            "{}--{BOUNDARY}\r\nContent-Type: {MEDIA_TYPE}\r\nContent-ID: <{id}>\r\n\r\n{document}\r\n--{BOUNDARY}--\r\n",
            sdp.unwrap_or_default()
        );
        let request = request.header("Geolocation", &format!("<cid:{id}>"));
        request.body(&format!("multipart/mixed;boundary={BOUNDARY}"), body.into_bytes())
    }
}

fn relayed(invite: &Message, id: &str) -> Option<Geolocation> {
    let document = invite.body_of(MEDIA_TYPE).and_then(|bytes| std::str::from_utf8(bytes).ok());
    let document = document.filter(|text| text.len() <= DOCUMENT_BYTES_MAX && !text.contains(BOUNDARY));
    let by_value =
        document.map(|text| Geolocation::Value { id: id.to_owned(), document: text.trim_end().to_owned() });
    let is_reference =
        |value: &&str| value.len() <= REFERENCE_BYTES_MAX && !value.to_ascii_lowercase().contains("<cid:");
    by_value.or_else(|| {
        invite.headers("Geolocation").find(is_reference).map(|uri| Geolocation::Reference(uri.to_owned()))
    })
}

fn pidf_lo(entity: &str, (address, parts): (&PostalAddress, Option<&StreetParts>), time: &str) -> String {
    let (street, left) =
        parts.map_or_else(|| StreetParts::guess(&address.street), |parts| (parts.clone(), String::new()));
    let place = format!("{left} {}", address.street_2);
    // In the order of the schema in RFC 5139.
    let elements = [
        ("country", address.country.as_str()),
        ("A1", &address.region),
        ("A3", &address.city),
        ("PRD", &street.direction_before),
        ("RD", &street.road),
        ("STS", &street.road_type),
        ("POD", &street.direction_after),
        ("HNO", &street.house_number),
        ("HNS", &street.house_suffix),
        ("LOC", place.trim()),
        ("FLR", &street.floor),
        ("NAM", &address.name),
        ("PC", &address.postcode),
        ("UNIT", &street.unit),
    ];
    let mut civic = String::new();
    for (name, text) in elements.into_iter().filter(|(_, text)| !text.is_empty()) {
        let _ = write!(civic, "<ca:{name}>{}</ca:{name}>", escaped(text));
    }
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n<presence xmlns=\"urn:ietf:params:xml:ns:pidf\" \
         xmlns:gp=\"urn:ietf:params:xml:ns:pidf:geopriv10\" xmlns:ca=\"urn:ietf:params:xml:ns:pidf:geopriv10:civicAddr\" \
         entity=\"{}\"><tuple id=\"phone\"><status><gp:geopriv><gp:location-info><ca:civicAddress>{civic}\
         </ca:civicAddress></gp:location-info><gp:usage-rules/><gp:method>Manual</gp:method></gp:geopriv></status>\
         <note>{}</note><timestamp>{time}</timestamp></tuple></presence>",
        escaped(entity),
        escaped(&address.lines().join(", ")),
    )
}

fn escaped(text: &str) -> String {
    // XML has no way to write these two characters.
    let text = text.replace(['\u{fffe}', '\u{ffff}'], "");
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_a_street_replace_the_guess() {
        let address = PostalAddress { street: "200 W Elm St".into(), ..PostalAddress::default() };
        let parts = r#"{"house_number": "200", "direction_before": "W", "road": "Elm", "road_type": "St", "floor": "3"}"#;
        let parts: StreetParts = serde_json::from_str(parts).unwrap();
        let expected =
            "<ca:PRD>W</ca:PRD><ca:RD>Elm</ca:RD><ca:STS>St</ca:STS><ca:HNO>200</ca:HNO><ca:FLR>3</ca:FLR>";
        assert!(pidf_lo("pres:1@a", (&address, Some(&parts)), "").contains(expected));
        assert!(
            pidf_lo("pres:1@a", (&address, None), "").contains("<ca:RD>W Elm St</ca:RD><ca:HNO>200</ca:HNO>")
        );
    }

    #[test]
    fn markup_in_an_address_is_escaped() {
        let address = PostalAddress {
            name: "A&B <Ltd>\u{ffff}".into(),
            country: "GB".into(),
            ..PostalAddress::default()
        };
        assert!(pidf_lo("pres:1@a", (&address, None), "").contains("<ca:NAM>A&amp;B &lt;Ltd&gt;</ca:NAM>"));
    }
}
