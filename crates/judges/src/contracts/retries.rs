//! The contract of a client's retries.
//!
//! - After a setback a client retries or gives up. It gives up exactly if its attempts or its budget are
//!   spent.
//! - It follows a hint at once, which is no retry, but not two hints in a row.
//! - It waits before each retry, except after silence without `after_silence`.
//! - Each wait lies in the range that base, cap and jitter give it, and waits spread over that range.
//! - An operation that it gives up ends as unknown if an attempt may have taken effect, and else as refused.

use super::defence::{Defence, Request};
use super::journal::Rank;
use super::reactions::Reactions;
use squall_core::check::mistake::ModelState;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, NodeId};
use squall_core::plan::{Backoff, Jitter, Plan};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Outcome, Purpose, Record, Setback};

/// Waits should fall into both halves of their ranges alike. The lean to one half rises by 1 with each wait
/// there, and falls by `COUNTERWEIGHT` with each other one. By chance, fewer than one wait in 10^18 brings it
/// to `MOST_LEAN`.
const MOST_LEAN: u32 = 64;
const COUNTERWEIGHT: u32 = 4;

/// A shorter range of waits has no even halves, because of rounding.
const NARROWEST_RANGE: Duration = Duration::from_micros(1);

/// One token of a retry budget, in the unit of `Rate::parts`.
const TOKEN: u128 = 1 << 64;

/// What the clients may still do.
#[derive(Clone, Debug)]
pub(super) struct Retries {
    settings: Backoff,
    nodes: u32,
    /// Not if a request may be duplicated, or may be retried in a session although its fate is unknown.
    are_refusals_certain: bool,
    /// The requests that have had a setback.
    histories: IdMap<Request, History>,
    /// The tokens that each client has spent and not earned back.
    debts: IdMap<Address, u128>,
    /// The setback to which a client has yet to react.
    open: Option<(Request, Setback)>,
    /// The lean of first waits and of later ones, each to the lower and to the upper half. With full jitter,
    /// nothing else shows that waits don't grow.
    leans: [[u32; 2]; 2],
}

#[derive(Clone, Copy, Debug, Default)]
struct History {
    retries: u32,
    waits: u32,
    last_wait: Duration,
    waits_until: Time,
    has_followed_hint: bool,
    has_met_silence: bool,
    is_given_up: bool,
}

impl Retries {
    /// `None` without clients.
    pub(super) fn new(plan: &Plan) -> Option<Self> {
        plan.clients.as_ref().map(|clients| Self {
            nodes: plan.cluster.nodes(),
            are_refusals_certain: clients.sessions.is_none() && plan.network.clients.duplicate == Rate::ZERO,
            settings: clients.backoff,
            histories: IdMap::default(),
            debts: IdMap::default(),
            open: None,
            leans: Default::default(),
        })
    }

    /// Whether attempts and operations matter. They don't while no client has retried lately.
    #[inline(always)]
    pub(super) fn is_active(&self) -> bool {
        !self.histories.is_empty() || !self.debts.is_empty()
    }

    /// The requests that wait for a retry.
    pub(super) fn active(&self, now: Time) -> impl Iterator<Item = Defence> {
        let waiting = self.histories.sorted().filter(move |(_, history)| history.waits_until > now);
        waiting.map(|(request, _)| Defence::Backoff(request))
    }

    pub(super) fn describe(&self, request: Request, out: &mut ModelState) {
        let Backoff { base, cap, jitter, after_silence, attempts, budget } = self.settings;
        out.setting("base", base);
        out.setting("cap", cap);
        out.setting("jitter", format!("{jitter:?}"));
        out.setting("after_silence", after_silence);
        if let Some(attempts) = attempts {
            out.setting("attempts", attempts.get());
        }

        if let Some(history) = self.histories.get(&request) {
            out.add("retries", history.retries);
            if history.waits > 0 {
                out.add("wait ends", history.waits_until);
            }
        }
        if let Some(budget) = budget {
            out.setting("ratio", format!("{:.2}", budget.ratio.as_f64()));
            out.setting("burst", budget.burst);
            let spent = self.debts.get(&request.0).map_or(0.0, |debt| *debt as f64 / TOKEN as f64);
            out.add("tokens left", format!("{:.2}", f64::from(budget.burst) - spent));
        }
    }

