//! What an instance is once it is initialised, so that others need not do that again: the changed pages of its memory, and its globals.
//!
//! Globals can be read and set only if they are exported, so the module gets exports for all that change.

use super::code::Rewriter;
use super::limits::FUEL;
use wasm_encoder::{
    CodeSection, ConstExpr, ExportKind, ExportSection, GlobalSection, GlobalType, Module, RawSection, ValType,
};
use wasmparser::{ExternalKind, Import, ImportSectionReader, Parser, Payload, TypeRef};
use wasmtime::{Error, Global, Instance, Memory, Result, Store, Val};

/// The name under which a module exports its fuel.
pub(super) const FUEL_EXPORT: &str = "squall_fuel";

/// The pieces in which a memory is compared: pages of the machine.
const PIECE: usize = 1 << 12;

/// The size of a page of a module's memory.
const PAGE: usize = 1 << 16;

/// An initialised instance.
pub(super) struct Image {
    /// The size of its memory.
    pages: u64,
    /// What its memory holds otherwise than that of a new instance, by its places.
    changes: Vec<(usize, Vec<u8>)>,
    globals: Vec<Val>,
}

impl Image {
    /// What became of an instance whose memory held this when it was new.
    pub(super) fn of<T>(store: &mut Store<T>, (instance, memory): (&Instance, &Memory), new: &[u8]) -> Self {
        let now = memory.data(&*store);
        let pages = (now.len() / PAGE) as u64;
        let mut changes: Vec<(usize, Vec<u8>)> = Vec::new();
        for (number, piece) in now.chunks(PIECE).enumerate() {
            let at = number * PIECE;
            let is_same = match new.get(at..at + piece.len()) {
                Some(before) => before == piece,
                None => piece.iter().all(|byte| *byte == 0),
            };
            match changes.last_mut() {
                _ if is_same => {}
                Some((start, bytes)) if *start + bytes.len() == at => bytes.extend_from_slice(piece),
                _ => changes.push((at, piece.to_vec())),
            }
        }
        let globals = exposed_globals(store, instance);
        let globals = globals.iter().map(|global| global.get(&mut *store)).collect();
        Self { pages, changes, globals }
    }

    /// Makes a new instance into this one.
    ///
    /// # Errors
    /// If it may not have so much memory.
    pub(super) fn put<T>(&self, store: &mut Store<T>, instance: &Instance, memory: &Memory) -> Result<()> {
        let more = self.pages - memory.size(&*store);
        memory.grow(&mut *store, more)?;
        let bytes = memory.data_mut(&mut *store);
        for (at, changed) in &self.changes {
            bytes[*at..*at + changed.len()].copy_from_slice(changed);
        }
        for (global, value) in exposed_globals(store, instance).iter().zip(&self.globals) {
            global.set(&mut *store, *value)?;
        }
        Ok(())
    }
}

fn name_of(global: usize) -> String {
    format!("squall_global_{global}")
}

fn exposed_globals<T>(store: &mut Store<T>, instance: &Instance) -> Vec<Global> {
    (0..).map_while(|number| instance.get_global(&mut *store, &name_of(number))).collect()
}

/// The module with fuel, rewritten functions, and exports for all its globals that change.
///
/// # Errors
/// If it is no module.
pub(super) fn prepared(bytes: &[u8]) -> Result<Vec<u8>> {
    let (mut module, mut globals, mut code) = (Module::new(), GlobalSection::new(), CodeSection::new());
    let (mut changing, mut imported, mut functions, mut rewriter) = (Vec::new(), 0, 0, None);
    for payload in Parser::new(0).parse_all(bytes) {
        match payload? {
            Payload::GlobalSection(all) => {
                for global in all.into_iter_with_offsets() {
                    let (start, global) = global?;
                    changing.extend(global.ty.mutable.then_some(globals.len()));
                    globals.raw(&bytes[start..global.init_expr.get_binary_reader().range().end]);
                }
            }
            Payload::ExportSection(all) => {
                let mut exports = ExportSection::new();
                for export in all {
                    let export = export?;
                    exports.export(export.name, kind(export.kind)?, export.index);
                }
                for (number, global) in changing.iter().enumerate() {
                    exports.export(&name_of(number), ExportKind::Global, *global);
                }
                exports.export(FUEL_EXPORT, ExportKind::Global, globals.len());
                rewriter = Some(Rewriter::new(bytes, globals.len())?);
                let fuel = GlobalType { val_type: ValType::I32, mutable: true, shared: false };
                module.section(globals.global(fuel, &ConstExpr::i32_const(FUEL))).section(&exports);
            }
            Payload::CodeSectionStart { count, .. } => functions = count,
            Payload::CodeSectionEntry(body) => {
                let rewriter = rewriter.as_ref().ok_or_else(|| Error::msg("it exports nothing"))?;
                code.raw(&rewriter.rewrite(bytes, imported + code.len(), &body)?);
                if code.len() == functions {
                    module.section(&code);
                }
            }
            other => {
                if let Payload::ImportSection(all) = &other {
                    imported = count_functions(all.clone())?;
                }
                if let Some((id, range)) = other.as_section() {
                    module.section(&RawSection { id, data: &bytes[range] });
                }
            }
        }
    }
    Ok(module.finish())
}

/// The number of imports, which all have to be functions.
fn count_functions(imports: ImportSectionReader<'_>) -> Result<u32> {
    imports.into_imports().try_fold(0, |count, import| match import? {
        Import { ty: TypeRef::Func(_), .. } => Ok(count + 1),
        Import { name, .. } => Err(Error::msg(format!("it imports `{name}`, which is no function"))),
    })
}

fn kind(of: ExternalKind) -> Result<ExportKind> {
    match of {
        ExternalKind::Func => Ok(ExportKind::Func),
        ExternalKind::Table => Ok(ExportKind::Table),
        ExternalKind::Memory => Ok(ExportKind::Memory),
        ExternalKind::Global => Ok(ExportKind::Global),
        other => Err(Error::msg(format!("it exports a {other:?}, which Squall has no use for"))),
    }
}
