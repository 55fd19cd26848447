//! Creates the account of a confirmed sign-up: its tenant, first user and extension, first order and payment.

use tandem_api_core::api::Api;
use tandem_api_core::brands::console_url;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::problem::Problem;
use tandem_api_core::views::commerce::signup::SignupRequest;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{Action, NewPayment, OrderLine, Signup, SupplierOffer};
use tandem_state::config::{
    ConfigChange, Extension, NumberTarget, PlainPassword, Resource, ResourceEnv, SignupPage, Tenant, User,
    UserRole,
};
use tandem_state::names::fold;
use tandem_state::tenants::legacy;
use tandem_state::{Language, Principal, Refusal, Reply, State, message};

use super::{has_user, link, numbers};

pub(super) const FIRST_EXTENSION: &str = "101";
/// The longest part of a tenant's name that comes from the company's name.
const SLUG_MAX: usize = 32;
const SUFFIX_DIGITS: usize = 6;

/// A confirmed sign-up that is ready to be committed.
pub(super) struct NewAccount<'a> {
    pub(super) page: &'a SignupPage,
    pub(super) request: &'a SignupRequest,
    pub(super) admin: User,
    /// The supplier's offer, if the number is not in stock.
    pub(super) offer: Option<SupplierOffer>,
    /// The first payment, or zero.
    pub(super) total: Money,
}

/// The first user. A weak password is refused.
pub(super) fn admin(request: &SignupRequest, password: String) -> Result<User, Problem> {
    let mut user = User {
        email: request.email.clone(),
        name: request.name.clone(),
        role: UserRole::TenantAdmin,
        extension: Some(FIRST_EXTENSION.to_owned()),
        password: PlainPassword(Some(password)),
        ..User::default()
    };
    user.complete(None, "", &HostEnv)?;
    Ok(user)
}

impl NewAccount<'_> {
    /// Commits the account. Returns the tenant's name, and the ID of its first payment.
    pub(super) async fn create(&self, api: &Api) -> Result<(String, Option<u64>), Problem> {
        let mut name = slug(&self.request.company);
        let mut outcome = self.propose(api, &name).await?;
        if matches!(outcome, Err(Refusal::Exists(_) | Refusal::Taken { .. })) {
            name = with_suffix(&name);
            outcome = self.propose(api, &name).await?;
        }
        match outcome {
            Ok(Reply::Placed(payment)) if payment > 0 => Ok((name, Some(payment))),
            Ok(_) => Ok((name, None)),
            Err(refusal) => Err(self.explain(&api.cluster.view(), refusal)),
        }
    }

    async fn propose(&self, api: &Api, name: &str) -> Result<Result<Reply, Refusal>, Problem> {
        let tenant = self.tenant(&api.cluster.view(), name);
        let extension = self.extension(&tenant.domain)?;
        let changes = vec![ConfigChange::put(name, extension), ConfigChange::put(name, self.admin.clone())];
        let (page, lines, payment) = (self.page.name.clone(), self.lines(), self.payment(api));
        let action = Action::SignUp(Box::new(Signup { page, tenant, changes, lines, payment }));
        Ok(api
            .cluster
            .propose(Principal::Token(self.admin.email.clone()), None, action.into())
            .await?
            .outcome)
    }

    fn tenant(&self, view: &State, name: &str) -> Tenant {
        let mut tenant = self.page.tenant(name);
        if !legacy::predates_display_names(view) {
            tenant.display_name = Some(self.request.company.clone());
            tenant.language = Language::try_from(self.request.language.clone()).ok();
        }
        if let Some(invoices) = tenant.account.as_mut().and_then(|account| account.invoices.as_mut()) {
            invoices.postal_address = Some(self.request.address.clone());
            invoices.email.clone_from(&self.request.email);
            if !self.request.vat_id.is_empty() {
                invoices.vat_id.clone_from(&self.request.vat_id);
            }
        }
        tenant
    }

    /// The extension's SIP password is never shown. The browser phone has the session's credentials.
    fn extension(&self, domain: &str) -> Result<Extension, Problem> {
        let mut extension = Extension {
            number: FIRST_EXTENSION.to_owned(),
            name: self.request.name.clone(),
            email: self.request.email.clone(),
            password: PlainPassword(Some(HostEnv.generate_secret())),
            ..Extension::default()
        };
        extension.complete(None, domain, &HostEnv).map_err(|_| Problem::internal())?;
        Ok(extension)
    }

    fn lines(&self) -> Vec<OrderLine> {
        let plan = OrderLine { plan: self.request.plan.clone(), ..OrderLine::default() };
        let number = OrderLine {
            number: self.request.number.clone(),
            to: Some(NumberTarget::Extension(FIRST_EXTENSION.to_owned())),
            emergency_address: Some(self.request.address.clone()),
            offer: self.offer.clone(),
            ..OrderLine::default()
        };
        [plan, number].into_iter().filter(|line| !(line.plan.is_empty() && line.number.is_empty())).collect()
    }

    fn payment(&self, api: &Api) -> Option<NewPayment> {
        let return_url = format!("{}/signup/welcome", console_url(api, Some(self.page)));
        let payment =
            NewPayment { amount: self.total, saves_card: true, return_url, ..NewPayment::default() };
        (!self.total.is_zero()).then_some(payment)
    }

    /// Words a refusal for the visitor, who must not learn about other tenants or the provider's settings.
    fn explain(&self, view: &State, refusal: Refusal) -> Problem {
        let number = self.request.number.as_str();
        match refusal {
            _ if has_user(view, &self.admin.email) => link::used(),
            Refusal::Conflict(_) if !number.is_empty() && !numbers::is_in_stock(view, number) => {
                numbers::taken(number)
            }
            Refusal::LimitReached { ref name, .. } if name.starts_with("sign-ups") => {
                Problem::too_many("no more accounts can be opened today; open your link again later", 3_600)
            }
            refusal => {
                tracing::warn!(alert = "internal_error", page = self.page.name, %refusal,
                    "a sign-up was refused; check the sign-up page");
                Problem::conflict(message!(
                    ask_provider,
                    "your account cannot be opened at the moment; please contact the provider"
                ))
            }
        }
    }
}

/// A tenant's name from a company's: `Acme Ltd.` becomes `acme-ltd`. A name that has too few Latin letters gets a
/// random one.
fn slug(company: &str) -> String {
    let lower = fold(company);
    let in_ascii = |word: &str| word.chars().filter(char::is_ascii).collect::<String>();
    let words = lower.split(|c: char| !c.is_alphanumeric()).map(in_ascii);
    let mut slug = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
    slug.truncate(SLUG_MAX);
    match slug.trim_end_matches('-') {
        slug if slug.len() < 3 || slug == "new" => with_suffix("customer"),
        slug => slug.to_owned(),
    }
}

fn with_suffix(name: &str) -> String {
    format!("{name}-{}", HostEnv.generate_secret().chars().take(SUFFIX_DIGITS).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_company_name_in_any_script_gives_a_valid_tenant_name() {
        assert_eq!(slug(" Baker & Sons, Ltd."), "baker-sons-ltd");
        assert_eq!(slug(&"abc ".repeat(30)), ["abc"; 8].join("-"));
        assert_eq!(slug("Müller Télécom"), "muller-telecom");
        assert!(slug("株式会社").starts_with("customer-"));
    }
}
