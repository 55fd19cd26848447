//! The values of `tandem.toml` that are one address, or a list with one address of each family.

use std::net::IpAddr;

use serde::Deserialize;

use super::file::Host;

const ONE_OF_EACH: &str = "give one address, or a list with one IPv4 and one IPv6 address";

/// One IP address, or one of each family.
#[derive(Debug, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct IpAddresses(pub(super) Vec<IpAddr>);

/// One host, or one IP address of each family.
#[derive(Debug, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct Hosts {
    pub(super) first: String,
    pub(super) second: Option<IpAddr>,
}

/// The strings of a value or of a list.
fn texts(value: &toml::Value) -> Result<Vec<&str>, String> {
    let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let texts: Option<Vec<&str>> = items.iter().map(toml::Value::as_str).collect();
    texts.ok_or_else(|| ONE_OF_EACH.to_owned())
}

impl TryFrom<toml::Value> for IpAddresses {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<IpAddresses, String> {
        let parse = |text: &str| match text.parse::<IpAddr>() {
            Ok(address) => Ok(address.to_canonical()),
            Err(_) if text.contains(['[', ':']) => {
                Err(format!("`{text}` is not an IP address: give it without brackets or a port"))
            }
            Err(_) => Err(format!("`{text}` is not an IP address, and this key takes no host name")),
        };
        let addresses = texts(&value)?.into_iter().map(parse).collect::<Result<Vec<IpAddr>, String>>()?;
        match addresses.as_slice() {
            [_] => Ok(IpAddresses(addresses)),
            [one, other] if one.is_ipv4() != other.is_ipv4() => Ok(IpAddresses(addresses)),
            _ => Err(ONE_OF_EACH.to_owned()),
        }
    }
}

impl TryFrom<toml::Value> for Hosts {
    type Error = String;

    fn try_from(value: toml::Value) -> Result<Hosts, String> {
        let hosts = texts(&value)?.into_iter().map(|text| Host::try_from(text.to_owned()).map(|host| host.0));
        let hosts = hosts.collect::<Result<Vec<String>, String>>()?;
        let first = hosts.first().ok_or_else(|| ONE_OF_EACH.to_owned())?.clone();
        if hosts.len() == 1 {
            return Ok(Hosts { first, second: None });
        }
        if hosts.iter().any(|host| host.parse::<IpAddr>().is_err()) {
            return Err("a host name serves both families: give it alone, with A and AAAA records".to_owned());
        }
        Ok(Hosts { first, second: IpAddresses::try_from(value)?.0.get(1).copied() })
    }
}
