/** Reads what has arrived at the targets of a case. Each reading is a text under the name of its target. */
import { globSync, renameSync, statSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { gunzipSync } from "node:zlib";
import type postgres from "postgres";
import {
  binaryFormat,
  binaryNames,
} from "../../../lib/connectors/shared/formats/binary_format.ts";
import { RowList } from "../../../lib/connectors/shared/formats/row_list.ts";
import type { DataType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { linesOf } from "../../fixtures/releases/pipelines.ts";

export type Readings = [name: string, text: string][];

/** All files below `out/`. The parts of a folder have random names, so they are joined, and their lines are sorted. */
export async function filesIn(cwd: string): Promise<Readings> {
  const parts = new Map<string, string[]>(), found: Readings = [];
  for (const path of globSync("out/**", { cwd })) {
    const file = `${cwd}/${path}`;
    if (!statSync(file).isFile() || /\.db-(wal|shm)$/.test(path)) continue;
    const name = path.replace(/\d{8}T\d+Z[^.]*/, "*");
    if (path.endsWith(".db")) found.push(...sqliteTables(file));
    else if (name === path) found.push([name, await textOf(file)]);
    else parts.getOrInsert(name, []).push(...(await textOf(file)).split("\n"));
  }
  for (const [name, lines] of parts) {
    found.push([name, lines.filter(Boolean).sort().join("\n")]);
  }
  return found;
}

/** A binary file gives its types, and then its rows. */
async function textOf(path: string): Promise<string> {
  const file = Deno.readFileSync(path),
    decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  const name = binaryNames.find((each) => path.endsWith(each));
  if (!name) {
    return decoder.decode(path.endsWith(".gz") ? gunzipSync(file) : file);
  }
  const lines: string[] = [];
  const out = Object.assign(new RowList(), {
    describe: (type: DataType) => void lines.push(JSON.stringify(type)),
  });
  const input = {
    size: file.length,
    readAt: (at: number, length: number) => file.subarray(at, at + length),
  };
  const reading = { line: 0, options: { skip_lines: 0 } };
  await Array.fromAsync(
    (await binaryFormat(name)).read(input, out, 0, reading),
  );
  return [...lines, ...out.take().map((it) => decoder.decode(it.payload))].join(
    "\n",
  );
}

/** The stage, the code and the payload of each dead letter. A reason may change its words. The file becomes `refused.jsonl`. */
export function deadLettersIn(cwd: string): Readings {
  return globSync(`${cwd}/*-refused-*`).map((path) => {
    const letters = linesOf(path).map((line) => JSON.parse(line))
      .map(({ stage_id, error_code, record }) =>
        `${stage_id} ${error_code} ${
          record.payload_text ?? record.payload ?? ""
        }`
      );
    renameSync(path, `${cwd}/refused.jsonl`);
    return ["dead letters", letters.sort().join("\n")];
  });
}

/** A value is a literal of SQL, which shows its storage class. */
function sqliteTables(path: string): Readings {
  using database = new DatabaseSync(path);
  const texts = (sql: string, ...values: string[]) =>
    database.prepare(sql).all(...values).map((row) =>
      Object.values(row).join()
    );
  return texts(
    "select name from sqlite_schema where type = 'table' and name not like '_conveyor%'",
  ).flatMap((table): Readings => {
    const columns = (part: string) =>
      texts(`select ${part} from pragma_table_info(?)`, table);
    const values = columns(`format('quote("%w")', name)`);
    return [
      [
        `sqlite ${table} types`,
        columns("name || ' ' || type || iif(pk, ' key', '')").join(", "),
      ],
      [
        `sqlite ${table}`,
        texts(`select ${values} from "${table}"`).sort().join("\n"),
      ],
    ];
  });
}

export async function postgresTables(sql: postgres.Sql): Promise<Readings> {
  const found: Readings = [];
  const tables = await sql`
    select c.oid::regclass::text as name,
      string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' order by attnum) as types
    from pg_class c join pg_attribute on attrelid = c.oid and attnum > 0 and not attisdropped
    where relkind = 'r' and relnamespace = 'public'::regnamespace group by 1`;
  for (const { name, types } of tables) {
    const rows = await sql.unsafe(`select t::text from ${name} t order by 1`)
      .values();
    found.push(
      [`postgres ${name} types`, types],
      [`postgres ${name}`, rows.join("\n")],
    );
    const rules = await sql`
      select concat_ws(' ', attname, case when attnotnull then 'not null' end, pg_get_expr(adbin, adrelid))
      from pg_attribute left join pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
      where attrelid = ${name}::text::regclass and attnum > 0 and (attnotnull or atthasdef)
      union all select 'index ' || pg_get_indexdef(indexrelid, 1, true) from pg_index
      where indrelid = ${name}::text::regclass order by 1`.values();
    found.push([`postgres ${name} rules`, rules.join(", ")]);
  }
  return found;
}
