//! Follows a shell script as `sh` would, to find the servers that it starts and what they get.
//!
//! Nothing is run, so the outcome of a condition is never known. Each branch is followed with its own copy of
//! the variables. Where the branches meet again, the letters in which the copies differ get the line of the
//! condition. So a value that is set in the same branch as the server's command is certain.

use super::launch::{self, Launch, Start, Variable, Variables};
use super::tokens::{self, Letter, OPERATORS, Text, Token, assignment, string};
use super::{DEEPEST_NESTING, Malformed, TOO_DEEP, TOO_LONG_TO_FOLLOW};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::{replace, take};
use std::rc::Rc;

/// Maximum number of letters and variables that are copied. A few lines can double a value many times.
const MOST_WORK: usize = 20_000_000;

/// The words that begin a compound command, and those that end a list of commands.
const OPENERS: [&str; 7] = ["if", "case", "for", "while", "until", "{", "function"];
const CLOSERS: [&str; 11] = ["then", "elif", "else", "fi", "do", "done", "esac", "}", ")", ";;", ""];

/// The commands whose arguments are assignments. `ENV` is that of a Dockerfile.
const DECLARATIONS: [&str; 6] = ["export", "ENV", "declare", "typeset", "local", "readonly"];

/// The variable that stands for `set -a`, so that a condition can decide that too.
const EXPORTS_ALL: &str = "-a";

pub(super) const NOT_EXPORTED: &str = "the script does not export this variable";

/// What a script does.
#[derive(Default)]
pub(super) struct Outcome {
    pub(super) starts: Vec<Start>,
    /// The variables at its end.
    pub(super) variables: Variables,
    /// The variable to which each line of an assignment belongs, also if the script never gets there.
    pub(super) assigned: BTreeMap<usize, String>,
    /// The name and the line of each assignment, also of those that hold for one command.
    pub(super) assignments: BTreeSet<(String, usize)>,
    /// The variables whose values are used somewhere.
    pub(super) expanded: BTreeSet<String>,
    /// The variables that are named without a value, as in `export NAME`, each with its line.
    pub(super) named: BTreeSet<(String, usize)>,
    /// The lines of commands that begin with a flag.
    pub(super) orphans: BTreeSet<usize>,
    /// The files that `.` reads: the path, its line, and whether their variables get exported.
    pub(super) sources: Vec<(String, usize, bool)>,
    /// The branches around the command that begins in each line.
    branches: BTreeMap<usize, Vec<Branch>>,
}

/// Commands that run only if the condition in a line allows it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Branch {
    pub(super) line: u32,
    number: usize,
}

impl Outcome {
    /// The line of a condition that decides whether a line is run, unless it also decides a server's start.
    pub(super) fn condition(&self, line: usize) -> Option<usize> {
        let branch = self.branches.range(..=line).next_back()?.1.last()?;
        (!self.starts.iter().any(|start| start.branches.contains(branch))).then_some(branch.line as usize)
    }
}

pub(super) fn follow(text: &[Letter]) -> Result<Outcome, Malformed> {
    let mut shell = Shell::default();
    shell.run(text);
    if let Some(malformed) = shell.failure {
        return Err(malformed);
    }

    // Beside a sure start, a command that only looks like one is another program's.
    let mut outcome = Outcome { variables: shell.state.variables, ..shell.outcome };
    let has_sure_start = outcome.starts.iter().any(|start| start.is_sure);
    outcome.starts.retain(|start| start.is_sure || !has_sure_start);
    Ok(outcome)
}

#[derive(Clone, Default)]
struct State {
    variables: Variables,
    /// Whether the script never gets here, as after `exit`.
    is_over: bool,
}

impl State {
    /// Adds another way to the same place. The condition in `line` chooses between the two.
    fn join(&mut self, other: Self, line: u32) {
        if other.is_over {
            return;
        }
        if self.is_over {
            *self = other;
        } else {
            let names = BTreeSet::from_iter(self.variables.keys().chain(other.variables.keys()).cloned());
            for name in names {
                let either = either(self.variables.get(&name), other.variables.get(&name), line);
                self.variables.insert(name, either);
            }
        }
    }
}

