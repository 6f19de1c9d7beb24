//! Squall's own Raft: single steps in `scripts`, and its features in running clusters.

mod cluster;
mod flow;
mod handovers;
mod mit_cases;
mod operations;
mod partial;
mod priorities;
mod quirks;
mod reads;
mod scripts;
mod sessions;
mod storms;
mod systems;
