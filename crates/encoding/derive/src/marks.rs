//! Parses `#[field(…)]`, and generates what follows from it. `tandem_encoding::Audience` explains the marks.

use proc_macro2::TokenStream;
use quote::quote;
use syn::punctuated::Punctuated;
use syn::{Expr, ExprLit, Lit, Meta, Path, Token};

use crate::numbered::{Field, Numbered};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Secrecy {
    Secret,
    Digest,
    Pin,
    ForAdmins,
}

#[derive(Default)]
pub(crate) struct Marks {
    secrecy: Option<Secrecy>,
    is_private: bool,
    /// `with = function`: only a part of the value is confidential, and this function conceals it.
    with: Option<Path>,
    /// `None` if JSON does not have the field.
    json_name: Option<String>,
}

impl Marks {
    pub(crate) fn of(field: &syn::Field) -> syn::Result<Marks> {
        let mut marks = Marks::default();
        for attribute in field.attrs.iter().filter(|attribute| attribute.path().is_ident("field")) {
            marks.json_name = json_name(field)?;
            attribute.parse_nested_meta(|meta| {
                match meta.path.require_ident()?.to_string().as_str() {
                    "secret" => marks.secrecy = Some(Secrecy::Secret),
                    "digest" => marks.secrecy = Some(Secrecy::Digest),
                    "pin" => marks.secrecy = Some(Secrecy::Pin),
                    "for_admins" => marks.secrecy = Some(Secrecy::ForAdmins),
                    "private" => marks.is_private = true,
                    "with" => marks.with = Some(meta.value()?.parse()?),
                    _ => return Err(meta.error("expected secret, digest, pin, for_admins, private or with")),
                }
                Ok(())
            })?;
        }
        Ok(marks)
    }

    fn is_all(&self, kinds: [Secrecy; 2]) -> bool {
        self.with.is_none() && self.secrecy.is_some_and(|secrecy| kinds.contains(&secrecy))
    }
}

fn json_name(field: &syn::Field) -> syn::Result<Option<String>> {
    let mut name = field.ident.as_ref().map(ToString::to_string);
    for attribute in field.attrs.iter().filter(|attribute| attribute.path().is_ident("serde")) {
        for meta in attribute.parse_args_with(Punctuated::<Meta, Token![,]>::parse_terminated)? {
            match meta {
                Meta::Path(path) if path.is_ident("skip") => return Ok(None),
                Meta::NameValue(pair) if pair.path.is_ident("rename") => {
                    if let Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) = pair.value {
                        name = Some(text.value());
                    }
                }
                _ => {}
            }
        }
    }
    Ok(name)
}

/// The constant `MARKED` of a struct.
pub(crate) fn lists(fields: &[Numbered<Field>]) -> TokenStream {
    let names = |is_listed: &dyn Fn(&Marks) -> bool| -> Vec<&String> {
        let marks = fields.iter().map(|field| &field.item.marks).filter(|marks| is_listed(marks));
        marks.filter_map(|marks| marks.json_name.as_ref()).collect()
    };
    if names(&|_| true).is_empty() {
        return TokenStream::new();
    }
    let write_only = names(&|marks| marks.is_all([Secrecy::Secret, Secrecy::Digest]));
    let for_admins = names(&|marks| marks.is_all([Secrecy::Pin, Secrecy::ForAdmins]));
    let private = names(&|marks| marks.is_private);
    quote! {
        const MARKED: ::tandem_encoding::MarkedFields = ::tandem_encoding::MarkedFields {
            write_only: &[#(#write_only),*],
            for_admins: &[#(#for_admins),*],
            private: &[#(#private),*],
        };
    }
}

/// The match arm that conceals the fields of `constructor`.
pub(crate) fn conceal(constructor: &TokenStream, fields: &[Numbered<Field>]) -> TokenStream {
    let bindings =
        fields.iter().map(|Numbered { item: Field { member, variable, .. }, .. }| quote!(#member: #variable));
    let each = fields.iter().map(|Numbered { item: Field { variable, marks, .. }, .. }| {
        let inner = quote!(::tandem_encoding::Record::conceal(#variable, _from););
        let first = match marks.secrecy {
            None => return inner,
            Some(Secrecy::Secret) => quote!(Export),
            Some(Secrecy::Digest) => quote!(Administrator),
            Some(Secrecy::Pin) => quote!(History),
            Some(Secrecy::ForAdmins) => quote!(LimitedStaff),
        };
        let reset = match &marks.with {
            Some(function) => quote!(#function(#variable);),
            None => quote!(*#variable = ::core::default::Default::default();),
        };
        quote!(if _from >= ::tandem_encoding::Audience::#first { #reset } #inner)
    });
    quote!(#constructor { #(#bindings),* } => { #(#each)* })
}