    pub(super) fn fails(&mut self, request: Request, setback: Setback, reactions: &mut Reactions) {
        self.object_if_ignored(reactions);
        let history = self.histories.entry(request).or_default();
        history.has_met_silence |= setback == Setback::Silence;

        let is_second_hint = history.has_followed_hint && setback != Setback::Silence;
        reactions.note(Defence::Backoff(request), Rank::Change, || match setback {
            Setback::Silence => "got no answer".into(),
            Setback::Refusal { hint: None } => "was refused, without a hint that it may follow".into(),
            Setback::Refusal { hint: Some(hint) } if is_second_hint => {
                format!("was refused, with a second hint in a row, at {hint}")
            }
            Setback::Refusal { hint: Some(hint) } => format!("was refused, with a hint at {hint}"),
        });
        self.open = Some((request, if is_second_hint { Setback::Refusal { hint: None } } else { setback }));
    }

    pub(super) fn attempts(
        &mut self,
        request: Request,
        (wanted, now): (NodeId, Time),
        reactions: &mut Reactions,
    ) {
        let setback = self.take_setback(request);
        let Some(history) = self.histories.get_mut(&request) else { return };
        reactions.note(Defence::Backoff(request), Rank::Change, || format!("tried again, at {wanted}"));
        match setback {
            None if now >= history.waits_until => {}
            // A corrupted hint may name a node that does not exist.
            Some(Setback::Refusal { hint: Some(hint) }) if wanted == hint || hint.0 > self.nodes => {
                history.has_followed_hint = true;
            }
            Some(Setback::Silence) if !self.settings.after_silence => self.count_retry(request, reactions),
            _ => object(request, "retried", "without waiting", reactions),
        }
    }

    pub(super) fn waits(&mut self, request: Request, (now, due): (Time, Time), reactions: &mut Reactions) {
        match self.take_setback(request) {
            Some(Setback::Silence) if !self.settings.after_silence => {
                object(
                    request,
                    "waited to retry",
                    "after silence, although `after_silence` is off",
                    reactions,
                );
            }
            Some(Setback::Refusal { hint: Some(_) }) => {
                object(request, "waited to retry", "instead of following a hint", reactions);
            }
            _ => {}
        }
        self.count_retry(request, reactions);

        let history = self.histories.entry(request).or_default();
        let (wait, is_later) = (due.since(now), history.waits > 0);
        let (least, most) = range(self.settings, history);
        (history.waits, history.last_wait, history.waits_until) = (history.waits + 1, wait, due);

        let cap = self.settings.cap;
        reactions.note(Defence::Backoff(request), Rank::Change, || {
            format!(
                "began wait {} of {wait}; its range is {} to {}",
                history.waits,
                least.min(cap),
                most.min(cap)
            )
        });
        if !(least.min(cap)..=most.min(cap)).contains(&wait) {
            let range = format!("instead of {} to {}", least.min(cap), most.min(cap));
            object(request, &format!("waited {wait} to retry"), &range, reactions);
        }

        let middle = Duration::from_nanos(least.nanos().midpoint(most.nanos()));
        if most >= least.saturating_add(NARROWEST_RANGE) && middle < cap {
            self.judge_spread(request, is_later, wait > middle, reactions);
        }
    }

    pub(super) fn observe(&mut self, record: &Record, reactions: &mut Reactions) {
        let client = record.node;
        match record.body {
            Body::Invoked { .. } => {
                if let (Some(budget), Some(debt)) = (self.settings.budget, self.debts.get_mut(&client)) {
                    *debt = debt.saturating_sub(budget.ratio.parts());
                }
            }
            Body::Forgone { operation, .. } => {
                let request = (client, Purpose::Operation(operation));
                reactions.note(Defence::Backoff(request), Rank::Change, || "gave up".into());
                if self.take_setback(request).is_none() || self.obstacle(request).is_none() {
                    object(request, "gave up", "although it could still retry", reactions);
                }
                self.histories.entry(request).or_default().is_given_up = true;
            }
            Body::Returned { operation, outcome } => {
                self.object_if_ignored(reactions);
                self.ends((client, Purpose::Operation(operation)), outcome, reactions);
            }
            _ => {}
        }
    }

