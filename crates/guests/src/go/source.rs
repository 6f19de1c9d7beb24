//! One Go file: what it declares, imports and uses.
//!
//! Nothing here parses Go. Each question is answered by a pattern of a few tokens, which is enough for code
//! that compiles. `assignments` finds the statements that set fields, and `copy` rewrites the file for the
//! harness.

mod assignments;
mod copy;

pub(crate) use copy::{Edit, Replacement, Rewriting};

use super::tokens::{Kind, Token, tokens};
use std::ops::Range;

/// The import path of the lab's Go packages.
pub(crate) const HARNESS: &str = "example.org/squall/go/lab";

/// The packages that only the course's tester may use.
const TESTER_PACKAGES: [&str; 3] = ["testing", "labrpc", "tester"];

/// A file of Go.
pub(crate) struct Source<'a> {
    pub(crate) text: &'a str,
    pub(crate) tokens: Vec<Token<'a>>,
    pub(crate) imports: Vec<Import<'a>>,
}

/// An imported package.
pub(crate) struct Import<'a> {
    /// The name that the import gives it, or else the last element of its path.
    pub(crate) name: &'a str,
    pub(crate) path: &'a str,
    /// The bytes of the path in the file, with its quotes.
    pub(crate) literal: Range<usize>,
}

/// A declared function.
pub(crate) struct Function<'a> {
    pub(crate) name: &'a str,
    pub(crate) line: usize,
    pub(crate) is_method: bool,
}

/// A use of an imported package, as in `os.Getenv("HOME")`.
pub(crate) struct Use<'a> {
    /// The bytes of `os.Getenv` in the file.
    pub(crate) span: Range<usize>,
    /// The name after the dot.
    pub(crate) member: &'a str,
    /// The second token after that name, with which the arguments of a call begin.
    argument: Token<'a>,
}

