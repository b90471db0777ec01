/** Runs the changelog's steps for idempotency keys. A sink that drops repeats then has each record once. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { AdminClient, PushError, SourceClient } from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { said } from "../../fixtures/releases/watching.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import {
  line,
  lineAs,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { deno } from "../rolling_update.ts";

const ignore = await releaseMissing(lastRelease) !== undefined;
const local = { address: "127.0.0.1:0", signals: false };

/** Keeps the first record of each key. While `held` is set, it stores records, but does not answer. */
class Table {
  readonly rows = new Map<string, string>();
  readonly sent: string[] = [];
  writes = 0;
  held: PromiseWithResolvers<void> | undefined;

  serve(exactlyOnce: boolean) {
    return serveSink({
      ...exactlyOnce && { capacity: () => ({ exactlyOnce }) },
      write: async ({ id, text }) => {
        this.writes++;
        const key = id.idempotencyKey.toHex();
        if (!this.rows.has(key)) this.rows.set(key, text);
        await this.held?.promise;
      },
    }, local);
  }

  assertHasEachOnce(): void {
    assertEquals([...this.rows.values()].sort(), this.sent.toSorted());
  }
}

function reader(source: string, sink: string, transform?: string) {
  const stages = [
    { id: "in", source },
    ...transform ? [{ id: "work", transform: { url: transform } }] : [],
    { id: "out", sink: { url: sink } },
  ];
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  return { id: source, enabled: true, stages, edges };
}

Deno.test(
  "a cluster of the release is updated under load, and its sinks have each record once",
  { ignore },
  async () => {
    const ledger = new Table(), parts = new Table();
    await using ledgerSink = await ledger.serve(true);
    await using partsSink = await parts.serve(false);
    await using split = await serveTransform(
      (it) => ["a", "b"].map((part) => ({ ...it, text: it.text + part })),
      local,
    );
    await using cluster = await RouterCluster.start(3, {
      package: await packageOf(lastRelease),
      deno,
    });
    const { urls, nodes } = cluster;
    await using admin = await AdminClient.connect(urls);
    for (const id of ["log", "web", "job"]) {
      await admin.apply(reader(id, ledgerSink.url));
    }
    await admin.apply(reader("orders", partsSink.url, split.url));

    const counts = { log: 0, web: 0, job: 0 };
    const next = (source: keyof typeof counts) => {
      const sequenceNumber = BigInt(++counts[source]);
      const text = `${source} ${sequenceNumber}`;
      ledger.sent.push(text);
      return { text, ...source !== "web" && { id: { sequenceNumber } } };
    };
    const runJob = async () => {
      await using job = await SourceClient.connect(urls, "job");
      await job.push([next("job"), next("job")]);
    };
    // The steps: a log sets `replays`, another producer with numbers stops, and a split is disabled.
    await using log = await SourceClient.connect(urls, "log", {
      replays: true,
    });
    await using web = await SourceClient.connect(urls, "web");
    await runJob();
    await said(cluster, "disable", "orders");

    let isOver = false;
    const load = Promise.all([log, web].map(async (source) => {
      while (!isOver) {
        await source.push(
          Array.from({ length: 10 }, () => next(source.sourceId)),
        );
      }
    }));
    const pass = async () => {
      const { log, web } = counts;
      await until(() => counts.log > log + 20 && counts.web > web + 20);
    };
    // The producers use the first router. It goes last, so that the other version gets their repeats.
    for (const node of nodes.toReversed()) {
      await pass();
      const held = ledger.held = Promise.withResolvers();
      const before = ledger.writes;
      if (node === nodes[0]) await until(() => ledger.writes > before);
      await node.kill();
      ledger.held = undefined;
      held.resolve();
      await cluster.restart([node], { deno });
    }
    await pass();
    isOver = true;
    await load;
    await runJob();
    assert(ledger.writes > ledger.rows.size, "no record was sent again");
    ledger.assertHasEachOnce();

    await said(cluster, "enable", "orders");
    await using orders = await SourceClient.connect(urls, "orders");
    await orders.push({ text: "order " });
    parts.sent.push("order a", "order b");
    parts.assertHasEachOnce();
  },
);

Deno.test("a file that states own_keys is accepted beside its rival", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin(), stored = await setup.store();
  await admin.createPipeline(line("store"));
  const second = { ...line("store"), id: "second" };
  await assertRejects(() => admin.createPipeline(second), Error, "own_keys");
  await admin.createPipeline(lineAs("second", "store"));
  await (await setup.source()).push({ json: 1 });
  assertEquals(stored, [1, 1]);
});

Deno.test(
  "a log arrives whole after a reset of the offset that counted the fresh events of the release",
  { ignore },
  async () => {
    const table = new Table(), released = await packageOf(lastRelease);
    await using sink = await table.serve(true);
    await using cluster = await RouterCluster.start(1, {
      package: released,
      deno,
    });
    const [url] = cluster.urls;
    await using admin = await AdminClient.connect(url);
    await admin.apply(reader("shop", sink.url));
    const pushWithRelease = async (text: string) => {
      const file = `${cluster.folder}/in.txt`;
      await Deno.writeTextFile(file, `${text}\n`);
      table.sent.push(text);
      await using command = new ServerProcess(
        ["push", "shop", "-f", file, "--router", url],
        { package: released, script: "clients/conveyor.ts", deno },
      );
      assertEquals(await command.ended(), 0);
    };
    await pushWithRelease("before");
    await cluster.restart(cluster.nodes, { deno });

    const first = { id: { sequenceNumber: 1n }, text: "log 1" };
    await using job = await SourceClient.connect(url, "shop");
    await assertRejects(() => job.push(first), PushError);
    await job.close();
    await said(
      cluster,
      "offsets",
      "reset",
      "shop",
      "--to",
      "earliest",
      "--yes",
    );
    await pushWithRelease("after");
    await using log = await SourceClient.connect(url, "shop", {
      replays: true,
    });
    assertEquals((await log.resumePositions()).get(0) ?? 0n, 0n);
    await log.push(first);
    table.sent.push(first.text);

    // A key takes the place of a partition.
    const text = "keyed";
    await assertRejects(
      () => log.push({ id: { partition: 1 }, text }),
      Error,
      '"key"',
    );
    await log.push({ key: "1", text });
    table.sent.push(text);
    table.assertHasEachOnce();
  },
);