/// A variable with the words that two values begin with, and then the rest of both under a condition.
fn either(one: Option<&Variable>, other: Option<&Variable>, line: u32) -> Variable {
    let values = [one, other].map(|variable| variable.map_or(&[][..], |variable| &variable.value));
    let model = one.filter(|one| one.barrier.is_none()).or(other).or(one).expect("one way has the variable");

    let exported = [one, other].map(|variable| variable.filter(|variable| variable.barrier.is_none()));
    let exported_if = match exported {
        [Some(one), Some(other)] => one.exported_if.or(other.exported_if),
        [None, None] => None,
        _ => Some(line),
    };

    let are_alike = one.map(|one| one.barrier) == other.map(|other| other.barrier);
    if are_alike && std::ptr::eq(values[0], values[1]) {
        return Variable { exported_if, ..model.clone() };
    }
    let is_same =
        |(one, other): &(&Letter, &Letter)| (one.value, one.condition) == (other.value, other.condition);
    let same = values[0].iter().zip(values[1]).take_while(|pair| are_alike && is_same(pair)).count();
    let ends_word =
        |at: &usize| values.iter().all(|value| value.get(*at).is_none_or(|next| next.value == ' '));
    let shared = (0..=same).rfind(ends_word).unwrap_or(0);

    // The rest of a value may hold the other's, if both come from an earlier condition.
    let mut value = values[0][..shared].to_vec();
    let mut rests = values.map(|value| &value[shared..]);
    rests.sort_unstable_by_key(|rest| std::cmp::Reverse(rest.len()));
    let is_repeated = string(rests[0]).contains(&string(rests[1]));
    let space = rests[1].first().map(|first| Letter { value: ' ', ..*first });
    let rest = rests[0].iter().chain(space.iter().chain(rests[1]).filter(|_| !is_repeated));

    // If `sh -c` gets the value, a line end of one way must not cut off the other's words.
    let rest =
        rest.map(|letter| if letter.value == '\n' { Letter { value: ' ', ..*letter } } else { *letter });
    value.extend(rest.map(|letter| Letter { condition: letter.condition.or(Some(line)), ..letter }));
    Variable { value: value.into(), exported_if, ..*model }
}

#[derive(Default)]
struct Shell {
    /// The tokens that are being run, and the place of the next one.
    place: (Rc<[Token]>, usize),
    state: State,
    branches: Vec<Branch>,
    functions: BTreeMap<String, (Rc<[Token]>, usize)>,
    /// The states at each `return` of the current function, with the lines of their conditions.
    returns: Vec<(State, u32)>,
    /// The variables that come back when the current command or function ends.
    hidden: Vec<(String, Option<Variable>)>,
    depth: usize,
    work: usize,
    failure: Option<Malformed>,
    outcome: Outcome,
}

impl Shell {
    fn run(&mut self, text: &[Letter]) {
        self.work += text.len();
        let outer = replace(&mut self.place, (tokens::tokens(text).into(), 0));
        while !self.list().is_empty() {}
        self.place = outer;
    }

    /// The token this far ahead; empty at the end.
    fn peek(&self, ahead: usize) -> &str {
        let token = self.place.0.get(self.place.1 + ahead).filter(|_| self.failure.is_none());
        token.map_or("", |token| &token.text)
    }

    fn next(&mut self) -> String {
        let text = self.peek(0).to_owned();
        self.place.1 += 1;
        text
    }

    fn skip_line_ends(&mut self) {
        while self.peek(0) == "\n" {
            self.next();
        }
    }

    fn line(&self) -> u32 {
        self.place.0.get(self.place.1).or(self.place.0.last()).map_or(1, |token| token.letters[0].line)
    }

    /// The number of words before the next operator.
    fn words_ahead(&self) -> usize {
        (0..)
            .take_while(|ahead| !self.peek(*ahead).is_empty() && !OPERATORS.contains(&self.peek(*ahead)))
            .count()
    }

