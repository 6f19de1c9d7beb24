// @generated from commit 9c586f7. Don't edit it: see tests/api/README.md.
use squall_describe::describe as _;
