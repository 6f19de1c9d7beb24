//! The model of a document: headings, paragraphs and tables.
//!
//! **All forms of a report are made from the same blocks**, which `terminal`, `markdown` and `html` lay out.
//! Charts need more data than the figures, such as each node's role over time; an observer of its own
//! (`Timeline`) records them, only for a folder of reports. Charts use a palette for colour-blind readers,
//! and also differ by height, pattern or label. Pages load nothing and have no scripts.

use super::code_spans::as_code;
use anstyle::{AnsiColor, Style};
use squall_judges::format::counted;

pub const TITLE: Style = Style::new().bold();
pub const FAINT: Style = Style::new().dimmed();
pub const GOOD: Style = AnsiColor::Green.on_default();
pub const ODD: Style = AnsiColor::Yellow.on_default();
pub const BAD: Style = AnsiColor::Red.on_default().bold();

/// Wider terminals get more columns in tables.
pub const WIDE: usize = 100;

/// The layout of text.
#[derive(Clone, Copy)]
pub struct Form<'a> {
    /// Width of the terminal. Below 80 lines may be longer.
    pub width: usize,
    /// Whether to use colour. The text is the same without.
    pub colour: bool,
    /// Names kinds of message.
    pub kind: &'a dyn Fn(u8) -> String,
}

/// The size of the output of a command that makes many runs, unless it is asked for more.
const SCREEN_LINES: usize = 40;
const SCREEN_COLUMNS: usize = 80;

impl Form<'_> {
    /// This layout with the width of a [screen](Page::screen).
    pub const fn of_screen(self) -> Self {
        Self { width: SCREEN_COLUMNS, ..self }
    }
}

/// How much of a result is printed as text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// Only failures and the last lines.
    Quiet,
    Screen,
    Full,
}

impl Detail {
    pub const fn of_flags(quiet: bool, full: bool) -> Self {
        match (quiet, full) {
            (true, _) => Self::Quiet,
            (false, true) => Self::Full,
            (false, false) => Self::Screen,
        }
    }
}

/// The first `most` items in a sentence, and the number of the others.
pub fn listed(items: &[String], most: usize) -> String {
    match items.split_at_checked(most) {
        Some((first, rest @ [_, ..])) => format!("{}; {} more", first.join("; "), rest.len()),
        _ => items.join("; "),
    }
}

/// The text with a capital first letter, to begin a sentence.
pub fn capitalised(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// Rows of a table in which only the first of these lines has the label.
pub(crate) fn labelled(
    label: &'static str,
    lines: impl IntoIterator<Item = String>,
) -> impl Iterator<Item = (&'static str, String)> {
    std::iter::once(label).chain(std::iter::repeat("")).zip(lines)
}

/// Width of text for files and pipes.
pub const PIPED_WIDTH: usize = 100;

/// The layout of text in files.
pub const FILED: Form<'static> = Form { width: PIPED_WIDTH, colour: false, kind: &kind_name };

/// The name of a kind of message, such as `RequestVote`.
pub fn kind_name(kind: u8) -> String {
    squall_runner::kind_name(kind).to_owned()
}

/// A report being written: as text for a terminal, or as blocks for the other forms.
pub struct Page<'a> {
    /// The text for a terminal. What is written here directly appears in no other form.
    pub text: String,
    pub form: Form<'a>,
    /// The blocks, if they are kept instead of laid out.
    blocks: Option<Vec<Block>>,
}

/// A piece of a report, before it is laid out.
pub enum Block {
    /// A title, and a short summary.
    Heading(String, String),
    /// Prose.
    Paragraph(String, Style),
    /// A table.
    Table(Grid),
    /// Preformatted lines, some of them highlighted.
    Lines(Vec<(bool, String)>),
    /// A chart, and the lines that stand for it where there is only text.
    Picture(maud::Html, Vec<(bool, String)>),
}

/// A table before it is laid out.
#[derive(Clone, Default)]
pub struct Grid {
    pub rows: Vec<Vec<String>>,
    /// Columns of numbers.
    pub right: Vec<usize>,
    /// Rows with a line above them.
    pub rules: Vec<usize>,
    /// Styles of cells, by row and column.
    pub styles: Vec<(usize, usize, Style)>,
    /// Names of the columns for forms that need them, if the table has no head.
    pub names: &'static [&'static str],
}

