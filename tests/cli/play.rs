//! `squall play` as a program and a server. `tests/page/play.js` tries its page.

use super::{exits, squall, stderr, written};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Stdio};

/// A server of this test's own. It ends with the test.
struct Server {
    process: Child,
    address: String,
}

impl Server {
    fn start(arguments: &[&str]) -> Self {
        let mut command = crate::common::program();
        command.args(["play", "--no-open"]).args(arguments).stdout(Stdio::piped()).stderr(Stdio::null());
        let (mut process, mut address) = (command.spawn().expect("it starts"), String::new());
        BufReader::new(process.stdout.take().expect("a pipe")).read_line(&mut address).expect("an address");
        Self { process, address: address.trim().to_owned() }
    }

    /// The response to a request in which `HOST` and `TOKEN` stand for those of the address.
    fn ask(&self, head: &str, body: &str) -> String {
        let ["http:", "", host, token, _] = self.address.split('/').collect::<Vec<_>>()[..] else {
            panic!("{}", self.address)
        };
        assert!(host.starts_with("127.0.0.1:"), "{host}");
        let head = head.replace("HOST", host).replace("TOKEN", token).replace('\n', "\r\n");
        let (mut stream, mut response) = (TcpStream::connect(host).expect("it listens"), String::new());
        write!(stream, "{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).expect("sent");
        stream.read_to_string(&mut response).expect("a response");
        response
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

const QUESTION: &str = "POST /TOKEN/run HTTP/1.1\nHost: HOST\nOrigin: http://HOST";

#[test]
fn the_server_takes_the_usual_port_unless_that_is_busy() {
    const USUAL: &str = "127.0.0.1:27238";

    // The server of another test may hold the port, and release it at any moment.
    let is_usual_or_busy = |_| {
        let server = Server::start(&[]);
        server.address.contains(USUAL) || TcpListener::bind(USUAL).is_err()
    };
    assert!((0..5).any(is_usual_or_busy));

    for server in [Server::start(&[]), Server::start(&[])] {
        assert!(server.ask("GET /TOKEN/ HTTP/1.1\nHost: HOST", "").starts_with("HTTP/1.1 200"));
    }
}

#[test]
fn the_server_answers_only_its_own_page() {
    let server = Server::start(&[]);
    for (head, status) in [
        ("GET /TOKEN/ HTTP/1.1\nHost: HOST", "200"),
        (QUESTION, "200"),
        ("GET /TOKEN/?from=editor/1 HTTP/1.1\nHost: localhost:8080", "200"),
        ("GET /TOKEN/ HTTP/1.1\nHost: [::1]", "200"),
        ("GET /TOKEN HTTP/1.1\nHost: HOST", "302"),
        ("POST /TOKEN/run HTTP/1.1\nHost: localhost:8080\nOrigin: http://localhost:8080", "200"),
        ("POST /TOKEN/run HTTP/1.1\nHost: localhost:8080\nOrigin: http://localhost:8081", "403"),
        ("GET /TOKEN/ HTTP/1.1\nHost: localhost.example.invalid:8080", "403"),
        ("GET /wrong HTTP/1.1\nHost: HOST", "403"),
        ("GET / HTTP/1.1\nHost: HOST", "403"),
        ("GET // HTTP/1.1\nHost: HOST", "403"),
        ("GET /00000000000000000000000000000000/ HTTP/1.1\nHost: HOST", "403"),
        ("GET /TOKEN/ HTTP/1.1\nHost: example.invalid", "403"),
        ("GET /TOKEN/ HTTP/1.1", "403"),
        ("POST /TOKEN/run HTTP/1.1\nHost: HOST", "403"),
        ("POST /TOKEN/run HTTP/1.1\nHost: HOST\nOrigin: http://example.invalid", "403"),
        ("GET /TOKEN/Cargo.toml HTTP/1.1\nHost: HOST", "404"),
        (&format!("{QUESTION}\nContent-Length: 99999999999"), "413"),
        ("hello", "400"),
    ] {
        let response = server.ask(head, "{}");
        assert!(response.starts_with(&format!("HTTP/1.1 {status} ")), "{head}: {response:.80}");
    }
    let other = Server::start(&[]);
    assert_ne!(server.address.rsplit('/').nth(1), other.address.rsplit('/').nth(1), "each has its own token");
}

#[test]
fn the_port_can_be_chosen_unless_it_is_taken() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = listener.local_addr().expect("an address").port().to_string();
    let output = squall(["play", "--no-open", "--port", &port]);
    exits(&output, 2);
    assert!(stderr(&output).contains("choose another port"), "{}", stderr(&output));

    drop(listener);
    let server = Server::start(&["--port", &port]);
    assert!(server.address.starts_with(&format!("http://127.0.0.1:{port}/")), "{}", server.address);
}

#[test]
fn a_scenario_from_the_page_names_no_module() {
    let scenario =
        r#"(format: 1, name: "a", duration: "1s", cluster: (voters: 1, implementation: Guest("a.wasm")))"#;
    let response = Server::start(&[]).ask(QUESTION, &format!(r#"{{"scenario": {scenario:?}}}"#));
    assert!(response.contains("can't name a module"), "{response}");
}

#[test]
#[ignore = "adapters"]
fn another_implementation_gets_the_digest_of_its_run() {
    let response = Server::start(&["cold-start", "--implementation", "RaftRs"]).ask(QUESTION, "{}");
    let run = super::stdout(&squall(["run", "cold-start", "--implementation", "RaftRs"]));
    assert!(response.contains(&format!(r#""digest":"{}""#, super::digest(&run))));
    assert!(response.contains("implementation: RaftRs") && response.contains(r#""lessons":[]"#));
}

#[test]
fn a_link_is_passed_on_to_the_page() {
    let server = Server::start(&["https://example.invalid/raft/#lesson=2&t=0.5s"]);
    assert!(server.address.ends_with("/#lesson=2&t=0.5s"), "{}", server.address);
}

#[test]
fn what_cannot_be_played_is_refused_at_once() {
    let (_folder, long) = written(r#"(format: 1, name: "long", duration: "2h", cluster: (voters: 3))"#);
    for (argument, words) in
        [(&*long, "takes at most 3600"), ("https://example.invalid/", "holds no scenario")]
    {
        let output = squall(["play", "--no-open", argument]);
        exits(&output, 2);
        assert!(stderr(&output).contains(words), "{}", stderr(&output));
    }
}
