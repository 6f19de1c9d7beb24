//! Text for people, as far as several crates need it.

/// Joins words with blanks into lines of at most `width` characters. A longer word gets its own line. The
/// first line is indented by `first` blanks, and the others by `later`.
pub fn wrap(
    words: &mut dyn Iterator<Item = &str>,
    width: usize,
    (first, later): (usize, usize),
) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut used = 0;
    for word in words {
        let length = word.chars().count();
        match lines.last_mut() {
            Some(line) if used + 1 + length <= width => {
                line.extend([" ", word]);
                used += 1 + length;
            }
            _ => {
                let indent = if lines.is_empty() { first } else { later };
                lines.push(" ".repeat(indent) + word);
                used = indent + length;
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::wrap;

    #[test]
    fn lines_are_filled_to_their_width_in_characters() {
        let wrapped = |text: &str, indents| wrap(&mut text.split(' '), 7, indents);
        assert_eq!(wrapped("één twó a b", (0, 0)), ["één twó", "a b"]);
        assert_eq!(wrapped("one two a b", (1, 3)), [" one", "   two", "   a b"]);
        assert_eq!(wrapped("a unbreakable b", (0, 0)), ["a", "unbreakable", "b"]);
    }
}
