/** The tools for services in Python. */
import { existsSync } from "node:fs";
import type { Language } from "../../fixtures/services/language_project.ts";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/grpc_python`;

export const python: Language = {
  name: "Python",
  missing: existsSync(`${home}/installed`)
    ? undefined
    : "run .ci/servers/grpc_python",
  bin: `${home}/bin`,
  command: (role) => `python ${role}.py`,
};
