"""Turns an API into claims: calls of the macros in `claims.rs`, one a line."""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from rustdoc import Api, Item, ItemPath, Json, UnsupportedError, tagged
from syntax import Generics, Syntax, listed

TYPES = {"struct", "enum", "type_alias"}

# Programs don't rely on `Drop`, and stable Rust can't name the others.
IGNORED_TRAITS = {"Drop", "Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}


class Claims:
    """The claims about an API, by the crate whose paths they use."""

    def __init__(self, api: Api) -> None:
        self.api = api
        self.lines: dict[str, set[str]] = {crate: set() for crate in api.crates}
        self.hidden_names = [
            Syntax(api, item.crate).name(item) for item in api.paths if item not in api.offered
        ]
        reexported: dict[tuple[ItemPath, ItemPath], list[str]] = defaultdict(list)
        for item, paths in api.offered.items():
            home = paths[0]
            for path in paths:
                self.add(path[0], self.at_any_path(item, path))
                if path == home:
                    self.add(path[0], self.at_home(item))
                elif item.kind in TYPES and path[-1] == home[-1] and not item.inner["generics"]["params"]:
                    reexported[path[:-1], home[:-1]].append(path[-1])
                else:
                    self.add(path[0], self.at_other_path(item, path))
        for (one, other), names in reexported.items():
            self.lines[one[0]].add(
                f"same_in!({'::'.join(one)}, {'::'.join(other)}: {' '.join(sorted(names))});"
            )
        for crate in api.crates:
            self.add(crate, self.trait_impls(crate))
            for impl in api.impls(crate):
                if not impl.inner["trait"] and self.is_offered(impl):
                    for member in api.items(crate, impl.inner["items"]):
                        self.add(crate, self.inherent(impl, member))

    def add(self, crate: str, claims: Iterator[str]) -> None:
        self.lines[crate].update(claims)

    def is_offered(self, impl: Item) -> bool:
        """Whether an impl, its type and its trait are all offered to programs."""
        unnameable: list[Item] = []
        syntax = Syntax(self.api, impl.crate, hidden=unnameable)
        text = syntax.type(impl.inner["for"])
        if impl.inner["trait"]:
            text += syntax.path(impl.inner["trait"])
        names_hidden_item = any(name in text for name in self.hidden_names)
        return not (impl.is_hidden or unnameable or names_hidden_item)

    def unnameable(self, syntax: Syntax, expression: str, type_: Json) -> str | None:
        """The claim about an expression whose type contains one that other crates can reach but not name."""
        hidden: list[Item] = []
        text = replace(syntax, hidden=hidden).type(type_)
        if not hidden:
            return None
        item, traits, methods = hidden[0], [], []
        syntax = Syntax(self.api, item.crate, this="Hidden", hidden=[])
        for impl in self.api.items(item.crate, item.inner["impls"]):
            it = impl.inner
            if not it["trait"]:
                members = self.api.items(item.crate, it["items"])
                methods += [method(syntax, member) for member in members if is_public_method(member)]
            elif is_claimed(impl) and not it["blanket_impl"] and not it["is_negative"]:
                traits.append(syntax.path(it["trait"]).replace("'de", STATIC))
        fields = self.named(syntax, self.fields(item)[0]) if item.kind == "struct" else ""
        has = f"{{{fields}}} [{' + '.join(sorted(traits))}] {{{', '.join(methods)}}}"
        return f"unnameable!(let {expression}, {text}, {has});"

    def function(self, syntax: Syntax, outer: Generics, path: str, it: Json) -> str:
        signature, inner = it["sig"], replace(syntax, hidden=[])
        arguments = "".join(f"{inner.type(of)}, " for _, of in signature["inputs"])
        call = f"crate::claims::Call::call_with({path}, crate::claims::any::<({arguments})>()).0"
        unnameable = signature["output"] and self.unnameable(syntax, call, signature["output"])
        return unnameable or function(syntax, outer, path, it)

    def at_any_path(self, item: Item, path: ItemPath) -> Iterator[str]:
        syntax, name = Syntax(self.api, item.crate), "::".join(path)
        if item.kind == "function":
            yield self.function(syntax, Generics(), name, item.inner)
        elif item.kind in {"constant", "static"}:
            yield f"value!(let {name}, {replace(syntax, elided=STATIC).type(item.inner['type'])});"
        elif item.kind == "struct":
            yield from self.constructor(item, name)
        elif item.kind not in {*TYPES, "trait"}:
            yield f"use {name} as _;"

    def constructor(self, item: Item, name: str) -> Iterator[str]:
        """A unit or tuple struct is also a value, which a type alias in its place would not be."""
        syntax, (shape, _) = Syntax(self.api, item.crate), tagged(item.inner["kind"])
        fields, is_whole = self.fields(item)
        if shape != "plain" and is_whole:
            generics, type_ = declared(syntax, item)
            types = ", ".join(syntax.type(of) for _, of in fields)
            if shape == "unit":
                yield generics.claim("value", f"let {name}, {type_}")
            else:
                yield generics.claim("function", f"fn {name}, ({types}) -> {type_}")

    def at_other_path(self, item: Item, path: ItemPath) -> Iterator[str]:
        if item.kind in {*TYPES, "trait"}:
            generics, home = declared(Syntax(self.api, item.crate), item)
            other = "::".join(path) + listed(generics.passed, "<>")
            if item.kind == "trait":
                for one, two in ((home, other), (other, home)):
                    yield (generics + Generics([f"This: {one}"])).claim("implements", f"for This: [{two}]")
            else:
                yield generics.claim("same", f"type {other} = {home}")

    def at_home(self, item: Item) -> Iterator[str]:
        if item.kind == "trait":
            yield from self.trait(item)
        if item.kind == "union":
            raise UnsupportedError(f"the union {item.name}")
        if item.kind not in TYPES:
            return
        generics, type_ = declared(Syntax(self.api, item.crate), item)
        syntax = Syntax(self.api, item.crate, this=type_)
        if item.kind == "type_alias":
            yield generics.claim("same", f"type {type_} = {syntax.type(item.inner['type'])}")
        elif item.kind == "struct":
            fields, is_whole = self.fields(item)
            named = with_inferred_types(self.named(replace(syntax, hidden=[]), fields))
            text = f"struct {type_} {{{named}}}" + ("" if is_whole else " ..")
            for name, of in fields:
                yield from filter(
                    None, [self.unnameable(syntax, f"crate::claims::any::<{type_}>().{name}", of)]
                )
            yield generics.claim("fields", text)
        else:
            variants = self.api.items(item.crate, item.inner["variants"])
            offered = [variant for variant in variants if variant.is_offered]
            text = ", ".join(self.variant(syntax, variant) for variant in offered)
            is_whole = item.is_exhaustive and offered == variants
            yield generics.claim("variants", f"enum {type_} {{{text}{'' if is_whole else '; _'}}}")
            are_plain = all(it.inner["kind"] == "plain" and it.is_exhaustive for it in variants)
            if variants and are_plain and offered == variants:
                yield f"numbers!({type_}: {', '.join(numbered(variants))});"

    def fields(self, item: Item) -> tuple[list[tuple[str, Json]], bool]:
        """The offered fields of a struct or variant, and whether it can be written out with them."""
        shape, it = tagged(item.inner["kind"])
        numbers = it if shape == "tuple" else it["fields"] if it else []
        public = [(it.name, it.inner) for it in self.api.items(item.crate, numbers) if it.is_offered]
        return public, item.is_exhaustive and len(public) == len(numbers)

    def named(self, syntax: Syntax, fields: list[tuple[str, Json]]) -> str:
        return ", ".join(f"{identifier(name)}: {syntax.type(of)}" for name, of in fields)

    def variant(self, syntax: Syntax, variant: Item) -> str:
        (shape, _), (fields, is_whole) = tagged(variant.inner["kind"]), self.fields(variant)
        if not is_whole:
            return f"{variant.name}[{self.named(syntax, fields)}]"
        if shape == "tuple":
            return f"{variant.name}({', '.join(syntax.type(of) for _, of in fields)})"
        return variant.name + ("" if shape == "plain" else f" {{{self.named(syntax, fields)}}}")

    def trait(self, item: Item) -> Iterator[str]:
        syntax = Syntax(self.api, item.crate, this="This")
        generics, name = declared(syntax, item)
        if item.inner["is_dyn_compatible"]:
            yield generics.claim("implements", f"for dyn {name}: [{name}]")
        members = self.api.items(item.crate, item.inner["items"])
        for member in (member for member in members if member.is_offered):
            is_sized = member.kind == "function" and takes_self_by_value(member.inner["sig"])
            outer = generics + Generics([f"This: {name}" + ("" if is_sized else " + ?Sized")])
            path = f"<This as {name}>::{identifier(member.name)}"
            if member.kind == "function":
                yield function(syntax, outer, path, member.inner)
            elif member.kind == "assoc_const":
                yield outer.claim(
                    "value", f"let {path}, {replace(syntax, elided=STATIC).type(member.inner['type'])}"
                )
            else:
                yield outer.claim("implements", f"for {path}: [{syntax.bounds(member.inner['bounds'])}]")
        if item.inner["bounds"]:
            outer = generics + Generics([f"This: {name}"])
            yield outer.claim("implements", f"for This: [{syntax.bounds(item.inner['bounds'])}]")
        yield implementable(replace(syntax, this="Self"), item, members)

    def inherent(self, impl: Item, member: Item) -> Iterator[str]:
        if not member.is_offered:
            return
        syntax, generics = header(self.api, impl)
        path = f"<{syntax.this}>::{identifier(member.name)}"
        if member.kind == "function":
            yield self.function(syntax, generics, path, member.inner)
        else:
            yield generics.claim(
                "value", f"let {path}, {replace(syntax, elided=STATIC).type(member.inner['type'])}"
            )

    def trait_impls(self, crate: str) -> Iterator[str]:
        """One claim for all traits that a type implements under the same bounds."""
        traits: dict[str, set[str]] = defaultdict(set)
        for impl in self.api.impls(crate):
            if not is_claimed(impl) or not self.is_offered(impl):
                continue
            syntax, generics = header(self.api, impl)
            syntax = replace(syntax, elided=ELIDED)
            types = [it for it in self.api.items(crate, impl.inner["items"]) if it.kind == "assoc_type"]
            constraints = tuple(f"{it.name} = {syntax.type(it.inner['type'])}" for it in types)
            bound = syntax.path(impl.inner["trait"], constraints)
            if ELIDED in bound and ELIDED not in generics.declared:
                generics.declared.append(ELIDED)
            traits[generics.claim("implements", f"for {syntax.this}: [\0]")].add(bound)
        return (claim.replace("\0", " + ".join(sorted(bounds))) for claim, bounds in traits.items())


# Names for lifetimes that the source leaves out: of constants, in the header of an impl, and of `self`.
STATIC, ELIDED, RECEIVER = "'static", "'any", "'this"


def is_claimed(impl: Item) -> bool:
    """Whether it implements a trait that programs can rely on."""
    trait = impl.inner["trait"]
    return bool(trait) and trait["path"].split("::")[-1] not in IGNORED_TRAITS


def is_public_method(member: Item) -> bool:
    inputs = member.inner["sig"]["inputs"] if member.kind == "function" else []
    return member.is_offered and bool(inputs) and inputs[0][0] == "self"


def method(syntax: Syntax, member: Item) -> str:
    signature = member.inner["sig"]
    arguments = ", ".join(syntax.type(of) for _, of in signature["inputs"][1:])
    output = syntax.type(signature["output"]) if signature["output"] else "()"
    return with_inferred_types(f"{member.name}({arguments}) -> {output}")


def with_inferred_types(text: str) -> str:
    """Writes `_` for the types that can't be named. A type that is really called `Hidden` has a path."""
    return re.sub(r"(?<!::)\bHidden\b", "_", text)


def identifier(name: str) -> str:
    return (
        f"r#{name}"
        if name in {"as", "do", "fn", "for", "gen", "in", "loop", "match", "ref", "type"}
        else name
    )


def declared(syntax: Syntax, item: Item) -> tuple[Generics, str]:
    """The generics of a type or trait, and its name with them."""
    generics = syntax.generics(item.inner["generics"])
    return generics, syntax.name(item) + listed(generics.passed, "<>")


def header(api: Api, impl: Item) -> tuple[Syntax, Generics]:
    """The syntax within an impl, and its generics."""
    this = Syntax(api, impl.crate, elided=ELIDED).type(impl.inner["for"])
    syntax = Syntax(api, impl.crate, this=this)
    generics = syntax.generics(impl.inner["generics"])
    if impl.inner["is_synthetic"]:
        # The impl of an auto trait leaves out the bounds that the type itself has.
        own = syntax.generics(
            api.item(impl.crate, impl.inner["for"]["resolved_path"]["id"]).inner["generics"]
        )
        generics = own + Generics(bounds=[bound.replace(" + ?Sized", "") for bound in generics.bounds])
    return syntax, generics + Generics([ELIDED] if ELIDED in this else [])


def numbered(variants: list[Item]) -> Iterator[str]:
    number = -1
    for variant in variants:
        number = int(variant.inner["discriminant"]["value"]) if variant.inner["discriminant"] else number + 1
        yield f"{variant.name} {number}"


def takes_self_by_value(signature: Json) -> bool:
    return {"generic": "Self"} in [signature["output"], *(of for _, of in signature["inputs"])]


def function(syntax: Syntax, outer: Generics, path: str, it: Json) -> str:
    if it["header"]["is_async"] or it["header"]["is_unsafe"]:
        raise UnsupportedError(f"the async or unsafe function {path}")
    own, hoisted, inputs = syntax.generics(it["generics"]), Generics(), it["sig"]["inputs"]
    arguments = [replace(syntax, hoisted=hoisted).type(of) for _, of in inputs]
    output = syntax.type(it["sig"]["output"]) if it["sig"]["output"] else "()"
    if inputs and inputs[0][0] == "self" and (receiver := inputs[0][1].get("borrowed_ref")):
        # The result borrows from `self`, which is an argument like any other in the claim.
        borrowing = replace(syntax, elided=receiver["lifetime"] or RECEIVER)
        output = borrowing.type(it["sig"]["output"]) if it["sig"]["output"] else output
        if RECEIVER in output:
            arguments[0] = borrowing.type(inputs[0][1])
            own.declared.append(RECEIVER)
    types = listed([name for name in own.passed if not name.startswith("'")], "<>")
    text = f"fn {path}{types and '::' + types}, ({', '.join(arguments)}) -> {output}"
    return (outer + own + hoisted).claim("const_function" if it["header"]["is_const"] else "function", text)


def implementable(syntax: Syntax, trait: Item, members: list[Item]) -> str:
    """An impl with the required items alone."""
    generics, name = declared(syntax, trait)
    unknown, items = ["Unknown"], []
    generics.declared.append("Unknown")
    if trait.inner["bounds"]:
        generics.bounds.append(f"Self: {syntax.bounds(trait.inner['bounds'])}")
    for member in members:
        it = member.inner
        if member.kind == "function" and not it["has_body"]:
            own = syntax.generics(it["generics"])
            inputs = [
                f"{'self' if name == 'self' else '_'}: {syntax.type(of)}" for name, of in it["sig"]["inputs"]
            ]
            output = f" -> {syntax.type(it['sig']['output'])}" if it["sig"]["output"] else ""
            bounds = f" where {', '.join(own.bounds)}" if own.bounds else ""
            head = f"fn {identifier(member.name)}{listed(own.parameters(), '<>')}({', '.join(inputs)})"
            items.append(f"{head}{output}{bounds} {{ loop {{}} }}")
        elif member.kind == "assoc_const" and it["value"] is None:
            items.append(f"const {member.name}: {syntax.type(it['type'])} = crate::claims::any();")
        elif member.kind == "assoc_type":
            unknown.append(f"Their{member.name}")
            generics.declared.append(f"Their{member.name}: {syntax.bounds(it['bounds'])}")
            items.append(f"type {member.name} = Their{member.name};")
    parameters, bounds = ", ".join(generics.parameters()), ", ".join(generics.bounds)
    body = " ".join(items)
    return f"implementable!([{parameters}] {name}, for ({', '.join(unknown)},), where [{bounds}] {{{body}}});"
