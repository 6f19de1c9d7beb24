//! The rules of the ranking on constructed figures.
//!
//! Examples of whole conclusions are tested with their words, in `squall_render::batch::sweep`.

mod laws;
mod pairs;
