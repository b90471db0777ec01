/** The Python that has pyiceberg and DuckDB. */
import { existsSync } from "node:fs";
import { serversFolder } from "./server_program.ts";

export const icebergBin = `${serversFolder}/iceberg/bin`;

export const icebergMissing: string | undefined =
  existsSync(`${serversFolder}/iceberg/installed`)
    ? undefined
    : "pyiceberg is not installed; run .ci/servers/iceberg";

/** The recipe's commands that `.ci/servers/iceberg` stands in for. */
export const icebergInstall = `python3 -m venv .venv && . .venv/bin/activate
pip install -r requirements.txt`;
