//! Checks of HTML pages, for the unit tests of the crates that write them.

/// Elements that are opened and never closed by themselves.
const VOID: [&str; 2] = ["meta", "!DOCTYPE"];

/// Fails unless every element is closed, in order, and no angle bracket stands alone.
#[track_caller]
pub(crate) fn is_well_formed(page: &str) {
    let mut open: Vec<&str> = Vec::new();
    // Style sheets and the code of pictures are not markup; they hold no angle brackets.
    for piece in page.split('<').skip(1) {
        let (tag, text) = piece.split_once('>').expect("every tag ends");
        assert!(!text.contains('>'), "a bracket that is not escaped: {text}");
        assert!(tag.matches('"').count().is_multiple_of(2), "a quote that is not escaped: {tag}");
        match tag.strip_prefix('/') {
            Some(name) => assert_eq!(open.pop(), Some(name), "closed in order"),
            None => {
                let name = tag.split_whitespace().next().expect("a name");
                if !VOID.contains(&name) {
                    open.push(name);
                }
            }
        }
    }
    assert_eq!(open, Vec::<&str>::new(), "all are closed");
}

/// Fails unless the page needs nothing else, and every picture has a title and a description.
#[track_caller]
pub(crate) fn stands_alone(page: &str) {
    let own = page.replace("xmlns=\"http://www.w3.org/2000/svg\"", "");
    for word in ["http", "src=", "href=", "@import", "<script", "<link"] {
        assert!(!own.contains(word), "{word}");
    }
    let pictures = page.matches("<svg").count();
    for part in ["role=\"img\"", "<title id=", "<desc id="] {
        assert_eq!(page.matches(part).count(), pictures, "{part}");
    }
}
