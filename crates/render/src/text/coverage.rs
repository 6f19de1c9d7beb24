//! The table of coverage.

use crate::page::{FAINT, Grid, Page};
use squall_judges::format::{count, counted, wrap};
use squall_judges::{Group, Point, Reached};

impl Page<'_> {
    /// Number of points reached in each group, and those never reached.
    pub fn coverage(&mut self, reached: &Reached) {
        let mut all = Point::all();
        all.retain(|point| !reached.out_of_reach.contains(point));
        let out = reached.out_of_reach.len() as u64;
        let reached = &reached.points;
        let share =
            format!("{} of {} possible points reached", count(reached.len() as u64), count(all.len() as u64));
        self.heading("Coverage", &share);
        let mut grid = Grid::with_head(["", "reached", "of", "never reached"]).numbers([1, 2]);
        let room = self.room() - 38;
        for group in Group::ALL {
            let of: Vec<Point> = all.iter().copied().filter(|point| point.group() == group).collect();
            let never: Vec<String> =
                of.iter().filter(|point| !reached.contains(point)).map(ToString::to_string).collect();
            let did = count((of.len() - never.len()) as u64);
            grid.rows.push(vec![
                group.name().into(),
                did,
                count(of.len() as u64),
                wrap(&never.join(", "), room),
            ]);
        }
        self.grid(grid);
        if out > 0 {
            let what = format!(
                "left out: {} that this scenario can't reach, since it lacks a fault, clients or an option",
                counted(out, "point")
            );
            self.paragraph(&what, FAINT);
        }
    }
}
