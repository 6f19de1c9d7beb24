//! One file of a solution: what it declares and imports, and its copy for a module. Every line of the copy
//! keeps its number.

use super::tokens::{Kind, Token, tokens};
use squall_core::collections::SharedSort;
use std::ops::Range;

/// The import path of the lab's Go packages.
pub(super) const HARNESS: &str = "example.org/squall/go/lab";

/// Functions of Go's library that the package `shim` replaces: package, function, replacement.
const REPLACED: [(&str, &str, &str); 15] = [
    ("log", "Fatal", "Fatal"),
    ("log", "Fatalln", "Fatal"),
    ("log", "Fatalf", "Fatalf"),
    ("math/rand", "Seed", "Seed"),
    ("math/rand", "NewSource", "NewSource"),
    ("os", "OpenFile", "OpenFile"),
    ("os", "Create", "Create"),
    ("os", "Mkdir", "Mkdir"),
    ("os", "MkdirAll", "Mkdir"),
    ("os", "Remove", "Remove"),
    ("os", "RemoveAll", "Remove"),
    ("os", "Getwd", "Getwd"),
    ("time", "Now", "Now"),
    ("time", "Since", "Since"),
    ("time", "Until", "Until"),
];

/// A file of Go.
pub(super) struct Source<'a> {
    text: &'a str,
    tokens: Vec<Token<'a>>,
    pub(super) imports: Vec<Import<'a>>,
}

/// An imported package.
pub(super) struct Import<'a> {
    /// The name that the import gives it, or else the last element of its path.
    pub(super) name: &'a str,
    pub(super) path: &'a str,
    literal: Range<usize>,
}

/// A declared function.
pub(super) struct Function<'a> {
    pub(super) name: &'a str,
    pub(super) line: usize,
    pub(super) is_method: bool,
}

