/** Goal: only a whole run of `once` changes a file, a folder, an object or a prefix. Method: DuckDB reads them. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { globSync } from "node:fs";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink_driver.ts";
import type { StageContext } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  type DataType,
  unknownType,
} from "../../../lib/connectors/shared/column_types/data_type.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { copy, eachTable } from "../query/snapshots.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";

const endless = {
  generate: { rate: 1_000, count: 1e6, template: '{"k":"a","n":{{n}}}' },
};

class Exports extends OnceFolder {
  /** The sink gets these values of `n` one by one. Each has the key `k`. */
  async send(sink: object, values: unknown[], code = 0): Promise<string> {
    const lines = values.map((n) => n === "bad" ? "{" : `{"k":"a","n":${n}}`);
    this.write("in.jsonl", lines.join("\n") + "\n");
    this.#lead({ file: { path: "in.jsonl" } }, sink);
    const ended = await this.run("once p.yaml");
    assertEquals(ended.code, code, ended.stderr);
    return ended.stderr;
  }

  /** Kills a run whose drafts have rows. */
  async kill(sink: object): Promise<void> {
    this.#lead(endless, sink);
    await using run = this.start("once p.yaml");
    await until(() =>
      this.drafts().some((name) => /(-draft|\.part)$/.test(name))
    );
    run.signal("SIGKILL");
    await run.ended();
  }

  drafts(): string[] {
    return globSync(`${this.path}/**/.conveyor-draft*`).flatMap((path) => [
      path,
      ...globSync([`${path}/**`, `${path}/**/.*.parts/*`]),
    ]);
  }

  async values(glob: string): Promise<number[]> {
    const sql = `select n::double from '${glob}' order by 1`;
    return JSON.parse(await peers(this.path, "query", sql)).flat();
  }

  #lead(source: object, connector: object): void {
    const out = { connector, batch: { max_records: 1 } };
    this.pipeline({ read: { connector: source }, out });
  }
}

const targets: Record<string, object> = {
  "out/**/*.csv.gz": { path: "out/new/a.csv.gz" },
  "out/**/*.parquet": { path: "out/{{json.k}}.parquet" },
  "out/**/k=a/*.parquet": {
    folder: "out",
    format: "parquet",
    partition_by: ["json.k"],
  },
};

for (const [glob, target] of Object.entries(targets)) {
  testOrSkip(peersMissing, `only a whole run changes "${glob}"`, async () => {
    using folder = new Exports();
    const first = { file: { ...target, require_empty: true } };
    const again = { file: { ...target, replace: true } };
    assertMatch(await folder.send(first, [1, "bad"], 1), /was not written/);
    assertEquals(globSync(`${folder.path}/${glob}`), []);
    await folder.send(first, [1, 2]);
    assertMatch(await folder.send(first, [3], 78), /has rows already/);
    assertMatch(await folder.send(again, [4, "bad"], 1), /keeps its old rows/);
    await folder.kill(again);
    assertEquals(await folder.values(glob), [1, 2]);
    assertMatch(await folder.send(again, [5, 6, 7.5]), /replaced. Rows: 3/);
    assertEquals(await folder.values(glob), [5, 6, 7.5]);
    assertEquals(folder.drafts(), []);
  });
}

testOrSkip(
  peersMissing,
  "an empty table gives a file with its columns",
  async () => {
    using folder = new Exports();
    const atSource: DataType = {
      kind: "object",
      name: "t",
      fields: [["id", { kind: "long" }], ["note", { kind: "string" }]],
    };
    const stage: StageContext = {
      ...stageOf(),
      types: {
        announce: () => Promise.resolve(),
        load: () => Promise.resolve({ atSource, earlier: unknownType }),
      },
      feed: {
        recopy: () => Promise.resolve([]),
        typeRules: () => Promise.resolve(new Map()),
        isDirect: () => Promise.resolve(true),
      },
    };
    for (const name of ["t.csv", "t.jsonl", "t.parquet"]) {
      const options = optionsOf(fileSink, { path: `${folder.path}/${name}` });
      await using sink = await openSink(driver, options, stage);
      await sink.write([]);
      await sink.finish();
    }
    assertEquals(
      [folder.lines("t.csv"), folder.lines("t.jsonl")],
      [["id,note"], []],
    );
    const sql =
      "select column_name, column_type from (describe from 't.parquet')";
    assertEquals(
      await peers(folder.path, "query", sql),
      '[["id","BIGINT"],["note","VARCHAR"]]',
    );
  },
);

