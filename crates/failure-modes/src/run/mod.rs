//! Makes one run, and measures what its faults did. Nothing else in the table simulates.

pub(super) mod all_clients;
pub(super) mod calm_rest;

pub(super) mod early_end;
pub(super) mod impact;
pub(super) mod late_recovery;
pub(super) mod measurement;
pub(super) mod observation;
pub(super) mod seed_run;
pub(super) mod sequential;
pub(super) mod stale_reads;
