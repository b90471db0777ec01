/** Goal: a later run of `once --data-dir` neither repeats nor lacks rows after its files have changed. Method: real files. */
import { rmSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { until } from "../../fixtures/time/until.ts";

const file = (path: string, more = {}) => ({
  connector: { file: { path, ...more } },
});
const rows = (...ids: number[]) => ids.map((id) => `{"id":${id}}\n`).join("");
const nightly = "once p.yaml --data-dir state";

class Nights extends OnceFolder {
  /** Resolves with the command's standard error. */
  async ends(expected: number, line = nightly): Promise<string> {
    const { code, stderr } = await runInProcess("conveyor", line.split(" "), {
      cwd: this.path,
    });
    assertEquals(code, expected, stderr);
    return stderr;
  }

  /** Runs the reset that the next run names. */
  async reset(): Promise<void> {
    const advice = /lacks the earlier.*conveyor (offsets .*--data-dir state)/;
    await this.ends(0, advice.exec(await this.ends(78))![1]);
  }

  async killWhen(isDue: () => boolean): Promise<void> {
    await using run = this.start(nightly);
    await until(async () => {
      const grep = "grep -rqaE 'query:\\w+:[1-9]' state";
      return isDue() && (await this.script(grep)).code === 0;
    });
    run.signal("SIGKILL");
    await run.ended();
  }

  move(from: string, to: string): void {
    Deno.renameSync(`${this.path}/${from}`, `${this.path}/${to}`);
  }

  ids(name = "out.jsonl"): number[] {
    return this.lines(name).map((line) => JSON.parse(line).id);
  }

  sql(text: string): unknown[] {
    using db = new DatabaseSync(`${this.path}/shop.db`, { timeout: 10_000 });
    return db.prepare(text).all().flatMap(Object.values);
  }
}

const exports: Record<string, (folder: Nights, text: string) => void> = {
  "in place": (folder, text) => folder.write("orders.ndjson", text),
  "by a rename": (folder, text) =>
    folder.write("draft", text).move("draft", "orders.ndjson"),
};

for (const [way, write] of Object.entries(exports)) {
  Deno.test(`a file that is exported again ${way} is not added twice`, async () => {
    using folder = new Nights();
    const pipeline = (more = {}) =>
      folder.pipeline({ read: file("*.ndjson"), out: file("out.jsonl", more) });
    pipeline();
    for (const text of [rows(1), rows(1, 2)]) {
      write(folder, text);
      await folder.ends(0);
    }
    write(folder, rows(3, 1, 2));
    assertMatch(
      await folder.ends(78),
      /orders.ndjson" was written again.*"out".*require_empty: false. To replace them instead, set replace: true/,
    );
    assertEquals(folder.ids(), [1, 2]);
    pipeline({ replace: true });
    await folder.ends(0);
    assertEquals(folder.ids(), [3, 1, 2]);
    write(folder, rows(4));
    pipeline({ require_empty: false });
    await folder.ends(0);
    assertEquals(folder.ids(), [3, 1, 2, 4]);
  });
}

/** Each leaves the content of a file under another name. */
const rotations: Record<string, (path: string) => void> = {
  "a rename": (path) => Deno.renameSync(path, `${path}.1`),
  "copytruncate": (path) => Deno.copyFileSync(path, `${path}.1`),
  "gzip": (path) => {
    Deno.writeFileSync(`${path}.1.gz`, gzipSync(Deno.readFileSync(path)));
    Deno.removeSync(path);
  },
};

for (const [way, rotate] of Object.entries(rotations)) {
  Deno.test(`after ${way}, a log goes on, and a second export is refused`, async () => {
    using folder = new Nights().write("in.ndjson", rows(1));
    const next = (text: string) => {
      for (const name of ["in.ndjson.1", "in.ndjson.1.gz"]) {
        rmSync(`${folder.path}/${name}`, { force: true });
      }
      rotate(`${folder.path}/in.ndjson`);
      folder.write("in.ndjson", text);
    };
    folder.pipeline({ read: file("in.ndjson"), out: file("out.jsonl") });
    await folder.ends(0);
    for (const id of [2, 4]) {
      folder.write("in.ndjson", rows(id), true);
      next(rows(id + 1));
      await folder.ends(0);
    }
    assertEquals(folder.ids(), [1, 2, 3, 4, 5]);
    next(rows(6, 5));
    assertMatch(await folder.ends(78), /was written again/);
    assertEquals(folder.ids(), [1, 2, 3, 4, 5]);
  });
}

testOrSkip(
  minioMissing,
  "an object that is exported again is not added twice",
  async () => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    using folder = new Nights();
    const s3 = { endpoint: minio.url, bucket: "lake", ...minio.keys };
    const put = async (key: string, ...ids: number[]) => {
      const out = { connector: { s3: { ...s3, key, replace: true } } };
      folder.write("in.jsonl", rows(...ids)).pipeline({
        read: file("in.jsonl"),
        out,
      });
      await folder.ends(0, "once p.yaml");
      folder.pipeline({ read: { connector: { s3 } }, out: file("out.jsonl") });
    };
    for (const id of [1, 2]) {
      await put(`${id}.jsonl`, id);
      await folder.ends(0);
    }
    await put("1.jsonl", 1, 3);
    assertMatch(await folder.ends(78), /"1.jsonl" was written again/);
    assertEquals(folder.ids(), [1, 2]);
  },
);

