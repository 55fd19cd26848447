//! `#[derive(Record)]`. Each field and variant has a number: `#[n(3)]`. One that was added after the first state
//! machine version also names the version that introduced it: `#[n(3, since = 2)]`. A newtype whose field has no number
//! is encoded as that field. `#[field(…)]` says who may see a field.

mod code;
mod marks;
mod numbered;

use proc_macro::TokenStream;
use syn::{Data, DeriveInput, Error, Fields};

/// Implements `tandem_encoding::Record`.
#[proc_macro_derive(Record, attributes(n, calendar_date, field))]
pub fn record(input: TokenStream) -> TokenStream {
    let input = syn::parse_macro_input!(input as DeriveInput);
    expand(&input).unwrap_or_else(Error::into_compile_error).into()
}

fn expand(input: &DeriveInput) -> syn::Result<proc_macro2::TokenStream> {
    if !input.generics.params.is_empty() {
        return Err(Error::new_spanned(&input.generics, "`Record` cannot be derived for a generic type"));
    }
    match &input.data {
        Data::Struct(data) => match &data.fields {
            Fields::Unnamed(fields) if fields.unnamed.len() == 1 && !numbered::has_number(fields) => {
                Ok(code::transparent(&input.ident, &fields.unnamed))
            }
            fields => Ok(code::of_struct(&input.ident, &numbered::fields(fields)?)),
        },
        Data::Enum(data) => Ok(code::of_enum(&input.ident, &numbered::variants(data)?)),
        Data::Union(_) => Err(Error::new_spanned(&input.ident, "`Record` cannot be derived for a union")),
    }
}