    fn ends(&mut self, request: Request, outcome: Outcome, reactions: &mut Reactions) {
        let Some(history) = self.histories.remove(&request) else { return };
        match (outcome, history.has_met_silence) {
            (Outcome::Refused, true) => {
                object(request, "ended", "as refused, although an attempt got no answer", reactions);
            }
            (Outcome::Unknown, false) if history.is_given_up && self.are_refusals_certain => {
                object(request, "ended", "as unknown, although all attempts were refused", reactions);
            }
            _ => {}
        }
    }

    fn take_setback(&mut self, request: Request) -> Option<Setback> {
        self.open.take_if(|(open, _)| *open == request).map(|(_, setback)| setback)
    }

    fn object_if_ignored(&mut self, reactions: &mut Reactions) {
        if let Some((request, _)) = self.open.take() {
            object(request, "neither retried nor gave up", "after a failed attempt", reactions);
        }
    }

    /// Why a request may not be retried. Sessions have no limits, because all operations wait for them.
    fn obstacle(&self, request: Request) -> Option<&'static str> {
        let (client, Purpose::Operation(_)) = request else { return None };
        let attempts = 1 + self.histories.get(&request).map_or(0, |history| history.retries);
        let debt = self.debts.get(&client).copied().unwrap_or(0);

        if self.settings.attempts.is_some_and(|most| attempts >= most.get()) {
            Some("although it had made all its attempts")
        } else if self.settings.budget.is_some_and(|budget| debt + TOKEN > u128::from(budget.burst) * TOKEN) {
            Some("although its retry budget was spent")
        } else {
            None
        }
    }

    fn count_retry(&mut self, request: Request, reactions: &mut Reactions) {
        if let Some(obstacle) = self.obstacle(request) {
            object(request, "retried", obstacle, reactions);
        }

        let history = self.histories.entry(request).or_default();
        history.retries += 1;
        history.has_followed_hint = false;
        if let ((client, Purpose::Operation(_)), Some(_)) = (request, self.settings.budget) {
            *self.debts.entry(client).or_default() += TOKEN;
        }
    }

    fn judge_spread(&mut self, request: Request, is_later: bool, is_upper: bool, reactions: &mut Reactions) {
        let [lower, upper] = &mut self.leans[usize::from(is_later)];
        let (half, lean, other) = if is_upper { ("upper", upper, lower) } else { ("lower", lower, upper) };
        *lean += 1;
        *other = other.saturating_sub(COUNTERWEIGHT);

        if *lean >= MOST_LEAN {
            let deed = format!("drew a wait from the {half} half of its range, like far too many before it");
            reactions.object(Defence::Backoff(request), deed);
        }
    }
}

/// The range from which the next wait is drawn evenly. A decorrelated wait is capped only afterwards.
fn range(Backoff { base, cap, jitter, .. }: Backoff, history: &History) -> (Duration, Duration) {
    let ceiling = base.saturating_mul(2_u64.saturating_pow(history.waits)).min(cap);
    match jitter {
        Jitter::NoJitter => (ceiling, ceiling),
        Jitter::Full => (Duration::ZERO, ceiling),
        Jitter::Equal => (Duration::from_nanos(ceiling.nanos() / 2), ceiling),
        Jitter::Decorrelated => (base, history.last_wait.max(base).saturating_mul(3)),
    }
}

/// Objects to what a client `did` with a request, and `how`.
#[cold]
fn object((client, purpose): Request, did: &str, how: &str, reactions: &mut Reactions) {
    let deed = match purpose {
        Purpose::Operation(operation) => format!("{did} operation {operation} {how}"),
        Purpose::Session(_) => format!("{did} its request for a session {how}"),
    };
    reactions.object(Defence::Backoff((client, purpose)), deed);
}
