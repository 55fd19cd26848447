//! The confirmation link. It holds the whole request and a signature, so the cluster stores nothing about a visitor
//! whose address is not confirmed, and any node accepts the link.

use subtle::ConstantTimeEq as _;
use tandem_api_core::api::Api;
use tandem_api_core::brands::console_url;
use tandem_api_core::mailer::LinkMail;
use tandem_api_core::password_link::{PRODUCT, account_paragraph, displacement_paragraph};
use tandem_api_core::problem::Problem;
use tandem_api_core::token::{self, hex};
use tandem_api_core::views::commerce::signup::SignupRequest;
use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_encoding::{ApplyVersion, Record, decode, encode};
use tandem_state::bounds::DAY_MS;
use tandem_state::config::SignupPage;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{ClusterTime, State, TenantId};

use super::offer::brand;
use super::{has_user, off};

/// The signed contents of a link.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct Claims {
    #[n(1)]
    page: String,
    #[n(2)]
    until: ClusterTime,
    #[n(3)]
    request: SignupRequest,
}

fn signature(cluster: &Cluster, payload: &str) -> String {
    hex(&cluster.derived_key(&format!("sign-up link {payload}")))
}

fn sign(cluster: &Cluster, claims: &Claims) -> String {
    let payload = hex(&encode(claims));
    format!("{payload}-{}", signature(cluster, &payload))
}

fn verify(cluster: &Cluster, token: &str) -> Option<Claims> {
    let (payload, presented) = token.split_once('-')?;
    bool::from(signature(cluster, payload).as_bytes().ct_eq(presented.as_bytes())).then_some(())?;
    let bytes = base16ct::mixed::decode_vec(payload).ok()?;
    decode(&bytes, ApplyVersion(NEWEST_APPLY_VERSION)).ok()
}

/// The page and the request of a valid, unused link.
pub(super) fn open<'a>(
    api: &Api,
    view: &'a State,
    token: &str,
) -> Result<(&'a SignupPage, SignupRequest), Problem> {
    view.all_of::<SignupPage>(TenantId::PROVIDER).next().ok_or_else(off)?;
    let claims = verify(&api.cluster, token).filter(|claims| view.time < claims.until);
    let claims = claims
        .ok_or_else(|| Problem::unauthorized("the link has expired or is incomplete; sign up again"))?;
    if has_user(view, &claims.request.email) {
        return Err(used());
    }
    Ok((view.find(TenantId::PROVIDER, &claims.page).ok_or_else(off)?, claims.request))
}

pub(super) fn used() -> Problem {
    let detail =
        "the link was already used, and your account exists; log in with your e-mail address and password";
    Problem { field: Some("token".to_owned()), ..Problem::conflict(detail) }
}

/// The answer to a request: a link, or for a known address a note that it has an account. It quotes nothing that the
/// visitor has typed, so it cannot carry a message to a third party.
pub(super) fn mail(
    api: &Api,
    view: &State,
    page: &SignupPage,
    request: SignupRequest,
) -> Result<LinkMail, Problem> {
    let id = format!("signup-{}", token::random_id().map_err(|_| Problem::internal())?);
    let sender = brand(view, page).map_or(PRODUCT, |brand| &brand.name).to_owned();
    let (console, to) = (console_url(api, Some(page)), request.email.clone());
    let holder = view.user_in_reach(TenantId::PROVIDER, &to).filter(|_| has_user(view, &to));
    let (subject, text) = if let Some((owner, _)) = holder {
        let t = Locale::of_recipient(view, owner, &to);
        account_exists(t, &sender, &account_paragraph(t, view, owner, &to), &console)
    } else {
        let t = Locale::of_code(&request.language);
        let claims = Claims { page: page.name.clone(), until: view.time.plus_ms(DAY_MS), request };
        confirmation(
            t,
            &sender,
            &displacement_paragraph(t, view, &to),
            &format!("{console}/signup#confirm={}", sign(&api.cluster, &claims)),
        )
    };
    Ok(LinkMail {
        id,
        sender,
        from: brand(view, page).and_then(|brand| brand.mail_from.clone()),
        to,
        subject,
        text,
    })
}

fn confirmation(t: Locale, service: &str, warning: &str, url: &str) -> (String, String) {
    let opening = t.tr_with("Welcome to {service}.", &[("service", &service)]);
    let request = t.tr("Open this link to confirm your e-mail address and choose your password:");
    let terms = t.tr(
        "The link works once, within 24 hours. If you did not sign up, ignore this e-mail. No account is created.",
    );
    let subject = t.tr_with("Confirm your e-mail address for {service}", &[("service", &service)]);
    (subject, format!("{opening}\n\n{warning}{request}\n\n{url}\n\n{terms}\n"))
}

fn account_exists(t: Locale, service: &str, account: &str, console: &str) -> (String, String) {
    let opening = t.tr_with(
        "Somebody tried to sign up at {service} with this e-mail address, which already has an account.",
        &[("service", &service)],
    );
    let request = t.tr("Log in here, or reset your password on the same page:");
    let advice = t.tr(
        "To open a second account, sign up with another address. If this was not you, ignore this e-mail. Nothing \
         has changed.",
    );
    let subject = t.tr_with("You already have an account at {service}", &[("service", &service)]);
    (subject, format!("{opening}\n\n{account}{request}\n\n{console}/\n\n{advice}\n"))
}
