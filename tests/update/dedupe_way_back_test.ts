/**
 * Goal: a cluster keeps the keys of a dedupe stage in an update, and the way back loses no record of a reset.
 * Method: the routers go back one by one before the source has read again. The sink keeps each repeat.
 */
import { assertEquals } from "@std/assert";
import type { ServerProcessOptions } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import {
  deskPipeline,
  hook,
  taken,
} from "../fixtures/routers/deduped_tickets.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { KeepingSink } from "../fixtures/routers/two_sinks.ts";

testOrSkip(
  await releaseMissing(lastRelease),
  "the last release passes the records of a reset that this version has served",
  async () => {
    const present = { deno: onLoopback };
    const released = { ...present, package: await packageOf(lastRelease) };
    await using stack = new AsyncDisposableStack();
    const sink = new KeepingSink();
    await sink.serve(stack);
    await using cluster = await RouterCluster.start(3, released);
    const run = async (line: string) => {
      const { code, stderr } = await cluster.ctl(...line.split(" "));
      assertEquals(code, 0, stderr);
    };
    const moveTo = async (version: ServerProcessOptions) => {
      for (const node of cluster.nodes) {
        assertEquals(await node.stop(), 0);
        node.start(version);
        await node.ready();
      }
    };
    await cluster.apply(deskPipeline(sink, { last: 2 }));
    assertEquals(await taken(sink, 2), [1, 2]);
    await moveTo(present);
    await hook(cluster.urls[0]!, 1, 2, 101);
    assertEquals(await taken(sink, 101), [101]);

    await run("disable desk --drain");
    await run("offsets reset desk/api --to earliest --yes");
    await moveTo(released);
    await run("enable desk");
    assertEquals(await taken(sink, 2), [1, 2]);
  },
);
