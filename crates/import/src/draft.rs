//! Writes an imported cluster as a scenario, with the origin of each value above it.

use super::automation::{Cleanup, Rule};
use super::example_test::ExampleTest;
use super::layout::{ASSUMED, Layout};
use super::members::Member;
use super::recipe::{Recipe, Stretch};
use super::settings::{Settings, Value};
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_judges::format::wrap;
use std::fmt::Display;

/// The width of an item's text in the comment above the scenario.
const ITEM_WIDTH: usize = 74;

/// What the settings of one server say.
pub(super) struct Server {
    pub(super) voters: Option<Value<u64>>,
    /// Why there may be more voters than that.
    pub(super) doubt_about_voters: Option<&'static str>,
    /// Whether `voters` counts a list of members, which further servers don't join by themselves.
    pub(super) lists_members: bool,
    /// Whether its settings let it vote.
    pub(super) votes: bool,
    pub(super) heartbeat: Value<Duration>,
    pub(super) election_timeout: Value<(Duration, Duration)>,
    /// The shortest election timeout that the system has by default. The goal and the clients follow from
    /// it: a goal that grew with the imported timers could never show that they are too slow.
    pub(super) default_timeout: Duration,
    pub(super) pre_vote: Value<bool>,
    /// Whether its release has no pre-vote, and so refuses the setting for it.
    pub(super) predates_pre_vote: bool,
    /// Whether it has pre-vote only because Squall knows neither a setting for that nor its release.
    pub(super) assumes_pre_vote: bool,
    /// For how long its leader answers reads alone, if the system has a setting for that.
    pub(super) lease: Option<Value<Duration>>,
    /// Further fields of `raft`, which are the same for all nodes of a scenario.
    pub(super) options: Vec<Field>,
    /// The setting that turns fsync off, if one does.
    pub(super) without_fsync: Option<String>,
    /// The field `disk`, if Raft waits for its disk although the system's default is not to.
    pub(super) blocking_disk: Option<Field>,
    /// None unless it removes dead servers.
    pub(super) cleanup: Option<Value<Cleanup>>,
    /// Where the real system differs from the scenario.
    pub(super) differences: Vec<&'static str>,
}

/// A field of a scenario.
#[derive(Clone)]
pub(super) struct Field {
    text: String,
    origin: String,
}

impl Field {
    pub(super) fn new(name: &str, Value { value, origin }: Value<impl Display>) -> Self {
        Self { text: format!("{name}: {value}"), origin }
    }
}

/// Fields, each below a comment with its origin.
fn lines(fields: impl IntoIterator<Item = Field>) -> String {
    fields.into_iter().map(|field| format!("{}{},\n", prefixed("// ", &field.origin), field.text)).collect()
}

fn texts(fields: &[Field]) -> Vec<&str> {
    fields.iter().map(|field| field.text.as_str()).collect()
}

impl Server {
    pub(super) const fn new(
        heartbeat: Value<Duration>,
        election_timeout: Value<(Duration, Duration)>,
        default_timeout: Duration,
        pre_vote: Value<bool>,
    ) -> Self {
        Self {
            voters: None,
            doubt_about_voters: None,
            lists_members: false,
            votes: true,
            heartbeat,
            election_timeout,
            default_timeout,
            pre_vote,
            predates_pre_vote: false,
            assumes_pre_vote: false,
            lease: None,
            options: Vec::new(),
            without_fsync: None,
            blocking_disk: None,
            cleanup: None,
            differences: Vec::new(),
        }
    }

    /// The origins of its values that may be defaults.
    pub(super) fn origins_mut(&mut self) -> impl Iterator<Item = &mut String> {
        let lease = self.lease.as_mut().map(|lease| &mut lease.origin);
        let disk = self.blocking_disk.as_mut().map(|disk| &mut disk.origin);
        let timers =
            [&mut self.heartbeat.origin, &mut self.election_timeout.origin, &mut self.pre_vote.origin];
        timers.into_iter().chain(lease).chain(disk)
    }

