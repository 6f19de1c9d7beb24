// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
#[path = "49f94ac6/mod.rs"] mod release_49f94ac6;
#[path = "9c586f7/mod.rs"] mod release_9c586f7;
