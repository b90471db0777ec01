import type { MirrorSource } from "../acceptance/mirror_subject.ts";
import { fromMySql } from "./mysql.ts";
import { fromPostgres } from "./postgres.ts";

/** The connectors that feed mirrors. Each target passes its situations behind each of them. */
export const mirrorSources: readonly MirrorSource[] = [
  fromPostgres,
  fromMySql("mariadb"),
];
