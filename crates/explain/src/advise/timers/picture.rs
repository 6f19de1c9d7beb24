//! A chart of the settings that were tried. Each is a dot, placed by its two costs: the time without a leader
//! after a crash, and the needless leader changes without faults.
//!
//! A line connects the *front*: the settings that no other beats in both costs.

use super::advice::{Advice, OfSetting};
use super::text::timeout;
use crate::remedy::timers::costs::rate;
use maud::{Html, html};
use squall_core::collections::SharedSort;
use squall_render::html::{Dot, Look, scatter};
use squall_render::times::short_mean;

/// The chart as HTML, with a caption.
pub(super) fn picture(advice: &Advice) -> Html {
    // The important settings are drawn last, on top.
    let mut settings: Vec<&OfSetting> = advice.settings.iter().collect();
    settings.sort_shared_by_key(|results| (results.is_present, results.on_front));
    let dots: Vec<Dot> = settings.into_iter().map(|results| dot(results, advice)).collect();

    // A front of one setting has no line to explain.
    let front = match advice.front().len() {
        0 | 1 => "One setting is better than all above it and to its right.",
        _ => "The line connects the best trade-offs; settings above it and to its right are worse.",
    };
    let caption = format!(
        "{} settings by their time without a leader after a crash, and by needless leader changes in an hour \
         without faults. {front} The table below has the numbers.",
        advice.settings.len()
    );

    let id = "settings";
    let title = "The settings and their costs";
    let axes = ("mean time without a leader after a crash", "needless leader changes in an hour");
    html! {
        (scatter((id, title, &caption), axes, &dots))
        p.faint { (caption) }
    }
}

/// The dot for the results of one setting.
fn dot(results: &OfSetting, advice: &Advice) -> Dot {
    let look = if results.is_present {
        Look::Marked
    } else if results.on_front {
        Look::Front
    } else {
        Look::Other
    };

    // Only the settings that the text speaks of get a label.
    let mut labels = Vec::new();
    if results.is_present {
        labels.push("present");
    }
    if results.is_advised {
        labels.push("advised");
    }
    if advice.by_rule().is_some_and(|best| best.setting == results.setting) {
        labels.push("best by the rule");
    }

    let about = format!(
        "heartbeat {}, timeouts {}: {} without a leader, {} needless changes in an hour",
        results.setting.heartbeat,
        timeout(results.setting),
        short_mean(results.without_ns),
        rate(results.needless_per_hour)
    );
    let time_interval = results.without_interval.map(|interval| (interval.low, interval.high));
    Dot {
        time: (results.without_ns, time_interval),
        rate: results.needless_per_hour,
        on_line: results.on_front,
        look,
        about,
        name: labels.join(", "),
    }
}
