//! The lines of Consul, Nomad and Vault. Those of Raft are from `raft.go` and `replication.go` of HashiCorp's
//! library, which has values in fields since 1.1.2, and in sentences before.

use super::entry::Entry;
use super::meaning::Meaning;
use crate::diagnosis::System;
use crate::event::Fact;
use crate::text::scan;
use crate::time::Span;

/// `ErrEnqueueTimeout` of the library.
pub(super) const QUEUE_TIMEOUT: &str = "timed out enqueuing operation";

/// What an entry says, if it is of one of these programs.
pub(super) fn meaning<'a>(entry: &'a Entry<'_>) -> Option<Meaning<'a>> {
    let (module, message) = (&*entry.module, &*entry.message);
    let system = match module.split('.').next()? {
        "agent" if module.starts_with("agent.server") => System::Consul,
        "agent" if module.starts_with("agent.client") => return None,
        "consul" => System::Consul,
        "nomad" => System::Nomad,
        "storage" | "ha" | "core" | "expiration" | "rollback" | "identity" | "secrets" => System::Vault,
        "agent" | "raft" | "raft-net" | "serf" | "memberlist" | "http" | "worker" | "yamux" => {
            System::HashiCorp
        }
        _ if module.ends_with("raft") || message.starts_with("raft: ") => System::HashiCorp,
        _ => return None,
    };
    let mut meaning = Meaning::new(system);
    if module.ends_with("raft") || message.starts_with("raft: ") {
        let message = message.strip_prefix("raft: ").unwrap_or(message);
        meaning.settings.pre_vote = message.starts_with("pre-vote").then_some(true);
        roles(entry, message, &mut meaning).or_else(|| peers(entry, message, &mut meaning));
    } else {
        server(entry, &mut meaning);
    }
    Some(meaning)
}

fn begins(text: &str, words: &str) -> bool {
    text.as_bytes().get(..words.len()).is_some_and(|start| start.eq_ignore_ascii_case(words.as_bytes()))
}

/// Lines about the member's role.
fn roles<'a>(entry: &'a Entry<'_>, message: &'a str, meaning: &mut Meaning<'a>) -> Option<()> {
    let field = |keys: &[&str]| keys.iter().find_map(|key| entry.field(key));
    // In JSON the member is an empty object, so these lines don't say whose they are.
    let node = field(&["node", "follower", "leader"]).and_then(|node| scan(node, "Node at * ["));
    let sentence = scan(message, "Node at * [*] ");
    meaning.own = node.map(|[own]| own).or(sentence.map(|[own, _]| own));
    let text = sentence.and_then(|_| message.split_once("] ")).map_or(message, |(_, text)| text);
    let term = || field(&["term"]).or(scan(text, "* in term *").map(|[_, term]| term))?.parse().ok();
    if begins(text, "entering candidate state") {
        // The oldest versions log no term.
        meaning.add(Fact::Campaigned(term().unwrap_or(0)), None)
    } else if begins(text, "election won") {
        meaning.add(Fact::Won(term()), None)
    } else if begins(text, "entering leader state") {
        meaning.add(Fact::Won(None), None)
    } else if begins(text, "entering follower state") {
        meaning.add(Fact::Follower(None), None);
        let leader = field(&["leader-address", "leader"]).or(scan(text, "*(Leader: \"*\"").map(|[_, it]| it));
        let leader = known(leader, field(&["leader-id"]), meaning)?;
        meaning.add(Fact::Believes, Some(leader))
    } else if begins(text, "heartbeat timeout") && text.contains("starting election") {
        let leader =
            field(&["last-leader-addr", "last-leader"]).or(scan(text, "* from \"*\"").map(|[_, it]| it));
        meaning.add(Fact::TimedOut, None);
        let leader = known(leader, field(&["last-leader-id"]), meaning)?;
        meaning.add(Fact::Lost, Some(leader))
    } else if begins(text, "election timeout reached") {
        meaning.add(Fact::TimedOut, None)
    } else if begins(text, "failed to contact quorum") {
        meaning.add(Fact::NoQuorum, None)
    } else if begins(text, "removed ourself") {
        meaning.add(Fact::Removed, None)
    } else if begins(text, "initial configuration") {
        for server in field(&["servers"]).unwrap_or(text).split("Suffrage:") {
            scan(server, "* ID:* Address:*}")
                .and_then(|[_, id, address]| known(Some(address), Some(id), meaning));
        }
        meaning.add(Fact::Started, None)
    } else {
        None
    }
}

