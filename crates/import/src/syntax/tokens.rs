//! The words and operators of a shell script, by "Shell Command Language" in POSIX, with Bash's arrays.

/// A character that knows where it comes from, also once it has passed through variables.
#[derive(Clone, Copy)]
pub(super) struct Letter {
    pub(super) value: char,
    pub(super) line: u32,
    /// The line of a condition that decides whether it is there.
    pub(super) condition: Option<u32>,
}

pub(super) type Text = Vec<Letter>;

pub(super) fn letters(text: &str, first_line: usize) -> Text {
    let lines = text.split_inclusive('\n').zip(first_line as u32..);
    lines
        .flat_map(|(text, line)| text.chars().map(move |value| Letter { value, line, condition: None }))
        .collect()
}

pub(super) fn string(text: &[Letter]) -> String {
    text.iter().map(|letter| letter.value).collect()
}

/// An operator, or a word with its quotes.
pub(super) struct Token {
    pub(super) text: String,
    pub(super) letters: Text,
}

/// The longer ones come first.
pub(super) const OPERATORS: [&str; 9] = ["&&", "||", ";;", "&", "|", ";", "(", ")", "\n"];

fn begins_with(text: &[Letter], start: &str) -> bool {
    text.iter().map(|letter| letter.value).take(start.len()).eq(start.chars())
}

fn length_while(text: &[Letter], goes_on: impl Fn(char) -> bool) -> usize {
    text.iter().take_while(|letter| goes_on(letter.value)).count()
}

const fn is_in_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// The tokens of a script, without its comments, redirections and here-documents.
pub(super) fn tokens(mut rest: &[Letter]) -> Vec<Token> {
    let mut tokens = Vec::new();
    let mut end_marks = Vec::new();
    while let Some(first) = rest.first() {
        let digits = length_while(rest, |letter| letter.is_ascii_digit() || letter == '&').min(1);
        let redirects = length_while(&rest[digits..], |letter| "<>".contains(letter)) > 0;
        let operator = OPERATORS.into_iter().find(|operator| begins_with(rest, operator));

        let length = if first.value == '#' {
            length_while(rest, |letter| letter != '\n')
        } else if begins_with(rest, "\\\n") {
            2
        } else if first.value.is_whitespace() && first.value != '\n' {
            1
        } else if redirects && length_of_piece(rest) == 1 {
            let sign = digits + length_while(&rest[digits..], |letter| "<>&- \t".contains(letter));
            let target = &rest[sign..sign + length_of_word(&rest[sign..], true)];
            let mark = string(target).replace(['"', '\'', '\\'], "");

            // Before a number or a variable, `<<` is a shift.
            let is_shift = mark.starts_with(|letter: char| letter.is_ascii_digit() || "$=".contains(letter));
            if begins_with(rest, "<<") && !begins_with(rest, "<<<") && !is_shift {
                end_marks.push(mark);
            }
            sign + target.len()
        } else {
            let word = &rest[..operator.map_or_else(|| length_of_word(rest, true), str::len)];

            // A template's action on a line of its own leaves no line, so a command goes on after it.
            let text = string(word);
            let keyword = text
                .strip_prefix("{{")
                .and_then(|rest| rest.split([' ', '-', '}']).find(|word| !word.is_empty()));
            let is_action =
                text.starts_with("{%") || matches!(keyword, Some("if" | "else" | "end" | "range" | "with"));
            if !is_action {
                tokens.push(Token { text, letters: word.to_vec() });
            }
            word.len() + usize::from(is_action && begins_with(&rest[word.len()..], "\n"))
        };
        rest = &rest[length..];

        for mark in end_marks.extract_if(.., |_| first.value == '\n') {
            let mut lines = rest.split_inclusive(|letter| letter.value == '\n');
            let body: usize =
                lines.by_ref().take_while(|line| string(line).trim() != mark).map(<[_]>::len).sum();
            rest = &rest[body..];
            rest = &rest[(length_while(rest, |letter| letter != '\n') + 1).min(rest.len())..];
        }
    }
    tokens
}

/// The arguments in a command that no shell reads, as in a unit or in Compose. It has only quotes.
pub(super) fn split(mut rest: &[Letter]) -> Vec<Text> {
    let mut words = Vec::new();
    while !rest.is_empty() {
        let length = if begins_with(rest, "\\\n") { 2 } else { length_of_word(rest, false) };
        words.extend(expand(&rest[..length], true, &mut |_| None));
        rest = &rest[length.max(1)..];
    }
    words
}

fn length_of_word(text: &[Letter], has_operators: bool) -> usize {
    let mut length = 0;
    while let Some(letter) = text.get(length) {
        let piece = length_of_piece(&text[length..]);
        if letter.value.is_whitespace() || (has_operators && piece == 1 && "&|;()<>".contains(letter.value)) {
            break;
        }
        length += piece;
    }
    length
}

