//! `#[describe]`: one description for each struct and enum of the scenario language.
//!
//! From it come reading, defaults, limits, writing, and the tables of the manual. It works like the
//! attributes of `clap`:
//!
//! ```ignore
//! /// The load on the cluster.
//! #[describe("clients")]
//! struct Clients {
//!     /// How many clients.
//!     #[value(example = 4, range = 1..=10_000)]
//!     count: u32,
//!     /// How long a client tries an operation, with all its retries.
//!     #[value(default = "500ms", range = > "0s"..)]
//!     timeout: Duration,
//! }
//! ```
//!
//! - The doc comment is the text of the manual.
//! - `default` is what a field means if it is left out. `off` likewise, and then nothing is written for it.
//!   `unset` is an `off` that the manual doesn't mention. Without any of them a field is required, unless it
//!   is an `Option`; a `bool` is `off = false`.
//! - `range` limits a number, a time, or the length of a text. `> 0` excludes the 0. `limit` describes a rule
//!   that is checked elsewhere.
//! - `example` is a value for the manual and for errors. Where there is none, it is the default.
//! - `inherited` lets the system that a cluster is `like` bring another default.
//! - `flat` puts the fields of another struct beside the others. `skip` leaves out a field of the plan that
//!   the language doesn't have.
//! - `is` names the plan's field where the language calls it otherwise, `form` describes a value for which
//!   the type's name says too little.
//! - `#[describe("breaker", of = plan::Breaker)]` describes a type of the plan itself, with the same fields
//!   or variants. With `non_exhaustive` such an enum may have further variants.
//!
//! Values are written as in a scenario: `example = (from: "40s")`.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};
use quote::{ToTokens, format_ident, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Attribute, Data, DeriveInput, LitStr, Member, Meta, Token, Type};

/// See the crate.
#[proc_macro_attribute]
pub fn describe(
    arguments: proc_macro::TokenStream,
    item: proc_macro::TokenStream,
) -> proc_macro::TokenStream {
    let parsed = syn::parse::<Arguments>(arguments).and_then(|it| Ok((it, syn::parse::<DeriveInput>(item)?)));
    let described = parsed.and_then(|(arguments, item)| described(&arguments, item));
    described.unwrap_or_else(syn::Error::into_compile_error).into()
}

/// `key = tokens, key = tokens`; of a key alone the tokens are empty, and a text alone is the name.
struct Arguments(Vec<(String, TokenStream)>);

impl Parse for Arguments {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let mut arguments = Vec::new();
        while !input.is_empty() {
            let key = match input.parse::<TokenTree>()? {
                TokenTree::Literal(name) => {
                    arguments.push(("name".to_string(), name.to_token_stream()));
                    None
                }
                key => Some(key.to_string()),
            };
            input.parse::<Option<Token![=]>>()?;
            let mut tokens = TokenStream::new();
            while !input.is_empty() && !input.peek(Token![,]) {
                tokens.extend([input.parse::<TokenTree>()?]);
            }
            arguments.extend(key.map(|key| (key, tokens)));
            input.parse::<Option<Token![,]>>()?;
        }
        Ok(Self(arguments))
    }
}

impl Arguments {
    fn new(attributes: &[Attribute]) -> syn::Result<Self> {
        let own = attributes.iter().find(|attribute| attribute.path().is_ident("value"));
        own.map_or(Ok(Self(Vec::new())), |own| own.parse_args())
    }

    fn get(&self, key: &str) -> Option<&TokenStream> {
        self.0.iter().find(|(name, _)| name == key).map(|(_, tokens)| tokens)
    }

    fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// An argument as scenarios write it.
    fn text(&self, key: &str) -> Option<String> {
        self.get(key).map(|tokens| written(tokens.clone()))
    }
}

