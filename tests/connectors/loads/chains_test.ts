/**
 * Goal: a table that `copy` sends through any chain of formats and servers gives the same answers at the end, or a
 * run has named the column. Method: seeded tables and chains. The first and the last database are of one kind, and
 * its own client makes the table and asks the queries. `-- COUNT` runs more chains.
 */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals } from "@std/assert";
import { unscaledOf } from "../../../lib/formats/typed_values.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { minioMissing, MinioServer } from "../servers/minio.ts";
import { mysqlMissing, MySqlServer } from "../servers/mysql.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import {
  creationOf,
  drawColumns,
  type DrawnColumn,
  type Engine,
  engines,
  pick,
} from "./drawn_table.ts";

const chains = Number(Deno.args[0] ?? 3),
  firstSeed = (testSeed - 1) * chains + 1;
const files = ["csv", "jsonl", "parquet"] as const;
const stations = [...engines, ...files, "bucket"] as const;
/** A run does not say that CSV and JSON lack these types. Their values must still arrive. */
const lostInText = /^c_(moment|clock|doc|bytes)_$/;
/** SQLite has no decimals, and a file of text does not say that it had some. */
const decimals = /^c_(money|wide)_$/;
const addresses = {
  postgres: '"$PG_URL"',
  mysql: '"$MYSQL_URL"',
  sqlite: "shop.db",
};

/** The first row of a statement, as texts. */
type Client = (statement: string) => Promise<unknown[]>;

/** The arguments with which `copy` writes and reads a place. */
interface Place {
  readonly to: string;
  readonly from: string;
}

testOrSkip(
  postgresMissing ?? mysqlMissing("mariadb") ?? minioMissing,
  "a table keeps its answers through chains of copies, or a run names the column",
  async () => {
    await using postgres = await PostgresServer.start();
    await using mysql = await MySqlServer.start("mariadb");
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    using folder = new CopyFolder({
      PG_URL: postgres.url,
      MYSQL_URL: mysql.url,
      AWS_ENDPOINT_URL: minio.url,
      AWS_ACCESS_KEY_ID: minio.keys.access_key_id,
      AWS_SECRET_ACCESS_KEY: minio.keys.secret_access_key,
    });
    const clients: Record<Engine, Client> = {
      postgres: async (sql) =>
        (await postgres.sql.unsafe(sql).values())[0] ?? [],
      mysql: async (sql) => Object.values((await mysql.query(sql))[0] ?? {}),
      sqlite: (sql) => {
        using database = new DatabaseSync(`${folder.path}/shop.db`);
        return Promise.resolve(
          Object.values(database.prepare(sql).get() ?? {}),
        );
      },
    };
    await assertExactSums(folder, clients.mysql);
    const faults: string[] = [];
    let columns = 0, changed = 0;
    for (let seed = firstSeed; seed < firstSeed + chains; seed++) {
      const found = await followChain(seed, folder, clients);
      faults.push(...found.silent);
      columns += found.columns;
      changed += found.changed;
    }
    assertEquals(faults, []);
    assert(
      changed < columns / 3,
      `Warnings excuse too much: ${changed} of ${columns} columns have changed`,
    );
  },
);

/** A load into MySQL names the decimals of a file, and its advice keeps them. */
async function assertExactSums(
  folder: CopyFolder,
  client: Client,
): Promise<void> {
  folder.write("prices.csv", "price,ratio\n0.10,0.5\n,1\n0.20,0.125\n");
  folder.write("prices.jsonl", '{"price":0.10}\n{"price":0.20}\n');
  for (const format of ["csv", "jsonl"]) {
    const line = `conveyor copy prices.${format} "$MYSQL_URL" --into ${format}`;
    const { stderr } = await folder.sh(`${line}_1`);
    const advice = /round their sums.* (--types .*)/.exec(stderr)?.[1];
    assert(advice && !advice.includes("ratio"), stderr);
    await folder.sh(`${line}_2 ${advice}`);
    assertEquals(
      await client(`select cast(sum(price) as char) from ${format}_2`),
      ["0.30"],
    );
  }
}

