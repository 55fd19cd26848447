//! Generates the `Record` impls. The generated code is not generic, so that a hundred records compile quickly.

use proc_macro2::TokenStream;
use quote::quote;
use syn::punctuated::Punctuated;
use syn::{Field as SynField, Ident, Token};

use crate::marks;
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

            fn take(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::DecodeError> {
                #inner::take(from).map(Self)
            }

            fn absent() -> Option<Self> {
                #inner::absent().map(Self)
            }

            fn is_absent(&self) -> bool {
                #inner::is_absent(&self.0)
            }

            fn downgrade(&mut self, version: ::tandem_encoding::ApplyVersion) -> Result<(),
                ::tandem_encoding::ApplyVersion> {
                #inner::downgrade(&mut self.0, version)
            }

            #[inline]
            fn shift_times(&mut self, by_ms: i64) {
                #inner::shift_times(&mut self.0, by_ms);
            }

            #[inline]
            fn conceal(&mut self, from: ::tandem_encoding::Audience) {
                #inner::conceal(&mut self.0, from);
            }

            fn put_field(&self, number: u32, to: &mut ::tandem_encoding::Writer) {
                #inner::put_field(&self.0, number, to);
            }

            fn take_field(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::DecodeError> {
                #inner::take_field(from).map(Self)
            }
        }
    }
}

