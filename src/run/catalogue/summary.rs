//! What a shipped file shows, in one sentence: the first of the comment at its top.

use squall_language::scenario::shipped::Shipped;

/// The sentence that lists have for a file.
pub(super) fn summary(file: &Shipped) -> String {
    let heading = heading(file.text);
    let sentence = first_sentence(&heading);

    // The comment of an incident's cure is only the advice, such as "Turn on pre-vote."
    match file.full_name().strip_prefix("incidents/").and_then(|name| name.strip_suffix("-cured")) {
        Some(incident) => format!("Remedy for {incident}: {sentence}"),
        None => sentence.to_owned(),
    }
}

/// The lines of the comment at the top of a file.
pub(super) fn comment(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map_while(|line| line.strip_prefix("//")).map(str::trim)
}

/// The first paragraph of that comment.
pub(super) fn heading(text: &str) -> String {
    comment(text).take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}

/// The first sentence of a text. Dots in numbers and abbreviations don't end it.
fn first_sentence(text: &str) -> &str {
    let ends = |(at, mark): (usize, char)| {
        let rest = &text[at + mark.len_utf8()..];
        let next = rest.trim_start();
        (".!?".contains(mark) && rest.len() > next.len() && next.starts_with(|c: char| !c.is_lowercase()))
            .then_some(at + mark.len_utf8())
    };
    &text[..text.char_indices().find_map(ends).unwrap_or(text.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_ends_where_another_begins() {
        for (text, sentence) in [
            ("The leader is gone. The rest wait.", "The leader is gone."),
            ("It takes 1.5 s, e.g. with a slow disk. Then", "It takes 1.5 s, e.g. with a slow disk."),
            ("Who leads? Nobody.", "Who leads?"),
            ("No end", "No end"),
            ("", ""),
        ] {
            assert_eq!(first_sentence(text), sentence);
        }
    }

    #[test]
    fn each_file_begins_with_a_short_sentence_of_its_own() {
        let mut seen = std::collections::BTreeSet::new();
        let mut wrong = Vec::new();
        for file in squall_language::scenario::shipped::all() {
            let sentence = summary(&file);
            let leans_on_context =
                ["The same", "As in", "Here ", "Found "].iter().any(|start| sentence.starts_with(start));
            let flaws = [
                (!sentence.ends_with('.') || sentence.split(' ').count() < 4, "is no sentence"),
                (sentence.chars().count() > 140, "has more than 140 characters"),
                (leans_on_context, "can't be read alone"),
                (!seen.insert(sentence.clone()), "is that of another file"),
            ];
            for (_, flaw) in flaws.iter().filter(|(applies, _)| *applies) {
                wrong.push(format!("{}: the opening {sentence:?} {flaw}", file.path));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }
}
