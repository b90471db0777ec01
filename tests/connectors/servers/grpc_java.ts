/** The tools for services in Java. */
import { existsSync } from "node:fs";
import type { Language } from "../../fixtures/services/language_project.ts";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/grpc_java`;

export const java: Language = {
  name: "Java",
  missing: existsSync(`${home}/installed`)
    ? undefined
    : "run .ci/servers/grpc_java",
  bin: `${home}/bin`,
  command: (role) =>
    `java -cp 'target/classes:target/dependency/*' ${role[0]!.toUpperCase()}${
      role.slice(1)
    }`,
};
