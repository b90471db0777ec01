/** `keep` and `offsets reset` with the buffer on disk, and what the command refuses and says. */
import { assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { SourceClient } from "../../../clients/source_client.ts";
import { numbers } from "../../fixtures/drivers/open_reader.ts";
import { chain, file, linesOf } from "../../fixtures/releases/pipelines.ts";
import {
  hookedShop,
  passKeepSteps,
} from "../../fixtures/routers/hooked_shop.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { bufferFiles } from "../disk/files.ts";

Deno.test("a buffer on disk keeps settled records", async (t) => {
  await using router = await HostedRouter.start();
  await passKeepSteps(t, router, (disk) => ({ disk }));
});

Deno.test("a reset for one sink spares the others after damage of the file", async () => {
  await using router = await HostedRouter.start();
  await using shop = hookedShop(router, { disk: { keep: "7d" } });
  const { file } = bufferFiles(`${router.folder}/data`, "shop");
  const all = numbers(6);
  await shop.apply();
  await shop.after(...all);
  await until(async () => /record 6/.test(await shop.ctl("offsets shop/in")));
  shop.store.refusal = (body) => body === all[3] ? 503 : undefined;
  await shop.ctl("offsets reset shop/in --to earliest --only store --yes");
  await until(async () => /record 3/.test(await shop.ctl("offsets shop/in")));
  await shop.send("waiting");
  await until(() =>
    [shop.copy, shop.alert].every(({ applied }) => applied.includes("waiting"))
  );
  await router.restart("SIGKILL", () => {
    using database = new DatabaseSync(file);
    database.exec("update head set sealed = 'x' || sealed");
    shop.store.takeAll();
  });
  const { store, copy, alert } = await shop.after("new");
  const fresh = ["waiting", "new"];
  // The record was not settled at the kill, so it comes again.
  for (const each of [copy, alert]) assertEquals(each, ["waiting", ...fresh]);
  assertEquals([...new Set(store)], [...all, ...fresh]);
  assertMatch(await shop.ctl("gaps shop"), /was damaged/);
});

Deno.test("a reset names what it cannot do, and its advice works", async (t) => {
  await using router = await HostedRouter.start();
  const buffer = { disk: { keep: "1d" } }, { folder } = router;
  const said = async (line: string) => {
    const { stdout, stderr } = await router.ctl(...line.split(" "));
    return stdout + stderr;
  };
  const reset = (rest: string) => said(`offsets reset ${rest} --yes`);
  const table = (table: string, more: object) => ({
    connector: {
      sqlite: { path: `${folder}/${table}.db`, table, create: true, ...more },
    },
  });
  const rows = (table: string) => {
    using database = new DatabaseSync(`${folder}/${table}.db`);
    database.exec("pragma busy_timeout = 10000");
    const exists = database.prepare(`pragma table_info(${table})`).get();
    return exists
      ? JSON.stringify(database.prepare(`select * from ${table}`).all())
      : "";
  };

  await t.step("sinks that drop repeats", async () => {
    const apply = (factor: number, on_conflict: string) =>
      router.apply(JSON.stringify({
        ...chain("p", {
          in: { source: "shop" },
          tax: {
            function:
              `export default ({ json }) => ({ json: { id: 1, n: json.n * ${factor} } })`,
          },
          store: table("store", { key: ["id"], on_conflict }),
          sum: table("sum", {
            aggregate: {
              values: { n: "sum(json.n)" },
              by: { id: "json.id" },
              id: "json.id",
            },
          }),
        }),
        buffer,
        edges: ["in -> tax -> store", "tax -> sum"],
      }));
    await apply(10, "nothing");
    await using shop = await SourceClient.connect(router.url, "shop");
    await shop.push({ json: { n: 1 } });
    await until(() =>
      [rows("store"), rows("sum")].every((it) => /"n":10/.test(it))
    );
    await apply(20, "nothing");
    const first = await reset("p/in --to earliest --only store --only sum");
    assertMatch(first, /"store" drops repeats.*set on_conflict: update/);
    assertMatch(first, /"sum" drops repeats, so its totals will not change/);
    await apply(20, "update");
    const second = await reset("p/in --to earliest --only store");
    assertEquals(/Warning/.test(second), false, second);
    await until(() => /"n":20/.test(rows("store")));
    assertMatch(rows("sum"), /"n":10/);
  });

  await t.step("bad input", async () => {
    for (
      const [rest, message] of [
        ["p/in --to earliest --only tax", /\("store", "sum"\), found "tax"/],
        ["p/in --to 5 --only store", /must be "earliest" or a time/],
        ["p/in --to 5", /must be 0/],
        ["p/in --to earliest --partition 1", /from 0 to 0, found 1/],
        ["shop --to earliest --only store", /name it as "PIPELINE\/STAGE"/],
      ] as const
    ) assertMatch(await reset(rest), message);
  });

  await t.step("the source before a buffer", async () => {
    const out = `${folder}/out.jsonl`, path = `${folder}/in.jsonl`;
    await Deno.writeTextFile(path, '{"id":1}\n');
    const files = chain("f", { in: file({ path }), out: file({ path: out }) });
    await router.apply(JSON.stringify(files));
    await until(() => linesOf(out).length === 1);
    const only = "f/in --to earliest --only out";
    assertMatch(await reset(only), /only a "kafka" source .* with "keep"/);
    await router.apply(JSON.stringify({ ...files, buffer }));
    const [, advised] = /conveyor (offsets reset f.in.to-buffer .*)/
      .exec(await reset("f/in --to earliest"))!;
    await said(advised);
    await until(() => linesOf(out).length === 2);
    await reset(only);
    await until(() => linesOf(out).length === 3);
  });

  await t.step("a query with a new column before a buffer", async () => {
    const out = `${folder}/rows.jsonl`, path = `${folder}/rows.db`;
    using database = new DatabaseSync(path, { timeout: 10_000 });
    database.exec("create table s (id integer primary key)");
    database.exec("insert into s values (7), (8)");
    const query = { query: "select * from s", cursor: "id", key: ["id"] };
    const sqlite = { path, ...query, overlap: 0, every: "1s" };
    const stages = { in: { connector: { sqlite } }, out: file({ path: out }) };
    await router.apply(JSON.stringify({ ...chain("q", stages), buffer }));
    await until(() => linesOf(out).length === 2);
    database.exec("alter table s add remark text default 'late'");
    const advised = () =>
      /new columns.* conveyor (.* --yes)/.exec(router.process.lines.join("\n"));
    await until(() => advised() !== null);
    await said(advised()![1]);
    await until(() =>
      /"id":7,"remark":"late"/.test(Deno.readTextFileSync(out))
    );
  });
});

Deno.test("with keep, the id of a source names its buffer, but not for a service that asks for its offsets", async () => {
  await using router = await EmbeddedRouter.start();
  const url = `http://127.0.0.1:${freePort()}`;
  await router.apply(JSON.stringify({
    id: "p",
    buffer: { disk: { keep: "1d" } },
    stages: [
      { id: "in", source: { url } },
      { id: "out", connector: { log: {} } },
    ],
    edges: ["in -> out"],
  }));
  await using client = await CheckpointClient.connect(router.url);
  await client.commitOffset("p/in", 0, 7n);
  const offsetOf = async (id) =>
    (await client.committedPositions(id)).get(0)?.offset;
  await client.resetToStart("p/in");
  assertEquals(
    [await offsetOf("p/in"), await offsetOf("p/in.to-buffer")],
    [7n, 7n],
  );
  await client.resetToStart("p/in.to-buffer");
  assertEquals(await offsetOf("p/in"), undefined);
});
