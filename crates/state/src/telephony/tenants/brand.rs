//! A reseller's branding (white label): the name, colour and logo that its customers see.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{DISPLAY_NAME_MAX, LOGO_BYTES_MAX};
use crate::certificates::{host_of, providers_names};
use crate::commerce::Commerce;
use crate::config::credentials::check_url;
use crate::config::{Common, SignupPage, Tenant, ValidationError, check_email};
use crate::ids::TenantId;
use crate::tables::State;

/// The name, colour and logo that the console shows to a tenant's users and to those of its customers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Brand {
    /// Name. The name of the service in the console and in e-mails about logins, up to 128 bytes. Required with a
    /// colour or a logo. Example: `"Partner Telecom"`.
    #[n(1)]
    pub name: String,
    /// Colour. The console's accent colour, as `#` and six hexadecimal digits. Example: `"#0b7285"`.
    #[n(2)]
    pub color: Option<String>,
    /// Logo. A PNG, JPEG, WebP or SVG image of at most 48 KiB, as a Base64 data URL.
    /// Example: `"data:image/svg+xml;base64,PHN2Zy8+"`.
    #[n(3)]
    pub logo: Option<String>,
    /// Icon. A square image for the browser's tab and the installed web app, in the form of the logo. If omitted, it
    /// keeps its value; an empty string removes it. Example: `"data:image/svg+xml;base64,PHN2Zy8+"`.
    #[n(4, since = 6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub icon: Option<String>,
    /// Console URL. Its host shows the brand before the login, and links in e-mails lead there. A sign-up page has its
    /// own `url` instead. If omitted, it keeps its value; an empty string removes it.
    /// Example: `"https://my.partner.example"`.
    #[n(5, since = 6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// Mail sender. The `From` address of e-mails to the brand's users, in place of the relay's. If omitted, it keeps
    /// its value; an empty string removes it. Example: `"service@partner.example"`.
    #[n(6, since = 6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mail_from: Option<String>,
}

impl Brand {
    /// Drops empty values, and keeps the omitted ones that earlier programs do not know. `None` if nothing is left.
    pub fn normalized(self, former: Option<&Brand>) -> Option<Brand> {
        let given = |value: Option<String>| value.filter(|text| !text.is_empty());
        let former = former.filter(|_| !self.name.trim().is_empty()).cloned().unwrap_or_default();
        let brand = Brand {
            name: self.name.trim().to_owned(),
            color: given(self.color),
            logo: given(self.logo),
            icon: given(self.icon.or(former.icon)),
            url: given(self.url.or(former.url)).map(|url| url.trim_end_matches('/').to_ascii_lowercase()),
            mail_from: given(self.mail_from.or(former.mail_from)),
        };
        (brand != Brand::default()).then_some(brand)
    }

    /// The host of the console URL, without a port.
    pub fn host(&self) -> Option<&str> {
        self.url.as_deref().map(host_of)
    }

    /// The tenant whose brand has this host.
    pub fn owner_of<'a>(common: &'a Common, host: &str) -> Option<&'a Tenant> {
        let has_host = |brand: &Brand| brand.host().is_some_and(|own| own.eq_ignore_ascii_case(host));
        common.config().tenants.values().find(|tenant| tenant.brand.as_deref().is_some_and(has_host))
    }

    /// Refuses a new host that belongs to somebody else.
    pub(super) fn check_host(&self, state: &State, tenant: &str) -> Result<(), ValidationError> {
        let Some(host) = self.host() else { return Ok(()) };
        let mut pages = state.all_of::<SignupPage>(TenantId::PROVIDER).filter(|page| page.reseller != tenant);
        let is_taken = match Brand::owner_of(state, host) {
            Some(owner) => owner.name != tenant,
            None => {
                providers_names(state).contains(host)
                    || pages.any(|page| host_of(&page.url).eq_ignore_ascii_case(host))
            }
        };
        if is_taken {
            Err(ValidationError::new("brand", reason!(Duplicate, "has a `url` whose host is in use")))
        } else {
            Ok(())
        }
    }

    /// Validates the brand. The error names the brand's own field.
    pub fn check(&self) -> Result<(), ValidationError> {
        if !(1..=DISPLAY_NAME_MAX).contains(&self.name.len()) || self.name.chars().any(char::is_control) {
            let why = reason!(
                BadFormat as bad_line(least = 1, most = DISPLAY_NAME_MAX),
                "must have {least} to {DISPLAY_NAME_MAX} bytes and no control characters"
            );
            return Err(ValidationError::new("name", why));
        }
        if !self.color.as_deref().is_none_or(is_color) {
            return Err(ValidationError::new(
                "color",
                reason!(
                    BadFormat as expects(example = "#0b7285"),
                    "must be # and six hexadecimal digits, such as {example}"
                ),
            ));
        }
        let url = self.url.as_deref().unwrap_or_default();
        check_url("url", url)?;
        let is_plain = |rest: &str| rest.bytes().all(|b| b.is_ascii_alphanumeric() || b".-:".contains(&b));
        if url.split_once("://").is_some_and(|(_, rest)| !is_plain(rest)) {
            return Err(ValidationError::new(
                "url",
                reason!(
                    BadUrl as expects(example = "https://my.example.com"),
                    "must have only a host, as in {example}"
                ),
            ));
        }
        self.mail_from.iter().try_for_each(|from| check_email("mail_from", from))?;
        self.icon.as_deref().map_or(Ok(()), check_logo).map_err(|why| ValidationError::new("icon", why))?;
        self.logo.as_deref().map_or(Ok(()), check_logo).map_err(|why| ValidationError::new("logo", why))
    }
}

