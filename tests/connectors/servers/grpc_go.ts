/** The tools for services in Go. */
import { existsSync } from "node:fs";
import type { Language } from "../../fixtures/services/language_project.ts";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/grpc_go`;

export const go: Language = {
  name: "Go",
  missing: existsSync(`${home}/installed`)
    ? undefined
    : "run .ci/servers/grpc_go",
  bin: `${home}/bin`,
  command: (role) => `bin/${role}`,
};
