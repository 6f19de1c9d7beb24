//! The protocol of `raft-lite` is private to its crate. This finds its source files, so that a test can
//! include them unchanged. Tests inside your own crate need no such step.

use std::path::Path;
use std::process::Command;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let output = Command::new(env!("CARGO")).args(["metadata", "--format-version=1", "--locked"]).output()?;
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout)?;
    let package = metadata["packages"].as_array().into_iter().flatten().find(|it| it["name"] == "raft-lite");
    let manifest = package.and_then(|it| it["manifest_path"].as_str()).ok_or("raft-lite is no dependency")?;
    let modules = ["config", "raft_protocol"].map(|name| {
        let file = Path::new(manifest).with_file_name(format!("src/{name}.rs"));
        format!("#[allow(dead_code, clippy::all)] #[path = {file:?}] mod {name};\n")
    });
    let out = std::env::var_os("OUT_DIR").ok_or("Cargo names no folder for the output")?;
    std::fs::write(Path::new(&out).join("raft_lite.rs"), modules.concat())?;
    println!("cargo::rerun-if-changed=Cargo.lock");
    Ok(())
}