    fn copy(&mut self) -> State {
        self.work +=
            self.state.variables.values().map(|variable| 3 + variable.value.len() / 16).sum::<usize>();
        self.state.clone()
    }

    /// A copy of the state, unless the next command surely runs in this shell. Most do, and copies are slow.
    fn copy_for_subshell(&mut self) -> Option<State> {
        let is_plain =
            !OPENERS.contains(&self.peek(0)) && ["\n", ";", ""].contains(&self.peek(self.words_ahead()));
        (!is_plain).then(|| self.copy())
    }

    /// Runs commands up to the word that ends them, and returns that word.
    fn list(&mut self) -> String {
        while !CLOSERS.contains(&self.peek(0)) {
            if self.peek(0) != "(" && OPERATORS.contains(&self.peek(0)) {
                self.next();
            } else {
                self.chain();
            }
        }
        self.next()
    }

    fn enter_branch(&mut self, line: u32) {
        self.work += 1;
        self.branches.push(Branch { line, number: self.work });
    }

    /// Runs a list as one branch of the condition in `line`.
    fn branch(&mut self, line: u32) -> String {
        self.enter_branch(line);
        let closer = self.list();
        self.branches.pop();
        closer
    }

    /// Runs pipelines that are joined by `&&` and `||`.
    fn chain(&mut self) {
        let (line, outer) = (self.line(), self.branches.len());
        let before = self.copy_for_subshell();
        let never = || State { is_over: true, ..State::default() };

        // `skipping` is the state of the ways that pass over the current pipeline.
        let mut skipping = never();
        let mut last_operator = String::new();
        let mut may_fail = self.pipeline();
        while ["&&", "||"].contains(&self.peek(0)) {
            let operator = self.next();
            self.skip_line_ends();
            if operator != last_operator {
                self.state.join(replace(&mut skipping, never()), line);
            }
            if may_fail || operator == "||" {
                skipping.join(self.copy(), line);
                self.branches.truncate(outer);
                self.enter_branch(line);
            }
            may_fail = self.pipeline();
            last_operator = operator;
        }
        self.branches.truncate(outer);
        self.state.join(skipping, line);

        if let Some(before) = before.filter(|_| self.peek(0) == "&") {
            self.state = before;
        }
    }

    /// Runs commands that are joined by `|`, each in a subshell. Returns whether that may fail.
    fn pipeline(&mut self) -> bool {
        let before = self.copy_for_subshell();
        let may_fail = self.command();
        let Some(before) = before.filter(|_| self.peek(0) == "|") else { return may_fail };

        while self.peek(0) == "|" {
            self.next();
            self.skip_line_ends();
            self.state = before.clone();
            self.work += before.variables.len();
            self.command();
        }
        self.state = before;
        true
    }

    /// Runs one command, and returns whether it may fail.
    fn command(&mut self) -> bool {
        let line = self.line();
        self.depth += 1;
        if self.depth > DEEPEST_NESTING || self.work > MOST_WORK {
            let message = if self.work > MOST_WORK { TOO_LONG_TO_FOLLOW } else { TOO_DEEP };
            self.failure.get_or_insert(Malformed { line: line as usize, message: message.into() });
        }

        let mut may_fail = true;
        if self.peek(0) == "function" || (self.peek(1), self.peek(2)) == ("(", ")") {
            self.define_function();
        } else if OPENERS.contains(&self.peek(0)) || self.peek(0) == "(" {
            self.compound(line);
        } else {
            let (tokens, first) = self.place.clone();
            self.place.1 += self.words_ahead();
            may_fail = self.simple(tokens.get(first..self.place.1).unwrap_or_default(), line);
        }
        self.depth -= 1;
        may_fail
    }

