//! A chart of the settings.

use super::advice::{Advice, OfSetting};
use super::text::{rate, timeout};
use crate::render::html::{Dot, Look, scatter};
use crate::render::times::short_mean;
use maud::{Markup, html};
use squall_core::collections::SharedSort;

/// All settings by their two costs.
pub(super) fn picture(advice: &Advice) -> Markup {
    let best = advice.by_rule();
    let mut settings: Vec<&OfSetting> = advice.settings.iter().collect();
    // The important ones are drawn last, on top.
    settings.sort_shared_by_key(|it| (it.is_present, it.on_front));
    let dots: Vec<Dot> =
        settings.into_iter().map(|it| dot(it, best.is_some_and(|best| best.setting == it.setting))).collect();
    let front = match advice.front().len() {
        0 | 1 => "One setting is better than all above it and to its right.",
        _ => "The line connects the best trade-offs; settings above it and to its right are worse.",
    };
    let about = format!(
        "{} settings by their time without a leader after a crash, and by needless leader changes in an hour without faults. {front} The \
         table below has the numbers.",
        advice.settings.len()
    );
    let axes = ("mean time without a leader after a crash", "needless leader changes in an hour");
    html! {
        (scatter(("settings", "The settings and their costs", &about), axes, &dots))
        p.faint { (about) }
    }
}

fn dot(it: &OfSetting, is_best_by_rule: bool) -> Dot {
    let look = match (it.is_present, it.on_front) {
        (true, _) => Look::Marked,
        (false, true) => Look::Front,
        (false, false) => Look::Other,
    };
    let names =
        [(it.is_present, "present"), (it.is_advised, "advised"), (is_best_by_rule, "best by the rule")];
    let name: Vec<&str> = names.iter().filter(|(is, _)| *is).map(|(_, name)| *name).collect();
    let about = format!(
        "heartbeat {}, timeouts {}: {} without a leader, {} needless changes in an hour",
        it.setting.heartbeat,
        timeout(it.setting),
        short_mean(it.without_ns),
        rate(it.needless_per_hour)
    );
    Dot {
        time: (it.without_ns, it.without_interval.map(|it| (it.low, it.high))),
        rate: it.needless_per_hour,
        on_line: it.on_front,
        look,
        about,
        name: name.join(", "),
    }
}
