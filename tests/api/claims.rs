//! Claims about an API. Each macro expands to code that compiles only while its claim is true.
//!
//! `[..]` holds generic parameters, and `where [..]` their bounds. Types are compared inside tuples or
//! `PhantomData`, where the compiler converts nothing.

pub(crate) use std::marker::PhantomData;

pub(crate) const fn any<T>() -> T {
    panic!("this program is never run")
}

pub(crate) const fn type_of<T: ?Sized>(_: &T) -> PhantomData<T> {
    PhantomData
}

/// Calls a function with a tuple of its arguments.
pub(crate) trait Call<Arguments, Output> {
    fn call_with(self, arguments: Arguments) -> (Output,);
}

macro_rules! calls {
    () => { calls!(@one); };
    ($first:ident $($rest:ident)*) => { calls!(@one $first $($rest)*); calls!($($rest)*); };
    (@one $($argument:ident)*) => {
        impl<Function: FnOnce($($argument),*) -> Output, Output, $($argument),*>
            Call<($($argument,)*), Output> for Function
        {
            fn call_with(self, _: ($($argument,)*)) -> (Output,) {
                any()
            }
        }
    };
}
calls!(A B C D E F G H I J K L);

/// The function has exactly these argument types and this result, and asks for no other bounds.
macro_rules! function {
    ($([$($generics:tt)*])? fn $path:expr, ($($argument:ty),*) -> $output:ty $(where [$($bounds:tt)*])?) => {
        const _: () = {
            fn check<$($($generics)*)?>(arguments: ($($argument,)*)) -> ($output,) where $($($bounds)*)? {
                $crate::claims::Call::call_with($path, arguments)
            }
        };
    };
}

/// As `function`, and it can be called in constants.
macro_rules! const_function {
    ($([$($generics:tt)*])? fn $path:expr, ($($argument:ty),*) -> $output:ty $(where [$($bounds:tt)*])?) => {
        function!($([$($generics)*])? fn $path, ($($argument),*) -> $output $(where [$($bounds)*])?);
        const _: () = {
            const fn check<$($($generics)*)?>(_: &($($argument,)*)) where $($($bounds)*)? {
                std::mem::forget($path($($crate::claims::any::<$argument>()),*));
            }
        };
    };
}

/// The constant or static has this type.
macro_rules! value {
    ($([$($generics:tt)*])? let $path:expr, $type:ty $(where [$($bounds:tt)*])?) => {
        const _: () = {
            fn check<$($($generics)*)?>() where $($($bounds)*)? {
                let found = $crate::claims::type_of(&$path);
                let _: $crate::claims::PhantomData<$type> = found;
            }
        };
    };
}

/// Both are the same type.
macro_rules! same {
    ($([$($generics:tt)*])? type $one:ty = $other:ty $(where [$($bounds:tt)*])?) => {
        const _: () = {
            use $crate::claims::PhantomData;
            fn check<$($($generics)*)?>(it: PhantomData<$one>) -> PhantomData<$other> where $($($bounds)*)? {
                it
            }
        };
    };
}

/// These names stand for the same types in both modules.
macro_rules! same_in {
    ($one:path, $other:path: $($name:ident)*) => {
        const _: () = {
            use {$one as one, $other as other};
            $(same!(type one::$name = other::$name);)*
        };
    };
}

/// The type implements these traits.
macro_rules! implements {
    ($([$($generics:tt)*])? for $type:ty: [$($traits:tt)*] $(where [$($bounds:tt)*])?) => {
        const _: () = {
            use $crate::claims::PhantomData;
            fn check<$($($generics)*)?>(it: PhantomData<$type>) -> PhantomData<impl ?Sized + $($traits)*>
            where
                $($($bounds)*)?
            {
                it
            }
        };
    };
}

/// Compiles statements in which `Self` is the type and `$it` refers to a value of it.
macro_rules! within {
    ([$($generics:tt)*] $type:ty, [$($bounds:tt)*] $it:ident $body:block) => {
        const _: () = {
            trait Check {
                fn check(&self);
            }
            impl<$($generics)*> Check for $type where $($bounds)* {
                fn check(&self) {
                    let $it = self;
                    $body
                }
            }
        };
    };
}

