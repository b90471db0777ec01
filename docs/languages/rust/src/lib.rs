//! The generated stubs, and what the programs share.

use anyhow::{Context, Result};

pub mod access;
pub mod registration;

#[allow(clippy::large_enum_variant)]
mod stubs {
    tonic::include_proto!("stubs");
}
pub use stubs::conveyor;

/// By default, tonic refuses a message above 4 MiB. The router sends up to 64 MiB.
pub const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// A required argument of the command line.
pub fn argument(position: usize, name: &str) -> Result<String> {
    std::env::args()
        .nth(position)
        .with_context(|| format!("argument {position} must be {name}"))
}
