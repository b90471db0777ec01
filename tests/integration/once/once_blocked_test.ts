/** Goal: a blocked record ends a run soon, and its advice doubles no row. Method: the advice is followed, with SQLite. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { Code, ConveyorError, runOnce } from "@conveyor/grpc";
import { serveTransform } from "@conveyor/grpc/connector";
import { blockedWaitMs } from "../../../lib/router/once/once_run.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const read = { connector: { file: { path: "in.csv", types: "text" } } };
const unchecked = { sanitizeOps: false, sanitizeResources: false };

/** A folder whose stage "price" throws at the third of five rows, until it is mended. */
async function shop() {
  let isMended = false;
  const service = await serveTransform((record) => {
    if (!isMended && record.json.id === "3") throw new Error("no price");
    return record;
  }, { address: "127.0.0.1:0", signals: false });
  const folder = new OnceFolder().write("in.csv", "id\n1\n2\n3\n4\n5\n");
  const sql = (text: string) => {
    using db = new DatabaseSync(`${folder.path}/shop.db`);
    return db.prepare(text).all();
  };
  return {
    folder,
    sql,
    ids: () => sql("select id from t order by rowid").map(({ id }) => +id!),
    mend: () => isMended = true,
    write: (options = {}, more = {}) => {
      const sqlite = { path: "shop.db", table: "t", create: true, ...options };
      const price = { transform: { url: service.url }, ...more };
      folder.pipeline({ read, price, save: { connector: { sqlite } } });
    },
    async [Symbol.asyncDispose]() {
      await service.close();
      folder[Symbol.dispose]();
    },
  };
}

async function stops(folder: OnceFolder, flags = ""): Promise<string> {
  return `${(await folder.once(`--wait 1s ${flags}`, 78)).error}`;
}

Deno.test(
  "once ends soon at a blocked record, with its ways out",
  unchecked,
  async () => {
    await using it = await shop();
    it.write();
    const startMs = performance.now();
    const { code, stderr } = await it.folder.run("once p.yaml");
    assert(performance.now() - startMs < 45_000, "it ends before --wait");
    assertEquals([code, it.ids()], [78, [1, 2]]);
    assertMatch(stderr, /stage "price" holds record \d+ .* times: .*no price/);
    assertMatch(stderr, /The record \(in.csv, line 4\): {"id":"3"}/);
    assertMatch(stderr, /give stage "price" on_error: dead_letter/);
    assertMatch(stderr, /"save" has written 2 records. First remove these/);
    it.sql("delete from t");
    it.write({}, { on_error: "dead_letter" });
    await it.folder.once("", 1);
    assertEquals(it.ids(), [1, 2, 4, 5]);
  },
);

Deno.test(
  "the next run doubles no row with the advised replace, with a key, or with a data directory",
  unchecked,
  async () => {
    const keyed = { key: ["id"], on_conflict: "update" };
    const ways = [
      { says: /use replace: true/, first: {}, next: { replace: true } },
      { says: /doubles no row/, first: { replace: true } },
      { says: /doubles no row/, first: keyed },
      { says: /goes on at this record/, first: {}, flags: "--data-dir d" },
    ];
    for (const { says, first, next = first, flags } of ways) {
      await using it = await shop();
      it.write(first);
      assertMatch(await stops(it.folder, flags), says);
      it.mend();
      it.write(next);
      await it.folder.once(flags);
      assertEquals(it.ids(), [1, 2, 3, 4, 5], `${says}`);
    }
  },
);

Deno.test("run ends at a blocked record", unchecked, async () => {
  await using it = await shop();
  it.write();
  const { code, stderr } = await it.folder.run("run p.yaml --input in.csv");
  assertEquals(code, 78, stderr);
  assertMatch(stderr, /holds record 4 .*no price.*on_error: dead_letter/);
});

Deno.test(
  "runOnce waits for a sink that throws for a while, and longer for an outage or with waitMs",
  unchecked,
  async () => {
    const outages = [
      [6_000, new Error("the pool is closed")],
      [13_000, new ConveyorError(Code.Unavailable, "down")],
      [blockedWaitMs + 2_000, new Error("closed"), { waitMs: 60_000 }],
    ] as const;
    await Promise.all(outages.map(async ([ms, error, options]) => {
      const stored: number[] = [];
      let endMs: number | undefined;
      const sink = ({ json }: { json: number }) => {
        endMs ??= performance.now() + ms;
        if (performance.now() < endMs) throw error;
        stored.push(json);
      };
      const { finished } = await runOnce(
        {
          id: "p",
          stages: [
            { id: "in", source: [1, 2, 3] },
            { id: "out", sink },
          ],
          edges: ["in -> out"],
        },
        { ...options, onWarning: () => {} },
      );
      assertEquals([finished, stored], [true, [1, 2, 3]]);
    }));
  },
);
