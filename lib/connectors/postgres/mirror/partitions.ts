/**
 * Keeps the partitions of a partitioned table at the target like those of the source. A partition is known by
 * its bound. Rows that arrive before their partition wait in a spare one.
 */
import type {
  Partitioning,
  PartitionKey,
  SourcePartition,
} from "../../../core/records/table_change.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Queries } from "../database.ts";
import type { Alteration } from "./alteration.ts";
import { sqlNameOf, stemOf } from "./sql_names.ts";
import { isBound } from "./table_plan.ts";
import { readCatalog } from "./target_table.ts";

/** A member of the target's tree. The first is the table itself. */
interface Part extends TableName {
  readonly id: number;
  readonly parent: number | null;
  readonly bound: string | null;
  readonly by: PartitionKey | null;
}

/** Gives the name at the target. */
export type Namer = (source: TableName) => TableName;

const spareSchema = "conveyor";

/** True if the target has each partition that it can have, under its name, and no spare one. */
export async function hasPartitions(
  sql: Queries,
  sqlName: string,
  partitioning: Partitioning,
  nameOf: Namer,
): Promise<boolean> {
  const tree = await readTree(sql, sqlName);
  return !tree.some(isSpare) &&
    placesOf(tree, partitioning).every(({ partition, found }) =>
      found && sqlNameOf(found) === sqlNameOf(nameOf(partition))
    );
}

/** A partition that the server refuses is left out, because the target may have its own for these rows. */
export async function fitPartitions(
  alteration: Alteration,
  partitioning: Partitioning,
  nameOf: Namer,
): Promise<void> {
  const { sql, sqlName } = alteration;
  let tree = await readTree(sql, sqlName);
  let places = placesOf(tree, partitioning);
  for (const partition of partitioning.partitions) {
    const place = places.find((each) => each.partition === partition);
    const wanted = nameOf(partition);
    if (!place || place.found && sqlNameOf(place.found) === sqlNameOf(wanted)) {
      continue;
    }
    const refusal = await alteration.attempt(async () => {
      // Without `missing`, changes of the table that has become this partition may still follow.
      if (partitioning.missing) await vacate(alteration, partition, wanted);
      const { found } = place;
      if (!found) return create(alteration, place, wanted, tree);
      if (await alteration.isTaken(wanted)) return;
      await alteration.renameTable(found, wanted);
    });
    if (!refusal) {
      places = placesOf(tree = await readTree(sql, sqlName), partitioning);
    } else if (refusal.code !== overlap) {
      alteration.warnings.push(
        `Cannot make partition ${
          sqlNameOf(wanted)
        } at the target: ${refusal.message}`,
      );
    }
  }
  for (const spare of tree.filter(isSpare)) {
    const rows = await sql.unsafe(`select from ${sqlNameOf(spare)} limit 1`);
    if (rows.length === 0) await alteration.attempt(removalOf(spare, tree));
  }
}

const overlap = "42P17";

interface Place {
  readonly partition: SourcePartition;
  readonly parent: Part;
  readonly found: Part | undefined;
}

/** The partitions whose parent at the target has the same key as at the source. */
function placesOf(
  tree: readonly Part[],
  { by, partitions }: Partitioning,
): Place[] {
  const textOf = (key?: PartitionKey | null) =>
    `${key?.method} ${key?.columns}`;
  const byBound = new Map(tree.map((it) => [`${it.parent} ${it.bound}`, it]));
  const parents = new Map<string | undefined, Part>();
  if (textOf(tree[0]?.by) === textOf(by)) parents.set(undefined, tree[0]!);
  return partitions.flatMap((partition) => {
    const parent = parents.get(partition.parent);
    if (!parent || !isBound(partition.bound)) return [];
    const found = byBound.get(`${parent.id} ${partition.bound}`);
    if (found?.by && textOf(found.by) === textOf(partition.by)) {
      parents.set(partition.id, found);
    }
    return { partition, parent, found };
  });
}

/** The source has attached a table that the mirror has copied. Its rows arrive again, as rows of the partition. */
async function vacate(
  alteration: Alteration,
  source: TableName,
  wanted: TableName,
): Promise<void> {
  const claims = await alteration.sql`
    delete from conveyor.mirror_tables
    where mirror = ${alteration.claim.mirror} and source = ${sqlNameOf(source)}
      and target = ${sqlNameOf(wanted)} and id <> ${alteration.claim.id}
    returning id`;
  if (claims.length === 0 || !await alteration.isTaken(wanted)) return;
  await alteration.moveAside(wanted, "it has become a partition at the source");
}

