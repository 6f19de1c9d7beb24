//! The premises of expectations. One that can never hold would waive them in every run.

use super::setting::Setting;
use super::triggers::check_count;
use crate::scenario::notes::Notes;
use crate::scenario::path::Path;

use squall_core::plan::Premise;
use squall_core::time::Time;

pub(super) fn check(premises: &[Premise], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let list = Path::Root.field("assume");

    for (place, &Premise { nodes, state, during }) in premises.iter().enumerate() {
        let path = list.item(place);
        check_count(&path, (state, Some(nodes)), (None, None), setting, notes);

        let (from, to) = during;
        if from >= to {
            let message = format!("the period from {from} to {to} is empty");
            notes.error(&path.field("during"), message, "write two times of the run, the earlier one first");
        } else if from >= Time::ZERO + setting.run {
            let message = format!("the period begins at {from}, but the run ends at {}", setting.run);
            notes.error(&path.field("during"), message, "let it begin earlier, or lengthen `duration`");
        }
    }
}
