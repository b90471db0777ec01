/** Goal: a stored dedupe stage works beside routers of the last release, and needs no step to get one set of keys. */
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";

const pipeline = `{ id: p, enabled: true, edges: [in -> new -> out], stages: [
  { id: in, source: shop },
  { id: new, dedupe: { key: json.id, within: 1h } },
  { id: out, connector: { file: { path: out.jsonl } } }] }`;

async function push({ url }, ids: number[]): Promise<void> {
  await using shop = await SourceClient.connect(url, "shop");
  await shop.push(ids.map((id) => ({ json: { id } })));
}

testOrSkip(
  await releaseMissing(lastRelease),
  "updated routers share the keys of a stored dedupe stage at once, and do not wait for the others",
  () =>
    withVersions(lastRelease, async ({ folder, released, present }) => {
      await using cluster = await RouterCluster.start(3, released);
      await cluster.apply(pipeline);
      for (const node of cluster.nodes) await push(node, [node.id]);
      const ids = [1, 2, 3], updated = [];
      for (const node of cluster.nodes) {
        assertEquals(await node.stop(), 0);
        node.start(present);
        await node.ready();
        updated.push(node);
        ids.push(ids.length + 1);
        await Promise.all(updated.map((each) => push(each, ids)));
      }
      assertEquals(
        Deno.readTextFileSync(`${folder}/out.jsonl`),
        ids.map((id) => `{"id":${id}}\n`).join(""),
      );
    }),
);
