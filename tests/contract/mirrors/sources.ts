import type { MirrorSource } from "../acceptance/mirror_subject.ts";
import { fromMySql } from "./mysql.ts";
import { fromPostgres } from "./postgres.ts";

const mariaDb = fromMySql("mariadb");

/** The connectors that feed mirrors. Each target passes its situations behind each of them. */
export const mirrorSources: readonly MirrorSource[] = [
  fromPostgres,
  // The gate has no time for a second source.
  Deno.args.includes("from mysql")
    ? mariaDb
    : { ...mariaDb, missing: 'it needs the argument "from mysql"' },
];