/// The blocks that `fill` puts on a page. Nothing is left out or wrapped for lack of room.
pub fn blocks(kind: &dyn Fn(u8) -> String, fill: impl FnOnce(&mut Page<'_>)) -> Vec<Block> {
    let form = Form { width: usize::MAX, colour: false, kind };
    let mut page = Page { blocks: Some(Vec::new()), ..Page::new(&form) };
    fill(&mut page);
    page.blocks.unwrap_or_default()
}

/// For pages that name no kinds of message.
pub const NO_KINDS: &dyn Fn(u8) -> String = &|_| String::new();

impl<'a> Page<'a> {
    pub fn new(form: &Form<'a>) -> Self {
        Self { text: String::new(), form: *form, blocks: None }
    }

    /// The text that `fill` makes with the longest lists that fit a screen, above an empty line and the
    /// `last_lines`. `fill` gets the number of items to which it should cut its lists.
    pub fn screen(form: &Form<'_>, last_lines: &str, fill: impl Fn(&mut Page<'_>, usize)) -> String {
        let mut page = Page::new(&form.of_screen());
        for most in (1..=SCREEN_LINES).rev() {
            page.text.clear();
            fill(&mut page, most);
            if page.text.lines().count() + 1 + last_lines.lines().count() <= SCREEN_LINES {
                break;
            }
        }
        page.text
    }

    pub(crate) const fn is_for_terminal(&self) -> bool {
        self.blocks.is_none()
    }

    /// Says how many of `all` things are left out if `shown` are shown.
    pub fn more(&mut self, all: usize, shown: usize, thing: &str) {
        if all > shown {
            self.paragraph(
                &format!("and {}", counted((all - shown) as u64, &format!("more {thing}"))),
                FAINT,
            );
        }
    }

    /// Adds a line that is not wrapped, so that it can be copied.
    pub fn copyable(&mut self, label: &str, line: &str) {
        self.add_as(
            Block::Paragraph(format!("{label}: {}", as_code(line)), FAINT),
            &format!("  {label}: {line}\n"),
        );
    }

    pub(super) fn add(&mut self, block: Block) {
        match &mut self.blocks {
            Some(blocks) => blocks.push(block),
            None => self.text += &self.form.lay_out(&block),
        }
    }

    /// Adds a block that a terminal shows as this text.
    pub fn add_as(&mut self, block: Block, text: &str) {
        match &mut self.blocks {
            Some(blocks) => blocks.push(block),
            None => self.text += text,
        }
    }

    /// The first line on a terminal. The other forms have titles of their own.
    pub fn title(&mut self, title: &str, more: &str) {
        self.text += &self.form.title(title, more);
    }

    /// An empty line on a terminal.
    pub fn gap(&mut self) {
        self.text.push('\n');
    }

    pub fn heading(&mut self, title: &str, more: &str) {
        self.add(Block::Heading(title.into(), more.into()));
    }

    pub fn paragraph(&mut self, text: &str, style: Style) {
        self.add(Block::Paragraph(text.into(), style));
    }

    /// Definitions below a table. Each begins a line, so that a reader finds the one that they need.
    pub fn legend(&mut self, definitions: &[impl AsRef<str>]) {
        definitions.iter().for_each(|definition| self.paragraph(definition.as_ref(), FAINT));
    }

    /// A coloured title, followed by the rest of its line.
    pub(crate) fn alert(&mut self, style: Style, title: &str, rest: &str) {
        let text = format!("\n{}{rest}\n", self.styled(style, title));
        self.add_as(Block::Paragraph(format!("{title}{rest}"), style), &text);
    }

    pub fn grid(&mut self, grid: Grid) {
        self.add(Block::Table(grid));
    }

    /// Width of a line after the indent.
    pub fn room(&self) -> usize {
        self.form.room()
    }

    pub fn styled(&self, style: Style, text: &str) -> String {
        self.form.styled(style, text)
    }
}

impl Grid {
    /// A table with a line below the names of its columns.
    pub fn with_head(names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self::from_head(names.into_iter().map(Into::into).collect())
    }

    /// The part of [`Self::with_head`] that is not generic, and so is compiled only once.
    fn from_head(head: Vec<String>) -> Self {
        let styles = (0..head.len()).map(|column| (0, column, FAINT)).collect();
        Self { rows: vec![head], rules: vec![1], styles, ..Self::default() }
    }

    /// The same with numbers in these columns.
    pub fn numbers(self, columns: impl IntoIterator<Item = usize>) -> Self {
        Self { right: columns.into_iter().collect(), ..self }
    }

    /// The same without these columns, for narrow terminals.
    pub fn without(mut self, left_out: &[usize]) -> Self {
        let kept: Vec<usize> = (0..self.columns()).filter(|column| !left_out.contains(column)).collect();
        let moved = |column: usize| kept.binary_search(&column).ok();
        for row in &mut self.rows {
            *row = kept.iter().filter_map(|column| row.get(*column).cloned()).collect();
        }
        let right = self.right.into_iter().filter_map(moved).collect();
        let styles =
            self.styles.into_iter().filter_map(|(row, column, style)| Some((row, moved(column)?, style)));
        Self { right, styles: styles.collect(), ..self }
    }

    /// Number of columns.
    pub(super) fn columns(&self) -> usize {
        self.rows.iter().map(Vec::len).max().unwrap_or(0)
    }

    /// The names of the columns, and the first row of the body. The first row is the head if there is a line
    /// below it.
    pub(super) fn head(&self) -> (Vec<String>, usize) {
        match self.rows.first().filter(|_| self.rules.contains(&1)) {
            Some(head) => (head.clone(), 1),
            None => (self.names.iter().map(ToString::to_string).collect(), 0),
        }
    }

    /// Adds a row with styles for some of its columns.
    pub fn push_styled(&mut self, row: Vec<String>, styles: impl IntoIterator<Item = (usize, Style)>) {
        let at = self.rows.len();
        self.styles.extend(styles.into_iter().map(|(column, style)| (at, column, style)));
        self.rows.push(row);
    }

    pub fn faint_first(&mut self, row: Vec<String>) {
        self.push_styled(row, [(0, FAINT)]);
    }
}
