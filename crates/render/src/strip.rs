//! Time as a line of characters.

use squall_core::time::{Duration, Time};

/// A span of time and the character that stands for it.
pub(super) type Drawn = (Time, Time, char);

/// A line of characters that stands for a time.
pub(super) struct Strip {
    pub(super) end: Duration,
    pub(super) width: usize,
}

impl Strip {
    /// The character in which a time lies.
    fn place(&self, time: Time) -> usize {
        let end = u128::from(self.end.nanos().max(1));
        let place = u128::from(time.nanos()) * self.width as u128 / end;
        usize::try_from(place).unwrap_or(usize::MAX).min(self.width - 1)
    }

    /// These spans, the shortest at least a character wide.
    pub(super) fn drawn(&self, spans: &[Drawn]) -> String {
        let mut line = vec![' '; self.width];
        for (from, to, drawn) in spans {
            let (first, last) = (self.place(*from), self.place(*to));
            let last =
                if *to > *from && last > first && to.nanos() < self.end.nanos() { last - 1 } else { last };
            line[first..=last].fill(*drawn);
        }
        line.into_iter().collect()
    }

    /// A bar in each character for the mean of its `values`, each of which lasts `step_ns`.
    pub(super) fn bars(&self, values: &[u64], step_ns: u64, full: u64) -> String {
        let index = |place: usize| {
            let (time, step) = (
                u128::from(self.end.nanos()) * place as u128 / self.width as u128,
                u128::from(step_ns.max(1)),
            );
            ((time + step / 2) / step) as usize
        };
        let at = |place: usize| {
            let end = index(place + 1).max(1);
            let Some(part) = values.get(index(place).min(end - 1)..end) else { return ' ' };
            bar(part.iter().sum::<u64>().div_ceil(part.len() as u64), full)
        };
        (0..self.width).map(at).collect()
    }

    /// Round times, each above the character in which it lies.
    pub(super) fn axis(&self) -> String {
        let most = (self.width / 12).max(1) as u64;
        let tens = (0..19).map(|power| 10u64.pow(power));
        let mut steps = tens.flat_map(|ten| [ten, 2 * ten, 5 * ten]);
        let step = steps.find(|step| self.end.nanos() / step < most).unwrap_or(u64::MAX);
        let mut line = String::new();
        for time in (0..=self.end.nanos() / step).map(|mark| mark * step) {
            let name = Duration::from_nanos(time).to_string();
            let room = self.place(Time::from_nanos(time)).saturating_sub(line.chars().count());
            if self.place(Time::from_nanos(time)) + name.len() <= self.width {
                line += &(" ".repeat(room) + &name);
            }
        }
        line
    }
}

/// A character as high as a value. Only 0 is blank.
pub(super) fn bar(value: u64, full: u64) -> char {
    const BARS: [char; 9] = [' ', '▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    BARS[value.saturating_mul(8).div_ceil(full.max(1)).min(8) as usize]
}
