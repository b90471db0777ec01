/**
 * Goal: a user sees no difference between blocks and records. Method: a seeded table with every type, NULL, long and odd
 * values goes over each way twice, with and without blocks. The reports, the warnings, the dead letters and the targets
 * must be equal. `-- COUNT` runs more tables. `-- small` sends one small table from PostgreSQL into two databases.
 */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals } from "@std/assert";
import type postgres from "postgres";
import { drawnJsonLines } from "../../fixtures/formats/drawn_json.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { until } from "../../fixtures/time/until.ts";
import { Chance } from "../../simulation/chance.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import { peersMissing, python } from "../../fixtures/servers/parquet_peers.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { creationOf, drawLargeTable, spoiled } from "./drawn_table.ts";
import { drawSqliteFile } from "./sqlite_tables.ts";

const isSmall = Deno.args[0] === "small";
const tables = isSmall ? 1 : Number(Deno.args[0] ?? 1);
const firstSeed = (testSeed - 1) * tables + 1;
const rows = isSmall ? 4_000 : 12_000;
const counter = new URL("count_blocks.ts", import.meta.url);

/** One of the two ways, with its own folder and its own database as the target. */
class Side implements AsyncDisposable {
  readonly folder = new OnceFolder();
  readonly sql: postgres.Sql;
  readonly #env: Record<string, string>;

  constructor(
    readonly way: "on" | "off",
    server: PostgresServer,
    mysql: MySqlServer | undefined,
  ) {
    this.sql = server.clientOf(`way_${way}`);
    this.#env = {
      CONVEYOR_TEST_BLOCKS: way,
      TMPDIR: this.folder.path,
      FROM: server.url,
      TO: server.url.replace(/postgres$/, `way_${way}`),
      MYSQL: mysql?.url ?? "",
    };
  }

  /** Runs a line with one command, and returns all that it has shown or refused. */
  async run(line: string) {
    const { folder } = this;
    const { code, stdout, stderr } = await runServer([], {
      script: "clients/ctl/conveyor.ts",
      deno: [...onLoopback, `--preload=${counter}`],
      cwd: folder.path,
      env: this.#env,
    }, `${line} -o json`);
    const letters = folder.names().filter((it) => it.includes("-refused-"))
      .flatMap((name) => {
        const lines = folder.lines(name);
        Deno.removeSync(`${folder.path}/${name}`);
        return lines;
      });
    return {
      code,
      // Two threads can warn in any order.
      report: timeless(stdout).split(/,?\n/).sort(),
      said: timeless(stderr).split("\n").sort(),
      // The order of letters depends on where batches end, and the two ways cut them differently.
      letters: letters.map(timeless).sort(),
    };
  }

  /** The definition and the rows of a table of PostgreSQL or SQLite, or the content of a file. */
  async content(target: string): Promise<unknown> {
    const { folder, sql } = this;
    if (target.endsWith(".csv")) return folder.lines(target);
    if (target.endsWith(".parquet")) {
      const script = `${import.meta.dirname}/parquet_rows.py`;
      return (await python(script, folder.path, target)).split("\n");
    }
    if (target.endsWith(".db")) {
      using database = new DatabaseSync(`${folder.path}/${target}`, {
        readBigInts: true,
      });
      return ["select sql from sqlite_schema", "select * from t"]
        .flatMap((query) => database.prepare(query).all());
    }
    return [
      ...await sql`select attname, format_type(atttypid, atttypmod), attnotnull, col_description(attrelid, attnum)
        from pg_attribute where attrelid = ${target}::regclass and attnum > 0 order by attnum`,
      ...await sql`select t::text from ${sql(target)} t order by 1`,
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.sql.end();
    this.folder[Symbol.dispose]();
  }
}

/** The warning of formulas counts up to the end of some batch, so it differs between two runs of one way too. */
function into(file: string): string {
  return file.endsWith(".csv")
    ? `${file} --write 'escape_formulas: false'`
    : file;
}

