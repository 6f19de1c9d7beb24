//! Code in backticks within the text of a block.
//!
//! As in CommonMark, code ends at a run of as many backticks as began it. So a path that contains backticks
//! can stand between longer runs.

/// A part of a text.
pub(super) enum Piece<'a> {
    Text(&'a str),
    Code(&'a str),
}

/// Marks any text as code.
pub fn as_code(text: &str) -> String {
    let longest_run = text.split(|letter| letter != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest_run + 1);
    let gap = if longest_run > 0 { " " } else { "" };
    format!("{fence}{gap}{text}{gap}{fence}")
}

/// Splits a text at its code. If some backticks have no partner, any pairing may be wrong, so all is text.
pub(super) fn pieces(text: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    let (mut start, mut position, mut open_fence) = (0, 0, None);
    for run in text.as_bytes().chunk_by(|one, next| one == next) {
        if run[0] == b'`' && open_fence.is_none_or(|fence| fence == run) {
            let content = &text[start..position];
            if open_fence.take().is_some() {
                pieces.push(Piece::Code(without_gaps(content)));
            } else {
                pieces.push(Piece::Text(content));
                open_fence = Some(run);
            }
            start = position + run.len();
        }
        position += run.len();
    }

    pieces.push(Piece::Text(&text[start..]));
    if open_fence.is_some() { vec![Piece::Text(text)] } else { pieces }
}

fn without_gaps(code: &str) -> &str {
    code.strip_prefix(' ').and_then(|code| code.strip_suffix(' ')).unwrap_or(code)
}