async function followChain(
  seed: number,
  folder: CopyFolder,
  clients: Record<Engine, Client>,
) {
  const random = seededRandom(seed), home = engines[seed % engines.length]!;
  const columns = drawColumns(random, home), client = clients[home];
  const between = Array.from(
    { length: pick(random, [1, 2, 3]) },
    () => pick(random, stations),
  );
  const places = [home, ...between, home].map((station, n): Place => {
    const name = `t${seed}_${n}`;
    if (station in addresses) {
      const address = addresses[station as Engine];
      return {
        from: `${address} --table ${name}`,
        to: `${address} --into ${name}`,
      };
    }
    const path = station === "bucket"
      ? `s3://lake/${name}.${pick(random, files)}`
      : `${name}.${station}`;
    return { from: path, to: path };
  });
  for (const each of creationOf(`t${seed}_0`, columns)) await client(each);
  const lines = places.slice(1).map(({ to }, n) =>
    `conveyor copy ${places[n]!.from} ${to}`
  );
  const { stderr } = await folder.sh(lines.join("\n"));
  const said = stderr.split("\n").filter((line) =>
    /^(Warning|Assumed|Note)/.test(line)
  ).join("\n");
  const answers = (n: number, column: DrawnColumn) =>
    client(
      `select ${
        column.queries.map((it, n) => `${asText(home, it)} as a${n}`)
      } from t${seed}_${n}`,
    )
      .then(
        (row) =>
          JSON.stringify(row.map(column.isFloat ? Number : withoutZeros)),
        String,
      );
  const values = async (n: number, { name, values }: DrawnColumn) => {
    const cells = [...new Set(values)].map((value) => {
      const id = values.indexOf(value) + 1;
      return `(select ${
        asText(home, name)
      } from t${seed}_${n} where id = ${id}) as a${id}`;
    });
    return (await client(`select ${cells}`)).map(withoutSpelling);
  };
  const silent: string[] = [];
  let changed = 0;
  for (const column of columns) {
    const first = await answers(0, column),
      last = await answers(lines.length, column);
    assert(first.startsWith("["), first);
    if (first === last) continue;
    changed++;
    if (said.includes(column.name)) continue;
    const textAt = places.findIndex(({ to }) => /\.(csv|jsonl)$/.test(to));
    const meetsSqlite = places.slice(textAt).some(({ to }) =>
      to.startsWith(addresses.sqlite)
    );
    const isTypeLost = lostInText.test(column.name) ||
      meetsSqlite && decimals.test(column.name);
    if (textAt >= 0 && isTypeLost) {
      assertEquals(
        await values(lines.length, column),
        await values(0, column),
        `seed ${seed}, ${column.name}`,
      );
      continue;
    }
    silent.push(
      `seed ${seed}, ${home} via ${
        places.slice(1, -1).map(({ to }) => to)
      }: ${column.name} gave ${first}, then ${last}`,
    );
  }
  return { silent, changed, columns: columns.length };
}

function asText(engine: Engine, expression: string): string {
  return `cast(${expression} as ${engine === "mysql" ? "char" : "text"})`;
}

/** The zeros at the end of a fraction belong to the type of a column, and are no part of an answer. */
function withoutZeros(value: unknown): unknown {
  return typeof value === "string"
    ? value.replace(/(?<=\d)(?:\.0+|(\.\d*[1-9])0+)$/, "$1")
    : value;
}

/** A column of text can have another spelling of the same number, time or document. */
function withoutSpelling(value: unknown): unknown {
  if (typeof value !== "string") return value;
  if (/^[[{]/.test(value)) return JSON.parse(value);
  return unscaledOf(value, 10) ?? withoutZeros(value.replace(/(?<=\d)T/, " "));
}
