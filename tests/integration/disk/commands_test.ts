/** The commands around a buffer on disk, with a router inside this program. */
import { existsSync, globSync } from "node:fs";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { Sidecar } from "../../../lib/sidecar/sidecar.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { bufferFiles } from "./files.ts";
import { Shop } from "./shop.ts";

Deno.test("status and the metrics show a buffer, and delete needs force for its records", async () => {
  await using shop = new Shop();
  await using router = await EmbeddedRouter.start();
  await using admin = await AdminClient.connect(router.url);
  await router.apply(shop.file());
  await shop.push(router.url, 300, 10_000);
  const shown =
    /300 records.*The buffer of orders holds (3\.\d MiB) of 1\.0 GiB, of which \1 wait\. It reaches back to 20/s;
  await until(async () => shown.test((await router.ctl("status")).stdout));
  const metrics = await admin.metrics();
  const figure = (name: string) =>
    metrics[`conveyor_buffer_${name}{pipeline="orders"}`]!;
  assertEquals(figure("capacity_bytes"), 2 ** 30);
  assertEquals(figure("waiting_bytes"), figure("bytes"));
  assert(figure("bytes") > 3e6 && figure("reach_seconds") > 0);

  await router.ctl("disable", "orders");
  assertMatch(
    (await router.ctl("delete", "orders")).stderr,
    /holds 300 records.*enable it.*force/,
  );
  assertEquals((await router.ctl("delete", "orders", "--force")).code, 0);
  assertEquals(globSync(`${router.folder}/data/buffer*/*`), []);
});

Deno.test("an edit removes only a drained buffer, with its file, and a later buffer has no gap", async () => {
  await using shop = new Shop();
  await using router = await EmbeddedRouter.start();
  const { file } = bufferFiles(`${router.folder}/data`, "orders");
  const plain = shop.file(null);
  await router.apply(shop.file());
  await shop.push(router.url, 5);
  assertMatch((await router.tryApply(plain)).stderr, /"drain: true"/);
  await router.apply(shop.file({ disk: { drain: true } }));
  assertMatch((await router.tryApply(plain)).stderr, /holds 5 records/);
  await shop.start();
  await until(async () => {
    const { code, stderr } = await router.tryApply(plain);
    assert(!stderr.includes("left behind"), stderr);
    return code === 0;
  });
  await shop.push(router.url, 5);
  assert(!existsSync(file));

  await router.apply(shop.file());
  await shop.push(router.url, 5);
  await shop.delivered();
  assertEquals((await router.ctl("gaps", "-o", "json")).stdout.trim(), "[]");
});

Deno.test("a drain deletes kept records only after a confirmation, and apply names them", async () => {
  await using shop = await new Shop().start();
  await using router = await EmbeddedRouter.start();
  const keeping = shop.file({ disk: { keep: "7d" } });
  const draining = shop.file({ disk: { keep: "7d", drain: true } });
  await router.apply(keeping);
  // An empty buffer loses nothing.
  await router.apply(draining);
  await router.apply(keeping);
  await shop.push(router.url, 5);
  await shop.delivered();

  const named = /the buffer keeps 5 records\. The drain deletes them/;
  assertMatch(
    (await router.tryApply(shop.file(null))).stderr,
    /deletes what "keep"/,
  );
  const refused = [
    await router.tryApply(draining),
    await router.ctl("rollback", "orders"),
  ];
  for (const { code, stderr } of refused) {
    assertEquals(code, 64, stderr);
    assertMatch(stderr, named);
    assertMatch(stderr, /--yes, or remove "keep"/);
  }
  const diff = await router.ctl("apply", "-f", "pipeline.yaml", "--diff");
  assertMatch(diff.stderr, named);
  shop.arrived.clear();
  await router.ctl("offsets", "reset", "orders/in", "--to=earliest", "--yes");
  await shop.delivered();

  const confirmed = await router.ctl("rollback", "orders", "--yes");
  assertEquals(confirmed.code, 0, confirmed.stderr);
  assertMatch(confirmed.stderr, named);

  await router.apply(keeping);
  await shop.push(router.url, 1);
  const unkept = await router.tryApply(shop.file({ disk: { drain: true } }));
  assertEquals(unkept.code, 0, unkept.stderr);
  assertMatch(unkept.stderr, /The drain deletes them/);
});

