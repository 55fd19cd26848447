//! Parses `#[field(…)]`, and generates what follows from it. `CONTRIBUTING.md` explains the marks.

use proc_macro2::TokenStream;
use quote::quote;
use syn::meta::ParseNestedMeta;
use syn::punctuated::Punctuated;
use syn::{Expr, ExprLit, Ident, Lit, Meta, Path, Token};

use crate::numbered::{Field, Numbered};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Secrecy {
    Secret,
    Digest,
    Pin,
    ForAdmins,
}

/// How an omitted field keeps its value.
enum Kept {
    /// `kept` or `kept(only = predicate)`: a value that fails the predicate removes it. By default, the empty one does.
    While(Option<Expr>),
    /// `kept(by = function)`.
    By(Path),
    /// `kept(in_prepare)`: that depends on other fields, so the resource does it.
    InPrepare,
}

#[derive(Default)]
pub(crate) struct Marks {
    secrecy: Option<Secrecy>,
    is_private: bool,
    /// `with = function`: only a part of the value is confidential, and this function conceals it.
    with: Option<Path>,
    kept: Option<Kept>,
    is_personal: bool,
    is_file: bool,
    is_deadline: bool,
    is_for_operators: bool,
    /// Whether the mark is `support(internal)`.
    support: Option<bool>,
    /// The variant of `Dialled`, or `None` for `dialled(inside)`.
    dialled: Option<Option<Ident>>,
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
                    "kept" => marks.kept = Some(kept(&meta)?),
                    "personal" => marks.is_personal = true,
                    "file" => marks.is_file = true,
                    "deadline" => marks.is_deadline = true,
                    "for_operators" => marks.is_for_operators = true,
                    "support" => marks.support = Some(has_word(&meta, "internal")?),
                    "dialled" if has_word(&meta, "inside")? => marks.dialled = Some(None),
                    "dialled" => marks.dialled = Some(Some(meta.value()?.parse()?)),
                    _ => return Err(meta.error("CONTRIBUTING.md has no such mark")),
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

/// Reads the optional `(word)` after a mark.
fn has_word(meta: &ParseNestedMeta<'_>, word: &str) -> syn::Result<bool> {
    if !meta.input.peek(syn::token::Paren) {
        return Ok(false);
    }
    let check = |inner: ParseNestedMeta<'_>| match inner.path.is_ident(word) {
        true => Ok(()),
        false => Err(inner.error(format!("expected {word}"))),
    };
    meta.parse_nested_meta(check).map(|()| true)
}