Deno.test("replace keeps the link and the mode of a file, which can be its input", async () => {
  using folder = new Exports().write("real.csv", "n,m\n1,2\n");
  Deno.chmodSync(`${folder.path}/real.csv`, 0o640);
  Deno.symlinkSync("real.csv", `${folder.path}/a.csv`);
  const file = { path: "a.csv", columns: ["m"], replace: true };
  await folder.pipeline({
    read: { connector: { file: { path: "a.csv" } } },
    out: { connector: { file } },
  }).once();
  assertEquals(folder.lines("real.csv"), ["m", "2"]);
  assert(Deno.lstatSync(`${folder.path}/a.csv`).isSymlink);
  assertEquals(Deno.statSync(`${folder.path}/a.csv`).mode! & 0o777, 0o640);
});

testOrSkip(
  minioMissing,
  "only a whole run changes an object or a prefix",
  async (t) => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    using folder = new Exports();
    const s3 = (options: object) => ({
      s3: { endpoint: minio.url, bucket: "lake", ...minio.keys, ...options },
    });
    const keys = async (prefix: string): Promise<string[]> =>
      (await minio.ask("GET", `lake?prefix=${prefix}`))
        .match(/(?<=<Key>)[^<]+/g) ?? [];
    const texts = async (prefix: string): Promise<string[]> =>
      (await Promise.all(
        (await keys(prefix)).map((key) => minio.ask("GET", `lake/${key}`)),
      )).sort();

    await t.step("one object", async () => {
      const first = s3({ key: "one/a.csv", require_empty: true });
      await folder.send(first, [1, "bad"], 1);
      await folder.send(first, [1, 2]);
      assertMatch(await folder.send(first, [3], 78), /has rows already/);
      const again = s3({ key: "one/a.csv", replace: true });
      await folder.kill(again);
      assertEquals(await texts("one/"), ["k,n\na,1\na,2\n"]);
      await folder.send(again, [4, 5]);
      assertEquals(await texts("one/"), ["k,n\na,4\na,5\n"]);
      assertEquals(folder.drafts(), []);
      const refusal = await folder.send(s3({ key: "one/a.csv" }), [6], 64);
      assertMatch(refusal, /cannot add to an object/);
    });

    await t.step("each table of a snapshot", async () => {
      using shop = new DatabaseSync(`${folder.path}/shop.db`);
      shop.exec("create table a as select 1 as n; create table b (m integer)");
      const from = { sqlite: { path: "shop.db", snapshot: ["*"] } };
      await copy(
        folder,
        from,
        s3({ key: `all/${eachTable}.csv`, replace: true }),
      );
      assertEquals(await texts("all/"), ["m\n", "n\n1\n"]);
      await copy(
        folder,
        from,
        s3({ prefix: `more/${eachTable}/`, format: "csv" }),
      );
      assertEquals(await texts("more/a/"), ["n\n1\n"]);
    });

    await t.step("Parquet objects keep their types", async () => {
      for (const place of [{ key: "p/a.parquet" }, { prefix: "q/" }]) {
        const sink = s3({ ...place, format: "parquet", replace: true });
        await folder.send(sink, [1]);
        assertMatch(await folder.send(sink, [1.5]), /widened.*was=int64/);
        assertMatch(await folder.send(sink, [2]), /no longer widened/);
      }
    });

    await t.step("an object of several parts", async () => {
      const long = `"${"x".repeat(3_000_000)}"`, part_bytes = 5 * 1024 * 1024;
      const sink = s3({ key: "long/a.jsonl", replace: true, part_bytes });
      await folder.send(sink, [long, long]);
      const [text] = await texts("long/");
      assert(text === `{"k":"a","n":${long}}\n`.repeat(2));
    });

    await t.step("a kill during the uploads shows no new part", async () => {
      const sink = s3({ prefix: "held/", replace: true });
      await folder.send(sink, [1]);
      folder.write("in.jsonl", "{}\n".repeat(200));
      await using run = folder.start("once p.yaml");
      await until(
        async () => /<Upload>/.test(await minio.ask("GET", "lake?uploads")),
        { pollMs: 10 },
      );
      run.signal("SIGKILL");
      await run.ended();
      assertEquals(await texts("held/"), ['{"k":"a","n":1}\n']);
    });

    await t.step("a prefix", async () => {
      const prefix = "{{json.k}}/";
      // The template also matches the prefixes of the steps above, which have rows.
      await folder.send(s3({ prefix, require_empty: false }), [1, 2]);
      await folder.send(s3({ prefix, require_empty: true }), [3], 78);
      const again = s3({ prefix, replace: true });
      const foreign = `lake/a/${"a".repeat(32)}.jsonl`;
      await minio.ask("PUT", foreign, "{}\n");
      assertMatch(await folder.send(again, [3], 78), /no part that a sink has/);
      await minio.ask("DELETE", foreign);
      assertEquals((await keys("a/")).length, 2);
      await folder.send(again, [4, 5, 6]);
      await folder.send(again, [7]);
      assertEquals(await texts("a/"), ['{"k":"a","n":7}\n']);
    });
  },
);
