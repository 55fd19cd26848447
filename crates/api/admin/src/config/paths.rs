//! Finds the place in an apply file that a refusal names by its resource.

use tandem_api_core::problem::Problem;
use tandem_state::config::Resource;
use tandem_state::config::apply_file::{ApplyFile, TenantSpec};
use tandem_state::config::submitted::Submitted;

/// Turns a field such as `tenants.acme.extensions.101.name` or `extension acme/101 name` into
/// `tenants[0].extensions[3].name`.
pub(super) fn locate(problem: Problem, file: &ApplyFile) -> Problem {
    let Some(named) = problem.field.as_deref() else { return problem };
    let mut search = Search { named, best: None };
    search.provider_lists(file);
    for (at, tenant) in file.tenants.iter().flatten().enumerate() {
        let (name, path) = (tenant.own.key(), format!("tenants[{at}]"));
        search.offer(&format!("tenants.{name}"), || path.clone());
        search.offer(&format!("tenant {name}"), || path.clone());
        search.tenant_lists(tenant, &name, &path);
    }
    match search.best {
        Some((_, path)) => problem.at_path(path),
        None => problem,
    }
}

struct Search<'a> {
    named: &'a str,
    /// The length of the longest name that matches, and the resulting path.
    best: Option<(usize, String)>,
}

impl Search<'_> {
    fn offer(&mut self, name: &str, path: impl Fn() -> String) {
        let rest =
            self.named.strip_prefix(name).filter(|rest| rest.is_empty() || rest.starts_with(['.', ' ']));
        if let Some(rest) =
            rest.filter(|_| self.best.as_ref().is_none_or(|(length, _)| *length <= name.len()))
        {
            self.best = Some((name.len(), path() + &rest.replacen(' ', ".", 1)));
        }
    }

    /// `tenant` is the name and the path of the list's tenant.
    fn list<T: Resource>(
        &mut self,
        list: &str,
        entries: Option<&[Submitted<T>]>,
        tenant: Option<(&str, &str)>,
    ) {
        let (keyed, owner, path) = match tenant {
            Some((name, path)) => (format!("tenants.{name}."), format!("{name}/"), format!("{path}.")),
            None => Default::default(),
        };
        for (at, key) in entries.into_iter().flatten().map(|one| one.key()).enumerate() {
            let place = || format!("{path}{list}[{at}]");
            let owner = if T::PROVIDER_OWNED && !T::IS_NAMED_WITH_TENANT { "" } else { owner.as_str() };
            self.offer(&format!("{keyed}{list}.{key}"), place);
            self.offer(&format!("{} {owner}{key}", T::NOUN), place);
        }
    }
}

macro_rules! of_tenant {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        impl Search<'_> {
            fn tenant_lists(&mut self, tenant: &TenantSpec, name: &str, path: &str) {
                $(self.list(stringify!($list), tenant.$list.as_deref(), Some((name, path)));)*
            }
        }
    };
}

tandem_state::for_each_tenant_resource!(of_tenant);

macro_rules! of_provider {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        impl Search<'_> {
            fn provider_lists(&mut self, file: &ApplyFile) {
                $(self.list(stringify!($list), file.$list.as_deref(), None);)*
            }
        }
    };
}

tandem_state::for_each_provider_resource!(of_provider);
