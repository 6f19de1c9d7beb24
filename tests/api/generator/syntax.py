"""Writes rustdoc's types, bounds and generics as Rust."""

from dataclasses import dataclass, field, replace

from rustdoc import Api, Item, ItemPath, Json, UnsupportedError, tagged

# Paths of types stand between these marks until it is known which of them can be imported.
OPEN, CLOSE = "\u2039", "\u203a"

# Rustdoc gives the path of a definition, which is often private. Most items are public in the
# top module of that path in the standard library, and at the root in other crates. These are not.
PUBLIC_MODULES = {
    ("alloc", "collections", "btree", "map"): "std::collections::btree_map",
    ("alloc", "collections", "btree", "set"): "std::collections::btree_set",
    ("alloc", "collections", "vec_deque"): "std::collections::vec_deque",
    ("core", "sync", "atomic"): "std::sync::atomic",
    ("std", "collections", "hash", "map"): "std::collections::hash_map",
    ("std", "sync", "mpsc"): "std::sync::mpsc",
    ("serde_core",): "serde",
    ("clap_builder",): "clap",
}


def foreign(path: ItemPath) -> str:
    """The public path of an item of a dependency or the standard library."""
    usual = f"std::{path[1]}" if path[0] in {"core", "alloc", "std"} else path[0]
    module = next((public for start, public in PUBLIC_MODULES.items() if path[: len(start)] == start), usual)
    return f"{module}::{path[-1]}"


def listed(parts: list[str], brackets: str) -> str:
    """A list in brackets; nothing if it is empty."""
    return brackets[0] + ", ".join(parts) + brackets[1] if parts else ""


@dataclass
class Generics:
    """Generic parameters as they are declared and as they are passed on, and their bounds."""

    declared: list[str] = field(default_factory=list)
    passed: list[str] = field(default_factory=list)
    bounds: list[str] = field(default_factory=list)

    def __add__(self, other: "Generics") -> "Generics":
        return Generics(
            self.declared + other.declared, self.passed + other.passed, self.bounds + other.bounds
        )

    def parameters(self) -> list[str]:
        return sorted(self.declared, key=lambda parameter: not parameter.startswith("'"))

    def claim(self, macro: str, text: str) -> str:
        """A call of a macro of `claims.rs`."""
        before, after = listed(self.parameters(), "[]"), listed(self.bounds, "[]")
        return f"{macro}!({before and before + ' '}{text}{after and ' where ' + after});"


