/** The dead letters of a cluster of the last release get their spares, and the changelog's step lets them expire. */
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import {
  LetterLoad,
  lettersAt,
  textOf,
  unroutedPipeline,
} from "../../fixtures/routers/letter_load.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const ignore = await releaseMissing(lastRelease) !== undefined;
const options = { ignore, sanitizeOps: false, sanitizeResources: false };

Deno.test(
  "a cluster is updated under load, and then loses a disk but no dead letter",
  options,
  () =>
    withVersions(lastRelease, async ({ released, present }) => {
      await using cluster = await RouterCluster.start(3, released);
      const [one, two, three] = cluster.nodes;
      await cluster.apply(unroutedPipeline());
      await using stack = new AsyncDisposableStack();
      const loads = await Array.fromAsync(cluster.nodes, async ({ id, url }) =>
        stack.use(
          new LetterLoad(
            `at${id}`,
            await SourceClient.connect([url], "orders"),
            id,
          ),
        ));
      for (const node of cluster.nodes) {
        for (const load of loads) {
          await load.goesOn();
        }
        assertEquals(await node.stop(), 0);
        node.start(present);
        await node.ready();
      }
      for (const load of loads) {
        await load.goesOn();
      }
      await stack.disposeAsync();
      const before = await lettersAt(cluster.urls);
      const texts = new Set(before.map(textOf));
      assert(
        loads.every(({ acked }) =>
          acked.every((text) =>
            texts.has(text)
          )
        ),
      );

      await one.kill();
      await Deno.remove(one.dataDir, { recursive: true });
      cluster.nodes.shift();
      await until(async () =>
        (await cluster.ctl("nodes", "remove", "1")).code === 0
      );
      const ids = (letters: typeof before) =>
        letters.map((each) => each.deadLetterId).sort();
      const left = () => lettersAt([two.url, three.url]);
      await until(async () => (await left()).length >= before.length);
      assertEquals(ids(await left()), ids(before));
      assertEquals((await cluster.ctl("gaps", "-o", "json")).stdout, "[]\n");
    }),
);

Deno.test("with max_age, the dead letters that were stored without it expire", async () => {
  await using cluster = await RouterCluster.start(1);
  await cluster.apply(unroutedPipeline());
  await using source = await SourceClient.connect(cluster.urls, "orders");
  await source.push([{ json: 1 }]);
  const expires = async () =>
    /expire/.test(Object.values(await cluster.ctl("letters")).join());
  assertEquals(await expires(), false);
  await cluster.apply(unroutedPipeline({ dead_letter: { max_age: "30s" } }));
  assertEquals(await expires(), true);
});
