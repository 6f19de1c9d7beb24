//! Lets the judges share a run with other observers.

use squall_core::ids::Address;
use squall_core::replica::Software;
use squall_core::time::Time;
use squall_core::trace::{Act, Backlog, Hindrance, Note, Observer, Record, Stimulus};
use squall_judges::Judges;

/// The judges and other observers.
pub(super) struct Both<'a, 'o> {
    pub(super) judges: &'a mut Judges,
    pub(super) others: &'a mut [&'o mut dyn Observer],
    /// Whether the run ends as soon as one of the others is done.
    pub(super) others_may_end: bool,
}

impl Observer for Both<'_, '_> {
    fn begins(&mut self, software: &dyn Software) {
        self.judges.begins(software);
        for observer in &mut *self.others {
            observer.begins(software);
        }
    }

    fn observe(&mut self, record: &Record) {
        self.judges.observe(record);
        for observer in &mut *self.others {
            observer.observe(record);
        }
    }

    fn backlog(&mut self, time: Time, backlog: Backlog) {
        self.judges.backlog(time, backlog);
        for observer in &mut *self.others {
            observer.backlog(time, backlog);
        }
    }

    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.judges.stimulated(time, at, stimulus);
        for observer in &mut *self.others {
            observer.stimulated(time, at, stimulus);
        }
    }

    fn acted(&mut self, act: Act, from: Address, to: Address) {
        self.judges.acted(act, from, to);
        for observer in &mut *self.others {
            observer.acted(act, from, to);
        }
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.judges.hindered(hindrance);
        for observer in &mut *self.others {
            observer.hindered(hindrance);
        }
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.judges.payload(software, kind, payload);
        for observer in &mut *self.others {
            observer.payload(software, kind, payload);
        }
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.judges.noted(note);
        for observer in &mut *self.others {
            observer.noted(note);
        }
    }

    fn is_done(&self) -> bool {
        self.judges.is_done()
            || (self.others_may_end && self.others.iter().any(|observer| observer.is_done()))
    }
}
