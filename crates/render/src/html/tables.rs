//! Blocks of a report as HTML.

use crate::code_spans::{Piece, pieces};
use crate::page::{BAD, Block, FAINT, GOOD, Grid, ODD};
use maud::{Html, html};

/// Longer cells contain prose and need a readable width.
const PROSE: usize = 24;

/// The blocks in order.
pub fn blocks(blocks: &[Block]) -> Html {
    let mut title = "";
    html! {
        @for block in blocks {
            @match block {
                Block::Heading(heading, more) => {
                    ({ title = heading; heading_of(heading, more) })
                }
                Block::Paragraph(text, style) if *style == BAD => p { strong.bad { (code(text)) } },
                Block::Paragraph(text, style) if *style == ODD => p { strong.odd { (code(text)) } },
                Block::Paragraph(text, style) if *style == FAINT => p.faint { (code(text)) },
                Block::Paragraph(text, _) => p { (code(text)) },
                Block::Table(grid) => (headed(if title.is_empty() { "Parameters" } else { title }, grid)),
                Block::Picture(chart, _) => (chart),
                Block::Lines(lines) => {
                    div.scroll tabindex="0" role="region" aria-label="Records" { pre {
                        @for (marked, line) in lines {
                            @if *marked { b { (line) } } @else { (line) }
                            "\n"
                        }
                    } }
                }
            }
        }
    }
}

fn heading_of(title: &str, more: &str) -> Html {
    html! {
        @if more.starts_with('(') {
            h2 { (title) " " small.faint { (more) } }
        } @else {
            h2 { (title) }
            @if !more.is_empty() { p { (more) "." } }
        }
    }
}

/// A table with a caption, which becomes a list of cards where it is too wide.
pub fn table(caption: &str, grid: &Grid) -> Html {
    framed(caption, true, grid)
}

/// The same without a caption, for tables below a heading.
pub fn headed(heading: &str, grid: &Grid) -> Html {
    framed(heading, false, grid)
}

fn framed(title: &str, has_caption: bool, grid: &Grid) -> Html {
    let (columns, (head, first)) = (grid.columns(), grid.head());
    html! {
        // See `.table` in the style sheet.
        div.scroll.table style={ "--letters:" (letters(grid, &head, first)) } tabindex="0" role="region" aria-label=(title) { table {
            @if has_caption { caption { (title) } }
            @if !head.is_empty() {
                thead { tr {
                    @for (column, name) in head.iter().enumerate() {
                        th scope="col" class=[grid.right.contains(&column).then_some("number")] { (name) }
                    }
                } }
            }
            tbody {
                @for (row, cells) in grid.rows.iter().enumerate().skip(first) {
                    tr class=[(row > first && grid.rules.contains(&row)).then_some("sum")] {
                        @for column in 0..columns {
                            (cell(grid, (row, column), head.get(column), cells.get(column).map_or("", String::as_str)))
                        }
                    }
                }
            }
        } }
    }
}

/// The width that a table needs, in letters. Its body begins at row `first`.
fn letters(grid: &Grid, head: &[String], first: usize) -> usize {
    let width = |column: usize| {
        let cells = grid.rows.iter().skip(first).filter_map(|row| row.get(column)).map(String::as_str);
        let words = head.get(column).into_iter().flat_map(|name| name.split_whitespace());
        cells.chain(words).map(|text| text.chars().count().min(PROSE)).max().unwrap_or(0) + 2
    };
    (0..grid.columns()).map(width).sum()
}

/// A cell of the column with this `name`.
fn cell(grid: &Grid, (row, column): (usize, usize), name: Option<&String>, text: &str) -> Html {
    let style = grid.styles.iter().find(|(r, c, _)| (*r, *c) == (row, column)).map(|(_, _, style)| *style);
    let is_number = grid.right.contains(&column);
    let looks = [(GOOD, "good"), (ODD, "odd"), (BAD, "bad"), (FAINT, "faint")];
    let classes = [
        is_number.then_some("number"),
        looks.into_iter().find(|(look, _)| Some(*look) == style).map(|(_, class)| class),
        (!is_number && text.len() > PROSE && column > 0).then_some("prose"),
    ];
    let classes = classes.into_iter().flatten().collect::<Vec<_>>().join(" ");
    let class = Some(classes).filter(|classes| !classes.is_empty());
    html! {
        @if column == 0 {
            // Names and sums speak for themselves; a value needs its column.
            th data-name=[name.filter(|_| !text.starts_with(char::is_alphabetic) || ["true", "false"].contains(&text))] scope="row" class=[is_number.then_some("number")] { (code(text)) }
        } @else {
            td data-name=[name] class=[class] { (code(text)) }
        }
    }
}

/// Text with code in backticks.
pub fn code(text: &str) -> Html {
    html! {
        @for piece in pieces(text) {
            @match piece {
                Piece::Text(text) => (text),
                Piece::Code(text) => code { (text) },
            }
        }
    }
}
