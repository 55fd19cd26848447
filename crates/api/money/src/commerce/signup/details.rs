//! Checks the details that a visitor has entered.

use tandem_api_core::problem::Problem;
use tandem_api_core::views::commerce::signup::SignupRequest;
use tandem_billing::invoice::check_printable;
use tandem_billing::texts::Locale;
use tandem_state::bounds::{DISPLAY_NAME_MAX, NAME_MAX};
use tandem_state::config::{PostalAddress, Resource, SignupPage, User, check_email, check_vat_id};
use tandem_state::{Language, State, message};

use super::offer;

/// Returns the request in its stored form, or the first fault. The number is checked separately.
pub(super) fn checked(
    view: &State,
    page: &SignupPage,
    request: SignupRequest,
) -> Result<SignupRequest, Problem> {
    let request = normalized(request);
    check_name("company", &request.company)?;
    check_name("name", &request.name)?;
    check_login(&request.email)?;
    request.address.check("address")?;
    if page.account.invoices.is_some() {
        check_printable_address(&request.address)?;
    }
    check_vat_id("vat_id", &request.vat_id)?;
    if request.plan.is_empty() && !offer::plans(view, page).is_empty() {
        return Err(Problem::invalid("plan", "choose a plan"));
    }
    if !request.accepts_terms && !page.terms_url.is_empty() {
        return Err(Problem::invalid("accepts_terms", "accept the terms of service to sign up"));
    }
    Ok(request)
}

fn normalized(request: SignupRequest) -> SignupRequest {
    let company = request.company.trim().to_owned();
    let name = if request.address.name.trim().is_empty() { company.clone() } else { request.address.name };
    SignupRequest {
        company,
        name: request.name.trim().to_owned(),
        email: User::normalize_key(request.email.trim()),
        address: PostalAddress {
            name,
            country: request.address.country.to_ascii_uppercase(),
            ..request.address
        },
        vat_id: request.vat_id.trim().to_ascii_uppercase(),
        language: Locale::of_code(&request.language).language().map(Language::code).unwrap_or_default(),
        ..request
    }
}

fn check_printable_address(address: &PostalAddress) -> Result<(), Problem> {
    let parts = [
        ("address.name", &address.name),
        ("address.street", &address.street),
        ("address.street_2", &address.street_2),
        ("address.postcode", &address.postcode),
        ("address.city", &address.city),
        ("address.region", &address.region),
    ];
    Ok(parts.into_iter().try_for_each(|(field, text)| check_printable(field, text))?)
}

fn check_name(field: &str, name: &str) -> Result<(), Problem> {
    if name.is_empty() || name.len() > DISPLAY_NAME_MAX || name.chars().any(char::is_control) {
        return Err(Problem::invalid(
            field,
            message!(
                bad_line(least = 1, most = DISPLAY_NAME_MAX),
                "{field} must be one line of {least} to {DISPLAY_NAME_MAX} bytes"
            ),
        ));
    }
    Ok(())
}

fn check_login(email: &str) -> Result<(), Problem> {
    if check_email("email", email).is_err() || email.len() > NAME_MAX {
        let detail = message!(
            expects(example = "ann@example.com"),
            "enter an e-mail address of at most {NAME_MAX} characters, such as {example}"
        );
        return Err(Problem::invalid("email", detail));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_names_the_unprintable_part_of_an_address() {
        let address = PostalAddress { name: "北京".into(), ..PostalAddress::default() };
        let problem = format!("{:?}", check_printable_address(&address));
        assert!(problem.contains("address.name"), "{problem}");
    }
}