    /// The fields in which a node can differ from the others.
    fn own_fields(&self) -> [Field; 3] {
        let (shortest, longest) = self.election_timeout.value;
        let field = |text: String, origin: &String| Field { text, origin: origin.clone() };
        [
            field(format!("heartbeat: \"{}\"", self.heartbeat.value), &self.heartbeat.origin),
            field(
                format!("election_timeout: (\"{shortest}\", \"{longest}\")"),
                &self.election_timeout.origin,
            ),
            Field::new("pre_vote", self.pre_vote.clone()),
        ]
    }

    /// Its fields that differ from those of another server.
    fn fields_unlike(&self, other: &Self) -> Vec<Field> {
        let pairs = self.own_fields().into_iter().zip(other.own_fields());
        pairs.filter(|(own, other)| own.text != other.text).map(|(own, _)| own).collect()
    }

    /// Whether two servers agree in all fields in which nodes can differ.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.heartbeat.value == other.heartbeat.value
            && self.election_timeout.value == other.election_timeout.value
            && self.pre_vote.value == other.pre_vote.value
    }

    fn shortest_timeout(&self) -> Duration {
        self.election_timeout.value.0
    }
}

/// A scenario in which the leader of these servers crashes.
pub(super) fn write(
    system: System,
    servers: &[(Member, Server)],
    layout: &Layout,
    patterns: &[String],
    settings: &mut Settings,
) -> String {
    let usual = most_common(servers);
    let network = match &layout.sites {
        Some(sites) => format!("\n        transport: Tcp,\n{}    ", prefixed("        ", &sites.fields())),
        None => "transport: Tcp".into(),
    };
    let cluster = cluster(system, servers, layout, raft_fields(system, servers, usual), patterns, settings);

    let client_timeout = usual.default_timeout;
    let rate = example_rate(usual.default_timeout);
    let test =
        ExampleTest::new(system, usual.default_timeout, usual.election_timeout.value.1, layout.voters.value);

    let rule = |Rule { text, origin, .. }: &Rule| Field {
        text: format!("({text}, automation: true)"),
        origin: origin.clone(),
    };
    let faults = list("faults", &(lost_flushes(usual).unwrap_or_default() + &test.faults));
    let rest =
        faults + &list("storm", &lines(settings.automation.iter().map(rule))) + &list("expect", &test.goal);

    // The head lists the warnings, so it is made after the steps that add some.
    let head = prefixed(
        "// ",
        &head(system, usual, "Network, disks, load and faults are examples. Put in your own.", settings),
    );
    let name = system.name();
    format!(
        r#"{head}(
    format: 1,
    name: "{}",
    about: "A cluster with the settings of {name}. Its leader loses power.",
    duration: "{}",
    cluster: (
{}    ),
    network: ({network}),
    clients: (count: 4, arrival: OpenLoop(rate: {rate}), timeout: "{client_timeout}"),
{})
"#,
        name.to_lowercase(),
        test.duration,
        prefixed("        ", &cluster),
        prefixed("    ", &rest)
    )
}

/// A field with a list of these lines; nothing if there are none.
fn list(name: &str, items: &str) -> String {
    if items.is_empty() { String::new() } else { format!("{name}: [\n{}],\n", prefixed("    ", items)) }
}

