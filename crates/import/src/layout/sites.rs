//! Writes zones as the sites of a scenario.

use super::super::settings::Settings;
use super::Host;
use super::zones::Zones;
use squall_logs::printable;

/// The latency from one site to another, and its origin. Within a site it is 1 to 5 ms by default.
const BETWEEN_ZONES: (&str, &str) =
    (r#"Uniform("2ms", "6ms")"#, "assumed: 1 ms more each way than within a site");
const BETWEEN_REGIONS: (&str, &str) = (r#"Uniform("30ms", "35ms")"#, "assumed: regions of one continent");

/// A site's name has at most 40 characters, which leaves room for a prefix and a number.
const LONGEST_NAME: usize = 30;

/// The site of the servers that have no zone, if others have one.
const NO_ZONE: &str = "no-zone";

/// The zones of a scenario's nodes.
pub(crate) struct Sites {
    label: String,
    place: String,
    sites: Vec<Site>,
}

struct Site {
    zone: Option<String>,
    name: String,
    nodes: Vec<usize>,
}

impl Sites {
    /// Takes the host of each node.
    pub(super) fn new(nodes: &[Host], Zones { label, place, .. }: &Zones, settings: &mut Settings) -> Self {
        let mut sites: Vec<Site> = Vec::new();
        for (host, node) in nodes.iter().zip(1..) {
            match sites.iter_mut().find(|site| site.zone == host.zone) {
                Some(site) => site.nodes.push(node),
                None => {
                    let name = free_name(host.zone.as_deref().unwrap_or(NO_ZONE), &sites);
                    sites.push(Site { zone: host.zone.clone(), name, nodes: vec![node] });
                }
            }
        }

        // The table of `squall fuzz` does not expect a cluster at one site to survive its loss.
        if let [Site { name, .. }] = &sites[..] {
            settings
                .warn(format!("{place}: all nodes are at the site {name}, so its loss stops the cluster"));
        }
        Self { label: label.clone(), place: place.clone(), sites }
    }

    /// The fields `sites` and `between` of `network`.
    pub(crate) fn fields(&self) -> String {
        let mut text = format!("// by the label {:?} at {}\nsites: [\n", self.label, printable(&self.place));
        for Site { zone, name, nodes } in &self.sites {
            if let Some(zone) = zone.as_ref().filter(|zone| *zone != name) {
                text += &format!("    // {zone:?}\n");
            }
            text += &format!("    (name: {name:?}, nodes: {nodes:?}),\n");
        }
        text += "],\n";
        if self.sites.len() == 1 {
            return text;
        }

        let is_far = ["region", "city"].contains(&self.label.as_str());
        let (latency, origin) = if is_far { BETWEEN_REGIONS } else { BETWEEN_ZONES };
        text += &format!("// {origin}. Put in half of your round trips.\nbetween: [\n");
        for (at, one) in self.sites.iter().enumerate() {
            for other in &self.sites[at + 1..] {
                text += &format!("    (sites: ({:?}, {:?}), latency: {latency}),\n", one.name, other.name);
            }
        }
        text + "],\n"
    }
}

/// A name for a zone that a scenario accepts, and that none of these sites has.
fn free_name(zone: &str, sites: &[Site]) -> String {
    let words = zone.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    let mut word = Vec::from_iter(words.filter(|word| !word.is_empty())).join("-");
    word.truncate(LONGEST_NAME);
    let word = word.trim_end_matches('-');

    // Numbers and these words mean nodes.
    let is_reserved = ["leader", "random"].contains(&word) || word.starts_with("follower");
    let name = match word.starts_with(char::is_alphabetic) && !is_reserved {
        true => word.to_owned(),
        false => format!("zone-{word}").trim_end_matches('-').to_owned(),
    };

    let mut names = [name.clone()].into_iter().chain((2..).map(|number| format!("{name}-{number}")));
    names.find(|name| sites.iter().all(|site| site.name != *name)).expect("the numbers have no end")
}
