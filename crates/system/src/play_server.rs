//! The server of the live page. It has two addresses, `GET /TOKEN/` and `POST /TOKEN/run`, and touches no
//! file.
//!
//! Other users of the machine don't know the token. Other sites in the same browser fail by their `Origin`,
//! or by their `Host` if they point a name of their own at 127.0.0.1. The port in `Host` may be any, since a
//! tunnel has its own.

use squall_page::{Engine, Host, LONGEST_QUESTION};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::time::Duration;

/// A browser keeps the solved lessons for each port, so they are lost if the port changes.
const USUAL_PORT: u16 = 27238;

/// Number of connections served at a time. Browsers open up to six, and leave some of them idle.
const THREADS: usize = 12;

/// The stack of a thread, in bytes: enough for a guest.
const STACK: usize = 8 << 20;

/// The longest request line with its headers, in bytes. Other servers on 127.0.0.1 share their cookies with
/// this one.
const LONGEST_HEAD: u64 = 64 << 10;

/// How long a connection may be silent.
const PATIENCE: Duration = Duration::from_secs(5);

/// Answers the questions of the live page, on 127.0.0.1.
pub struct Server {
    listener: TcpListener,
    port: u16,
    /// The secret with which each path begins.
    token: String,
    engine: Engine,
}

/// The status line of a request that is not served.
type Refusal = &'static str;

enum Response {
    /// The type of the content, and the content.
    Content(&'static str, String),
    /// Leads to the address with its final slash, which the page needs to find `run`.
    Redirect,
}

impl Server {
    /// Listens on this port of 127.0.0.1. Without one it takes the usual port, or a free one if that is busy.
    pub fn bind(engine: Engine, port: Option<u16>) -> io::Result<Self> {
        let listen = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = port.map_or_else(|| listen(USUAL_PORT).or_else(|_| listen(0)), listen)?;
        let mut secret = [0; 16];
        getrandom::fill(&mut secret).map_err(|error| io::Error::other(error.to_string()))?;
        let token = format!("{:032x}", u128::from_le_bytes(secret));
        Ok(Self { port: listener.local_addr()?.port(), listener, token, engine })
    }

    /// The address of the page.
    pub fn address(&self) -> String {
        format!("http://127.0.0.1:{}/{}/", self.port, self.token)
    }

    /// Serves for ever.
    pub fn run(&self) -> io::Result<()> {
        // A connection that fails concerns only its own client.
        let serve = || self.listener.incoming().flatten().for_each(|stream| _ = self.serve(&stream));
        std::thread::scope(|scope| {
            (0..THREADS).try_for_each(|_| {
                std::thread::Builder::new().stack_size(STACK).spawn_scoped(scope, serve).map(drop)
            })
        })
    }

    /// Answers the one request of a connection.
    fn serve(&self, mut stream: &TcpStream) -> io::Result<()> {
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.set_write_timeout(Some(PATIENCE))?;
        stream.set_nodelay(true)?;

        let mut reader = BufReader::new(stream);
        let head = read_head(&mut reader)?;
        let mut location = String::new();
        let (status, (kind, body)) = match self.respond(&head, &mut reader) {
            Ok(Response::Content(kind, body)) => ("200 OK", (kind, body)),
            Ok(Response::Redirect) => {
                location = format!("Location: {}/\r\n", self.token);
                ("302 Found", ("text/plain", String::new()))
            }
            Err(status) => (
                status,
                ("text/plain", format!("{status}\nUse the address that `squall play` has printed.\n")),
            ),
        };

        let response = format!(
            "HTTP/1.1 {status}\r\nContent-Type: {kind}; charset=utf-8\r\nContent-Length: {}\r\nConnection: close\r\n\
             Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nX-Frame-Options: DENY\r\n\
             Referrer-Policy: same-origin\r\n{location}\r\n{body}",
            body.len()
        );
        stream.write_all(response.as_bytes())?;
        stream.shutdown(Shutdown::Write)?;

        // Closing with unread bytes would reset the connection, and the client might miss a refusal.
        io::copy(&mut reader.take(LONGEST_QUESTION as u64), &mut io::sink()).map(drop)
    }

    /// The response to a request, if it comes from the page itself and has the token.
    fn respond(&self, head: &[u8], body: &mut impl Read) -> Result<Response, Refusal> {
        let mut headers = [httparse::EMPTY_HEADER; 64];
        let mut request = httparse::Request::new(&mut headers);
        if !request.parse(head).is_ok_and(|status| status.is_complete()) {
            return Err("400 Bad Request");
        }
        let header = |name: &str| {
            let found = request.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name));
            found.map(|header| String::from_utf8_lossy(header.value))
        };

        let host = header("host").unwrap_or_default();
        let is_own_origin = header("origin")
            .map_or(request.method == Some("GET"), |origin| origin == format!("http://{host}"));
        let (token, path) = token_and_path(request.path.unwrap_or_default());
        if !(is_loopback(&host) && is_own_origin && self.is_token(token)) {
            return Err("403 Forbidden");
        }

        match (request.method, path) {
            (Some("GET"), "") => Ok(Response::Redirect),
            (Some("GET"), "/") => Ok(Response::Content("text/html", squall_page::render_live(Host::Server))),
            (Some("POST"), "/run") => {
                let length = header("content-length")
                    .and_then(|length| length.parse().ok())
                    .ok_or("411 Length Required")?;
                if length > LONGEST_QUESTION {
                    return Err("413 Content Too Large");
                }
                let mut question = vec![0; length];
                body.read_exact(&mut question).map_err(|_| "400 Bad Request")?;
                Ok(Response::Content(
                    "application/json",
                    self.engine.answer(&String::from_utf8_lossy(&question)),
                ))
            }
            _ => Err("404 Not Found"),
        }
    }

    /// Whether this text is the token. Takes the same time wherever the first difference is.
    fn is_token(&self, text: &str) -> bool {
        let difference =
            text.bytes().zip(self.token.bytes()).fold(0, |bits, (one, other)| bits | one ^ other);
        text.len() == self.token.len() && difference == 0
    }
}

/// Whether a `Host` header names the browser's own machine, with any port or none.
fn is_loopback(host: &str) -> bool {
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => host,
    };
    ["127.0.0.1", "localhost", "[::1]"].iter().any(|own| name.eq_ignore_ascii_case(own))
}

/// Splits `/TOKEN/run?query` into `TOKEN` and `/run`. Editors add a query when they forward a port.
fn token_and_path(target: &str) -> (&str, &str) {
    let path = target.split_once('?').map_or(target, |(path, _)| path);
    let path = path.strip_prefix('/').unwrap_or_default();
    path.split_at(path.find('/').unwrap_or(path.len()))
}

/// Reads up to the first empty line, or [`LONGEST_HEAD`] bytes.
fn read_head(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let (mut head, mut limited) = (Vec::new(), reader.take(LONGEST_HEAD));
    while limited.read_until(b'\n', &mut head)? > "\r\n".len() {}
    Ok(head)
}
