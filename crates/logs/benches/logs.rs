//! Time and memory for a gigabyte of etcd's logs, and for ten. The logs are made while they are read, which
//! counts towards the time: 20 warnings a second, and an election every ten minutes.
//!
//! `cargo bench -p squall-logs --profile release`

use std::io::{self, BufRead, Read, Write};
use std::time::Instant;

const IDS: [&str; 2] = ["8e9e05c52164694d", "91bc3c398fb3c146"];

/// The endless log of a cluster, as `kubectl logs --prefix` writes it.
#[derive(Default)]
struct Log {
    second: u64,
    ready: io::Cursor<Vec<u8>>,
}

impl Log {
    fn write_second(&self, to: &mut Vec<u8>) -> io::Result<()> {
        let term = self.second / 600 + 2;
        let (new, old) = ((term % 2) as usize, 1 - (term % 2) as usize);
        let mut line = |member: usize, millis: u64, message: std::fmt::Arguments<'_>| {
            let time = 1_767_600_000 + self.second;
            write!(to, r#"[pod/etcd-{member}/etcd] {{"level":"warn","ts":{time}.{millis:03},"#)?;
            writeln!(to, r#""caller":"etcdserver/util.go:170","msg":{message}}}"#)
        };
        if self.second.is_multiple_of(600) {
            line(new, 1, format_args!(r#""{} is starting a new election at term {}""#, IDS[new], term - 1))?;
            line(new, 2, format_args!(r#""{} became leader at term {term}""#, IDS[new]))?;
            line(
                old,
                3,
                format_args!(r#""raft.node: {} elected leader {} at term {term}""#, IDS[old], IDS[new]),
            )?;
            line(old, 4, format_args!(r#""slow fdatasync","took":"2.5s""#))?;
        }
        let warning = r#""apply request took too long","took":"131.5ms","expected-duration":"100ms","prefix":"read-only range ","request":"key:\"/registry/leases/kube-system/scheduler\" ","response":"range_response_count:1 size:489""#;
        (0..20).try_for_each(|at| line(at % 2, 5 + 50 * at as u64, format_args!("{warning}")))
    }
}

impl Read for Log {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if self.ready.fill_buf()?.is_empty() {
            let mut bytes = Vec::with_capacity(8 << 10);
            self.write_second(&mut bytes)?;
            (self.ready, self.second) = (io::Cursor::new(bytes), self.second + 1);
        }
        self.ready.read(into)
    }
}

/// The most memory that the process has had, on Linux.
fn peak() -> Option<String> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    Some(status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?.trim().to_owned())
}

#[expect(clippy::disallowed_methods, reason = "a benchmark measures the wall clock")]
fn main() -> Result<(), squall_logs::Unreadable> {
    for gigabytes in [1, 10] {
        let (start, mut logs) = (Instant::now(), squall_logs::Logs::default());
        logs.read("etcd.log", Log::default().take(gigabytes * 1_000_000_000))?;
        let outages: usize = logs.diagnose().clusters.iter().map(|cluster| cluster.outages.len()).sum();
        let (seconds, peak) = (start.elapsed().as_secs_f64(), peak().unwrap_or("unknown".into()));
        println!("{gigabytes:2} GB: {seconds:.1} s, {outages} outages, peak memory {peak}");
    }
    Ok(())
}