/// The struct has these public fields. Without `..` they are all that it has, and it can be written out.
macro_rules! fields {
    ($([$($generics:tt)*])? struct $type:ty { $($field:tt: $of:ty),* } .. $(where [$($bounds:tt)*])?) => {
        within!([$($($generics)*)?] $type, [$($($bounds)*)?] it {
            let Self { $($field: _,)* .. } = it;
            $(
                let found = $crate::claims::type_of(&it.$field);
                let _: $crate::claims::PhantomData<$of> = found;
            )*
        });
    };
    ($([$($generics:tt)*])? struct $type:ty { $($field:tt: $of:ty),* } $(where [$($bounds:tt)*])?) => {
        fields!($([$($generics)*])? struct $type { $($field: $of),* } .. $(where [$($bounds)*])?);
        within!([$($($generics)*)?] $type, [$($($bounds)*)?] it {
            let _ = Self { $($field: $crate::claims::any()),* };
        });
    };
}

/// The expression has this type. `Hidden` in it is a type without a public path, with these fields,
/// traits and methods.
macro_rules! unnameable {
    (
        let $expression:expr, $type:ty, { $($field:tt: $of:ty),* } [$($traits:tt)*]
        { $($method:ident($($argument:ty),*) -> $output:ty),* }
    ) => {
        const _: () = {
            fn extract<Hidden: $($traits)*>(_: $crate::claims::PhantomData<$type>) -> Hidden {
                $crate::claims::any()
            }
            fn check() {
                let it = || extract($crate::claims::type_of(&$expression));
                $(
                    let found = $crate::claims::type_of(&it().$field);
                    let _: $crate::claims::PhantomData<$of> = found;
                )*
                $(
                    let found = $crate::claims::type_of(&it().$method($($crate::claims::any::<$argument>()),*));
                    let _: $crate::claims::PhantomData<$output> = found;
                )*
            }
        };
    };
}

/// The enum has these variants. Without `_` they are all that it has, and it can be matched without a
/// wildcard.
macro_rules! variants {
    (
        $([$($generics:tt)*])? enum $type:ty {
            $($name:ident $(($($tuple:tt)*))? $({$($named:tt)*})? $([$($some:tt)*])?),* $(; $wildcard:pat)?
        }
        $(where [$($bounds:tt)*])?
    ) => {
        within!([$($($generics)*)?] $type, [$($($bounds)*)?] it {
            match *it {
                $(Self::$name { .. } => {})*
                $($wildcard => {})?
            }
            $(variant!(it $name $(($($tuple)*))? $({$($named)*})? $([$($some)*])?);)*
        });
    };
}

/// The shape of a variant: none, `(types)`, `{fields}`, or `[fields]` if it is `non_exhaustive`.
macro_rules! variant {
    ($it:ident $name:ident) => {
        let _: [Self; 2] = [Self::$name, Self::$name {}];
    };
    ($it:ident $name:ident ($($of:ty),*)) => {
        let _: (Self,) = $crate::claims::Call::call_with(Self::$name, $crate::claims::any::<($($of,)*)>());
        if let Self::$name($(wildcard!($of)),*) = $it {}
    };
    ($it:ident $name:ident { $($field:tt: $of:ty),* }) => {
        variant!($it $name [$($field: $of),*]);
        let _ = Self::$name { $($field: $crate::claims::any()),* };
    };
    ($it:ident $name:ident [$($field:tt: $of:ty),*]) => {
        $(
            if let Self::$name { $field: field, .. } = $it {
                let found = $crate::claims::type_of(field);
                let _: $crate::claims::PhantomData<$of> = found;
            }
        )*
    };
}

macro_rules! wildcard {
    ($of:ty) => {
        _
    };
}

/// The variants have these numbers when they are cast with `as`.
macro_rules! numbers {
    ($type:ty: $($name:ident $number:literal),*) => {
        $(const _: () = assert!(<$type>::$name as i128 == $number);)*
    };
}

/// Another crate can implement the trait with these items, for a type that has only these supertraits.
macro_rules! implementable {
    ([$($generics:tt)*] $trait:path, for $unknown:ty, where [$($bounds:tt)*] { $($items:tt)* }) => {
        const _: () = {
            struct Theirs<T>(T);
            impl<$($generics)*> $trait for Theirs<$unknown> where $($bounds)* { $($items)* }
        };
    };
}
