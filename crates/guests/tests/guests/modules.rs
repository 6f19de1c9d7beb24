//! Small modules that misbehave. These tests need no Go.

use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, DataSection, EntityType, ExportKind, ExportSection, Function,
    FunctionSection, ImportSection, InstructionSink, MemorySection, MemoryType, Module, TypeSection, ValType,
};
use xxhash_rust::xxh3::xxh3_64;

const ABOUT: &str = "squall 1\npackage test\n";
const WASI: &str = "wasi_snapshot_preview1";

/// A module that describes itself by `about`, imports a function from `library`, and runs `step` for each
/// input.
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

pub(super) fn assert_ends(name: &str, module: &[u8], code: i32, words: &str) -> String {
    let file = format!("{}/{name}", env!("CARGO_TARGET_TMPDIR"));
    let (wasm, scenario) = (format!("{file}.wasm"), format!("{file}.ron"));
    std::fs::write(&wasm, module).expect("a file");
    std::fs::write(&scenario, r#"(format: 1, name: "one", duration: "1s", cluster: (voters: 1))"#)
        .expect("a file");
    squall(&format!("run {name}.ron --implementation {name}.wasm"), code, words)
}

/// Runs the program, which has to end with this code and print these words. Returns all its words.
pub(super) fn squall(arguments: &str, code: i32, words: &str) -> String {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    let output = command
        .current_dir(env!("CARGO_TARGET_TMPDIR"))
        .args(arguments.split(' '))
        .output()
        .expect("it runs");
    let text = String::from_utf8_lossy(&[output.stderr, output.stdout].concat()).into_owned();
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(output.status.code() == Some(code) && text.contains(words), "{}: {text}", output.status);
    text
}

#[test]
fn two_builds_of_a_module_are_told_apart() {
    let _ = std::fs::remove_dir_all(concat!(env!("CARGO_TARGET_TMPDIR"), "/built"));
    let builds = [
        module(ABOUT, WASI, |step| _ = step.unreachable()),
        module(ABOUT, WASI, |step| _ = step.nop().unreachable()),
    ];
    let [old, new] = builds.each_ref().map(|bytes| format!("test, module {:016x}", xxh3_64(bytes)));
    let fuzz = "fuzz quick --seeds 0..2 --shard 1/1 --out built --implementation built.wasm";
    let study = "study lan-crash --seeds 0..2 --out built/study --implementation built.wasm";

    let first = assert_ends("built", &builds[0], 1, &old);
    squall("run built.ron --implementation built.wasm --json", 1, &old);
    let hunt = squall(fuzz, 1, &old);
    let found = hunt.split("squall-guests explain ").nth(1).and_then(|rest| rest.split(' ').next());
    let replay = format!("run {}", found.expect("a finding"));
    assert!(!squall(&replay, 1, &old).contains("was found with"));
    squall(study, 1, "panicked");

    let second = assert_ends("built", &builds[1], 1, &new);
    assert_ne!(first.rsplit("digest: ").next(), second.rsplit("digest: ").next());
    squall(&replay, 1, &format!("was found with {old} and runs with {new}"));
    squall(fuzz, 2, &old);
    squall("merge built", 2, "merge them with the module that made them");
    squall(study, 2, "an earlier version of the study");
}

#[test]
fn endless_loops_and_traps_are_verdicts() {
    let endless = module(ABOUT, WASI, |step| _ = step.loop_(BlockType::Empty).br(0).end());
    assert_ends("endless", &endless, 1, "an endless loop");
    assert_ends("trap", &module(ABOUT, WASI, |step| _ = step.unreachable()), 1, "unreachable");
}

#[test]
fn nonsense_is_no_verdict_on_the_library() {
    let text = assert_ends("nonsense", &module(ABOUT, WASI, |_| {}), 2, "ends in the middle");
    assert!(text.contains("the adapter reported an impossible effect of n1"), "{text}");
}

#[test]
fn other_versions_other_imports_and_broken_files_are_refused() {
    assert_ends("version", &module("squall 99\n", WASI, |_| {}), 2, "99");
    assert_ends("import", &module(ABOUT, "env", |_| {}), 2, "it imports `env.unused`");
    assert_ends("browser", &module(ABOUT, "gojs", |_| {}), 2, "GOOS=wasip1");
    assert_ends("unserved", &module("", WASI, |_| {}), 2, "`squall.Serve` in `init`");
    assert_ends(
        "misspelt",
        &module("squall 1\nlacks transfer\tno\n", WASI, |_| {}),
        2,
        "did you mean `Transfer`?",
    );
    let plural = module("squall 1\nlacks snapshots\tno\n", WASI, |_| {});
    assert_ends("plural", &plural, 2, "did you mean `snapshot_every`?");
    assert_ends("cut", &module(ABOUT, WASI, |_| {})[..90], 2, "can't be run");
}

#[test]
fn the_live_page_runs_the_module_of_the_command_line_and_no_other() {
    let file = format!("{}/played.wasm", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&file, super::builder::Guest::stepping(|_| ()).bytes()).expect("written");
    let scenario = format!(
        r#"(format: 1, name: "a", duration: "1s", cluster: (voters: 1, implementation: Guest({file:?})))"#
    );
    let [named] = super::lab::played(&["play"], [&format!(r#"{{"scenario": {scenario:?}}}"#)]);
    assert!(named.contains("can't name a module"), "{named:.500}");
    let [given] = super::lab::played(&["play", "--implementation", &file], ["{}"]);
    let (for_links, to_save) = given.split_once(r#""file":"#).expect("a run");
    assert!(!for_links.contains("played.wasm") && to_save.contains("played.wasm"), "{given:.3000}");
}
