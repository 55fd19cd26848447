//! Parses the `#[n(…)]` attributes.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident};
use syn::{Attribute, DataEnum, Error, Fields, FieldsUnnamed, Ident, LitInt, Token};

use crate::marks::Marks;

/// A field or variant with its number.
pub(crate) struct Numbered<T> {
    pub(crate) number: u32,
    /// The state machine version that introduced it, as an expression of type `u16`.
    pub(crate) since: TokenStream,
    pub(crate) item: T,
}

/// A field: its name or index in struct expressions and patterns, and the variable that it is bound to.
pub(crate) struct Field {
    pub(crate) member: TokenStream,
    pub(crate) variable: Ident,
    /// `#[calendar_date]`: `Record::shift_times` leaves the field as it is.
    pub(crate) is_calendar_date: bool,
    pub(crate) marks: Marks,
}

pub(crate) struct Variant {
    pub(crate) name: Ident,
    pub(crate) fields: Vec<Numbered<Field>>,
}

pub(crate) fn has_number(fields: &FieldsUnnamed) -> bool {
    fields.unnamed.iter().any(|field| field.attrs.iter().any(|attribute| attribute.path().is_ident("n")))
}

pub(crate) fn fields(fields: &Fields) -> syn::Result<Vec<Numbered<Field>>> {
    let of = |(at, field): (usize, &syn::Field)| {
        let tuple_index = syn::Index::from(at);
        let member =
            field.ident.as_ref().map_or_else(|| tuple_index.to_token_stream(), ToTokens::to_token_stream);
        let is_calendar_date = field.attrs.iter().any(|attribute| attribute.path().is_ident("calendar_date"));
        let field_of = Field {
            member,
            variable: format_ident!("field_{at}"),
            is_calendar_date,
            marks: Marks::of(field)?,
        };
        numbered(&field.attrs, field, field_of)
    };
    sorted_by_number(fields.iter().enumerate().map(of).collect::<syn::Result<_>>()?, fields)
}

pub(crate) fn variants(data: &DataEnum) -> syn::Result<Vec<Numbered<Variant>>> {
    let of = |variant: &syn::Variant| {
        let what = Variant { name: variant.ident.clone(), fields: fields(&variant.fields)? };
        numbered(&variant.attrs, &variant.ident, what)
    };
    sorted_by_number(data.variants.iter().map(of).collect::<syn::Result<_>>()?, &data.variants)
}

fn numbered<T>(attributes: &[Attribute], at: impl ToTokens, item: T) -> syn::Result<Numbered<T>> {
    let attribute = attributes.iter().find(|attribute| attribute.path().is_ident("n"));
    let attribute = attribute.ok_or_else(|| Error::new_spanned(at, "missing number: add #[n(…)]"))?;
    let (number, since) = attribute.parse_args_with(|input: syn::parse::ParseStream<'_>| {
        let number = input.parse::<LitInt>()?.base10_parse::<u32>()?;
        if input.is_empty() {
            return Ok((number, quote::quote!(1)));
        }
        input.parse::<Token![,]>()?;
        let word: Ident = input.parse()?;
        if word != "since" {
            return Err(Error::new_spanned(word, "only `since` may follow the number"));
        }
        input.parse::<Token![=]>()?;
        Ok((number, input.parse::<TokenStream>()?))
    })?;
    if number == 0 {
        return Err(Error::new_spanned(attribute, "numbers start at 1"));
    }
    Ok(Numbered { number, since, item })
}

/// Sorts by number, and rejects duplicate numbers.
fn sorted_by_number<T>(mut all: Vec<Numbered<T>>, at: impl ToTokens) -> syn::Result<Vec<Numbered<T>>> {
    all.sort_by_key(|one| one.number);
    match all.iter().zip(all.iter().skip(1)).find(|(one, next)| one.number == next.number) {
        Some((twice, _)) => Err(Error::new_spanned(at, format!("the number {} is used twice", twice.number))),
        None => Ok(all),
    }
}
