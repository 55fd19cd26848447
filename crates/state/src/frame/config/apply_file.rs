//! The apply file: the configuration as an operator writes it for `tandem apply`, and as `tandem export` prints it.
//!
//! [`super::diff`] defines what happens to resources that a list omits.

use std::fmt;

use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

use super::submitted::Submitted;
use super::*;
use crate::ids::TenantId;
use crate::tables::State;

macro_rules! file {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        /// An apply file: the whole replicated configuration, or a part of it. Resources that a list omits stay, unless
        /// pruned.
        #[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, ToSchema)]
        #[serde(default, deny_unknown_fields)]
        #[schema(as = ConfigFile)]
        pub struct ApplyFile {
            /// Tenants. The tenants to create or change, with their resources. Tenants that are not listed stay, unless
            /// pruned.
            #[serde(skip_serializing_if = "Option::is_none")]
            pub tenants: Option<Vec<TenantSpec>>,
            $(
                #[serde(skip_serializing_if = "Option::is_none")]
                #[schema(value_type = Option<Vec<$type>>)]
                pub $list: Option<Vec<Submitted<$type>>>,
            )*
        }

        impl ApplyFile {
            /// Appends the lists of a further YAML document.
            pub fn append(&mut self, other: ApplyFile) {
                append(&mut self.tenants, other.tenants);
                $(append(&mut self.$list, other.$list);)*
            }

            pub fn tenant_names(&self) -> impl Iterator<Item = String> {
                self.tenants.iter().flatten().map(|tenant| tenant.own.key())
            }
        }

        impl State {
            /// Exports the configuration as an apply file, with digests in place of passwords.
            ///
            /// Applying it to an empty cluster recreates the configuration. Secrets that are usable in plain text are
            /// included only `with_secrets`; otherwise that cluster generates new ones.
            pub fn export_config(&self, with_secrets: bool) -> ApplyFile {
                let tenants = self.index.by_name.values().filter_map(|id| Some((*id, self.tenant(*id)?)));
                let tenants =
                    tenants.map(|(id, tenant)| TenantSpec::export(self, id, tenant, with_secrets));
                ApplyFile {
                    tenants: Some(tenants.collect()),
                    $($list: exported(self, $since, TenantId::PROVIDER, with_secrets),)*
                }
            }
        }
    };
}

crate::for_each_provider_resource!(file);

/// One list of an export. An empty list of a version that is not active is left out, because the previous release must
/// be able to read the export.
fn exported<T: ResourceTable>(
    state: &State,
    since: u16,
    owner: TenantId,
    with_secrets: bool,
) -> Option<Vec<Submitted<T>>> {
    let list = Submitted::exported(state.config(), owner, with_secrets);
    (since <= state.apply_version || !list.is_empty()).then_some(list)
}

fn append<T>(list: &mut Option<Vec<T>>, more: Option<Vec<T>>) {
    if let Some(more) = more {
        list.get_or_insert_default().extend(more);
    }
}

macro_rules! tenant_spec {
    ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
        /// A tenant and its resources in an apply file. Resources that a list omits stay, unless pruned.
        #[derive(Debug, Clone, Default, PartialEq, Serialize, ToSchema)]
        #[schema(as = TenantFile)]
        pub struct TenantSpec {
            /// Tenant settings. The tenant's own fields, written next to its resource lists.
            #[serde(flatten)]
            #[schema(value_type = Tenant)]
            pub own: Submitted<Tenant>,
            $(
                #[serde(skip_serializing_if = "Option::is_none")]
                #[schema(value_type = Option<Vec<$type>>)]
                pub $list: Option<Vec<Submitted<$type>>>,
            )*
        }

        impl TenantSpec {
            /// Exports a tenant with all its resources.
            fn export(state: &State, id: TenantId, tenant: &Tenant, with_secrets: bool) -> TenantSpec {
                let mut own = with_current_balance(state, id, tenant);
                if !with_secrets {
                    crate::Record::conceal(&mut own, Audience::Export);
                }
                TenantSpec {
                    own: Submitted::all(&own),
                    $($list: exported(state, $since, id, with_secrets),)*
                }
            }

            /// Deserialises the value of one key: a resource list or one of the tenant's own fields.
            fn read<'de, A: MapAccess<'de>>(&mut self, name: String, from: &mut A) -> Result<(), A::Error> {
                match name.as_str() {
                    $(
                        stringify!($list) if self.$list.is_some() => {
                            Err(A::Error::custom(format!("{name} is given twice")))
                        }
                        // A key without a value counts as omitted, so pruning deletes nothing because of it.
                        stringify!($list) => {
                            self.$list = from.next_value()?;
                            Ok(())
                        }
                    )*
                    _ => self.own.read(name, from),
                }
            }
        }
    };
}

crate::for_each_tenant_resource!(tenant_spec);

impl<'de> Deserialize<'de> for TenantSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Fields)
    }
}

struct Fields;

impl<'de> Visitor<'de> for Fields {
    type Value = TenantSpec;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a tenant's fields and resource lists")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<TenantSpec, A::Error> {
        let mut tenant = TenantSpec::default();
        while let Some(name) = map.next_key()? {
            tenant.read(name, &mut map)?;
        }
        Ok(TenantSpec { own: tenant.own.check()?, ..tenant })
    }
}

/// Exports the current balance as the opening balance, so that a cluster built from the file does not refund what was
/// spent.
fn with_current_balance(state: &State, id: TenantId, tenant: &Tenant) -> Tenant {
    let mut tenant = tenant.clone();
    if let Some((terms, account)) = tenant.account.as_mut().zip(state.billing.accounts().get(&id)) {
        terms.balance = account.balance;
    }
    tenant
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<ApplyFile, String> {
        serde_json::from_str(text).map_err(|e| e.to_string())
    }

    #[test]
    fn an_export_has_only_the_lists_of_the_active_version() {
        for version in [6, 7] {
            let export = crate::fixture::started().at_version(version).export_config(false);
            let tenant = &export.tenants.as_ref().unwrap()[0];
            assert_eq!([export.tax_rules.is_some(), tenant.rotas.is_some()], [version == 7; 2]);
            assert!(export.trunks.is_some() && tenant.queues.is_some());
        }
    }

    #[test]
    fn parsing_distinguishes_omitted_lists_from_empty_ones() {
        let text = r#"{"tenants":[{"name":"acme","limits":{"calls":2},"dial_rules":null,"extensions":[],"numbers":[{"number":"+44"}]},{"name":"globex"}]}"#;
        let file = read(text).unwrap();
        assert_eq!(serde_json::to_string(&file).unwrap(), text);
        let acme = &file.tenants.unwrap()[0];
        assert_eq!((acme.extensions.as_deref(), acme.devices.as_deref()), (Some(&[][..]), None));
        assert_eq!(
            acme.own.merge_over(None).unwrap().typed::<Tenant>().limits,
            Limits { calls: Some(2), ..Limits::default() }
        );
    }

    #[test]
    fn an_unknown_key_is_an_error_that_names_it() {
        for text in [
            r#"{"tennants": []}"#,
            r#"{"tenants": [{"name": "a", "tennants": 1}]}"#,
            r#"{"tenants": [{"name": "a", "limits": {"tennants": 1}}]}"#,
            r#"{"tenants": [{"name": "a", "extensions": [{"number": "1", "tennants": 1}]}]}"#,
        ] {
            assert!(read(text).unwrap_err().contains("unknown field `tennants`"), "{text}");
        }
    }
}
