//! Rules for the source code that the compiler does not check: the layers, the manifests, and the width
//! of comments.

mod comments;
mod layers;
mod manifests;