/** Removes what differs between any two runs. */
function timeless(text: string): string {
  return text.replaceAll(/way_(on|off)|\/tmp\/\w+/g, "PLACE")
    .replaceAll(/refused-[\w-]+/g, "refused")
    .replaceAll(/(?<="idempotency_key":")[^"]+/g, atob)
    .replaceAll(/snapshot:\w+/g, "snapshot")
    .replaceAll(
      /"(seconds|id|\w+_time|\w+_failure)": ?("[^"]*"|[\d.]+)/g,
      '"$1"',
    );
}

testOrSkip(
  postgresMissing ??
    (isSmall ? undefined : mysqlMissing("mariadb") ?? peersMissing),
  "a table gives the same targets, warnings and dead letters in blocks as in records",
  async () => {
    await using server = await PostgresServer.start();
    await using mysql = isSmall
      ? undefined
      : await MySqlServer.start("mariadb");
    for (let seed = firstSeed; seed < firstSeed + tables; seed++) {
      for (const name of ["way_on", "way_off"]) {
        await server.sql.unsafe(`drop database if exists ${name} with (force)`);
        await server.sql.unsafe(`create database ${name}`);
      }
      await using on = new Side("on", server, mysql);
      await using off = new Side("off", server, mysql);
      await compareWays(seed, [on, off], server, mysql);
    }
  },
);