/// The impl for a struct with numbered fields.
pub(crate) fn of_struct(name: &Ident, fields: &[Numbered<Field>]) -> TokenStream {
    let (put, take, downgrades) =
        (put(fields), take(&name.to_string(), &quote!(Self), fields), downgrade(fields));
    let (members, variables) = (members(fields), variables(fields));
    let absent: Vec<TokenStream> = fields.iter().map(absent).collect();
    let shift = shift_times(&quote!(Self), fields);
    let (lists, conceal) = (marks::lists(fields), marks::conceal(&quote!(Self), fields));
    let (methods, personal_values) = (marks::methods(fields), marks::personal_values(name, fields));
    quote! {
        #personal_values

        #[automatically_derived]
        impl ::tandem_encoding::Record for #name {
            const SHAPE: ::tandem_encoding::Shape = ::tandem_encoding::Shape::Bytes;
            #lists
            #methods

            #[inline]
            fn conceal(&mut self, _from: ::tandem_encoding::Audience) {
                match self { #conceal }
            }

            fn put(&self, to: &mut ::tandem_encoding::Writer) {
                let Self { #(#members: #variables),* } = self;
                let begun = to.begin();
                #put
                to.end(begun);
            }

            fn take(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::DecodeError> {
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

            fn downgrade(&mut self, version: ::tandem_encoding::ApplyVersion) -> Result<(),
                ::tandem_encoding::ApplyVersion> {
                let Self { #(#members: #variables),* } = self;
                #downgrades
                Ok(())
            }

            #[inline]
            fn shift_times(&mut self, _by_ms: i64) {
                match self { #shift }
            }
        }
    }
}

/// The impl for an enum with numbered variants.
pub(crate) fn of_enum(name: &Ident, variants: &[Numbered<Variant>]) -> TokenStream {
    let of = name.to_string();
    let put = variants.iter().map(|Numbered { number, item, .. }| {
        let (variant, members, variables) = (&item.name, members(&item.fields), variables(&item.fields));
        let put = put(&item.fields);
        quote!(Self::#variant { #(#members: #variables),* } => {
            let begun = to.begin_variant(#number);
            #put
            to.end_variant(begun);
        })
    });
    let take = variants.iter().map(|Numbered { number, since, item }| {
        let variant = &item.name;
        let take = take(&format!("{of}::{variant}"), &quote!(Self::#variant), &item.fields);
        quote!(#number if from.knows(#since) => { #take })
    });
    let downgrades = variants.iter().map(|Numbered { since, item, .. }| {
        let (variant, members, variables) = (&item.name, members(&item.fields), variables(&item.fields));
        let downgrades = downgrade(&item.fields);
        quote!(Self::#variant { #(#members: #variables),* } => {
            if version < ::tandem_encoding::ApplyVersion(#since) {
                return Err(::tandem_encoding::ApplyVersion(#since));
            }
            #downgrades
        })
    });
    let shifts = variants
        .iter()
        .map(|Numbered { item: Variant { name, fields }, .. }| shift_times(&quote!(Self::#name), fields));
    let conceals = variants
        .iter()
        .map(|Numbered { item: Variant { name, fields }, .. }| marks::conceal(&quote!(Self::#name), fields));
    quote! {
        #[automatically_derived]
        impl ::tandem_encoding::Record for #name {
            const SHAPE: ::tandem_encoding::Shape = ::tandem_encoding::Shape::Variant;

            fn put(&self, to: &mut ::tandem_encoding::Writer) {
                match self { #(#put)* }
            }

            fn take(from: &mut ::tandem_encoding::Reader<'_>) -> Result<Self, ::tandem_encoding::DecodeError> {
                let (number, mut from) = from.variant()?;
                match number {
                    #(#take)*
                    number => Err(::tandem_encoding::DecodeError::UnknownVariant { of: #of, number }),
                }
            }

            fn downgrade(&mut self, version: ::tandem_encoding::ApplyVersion) -> Result<(),
                ::tandem_encoding::ApplyVersion> {
                match self { #(#downgrades)* }
                Ok(())
            }

            #[inline]
            fn shift_times(&mut self, _by_ms: i64) {
                match self { #(#shifts)* }
            }

            #[inline]
            fn conceal(&mut self, _from: ::tandem_encoding::Audience) {
                match self { #(#conceals)* }
            }
        }
    }
}

fn members(fields: &[Numbered<Field>]) -> Vec<&TokenStream> {
    fields.iter().map(|field| &field.item.member).collect()
}

fn variables(fields: &[Numbered<Field>]) -> Vec<&Ident> {
    fields.iter().map(|field| &field.item.variable).collect()
}

fn absent(field: &Numbered<Field>) -> TokenStream {
    let member = &field.item.member;
    quote!(#member: ::tandem_encoding::Record::absent()?)
}

fn put(fields: &[Numbered<Field>]) -> TokenStream {
    let each = fields.iter().map(|Numbered { number, item, .. }| {
        let variable = &item.variable;
        quote!(::tandem_encoding::Record::put_field(#variable, #number, to);)
    });
    quote!(#(#each)*)
}

/// The code that decodes the fields of `constructor` from the reader `from`.
fn take(of: &str, constructor: &TokenStream, fields: &[Numbered<Field>]) -> TokenStream {
    let (members, variables) = (members(fields), variables(fields));
    let numbers: Vec<u32> = fields.iter().map(|field| field.number).collect();
    let each = fields.iter().map(|Numbered { number, since, item }| {
        let variable = &item.variable;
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

fn downgrade(fields: &[Numbered<Field>]) -> TokenStream {
    let each = fields.iter().map(|Numbered { since, item, .. }| {
        let variable = &item.variable;
        let downgrades = quote!(::tandem_encoding::Record::downgrade(#variable, version)?;);
        if since.to_string() == "1" {
            return downgrades;
        }
        quote! {
            if version < ::tandem_encoding::ApplyVersion(#since) {
                *#variable = ::tandem_encoding::Record::absent().ok_or(::tandem_encoding::ApplyVersion(#since))?;
            }
            #downgrades
        }
    });
    quote!(#(#each)*)
}

/// The match arm that shifts the times in the fields of `constructor`.
fn shift_times(constructor: &TokenStream, fields: &[Numbered<Field>]) -> TokenStream {
    let shifted = fields.iter().map(|field| &field.item).filter(|field| !field.is_calendar_date);
    let (members, variables): (Vec<_>, Vec<_>) =
        shifted.map(|field| (&field.member, &field.variable)).unzip();
    quote!(#constructor { #(#members: #variables,)* .. } => {
        #(::tandem_encoding::Record::shift_times(#variables, _by_ms);)*
    })
}
