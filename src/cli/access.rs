//! `squall access`: who may ask a server for what.

use super::options::Printed;
use super::{Failure, Output, Status, answer};
use serde::Serialize;
use squall_core::rpc::access::{self, ROLES, Row};

/// Arguments of `squall access`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    #[command(flatten)]
    printed: Printed,
}

pub(super) fn access(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let rows = access::table();
    if arguments.printed.is_json() {
        #[derive(Serialize)]
        struct Table {
            roles: Vec<String>,
            access: Vec<Row>,
        }
        let roles = ROLES.iter().map(ToString::to_string).collect();
        answer::give_content(&Table { roles, access: rows });
    } else {
        output.print(squall_render::access::table(&rows, &output.form()))?;
    }
    Ok(Status::Held)
}
