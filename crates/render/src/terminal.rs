//! Lays blocks out for a terminal, with or without colour.

use super::page::{Block, Form, Grid, TITLE};
use anstyle::Style;
use squall_judges::format::wrap;
use std::ops::Range;
use tabled::builder::Builder;
use tabled::settings::formatting::AlignmentStrategy;
use tabled::settings::object::Cell;
use tabled::settings::peaker::Priority;
use tabled::settings::style::{HorizontalLine, Style as Lines};
use tabled::settings::themes::Theme;
use tabled::settings::{Alignment, Color, Padding, Width, object::Columns};

/// Maximum width of prose.
const PROSE: usize = 100;

/// It stands for a blank at which no line is broken. No argument of a program can contain it.
const GLUE: &str = "\0";

/// Wraps prose, but leaves each command with arguments on one line and as it is, so that it can be pasted.
fn wrap_around_commands(text: &str, width: usize) -> String {
    let mut glued = String::new();
    let mut rest = text;
    while let Some(start) = rest.find("`squall ") {
        let (before, command) = rest.split_at(start + 1);
        let (command, after) = command.split_at(length_of_command(command));
        let has_arguments = command.matches(' ').count() > 1;
        glued += before;
        glued += &command.replace(' ', if has_arguments { GLUE } else { " " });
        rest = after;
    }
    wrap(&(glued + rest), width).replace(GLUE, " ")
}

/// The bytes up to the backtick that ends a command. One within the quotes of a name does not.
fn length_of_command(text: &str) -> usize {
    let mut is_quoted = false;
    let mut characters = text.char_indices();
    while let Some((place, character)) = characters.next() {
        match character {
            '\'' => is_quoted = !is_quoted,
            '\\' if !is_quoted => _ = characters.next(),
            '`' if !is_quoted => return place,
            _ => {}
        }
    }
    0
}

impl Form<'_> {
    /// The lines of a block.
    pub(super) fn lay_out(&self, block: &Block) -> String {
        match block {
            Block::Heading(title, more) => self.heading(title, more),
            Block::Paragraph(text, style) => {
                let lines = wrap_around_commands(text, self.room().min(PROSE));
                lines.lines().map(|line| format!("  {}\n", self.styled(*style, line))).collect()
            }
            Block::Table(grid) => self.table(grid),
            Block::Lines(lines) | Block::Picture(_, lines) => {
                lines.iter().map(|(_, line)| format!("{line}\n")).collect()
            }
        }
    }

    /// A page with these blocks.
    pub(super) fn page_of(&self, title: &str, blocks: &[Block]) -> String {
        let mut text = format!("{title}\n");
        for block in blocks {
            text.extend(matches!(block, Block::Table(_)).then_some('\n'));
            text += &self.lay_out(block);
        }
        text
    }

    /// Width of a line after the indent.
    pub(super) fn room(&self) -> usize {
        self.width.max(80) - 2
    }

    pub fn styled(&self, style: Style, text: &str) -> String {
        if self.colour && style != Style::new() { format!("{style}{text}{style:#}") } else { text.into() }
    }

    /// A title and the rest of its line, which may have colours. Two blanks separate the parts of the rest. A
    /// part that does not fit goes to the next line, and is broken only if it is too long for that too.
    pub(super) fn title(&self, title: &str, more: &str) -> String {
        let length =
            |text: &str| anstream::adapter::strip_str(text).map(|it| it.chars().count()).sum::<usize>();
        let (mut text, mut used) = (self.styled(TITLE, title), length(title));
        for part in more.split("  ") {
            let pieces = if length(part) > self.room() { part.split(' ').collect() } else { vec![part] };
            for (place, piece) in pieces.into_iter().enumerate() {
                let gap = if place == 0 { "  " } else { " " };
                used += gap.len() + length(piece);
                if used > self.width.max(80) {
                    text += "\n  ";
                    used = 2 + length(piece);
                } else {
                    text += gap;
                }
                text += piece;
            }
        }
        text + "\n"
    }

    fn heading(&self, title: &str, more: &str) -> String {
        let length = title.chars().count() + GAP + more.chars().count();
        let more = if more.is_empty() || length > self.width.max(80) {
            wrap(more, self.room()).lines().map(|line| format!("\n  {line}")).collect()
        } else {
            format!("  {more}")
        };
        format!("\n{}{more}\n", self.styled(TITLE, title))
    }

    /// Whether a table has room without breaking a word or a number.
    pub(super) fn fits(&self, grid: &Grid) -> bool {
        widths(grid, self.room()).iter().sum::<usize>() + GAP * grid.columns().saturating_sub(1)
            <= self.room()
    }

    /// The columns of numbers that don't fit go into a further table, with the same labels.
    fn table(&self, grid: &Grid) -> String {
        let labels = grid.right.first().copied().unwrap_or(grid.columns());
        let without = |columns: Range<usize>| grid.clone().without(&Vec::from_iter(columns));
        let mut ends = (labels + 1..grid.columns()).rev().filter(|_| !self.fits(grid));
        match ends.find(|end| self.fits(&without(*end..grid.columns()))) {
            Some(end) => {
                self.one_table(&without(end..grid.columns())) + "\n" + &self.table(&without(labels..end))
            }
            None => self.one_table(grid),
        }
    }

    fn one_table(&self, grid: &Grid) -> String {
        let mut builder = Builder::default();
        let columns = grid.columns();
        let widths = widths(grid, self.room());
        for row in &grid.rows {
            let blank = std::iter::repeat_n(String::new(), columns - row.len());
            let fitted = row.iter().zip(&widths).map(|(cell, width)| fitted(cell, *width));
            builder.push_record(fitted.chain(blank));
        }
        let mut table = builder.build();
        let mut lines = Theme::from_style(Lines::empty());
        for rule in &grid.rules {
            lines.insert_horizontal_line(*rule, HorizontalLine::new('─'));
        }
        table.with(lines).with(Padding::new(0, GAP, 0, 0));
        table.modify(Columns::last(), Padding::zero());
        table.with(AlignmentStrategy::PerLine);
        for column in &grid.right {
            table.modify(Columns::one(*column), Alignment::right());
        }
        // The widest columns give way.
        table.with(Width::wrap(self.room()).keep_words(true).priority(Priority::max(true)));
        if self.colour {
            for (row, column, style) in &grid.styles {
                let colour = Color::new(style.render().to_string(), style.render_reset().to_string());
                table.modify(Cell::new(*row, *column), colour);
            }
        }
        table.to_string().lines().map(|line| format!("  {}\n", line.trim_end())).collect()
    }
}

