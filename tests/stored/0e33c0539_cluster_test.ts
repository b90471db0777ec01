/**
 * Goal: what each router of release 0e33c0539 has stored for itself serves the whole cluster. Method: the release
 * runs and stops, and this version starts on its data directories.
 */
import { assertEquals, assertRejects } from "@std/assert";
import { PushError, SourceClient } from "@conveyor/grpc";
import { ctl } from "../fixtures/process/ctl.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, file, linesOf } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said } from "../fixtures/releases/watching.ts";
import {
  lettersAt,
  unroutedPipeline,
} from "../fixtures/routers/letter_load.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";

const release = "0e33c0539";
const missing = await releaseMissing(release);

async function push(url: string, name: string, ids: number[]): Promise<void> {
  await using source = await SourceClient.connect(url, name);
  await source.push(ids.map((id) => ({ json: { id } })));
}

async function stopAll({ nodes }: RouterCluster): Promise<void> {
  for (const code of await Promise.all(nodes.map((node) => node.stop()))) {
    assertEquals(code, 0);
  }
}

testOrSkip(
  missing,
  "three routers of release 0e33c0539",
  (t) =>
    withVersions(release, async ({ folder, released, present }) => {
      await using cluster = await RouterCluster.start(3, released);
      const [one, two, three] = cluster.nodes;
      await cluster.apply(unroutedPipeline());
      await cluster.apply(JSON.stringify(chain("unique", {
        in: { source: "shop" },
        new: { dedupe: { key: "json.id", within: "1h" } },
        out: file({ path: "out.jsonl" }),
      })));
      for (const { id, url } of cluster.nodes) {
        await push(url, "shop", [id]);
        await push(url, "orders", [id]);
      }
      await stopAll(cluster);
      await cluster.restart(cluster.nodes, present);

      await t.step("share the keys of a dedupe stage", async () => {
        await Promise.all(
          cluster.urls.map((url) => push(url, "shop", [1, 2, 3, 4])),
        );
        assertEquals(
          linesOf(`${folder}/out.jsonl`),
          [1, 2, 3, 4].map((id) => `{"id":${id}}`),
        );
      });

      await t.step("lose a disk, but no dead letter", async () => {
        const idsAt = async (urls: readonly string[]) =>
          (await lettersAt(urls)).map((each) => each.deadLetterId).sort();
        // This dead letter is acked when it has a spare.
        await push(one.url, "orders", [4]);
        const before = await idsAt(cluster.urls);
        assertEquals(before.length, 4);

        await one.kill();
        await Deno.remove(one.dataDir, { recursive: true });
        cluster.nodes.shift();
        await until(async () =>
          (await cluster.ctl("nodes", "remove", "1")).code === 0
        );
        const left = () => idsAt([two.url, three.url]);
        await until(async () => (await left()).length >= before.length);
        assertEquals(await left(), before);
        assertEquals((await cluster.ctl("gaps", "-o", "json")).stdout, "[]\n");
      });
    }),
);

testOrSkip(
  missing,
  "a log arrives whole after a reset of the offset that counted fresh events",
  () =>
    withVersions(release, async ({ folder, released, present }) => {
      await using cluster = await RouterCluster.start(1, released);
      const [url] = cluster.urls;
      await cluster.apply(JSON.stringify(chain("shop", {
        in: { source: "shop" },
        out: file({ path: "out.jsonl" }),
      })));
      Deno.writeTextFileSync(`${folder}/in.jsonl`, "1\n");
      const pushed = await ctl([
        "push",
        "shop",
        "-f",
        "in.jsonl",
        "--router",
        url,
      ], released);
      assertEquals(pushed.code, 0, pushed.stderr);
      await stopAll(cluster);
      await cluster.restart(cluster.nodes, present);

      const first = { id: { sequenceNumber: 1n }, json: 2 };
      await using job = await SourceClient.connect(url, "shop");
      await assertRejects(() => job.push(first), PushError);
      await job.close();
      await said(
        cluster,
        ..."offsets reset shop --to earliest --yes".split(" "),
      );
      await using log = await SourceClient.connect(url, "shop", {
        replays: true,
      });
      assertEquals((await log.resumePositions()).get(0) ?? 0n, 0n);
      await log.push(first);
      assertEquals(linesOf(`${folder}/out.jsonl`), ["1", "2"]);
    }),
);
