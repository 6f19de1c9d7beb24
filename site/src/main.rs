//! `cargo run --manifest-path site/Cargo.toml DIR` writes the live page and its engine into a folder, for any
//! server of static files.

use anyhow::{Context, ensure};
use squall_page::Host;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use wasm_bindgen_cli_support::Bindgen;

const TARGET: &str = "wasm32-unknown-unknown";

fn main() -> ExitCode {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let folder = match &arguments[..] {
        [folder] if !folder.to_string_lossy().starts_with('-') => folder,
        _ => {
            eprintln!(
                "usage: cargo run --manifest-path site/Cargo.toml DIR\nWrites index.html, engine.js and engine_bg.wasm into DIR."
            );
            return ExitCode::from(2);
        }
    };
    if let Err(error) = build(folder) {
        eprintln!("error: {error:#}");
        return ExitCode::from(6);
    }
    println!(
        "written: {}\nPut the folder on a web server. Browsers don't run its engine from a file.",
        folder.display()
    );
    ExitCode::SUCCESS
}

fn build(folder: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(folder).with_context(|| format!("{} can't be created", folder.display()))?;
    let mut bindings = Bindgen::new();
    bindings
        .input_path(compile()?)
        .no_modules(true)?
        .typescript(false)
        .remove_name_section(true)
        .generate(folder)?;
    let worker = folder.join("engine.js");
    std::fs::write(&worker, std::fs::read_to_string(&worker)? + include_str!("../worker.js"))?;
    Ok(std::fs::write(folder.join("index.html"), squall_page::render_live(Host::Browser))?)
}

/// Compiles this package's library, and returns the file of the module.
fn compile() -> anyhow::Result<PathBuf> {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let built = package.join("target");
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or("cargo".into()));
    cargo.args(["build", "--locked", "--release", "--lib", "--target", TARGET, "--target-dir"]).arg(&built);
    let status = cargo.current_dir(package).status().context("cargo can't be started")?;
    ensure!(
        status.success(),
        "the engine can't be compiled\nhelp: if the target is missing, run `rustup target add {TARGET}`"
    );
    Ok(built.join(TARGET).join("release/engine.wasm"))
}
