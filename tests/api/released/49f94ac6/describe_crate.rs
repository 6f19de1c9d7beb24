// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
use squall_describe::describe as _;
