/**
 * Goal: a table that `copy` sends through any chain of formats and servers gives the same answers at the end, or a
 * run has named the column. Method: seeded tables and chains. The first and the last database are of one kind, and
 * its own client makes the table and asks the queries. `-- COUNT` runs more chains.
 */
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals } from "@std/assert";
import { unscaledOf } from "../../../lib/connectors/shared/formats/typed_values.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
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
/** A warning excuses only a type that some station lacks, or a text in CSV, which has no types. */
const notEverywhere = /^c_(money|wide|moment|instant|clock|doc|bytes|padded)_$/;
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
    for (let seed = firstSeed; seed < firstSeed + chains; seed++) {
      faults.push(...await followChain(seed, folder, clients));
    }
    assertEquals(faults, []);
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
        (row) => JSON.stringify(row.map(answerOf(column))),
        String,
      );
  const values = async (n: number, { name, values }: DrawnColumn) => {
    const cells = [...new Set(values)].map((value) => {
      const id = values.indexOf(value) + 1;
      return `(select ${
        asText(home, name)
      } from t${seed}_${n} where id = ${id}) as a${id}`;
    });
    return (await client(`select ${cells}`))
      .map(name === "c_bytes_" ? asHex : withoutSpelling);
  };
  const faults: string[] = [];
  const meetsCsv = places.some(({ to }) => to.endsWith(".csv"));
  for (const column of columns) {
    const first = await answers(0, column),
      last = await answers(lines.length, column);
    assert(first.startsWith("["), first);
    if (first === last) continue;
    const mayChange = notEverywhere.test(column.name) ||
      meetsCsv && column.type.startsWith("text");
    if (mayChange && said.includes(column.name)) continue;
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
    faults.push(
      `seed ${seed}, ${home} via ${
        places.slice(1, -1).map(({ to }) => to)
      }: ${column.name} gave ${first}, then ${last}`,
    );
  }
  return faults;
}

function asText(engine: Engine, expression: string): string {
  return `cast(${expression} as ${engine === "mysql" ? "char" : "text"})`;
}

/** Leaves out how a number is spelled. */
function answerOf({ name, isFloat }: DrawnColumn): (value: unknown) => unknown {
  if (isFloat) return Number;
  if (!decimals.test(name)) return withoutZeros;
  return (value) => `${unscaledOf(`${value}`, 10) ?? withoutZeros(value)}`;
}

/** A file of text has bytes as PostgreSQL writes them, or in Base64. */
function asHex(value: unknown): unknown {
  return typeof value === "string" && !value.startsWith("\\x")
    ? `\\x${Buffer.from(value, "base64").toString("hex")}`
    : value;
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