/// Tokens as scenarios write them: `(from: "40s", core: All)`.
fn written(tokens: TokenStream) -> String {
    let mut text = String::new();
    for token in tokens {
        match token {
            TokenTree::Group(group) => {
                let (open, close) = match group.delimiter() {
                    Delimiter::Parenthesis => ("(", ")"),
                    Delimiter::Bracket => ("[", "]"),
                    Delimiter::Brace => ("{", "}"),
                    Delimiter::None => ("", ""),
                };
                text += &format!("{open}{}{close}", written(group.stream()));
            }
            TokenTree::Punct(mark) if matches!(mark.as_char(), ',' | ':') => text += &format!("{mark} "),
            other => text += &other.to_string(),
        }
    }
    text
}

/// A field of a struct, or a value in a variant.
struct Field {
    /// Its name in the plan.
    member: Member,
    name: String,
    ty: Type,
    about: String,
    arguments: Arguments,
}

fn fields(fields: &syn::Fields) -> syn::Result<Vec<Field>> {
    let field = |(member, field): (Member, &syn::Field)| {
        let arguments = Arguments::new(&field.attrs)?;
        let name = match &member {
            Member::Named(name) => name.to_string().trim_start_matches("r#").to_string(),
            Member::Unnamed(_) => String::new(),
        };
        let member = match arguments.get("is") {
            Some(other) => syn::parse2(other.clone())?,
            None => member,
        };
        Ok(Field { member, name, ty: field.ty.clone(), about: about(&field.attrs)?, arguments })
    };
    fields.members().zip(fields).map(field).collect()
}

/// The doc comment, without the full stop at its end.
fn about(attributes: &[Attribute]) -> syn::Result<String> {
    let mut lines = Vec::new();
    for attribute in attributes {
        if let Meta::NameValue(doc) = &attribute.meta
            && doc.path.is_ident("doc")
        {
            let line: LitStr = syn::parse2(doc.value.to_token_stream())?;
            lines.push(line.value().trim().to_string());
        }
    }
    let text = lines.join(" ");
    Ok(text.trim().strip_suffix('.').unwrap_or(text.trim()).to_string())
}

