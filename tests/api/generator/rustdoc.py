"""Reads rustdoc's JSON of several crates, and finds every path by which another crate can name an item."""

import json
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

# A piece of rustdoc's JSON. The crate `rustdoc-types` describes its shapes.
Json = Any
ItemPath = tuple[str, ...]

# The format of Rust 1.95.
FORMAT = 57
# Without private items rustdoc also leaves out the impls of public types that have no public path.
# Hidden items get no claims, but the signature of an offered item may name one.
FLAGS = [
    "-Zunstable-options",
    "--output-format=json",
    "--document-hidden-items",
    "--document-private-items",
    "--cap-lints=allow",
]

VALUES = {"function", "constant", "static"}
MACROS = {"macro", "proc_macro", "proc_attribute", "proc_derive"}


class UnsupportedError(Exception):
    """The API uses something that the generator can't make a claim about."""


class FormatError(Exception):
    """This version of rustdoc writes another format."""


def tagged(value: Json) -> tuple[str, Json]:
    """The name and the content of an enum's variant."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def namespace(kind: str) -> str:
    return "value" if kind in VALUES else "macro" if kind in MACROS else "type"


@dataclass(frozen=True)
class Item:
    """An item of one of the crates."""

    crate: str
    id: int
    json: Json = field(compare=False, repr=False)

    @property
    def name(self) -> str:
        return str(self.json["name"])

    @property
    def kind(self) -> str:
        return tagged(self.json["inner"])[0]

    @property
    def inner(self) -> Json:
        return tagged(self.json["inner"])[1]

    @property
    def is_public(self) -> bool:
        """Variants and their fields have the default visibility, which is that of their enum."""
        return self.json["visibility"] in ("public", "default")

    @property
    def is_hidden(self) -> bool:
        return {"other": "#[doc(hidden)]"} in self.json["attrs"]

    @property
    def is_offered(self) -> bool:
        """Whether programs may rely on it. What is hidden is public only for Squall's own crates."""
        return self.is_public and not self.is_hidden

    @property
    def is_exhaustive(self) -> bool:
        return "non_exhaustive" not in self.json["attrs"]


class Api:
    """The public items of some crates, built with the same features."""

    def __init__(self, files: Iterable[Path]) -> None:
        self.crates: dict[str, Json] = {}
        self.defined: dict[tuple[ItemPath, str], Item] = {}
        for file in sorted(files):
            crate = self.crates[file.stem] = json.loads(file.read_text())
            if crate["format_version"] != FORMAT:
                raise FormatError(
                    f"rustdoc wrote format {crate['format_version']}, not {FORMAT}; use Rust 1.95"
                )
            for number, summary in crate["paths"].items():
                if summary["crate_id"] == 0 and number in crate["index"]:
                    self.defined[tuple(summary["path"]), namespace(summary["kind"])] = self.item(
                        file.stem, number
                    )

        # The paths without a hidden step, which programs may rely on.
        self.offered = self.find_paths(with_hidden=False)
        # The paths by which a claim names an item: the offered ones, or else the hidden ones.
        self.paths = self.find_paths(with_hidden=True) | self.offered

    def item(self, crate: str, number: int | str) -> Item:
        return Item(crate, int(number), self.crates[crate]["index"][str(number)])

    def items(self, crate: str, numbers: Iterable[int]) -> list[Item]:
        return [self.item(crate, number) for number in numbers]

    def resolve(self, crate: str, number: int) -> Item | ItemPath | None:
        """The item that a crate refers to; its path if it is foreign; none if rustdoc left it out."""
        summary = self.crates[crate]["paths"].get(str(number))
        if summary is None or summary["crate_id"] == 0:
            return self.item(crate, number) if str(number) in self.crates[crate]["index"] else None
        path = tuple(summary["path"])
        return self.defined.get((path, namespace(summary["kind"]))) if path[0] in self.crates else path

    def impls(self, crate: str) -> Iterator[Item]:
        """The impls of a crate, with those of auto traits, but without those that hold for every type."""
        for number, item in self.crates[crate]["index"].items():
            impl = item["inner"].get("impl") if isinstance(item["inner"], dict) else None
            if impl and item["crate_id"] == 0 and not impl["blanket_impl"] and not impl["is_negative"]:
                yield self.item(crate, number)

    def find_paths(self, with_hidden: bool) -> dict[Item, list[ItemPath]]:
        """The paths of each item. The first is the shortest in the item's own crate."""
        found: dict[Item, list[ItemPath]] = defaultdict(list)

        def visit(module: Item, path: ItemPath, around: set[Item]) -> None:
            for (name, _), item in self.members(module, set(), with_hidden).items():
                found[item].append((*path, name))
                if item.kind == "module" and item not in around:
                    visit(item, (*path, name), around | {item})

        for name, crate in self.crates.items():
            root = self.item(name, crate["root"])
            visit(root, (name,), {root})

        return {
            item: [path for *_, path in sorted((path[0] != item.crate, len(path), path) for path in paths)]
            for item, paths in found.items()
        }

    def members(self, module: Item, globbed: set[Item], with_hidden: bool) -> dict[tuple[str, str], Item]:
        """The public items in a module or enum, by name and namespace. Named items shadow those of globs."""
        named, by_glob, private = {}, {}, set()
        for item in self.items(module.crate, module.inner["variants" if module.kind == "enum" else "items"]):
            if not (item.is_public if with_hidden else item.is_offered):
                private.add((item.name, namespace(item.kind)))
            elif item.kind == "use":
                target = self.resolve(item.crate, item.inner["id"])
                if not isinstance(target, Item):
                    raise UnsupportedError(f"the re-export of {item.inner['source']}")
                if target.is_hidden and not with_hidden:
                    continue
                if not item.inner["is_glob"]:
                    named[item.inner["name"], namespace(target.kind)] = target
                elif target not in globbed:
                    by_glob.update(self.members(target, globbed | {module}, with_hidden))
            elif item.kind != "impl":
                named[item.name, namespace(item.kind)] = item
        return {key: item for key, item in by_glob.items() if key not in private} | named
