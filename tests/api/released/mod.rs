// @generated from commit a05d415d. Don't edit it: see tests/api/README.md.
#[path = "49f94ac6/mod.rs"] mod release_49f94ac6;
#[path = "7645d1ca/mod.rs"] mod release_7645d1ca;
#[path = "8bf8d842/mod.rs"] mod release_8bf8d842;
#[path = "8e4adc0a/mod.rs"] mod release_8e4adc0a;
#[path = "9c586f7/mod.rs"] mod release_9c586f7;
#[path = "a05d415d/mod.rs"] mod release_a05d415d;
#[path = "dd24dbea/mod.rs"] mod release_dd24dbea;
