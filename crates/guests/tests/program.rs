//! Tests of the program `squall-guests`. All names begin with `guests::`, so that they can be run apart from
//! those of `squall`.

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