fn kept(meta: &ParseNestedMeta<'_>) -> syn::Result<Kept> {
    let mut kept = Kept::While(None);
    if meta.input.peek(syn::token::Paren) {
        meta.parse_nested_meta(|inner| {
            kept = match inner.path.require_ident()?.to_string().as_str() {
                "only" => Kept::While(Some(inner.value()?.parse()?)),
                "even_empty" => Kept::While(Some(syn::parse_quote!(|_| true))),
                "by" => Kept::By(inner.value()?.parse()?),
                "in_prepare" => Kept::InPrepare,
                _ => return Err(inner.error("expected only, even_empty, by or in_prepare")),
            };
            Ok(())
        })?;
    }
    Ok(kept)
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
    let any = |is_set: fn(&Marks) -> bool| fields.iter().any(|field| is_set(&field.item.marks));
    let (has_files, has_deadlines) = (any(|marks| marks.is_file), any(|marks| marks.is_deadline));
    let has_numbers = any(|marks| marks.dialled.is_some());
    if names(&|_| true).is_empty() && !has_files && !has_deadlines {
        return TokenStream::new();
    }
    let write_only = names(&|marks| marks.is_all([Secrecy::Secret, Secrecy::Digest]));
    let for_admins = names(&|marks| marks.is_all([Secrecy::Pin, Secrecy::ForAdmins]));
    let private = names(&|marks| marks.is_private);
    let [support, support_internal] = [false, true].map(|kind| names(&|marks| marks.support == Some(kind)));
    quote! {
        const MARKED: ::tandem_encoding::MarkedFields = ::tandem_encoding::MarkedFields {
            write_only: &[#(#write_only),*],
            for_admins: &[#(#for_admins),*],
            private: &[#(#private),*],
            support: &[#(#support),*],
            support_internal: &[#(#support_internal),*],
            has_files: #has_files,
            has_deadlines: #has_deadlines,
            has_numbers: #has_numbers,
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

/// One statement or expression for each field that `code` has one for. It gets the field's name in Rust and in JSON.
fn each(
    fields: &[Numbered<Field>],
    code: impl Fn(&Marks, &TokenStream, &str) -> Option<TokenStream>,
) -> Vec<TokenStream> {
    let of = |Numbered { item: Field { member, marks, .. }, .. }: &Numbered<Field>| {
        code(marks, member, marks.json_name.as_deref().unwrap_or_default())
    };
    fields.iter().filter_map(of).collect()
}

/// The methods of `Record` that a struct's marks ask for.
pub(crate) fn methods(fields: &[Numbered<Field>]) -> TokenStream {
    let kept = each(fields, |marks, field, _| {
        let former = quote!(former.and_then(|former| former.#field.as_ref()));
        let only = match marks.kept.as_ref()? {
            Kept::InPrepare => return None,
            Kept::By(function) => return Some(quote!(#function(&mut self.#field, #former);)),
            Kept::While(Some(predicate)) => quote!(#predicate),
            Kept::While(None) => quote!(::tandem_encoding::is_set),
        };
        Some(quote!(self.#field = self.#field.take().or_else(|| #former.cloned()).filter(#only);))
    });
    let personal = each(fields, |marks, field, _| {
        marks.is_personal.then(|| quote!(self.#field = ::core::default::Default::default();))
    });
    let changes = each(fields, |marks, field, name| {
        marks.is_for_operators.then(|| {
            quote! {
                let stored = || former.and_then(|former| former.#field.clone()).unwrap_or_default();
                if self.#field.as_ref().is_some_and(|given| *given != stored()) {
                    return Some(#name);
                }
            }
        })
    });
    let files = each(fields, |marks, field, _| {
        marks.is_file.then(|| quote!(::tandem_encoding::FileHashes::hash(&self.#field)))
    });
    let deadlines = each(fields, |marks, field, _| {
        marks.is_deadline.then(|| quote!(::tandem_encoding::Record::shift_times(&mut self.#field, by_ms);))
    });
    let numbers = each(fields, |marks, field, name| {
        Some(match marks.dialled.as_ref()? {
            Some(kind) => quote! {
                let (path, kind) = (format!("{prefix}{}", #name), ::tandem_encoding::Dialled::#kind);
                ::tandem_encoding::Numbers::visit(&self.#field, &path, kind, visit);
            },
            None => quote! {
                if let Some(inner) = self.#field.as_deref() {
                    ::tandem_encoding::Record::visit_numbers(inner, &format!("{prefix}{}.", #name), visit);
                }
            },
        })
    });
    let visitor = quote!(::tandem_encoding::NumberVisitor<'a, '_>);
    let all = [
        (&kept, quote!(fn keep_omitted(&mut self, former: Option<&Self>) { #(#kept)* })),
        (&personal, quote!(fn erase_personal(&mut self) { #(#personal)* })),
        (
            &changes,
            quote!(fn operators_change(&self, former: Option<&Self>) -> Option<&'static str> { #(#changes)* None }),
        ),
        (
            &files,
            quote!(fn marked_files(&self) -> Vec<[u8; 32]> { [#(#files),*].into_iter().flatten().collect() }),
        ),
        (&deadlines, quote!(fn shift_deadlines(&mut self, by_ms: i64) { #(#deadlines)* })),
        (&numbers, quote!(fn visit_numbers<'a>(&'a self, prefix: &str, visit: #visitor) { #(#numbers)* })),
    ];
    all.into_iter().filter(|(parts, _)| !parts.is_empty()).map(|(_, method)| method).collect()
}

/// The JSON of a struct's `personal` fields. Only a crate that has such fields needs serde_json for it.
pub(crate) fn personal_values(owner: &Ident, fields: &[Numbered<Field>]) -> TokenStream {
    let values = each(fields, |marks, field, name| {
        marks.is_personal.then(|| quote!((#name.to_owned(), ::serde_json::json!(self.#field))))
    });
    if values.is_empty() {
        return TokenStream::new();
    }
    quote! {
        impl #owner {
            /// The fields that an erasure resets, also the empty ones.
            pub fn personal_values(&self) -> ::serde_json::Map<String, ::serde_json::Value> {
                [#(#values),*].into_iter().collect()
            }
        }
    }
}
