//! Generates the `Record` impls. The generated code is not generic, so that a hundred records compile quickly.

use proc_macro2::TokenStream;
use quote::quote;
use syn::punctuated::Punctuated;
use syn::{Field as SynField, Ident, Token};

use crate::numbered::{Field, Numbered, Variant};

/// The impl for a newtype that is encoded as its only field.
pub(crate) fn transparent(name: &Ident, fields: &Punctuated<SynField, Token![,]>) -> TokenStream {
    let kinds = fields.iter().map(|field| &field.ty);
    let kind = quote!(#(#kinds)*);
    let inner = quote!(<#kind as ::tandem_encoding::Record>);
    quote! {
        #[automatically_derived]
        impl ::tandem_encoding::Record for #name {
            const SHAPE: ::tandem_encoding::Shape = #inner::SHAPE;
            const FIELD_SHAPE: ::tandem_encoding::Shape = #inner::FIELD_SHAPE;

            fn put(&self, to: &mut ::tandem_encoding::Writer) {
                #inner::put(&self.0, to);
            }

            fn take(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::Unreadable> {
                #inner::take(from).map(Self)
            }

            fn absent() -> Option<Self> {
                #inner::absent().map(Self)
            }

            fn is_absent(&self) -> bool {
                #inner::is_absent(&self.0)
            }

            fn follow(&mut self, in_force: ::tandem_encoding::Rules) -> Result<(), ::tandem_encoding::Rules> {
                #inner::follow(&mut self.0, in_force)
            }

            fn put_field(&self, number: u32, to: &mut ::tandem_encoding::Writer) {
                #inner::put_field(&self.0, number, to);
            }

            fn take_field(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::Unreadable> {
                #inner::take_field(from).map(Self)
            }
        }
    }
}

/// The impl for a struct with numbered fields.
pub(crate) fn of_struct(name: &Ident, fields: &[Numbered<Field>]) -> TokenStream {
    let (put, take, follow) = (put(fields), take(&name.to_string(), &quote!(Self), fields), follow(fields));
    let (members, variables) = (members(fields), variables(fields));
    let absent: Vec<TokenStream> = fields.iter().map(absent).collect();
    quote! {
        #[automatically_derived]
        impl ::tandem_encoding::Record for #name {
            const SHAPE: ::tandem_encoding::Shape = ::tandem_encoding::Shape::Bytes;

            fn put(&self, to: &mut ::tandem_encoding::Writer) {
                let Self { #(#members: #variables),* } = self;
                let begun = to.begin();
                #put
                to.end(begun);
            }

            fn take(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::Unreadable> {
                let mut from = from.inner()?;
                #take
            }

            fn absent() -> Option<Self> {
                Some(Self { #(#absent),* })
            }

            fn is_absent(&self) -> bool {
                let Self { #(#members: #variables),* } = self;
                true #(&& ::tandem_encoding::Record::is_absent(#variables))*
            }

            fn follow(&mut self, in_force: ::tandem_encoding::Rules) -> Result<(), ::tandem_encoding::Rules> {
                let Self { #(#members: #variables),* } = self;
                #follow
                Ok(())
            }
        }
    }
}

/// The impl for an enum with numbered variants.
pub(crate) fn of_enum(name: &Ident, variants: &[Numbered<Variant>]) -> TokenStream {
    let of = name.to_string();
    let put = variants.iter().map(|Numbered { number, what, .. }| {
        let (variant, members, variables) = (&what.name, members(&what.fields), variables(&what.fields));
        let put = put(&what.fields);
        quote!(Self::#variant { #(#members: #variables),* } => {
            let begun = to.begin_variant(#number);
            #put
            to.end_variant(begun);
        })
    });
    let take = variants.iter().map(|Numbered { number, since, what }| {
        let variant = &what.name;
        let take = take(&format!("{of}::{variant}"), &quote!(Self::#variant), &what.fields);
        quote!(#number if from.knows(#since) => { #take })
    });
    let follow = variants.iter().map(|Numbered { since, what, .. }| {
        let (variant, members, variables) = (&what.name, members(&what.fields), variables(&what.fields));
        let follow = follow(&what.fields);
        quote!(Self::#variant { #(#members: #variables),* } => {
            if in_force < ::tandem_encoding::Rules(#since) {
                return Err(::tandem_encoding::Rules(#since));
            }
            #follow
        })
    });
    quote! {
        #[automatically_derived]
        impl ::tandem_encoding::Record for #name {
            const SHAPE: ::tandem_encoding::Shape = ::tandem_encoding::Shape::Variant;

            fn put(&self, to: &mut ::tandem_encoding::Writer) {
                match self { #(#put)* }
            }

            fn take(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::Unreadable> {
                let (number, mut from) = from.variant()?;
                match number {
                    #(#take)*
                    number => Err(::tandem_encoding::Unreadable::UnknownVariant { of: #of, number }),
                }
            }

            fn follow(&mut self, in_force: ::tandem_encoding::Rules) -> Result<(), ::tandem_encoding::Rules> {
                match self { #(#follow)* }
                Ok(())
            }
        }
    }
}

fn members(fields: &[Numbered<Field>]) -> Vec<&TokenStream> {
    fields.iter().map(|field| &field.what.member).collect()
}

fn variables(fields: &[Numbered<Field>]) -> Vec<&Ident> {
    fields.iter().map(|field| &field.what.variable).collect()
}

fn absent(field: &Numbered<Field>) -> TokenStream {
    let member = &field.what.member;
    quote!(#member: ::tandem_encoding::Record::absent()?)
}

fn put(fields: &[Numbered<Field>]) -> TokenStream {
    let each = fields.iter().map(|Numbered { number, what, .. }| {
        let variable = &what.variable;
        quote!(::tandem_encoding::Record::put_field(#variable, #number, to);)
    });
    quote!(#(#each)*)
}

/// The code that decodes the fields of `constructor` from the reader `from`.
fn take(of: &str, constructor: &TokenStream, fields: &[Numbered<Field>]) -> TokenStream {
    let (members, variables) = (members(fields), variables(fields));
    let numbers: Vec<u32> = fields.iter().map(|field| field.number).collect();
    let each = fields.iter().map(|Numbered { number, since, what }| {
        let variable = &what.variable;
        quote!(#number if from.knows(#since) => #variable = Some(from.value(field)?),)
    });
    quote! {
        #(let mut #variables = None;)*
        while let Some(field) = from.field()? {
            match field.number {
                #(#each)*
                _ => from.unknown(#of, field)?,
            }
        }
        Ok(#constructor { #(#members: ::tandem_encoding::or_absent(#variables, #of, #numbers)?),* })
    }
}

fn follow(fields: &[Numbered<Field>]) -> TokenStream {
    let each = fields.iter().map(|Numbered { since, what, .. }| {
        let variable = &what.variable;
        let follow = quote!(::tandem_encoding::Record::follow(#variable, in_force)?;);
        if *since <= 1 {
            return follow;
        }
        quote! {
            if in_force < ::tandem_encoding::Rules(#since) {
                *#variable = ::tandem_encoding::Record::absent().ok_or(::tandem_encoding::Rules(#since))?;
            }
            #follow
        }
    });
    quote!(#(#each)*)
}
