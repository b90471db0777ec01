/** The commands and notices of a replication connection. */
import type { ReadGap } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { ServerIdentity } from "../changes/cursor_gap.ts";
import type { Sql } from "../database.ts";
import { commitLsnText, lsnOf, type Position } from "../changes/position.ts";

/** PostgreSQL 18 skips the changes of a missing publication, and says so only in a notice of this routine. */
export const publicationSkipped = "LoadPublications";

export function skippedGap(publication: string, start: Position): ReadGap {
  const lsn = commitLsnText(start);
  return {
    kind: "gap",
    id: `skipped after ${lsn}`,
    what:
      `Publication was missing: PostgreSQL has skipped the changes from the time when "${publication}" did not exist`,
  };
}

export async function identify(sql: Sql): Promise<ServerIdentity> {
  const { systemid, timeline, dbname, xlogpos } =
    (await sql.unsafe("IDENTIFY_SYSTEM"))[0]!;
  return {
    systemId: systemid,
    timeline,
    database: dbname,
    endLsn: lsnOf(xlogpos),
  };
}

/** The server starts at `start` or at the position of the slot, whichever is later. */
export function startCommand(
  slot: string,
  publication: string,
  start: Position,
  needsMessages: boolean,
): string {
  // Replication commands take no parameters.
  const names = identifier(publication).replaceAll("'", "''");
  const lsn = commitLsnText(start);
  return `START_REPLICATION SLOT ${identifier(slot)} LOGICAL ${lsn} ` +
    `(proto_version '1', publication_names '${names}'${
      needsMessages ? ", messages 'true'" : ""
    })`;
}
