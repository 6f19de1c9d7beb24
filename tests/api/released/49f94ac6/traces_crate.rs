// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
use squall_core::trace::{Observer};
use squall_traces::{Format, TraceWriter};
use std::boxed::{Box};
use std::io::{Write};
use std::marker::{Unpin};
fields!([W] struct TraceWriter<W> {} ..);
function!([W: Write] fn <TraceWriter<W>>::finish, (TraceWriter<W>) -> std::io::Result<W>);
function!([W: Write] fn <TraceWriter<W>>::new, (W, Box<dyn Format>) -> TraceWriter<W>);
implements!([W: Write] for TraceWriter<W>: [Observer]);
implements!([W] for TraceWriter<W>: [Unpin] where [W: Unpin]);
