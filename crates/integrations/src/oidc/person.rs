//! The person who has logged in, and whether the e-mail address in the claims can be trusted.

use serde_json::Value;
use tandem_state::bounds::{DISPLAY_NAME_MAX, truncate};
use tandem_state::config::IdentityProvider;

use super::text;
use crate::RemoteError;

const GOOGLE_ISSUER: &str = "https://accounts.google.com";

/// Why a person has no e-mail address that Tandem trusts.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EmailError {
    #[error("the identity provider sent no e-mail address; ask your administrator to release it")]
    Missing,
    #[error("this Google account is not part of your organisation; use your work account")]
    ForeignAccount,
    #[error("the identity provider has not verified your e-mail address; ask your administrator")]
    Unverified,
}

/// The person that an ID token describes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Person {
    pub subject: String,
    pub name: String,
    /// The verified address in lower case, or the reason why there is none. Only the first login needs it.
    pub email: Result<String, EmailError>,
}

impl Person {
    pub(super) fn of(claims: &Value, provider: &IdentityProvider) -> Person {
        let name: String = text(claims, "name").chars().filter(|c| !c.is_control()).collect();
        Person {
            subject: text(claims, "sub").to_owned(),
            name: truncate(&name, DISPLAY_NAME_MAX).to_owned(),
            email: verified_email(claims, provider),
        }
    }
}

/// Some servers send booleans as strings or numbers.
fn flag(claims: &Value, name: &str) -> Option<bool> {
    let value = claims.get(name).filter(|value| !value.is_null())?;
    Some(*value == true || *value == "true" || *value == "1" || *value == 1)
}

/// Entra ID sends no `email_verified`. Its optional claim `xms_edov` says that the domain's owner has verified the
/// address. A guest, whose `idp` is another directory, has an address that somebody else controls.
fn verified_email(claims: &Value, provider: &IdentityProvider) -> Result<String, EmailError> {
    let stated = flag(claims, "email_verified").or_else(|| flag(claims, "xms_edov"));
    let email = match text(claims, "email") {
        "" if stated.is_none() && provider.trust_email => text(claims, "preferred_username"),
        email => email,
    };
    // Unicode case folding would map some other addresses to an ASCII one.
    let email = email.to_ascii_lowercase();
    if !email.contains('@') {
        return Err(EmailError::Missing);
    }
    if provider.issuer.trim_end_matches('/') == GOOGLE_ISSUER
        && !is_hosted_by_google(claims, provider, &email)
    {
        return Err(EmailError::ForeignAccount);
    }
    let is_guest = claims.get("tid").is_some() && !["", text(claims, "iss")].contains(&text(claims, "idp"));
    if stated.unwrap_or(provider.trust_email && provider.lists_domain_of(&email) && !is_guest) {
        return Ok(email);
    }
    Err(EmailError::Unverified)
}

/// A private Google account can have any address, which stays verified after its owner has lost the mailbox. Only the
/// claim `hd` shows that an organisation manages the account.
fn is_hosted_by_google(claims: &Value, provider: &IdentityProvider, email: &str) -> bool {
    match text(claims, "hd") {
        "" => email.ends_with("@gmail.com") || email.ends_with("@googlemail.com"),
        domain => provider.admits(&format!("@{domain}")),
    }
}

/// Takes the address and the name from the UserInfo response, which must be about the same subject.
pub(super) fn add_user_info(claims: &mut Value, info: &Value) -> Result<(), RemoteError> {
    if text(info, "sub") != text(claims, "sub") {
        return Err("the user's details are about another subject than the ID token".into());
    }
    let found =
        ["email", "email_verified", "name"].map(|name| Some((name.to_owned(), info.get(name)?.clone())));
    if let Some(claims) = claims.as_object_mut() {
        claims.extend(found.into_iter().flatten());
    }
    Ok(())
}

impl From<EmailError> for String {
    fn from(error: EmailError) -> String {
        error.to_string()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_address_counts_if_it_is_verified_or_in_a_trusted_directory() {
        let ann = "Ann@acme.example";
        let cases = [
            (json!({"email": ann, "email_verified": true}), [true, true]),
            (json!({"email": ann, "email_verified": "true"}), [true, true]),
            (json!({"email": ann, "xms_edov": true}), [true, true]),
            (json!({"email": ann}), [false, true]),
            (json!({"preferred_username": ann}), [false, true]),
            (json!({"email": ann, "email_verified": false}), [false, false]),
            (json!({"email": ann, "xms_edov": false}), [false, false]),
            (json!({"email": ann, "tid": "1", "iss": "a", "idp": "b"}), [false, false]),
            (json!({"email": "ann@globex.example"}), [false, false]),
            (json!({"preferred_username": ann, "email_verified": true}), [false, false]),
        ];
        for (claims, expected) in cases {
            let accepts = |trust_email| {
                let domains = vec!["acme.example".to_owned()];
                let provider = IdentityProvider { trust_email, domains, ..IdentityProvider::default() };
                verified_email(&claims, &provider).is_ok_and(|email| email == "ann@acme.example")
            };
            assert_eq!([false, true].map(accepts), expected, "{claims}");
        }
    }

    #[test]
    fn details_about_another_subject_are_refused() {
        assert!(add_user_info(&mut json!({"sub": "1"}), &json!({"sub": "2", "email": "a@b"})).is_err());
    }

    #[test]
    fn google_vouches_only_for_gmail_and_for_workspace_accounts() {
        let cases = [
            ("ann@acme.example", Some("acme.example"), [true, true]),
            ("ann@acme.example", Some("globex.example"), [true, false]),
            ("ann@acme.example", None, [false, false]),
            ("ann@gmail.com", None, [true, true]),
            ("ann@notgmail.com", None, [false, false]),
        ];
        for (email, hd, expected) in cases {
            let claims = json!({"email": email, "email_verified": true, "hd": hd});
            let accepts = |domains: Vec<String>| {
                let provider =
                    IdentityProvider { issuer: GOOGLE_ISSUER.into(), domains, ..Default::default() };
                verified_email(&claims, &provider).is_ok()
            };
            let listed = vec!["acme.example".to_owned(), "gmail.com".to_owned()];
            assert_eq!([Vec::new(), listed].map(accepts), expected, "{claims}");
        }
    }
}