Deno.test("behind a buffer a new export is refused too, and dedupe allows it", async () => {
  using folder = new Nights();
  const [read, out] = [file("orders.ndjson"), file("out.jsonl")];
  const buffered = { buffer: "disk" },
    dedupe = { key: "json.id", within: "1h" };
  folder.pipeline({ read, out }, buffered).write("orders.ndjson", rows(1));
  await folder.ends(0);
  folder.write("orders.ndjson", rows(2, 2));
  assertMatch(await folder.ends(78), /was written again/);
  await folder.pipeline({ read, new: { dedupe }, out }, buffered).ends(0);
  assertEquals(folder.ids(), [1, 2]);
});

Deno.test("another program may collect the file of a finished run", async () => {
  using folder = new Nights();
  folder.pipeline({ read: file("orders.ndjson"), out: file("out.jsonl") });
  for (
    const [id, write] of [...Object.values(exports), ...Object.values(exports)]
      .entries()
  ) {
    write(folder, rows(id));
    await folder.ends(0);
    if (id === 2) await folder.ends(0);
    folder.move("out.jsonl", "collected");
    assertEquals(folder.ids("collected"), [id]);
  }
});

Deno.test("an error with the status 200 is a dead letter, whose replay has a condition", async () => {
  let answer: object = { status: "error", message: "Expired" }, requests = 0;
  await using api = new LoopbackApi(() => {
    requests++;
    return Response.json(answer);
  });
  using folder = new Nights().write("orders.ndjson", rows(1));
  const send = { connector: { http: { url: api.url } } };
  folder.pipeline({ read: file("orders.ndjson"), send });
  const advice = /To replay them, if .* server lacks them: conveyor (.*)/;
  const [, replay] = advice.exec(await folder.ends(1))!;
  answer = { status: "ok" };
  await folder.ends(0, replay);
  assertEquals(requests, 2);
});

const count = 3_000;
const query = { query: "select * from a", cursor: "id", key: ["id"] };
const read = { connector: { sqlite: { path: "shop.db", ...query } } };
const fill = `create table a as with recursive n(id) as
  (select 1 union all select id + 1 from n limit ${count}) select id from n`;

Deno.test("a killed run notices that its Parquet file is gone", async () => {
  using folder = new Nights();
  folder.sql(fill);
  const batch = { max_records: 10 }, parts = ".out.parquet.parts";
  folder.pipeline({ read, out: { ...file("out.parquet"), batch, rate: 50 } });
  await folder.killWhen(() => folder.names().includes("out.parquet"));
  // The kill can come at a moment without parts, or before the first one is removed.
  const hidden = `${folder.path}/${parts}`;
  rmSync(hidden, { recursive: true, force: true });
  Deno.mkdirSync(hidden);
  folder.move("out.parquet", `${parts}/1.later.part`);
  folder.pipeline({ read, out: file("out.parquet") });
  for (let n = 0; n < 2; n++) {
    assertMatch(await folder.ends(78), /is gone.*delete that folder/);
  }
  Deno.removeSync(hidden, { recursive: true });
  await folder.reset();
  await folder.ends(0);
  await folder.ends(0, "copy out.parquet out.jsonl");
  const ids = folder.ids();
  assertEquals([ids.length, new Set(ids).size], [count, count]);
});

Deno.test("a killed run notices its emptied table, although each batch had a dead letter", async () => {
  using folder = new Nights();
  folder.sql(fill);
  folder.sql("create table t (id integer check (id % 2 = 1))");
  const sqlite = { path: "shop.db", table: "t", on_conflict: "error" };
  const batch = { max_records: 10, linger: "1s" };
  folder.pipeline({ read, out: { connector: { sqlite }, batch, rate: 50 } });
  await folder.killWhen(() => folder.sql("select * from t").length > 0);
  folder.sql("delete from t");
  folder.pipeline({ read, out: { connector: { sqlite } } });
  assertMatch(await folder.ends(78), /lacks the earlier/);
});
