//! A crate with an item of each kind, which `trials.py` changes.

pub use inner::*;
pub use shapes::Point as Spot;

fn shadowed() {}

mod inner {
    pub fn globbed() {}
    pub fn shadowed() {}
}

mod private {
    #[derive(Copy, Clone)]
    pub struct Nameless { pub count: u8 }
    impl Nameless { pub fn doubled(&self) -> i64 { 0 } fn own(&self) {} }
}

pub struct Hidden;
pub struct Shelter { pub inside: Hidden }
pub struct Holder { pub held: private::Nameless }
pub fn attempt(times: i8) -> Result<u8, private::Nameless> { Ok(0) }

pub mod shapes {
    #[derive(Clone, Debug)]
    pub struct Point { pub x: u32, pub tags: Vec<u8> }
    pub struct Meters(pub u32);
    pub struct Marker;
    pub struct Opaque { pub size: u8, secret: u16 }
    #[non_exhaustive]
    pub struct Settings { pub depth: u8, #[doc(hidden)] pub cache: u8 }
    pub struct Borrowing<'a, T: Clone> { pub items: &'a [T] }
    pub enum Shape { Empty, Circle(u32), Line { from: Point }, #[non_exhaustive] Blob { mass: u8 } }
    pub enum Level { Low, High }
    #[non_exhaustive]
    pub enum Open { First }
    pub type Points = Vec<Point>;

    impl Opaque {
        pub const LIMIT: u8 = 3;
        #[doc(hidden)] pub fn peek(&self) {}
        pub const fn size(&self) -> u8 { 0 }
        pub fn name(&self, other: &str) -> &str { "" }
        pub fn each(&self) -> impl Iterator<Item = &u8> + Clone { [].iter() }
    }

    impl Iterator for Meters {
        type Item = u32;
        fn next(&mut self) -> Option<Self::Item> { None }
    }

    impl From<&str> for Marker { fn from(_: &str) -> Self { Self } }
}

pub mod again {
    pub use crate::shapes::{Level, Meters};
    pub use crate::total;
}

#[doc(hidden)]
pub mod hidden {
    pub fn internal() {}
    pub fn shown() {}
    #[derive(Default)] pub struct Inside;
}

pub use hidden::shown;
#[doc(hidden)] pub use shapes::Level as Height;
#[doc(hidden)] pub fn ours() {}

#[deprecated]
pub fn outdated() {}

pub const NAMES: [&str; 1] = ["a"];
pub static COUNT: u32 = 0;

pub fn total(numbers: &Vec<u8>) -> u64 { 0 }
pub fn apply<T: Clone>(value: T, change: impl Fn(&T) -> T) -> T { value }

pub trait Observer: std::fmt::Debug {
    fn see(&mut self, point: &shapes::Point);
    fn end(&self) -> bool { true }
}

pub trait Source {
    type Item: Clone;
    const WIDTH: u8;
    fn take(self) -> Self::Item;
}

#[macro_export]
macro_rules! shout { () => {}; }