impl<'a> Source<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        let tokens = tokens(text);
        let is_declaration = |it: &Token<'_>| matches!(it.text, "func" | "type" | "var" | "const");
        let head = &tokens[..tokens.iter().position(is_declaration).unwrap_or(tokens.len())];
        let imports = head.windows(2).filter_map(|pair| {
            let (before, path) = (pair[0], pair[1].unquoted()?);
            let is_named = before.kind == Kind::Word && before.text != "import";
            let name = if is_named { before.text } else { last_element(path) };
            Some(Import { name, path, literal: pair[1].start..pair[1].end() })
        });
        Self { text, imports: imports.collect(), tokens }
    }

    /// Whether it has this word outside of comments and strings.
    pub(super) fn has_word(&self, word: &str) -> bool {
        self.tokens.iter().any(|it| it.text == word)
    }

    /// Whether it has code that encodes, decodes or saves state. The course's skeleton has such code only in
    /// comments.
    pub(super) fn has_persistence(&self) -> bool {
        self.tokens.windows(3).any(|call| match [call[0].text, call[1].text, call[2].text] {
            ["labgob" | "gob", ".", "NewEncoder" | "NewDecoder"] => true,
            [_, ".", "SaveRaftState" | "SaveStateAndSnapshot"] => true,
            [receiver, ".", "Save"] => receiver.to_lowercase().contains("persist"),
            _ => false,
        })
    }

    pub(super) fn declares_type(&self, name: &str) -> bool {
        self.tokens.windows(2).any(|pair| pair[0].text == name && pair[1].text == "struct")
    }

    pub(super) fn functions(&self) -> impl Iterator<Item = Function<'a>> {
        self.declarations().filter(|it| it[0].text == "func").filter_map(|declaration| {
            let is_method = declaration.get(1)?.text == "(";
            let name = declaration[1..].iter().find(|it| it.depth == 0 && it.kind == Kind::Word)?;
            Some(Function { name: name.text, line: name.line, is_method })
        })
    }

    /// The tokens of each declaration that begins a line.
    fn declarations(&self) -> impl Iterator<Item = &[Token<'a>]> {
        self.tokens.chunk_by(|before, next| {
            next.depth > 0
                || before.line == next.line
                || !matches!(next.text, "func" | "type" | "var" | "const")
        })
    }

    /// A file with only the constants, and the functions of a wanted name that need no tester; `None` if
    /// there are none.
    pub(super) fn helpers(&self, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
        let uses = |tokens: &[Token<'_>], name: &str| {
            tokens.windows(2).any(|it| it[0].text == name && it[1].text == ".")
        };
        let is_kept = |it: &&[Token<'_>]| match it {
            _ if ["testing", "labrpc", "tester"].iter().any(|name| uses(it, name)) => false,
            [first, name, ..] if first.text == "func" => name.kind == Kind::Word && is_wanted(name.text),
            _ => it[0].text == "const",
        };
        let kept: Vec<&[Token<'_>]> = self.declarations().filter(is_kept).collect();
        let imports = self.imports.iter().filter(|import| kept.iter().any(|it| uses(it, import.name)));
        let mut lines = vec![format!("package {}", self.package()?)];
        lines.extend(imports.map(|it| format!("import {} {:?}", it.name, it.path)));
        lines.extend(kept.iter().map(|it| self.text[it[0].start..it[it.len() - 1].end()].to_owned()));
        (!kept.is_empty()).then(|| lines.join("\n") + "\n")
    }

    pub(super) fn package(&self) -> Option<&'a str> {
        self.tokens.windows(2).next().filter(|pair| pair[0].text == "package").map(|pair| pair[1].text)
    }

    /// The uses of the package with this name, as in `name.Function`, each with the tokens that follow.
    fn uses(&self, name: &str) -> impl Iterator<Item = &[Token<'a>]> {
        let is_use = move |it: &&[Token<'_>]| it[0].text != "." && it[1].text == name && it[2].text == ".";
        self.tokens.windows(6).filter(is_use).map(|it| &it[1..])
    }

    /// The names that it uses of the package with this name.
    pub(super) fn selected(&self, name: &str) -> impl Iterator<Item = &'a str> {
        self.uses(name).map(|it| it[2].text)
    }

    /// The environment variables that it reads by a constant name.
    pub(super) fn variables(&self) -> impl Iterator<Item = &'a str> {
        self.uses("os")
            .filter(|it| matches!(it[2].text, "Getenv" | "LookupEnv"))
            .filter_map(|it| it[4].unquoted())
    }

    /// The name of each field that a statement sets, as in `rf.term = 1`, `rf.next[peer]--` or `rf.a, rf.b =
    /// f()`.
    pub(super) fn assigned_fields(&self) -> Vec<Token<'a>> {
        self.assignments().into_iter().map(|(field, _)| field).collect()
    }

    /// Those fields, each with the offset at which another statement can follow the assignment, if that is
    /// known.
    fn assignments(&self) -> Vec<(Token<'a>, Option<usize>)> {
        let mut fields = Vec::new();
        for line in self.tokens.chunk_by(|one, next| one.line == next.line) {
            // Without what is in brackets, the targets are names with dots and commas between them.
            let is_outside =
                |token: &&Token<'a>| token.depth == line[0].depth && !matches!(token.text, "[" | "]");
            let outer = Vec::from_iter(line.iter().filter(is_outside));
            let is_target = |token: &Token<'_>| token.kind == Kind::Word || matches!(token.text, "." | ",");
            let Some(end) = outer.iter().position(|token| !is_target(token)) else { continue };

            let operator = &self.text[outer[end].start..];
            let assigns = ["=", "+=", "-=", "++", "--"].iter().any(|sign| operator.starts_with(sign));
            if !assigns || operator.starts_with("==") {
                continue;
            }

            // Two words in a row begin a declaration, or the head of an `if` or a `for`.
            let has_two_words =
                outer[..end].windows(2).any(|pair| pair.iter().all(|token| token.kind == Kind::Word));
            let after = self.end_of_statement(&line[0]).filter(|_| !has_two_words);
            for target in outer[..end].split(|token| token.text == ",") {
                if let [.., dot, field] = target
                    && dot.text == "."
                {
                    fields.push((**field, after));
                }
            }
        }
        fields
    }

    /// The offset after the statement that begins with this token. It is `None` unless the statement has its
    /// lines to itself.
    fn end_of_statement(&self, first: &Token<'_>) -> Option<usize> {
        let start = self.tokens.partition_point(|token| token.start < first.start);
        for pair in self.tokens[start..].windows(2) {
            let (token, next) = (pair[0], pair[1]);
            if token.depth > first.depth || matches!(token.text, "(" | "[" | "{") {
                continue;
            }
            if token.depth < first.depth || matches!(token.text, ";" | ":") {
                return None;
            }

            if self.text[token.end()..next.start].contains('\n') {
                let is_closed =
                    [")", "]", "}", "++", "--"].iter().any(|end| self.text[..token.end()].ends_with(end));
                if token.kind != Kind::Sign || is_closed {
                    return Some(token.end());
                }
                // A dot may end a number, or continue a chain of calls.
                if token.text == "." {
                    return None;
                }
            }
        }
        None
    }

    /// The name of each function that is called.
    pub(super) fn called_names(&self) -> impl Iterator<Item = Token<'a>> {
        let is_call =
            |pair: &&[Token<'_>]| pair[0].kind == Kind::Word && pair[0].depth > 0 && pair[1].text == "(";
        self.tokens.windows(2).filter(is_call).map(|pair| pair[0])
    }

    /// The lines that send on a channel whose name suggests applyCh.
    pub(super) fn apply_lines(&self) -> impl Iterator<Item = usize> {
        let is_send = |it: &&[Token<'_>]| {
            let name = it[0].text.to_ascii_lowercase();
            let is_arrow = it[1].text == "<" && it[2].text == "-" && it[0].line == it[1].line;
            // A channel that only signals gets `true` or an empty struct.
            is_arrow && name.contains("apply") && !matches!(it[3].text, "true" | "struct" | "1" | "0")
        };
        self.tokens.windows(4).filter(is_send).map(|it| it[0].line)
    }

    /// The copy for a module. `redirect` gives the new path of an import, and `loops` counts the loops of all
    /// files.
    pub(super) fn copy(&self, redirect: impl Fn(&Import<'_>) -> Option<String>, loops: &mut usize) -> String {
        let mut edits: Vec<(Range<usize>, String)> = Vec::new();
        for (package, function, replacement) in REPLACED {
            let imports = self.imports.iter().filter(|it| it.path == package);
            for used in imports.flat_map(|it| self.uses(it.name)).filter(|it| it[2].text == function) {
                let place = used[0].start..used[2].end();
                edits.push((place.clone(), format!("squallshim.{replacement}({})", &self.text[place])));
            }
        }
        if self.imports.iter().any(|it| matches!(it.path, "net" | "net/http")) {
            // Go gives a module a network of its own, in memory, but no names.
            let addresses = self.tokens.iter().filter(|it| it.text.starts_with("\"localhost:"));
            edits.extend(
                addresses.map(|it| (it.start..it.end(), it.text.replacen("localhost", "127.0.0.1", 1))),
            );
        }
        for body in self.plain_loops() {
            edits.push((body..body, format!("squallshim.Round({loops});")));
            *loops += 1;
        }
        edits.extend(self.goroutine_bodies().map(|body| (body..body, "squallshim.Begin();".to_owned())));
        for (field, after) in self.assignments() {
            edits.extend(after.map(|end| (end..end, format!("; squallshim.Assigned(\"{}\")", field.text))));
        }
        let uses_shim = edits.iter().any(|(_, text)| text.contains("squallshim."));
        if let Some(name) = self.tokens.get(1).filter(|_| uses_shim) {
            edits.push((name.end()..name.end(), format!("; import squallshim \"{HARNESS}/shim\"")));
        }
        let imports = self.imports.iter();
        edits.extend(imports.filter_map(|it| Some((it.literal.clone(), format!("{:?}", redirect(it)?)))));
        edits.sort_shared_by_key(|(place, _)| (place.start, place.end));
        let (mut copy, mut copied) = (String::new(), 0);
        for (place, text) in edits {
            if place.start >= copied {
                copy += &self.text[std::mem::replace(&mut copied, place.end)..place.start];
                copy += &text;
            }
        }
        copy + &self.text[copied..]
    }

    /// The offset of the body of each function literal that a `go` statement starts, unless it has results.
    fn goroutine_bodies(&self) -> impl Iterator<Item = usize> {
        let starts =
            self.tokens.windows(2).enumerate().filter(|(_, it)| it[0].text == "go" && it[1].text == "func");
        starts.filter_map(|(at, pair)| {
            let body = self.tokens[at + 2..].iter().filter(|it| it.depth <= pair[0].depth).nth(2)?;
            (body.text == "{").then(|| body.end())
        })
    }

    /// The offset of the body of each loop that has at most a condition.
    fn plain_loops(&self) -> impl Iterator<Item = usize> {
        let loops = self.tokens.iter().enumerate().filter(|(_, it)| it.text == "for");
        loops.filter_map(|(at, keyword)| {
            let mut header = self.tokens[at + 1..].iter().filter(|it| it.depth <= keyword.depth);
            let end = header
                .find(|it| matches!(it.text, "{" | ";" | "range" | "func" | "=" if self.ends_header(it)))?;
            (end.text == "{").then(|| end.end())
        })
    }

    /// Whether a token ends the condition of a loop. An `=` does so unless it is part of a comparison.
    fn ends_header(&self, token: &Token<'_>) -> bool {
        token.text != "="
            || !self.text[..token.start].ends_with(['=', '!', '<', '>'])
                && !self.text[token.end()..].starts_with('=')
    }
}

