/** A test that starts `PostgresServer` with version 18 imports this file, so that the runner installs it. */
import { existsSync } from "node:fs";
import { home18 } from "./postgres.ts";

/** The reason why the server cannot run, or undefined. */
export const postgres18Missing: string | undefined =
  existsSync(`${home18}/installed`)
    ? undefined
    : "PostgreSQL 18 is not installed; run .ci/servers/postgres18";
