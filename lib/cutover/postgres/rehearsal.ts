/** The part of a rehearsal that only a move from PostgreSQL has: what the switch reads and removes at the source. */
import type { StageName } from "../../connector/contract.ts";
import type { Obstacle } from "../move.ts";
import { publicationNamed } from "../../builtin/postgres/changes/publication.ts";
import { slotOf } from "../../builtin/postgres/definition.ts";
import { literal } from "../../builtin/postgres/mirror/sql_names.ts";
import type { SourceSide } from "./source_side.ts";
import { failures, takenBack } from "./trials.ts";

/** It writes nothing, because the source can be read-only. */
export async function rehearseSource(
  source: SourceSide,
  stage: StageName,
  readsLargeObjects: boolean,
): Promise<Obstacle[]> {
  const slot = slotOf(source.options, stage);
  const name = source.options.publication ?? slot;
  const [publication] = await publicationNamed(source.sql, name);
  if (publication?.omitted.length) {
    return [{
      object: `publication ${name}`,
      reason: `It omits ${publication.omitted.join(", ")}. ` +
        "Set its parameter publish to 'insert, update, delete, truncate'",
    }];
  }
  const tests = [
    ...(await source.tables()).map(({ sqlName, from }) => [
      `rows of ${sqlName}`,
      `perform xmin from ${from} limit 0;`,
    ]),
    [
      "large objects",
      `perform lo_get(oid, 0, 0) from pg_largeobject_metadata where ${readsLargeObjects};`,
    ],
    // The server tests the right before it looks for the slot.
    [
      `replication slot ${slot}`,
      "perform pg_drop_replication_slot(''); exception when undefined_object then null;",
    ],
    [
      `publication ${slot}`,
      `if not pg_has_role(pubowner, 'usage') from pg_publication where oid = ${
        publication?.isOwn && name === slot ? publication.id : 0
      } then raise insufficient_privilege using message = 'only its owner can drop it'; end if;`,
    ],
  ];
  const trials = tests.map(([object, body]) => ({
    object: object!,
    script: `do ${literal(`begin ${body} end`)}`,
  }));
  return await takenBack(
    (work) => source.sql.begin(work),
    (sql) => failures(sql, trials, "source"),
  );
}