    fn define_function(&mut self) {
        let name = Some(self.next()).filter(|word| word != "function").unwrap_or_else(|| self.next());
        self.place.1 += if self.peek(0) == "(" { 2 } else { 0 };
        self.skip_line_ends();
        self.functions.insert(name, self.place.clone());

        let was_over = replace(&mut self.state.is_over, true);
        self.command();
        self.state.is_over = was_over;
    }

    fn compound(&mut self, line: u32) {
        let mut ends = Vec::new();
        match self.next().as_str() {
            "{" => _ = self.list(),
            "(" => {
                let (before, returns) = (self.copy(), self.returns.len());
                self.list();
                self.state = before;
                self.returns.truncate(returns);
            }
            "if" => loop {
                self.list();
                let otherwise = self.copy();
                let closer = self.branch(line);
                ends.push(replace(&mut self.state, otherwise));
                if closer == "else" {
                    self.branch(line);
                }
                if closer != "elif" {
                    break;
                }
            },
            "case" => loop {
                let mut pattern = String::new();
                while ![")", "esac", ""].contains(&self.peek(0)) {
                    pattern = self.next();
                }
                if self.next() != ")" {
                    break;
                }
                let otherwise = State { is_over: self.state.is_over || pattern == "*", ..self.copy() };
                let closer = self.branch(line);
                ends.push(replace(&mut self.state, otherwise));
                if closer != ";;" {
                    break;
                }
            },
            // Its body is no branch: the servers that it starts, and their files, come beside the others.
            "for" => {
                let name = self.next();
                self.forget(&name, line);
                while !["do", ""].contains(&self.next().as_str()) {}
                ends.push(self.copy());
                self.list();
            }
            _ => {
                self.list();
                ends.push(self.copy());
                self.branch(line);
            }
        }
        for end in ends {
            self.state.join(end, line);
        }
    }

    /// Runs assignments, and the command after them. Returns whether that may fail.
    fn simple(&mut self, tokens: &[Token], line: u32) -> bool {
        self.work += tokens.iter().map(|token| token.letters.len()).sum::<usize>() + self.branches.len();
        let leading = tokens.iter().take_while(|token| assignment(&token.letters).is_some()).count();
        let name = tokens.get(leading).map_or("", |token| token.text.as_str());
        let declares = DECLARATIONS.contains(&name);
        self.outcome.branches.insert(line as usize, self.branches.clone());
        for (at, token) in tokens.iter().enumerate() {
            let lines = token.letters[0].line as usize..=token.letters[token.letters.len() - 1].line as usize;
            match assignment(&token.letters).filter(|_| at < leading || declares) {
                Some((name, _)) => {
                    self.outcome.assignments.insert((name.clone(), *lines.start()));
                    let lines = lines.filter(|_| declares || leading == tokens.len());
                    self.outcome.assigned.extend(lines.map(|line| (line, name.replace('+', ""))));
                }
                None if name.starts_with('-') => self.outcome.orphans.extend(lines),
                None if declares || name == "unset" => {
                    _ = self.outcome.named.insert((token.text.clone(), *lines.start()))
                }
                None => {}
            }
        }
        if self.state.is_over {
            return true;
        }

        let expand =
            |token: &Token| self.expand(&token.letters, !declares || assignment(&token.letters).is_none());
        let words: Vec<Text> = tokens[leading..].iter().flat_map(expand).collect();

        // Before a command, assignments hold only for that command.
        let mut outer = self.hidden.len();
        let option = if words.is_empty() { "" } else { "-x" };
        for token in &tokens[..leading] {
            let word = self.expand(&token.letters, false).concat();
            self.declare(&word, option, !words.is_empty());
        }
        if !words.is_empty() {
            self.execute(&words, line);
        }
        if name == "local" {
            outer = self.hidden.len();
        }
        for (name, variable) in self.hidden.split_off(outer).into_iter().rev() {
            self.state.variables.remove(&name);
            self.state.variables.extend(variable.map(|variable| (name, variable)));
        }
        let substitutes = tokens.iter().any(|token| token.text.contains("$(") || token.text.contains('`'));
        !declares && (!words.is_empty() || substitutes)
    }

