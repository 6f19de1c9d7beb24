//! Changes to a module's functions before they are compiled.
//!
//! - **Loops use fuel**, one unit a turn, and trap when it is gone. So an endless loop ends at the same point on every machine.
//! - **Forward jumps become direct.** Go wraps each function in a loop around a table of its blocks, and jumps by way of that table.
//! - **Go's `File.Sync` calls Squall's package**, where a goroutine can wait. A call to the host would stop all goroutines.

use wasm_encoder::{BlockType as Type, InstructionSink};
use wasmparser::{BlockType, FunctionBody, KnownCustom, Name, Operator, Parser, Payload};
use wasmtime::Result;

/// The function of Go's library that syncs a file, and the one that replaces it. Both have the same signature.
const SYNC: [&str; 2] = ["syscall.fd_sync", "example.org_squall_go.syncFile"];

/// Rewrites the functions of one module.
pub(super) struct Rewriter {
    /// The instructions that use a unit of fuel.
    charge: Vec<u8>,
    /// The numbers of the functions in [`SYNC`].
    sync: [Option<u32>; 2],
}

/// A loop that begins with nothing but blocks and a branch to the end of one of them, chosen by a local.
struct JumpTable {
    /// The offset of the loop.
    start: usize,
    local: u32,
    /// The offset of the block for each value of the local.
    targets: Vec<usize>,
}

impl Rewriter {
    /// `fuel` is the number of the global that holds the fuel.
    pub(super) fn new(module: &[u8], fuel: u32) -> Result<Self> {
        let mut charge = Vec::new();
        let mut sink = InstructionSink::new(&mut charge);
        sink.global_get(fuel).i32_const(1).i32_sub().global_set(fuel);
        sink.global_get(fuel).i32_eqz().if_(Type::Empty).unreachable().end();
        let mut sync = [None; 2];
        for payload in Parser::new(0).parse_all(module) {
            let Payload::CustomSection(section) = payload? else { continue };
            let KnownCustom::Name(names) = section.as_known() else { continue };
            for names in names {
                let Name::Function(names) = names? else { continue };
                for function in names.into_iter().map_while(Result::ok) {
                    if let Some(at) = SYNC.iter().position(|name| *name == function.name) {
                        sync[at] = Some(function.index);
                    }
                }
            }
        }
        Ok(Self { charge, sync })
    }

    /// The new body of the function with this number.
    pub(super) fn rewrite(&self, module: &[u8], number: u32, body: &FunctionBody<'_>) -> Result<Vec<u8>> {
        let mut out = Vec::with_capacity(body.range().len() + self.charge.len());
        if let [Some(old), Some(new)] = self.sync
            && number == old
        {
            out.push(0); // No locals. The arguments are on Go's own stack.
            InstructionSink::new(&mut out).local_get(0).call(new).end();
            return Ok(out);
        }
        let (mut reader, mut copied) = (body.get_operators_reader()?, body.range().start);
        // The offsets of the open blocks, and of the loop that only blocks have followed.
        let (mut open, mut new_loop) = (vec![0], None);
        let mut table: Option<JumpTable> = None;
        let mut last = [Operator::Nop, Operator::Nop];
        while !reader.eof() {
            let (operator, at) = reader.read_with_offset()?;
            let end = reader.original_position();
            let label = |depth: u32| open.iter().rev().nth(depth as usize).copied();
            match (&last, &operator) {
                (_, Operator::Block { .. } | Operator::If { .. }) => open.push(at),
                (_, Operator::End) => drop(open.pop()),
                (_, Operator::Loop { .. }) => {
                    open.push(at);
                    out.extend_from_slice(&module[copied..end]);
                    out.extend_from_slice(&self.charge);
                    copied = end;
                }
                ([_, Operator::LocalGet { local_index }], Operator::BrTable { targets }) => {
                    if let Some(start) = new_loop {
                        let blocks = targets.targets().map_while(|depth| label(depth.ok()?));
                        let targets = blocks.take_while(|block| *block > start).collect();
                        table = Some(JumpTable { start, local: *local_index, targets });
                    }
                }
                (
                    [Operator::I32Const { value }, Operator::LocalSet { local_index }],
                    Operator::Br { relative_depth },
                ) => {
                    if let Some(table) = &table
                        && (label(*relative_depth), *local_index) == (Some(table.start), table.local)
                        && let Some(target) = table.targets.get(*value as usize)
                        && let Ok(level) = open.binary_search(target)
                    {
                        out.extend_from_slice(&module[copied..at]);
                        InstructionSink::new(&mut out).br((open.len() - 1 - level) as u32);
                        copied = end;
                    }
                }
                _ => {}
            }
            new_loop = match operator {
                Operator::Loop { blockty: BlockType::Empty } => Some(at),
                Operator::Block { blockty: BlockType::Empty } | Operator::LocalGet { .. } => new_loop,
                _ => None,
            };
            last.swap(0, 1);
            last[1] = operator;
        }
        out.extend_from_slice(&module[copied..body.range().end]);
        Ok(out)
    }
}
