//! Gives each entry of a JSON array on one line a line of its own, without holding the array in memory.

use std::io::{self, Read};

/// Whether the first bytes of a file are an array of objects on one line.
pub(super) fn begins(head: &[u8]) -> bool {
    let head = head.trim_ascii();
    let has_objects = head.strip_prefix(b"[").is_some_and(|rest| rest.trim_ascii_start().starts_with(b"{\""));
    has_objects && !head.contains(&b'\n')
}

/// An array with line feeds for its commas, and spaces for its brackets.
pub(super) struct Entries<R> {
    input: R,
    open_objects: usize,
    is_in_string: bool,
    is_escaped: bool,
}

impl<R> Entries<R> {
    pub(super) const fn new(input: R) -> Self {
        Self { input, open_objects: 0, is_in_string: false, is_escaped: false }
    }
}

impl<R: Read> Read for Entries<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let length = self.input.read(into)?;
        for byte in &mut into[..length] {
            match *byte {
                _ if self.is_escaped => self.is_escaped = false,
                b'\\' => self.is_escaped = true,
                b'"' => self.is_in_string = !self.is_in_string,
                _ if self.is_in_string => {}
                b'{' => self.open_objects += 1,
                b'}' => self.open_objects = self.open_objects.saturating_sub(1),
                b',' if self.open_objects == 0 => *byte = b'\n',
                b'[' | b']' if self.open_objects == 0 => *byte = b' ',
                _ => {}
            }
        }
        Ok(length)
    }
}