async function compareWays(
  seed: number,
  sides: readonly [Side, Side],
  { sql }: PostgresServer,
  mysql: MySqlServer | undefined,
): Promise<void> {
  const random = seededRandom(seed);
  const both = <T>(work: (side: Side) => T) => Promise.all(sides.map(work));
  const compare = async (
    target: string,
    line: string,
    meanwhile?: (side: Side) => Promise<unknown>,
  ) => {
    const [on, off] = await both(async (side) => {
      const [seen] = await Promise.all([side.run(line), meanwhile?.(side)]);
      const content = await side.content(target).catch(String);
      const blocks = Number(side.folder.lines("blocks").at(-1));
      return { seen, content, blocks };
    });
    const where = `seed ${seed}: ${line}`;
    assertEquals(on!.seen, off!.seen, where);
    assertEquals(on!.content, off!.content, where);
    assert(on!.blocks > 0 && off!.blocks === 0, `${where}: has no blocks`);
    return on!.seen;
  };
  const isRefused = async (...run: Parameters<typeof compare>) =>
    assert((await compare(...run)).letters.length > 0, `${run[1]}: no letter`);

  await sql`drop table if exists t`;
  const columns = drawLargeTable(random, "postgres", rows);
  for (const each of creationOf("t", columns)) await sql.unsafe(each);
  await compare("t", 'conveyor copy "$FROM" "$TO" --table t');
  await compare("t.db", 'conveyor copy "$FROM" t.db --table t');
  if (!mysql) return;

  const [json, oddJson] = [0, 0.001].map((odds, n) => {
    const path = `${sides[0].folder.path}/${n}.jsonl`;
    Deno.writeFileSync(
      path,
      drawnJsonLines(new Chance(seed, "json"), rows, odds),
    );
    return path;
  });
  await compare(
    "j.parquet",
    `gzip < ${json} | conveyor copy - j.parquet --format jsonl`,
  );
  await compare("j.csv", `conveyor copy ${json} ${into("j.csv")}`);
  await compare("j.db", `conveyor copy ${json} j.db --table t`);
  // A missing key gets the default, or keeps the stored value. A null does neither.
  await both(({ sql }) =>
    sql.unsafe(
      `create table j (id int primary key, n bigint default 7, note text default 'none', "user" json);
      insert into j select n, 8, 'old' from generate_series(0, ${rows}, 2) n`,
    )
  );
  await isRefused("j", `conveyor copy ${oddJson} "$TO" --table j --key id`);

  await sql.unsafe(String.raw`drop table if exists lists;
    create table lists as select id, array['a,"b"', 'é\', 'NULL', '', ' {x} ', repeat('y', 300)] as texts,
      array[id, nullif(-id, -7000)] as counts, array[id / 7.0, 1e-7, 1e22, '-0'::float8] as floats,
      array[1.50, id] as amounts, array[id > 9] as flags, array[md5(id::text)::uuid] as codes,
      case when id % 2 = 0 then '{}'::varchar(3)[] end as empty
    from generate_series(1, ${rows}) id`);
  await compare("lists", 'conveyor copy "$FROM" "$TO" --table lists');

  const sqlite = `${sides[0].folder.path}/source.db`;
  drawSqliteFile(seededRandom(seed), sqlite, rows);
  const parts = {
    "s.csv": "t",
    "s.parquet": "typed",
    "s.db": "typed --into t",
  };
  for (const [file, table] of Object.entries(parts)) {
    await compare(
      file,
      `conveyor copy ${sqlite} ${into(file)} --table ${table} --append`,
    );
  }
  await compare("b", `conveyor copy ${sqlite} "$TO" --tables a,b`);
  const fromSqlite =
    `conveyor copy ${sqlite} "$TO" --table typed --into s --append`;
  await compare("s", fromSqlite);
  await both(({ sql }) =>
    sql`truncate s; alter table s add check (id <> 7000)`.simple()
  );
  await isRefused("s", fromSqlite);
  await isRefused(
    "u.csv",
    `conveyor copy ${sqlite} u.csv --table b --append --read 'types: { id: "decimal(4,0)" }'`,
  );

  for (const file of ["t.csv", "t.parquet"]) {
    await compare(file, `conveyor copy "$FROM" ${into(file)} --table t`);
  }
  // The idempotency keys name the inode, so both ways read one file.
  const fromParquet = (file: string, to: string) =>
    `conveyor copy ${sides[0].folder.path}/${file} ${to}`;
  // A file with lists has no blocks.
  if (!columns.some(({ type }) => type.endsWith("[]"))) {
    await compare("p", fromParquet("t.parquet", '"$TO" --table p'));
  }
  await both(({ sql }) =>
    sql.unsafe(
      `truncate t; alter table t add check (id % 4999 <> ${1 + seed % 999})`,
    )
  );
  await isRefused("t", 'conveyor copy "$FROM" "$TO" --table t --append');

  await mysql.query("drop table if exists m");
  for (const each of creationOf("m", drawLargeTable(random, "mysql", rows))) {
    await mysql.query(each);
  }
  await compare("m", 'conveyor copy "$MYSQL" "$TO" --table m');
  for (const file of ["m.parquet", "m.csv"]) {
    await compare(file, `conveyor copy "$MYSQL" ${into(file)} --table m`);
  }

  await compare("q", fromParquet("m.parquet", '"$TO" --table q'));
  await compare("q.csv", fromParquet("m.parquet", into("q.csv")));
  await compare("q.db", fromParquet("m.parquet", "q.db --table t"));
  await both(({ sql }) =>
    sql.unsafe(`truncate q; alter table q add check (id % 4999 <> 7)`)
  );
  await isRefused("q", fromParquet("m.parquet", '"$TO" --table q --append'));

  const lines = spoiled(random, sides[0].folder.lines("m.csv"));
  const bad = `${
    sides[0].folder.write("bad.csv", `${lines.join("\n")}\n`).path
  }/bad.csv`;
  await isRefused("bad", `conveyor copy ${bad} "$TO" --append`);
  await isRefused("bad.db", `conveyor copy ${bad} bad.db --table t --append`);
  await compare("c.parquet", "conveyor copy m.csv c.parquet");

  // The second half of the file comes after a migration of the target.
  const half = sides[0].folder.lines("m.csv")
    .findIndex((line) => line.startsWith(`${rows / 2 + 1},`));
  await compare(
    "c",
    `(head -n ${half} m.csv; until [ -e migrated ]; do sleep 0.02; done; tail -n +${
      half + 1
    } m.csv) | conveyor copy - "$TO" --format csv --table c --append`,
    async ({ sql, folder }) => {
      await until(async () =>
        (await sql`select from c where id = ${rows / 2}`.catch(() => []))
          .length > 0
      );
      await sql`alter table c drop column c_words_, alter column c_money_ type numeric(9,1)`;
      folder.write("migrated", "");
    },
  );
}