/// The length of the letter, escape, quotation, substitution or array with which a text begins. The action of
/// a template and a placeholder such as `<name>` are one piece too.
fn length_of_piece(text: &[Letter]) -> usize {
    if begins_with(text, "<") {
        let name = length_while(&text[1..], |letter| is_in_name(letter) || letter == '-');
        if name > 0 && begins_with(&text[1 + name..], ">") {
            return name + 2;
        }
    }

    let mut closers = Vec::new();
    let mut at = 0;
    while let Some(letter) = text.get(at) {
        at += 1;
        match (closers.last(), letter.value, text.get(at).map(|next| next.value)) {
            (Some(&closer), value, _) if value == closer => _ = closers.pop(),
            (Some('\'' | '\n'), ..) => {}
            (_, '\\', Some(_)) => at += 1,
            (_, '$', Some(open @ ('(' | '{'))) | (None, '=' | '<' | '>', Some(open @ '(')) => {
                closers.push(if open == '(' { ')' } else { '}' });
                at += 1;
            }
            (_, '`', _) => closers.push('`'),
            (Some('"'), ..) => {}
            (_, quote @ ('"' | '\''), _) => closers.push(quote),
            (Some(')'), '(', _) => closers.push(')'),
            (Some(')'), '#', _) if text[at - 2].value.is_whitespace() => closers.push('\n'),
            (None, '{', Some('{' | '%')) | (Some('}'), '{', _) => closers.push('}'),
            _ => {}
        }
        if closers.is_empty() {
            break;
        }
    }
    at
}

/// The name and the value in `NAME=value`. The name in `NAME+=value` keeps its sign.
pub(super) fn assignment(word: &[Letter]) -> Option<(String, &[Letter])> {
    let name = length_while(word, is_in_name);
    let end = name + usize::from(begins_with(&word[name..], "+"));
    (name > 0 && begins_with(&word[end..], "=")).then(|| (string(&word[..end]), &word[end + 1..]))
}

/// What a word becomes without its quotes, and with the values of its variables. If it `splits`, those values
/// are cut at spaces. What can't be known keeps its `$`.
pub(super) fn expand(
    word: &[Letter],
    splits: bool,
    lookup: &mut dyn FnMut(&str) -> Option<Text>,
) -> Vec<Text> {
    let mut fields = Vec::new();
    let mut field: Option<Text> = None;
    let mut quote = None;
    let mut rest = word;
    while let Some(&letter) = rest.first() {
        let mut length = 1;
        match (quote, letter.value, rest.get(1).map(|next| next.value)) {
            (None, '"' | '\'', _) => {
                quote = Some(letter.value);
                field.get_or_insert_default();
            }
            (Some(open), value, _) if value == open => quote = None,
            (None | Some('"'), '\\', Some(next)) if quote.is_none() || "$`\"\\\n".contains(next) => {
                length = 2;
                if next != '\n' {
                    field.get_or_insert_default().push(rest[1]);
                }
            }
            (None | Some('"'), '$' | '`', Some(next)) => {
                let name = length_while(&rest[1..], is_in_name).max(usize::from("@*".contains(next)));
                length = length_of_piece(rest).max(1 + name);
                let reference = string(&rest[..length]);
                let is_list = reference.contains('@');
                field.take_if(|field| is_list && field.is_empty());

                let unknown =
                    || without_command(&reference).chars().map(|value| Letter { value, ..letter }).collect();
                for letter in value_of(&reference, lookup).unwrap_or_else(unknown) {
                    if splits && letter.value.is_whitespace() && (quote.is_none() || is_list) {
                        fields.extend(field.take());
                    } else {
                        field.get_or_insert_default().push(letter);
                    }
                }
            }
            _ => field.get_or_insert_default().push(letter),
        }
        rest = &rest[length..];
    }
    fields.extend(field);
    fields
}

/// The value of `$NAME`, `${NAME}` or `${NAME[@]}`, or of `${NAME:-default}` if it needs no default.
fn value_of(reference: &str, lookup: &mut dyn FnMut(&str) -> Option<Text>) -> Option<Text> {
    let inner = reference.strip_prefix('$')?.trim_start_matches('{').trim_end_matches('}');
    let (name, rest) =
        inner.split_at(inner.find(|letter| !is_in_name(letter) && letter != '@').unwrap_or(inner.len()));
    let value = lookup(name)?;
    let has_default = rest.trim_start_matches(':').starts_with(['-', '=', '?']);
    (["", "[@]", "[*]"].contains(&rest) || (has_default && !value.is_empty())).then_some(value)
}

/// A reference as one word. The text of a command could pass for a value, so it goes. `$(NAME)` may be a
/// variable of Kubernetes.
fn without_command(reference: &str) -> String {
    let is_command = reference.starts_with('`') || (reference.starts_with("$(") && reference.contains(' '));
    if is_command { "$(..)".into() } else { reference.replace(char::is_whitespace, "") }
}
