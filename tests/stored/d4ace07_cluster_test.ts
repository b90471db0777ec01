/**
 * Goal: dead letters and dedupe keys outlive the update of a cluster of release d4ace07. Method: the
 * release comes from the Git history. All its routers stop, and this version starts on their directories.
 */
import { globSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { entryBytes } from "../../lib/core/dedupe/key_table.ts";
import { ctl } from "../fixtures/process/ctl.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";

/** No edge takes a record of the type "bad", so it becomes a dead letter. */
const pipeline = `
id: p
enabled: true
unrouted: dead_letter
stages:
  - { id: in, source: shop }
  - { id: once, dedupe: { key: text, within: 1h } }
  - { id: out, connector: { file: { path: out.txt } } }
edges:
  - { from_stage: in, to_stage: once, condition: { record_type: good } }
  - once -> out
`;

let sequenceNumber = 0n;

async function push(
  { url }: RouterNode,
  recordType: string,
  texts: readonly string[],
): Promise<void> {
  await using source = await SourceClient.connect(url, "shop");
  await source.push(texts.map((text) => ({
    id: { sequenceNumber: ++sequenceNumber },
    recordType,
    payload: new TextEncoder().encode(text),
  })));
}

function at({ url }: RouterNode, ...args: string[]) {
  return ctl([...args, "--router", url]);
}

async function reachable({ url }: RouterNode, nodeId: bigint): Promise<void> {
  await using letters = await DeadLetterClient.connect(url);
  await until(() => letters.stats({ nodeId }).then(() => true, () => false));
}

function storedKeys({ dataDir }: RouterNode): number {
  const [path] = globSync(`${dataDir}/dedupe/*.keys`);
  return Deno.statSync(path!).size / entryBytes;
}

testOrSkip(
  await releaseMissing("d4ace07"),
  "dead letters and dedupe keys outlive the update of a cluster of release d4ace07",
  () =>
    withVersions("d4ace07", async ({ folder, released, present }) => {
      await using cluster = await RouterCluster.start(3, released);
      const [one] = cluster.nodes;
      await cluster.apply(pipeline);
      for (const node of cluster.nodes) {
        await push(node, "good", [`${node.id}`]);
        await push(node, "bad", [`letter ${node.id}`]);
      }
      assertEquals((await cluster.ctl("disable", "p")).code, 0);
      for (
        const code of await Promise.all(cluster.nodes.map((it) => it.stop()))
      ) {
        assertEquals(code, 0);
      }
      await cluster.restart(cluster.nodes, present);
      for (const nodeId of [2n, 3n]) await reachable(one, nodeId);
      await reachable(cluster.nodes[2], 1n);
      const seen = await at(one, "letters");
      assertEquals([seen.code, seen.stderr], [0, ""]);
      assertMatch(seen.stdout, /p +in +\w+ +3\n/);

      // A router offers its keys shortly after it is ready.
      await until(() => cluster.nodes.every((node) => storedKeys(node) === 3));
      assertEquals((await cluster.ctl("enable", "p")).code, 0);
      for (const node of cluster.nodes) {
        await push(node, "good", ["1", "2", "3"]);
      }
      assertEquals(await Deno.readTextFile(`${folder}/out.txt`), "1\n2\n3\n");
      assertMatch(
        (await at(one, "nodes", "remove", "3")).stdout,
        /^1 dead letters moved to node [12]\nnode 3 removed\n$/,
      );
      const listed = await at(one, "letters", "list", "-o", "json");
      assertEquals(
        JSON.parse(listed.stdout).map((
          each: { record: { payload_text: string } },
        ) => each.record.payload_text),
        ["letter 1", "letter 2", "letter 3"],
      );
    }),
);
