//! Small modules that misbehave. These tests need no Go.

use std::process::Command;
use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, DataSection, EntityType, ExportKind, ExportSection, Function,
    FunctionSection, ImportSection, InstructionSink, MemorySection, MemoryType, Module, TypeSection, ValType,
};

const ABOUT: &str = "squall 1\npackage test\n";
const WASI: &str = "wasi_snapshot_preview1";

/// A module that describes itself by `about`, imports a function from `library`, and runs `step` for each input.
fn module(about: &str, library: &str, step: impl Fn(&mut InstructionSink<'_>)) -> Vec<u8> {
    let mut types = TypeSection::new();
    types.ty().function([], [ValType::I64]);
    types.ty().function([ValType::I32], [ValType::I64]);
    let (mut exports, mut code) = (ExportSection::new(), CodeSection::new());
    let functions = [("squall_about", about.len() as i64), ("squall_buffer", 1 << 15), ("squall_step", 0)];
    for ((name, result), number) in functions.into_iter().zip(1..) {
        let mut function = Function::new([]);
        if name == "squall_step" {
            step(&mut function.instructions());
        }
        function.instructions().i64_const(result).end();
        exports.export(name, ExportKind::Func, number);
        code.function(&function);
    }
    let memory =
        MemoryType { minimum: 1, maximum: None, memory64: false, shared: false, page_size_log2: None };
    let mut module = Module::new();
    module
        .section(&types)
        .section(ImportSection::new().import(library, "unused", EntityType::Function(0)))
        .section(FunctionSection::new().function(0).function(1).function(1))
        .section(MemorySection::new().memory(memory))
        .section(exports.export("memory", ExportKind::Memory, 0))
        .section(&code)
        .section(DataSection::new().active(0, &ConstExpr::i32_const(0), about.bytes()));
    module.finish()
}

fn assert_ends(name: &str, module: &[u8], code: i32, words: &str) {
    let file = format!("{}/{name}", env!("CARGO_TARGET_TMPDIR"));
    let (wasm, scenario) = (format!("{file}.wasm"), format!("{file}.ron"));
    std::fs::write(&wasm, module).expect("a file");
    std::fs::write(&scenario, r#"(format: 1, name: "one", duration: "1s", cluster: (voters: 1))"#)
        .expect("a file");
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall-guests"));
    let output = command.args(["run", &scenario, "--implementation", &wasm]).output().expect("it runs");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(output.status.code() == Some(code) && text.contains(words), "{}: {text}", output.status);
}

#[test]
fn endless_loops_traps_and_nonsense_are_verdicts() {
    let endless = module(ABOUT, WASI, |step| _ = step.loop_(BlockType::Empty).br(0).end());
    assert_ends("endless", &endless, 1, "within 250 million turns");
    assert_ends("trap", &module(ABOUT, WASI, |step| _ = step.unreachable()), 1, "unreachable");
    assert_ends("nonsense", &module(ABOUT, WASI, |_| {}), 1, "ends in the middle");
}

#[test]
fn other_versions_other_imports_and_broken_files_are_refused() {
    assert_ends("version", &module("squall 99\n", WASI, |_| {}), 2, "99");
    assert_ends("import", &module(ABOUT, "env", |_| {}), 2, "it imports `env.unused`");
    assert_ends("cut", &module(ABOUT, WASI, |_| {})[..90], 2, "can't be run");
}