    fn expand(&mut self, word: &[Letter], splits: bool) -> Vec<Text> {
        // An array is kept as its items with spaces between them.
        if let Some((_, [open, items @ .., _])) = assignment(word).filter(|_| !splits)
            && open.value == '('
        {
            let mut all = word[..word.len() - items.len() - 2].to_vec();
            for item in tokens::tokens(items).iter().filter(|item| item.text != "\n") {
                all.push(Letter { value: ' ', ..item.letters[0] });
                all.extend(self.expand(&item.letters, true).join(&Letter { value: ' ', ..*open }));
            }
            return vec![all];
        }

        tokens::expand(word, splits, &mut |name| {
            let value = &self.state.variables.get(name).filter(|_| self.work <= MOST_WORK)?.value;
            self.outcome.expanded.insert(name.into());
            self.work += value.len();
            Some(value.to_vec())
        })
    }

    /// Carries out `NAME=value`, `NAME+=value` or `NAME`. The option `-x` exports the variable, and `+x` ends
    /// that.
    fn declare(&mut self, word: &[Letter], option: &str, is_local: bool) {
        let Some(first) = word.first() else { return };
        let (sign, value) =
            assignment(word).map_or((string(word), None), |(name, value)| (name, Some(value)));
        let name = sign.trim_end_matches('+');
        if is_local {
            self.hidden.push((name.into(), self.state.variables.get(name).cloned()));
        }
        if !self.state.variables.contains_key(name) {
            self.forget(name, first.line);
        }

        let exports_all =
            self.state.variables.get(EXPORTS_ALL).and_then(|option| option.value.first().copied());
        let old = &self.state.variables[name];
        let mut new = old.clone();
        if let Some(value) = value {
            let kept = if name == sign { &[][..] } else { &old.value };
            self.work += kept.len();
            new = Variable { value: [kept, value].concat().into(), line: first.line, ..new };
        }

        let exported = Variable { barrier: None, exported_if: None, ..new.clone() };
        let new = match (option, exports_all.filter(|_| value.is_some())) {
            ("+x", _) => Variable { barrier: Some(NOT_EXPORTED), ..new },
            ("-x", _) | (_, Some(Letter { condition: None, .. })) => exported,
            (_, Some(Letter { condition: Some(line), .. })) => either(Some(&exported), Some(&new), line),
            _ => new,
        };

        // A name that a condition decides may not be assigned at all.
        let old = first.condition.map(|line| either(Some(&new), Some(old), line));
        self.state.variables.insert(name.into(), old.unwrap_or(new));
    }

    /// Gives a variable a value that can't be known.
    fn forget(&mut self, name: &str, line: u32) {
        let value = tokens::letters(&format!("${name}"), line as usize);
        match self.state.variables.get_mut(name) {
            Some(variable) => variable.value = value.into(),
            None => self.set(name, value, line),
        }
    }

    /// Sets a variable that is not exported.
    fn set(&mut self, name: &str, value: Text, line: u32) {
        let variable = Variable { value: value.into(), line, barrier: Some(NOT_EXPORTED), exported_if: None };
        self.state.variables.insert(name.into(), variable);
    }

    /// Sets `$@`, and `$1` to `$9`.
    fn set_arguments(&mut self, arguments: &[Text], line: u32) {
        let space = Letter { value: ' ', line, condition: None };
        self.set("@", arguments.join(&space), line);
        for number in 1..=9 {
            let value = arguments.get(number - 1).cloned().unwrap_or_default();
            self.set(&number.to_string(), value, line);
        }
    }

