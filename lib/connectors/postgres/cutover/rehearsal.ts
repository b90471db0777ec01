/** The parts of a rehearsal that only a move from PostgreSQL has: the work at the source, and the materialized views. */
import type { StageName } from "../../shared/contract/contract.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import { publicationNamed } from "../changes/publication.ts";
import { misfit, wordsOf } from "../database.ts";
import { slotOf } from "../definition.ts";
import { literal } from "../mirror/sql_names.ts";
import { copyTable } from "./copies.ts";
import { tableKey } from "./dumps.ts";
import type { SchemaObject } from "./schema/types.ts";
import type { SourceRelation, SourceSide } from "./source_side.ts";
import { replicaSql, type TargetSide } from "./target_side.ts";
import { failures, refreshSql, takenBack } from "./trials.ts";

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

/**
 * Fills the views, and takes that back. The mirror goes on meanwhile. The `copies` have no rows until the switch,
 * so this transaction fills each copy that a view can read.
 */
export function rehearseViews(
  source: SourceSide,
  target: TargetSide,
  views: readonly string[],
  copies: readonly SourceRelation[],
  wanted: readonly SchemaObject[],
): Promise<Obstacle[]> {
  const objects = new Map(wanted.map((it) => [it.key, it]));
  const read = new Set(
    wanted.filter(({ kind }) => kind === "MATERIALIZED VIEW").map(({ key }) =>
      key
    ),
  );
  for (const key of read) objects.get(key)?.needs.forEach((it) => read.add(it));
  // No dump shows what the body of a function reads.
  const readsAny = read.values().some((key) => key.startsWith("function "));
  return takenBack((work) => target.sql.begin(work), async (sql) => {
    await sql.unsafe(`${target.settingsSql()}; ${replicaSql}`).simple();
    for (const table of copies) {
      if (!readsAny && !read.has(tableKey(table))) continue;
      await copyTable(source.sql, sql, table, undefined).catch((error) => {
        throw misfit(`Cannot copy ${table.sqlName}: ${wordsOf(error)}`);
      });
    }
    const failed: Obstacle[] = [];
    for (const name of views) {
      const object = `materialized view ${name}`;
      failed.push(
        ...await failures(sql, [{ object, script: refreshSql(name, target) }]),
      );
    }
    return failed;
  });
}