/// A recipe with the settings of these servers.
pub(super) fn adapt(
    recipe: Recipe,
    system: System,
    servers: &[(Member, Server)],
    mut layout: Layout,
    patterns: &[String],
    settings: &mut Settings,
) -> String {
    let usual = most_common(servers);
    let origin = format!("from the recipe {}", recipe.name);

    // The recipe's faults name nodes and wait for snapshots, so its voters and options prevail.
    warn_of_recipe(recipe, &layout, settings);
    let mut raft = raft_fields(system, servers, usual);
    for option in recipe.options() {
        raft.retain(|field| field.text.split(':').next() != option.split(':').next());
        raft.push(Field { text: option.into(), origin: origin.clone() });
    }
    layout.members.truncate(layout.voters.value.min(recipe.voters()) as usize);
    layout.voters = Value { value: recipe.voters(), origin: origin.clone() };
    layout.learners = None;
    let mut cluster = cluster(system, servers, &layout, raft, patterns, settings);
    cluster += &lines(recipe.roles().map(|text| Field { text, origin: origin.clone() }));

    let stretch = Stretch::new(usual.default_timeout, usual.shortest_timeout());
    let mut rest = format!("Network, load, faults and expectations are {origin}, which is written for etcd.");
    if !settings.automation.is_empty() {
        rest += " It has no probes, no removal of dead servers, and no loss of volumes.";
    }
    if stretch.goal > 1.0 {
        rest +=
            &format!(" To fit your system, its clients and its goal allow {} times as long.", stretch.goal);
    }
    if stretch.faults > 1.0 {
        rest += &format!(" To fit your election timeout, its faults are {} times as long.", stretch.faults);
    }
    let faults =
        lost_flushes(usual).map_or(String::new(), |lost| format!("\n{}", prefixed("        ", &lost)));
    prefixed("// ", &head(system, usual, &rest, settings))
        + &recipe.adapted(&prefixed("        ", &cluster), &faults, stretch)
}

/// Warns of all in which a recipe does not fit the cluster.
fn warn_of_recipe(recipe: Recipe, layout: &Layout, settings: &mut Settings) {
    let voters = &layout.voters;
    if voters.value != recipe.voters() && voters.origin != ASSUMED {
        settings.warn(format!(
            "the recipe has {} voters, and your cluster {}",
            recipe.voters(),
            voters.value
        ));
    }
    if layout.sites.is_some() || layout.learners.is_some() {
        settings.warn(
            "the recipe has its own nodes and network, so your zones and non-voting servers are left out. To \
             keep them, import without --recipe"
                .into(),
        );
    }
}