/// Lines about other members.
fn peers<'a>(entry: &'a Entry<'_>, text: &'a str, meaning: &mut Meaning<'a>) -> Option<()> {
    let field = |keys: &[&str]| keys.iter().find_map(|key| entry.field(key));
    if begins(text, "rejecting") && text.contains("since we have a leader") {
        let sentence = scan(text, "* from * since we have a leader: *");
        let leader = field(&["leader"]).or(sentence.map(|[_, _, leader]| leader));
        meaning.add(Fact::Refused, field(&["from"]).or(sentence.map(|[_, candidate, _]| candidate)));
        let leader = known(leader, field(&["leader-id"]), meaning)?;
        return meaning.add(Fact::Believes, Some(leader));
    } else if begins(text, "failed to contact") {
        let sentence = scan(text, "Failed to contact * in *");
        let [peer, time] = sentence.or_else(|| Some([field(&["server-id"])?, field(&["time"])?]))?;
        return meaning.add(Fact::Unheard(Span::parse(time, 1e-9)?), Some(peer));
    }
    // A peer is written as its address, or as `{Voter ID ADDRESS}`.
    let in_braces = || scan(text, "*{*}").map(|[_, server]| server);
    let in_sentence = || scan(text, "Failed to * to *").map(|[_, address]| address);
    let peer = field(&["peer", "target"]).or_else(in_braces).or_else(in_sentence)?;
    let mut words = peer.trim_matches(['{', '}']).rsplit(' ');
    let (address, id) = (words.next(), words.next());
    let peer = known(address, id, meaning)?;
    if text.contains("has newer term") {
        meaning.add(Fact::Overtaken(None), Some(peer))
    } else {
        let failure = Fact::of_connection(field(&["error"]).unwrap_or(text));
        meaning.add(failure.or(id.map(|_| Fact::Alive))?, Some(peer))
    }
}

/// The address of a server. Notes its id, which in Vault is often a name.
fn known<'a>(address: Option<&'a str>, id: Option<&'a str>, meaning: &mut Meaning<'a>) -> Option<&'a str> {
    let address = address.filter(|address| !address.is_empty())?;
    if let Some(id) = id {
        let is_random = id.len() == 36 && id.matches('-').count() == 4;
        if is_random {
            meaning.alias(id, address)
        } else {
            meaning.alias(address, id)
        };
    }
    Some(address)
}

/// Lines of the programs around Raft.
fn server<'a>(entry: &'a Entry<'_>, meaning: &mut Meaning<'a>) -> Option<()> {
    const STOPS: [&str; 5] = [
        "shutting down server",
        "server starting leave",
        "gracefully shutting down agent",
        "requesting shutdown",
        "marked as sealed",
    ];
    let text = &*entry.message;
    if begins(text, "new leader elected") {
        let leader = entry.field("payload").or(scan(text, "New leader elected: *").map(|[name]| name))?;
        meaning.add(Fact::Announced, Some(leader))
    } else if text.contains(QUEUE_TIMEOUT)
        || entry.fields.get("error").is_some_and(|it| it.contains(QUEUE_TIMEOUT))
    {
        meaning.add(Fact::WriteTimedOut, None)
    } else if STOPS.iter().any(|words| begins(text, words)) {
        meaning.add(Fact::Stopping, None)
    } else if begins(text, "adding LAN server") || begins(text, "adding server") {
        let [name, address] = scan(entry.field("server").unwrap_or(text), "* (Addr: *)")?;
        meaning.alias(address.trim_start_matches("tcp/"), name.rsplit(' ').next()?)
    } else {
        let [name] = scan(text, "serf: EventMemberJoin: *")?;
        meaning.joined = Some(name).filter(|_| !entry.module.ends_with("wan"));
        None
    }
}
