/** The program Helm, for the chart in `docs/deploy/chart`. */
import { existsSync } from "node:fs";
import { serversFolder } from "./server_program.ts";

export const helmProgram = `${serversFolder}/helm/bin/helm`;

/** The reason why Helm cannot run, or undefined. */
export const helmMissing: string | undefined = existsSync(helmProgram)
  ? undefined
  : "Helm is not installed; run .ci/servers/helm";
