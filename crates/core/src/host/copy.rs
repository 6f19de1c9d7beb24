//! Copies of a host, for runs that share their beginning.

use super::Host;
use super::process::Process;

impl Host {
    /// A copy that goes on by itself; `None` if its replica can't be copied.
    pub(crate) fn copy(&self) -> Option<Self> {
        let process = match &self.process {
            Some(process) => Some(process.copy()?),
            None => None,
        };
        Some(Self {
            process,
            disk: self.disk.clone(),
            effects: self.effects.clone(),
            state_costs: self.state_costs.clone(),
            settings: self.settings.clone(),
            backlog: self.backlog.clone(),
            cpu: self.cpu.clone(),
            ..*self
        })
    }
}

impl Process {
    fn copy(&self) -> Option<Self> {
        Some(Self {
            replica: self.replica.copy()?,
            log: self.log.clone(),
            state: self.state.clone(),
            deferred: self.deferred.clone(),
            forwarding: self.forwarding.clone(),
            serial: self.serial.clone(),
            snapshot: self.snapshot.clone(),
            requests: self.requests.clone(),
            reads: self.reads.clone(),
            held: self.held.clone(),
            calls: self.calls.clone(),
            breakers: self.breakers.clone(),
            dropping_since: self.dropping_since.clone(),
            unanswered: self.unanswered.clone(),
            reply: Vec::new(),
            ..*self
        })
    }
}
