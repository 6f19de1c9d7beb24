//! The engine of the live page, as a WebAssembly module.
#![cfg(target_family = "wasm")]

use squall_page::Engine;
use wasm_bindgen::prelude::wasm_bindgen;

/// The answer to a question of the page.
#[wasm_bindgen]
pub fn answer(question: &str) -> String {
    Engine::default().answer(question)
}