/// The fields of `cluster`.
fn cluster(
    system: System,
    servers: &[(Member, Server)],
    layout: &Layout,
    raft: Vec<Field>,
    patterns: &[String],
    settings: &mut Settings,
) -> String {
    let usual = most_common(servers);
    let nodes = nodes(servers, usual, layout, settings);

    let mut cluster = format!("like: {system:?},\n{}", lines([Field::new("voters", layout.voters.clone())]));
    cluster += &lines(layout.learners.clone().map(|learners| Field::new("learners", learners)));
    cluster += &format!("raft: (\n{}),\n{nodes}", prefixed("    ", &lines(raft)));
    cluster += &written_as(patterns);
    cluster += &lines(usual.blocking_disk.clone());

    // Without fsync a flush takes no time.
    let instant = |origin| Field::new("disk", Value { value: r#"(flush: Constant("0s"))"#, origin });
    cluster + &lines(usual.without_fsync.clone().map(instant))
}

/// The fault by which nothing becomes durable, if the server has fsync turned off.
fn lost_flushes(server: &Server) -> Option<String> {
    let origin = server.without_fsync.clone()?;
    Some(lines([Field { text: r#"(id: "no fsync", at: "0s", do: LoseFlush(All))"#.into(), origin }]))
}

/// The first of the servers whose timers and pre-vote are the most common.
pub(super) fn most_common(servers: &[(Member, Server)]) -> &Server {
    let count_alike = |server: &&Server| servers.iter().filter(|(_, other)| other.is_like(server)).count();

    // In a tie `max_by_key` takes the last, so the list is reversed.
    servers.iter().rev().map(|(_, server)| server).max_by_key(count_alike).expect("a server")
}

/// The fields of `raft`, which count for every node that has none of its own.
fn raft_fields(system: System, servers: &[(Member, Server)], usual: &Server) -> Vec<Field> {
    let mut fields: Vec<Field> = usual.own_fields().into();

    // A scenario has one lease for all nodes. The longest decides which changes of the timers are safe.
    let leases = servers.iter().filter_map(|(_, server)| server.lease.clone());
    if let Some(Value { value, origin }) = leases.max_by_key(|lease| lease.value) {
        fields.push(Field { text: format!("max_lease: \"{value}\""), origin });
    }
    fields.extend(usual.options.clone());

    let has_leases = !matches!(system, System::Etcd | System::Pd);
    let timeouts_differ =
        servers.iter().any(|(_, server)| server.shortest_timeout() != usual.shortest_timeout());
    if has_leases && timeouts_differ {
        let origin = "Squall's leases need equal election timeouts".into();
        fields.push(Field::new("read", Value { value: "Index", origin }));
    }
    fields
}

/// The operations per second of the example load. Slower systems have longer runs, and so get fewer.
fn example_rate(election_timeout: Duration) -> u64 {
    const IN_A_TIMEOUT: u64 = 50;
    let seconds = election_timeout.nanos() / Duration::from_secs(1).nanos();
    (IN_A_TIMEOUT / seconds.max(1)).max(1)
}

/// The field `written_as`, if there are patterns.
fn written_as(patterns: &[String]) -> String {
    if patterns.is_empty() {
        return String::new();
    }
    let items: String = patterns.iter().map(|pattern| format!("    {pattern:?},\n")).collect();
    format!(
        "// how you write and run your servers, for `squall advise` and `squall fuzz`\nwritten_as: [\n{items}],\n"
    )
}

/// The field `nodes`, if some servers differ from the usual one.
///
/// `usual` is the server whose settings the whole cluster gets. If only the second server lacks pre-vote, the
/// list has one item, with `node: 2` and `pre_vote: false`.
fn nodes(servers: &[(Member, Server)], usual: &Server, layout: &Layout, settings: &mut Settings) -> String {
    let mut items = String::new();
    for (&member, node) in layout.members.iter().zip(1..) {
        let (Member { place, .. }, server) = &servers[member];
        if texts(&server.options) != texts(&usual.options) || server.without_fsync != usual.without_fsync {
            settings.warn(format!(
                "{place}: only timers and pre-vote can differ between nodes, so this server's other settings \
                 are those of the rest"
            ));
        }

        if !server.is_like(usual) {
            let fields = format!(
                "// the server at {}\nnode: {node},\n{}",
                place.escape_debug(),
                lines(server.fields_unlike(usual))
            );
            items += &format!("(\n{}),\n", prefixed("    ", &fields));
        }
    }

    list("nodes", &items)
}

/// The text of the comment above the scenario: warnings, settings that were not imported, and where the real
/// cluster may differ. `rest` says where all that is no setting comes from.
fn head(system: System, usual: &Server, rest: &str, settings: &Settings) -> String {
    let item = |text: &str| format!("- {}\n", wrap(text, ITEM_WIDTH).trim_end().replace('\n', "\n  "));
    let mut head = format!("Made by `squall from` with the settings of {}.\n", system.name());
    if !settings.warnings.is_empty() {
        head += "\nWarnings:\n";
        head.extend(settings.warnings.iter().map(|warning| item(warning)));
    }

    let left = settings.left_over();
    if !left.is_empty() {
        head += "\nNot taken:\n";
        head.extend(left.iter().map(|key| item(&key.escape_debug().to_string())));
    }

    head += "\nWhere your cluster may differ:\n";
    head += &item(rest);
    head.extend(usual.differences.iter().copied().map(item));
    head
}

/// The lines of a text, each after a prefix.
fn prefixed(prefix: &str, text: &str) -> String {
    text.lines().map(|line| format!("{prefix}{line}").trim_end().to_owned() + "\n").collect()
}