impl Field {
    /// Its entry in the manual.
    fn entry(&self) -> TokenStream {
        let Self { name, ty, arguments, .. } = self;
        let form = match arguments.get("form") {
            Some(form) => form.clone(),
            None => quote!(<#ty as Shape>::FORM),
        };
        let is_bool = ty.to_token_stream().to_string() == "bool";
        let off = arguments.text("off").or(is_bool.then(|| "false".to_string()));
        let default = arguments.text("default").or(off.clone());
        let example = arguments.text("example").or(is_bool.then(|| "true".to_string()));
        let example = example.or(default.clone()).unwrap_or_default();
        let is_required = default.is_none() && !arguments.has("unset");
        let shown = match (&default, arguments.get("without")) {
            (Some(value), _) => quote!(Default::Value(#value)),
            (None, Some(words)) => quote!(Default::Words(#words)),
            (None, None) if is_required => quote!(<#ty as Shape>::IF_LEFT_OUT),
            (None, None) => quote!(Default::Absent),
        };
        let off = off.or(arguments.text("unset")).unwrap_or_default();
        let left_out = default.or(arguments.text("unset")).unwrap_or_default();
        let is_inherited = arguments.has("inherited");
        let rules = quote! {
            left_out: #left_out, off: #off, inner: <#ty as Shape>::SECTION, is_variant: false, is_inherited: #is_inherited
        };
        let ty = ty.to_token_stream().to_string();
        row((name, &form, &self.about), &shown, &example, range(arguments, &ty), &rules)
    }
}

/// A row of the manual, with what reading and writing need.
fn row(
    (name, form, about): (&str, &TokenStream, &str),
    default: &TokenStream,
    example: &str,
    (range, least, most): (TokenStream, String, String),
    rules: &TokenStream,
) -> TokenStream {
    quote! {
        Entry {
            name: #name, form: #form, default: #default, about: #about, range: #range, example: #example,
            rules: Rules { least: #least, most: #most, #rules },
        }
    }
}

/// Which values are allowed: for the manual, and the least and the greatest.
fn range(arguments: &Arguments, ty: &str) -> (TokenStream, String, String) {
    let range = arguments.text("range").unwrap_or_default().replace(['_', '"', '='], "");
    let (least, most) = range.split_once("..").unwrap_or_default();
    let is_whole = ["u32", "u64", "U32", "U64", "Index"].iter().any(|whole| ty.contains(whole));
    let words = match (least.strip_prefix('>'), least, most) {
        (None, "", "") => String::new(),
        (Some(least), _, "") if least.ends_with('s') => format!("longer than {least}"),
        (Some(least), _, "") => format!("above {least}"),
        (Some(least), _, most) => format!("above {least}, at most {most}"),
        (None, "", most) => format!("at most {most}"),
        (None, least, "") => format!("at least {least}"),
        (None, least, most) if ty.contains("String") => format!("{least} to {most} characters on one line"),
        (None, least, most) => format!("{least} to {most}"),
    };
    let shown = match (arguments.get("limit"), least.parse::<u64>(), most.parse::<u64>()) {
        (Some(limit), ..) => quote!(Range::Words(#limit)),
        (None, Ok(least), Ok(most)) if is_whole => quote!(Range::Whole(#least, #most)),
        _ if words.is_empty() => quote!(Range::Any),
        _ => quote!(Range::Words(#words)),
    };
    (shown, least.to_string(), most.to_string())
}

/// How some fields are described, read and written.
struct Described {
    entries: TokenStream,
    /// For each field the expression that reads it.
    reading: Vec<TokenStream>,
    writing: Vec<TokenStream>,
}

/// `entries` names the entries where they are read and written; of each field there is a variable with its
/// value.
fn describe_fields(fields: &[Field], entries: &TokenStream, is_of_plan: bool) -> Described {
    let (mut parts, mut reading, mut writing) = (Vec::new(), Vec::new(), Vec::new());
    let mut place = quote!(0);
    for (number, field @ Field { ty, arguments, .. }) in fields.iter().enumerate() {
        let value = borrowed(ty, &format_ident!("value_{number}"), is_of_plan);
        if arguments.has("skip") {
            reading.push(quote!(::core::default::Default::default()));
        } else if arguments.has("flat") {
            let inner = quote!(<#ty as Group>::ENTRIES);
            reading.push(quote!(<#ty as Group>::read(&fields.part(#place, #inner), reader).into()));
            writing.push(quote!(written.extend(Group::write(#value, names));));
            place = quote!(#place + #inner.len());
            parts.push(inner);
        } else {
            reading.push(quote!(reader.field::<#ty>(fields, #place).into()));
            writing.push(quote!((#entries)[#place].write(Shape::write(#value, names), names, &mut written);));
            place = quote!(#place + 1);
            let entry = field.entry();
            parts.push(quote!(&[#entry]));
        }
    }
    let entries = quote!(&Entry::joined::<{ #place }>(&[#(#parts),*]));
    Described { entries, reading, writing }
}

/// A field's value as it is described. The plan may have it in another type.
fn borrowed(ty: &Type, value: &Ident, is_of_plan: bool) -> TokenStream {
    if is_of_plan { quote!(&<#ty>::from(#value.clone())) } else { quote!(#value) }
}

fn described(arguments: &Arguments, item: DeriveInput) -> syn::Result<TokenStream> {
    let ident = &item.ident;
    let about = about(&item.attrs)? + ".";
    let name = match arguments.get("name") {
        Some(name) => syn::parse2::<LitStr>(name.clone())?.value(),
        None => ident.to_string(),
    };
    let target = arguments.get("of").cloned().unwrap_or(quote!(#ident));
    let implementation = match &item.data {
        Data::Struct(data) => describe_struct(&name, &about, &target, &fields(&data.fields)?, arguments),
        Data::Enum(data) => describe_enum(&name, &about, &target, data, arguments)?,
        Data::Union(_) => return Err(syn::Error::new_spanned(&item, "the language has no unions")),
    };
    // A type of the plan is defined there.
    let definition = if arguments.has("of") { None } else { Some(without_values(item)) };
    Ok(quote! {
        #definition
        #[allow(clippy::all, unused_imports, unused_mut, unused_variables)]
        const _: () = {
            use crate::scenario::described::{
                Default, Entry, Fields, Group, Kind, Names, Range, Reader, Rules, Section, Shape, Text, Value,
            };
            #implementation
        };
    })
}

/// The item as it was written, without the attributes that describe it.
fn without_values(mut item: DeriveInput) -> DeriveInput {
    let clean = |attributes: &mut Vec<Attribute>| attributes.retain(|it| !it.path().is_ident("value"));
    match &mut item.data {
        Data::Struct(data) => data.fields.iter_mut().for_each(|field| clean(&mut field.attrs)),
        Data::Enum(data) => {
            for variant in &mut data.variants {
                clean(&mut variant.attrs);
                variant.fields.iter_mut().for_each(|field| clean(&mut field.attrs));
            }
        }
        Data::Union(_) => {}
    }
    item
}

fn describe_struct(
    name: &str,
    about: &str,
    target: &TokenStream,
    fields: &[Field],
    arguments: &Arguments,
) -> TokenStream {
    let is_of_plan = arguments.has("of");
    let Described { entries, reading, writing } = describe_fields(fields, &quote!(Self::ENTRIES), is_of_plan);
    let members: Vec<_> = fields.iter().map(|field| &field.member).collect();
    let values = (0..fields.len()).map(|number| format_ident!("value_{number}"));
    let read = quote!(Self { #(#members: #reading),* });
    let list = format!("list of {name}");
    quote! {
        const SECTION: Section = Section::new(#name, Kind::Struct, #about, <#target as Group>::ENTRIES);
        impl Group for #target {
            const ENTRIES: &'static [Entry] = #entries;
            fn read(fields: &Fields<'_>, reader: &mut Reader<'_>) -> Self {
                #read
            }
            fn write(&self, names: &Names<'_>) -> Vec<(&'static str, Text)> {
                let Self { #(#members: #values,)* .. } = self;
                let mut written = Vec::new();
                #(#writing)*
                written
            }
        }
        impl Shape for #target {
            const FORM: &'static str = "struct";
            const LIST: &'static str = #list;
            const SECTION: Option<&'static Section> = Some(&SECTION);
            fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
                Some(Group::read(&reader.fields(value, <Self as Group>::ENTRIES)?, reader))
            }
            fn stand_in() -> Self {
                Group::read(&Fields::left_out(<Self as Group>::ENTRIES), &mut Reader::without_text())
            }
            fn write(&self, names: &Names<'_>) -> Text {
                Text::fields("", Group::write(self, names))
            }
        }
    }
}

/// How a variant is described, read and written.
struct Variant {
    constants: TokenStream,
    entry: TokenStream,
    reading: TokenStream,
    writing: TokenStream,
    /// It with stand-ins for what it holds, if it can be one itself; best without any.
    stand_in: Option<(usize, TokenStream)>,
}

fn describe_variant(number: usize, variant: &syn::Variant, is_of_plan: bool) -> syn::Result<Variant> {
    let (ident, arguments) = (&variant.ident, Arguments::new(&variant.attrs)?);
    let (fields, about, word) = (fields(&variant.fields)?, about(&variant.attrs)?, ident.to_string());
    let count = fields.len();
    let values: Vec<_> = (0..count).map(|value| format_ident!("value_{value}")).collect();
    let members: Vec<_> = fields.iter().map(|field| &field.member).collect();
    let types: Vec<_> = fields.iter().map(|field| &field.ty).collect();
    let type_names: Vec<String> = types.iter().map(|ty| ty.to_token_stream().to_string()).collect();
    let is_flat = fields.iter().any(|field| field.arguments.has("flat"));
    let (mut constants, mut inner) = (TokenStream::new(), quote!(None));
    let (reading, writing, inside);
    if is_flat || matches!(variant.fields, syn::Fields::Named(_)) {
        let (own, section) = (format_ident!("FIELDS_{number}"), format_ident!("SECTION_{number}"));
        let Described { entries, reading: read, writing: write } =
            describe_fields(&fields, &quote!(#own), is_of_plan);
        let about = format!("{about}.");
        constants = quote! {
            const #own: &[Entry] = #entries;
            const #section: Section = Section::new(#word, Kind::Struct, #about, #own);
        };
        inner = quote!(Some(&#section));
        reading = quote!({
            let fields = &reader.fields(value, #own)?;
            Self::#ident { #(#members: #read),* }
        });
        writing = quote!({ let mut written = Vec::new(); #(#write)* Text::fields(#word, written) });
        inside = fields.iter().map(|field| field.name.clone()).collect();
    } else if count > 0 {
        let places = 0..count;
        if let [ty] = types[..] {
            inner = quote!(<#ty as Shape>::SECTION);
        }
        reading = quote!({
            let items = reader.items(value, #count)?;
            Self::#ident { #(#members: reader.read::<#types>(&items[#places])?.into()),* }
        });
        let written = types.iter().zip(&values).map(|(ty, value)| borrowed(ty, value, is_of_plan));
        writing = quote!(Text::items(#word, vec![#(Shape::write(#written, names)),*]));
        inside = type_names.iter().map(|ty| form(ty).to_string()).collect::<Vec<String>>();
    } else {
        (reading, writing, inside) = (quote!(Self::#ident {}), quote!(Text::word(#word)), Vec::new());
    }
    let form = if count == 0 { word.clone() } else { format!("{word}({})", inside.join(", ")) };
    let form = arguments.get("form").cloned().unwrap_or(quote!(#form));
    let example = arguments.text("example").unwrap_or_else(|| word.clone());
    let rules = quote!(left_out: "", off: "", inner: #inner, is_variant: true, is_inherited: false);
    let range = range(&arguments, &type_names.concat());
    let stand_in = quote!(Self::#ident { #(#members: <#types as Shape>::stand_in().into()),* });
    Ok(Variant {
        constants,
        entry: row((&word, &form, &about), &quote!(Default::Absent), &example, range, &rules),
        reading: quote!(#number => #reading),
        writing: quote!(Self::#ident { #(#members: #values),* } => #writing),
        stand_in: (!is_flat).then_some((count, stand_in)),
    })
}

fn describe_enum(
    name: &str,
    about: &str,
    target: &TokenStream,
    data: &syn::DataEnum,
    arguments: &Arguments,
) -> syn::Result<TokenStream> {
    let is_of_plan = arguments.has("of");
    let others =
        arguments.has("non_exhaustive").then(|| quote!(_ => unreachable!("{self:?} is not described"),));
    let variants = data.variants.iter().enumerate();
    let variants = variants.map(|(number, variant)| describe_variant(number, variant, is_of_plan));
    let variants = variants.collect::<syn::Result<Vec<Variant>>>()?;
    let stand_in =
        variants.iter().filter_map(|variant| variant.stand_in.as_ref()).min_by_key(|(count, _)| *count);
    let stand_in = stand_in.map(|(_, stand_in)| stand_in);
    let constants = variants.iter().map(|variant| &variant.constants);
    let entries = variants.iter().map(|variant| &variant.entry);
    let reading = variants.iter().map(|variant| &variant.reading);
    let writing = variants.iter().map(|variant| &variant.writing);
    let list = format!("list of {name}");
    Ok(quote! {
        #(#constants)*
        const ENTRIES: &[Entry] = &[#(#entries),*];
        const SECTION: Section = Section::new(#name, Kind::Enum, #about, ENTRIES);
        impl Shape for #target {
            const FORM: &'static str = #name;
            const LIST: &'static str = #list;
            const SECTION: Option<&'static Section> = Some(&SECTION);
            fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
                reader.variant(value, &SECTION, |number, reader| {
                    Some(match number {
                        #(#reading,)*
                        _ => return None,
                    })
                })
            }
            fn stand_in() -> Self {
                #stand_in
            }
            fn write(&self, names: &Names<'_>) -> Text {
                match self {
                    #(#writing,)*
                    #others
                }
            }
        }
    })
}

/// What the manual writes for a value in a variant: the type's name, or a word for a plain type.
fn form(ty: &str) -> &str {
    match ty.rsplit("::").next().unwrap_or_default().trim() {
        "Duration" | "Time" => "time",
        "u32" | "u64" | "NodeId" => "number",
        "Index" => "index",
        "FaultId" => "id",
        "TargetName" => "name",
        other => other,
    }
}
