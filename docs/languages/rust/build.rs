//! Generates the stubs from the files that `conveyor proto proto` has written.

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=proto");
    let files = ["source", "transform", "lookup", "sink", "registry"]
        .map(|name| format!("proto/conveyor/{name}.proto"));
    tonic_prost_build::configure()
        // A method that a service leaves out answers UNIMPLEMENTED.
        .generate_default_stubs(true)
        .include_file("stubs.rs")
        .compile_protos(&files, &["proto".into()])
}