impl<'a> Source<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let tokens = tokens(text);
        let imports = imports(&tokens);
        Self { text, tokens, imports }
    }

    /// The name in its clause `package`.
    pub(crate) fn package(&self) -> Option<&'a str> {
        match &self.tokens[..] {
            [keyword, name, ..] if keyword.text == "package" => Some(name.text),
            _ => None,
        }
    }

    /// The line of the byte at this offset, from 1.
    pub(crate) fn line_at(&self, offset: usize) -> usize {
        1 + self.text[..offset].matches('\n').count()
    }

    /// Whether it has this word outside of comments and strings.
    pub(crate) fn has_word(&self, word: &str) -> bool {
        self.tokens.iter().any(|token| token.text == word)
    }

    /// Whether it has code that encodes, decodes or saves state. The course's skeleton has such code only in
    /// comments.
    pub(crate) fn has_persistence(&self) -> bool {
        self.tokens.array_windows().any(|[receiver, dot, method]| {
            match [receiver.text, dot.text, method.text] {
                ["labgob" | "gob", ".", "NewEncoder" | "NewDecoder"] => true,
                [_, ".", "SaveRaftState" | "SaveStateAndSnapshot"] => true,
                // Other types may have a method of this name too.
                [receiver, ".", "Save"] => receiver.to_lowercase().contains("persist"),
                _ => false,
            }
        })
    }

    /// Whether it declares a struct of this name.
    pub(crate) fn declares_type(&self, name: &str) -> bool {
        self.tokens
            .array_windows()
            .any(|[declared, keyword]| declared.text == name && keyword.text == "struct")
    }

    /// Whether it declares the function `Make`, by which the lab starts a server.
    pub(crate) fn declares_make(&self) -> bool {
        self.functions().any(|function| function.name == "Make" && !function.is_method)
    }

    /// The functions and methods that it declares, in their order.
    pub(crate) fn functions(&self) -> impl Iterator<Item = Function<'a>> {
        self.declarations().filter_map(declared_function)
    }

    /// Whether its method `Snapshot` uses none of its parameters, as in the course's skeleton; `None` if it
    /// declares no such method.
    pub(crate) fn has_empty_snapshot(&self) -> Option<bool> {
        // Find `) Snapshot(` in `func (rf *Raft) Snapshot(index int, snapshot []byte)`. The parameters'
        // names, here `index` and `snapshot`, each follow a `(` or a comma.
        let is_head = |[receiver_end, name, opening]: &[Token<'_>; 3]| {
            receiver_end.text == ")" && name.text == "Snapshot" && name.depth == 0 && opening.text == "("
        };
        let head = self.tokens.array_windows().position(is_head)?;
        let from_opening = &self.tokens[head + 2..];
        let closing = from_opening.iter().position(|token| token.text == ")")?;
        let (parameter_list, rest) = from_opening.split_at(closing);

        let mut parameters = Vec::new();
        for [before, name] in parameter_list.array_windows() {
            if matches!(before.text, "(" | ",") {
                parameters.push(name.text);
            }
        }
        // A method without parameters belongs to another type than the Raft.
        if parameters.is_empty() {
            return None;
        }

        let begins_next_function = |token: &Token<'_>| token.depth == 0 && token.text == "func";
        let mut body = rest.iter().take_while(|token| !begins_next_function(token));
        Some(!body.any(|token| parameters.contains(&token.text)))
    }

    /// Cuts a file of the course's tester down to what a solution may borrow: its constants, and the
    /// functions for which `is_wanted` holds. Declarations that use one of `TESTER_PACKAGES` are left out.
    /// Returns the text of the new file; `None` if nothing is left.
    pub(crate) fn helpers(&self, is_wanted: impl Fn(&str) -> bool) -> Option<String> {
        let mut kept = Vec::new();
        for declaration in self.declarations() {
            let is_helper = match declaration {
                [keyword, name, ..] if keyword.text == "func" => {
                    name.kind == Kind::Word && is_wanted(name.text)
                }
                _ => declaration[0].text == "const",
            };
            let needs_tester = TESTER_PACKAGES.iter().any(|package| uses_package(declaration, package));
            if is_helper && !needs_tester {
                kept.push(declaration);
            }
        }
        if kept.is_empty() {
            return None;
        }

        // Go rejects a file with an import that it does not use.
        let mut file = format!("package {}\n", self.package()?);
        for import in &self.imports {
            if kept.iter().any(|declaration| uses_package(declaration, import.name)) {
                file += &format!("import {} {:?}\n", import.name, import.path);
            }
        }

        for declaration in kept {
            let end = declaration[declaration.len() - 1].end();
            file += &self.text[declaration[0].start..end];
            file.push('\n');
        }
        Some(file)
    }

    /// The names that it uses of a package: for `os`, `Getenv` if the file has `os.Getenv("HOME")`.
    pub(crate) fn selected(&self, package: &str) -> impl Iterator<Item = &'a str> {
        self.uses(package).into_iter().map(|used| used.member)
    }

    /// The environment variables that it reads by a constant name.
    pub(crate) fn variables(&self) -> impl Iterator<Item = &'a str> {
        let reads = self.uses("os").into_iter().filter(|used| matches!(used.member, "Getenv" | "LookupEnv"));
        reads.filter_map(|read| read.argument.unquoted())
    }

    /// The name of each function that is called.
    pub(crate) fn called_names(&self) -> Vec<Token<'a>> {
        let mut names = Vec::new();
        for [name, next] in self.tokens.array_windows() {
            // Outside of all brackets the same tokens would declare a function.
            if name.kind == Kind::Word && next.text == "(" && name.depth > 0 {
                names.push(*name);
            }
        }
        names
    }

    /// The names of the fields and parameters that it declares as channels of `ApplyMsg`.
    pub(crate) fn apply_channels(&self) -> Vec<&'a str> {
        let mut names = Vec::new();
        for line in self.tokens.chunk_by(|token, next| token.line == next.line) {
            for (position, [name, keyword]) in line.array_windows().enumerate() {
                // An arrow and a package may stand between `chan` and the type.
                let mut element =
                    line[position + 2..].iter().take_while(|token| !matches!(token.text, "," | ")"));
                if name.kind == Kind::Word
                    && keyword.text == "chan"
                    && element.any(|token| token.text == "ApplyMsg")
                {
                    names.push(name.text);
                }
            }
        }
        names
    }

    /// The lines that send on one of these channels, or on one whose name suggests applyCh:
    /// `rf.applyCh <- msg`, but not `rf.applySignal <- true`.
    pub(crate) fn apply_lines(&self, channels: &[&str]) -> impl Iterator<Item = usize> {
        self.tokens.array_windows().filter_map(move |[channel, less, minus, value]| {
            // An arrow at the beginning of the next line would receive from another channel.
            let is_send = less.text == "<" && minus.text == "-" && channel.line == less.line;
            let is_named_apply =
                channels.contains(&channel.text) || channel.text.to_ascii_lowercase().contains("apply");

            // Many solutions wake the goroutine that applies by a second channel, which carries no entries.
            let only_signals = matches!(value.text, "true" | "struct" | "1" | "0");
            (is_send && is_named_apply && !only_signals).then_some(channel.line)
        })
    }

    /// The tokens of each declaration that begins a line. The first slice is the head of the file.
    fn declarations(&self) -> impl Iterator<Item = &[Token<'a>]> {
        self.tokens.chunk_by(|before, token| {
            let begins_line = before.line != token.line;
            let begins_declaration = is_declaration_keyword(token) && token.depth == 0 && begins_line;
            !begins_declaration
        })
    }

    /// The uses of the package with this name.
    pub(crate) fn uses(&self, package: &str) -> Vec<Use<'a>> {
        let mut uses = Vec::new();
        for [before, name, dot, member, _, argument] in self.tokens.array_windows() {
            // After a dot the same name is a field, as in `rf.log.Fatal`.
            if name.text == package && dot.text == "." && before.text != "." {
                uses.push(Use { span: name.start..member.end(), member: member.text, argument: *argument });
            }
        }
        uses
    }
}