    fn execute(&mut self, words: &[Text], line: u32) {
        let texts: Vec<String> = words.iter().map(|word| string(word)).collect();
        let (name, rest) = (texts[0].as_str(), &texts[1..]);
        let options = rest.iter().take_while(|word| word.starts_with(['-', '+']) && *word != "--").count();
        let has_option =
            |sign, letter| rest[..options].iter().any(|word| word.starts_with(sign) && word.contains(letter));
        let operands = &rest[options..];

        match name {
            _ if self.functions.contains_key(name) => self.call(name, &words[1..], line),
            _ if DECLARATIONS.contains(&name) => {
                let unexports = has_option('+', 'x') || (name == "export" && has_option('-', 'n'));
                let exports = ["export", "ENV"].contains(&name) || has_option('-', 'x');
                let option = if unexports {
                    "+x"
                } else if exports {
                    "-x"
                } else {
                    ""
                };
                for (word, text) in words[1 + options..].iter().zip(operands) {
                    if text.starts_with('$') {
                        self.outcome.sources.push((text.clone(), line as usize, true));
                    }
                    self.declare(word, option, name == "local");
                }
            }
            "unset" if !has_option('-', 'f') => {
                operands.iter().for_each(|name| self.set(name, Text::new(), line));
            }
            "read" => operands.iter().for_each(|name| self.forget(name, line)),
            "shift" => {
                let all = self.state.variables.get("@").map(|all| tokens::split(&all.value));
                match all.filter(|all| {
                    rest.is_empty() && all.first().is_some_and(|first| !string(first).contains('$'))
                }) {
                    Some(all) => self.set_arguments(&all[1..], line),
                    None => self.state.variables.retain(|name, _| name != "@" && name.parse::<u8>().is_err()),
                }
            }
            "set" if operands.first().is_some_and(|word| word == "--") => {
                self.set_arguments(&words[2 + options..], line);
            }
            "set"
                if has_option('-', 'a') || has_option('+', 'a') || operands.contains(&"allexport".into()) =>
            {
                let is_on = !has_option('+', 'a') && !has_option('+', 'o');
                self.set(EXPORTS_ALL, words[0][..usize::from(is_on)].to_vec(), line);
            }
            "." | "source" => {
                let exports =
                    self.state.variables.get(EXPORTS_ALL).is_some_and(|option| !option.value.is_empty());
                self.outcome.sources.extend(rest.first().map(|path| (path.clone(), line as usize, exports)));
            }
            "eval" if rest.first().is_some_and(|word| word.starts_with("$(")) => {
                self.outcome.sources.push((rest[0].clone(), line as usize, true));
            }
            "eval" => self.run(&words[1..].join(&Letter { value: ' ', line, condition: None })),
            "exit" => self.state.is_over = true,
            "return" => {
                let state = self.copy();
                self.returns.push((state, self.branches.last().map_or(line, |branch| branch.line)));
                self.state.is_over = true;
            }
            _ => {
                self.launch(words, line);
                self.state.is_over |= name == "exec" && !rest.is_empty();
            }
        }
    }

    fn call(&mut self, name: &str, arguments: &[Text], line: u32) {
        for name in "@123456789".chars().map(String::from) {
            self.hidden.push((name.clone(), self.state.variables.get(&name).cloned()));
        }
        self.set_arguments(arguments, line);

        let (place, returns) =
            (replace(&mut self.place, self.functions[name].clone()), take(&mut self.returns));
        self.command();
        self.place = place;
        for (state, line) in replace(&mut self.returns, returns).into_iter().rev() {
            self.state.join(state, line);
        }
    }

    /// Runs a program.
    fn launch(&mut self, words: &[Text], line: u32) {
        // Few commands need the copy of the variables.
        if launch::launch(words, Variables::new(), line).is_none() {
            return;
        }

        let before = self.copy();
        match launch::launch(words, before.variables.clone(), line) {
            Some(Launch::Server(start)) => {
                let letters = start.variables.values().map(|variable| 100 + variable.value.len());
                self.work += letters.sum::<usize>() + 100 * self.outcome.starts.len();
                self.outcome.starts.push(Start { branches: self.branches.clone(), ..start });
            }
            Some(Launch::Script(text, mut variables)) => {
                variables.retain(|_, variable| variable.barrier.is_none());
                self.state.variables = variables;
                self.run(&text);
                self.state = before;
            }
            None => {}
        }
    }
}