Deno.test("a sidecar passes the confirmation of a drain to its router", async () => {
  await using shop = await new Shop().start();
  await using router = await EmbeddedRouter.start();
  await router.apply(shop.file({ disk: { keep: "7d" } }));
  await shop.push(router.url, 5);
  await shop.delivered();
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: [router.url],
    grpcAddr: "127.0.0.1:0",
    settings: { drainTimeoutMs: 1 },
    services: [{ name: "pod", type: "source" }],
  });
  const { grpc } = await sidecar.start();
  const file = `${router.folder}/draining.yaml`;
  const draining = shop.file({ disk: { keep: "7d", drain: true } });
  await Deno.writeTextFile(file, draining);
  const apply = ["apply", "-f", file, "--router", `http://${grpc}`];
  assertMatch((await ctl(apply)).stderr, /needs a confirmation/);
  const { code, stderr } = await ctl([...apply, "--yes"]);
  assertEquals(code, 0, stderr);
});

Deno.test("other partitions wait until a drain has deleted the kept records", async () => {
  await using shop = await new Shop().start();
  await using router = await EmbeddedRouter.start();
  const fileWith = (more: object, enabled: boolean) => {
    const pipeline = JSON.parse(shop.file({ disk: { keep: "7d", ...more } }));
    return JSON.stringify({ ...pipeline, enabled });
  };
  await router.apply(fileWith({}, true));
  await shop.push(router.url, 120, 100_000);
  await shop.delivered();
  await router.ctl("disable", "orders", "--drain");
  await router.tryApply(fileWith({ drain: true }, false));
  await router.ctl("apply", "-f", "pipeline.yaml", "--yes");
  const wider = fileWith({ partitions: 4 }, true);
  assertMatch((await router.tryApply(wider)).stderr, /settled rec.*enabled/);
  await router.ctl("enable", "orders");
  await until(async () => (await router.tryApply(wider)).code === 0);

  shop.arrived.clear();
  await router.ctl("offsets", "reset", "orders/in", "--to=earliest", "--yes");
  await shop.push(router.url, 1);
  await shop.delivered(120);
});

Deno.test("a backup has no buffer, so its restore on another disk is a gap", async () => {
  await using shop = await new Shop().start();
  await using old = await EmbeddedRouter.start();
  await using fresh = await EmbeddedRouter.start();
  const snapshot = `${fresh.folder}/monday.snapshot`;
  await old.apply(shop.file());
  await shop.push(old.url, 5);
  await shop.delivered();
  await old.ctl("backup", "create", "monday");
  await old.ctl("backup", "download", "monday", snapshot);
  await fresh.ctl("backup", "restore", "--file", snapshot);
  await shop.push(fresh.url, 5);
  await shop.delivered();
  assertMatch((await fresh.ctl("gaps")).stdout, /the buffer was missing/);
});

