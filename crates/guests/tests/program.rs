//! Tests of the program `squall-guests`. All names begin with `guests::`, so that they can be run apart from
//! those of `squall`.
//!
//! Each distinct Go module takes seconds to build and to compile, and each call of `lab` links its module
//! again. A module that is used for more than three seconds may also be optimised, which takes up to half a
//! minute. So the tests of each commit share a few modules and use them briefly. The others are `volume`.

#[path = "../../../tests/common/environment.rs"]
#[allow(unreachable_pub, reason = "other tests export it")]
mod environment;

mod guests {
    mod builder;
    mod go;
    mod go_packages;
    mod lab;
    mod lab_fields;
    mod lab_suspects;
    mod limits;
    mod modules;
    mod openraft;
    mod wasi;
}