/// The imports of a file with these tokens.
fn imports<'a>(tokens: &[Token<'a>]) -> Vec<Import<'a>> {
    // Imports come before all declarations, and there each string is the path of one.
    let first_declaration = tokens.iter().position(is_declaration_keyword).unwrap_or(tokens.len());

    let mut imports = Vec::new();
    for [before, literal] in tokens[..first_declaration].array_windows() {
        let Some(path) = literal.unquoted() else { continue };
        let is_named = before.kind == Kind::Word && before.text != "import";
        let name = if is_named { before.text } else { last_element(path) };
        imports.push(Import { name, path, literal: literal.start..literal.end() });
    }
    imports
}

fn is_declaration_keyword(token: &Token<'_>) -> bool {
    matches!(token.text, "func" | "type" | "var" | "const")
}

/// The function that the tokens of a declaration declare; `None` if they declare something else.
fn declared_function<'a>(declaration: &[Token<'a>]) -> Option<Function<'a>> {
    let (keyword, rest) = declaration.split_first()?;
    if keyword.text != "func" {
        return None;
    }

    // A method has its receiver in brackets before its name.
    let is_method = rest.first()?.text == "(";
    let name = rest.iter().find(|token| token.depth == 0 && token.kind == Kind::Word)?;
    Some(Function { name: name.text, line: name.line, is_method })
}