pub(super) fn last_element(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_targets_of_assignments_are_set() {
        let source = Source::new(
            "func f() {\nrf.a = rf.x\nrf.b[rf.me]--\nrf.c, rf.state.d = 1, 2\nif rf.x == 1 {\nx = rf.x\n}\nrf.x(y)\n}",
        );
        let names = Vec::from_iter(source.assigned_fields().iter().map(|field| field.text));
        assert_eq!(names, ["a", "b", "c", "d"]);
    }

    #[test]
    fn the_harness_is_told_of_an_assignment_only_where_a_statement_may_follow() {
        // The sign $ stands for the call.
        for body in [
            "rf.a[i]--$ // back",
            "rf.a = append(rf.a, Entry{\nTerm: 1,\n})$",
            "x, rf.a = 1, rf.a[:2]$",
            "rf.a = `\n` + b$",
            "rf.a = 1 +\n2$",
            "rf.a = 1.\nreturn 2",
            "rf.a = 1; return 2",
            "if rf.a = 1; b {\n}",
            "if b {\nrf.a = 1 }",
            "const (\nb, c time.Duration = 1, 2\n)",
            "select {\ncase rf.a = <-c:\n}",
        ] {
            let file = format!("package raft\nfunc f() {{\n{}\n}}", body.replace('$', ""));
            let copy = Source::new(&file).copy(|_| None, &mut 0).replace("; squallshim.Assigned(\"a\")", "$");
            assert!(copy.ends_with(&format!("{body}\n}}")), "{copy}");
        }
    }

    #[test]
    fn persistence_in_comments_and_in_the_persister_is_not_written() {
        let skeleton = "func (ps *Persister) SaveRaftState() {}\n// e := labgob.NewEncoder(w)\n";
        assert!(!Source::new(skeleton).has_persistence());
        assert!(Source::new("func persist() { e := labgob.NewEncoder(w) }").has_persistence());
        assert!(Source::new("func persist() { rf.persister.Save(data, nil) }").has_persistence());
    }

    const FILE: &str = "package raft // for {\nimport \"sync\"\nimport (\n\tdice \"math/rand\"\n\t\"os\"\n)\nconst Limit = 3\n\
        func (rf *Raft) Tick(a int) {\n\tfor i := 0; i < 3; i++ {}\n\tfor _, x := range []int{1} {}\n\tfor rf.n(a) == 0 {\n\
        \t\tdice.Seed(1); rf.dice.Seed(2)\n\t\trf.applyCh <- m\n\t\tgo func(a func()) { rf.applyNow <- true }(nil)\n\t}\n}\nfunc least(a int) int { return a }\n\
        func open() { os.Getenv(\"VERBOSE\") }\n";

    #[test]
    fn a_copy_keeps_its_lines() {
        let mut loops = 4;
        let copy = Source::new(FILE).copy(|it| (it.path == "sync").then(|| "other/sync".into()), &mut loops);
        let changed: Vec<&str> =
            copy.lines().zip(FILE.lines()).filter(|(a, b)| a != b).map(|it| it.0).collect();
        let expected = [
            "package raft; import squallshim \"example.org/squall/go/lab/shim\" // for {",
            "import \"other/sync\"",
            "\tfor rf.n(a) == 0 {squallshim.Round(4);",
            "\t\tsquallshim.Seed(dice.Seed)(1); rf.dice.Seed(2)",
            "\t\tgo func(a func()) {squallshim.Begin(); rf.applyNow <- true }(nil)",
        ];
        assert_eq!((changed, loops, copy.lines().count()), (expected.to_vec(), 5, FILE.lines().count()));
    }

    #[test]
    fn declarations_and_uses_are_found() {
        let source = Source::new(FILE);
        let functions: Vec<_> = source.functions().map(|it| (it.name, it.line, it.is_method)).collect();
        assert_eq!(functions, [("Tick", 8, true), ("least", 17, false), ("open", 18, false)]);
        assert_eq!(Vec::from_iter(source.apply_lines()), [13]);
        assert_eq!(Vec::from_iter(source.variables()), ["VERBOSE"]);
        let helpers =
            "package raft\nimport os \"os\"\nconst Limit = 3\nfunc open() { os.Getenv(\"VERBOSE\") }\n";
        assert_eq!(source.helpers(|name| name == "open").as_deref(), Some(helpers));
    }
}
