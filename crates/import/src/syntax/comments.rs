//! Finds the comments in a text of any format.
//!
//! In doubt a text is no comment: a needless warning does less harm than a setting that is overlooked.

/// The marks around a comment that may have several lines: of HCL and Helm, of Jinja, and of HTML.
const BLOCKS: [(&str, &str); 3] = [("/*", "*/"), ("{#", "#}"), ("<!--", "-->")];

/// A text without its comments. All else stays in its line.
pub(crate) fn without_comments(text: &str) -> String {
    let text =
        BLOCKS.into_iter().fold(text.to_owned(), |text, (open, close)| without_blocks(&text, open, close));

    // A quoted text may hold a whole file, with `\n` between its lines.
    let plain =
        |line| Vec::from_iter(without_comment(line).split("\\n").map(without_comment)).join("\\n") + "\n";
    text.lines().map(plain).collect()
}

/// A line without the comment at its end.
pub(super) fn without_comment(line: &str) -> &str {
    let line = line.trim();
    if line.starts_with(';') && !line.starts_with(";;") {
        return "";
    }

    let mut quote = None;
    let mut before = ' ';
    for (at, letter) in line.char_indices() {
        let begins_comment = before.is_whitespace() && (letter == '#' || line[at..].starts_with("//"));
        let is_quote = "\"'".contains(letter) && before != '\\';
        match quote {
            None if begins_comment => return &line[..at],
            // After a letter it is an apostrophe, or the end of a text that began in an earlier line.
            None if is_quote && !before.is_alphanumeric() => quote = Some(letter),
            Some(open) if is_quote && letter == open => quote = None,
            _ => {}
        }
        before = letter;
    }
    line
}

/// A text in which only the line ends are left of these comments.
fn without_blocks(text: &str, open: &str, close: &str) -> String {
    let mut plain = String::new();
    let mut copied = 0;
    for (start, _) in text.match_indices(open) {
        // In a path such as `/data/*` the mark is a pattern, and in `${#list}` a length.
        let before = &text[..start];
        let stands_alone =
            before.is_empty() || before.ends_with(char::is_whitespace) || before.ends_with("{{");
        if start < copied || !stands_alone {
            continue;
        }

        let inside = start + open.len();
        let Some(length) = text[inside..].find(close) else { break };
        plain += &text[copied..start];
        plain.extend(text[inside..inside + length].matches('\n'));
        copied = inside + length + close.len();
    }
    plain + &text[copied..]
}
