/** Goal: only a whole run of `once` changes a file, a folder, an object or a prefix. Method: DuckDB reads them. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { globSync } from "node:fs";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { minioMissing, MinioServer } from "../servers/minio.ts";
import { peers, peersMissing } from "../servers/parquet_peers.ts";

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

  /** Kills a run whose drafts have rows, after `meanwhile`. */
  async kill(sink: object, meanwhile?: () => Promise<unknown>): Promise<void> {
    this.#lead(endless, sink);
    await using run = this.start("once p.yaml");
    await until(() => this.drafts().some((name) => name.endsWith("-draft")));
    await meanwhile?.();
    run.signal("SIGKILL");
    await run.ended();
  }

  drafts(): string[] {
    return globSync(`${this.path}/**/.conveyor-draft*`).flatMap((path) => [
      path,
      ...globSync(`${path}/**`),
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

Deno.test("replace removes only the parts that sinks have written", async () => {
  using folder = new Exports();
  await folder.send({ file: { folder: "out" } }, [1]);
  const sink = { file: { folder: "out", format: "csv", replace: true } };
  folder.write("out/README.md", "Mine");
  // pyarrow names its files in this way.
  for (const name of [`${"a".repeat(32)}-0.csv`, "_delta_log"]) {
    const before = folder.write(`out/${name}`, "n\n9\n").names("out");
    assertMatch(await folder.send(sink, [2], 78), /no part that a sink has/);
    assertEquals(folder.names("out"), before);
    Deno.removeSync(`${folder.path}/out/${name}`);
  }
  await folder.send(sink, [2]);
  assertMatch(folder.names("out").join(), /^[\w-]+\.csv,README.md$/);
});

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

Deno.test("a second run does not take the drafts of a running one", async () => {
  using folder = new Exports();
  await folder.kill({ file: { path: "a.jsonl", replace: true } }, async () => {
    const { code, stderr } = await folder.run("once p.yaml --wait 100ms");
    assertEquals(code, 69);
    assertMatch(stderr, /Another run is writing/);
  });
});

testOrSkip(
  minioMissing ?? peersMissing,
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

    await t.step("a prefix", async () => {
      const prefix = "{{json.k}}/";
      await folder.send(s3({ prefix }), [1, 2]);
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
