//! The model of single steps, in whole runs.

use crate::common::{plan, report, run, scenarios};
use squall_core::check::{Inquiry, Verdict};
use squall_core::plan::Plan;
use squall_core::replica::Software;
use squall_core::trace::{Note, Observer, Record};
use squall_judges::Judges;

/// The messages of the rules that a run breaks.
fn violations(plan: &Plan, seed: u64) -> Vec<String> {
    let message = |verdict| match verdict {
        Verdict::Violated(violation) => Some(violation.message),
        _ => None,
    };
    report(plan, seed).checks.into_iter().filter_map(|check| message(check.verdict)).collect()
}

#[test]
fn a_message_that_waits_for_its_turn_keeps_its_sender() {
    let plan = plan(
        r#"(format: 1, name: "serial", duration: "2s", cluster: (voters: 3, rpc: (serial: true)),
            clients: (count: 1), strict: (steps: true, options: true),
            faults: [(at: "1s", until: "1200ms", do: Crash(Leader))])"#,
    );
    for seed in 0..8 {
        assert_eq!(violations(&plan, seed), [""; 0], "seed {seed}");
    }
}

/// Shows a whole run to an inquiry.
struct Inquirer(Judges, Inquiry);

impl Observer for Inquirer {
    fn begins(&mut self, software: &dyn Software) {
        self.0.begins(software);
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.0.payload(software, kind, payload);
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.0.noted(note);
    }

    fn observe(&mut self, record: &Record) {
        self.0.observe(record);
        self.1.follow(self.0.checkers_mut(), record);
    }
}

/// The first step of a run that the model objects to, surely or not.
fn first_wrong_step(plan: &Plan) -> Option<String> {
    let mut judges = Judges::new(plan);
    let inquiry = Inquiry::new(judges.checkers_mut());
    let mut inquirer = Inquirer(judges, inquiry);
    run(plan, plan.seed, &mut inquirer);
    inquirer.1.wrong_steps().next().map(|mistake| format!("{}: {}", mistake.step, mistake.what))
}

#[test]
fn an_inquiry_keeps_few_steps_however_many_are_wrong() {
    let text = r#"(format: 1, name: "hasty", duration: "2s", clients: (count: 2, arrival: OpenLoop(rate: 1000)),
        cluster: (voters: 3, disk: (flush: Constant("15ms")), bug: AckBeforeFlush))"#;
    let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
    let inquire = |narrow: fn(Inquiry) -> Inquiry| {
        let mut judges = Judges::new(&plan);
        let inquiry = narrow(Inquiry::new(judges.checkers_mut()));
        let mut inquirer = Inquirer(judges, inquiry);
        run(&plan, plan.seed, &mut inquirer);
        inquirer.1
    };

    let wide = inquire(|inquiry| inquiry);
    assert!(wide.has_overflowed() && wide.wrong_steps().count() <= 1_000);

    // Without a violation the latest step is the closest, and the first inquiry had no room for it.
    let narrow = inquire(|inquiry| inquiry.about(None, Vec::new()));
    assert!(!narrow.has_overflowed() && narrow.wrong_steps().count() < 10);
    let decisive = |inquiry: &Inquiry| inquiry.decisive(None, &[]).expect("a wrong step").0.step;
    assert!(decisive(&narrow) > decisive(&wide));
}

/// These scenarios bring out the planted bugs, so they are where a right step looks most like a wrong one.
#[test]
fn correct_raft_raises_no_doubt() {
    let mut files = scenarios();
    files.retain(|file| file.parent().is_some_and(|folder| folder.ends_with("bugs")));
    assert_eq!(files.len(), squall_core::replica::Bug::ALL.len());

    for file in &files {
        let mut plan = plan(&std::fs::read_to_string(file).expect("a scenario"));
        plan.cluster.raft.bug = None;

        // Without authentication correct Raft believes forgeries too.
        if !file.ends_with("role-unchecked.ron") {
            assert_eq!(first_wrong_step(&plan), None, "{}", plan.name);
        }
    }
}
