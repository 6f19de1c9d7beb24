#!/usr/bin/env python3
"""Tests the check: the program made from `specimen.rs` has to notice each break and allow each addition."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from claims import Claims
from earlier import without_held
from program import modules, shortened
from rustdoc import FLAGS, Api
from syntax import CLOSE, OPEN

HERE = Path(__file__).resolve().parent
SPECIMEN = (HERE / "specimen.rs").read_text()

# What is changed, a text of the specimen, and its replacement.
BREAKS = [
    ("a function is private", "pub fn apply", "fn apply"),
    ("a glob re-export is gone", "pub use inner::*;", ""),
    ("a renaming re-export is gone", "pub use shapes::Point as Spot;", ""),
    ("a type's re-export is gone", "{Level, Meters}", "Meters"),
    ("a function's re-export is gone", "pub use crate::total;", ""),
    ("a re-export is another type", "{Level, Meters};", "Meters; pub enum Level { Low, High }"),
    ("an alias lacks the constructor", "{Level, Meters};", "Level; pub type Meters = crate::shapes::Meters;"),
    ("a function from a hidden module is gone", "pub fn shown() {}", "fn other() {} pub struct shown {}"),
    ("a deprecated function is gone", "pub fn outdated", "fn outdated"),
    ("a macro is gone", "#[macro_export]", ""),
    ("a new variant", "Empty,", "Empty, Square,"),
    ("a new hidden variant", "Low, High", "Low, High, #[doc(hidden)] Top"),
    ("a variant of an open enum is gone", "{ First }", "{ Second }"),
    ("variants in another order", "Low, High", "High, Low"),
    ("a unit variant has braces", "Empty,", "Empty {},"),
    ("a new public field", "pub x: u32,", "pub x: u32, pub y: u32,"),
    ("a new private field", "pub x: u32,", "pub x: u32, y: u32,"),
    ("a new field in a tuple struct", "Meters(pub u32)", "Meters(pub u32, u8)"),
    ("a new field in a variant", "from: Point", "from: Point, to: Point"),
    ("a new field in a tuple variant", "Circle(u32)", "Circle(u32, u32)"),
    ("a field is private", "pub size: u8", "size: u8"),
    ("a struct is non_exhaustive", "pub struct Point", "#[non_exhaustive] pub struct Point"),
    ("a unit struct is non_exhaustive", "pub struct Marker", "#[non_exhaustive] pub struct Marker"),
    ("an enum is non_exhaustive", "pub enum Shape", "#[non_exhaustive] pub enum Shape"),
    ("a variant is non_exhaustive", "Line {", "#[non_exhaustive] Line {"),
    ("a unit variant is non_exhaustive", "Empty,", "#[non_exhaustive] Empty,"),
    ("a tuple variant is non_exhaustive", "Circle(", "#[non_exhaustive] Circle("),
    ("a field's type", "pub x: u32", "pub x: u64"),
    ("a field's type, to one that converts", "pub tags: Vec<u8>", "pub tags: Box<Vec<u8>>"),
    ("a field's type in an open struct", "pub depth: u8", "pub depth: u16"),
    ("a field's type in a variant", "Circle(u32)", "Circle(u64)"),
    ("a field's type in an open variant", "mass: u8", "mass: u16"),
    ("a new bound on a struct", "'a, T: Clone>", "'a, T: Copy>"),
    ("an alias of another type", "= Vec<Point>", "= Box<[Point]>"),
    ("a constant's type", '[&str; 1] = ["a"]', '[&str; 2] = ["a", "b"]'),
    ("a static's type", "COUNT: u32", "COUNT: u64"),
    ("an associated constant's type", "LIMIT: u8", "LIMIT: u16"),
    ("a new argument", "numbers: &Vec<u8>", "numbers: &Vec<u8>, more: bool"),
    ("an argument's type, to one that converts", "numbers: &Vec<u8>", "numbers: &[u8]"),
    ("a result's type", "-> u64", "-> u32"),
    ("a receiver", "fn name(&self", "fn name(&mut self"),
    (
        "a result borrows from more",
        "name(&self, other: &str) -> &str",
        "name<'a>(&'a self, _: &'a str) -> &'a str",
    ),
    ("a function is not const", "pub const fn size", "pub fn size"),
    ("a new bound on a function", "apply<T: Clone>", "apply<T: Clone + Send>"),
    ("a new bound on an argument", "impl Fn(&T) -> T", "impl Send + Fn(&T) -> T"),
    ("a result promises less", "&u8> + Clone", "&u8>"),
    ("a new required method", "fn end(", "fn begin(&self); fn end("),
    ("a provided method is required", "-> bool { true }", "-> bool;"),
    ("a provided method is gone", "fn end(&self) -> bool { true }", ""),
    ("a provided method's signature", "fn end(&self)", "fn end(&mut self)"),
    ("a new required constant", "const WIDTH: u8;", "const WIDTH: u8; const HEIGHT: u8;"),
    ("a new bound on an associated type", "type Item: Clone;", "type Item: Copy;"),
    ("a new supertrait", ": std::fmt::Debug", ": std::fmt::Debug + Send"),
    ("a supertrait is gone", ": std::fmt::Debug", ""),
    ("a trait has no objects", "fn end(", "fn with<T>(&self) {} fn end("),
    ("a derived impl is gone", "Clone, Debug", "Debug"),
    (
        "a generic trait's impl is gone",
        "From<&str> for Marker { fn from(_: &str)",
        "From<u8> for Marker { fn from(_: u8)",
    ),
    ("an impl's associated type", "type Item = u32", "type Item = u64"),
    ("a field of a type without a path", "pub count: u8", "pub count: u16"),
    ("a method of a type without a path", "pub fn doubled", "fn doubled"),
    ("an impl of a type without a path", "Copy, Clone", "Clone"),
    ("a new field beside a type without a path", "pub held:", "pub more: u8, pub held:"),
    ("an argument beside a type without a path", "times: i8", "times: i16"),
    ("Send is lost", "secret: u16", "secret: std::sync::MutexGuard<'static, u16>"),
    ("Sync is lost", "secret: u16", "secret: std::sync::mpsc::Receiver<u16>"),
]

ADDITIONS = [
    ("nothing", "mod inner", "mod inner"),
    ("new items", "mod inner", "pub struct New; pub fn new() {} pub mod more {} mod inner"),
    ("a new method", "pub const LIMIT", "pub fn more(&self) {} pub const LIMIT"),
    ("a new impl", "Clone, Debug", "Clone, Debug, Default"),
    ("a new provided method", "fn end(", "fn begin(&self) {} fn end("),
    ("a required method is provided", "&shapes::Point);", "&shapes::Point) {}"),
    ("a new variant of an open enum", "{ First }", "{ First, Second }"),
    ("a new field in an open struct", "pub depth: u8", "pub depth: u8, pub width: u8"),
    ("a new field in an open variant", "mass: u8", "mass: u8, size: u8"),
    ("new fields beside a private one", "secret: u16", "secret: u32, pub more: u8"),
    ("a private method is gone", "fn own(&self) {}", ""),
    ("a function is const", "pub fn total", "pub const fn total"),
    ("a function is deprecated", "pub fn total", "#[deprecated] pub fn total"),
    ("a bound is gone", "apply<T: Clone>", "apply<T>"),
    ("an item moves", "pub fn globbed() {}", "mod moved { pub fn it() {} } pub use moved::it as globbed;"),
    ("a function in a hidden module is gone", "pub fn internal() {}", ""),
    ("a type in a hidden module changes", "#[derive(Default)] pub struct Inside;", "pub enum Inside {}"),
    ("a hidden function is gone", "#[doc(hidden)] pub fn ours() {}", ""),
    ("a hidden re-export is gone", "#[doc(hidden)] pub use shapes::Level as Height;", ""),
    ("a hidden method is gone", "#[doc(hidden)] pub fn peek(&self) {}", ""),
    ("a hidden field is gone", "#[doc(hidden)] pub cache: u8", ""),
    ("a type is renamed", "pub enum Shape", "pub type Shape = Renamed; pub enum Renamed"),
]


class Trials(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "specimen.rs").write_text(SPECIMEN)
        command = ["rustdoc", "--edition=2024", "--crate-type=lib", *FLAGS, "--out-dir=.", "specimen.rs"]
        subprocess.run(command, cwd=self.folder, env=os.environ | {"RUSTC_BOOTSTRAP": "1"}, check=True)
        claims = Claims(Api([self.folder / "specimen.json"]))
        macros = f'#[macro_use] #[path = r"{HERE.parent / "claims.rs"}"] mod claims;'
        (self.folder / "user.rs").write_text("\n".join([macros, *shortened(claims.lines["specimen"])]))

    def errors(self, *arguments: str) -> str:
        """The errors of a type check."""
        command = ["rustc", "--edition=2024", "--crate-type=lib", "--emit=metadata", "--cap-lints=allow"]
        return subprocess.run([*command, *arguments], cwd=self.folder, capture_output=True, text=True).stderr

    def errors_after(self, text: str, replacement: str) -> str:
        """The errors of the generated program once the specimen is changed."""
        self.assertEqual(SPECIMEN.count(text), 1)
        (self.folder / "specimen.rs").write_text(SPECIMEN.replace(text, replacement))
        self.assertEqual(self.errors("specimen.rs"), "", "the changed specimen has to compile")
        return self.errors("user.rs", "--extern=specimen=libspecimen.rmeta")

    def test_each_break_fails(self) -> None:
        for name, text, replacement in BREAKS:
            with self.subTest(name):
                self.assertIn("error", self.errors_after(text, replacement))

    def test_each_addition_passes(self) -> None:
        for name, text, replacement in ADDITIONS:
            with self.subTest(name):
                errors = self.errors_after(text, replacement)
                self.assertFalse(errors, errors)


class LaterRelease(unittest.TestCase):
    def test_only_the_same_claim_with_the_same_features_is_left_out(self) -> None:
        kept, widened, namesake = (
            f"fields!(struct {OPEN}{path}{CLOSE} {{}});" for path in ("one::A", "one::B", "other::A")
        )
        every = {kept, widened, namesake}
        first = {"none": {"c": {kept}}, "defaults": {"c": {kept}}, "all": {"c": {kept, widened}}}

        with tempfile.TemporaryDirectory() as folder:
            for name, text in modules(first).items():
                Path(folder, name).write_text("\n".join(text))
            added = without_held({features: {"c": every} for features in first}, [Path(folder)])

        self.assertEqual(added["none"]["c"], {widened, namesake})
        self.assertEqual(added["all"]["c"], {namesake})


if __name__ == "__main__":
    unittest.main()