Deno.test("a restore waits for the drain of a buffer that it would leave unread", async (t) => {
  const withOld = (shop: Shop) => {
    const { stages: [first, out], ...rest } = JSON.parse(shop.file());
    const stages = [{ ...first, id: "old", source: "old" }, out];
    return { ...rest, stages, edges: ["old -> out"] };
  };
  const cases = {
    "it is removed": (shop: Shop) => {
      const after = JSON.parse(shop.file({ disk: {} }));
      return [JSON.parse(shop.file(null)), after];
    },
    '"partitions" changes from 4 to 1': (shop: Shop) => [
      JSON.parse(shop.file({ disk: { drain: true } })),
      JSON.parse(shop.file({ disk: { partitions: 4 } })),
    ],
    'source stage "in" is renamed or removed': (shop: Shop) => {
      const before = withOld(shop), after = JSON.parse(shop.file({ disk: {} }));
      after.stages.push(before.stages[0]);
      after.edges.push(...before.edges);
      return [before, after];
    },
  };
  for (const [change, versionsOf] of Object.entries(cases)) {
    await t.step(change, async () => {
      await using shop = new Shop();
      await using router = await EmbeddedRouter.start();
      const { file } = bufferFiles(`${router.folder}/data`, "orders");
      const restore = () => router.ctl("backup", "restore", "monday");
      const [before, after] = versionsOf(shop);
      await router.apply(JSON.stringify(before));
      await router.ctl("backup", "create", "monday");
      await router.apply(JSON.stringify(after));
      await shop.push(router.url, 5);
      assertMatch(
        (await restore()).stderr,
        new RegExp(`"orders" must be drained before ${change}.*"drain: true"`),
      );
      after.buffer.disk.drain = true;
      await router.apply(JSON.stringify(after));
      assertMatch((await restore()).stderr, /holds 5 records/);
      await shop.start();
      await until(async () => (await restore()).code === 0);
      await shop.delivered();
      assertEquals(existsSync(file), before.buffer !== null);

      await router.apply(JSON.stringify({ ...after, buffer: "disk" }));
      await shop.push(router.url, 5);
      await shop.delivered();
      const gaps = await router.ctl("gaps", "-o", "json");
      assertEquals(gaps.stdout.trim(), "[]");
    });
  }
});

Deno.test("a restore drains no kept records before a confirmation", async () => {
  await using shop = await new Shop().start();
  await using router = await EmbeddedRouter.start();
  const restore = () => router.ctl("backup", "restore", "monday");
  const draining = shop.file({ disk: { keep: "7d", drain: true } });
  await router.apply(draining);
  await router.ctl("backup", "create", "monday");
  await router.apply(shop.file({ disk: { keep: "7d" } }));
  await shop.push(router.url, 5);
  await shop.delivered();

  assertMatch(
    (await restore()).stderr,
    /sets "drain" in pipeline "orders", and the buffer keeps 5 records.*--yes/,
  );
  shop.arrived.clear();
  await router.ctl("offsets", "reset", "orders/in", "--to=earliest", "--yes");
  await shop.delivered();

  await router.tryApply(draining);
  await router.ctl("apply", "-f", "pipeline.yaml", "--yes");
  const { code, stderr } = await restore();
  assertEquals(code, 0, stderr);
});

Deno.test("a restore removes no pipeline whose buffer holds records", async () => {
  await using shop = new Shop();
  await using router = await EmbeddedRouter.start();
  const restore = () => router.ctl("backup", "restore", "monday");
  const refusal = /lacks pipeline "orders", and the buffer holds 5 records/;
  await router.ctl("backup", "create", "monday");
  await router.apply(shop.file());
  await shop.push(router.url, 5);
  assertMatch((await restore()).stderr, refusal);
  await router.apply(shop.file({ disk: { drain: true } }));
  await shop.start();
  await until(async () => (await restore()).code === 0);
  await shop.delivered();

  await router.apply(shop.file());
  await shop.push(router.url, 5);
  await shop.delivered();

  await shop.stop();
  await shop.push(router.url, 5);
  assertMatch((await restore()).stderr, /the buffer holds \d+ records/);
  await router.ctl("delete", "orders", "--force");
  assertEquals((await restore()).code, 0);
});

Deno.test("once passes a file through a buffer on disk, and goes on from its data directory", () =>
  inFolder(async (cwd) => {
    const stages = [
      on("file", { path: `${cwd}/in.jsonl` }),
      on("file", { path: `${cwd}/out.jsonl` }),
    ];
    const pipeline = { ...JSON.parse(chainOf("copy", stages)), buffer: "disk" };
    await Deno.writeTextFile(`${cwd}/p.json`, JSON.stringify(pipeline));
    for (const line of ['{"n":1}\n', '{"n":2}\n']) {
      await Deno.writeTextFile(`${cwd}/in.jsonl`, line, { append: true });
      const run = await ctl(["once", "p.json", "--data-dir", "d"], {
        cwd,
      });
      assertEquals(run.code, 0, run.stderr);
    }
    assertEquals(
      await Deno.readTextFile(`${cwd}/out.jsonl`),
      '{"n":1}\n{"n":2}\n',
    );
  }));
