/** Copies what the mirror cannot follow, once the writes have stopped: tables without a key, and large objects. */
import { identifier } from "../../shared/sql/clauses.ts";
import { copyIn } from "../wire/copy_in.ts";
import type { Sql } from "../database.ts";
import { cutoverPieceBytes } from "./limits.ts";
import type { SourceRelation } from "./source_side.ts";
import type { Transaction } from "./target_side.ts";
import type { Trial } from "./trials.ts";

/** The statements that give the large object `m` its owner and its grants. */
const rightsSql =
  `format('alter large object %s owner to %s;', oid, lomowner::regrole) || coalesce((
  select string_agg(format('grant %s on large object %s to %s;', privilege_type, m.oid,
    case grantee when 0 then 'public' else grantee::regrole::text end), '')
  from aclexplode(lomacl)), '')`;

/** The rows that the target has go into the table `kept`, if that is set. Returns whether it was needed. */
export async function copyTable(
  source: Sql,
  target: Transaction,
  { sqlName, from, columns }: SourceRelation,
  kept: string | undefined,
): Promise<boolean> {
  const keeps = kept !== undefined &&
    (await target.unsafe(`select from ${from} limit 1`)).length > 0;
  if (keeps) await target.unsafe(`create table ${kept} as table ${from}`);
  await target.unsafe(`delete from ${from}`);
  const list = columns.map(identifier).join(", ");
  await copyIn(
    target as unknown as Sql,
    `copy ${sqlName} ${list && `(${list})`} from stdin`,
    await source.unsafe(`copy (select ${list} from ${from}) to stdout`)
      .readable(),
  );
  await target.unsafe(`analyze ${sqlName}`);
  return keeps;
}

/**
 * Each object keeps its number. With `hasOwners` it also keeps its owner and its grants. Only if `replaces`,
 * the target may have the number already.
 */
export async function copyLargeObjects(
  source: Sql,
  target: Transaction,
  hasOwners: boolean,
  replaces: boolean,
): Promise<void> {
  for (let id = "0";;) {
    const [next] = await source`
      select oid::text as id, ${source.unsafe(rightsSql)} as rights
      from pg_largeobject_metadata m where oid > ${id}::text::oid order by m.oid limit 1`;
    if (!next) return;
    id = next.id;
    if (replaces) {
      await target`select lo_unlink(oid) from pg_largeobject_metadata where oid = ${id}::text::oid`;
    }
    await target`select lo_create(${id}::text::oid)`;
    for (let at = 0, size = cutoverPieceBytes; size === cutoverPieceBytes;) {
      const [row] = await source`
        select lo_get(${id}::text::oid, ${at}::bigint, ${size}::int) as piece`;
      await target`select lo_put(${id}::text::oid, ${at}::bigint, ${
        row!.piece
      })`;
      at += size = row!.piece.length;
    }
    if (hasOwners) await target.unsafe(next.rights).simple();
  }
}

/** One object stands for all that have its owner and its grants. */
export async function largeObjectTrials(
  source: Sql,
  hasOwners: boolean,
  replaces: boolean,
): Promise<Trial[]> {
  const rows = await source.unsafe(`
    select oid::text as id, ${rightsSql} as rights from pg_largeobject_metadata m
    where oid in (select min(oid) from pg_largeobject_metadata group by lomowner, lomacl::text)`);
  return rows.map(({ id, rights }) => ({
    object: `large object ${id}`,
    script:
      `select lo_unlink(oid) from pg_largeobject_metadata where oid = ${id} and ${replaces};
      select lo_create(${id}); ${hasOwners ? rights : ""}`,
  }));
}
