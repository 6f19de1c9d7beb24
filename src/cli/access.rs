//! `squall access`: who may ask a server for what.

use super::{Failure, Output, Status};
use crate::render;
use serde::Serialize;
use squall_core::rpc::access::{self, ROLES, Row};

/// Arguments of `squall access`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// Print the table as one JSON document.
    #[arg(long)]
    json: bool,
}

pub(super) fn access(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let rows = access::table();
    if arguments.json {
        #[derive(Serialize)]
        struct Table {
            roles: Vec<String>,
            access: Vec<Row>,
        }
        let roles = ROLES.iter().map(ToString::to_string).collect();
        output.print_json(&Table { roles, access: rows })?;
    } else {
        output.print(render::access::table(&rows, &output.form()))?;
    }
    Ok(Status::Held)
}