@dataclass(frozen=True)
class Syntax:
    """Writes what one crate's JSON describes."""

    api: Api
    crate: str
    # What `Self` stands for.
    this: str = "Self"
    # The name for lifetimes that are left out.
    elided: str | None = None
    # If present, each `impl Trait` becomes a parameter of these generics.
    hoisted: Generics | None = None
    # If present, types that other crates can't name are noted here and written as `Hidden`.
    hidden: list[Item] | None = None

    def type(self, type_: Json) -> str:
        kind, it = tagged(type_)
        match kind:
            case "resolved_path":
                return self.path(it)
            case "generic":
                return self.this if it == "Self" else str(it)
            case "primitive":
                return "!" if it == "never" else str(it)
            case "tuple":
                return "(" + ", ".join(map(self.type, it)) + (",)" if len(it) == 1 else ")")
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref":
                lifetime = self.lifetime(it["lifetime"] or "'_")
                prefix = ("" if lifetime == "'_" else lifetime + " ") + ("mut " if it["is_mutable"] else "")
                return f"&{prefix}{self.pointee(it['type'])}"
            case "raw_pointer":
                return f"*{'mut' if it['is_mutable'] else 'const'} {self.pointee(it['type'])}"
            case "dyn_trait":
                traits = [
                    self.binder(one["generic_params"]) + self.path(one["trait"]) for one in it["traits"]
                ]
                return "dyn " + " + ".join(
                    traits + ([self.lifetime(it["lifetime"])] if it["lifetime"] else [])
                )
            case "impl_trait":
                return self.impl_trait(it)
            case "function_pointer":
                inputs = [of for _, of in it["sig"]["inputs"]]
                return f"{self.binder(it['generic_params'])}fn{self.call(inputs, it['sig']['output'])}"
            case "qualified_path":
                owner = self.type(it["self_type"])
                # Rustdoc leaves the trait's name empty where the source has `T::Name`.
                if it["trait"] and (it["trait"]["path"] or not owner.isidentifier()):
                    owner = f"<{owner} as {self.path(it['trait'])}>"
                return f"{owner}::{it['name']}{self.arguments(it['args'])}"
            case _:
                raise UnsupportedError(f"a type of the kind {kind}")

    def pointee(self, type_: Json) -> str:
        text = self.type(type_)
        return f"({text})" if text.startswith(("dyn ", "impl ")) and " + " in text else text

    def impl_trait(self, bounds: Json) -> str:
        text = self.bounds(bounds)
        if self.hoisted is None:
            return f"impl {text}"
        name = f"Impl{len(self.hoisted.declared)}"
        self.hoisted.declared.append(f"{name}: {text}")
        return name

    def lifetime(self, name: str) -> str:
        return self.elided or name if name == "'_" else name

    def call(self, inputs: Json, output: Json) -> str:
        """The part after `fn` or `Fn`, where lifetimes that are left out have a meaning of their own."""
        inner = replace(self, elided=None)
        return f"({', '.join(map(inner.type, inputs))})" + (f" -> {inner.pointee(output)}" if output else "")

    def path(self, path: Json, constraints: tuple[str, ...] = ()) -> str:
        target = self.api.resolve(self.crate, path["id"])
        if isinstance(target, tuple):
            name = OPEN + foreign(target) + CLOSE
        elif target is not None and target in self.api.paths:
            name = self.name(target)
        elif target is not None and target.kind == "type_alias" and not path["args"]:
            return replace(self, crate=target.crate).type(target.inner["type"])
        elif target is not None and self.hidden is not None:
            self.hidden.append(target)
            name = "Hidden"
        else:
            raise UnsupportedError(f"this use of {path['path']}, which other crates can't name")
        return name + self.arguments(path["args"], constraints)

    def name(self, item: Item) -> str:
        return OPEN + "::".join(self.api.paths[item][0]) + CLOSE

    def arguments(self, arguments: Json, constraints: tuple[str, ...] = ()) -> str:
        kind, it = tagged(arguments or {"angle_bracketed": {"args": [], "constraints": []}})
        if kind == "parenthesized":
            return self.call(it["inputs"], it["output"])
        parts = []
        for kind, argument in map(tagged, it["args"]):
            write = {"lifetime": self.lifetime, "type": self.type}.get(kind)
            parts.append(write(argument) if write else argument["expr"])
        for constraint in it["constraints"]:
            kind, binding = tagged(constraint["binding"])
            rest = f" = {self.type(binding['type'])}" if kind == "equality" else f": {self.bounds(binding)}"
            parts.append(constraint["name"] + rest)
        return listed([*parts, *constraints], "<>")

    def binder(self, parameters: Json) -> str:
        return f"for<{', '.join(parameter['name'] for parameter in parameters)}> " if parameters else ""

    def bounds(self, bounds: Json) -> str:
        parts = []
        for kind, it in map(tagged, bounds):
            if kind == "trait_bound":
                maybe = "?" if it["modifier"] == "maybe" else ""
                parts.append(self.binder(it["generic_params"]) + maybe + self.path(it["trait"]))
            elif kind == "outlives":
                parts.append(self.lifetime(it))
            else:
                captured = (tagged(one)[1] for one in it)
                parts.append(f"use<{', '.join(self.lifetime(name) for name in captured)}>")
        return " + ".join(parts)

    def generics(self, generics: Json) -> Generics:
        """The generics of an item, without those that stand for an `impl Trait`."""
        result = Generics()
        for parameter in generics["params"]:
            name, (kind, it) = parameter["name"], tagged(parameter["kind"])
            if kind == "const":
                result.declared.append(f"const {name}: {self.type(it['type'])}")
            elif kind == "type" and it["is_synthetic"]:
                continue
            else:
                bounds = " + ".join(it["outlives"]) if kind == "lifetime" else self.bounds(it["bounds"])
                result.declared.append(f"{name}: {bounds}" if bounds else name)
            result.passed.append(name)
        for kind, it in map(tagged, generics["where_predicates"]):
            if kind == "bound_predicate":
                subject = self.binder(it["generic_params"]) + self.type(it["type"])
                result.bounds.append(f"{subject}: {self.bounds(it['bounds'])}")
            elif kind == "lifetime_predicate":
                result.bounds.append(f"{it['lifetime']}: {' + '.join(it['outlives'])}")
            else:
                raise UnsupportedError(f"a bound of the kind {kind}")
        return result