/// Whether these tokens have the name of a package with a dot after it.
fn uses_package(tokens: &[Token<'_>], package: &str) -> bool {
    tokens.array_windows().any(|[name, dot]| name.text == package && dot.text == ".")
}

/// The part of an import path after its last slash.
pub(crate) fn last_element(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLAIN: Rewriting = Rewriting { stand_in: |_| None, edits: |_| Vec::new(), marks_entries: false };

    #[test]
    fn only_loops_that_may_wait_are_marked() {
        for (header, marked) in [
            ("for{", "for Enter(0);;{Round(0);"),
            ("for a <= b {", "for Enter(0); a <= b ;{Round(0);"),
            ("for end := f(); time.Until(end) > 0; {", "for end := f(); time.Until(end) > 0; {Round(0);"),
            ("for i := 0; i < n; {", "for i := 0; i < n; {"),
            ("for range []int{1} {", "for range []int{1} {"),
        ] {
            let file = format!("package raft\nfunc f() {{\n{header}\n}}\n}}");
            let copy = Source::new(&file).copy(&Rewriting { marks_entries: true, ..PLAIN }, |_| None, &mut 0);
            assert_eq!(copy.replace("squallshim.", "").lines().nth(2), Some(marked));
        }
    }

    #[test]
    fn only_the_targets_of_assignments_are_set() {
        let source = Source::new(
            "func f() {\nrf.a = rf.x\nrf.b[rf.me]--\nrf.c, rf.state.d = 1, 2\n\
             if rf.x == 1 {\nx = rf.x\n}\nrf.x(y)\n}",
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
            let copy = Source::new(&file)
                .copy(&PLAIN, |_| None, &mut 0)
                .replace("; squallshim.Assigned(\"a\")", "$");
            assert!(copy.ends_with(&format!("{body}\n}}")), "{copy}");
        }
    }

    #[test]
    fn an_arrow_that_begins_no_send_statement_is_left_alone() {
        for body in [
            "select {\ncase c <- m:\ncase <-c:\n}",
            "return <-c",
            "if <-c {\n}",
            "m := <-c",
            "type t struct {\nin <-chan int\nout chan<- int\n}",
            "b = a &&\nrf.n < -1",
            "rf.\nc <- m",
        ] {
            let file = format!("package raft\nfunc f() {{\n{body}\n}}");
            assert_eq!(Source::new(&file).copy(&PLAIN, |_| None, &mut 0), file);
        }
    }

    #[test]
    fn only_a_loop_that_counts_nothing_may_sleep_longer() {
        for (statement, is_poll) in [
            ("for i := 0; i < 3; i++ {\nrf.applied++\nch <- m\n}", true),
            ("elapsed++", false),
            ("if left -= 1; left == 0 {\n}", false),
            ("ticks = ticks + 1", false),
            ("rf.ticks.Add(1)", false),
            ("atomic.AddInt32(&rf.ticks, 1)", false),
            ("rf.tick <- true", false),
        ] {
            let file = format!("package raft\nfunc f() {{\nfor {{\n{statement}\ntime.Sleep(d)\n}}\n}}");
            let copy = Source::new(&file).copy(&PLAIN, |_| None, &mut 0);
            assert_eq!(copy.contains("squallshim.Poll(0, time.Sleep, d)"), is_poll, "{copy}");
        }
    }

    #[test]
    fn persistence_in_comments_and_in_the_persister_is_not_written() {
        let skeleton = "func (ps *Persister) SaveRaftState() {}\n// e := labgob.NewEncoder(w)\n";
        assert!(!Source::new(skeleton).has_persistence());
        assert!(Source::new("func persist() { e := labgob.NewEncoder(w) }").has_persistence());
        assert!(Source::new("func persist() { rf.persister.Save(data, nil) }").has_persistence());
    }

    #[test]
    fn a_snapshot_is_empty_unless_it_uses_a_parameter() {
        let has_empty_snapshot = |text: &str| Source::new(text).has_empty_snapshot();
        let with_body = |body: &str| {
            let head = "func (rf *Raft) Snapshot(index int, snapshot []byte)";
            has_empty_snapshot(&format!("{head} {body}\nfunc next(index int) {{}}"))
        };
        assert_eq!(with_body("{\n// Keep the snapshot.\n}"), Some(true));
        assert_eq!(with_body("bool { rf.mu.Lock(); defer rf.mu.Unlock(); return true }"), Some(true));
        assert_eq!(with_body("{ go func() { rf.cut(index) }() }"), Some(false));
        assert_eq!(has_empty_snapshot("func (log *Log) Snapshot() []byte { return nil }"), None);
        assert_eq!(has_empty_snapshot("func f() { get().Snapshot(1, nil) }"), None);
    }

    const FILE: &str = "package raft // for {\nimport \"sync\"\nimport (\n\tdice \"math/rand\"\n\
        \t\"os\"\n)\nconst Limit = 3\n\
        func (rf *Raft) Tick(a int) {\n\tfor i := 0; i < 3; i++ {}\n\tfor _, x := range []int{1} {}\n\
        \tfor rf.n(a) == 0 {\n\
        \t\tdice.Seed(1); rf.dice.Seed(2)\n\t\trf.applyCh <- m\n\
        \t\tgo func(a func()) { rf.applyNow <- true }(nil)\n\t}\n}\nfunc least(a int) int { return a }\n\
        func open() { os.Getenv(\"VERBOSE\") }\n";

    #[test]
    fn a_copy_keeps_its_lines() {
        let mut loops = 4;
        let copy = Source::new(FILE).copy(
            &PLAIN,
            |import| (import.path == "sync").then(|| "other/sync".into()),
            &mut loops,
        );
        let changed: Vec<&str> =
            copy.lines().zip(FILE.lines()).filter(|(new, old)| new != old).map(|(new, _)| new).collect();
        let expected = [
            "package raft; import squallshim \"example.org/squall/go/lab/shim\" // for {",
            "import \"other/sync\"",
            "\tfor rf.n(a) == 0 {squallshim.Round(4);",
            "\t\tsquallshim.Seed(dice.Seed)(1); rf.dice.Seed(2)",
            "\t\tsquallshim.Sending(rf.applyCh);rf.applyCh <- m",
            "\t\tgo func(a func()) {squallshim.Begin(); squallshim.Sending(rf.applyNow);rf.applyNow <- true }(nil)",
        ];
        assert_eq!((changed, loops, copy.lines().count()), (expected.to_vec(), 5, FILE.lines().count()));
    }

    #[test]
    fn declarations_and_uses_are_found() {
        let source = Source::new(FILE);
        let functions: Vec<_> =
            source.functions().map(|found| (found.name, found.line, found.is_method)).collect();
        assert_eq!(functions, [("Tick", 8, true), ("least", 17, false), ("open", 18, false)]);
        assert_eq!(Vec::from_iter(source.apply_lines(&[])), [13]);
        assert_eq!(Vec::from_iter(source.variables()), ["VERBOSE"]);
        let helpers =
            "package raft\nimport os \"os\"\nconst Limit = 3\nfunc open() { os.Getenv(\"VERBOSE\") }\n";
        assert_eq!(source.helpers(|name| name == "open").as_deref(), Some(helpers));
    }
}