/** Rows of the default partition can belong to the new one, and so can rows of its namesake with another bound. */
async function create(
  alteration: Alteration,
  { partition: { bound, by }, parent }: Place,
  wanted: TableName,
  tree: readonly Part[],
): Promise<void> {
  const siblings = tree.filter((each) => each.parent === parent.id);
  const namesake = siblings.find((it) => sqlNameOf(it) === sqlNameOf(wanted));
  const rest = siblings.find((each) => each.bound === "DEFAULT");
  await alteration.requireSchema(wanted.schema);
  const name = !namesake && await alteration.isTaken(wanted)
    ? await alteration.freeName(wanted)
    : wanted.name;
  const method = ["range", "list", "hash"].find((it) => it === by?.method);
  const creation = `create table ${sqlNameOf({ ...wanted, name })} ` +
    `partition of ${sqlNameOf(parent)} ${bound}` +
    (by ? ` partition by ${method} (${by.columns.map(identifier)})` : "");
  if (!namesake) {
    const refusal = await alteration.attempt(creation);
    if (!refusal) return;
    if (refusal.code !== "23514") throw refusal;
  }
  const { columns } = await alteration.table();
  const list = columns.filter(({ isGenerated }) => !isGenerated)
    .map(({ name }) => identifier(name));
  const moved = `conveyor.moved_${alteration.claim.id}`;
  await alteration.write(
    `create unlogged table ${moved} as select ${list} from ${alteration.sqlName} with no data`,
  );
  for (const part of new Set([namesake, rest])) {
    if (!part) continue;
    await alteration.write(
      `with rows as (delete from ${sqlNameOf(part)} returning ${list})
        insert into ${moved} table rows`,
    );
  }
  if (namesake) await alteration.run(removalOf(namesake, tree));
  await alteration.run(creation);
  await putBack(
    alteration,
    `insert into ${alteration.sqlName} (${list}) overriding system value table ${moved}`,
  );
  await alteration.run(`drop table ${moved}`);
}

async function putBack(alteration: Alteration, text: string): Promise<void> {
  for (;;) {
    const refusal = await alteration.attempt(() => alteration.write(text));
    if (!refusal) return;
    const { routine, schema_name: schema, table_name: name } = refusal;
    if (
      routine !== "ExecFindPartition" || !schema || !name ||
      !await addSparePartition(alteration, { schema, name })
    ) throw refusal;
  }
}

/** Lets a partitioned table take each row. A table with a hash can have no default, so it gets the missing remainders. */
export async function addSparePartition(
  alteration: Alteration,
  table: TableName,
): Promise<boolean> {
  const [parent, ...parts] = await readTree(alteration.sql, sqlNameOf(table));
  const moduli = parts.filter((part) => part.parent === parent!.id)
    .map(({ bound }) => Number(/modulus (\d+)/.exec(bound!)?.[1]));
  const modulus = Math.max(1, ...moduli);
  const bounds = parent!.by!.method !== "hash" ? ["default"] : Array.from(
    { length: modulus },
    (_, at) => `for values with (modulus ${modulus}, remainder ${at})`,
  );
  let count = 0;
  for (const bound of bounds) {
    const stem = { schema: spareSchema, name: `spare_${table.name}` };
    const spare = sqlNameOf({ ...stem, name: await alteration.freeName(stem) });
    const refusal = await alteration.attempt(
      `create table ${spare} partition of ${sqlNameOf(table)} ${bound}`,
    );
    if (!refusal) count++;
    else if (refusal.code !== overlap) throw refusal;
  }
  return count > 0;
}

/** Removes the target's copy of a partition that has left the source. False if the target has no such partition. */
export async function dropPartition(
  alteration: Alteration,
  { bound }: SourcePartition,
  { schema, name }: TableName,
): Promise<boolean> {
  const tree = await readTree(alteration.sql, alteration.sqlName);
  const found = tree.find((part) =>
    part.bound === bound && part.schema === schema &&
    (part.name === name || part.name.startsWith(`${stemOf(name)}_old_`))
  );
  if (!found) return false;
  if (await alteration.attempt(removalOf(found, tree))) {
    // A view or a foreign key can hold the partition.
    await alteration.write(`delete from ${sqlNameOf(found)}`);
    if (await alteration.attempt(removalOf(found, tree))) return true;
  }
  await dropEmptyParent(alteration, found, tree);
  return true;
}

/** A parent between the table and a partition goes with its last partition. */
async function dropEmptyParent(
  alteration: Alteration,
  gone: Part,
  tree: readonly Part[],
): Promise<void> {
  const parent = tree.slice(1).find(({ id }) => id === gone.parent);
  if (!parent || tree.some((it) => it.parent === parent.id && it !== gone)) {
    return;
  }
  if (await alteration.attempt(removalOf(parent, tree))) return;
  await dropEmptyParent(alteration, parent, tree);
}

/** A foreign key that points to the table forbids a drop without the detach. */
function removalOf(part: Part, tree: readonly Part[]): string {
  const parent = tree.find(({ id }) => id === part.parent)!;
  const name = sqlNameOf(part);
  return `alter table ${
    sqlNameOf(parent)
  } detach partition ${name}; drop table ${name}`;
}

function isSpare({ schema, parent }: Part): boolean {
  return schema === spareSchema && parent !== null;
}

function readTree(sql: Queries, sqlName: string): Promise<readonly Part[]> {
  return readCatalog(
    sql,
    sql<Part[]>`
      select relid::bigint::float8 as id, parentrelid::bigint::float8 as parent, nspname as schema,
        relname as name, pg_get_expr(relpartbound, relid) as bound,
        (
          select json_build_object(
            'method', case partstrat when 'r' then 'range' when 'l' then 'list' else 'hash' end,
            'columns', array(
              select attname from unnest(partattrs::int2[]) with ordinality key(number, place)
              left join pg_attribute on attrelid = relid and attnum = number order by place))
          from pg_partitioned_table where partrelid = relid
        ) as by
      from pg_partition_tree(to_regclass(${sqlName}))
      join pg_class c on c.oid = relid join pg_namespace n on n.oid = relnamespace order by level`,
  );
}
