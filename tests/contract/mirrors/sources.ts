import type { MirrorSource } from "../acceptance/mirror_subject.ts";
import { fromMySql } from "./mysql.ts";
import { fromPostgres } from "./postgres.ts";

const second = fromMySql(Deno.args.includes("mariadb") ? "mariadb" : "mysql");

/** The connectors that feed mirrors. Each target passes its situations behind each of them. */
export const mirrorSources: readonly MirrorSource[] = [
  fromPostgres,
  // The gate has no time for a second source.
  Deno.args.some((it) => it.endsWith("from mysql"))
    ? second
    : { ...second, missing: 'it needs the argument "from mysql"' },
];
