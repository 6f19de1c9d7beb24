//! Puts a user's replica behind the check of adapters.

use super::{EffectCheck, Effects, Input, Options, Order, Recovered, Replica};
use crate::ids::{NodeId, NodeSet, Term};
use crate::rng::Stream;
use crate::time::LocalTime;

/// The same replica, but an impossible effect breaks the run off. `out` has the effects of its boot.
pub(crate) fn checked(
    replica: Box<dyn Replica>,
    id: NodeId,
    recovered: &Recovered,
    out: &Effects,
) -> Box<dyn Replica> {
    let mut checked = Checked { replica, id, check: EffectCheck::new(recovered) };
    checked.follow(out);
    Box::new(checked)
}

struct Checked {
    replica: Box<dyn Replica>,
    id: NodeId,
    check: EffectCheck,
}

impl Checked {
    fn follow(&mut self, out: &Effects) {
        if let Err(why) = out.list().iter().try_for_each(|effect| self.check.follow(effect, out)) {
            EffectCheck::break_off(self.id, &why);
        }
    }
}

impl Replica for Checked {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        self.replica.step(now, input, out);
        self.follow(out);
    }

    fn words_drawn(&self) -> u64 {
        self.replica.words_drawn()
    }

    fn reseed(&mut self, stream: Stream) -> bool {
        self.replica.reseed(stream)
    }

    fn copy(&self) -> Option<Box<dyn Replica>> {
        Some(Box::new(Self { replica: self.replica.copy()?, id: self.id, check: self.check.clone() }))
    }

    fn reconfigure(&mut self, now: LocalTime, options: &Options, out: &mut Effects) {
        self.replica.reconfigure(now, options, out);
    }

    fn force_voters(&mut self, voters: NodeSet, term: Term, out: &mut Effects) {
        self.replica.force_voters(voters, term, out);
        self.follow(out);
    }

    fn obey(&mut self, now: LocalTime, order: Order) {
        self.replica.obey(now, order);
    }
}