fn is_color(text: &str) -> bool {
    text.strip_prefix('#')
        .is_some_and(|digits| digits.len() == 6 && digits.bytes().all(|b| b.is_ascii_hexdigit()))
}

pub(crate) fn check_logo(url: &str) -> Result<(), Reason> {
    let parts = url.strip_prefix("data:image/").and_then(|rest| rest.split_once(";base64,"));
    let (format, encoded) = parts
        .ok_or_else(|| reason!(BadFormat, "must be a data URL that starts like data:image/png;base64,"))?;
    if encoded.len() > LOGO_BYTES_MAX / 3 * 4 {
        return Err(reason!(
            TooLong as too_large(most = LOGO_BYTES_MAX / 1024, unit = "KiB"),
            "must be an image of at most {most} {unit}"
        ));
    }
    let image = STANDARD.decode(encoded).map_err(|_| reason!(BadFormat, "must be valid Base64"))?;
    let has_signature = match format {
        "png" => image.starts_with(b"\x89PNG\r\n\x1a\n"),
        "jpeg" => image.starts_with(b"\xff\xd8\xff"),
        "webp" => image.starts_with(b"RIFF") && image.get(8..).is_some_and(|rest| rest.starts_with(b"WEBP")),
        "svg+xml" => std::str::from_utf8(&image).is_ok_and(|text| text.contains("<svg")),
        _ => return Err(reason!(BadFormat, "must be a PNG, JPEG, WebP or SVG image")),
    };
    if has_signature {
        Ok(())
    } else {
        Err(reason!(Mismatch, "must contain the image/{format} data that it declares"))
    }
}

/// The brand that a tenant's users see: the tenant's own, its sign-up page's, or else its reseller's.
pub fn brand_for<'a>(common: &'a Common, commerce: &'a Commerce, tenant: TenantId) -> Option<&'a Brand> {
    common.tenant(tenant)?.brand.as_deref().or_else(|| seller_brand(common, commerce, tenant))
}

/// The brand of the party that bills a tenant: its sign-up page's, or else its reseller's.
pub fn seller_brand<'a>(common: &'a Common, commerce: &'a Commerce, tenant: TenantId) -> Option<&'a Brand> {
    let of = |id| common.tenant(id)?.brand.as_deref();
    let page = || common.find::<SignupPage>(TenantId::PROVIDER, &commerce.customer(tenant).signup_page);
    page().and_then(|page| page.brand.as_deref()).or_else(|| of(common.reseller(tenant)?))
}

/// The first value of a setting in the brands of the tenant, its sign-up page and its reseller.
fn inherited(state: &State, tenant: TenantId, setting: fn(&Brand) -> Option<&str>) -> Option<&str> {
    let of = |id| state.tenant(id)?.brand.as_deref();
    let brands =
        [of(tenant), seller_brand(state, &state.commerce, tenant), state.reseller(tenant).and_then(of)];
    brands.into_iter().flatten().find_map(setting)
}

/// The URL at which a tenant's users see their brand before the login, if there is one.
pub fn branded_url(state: &State, tenant: TenantId) -> Option<&str> {
    let page = state.commerce.signup_page_of(state, tenant);
    let page =
        page.filter(|page| !page.url.is_empty() && (page.brand.is_some() || !page.reseller.is_empty()));
    inherited(state, tenant, |brand| brand.url.as_deref()).or(page.map(|page| page.url.trim_end_matches('/')))
}

/// The sender's address of the e-mails to a tenant's users, if it is not the relay's.
pub fn branded_sender(state: &State, tenant: TenantId) -> Option<String> {
    inherited(state, tenant, |brand| brand.mail_from.as_deref()).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(format: &str, image: &[u8]) -> String {
        format!("data:image/{format};base64,{}", STANDARD.encode(image))
    }

    #[test]
    fn a_logo_must_be_an_image_of_its_declared_format() {
        let images: [(&str, &[u8]); 4] = [
            ("png", b"\x89PNG\r\n\x1a\n"),
            ("jpeg", b"\xff\xd8\xff\xe0"),
            ("webp", b"RIFF\0\0\0\0WEBP"),
            ("svg+xml", b"<?xml version=\"1.0\"?><svg/>"),
        ];
        for (format, _) in images {
            for (actual, image) in images {
                assert_eq!(check_logo(&url(format, image)).is_ok(), format == actual, "{actual} as {format}");
            }
        }
        for bad in ["https://example.com/logo.png", "data:image/png;base64,?", &url("gif", b"GIF89a")] {
            assert!(check_logo(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn the_size_limit_applies_to_the_decoded_image() {
        let mut image = b"\xff\xd8\xff".to_vec();
        image.resize(LOGO_BYTES_MAX, 0);
        assert_eq!(check_logo(&url("jpeg", &image)), Ok(()));
        image.push(0);
        assert!(check_logo(&url("jpeg", &image)).is_err());
    }
}
