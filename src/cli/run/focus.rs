//! The option `--focus`: which records to show.

use crate::cli::Failure;
use squall_core::ids::{Address, ClientId, NodeId, RecordId};
use squall_core::plan::Plan;
use squall_core::trace::{Causes, Condition, Focus, Story};
use squall_language::scenario::nearest;
use squall_runner::Run;
use std::num::NonZeroU64;

/// Parses the values of `--focus` for a run of this plan.
pub(super) fn parse(texts: &[String], plan: &Plan) -> Result<Focus, Failure> {
    let condition = |text: &String| {
        condition(text, plan).map_err(|why| Failure::bad_input(format!("--focus {text}: {why}")))
    };
    Ok(Focus { conditions: texts.iter().map(condition).collect::<Result<_, _>>()? })
}

fn condition(text: &str, plan: &Plan) -> Result<Condition, String> {
    let form = "write node=3, link=1-2, link=1>2, kind=RequestVote or record=120";
    let (what, which) = text.split_once('=').ok_or(form)?;
    match what.trim() {
        "node" => address(which, plan).map(Condition::Of),
        "link" => {
            let one_way = which.split_once('>');
            let ends = one_way.or_else(|| which.split_once('-'));
            let (a, b) = ends.ok_or("write link=1-2, or link=1>2 for one way")?;
            match (address(a, plan)?, address(b, plan)?) {
                (a, b) if a == b => Err("a link needs two different ends".into()),
                (from, to) if one_way.is_some() => Ok(Condition::OneWay(from, to)),
                (a, b) => Ok(Condition::BothWays(a, b)),
            }
        }
        "kind" => kinds(which.trim()).map(Condition::Kinds),
        "record" => story(which.trim(), plan).map(Condition::Told),
        other => Err(match nearest(other, &["node", "link", "kind", "record"]) {
            Some(meant) => format!("there is no `{other}`\nhelp: did you mean `{meant}`?"),
            None => format!("there is no `{other}`\nhelp: {form}"),
        }),
    }
}

/// The causes and effects of a record such as `120` or `#120`. Runs the plan to find them.
fn story(text: &str, plan: &Plan) -> Result<Story, String> {
    let number = text.strip_prefix('#').unwrap_or(text);
    let number: NonZeroU64 =
        number.parse().map_err(|_| format!("`{text}` is not the number of a record, such as 120"))?;
    let mut causes = Causes::of(RecordId(number));
    // After a panic the records up to it count.
    let _ = Run::new(plan).watch(&mut causes);
    causes.story().ok_or_else(|| format!("this run has fewer than {number} records"))
}

/// A node such as `3` or `n3`, or a client such as `c1`.
fn address(text: &str, plan: &Plan) -> Result<Address, String> {
    let text = text.trim();
    let clients = plan.clients.as_ref().map_or(0, |clients| clients.count);
    let (digits, most, noun) = match text.strip_prefix('c') {
        Some(digits) => (digits, clients, "client"),
        None => (text.strip_prefix('n').unwrap_or(text), plan.cluster.nodes(), "node"),
    };
    let number: u32 = digits
        .parse()
        .map_err(|_| format!("`{text}` is neither a node, such as 3, nor a client, such as c1"))?;
    match number {
        1.. if number <= most && noun == "client" => Ok(ClientId(number).into()),
        1.. if number <= most => Ok(NodeId(number).into()),
        _ if most == 0 => Err(format!("there is no {noun} in this scenario")),
        _ => Err(format!("there is no {noun} {number}\nhelp: {noun}s are numbered from 1 to {most}")),
    }
}

/// The kinds of message with this name, or all that contain it: `vote` means requests and answers.
fn kinds(text: &str) -> Result<[u64; 4], String> {
    let all = squall_runner::kind_names();
    let wanted = text.to_ascii_lowercase();
    let of = |fits: &dyn Fn(&str) -> bool| {
        let fitting = all.iter().filter(|(_, name)| fits(&name.to_ascii_lowercase()));
        let mut kinds = [0; 4];
        fitting.for_each(|(kind, _)| kinds[usize::from(*kind) / 64] |= 1 << (kind % 64));
        kinds
    };
    let exact = of(&|name| name == wanted);
    let kinds =
        if exact == [0; 4] { of(&|name| !wanted.is_empty() && name.contains(&wanted)) } else { exact };
    if kinds != [0; 4] {
        return Ok(kinds);
    }
    let names: Vec<&str> = all.iter().map(|(_, name)| *name).collect();
    let help = match nearest(text, &names) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => format!("the kinds are {}", names.join(", ")),
    };
    Err(format!("no kind of message is called `{text}`\nhelp: {help}"))
}
