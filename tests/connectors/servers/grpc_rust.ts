/** The tools for services in Rust. */
import { existsSync } from "node:fs";
import type { Language } from "../../fixtures/services/language_project.ts";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/grpc_rust`;

export const rust: Language = {
  name: "Rust",
  missing: existsSync(`${home}/installed`)
    ? undefined
    : "run .ci/servers/grpc_rust",
  bin: `${home}/toolchain/bin`,
  command: (role) => `target/debug/${role}`,
};

/** A command that copies the compiled dependencies into a project, which saves it minutes. */
export const copyDependencies = `cp -a '${home}/target' '${home}/Cargo.lock' .`;