/// Longer words may be broken.
const LONG_WORD: usize = 16;

/// Gap between two columns.
const GAP: usize = 2;

/// The text of a cell, wrapped to a width.
fn fitted(cell: &str, width: usize) -> String {
    if cell.lines().all(|line| line.chars().count() <= width) {
        return cell.to_owned();
    }
    let wrapped: Vec<String> =
        cell.lines().map(|line| wrap(&glued(line), width).replace(GLUE, " ")).collect();
    let lines = wrapped.iter().flat_map(|lines| lines.lines());
    lines.flat_map(|line| broken(line, width)).collect::<Vec<_>>().join("\n")
}

/// A text in which each number keeps its signs.
fn glued(text: &str) -> String {
    text.replace(" %", &format!("{GLUE}%")).replace("≥ ", &format!("≥{GLUE}"))
}

/// A word in pieces of at most `width` characters, broken after any hyphen, underscore or dot.
fn broken(word: &str, width: usize) -> Vec<&str> {
    let (mut pieces, mut rest) = (Vec::new(), word);
    while let Some((end, _)) = rest.char_indices().nth(width.max(1)) {
        let joint = rest[..end].rfind(['-', '_']).or_else(|| rest[..end].rfind('.')).map(|at| at + 1);
        let (piece, more) = rest.split_at(joint.unwrap_or(end));
        pieces.push(piece);
        rest = more;
    }
    pieces.push(rest);
    pieces
}

/// The width of each column if there is `room` for all: the widest gives way first, but only long words are
/// broken.
fn widths(grid: &Grid, room: usize) -> Vec<usize> {
    let columns = grid.columns();
    let longest = |column: usize, pieces: fn(&str) -> Vec<&str>| {
        let cells = grid.rows.iter().filter_map(|row| row.get(column));
        cells
            .filter_map(|cell| pieces(&glued(cell)).iter().map(|piece| piece.chars().count()).max())
            .max()
            .unwrap_or(0)
    };
    let lines = |column| longest(column, |cell| cell.lines().collect());
    let words = |column| longest(column, |cell| cell.split_whitespace().collect()).min(LONG_WORD);
    let mut widths: Vec<usize> = (0..columns).map(lines).collect();
    let least: Vec<usize> = (0..columns).map(words).collect();
    while widths.iter().sum::<usize>() + GAP * columns.saturating_sub(1) > room {
        let wide = (0..columns).filter(|column| widths[*column] > least[*column]);
        let widest = wide.max_by_key(|column| (widths[*column], std::cmp::Reverse(*column)));
        let Some(widest) = widest else { break };
        widths[widest] -= 1;
    }
    widths
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::Page;

    const FORM: Form<'_> = Form { width: 80, colour: false, kind: &|_| String::new() };

    #[test]
    fn a_title_fits_the_terminal_with_and_without_colour() {
        let reason = "Members(voters: [1, 2, 4], learners: [3])";
        for form in [FORM, Form { colour: true, ..FORM }] {
            let title = |reason: &str| {
                let more = format!("{}: {reason}  (seed 0, 60.0s)", form.styled(TITLE, "expectation failed"));
                anstream::adapter::strip_str(&form.title("replace-dead", &more)).to_string()
            };
            assert_eq!(title("short"), "replace-dead  expectation failed: short  (seed 0, 60.0s)\n");
            assert_eq!(
                title(reason),
                format!("replace-dead  expectation failed: {reason}\n  (seed 0, 60.0s)\n")
            );
            let long = title(&[reason; 4].join(" "));
            assert!(long.lines().all(|line| line.len() <= 80) && long.lines().count() == 3, "{long}");
        }
    }

    #[test]
    fn a_table_that_is_too_wide_is_divided_and_breaks_no_number() {
        let mut grid = Grid::with_head(["unfinished"; 12]).numbers(1..12);
        grid.rows.push(vec!["12,345.67 %".into(); 12]);
        let text = FORM.table(&grid);
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert_eq!(["unfinished", "12,345.67 %"].map(|cell| text.matches(cell).count()), [14, 14], "{text}");
    }

    #[test]
    fn long_words_are_broken_at_hyphens() {
        assert_eq!(broken("second-failure-joint", 16), ["second-failure-", "joint"]);
        assert_eq!(broken("`snapshot_every`,", 12), ["`snapshot_", "every`,"]);
        assert_eq!(broken("incomprehensible", 6), ["incomp", "rehens", "ible"]);
        assert_eq!(fitted("a few incomprehensible words", 9), "a few\nincompreh\nensible\nwords");
    }

    #[test]
    fn a_long_summary_goes_below_its_heading() {
        let mut page = Page::new(&FORM);
        page.heading("Overview", "of all");
        page.heading("Overview", &"of all ".repeat(11));
        assert_eq!(page.text, format!("\nOverview  of all\n\nOverview\n  {}of all\n", "of all ".repeat(10)));
    }
}
