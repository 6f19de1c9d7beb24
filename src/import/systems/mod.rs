//! What the settings of each system mean, with the defaults and limits of its source code.

mod etcd;
mod hashicorp;
mod tikv;

use super::Mistake;
use super::draft::Server;
use super::settings::{Settings, Value};
use squall_core::plan::System;
use squall_core::time::Duration;

/// Takes the settings of one server that Squall can simulate.
pub(super) fn server(system: System, settings: &mut Settings) -> Result<Server, Mistake> {
    match system {
        System::Consul => hashicorp::consul(settings),
        System::Nomad => hashicorp::nomad(settings),
        System::Vault => hashicorp::vault(settings),
        System::Tikv => tikv::tikv(settings),
        System::Pd => etcd::pd(settings),
        _ => etcd::etcd(settings),
    }
}

/// Takes a time with its unit.
fn time(settings: &mut Settings, key: &str, default: Duration) -> Result<Value<Duration>, Mistake> {
    let range = Duration::from_millis(1)..=Duration::from_secs(86_400);
    settings.value(key, default, "a time with its unit, such as \"500ms\" or \"2s\"", |text| {
        text.parse().ok().filter(|it| range.contains(it))
    })
}

/// Takes a number of servers; `None` if it is not set or 0.
fn count(settings: &mut Settings, key: &str) -> Result<Option<Value<u64>>, Mistake> {
    Ok(Some(settings.number(key, 0, 0..=255)?).filter(|it| it.value > 0))
}
