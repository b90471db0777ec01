/**
 * Goal: three routers forget the same keys at a reset and at a restore, also if one is away, and if all are killed.
 * Method: a sink that keeps each repeat. The router that was away still has the old keys, and answers for them.
 */
import { assertEquals } from "@std/assert";
import {
  deskPipeline,
  hook,
  taken,
} from "../../fixtures/routers/deduped_tickets.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { KeepingSink } from "../../fixtures/routers/two_sinks.ts";

Deno.test("a router that has missed a reset or a restore brings no forgotten key back", async () => {
  const options = { deno: onLoopback };
  await using stack = new AsyncDisposableStack();
  const sink = new KeepingSink();
  await sink.serve(stack);
  await using cluster = await RouterCluster.start(3, options);
  const away = cluster.nodes[2]!;
  const run = async (line: string) => {
    const { code, stderr } = await cluster.ctl(...line.split(" "));
    assertEquals(code, 0, stderr);
  };
  await cluster.apply(deskPipeline(sink, { last: 2 }));
  await sink.gets(2);
  await hook(away.url, 2, 101);
  assertEquals(await taken(sink, 101), [1, 2, 101]);

  await run("disable desk --drain");
  await away.stop();
  await run("offsets reset desk/api --to earliest --yes");
  away.start(options);
  await away.ready();
  await run("enable desk");
  await sink.gets(2);
  await hook(away.url, 1, 101, 102);
  assertEquals(await taken(sink, 102), [1, 2, 102]);

  await run("disable desk --drain");
  await run("backup create night");
  await cluster.apply(deskPipeline(sink, { last: 3 }));
  await run("enable desk");
  await sink.gets(3);
  await hook(away.url, 103);
  assertEquals(await taken(sink, 103), [3, 103]);
  await run("disable desk --drain");
  await away.stop();
  await run("backup restore night");
  await Promise.all(cluster.nodes.slice(0, 2).map((node) => node.kill()));
  for (const node of cluster.nodes) node.start(options);
  for (const node of cluster.nodes) await node.ready();
  await cluster.apply(deskPipeline(sink, { last: 3 }));
  await run("enable desk");
  await sink.gets(3);
  await hook(away.url, 2, 3, 101, 102, 103, 104);
  assertEquals(await taken(sink, 104), [3, 103, 104]);
});
