//! What the work of a module costs, in units of fuel. Ten units take about a nanosecond.
//!
//! Wasmtime counts the module's instructions, and Squall adds what it does for the module. No cost depends on
//! the machine.

use wasmparser::Operator;
use wasmtime::OperatorCost;

/// A step, besides the instructions in it.
pub(super) const STEP: u64 = 20_000;

/// An effect, or an entry in one.
pub(super) const EFFECT: u64 = 4_000;

/// A call of WASI, or one of the buffers or subscriptions in it.
pub(super) const CALL: u64 = 750;

/// A name or file that the file system looks at.
pub(super) const NAME: u64 = 2_000;

/// A byte that Squall copies or makes.
pub(super) const BYTE: u64 = 6;

/// A `nop`. A module's own are removed, and `code` adds some for work that has no instruction.
pub(super) const NOP: u8 = 250;

/// The costs of instructions. Those that are not named here cost 1, or nothing if they only give structure.
pub(super) fn instructions() -> OperatorCost {
    let mut costs = OperatorCost::new();
    macro_rules! set {
        ($($cost:expr => $($instruction:ident)+;)+) => { $($(costs.$instruction = $cost;)+)+ };
    }
    set! {
        8 => Br BrIf If BrOnNull BrOnNonNull;
        4 => I32Load I64Load F32Load F64Load V128Load I32Load8S I32Load8U I32Load16S I32Load16U
            I64Load8S I64Load8U I64Load16S I64Load16U I64Load32S I64Load32U
            I32Mul I64Mul F32Add F64Add F32Sub F64Sub F32Mul F64Mul;
        2 => I32Store I64Store F32Store F64Store V128Store I32Store8 I32Store16 I64Store8 I64Store16 I64Store32;
        16 => BrTable Call ReturnCall;
        32 => CallIndirect ReturnCallIndirect CallRef ReturnCallRef TableGet TableSet
            I32DivS I32DivU I32RemS I32RemU I64DivS I64DivU I64RemS I64RemU
            F32Div F64Div F32Sqrt F64Sqrt F32x4Div F64x2Div F32x4Sqrt F64x2Sqrt;
        // These call the runtime.
        64 => MemoryCopy MemoryFill MemoryInit DataDrop;
        250 => MemoryGrow TableGrow TableCopy TableFill TableInit ElemDrop RefFunc;
        NOP => Nop;
    }
    // Only one of the compilers would count these.
    let each = &mut costs.variable;
    (each.memory_copy_per_byte, each.memory_fill_per_byte, each.memory_init_per_byte) = (0, 0, 0);
    (each.table_copy_per_element, each.table_init_per_element) = (0, 0);
    (each.table_fill_per_element, each.table_grow_per_element) = (0, 0);
    costs
}

/// If this instruction takes a length: how many of its bytes or elements cost as much as a `nop`.
pub(super) const fn items_for_a_nop(operator: &Operator<'_>) -> Option<i32> {
    match operator {
        Operator::MemoryCopy { .. } | Operator::MemoryFill { .. } | Operator::MemoryInit { .. } => Some(256),
        Operator::TableFill { .. } => Some(32),
        Operator::TableCopy { .. } | Operator::TableInit { .. } => Some(8),
        _ => None,
    }
}
