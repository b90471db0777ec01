/**
 * Goal: each member counts as having the floor, and a router below it is refused with steps that work. Method:
 * routers as processes, of this version and of a release from the Git history.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, file, linesOf, push } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said } from "../fixtures/releases/watching.ts";
import { onLoopback } from "../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";

/** The newest release below the floor. */
const belowFloor = "edf80b90a";
const steps = "its version is too old to run beside the other routers. " +
  "Stop all routers that have this old version, and start the new version on their data directories";

function reader(id: string, folder: string): string {
  return JSON.stringify(chain(id, {
    in: { source: "events" },
    [id]: file({ path: `${folder}/${id}.jsonl` }),
  }));
}

Deno.test("two of three new routers take connectors, and change the readers of a source together", async () => {
  const present = { deno: onLoopback };
  await using cluster = await RouterCluster.start(3, present);
  const { nodes, folder } = cluster, both = ["a", "b"];
  await Promise.all(nodes.map((node) => node.kill()));
  await cluster.restart(nodes.slice(0, 2), present);

  const path = `${folder}/readers.yaml`;
  const texts = both.map((id) => reader(id, folder));
  await Deno.writeTextFile(path, texts.join("\n---\n"));
  const { code, stderr } = await cluster.ctl("apply", "-f", path);
  assertEquals(code, 0, stderr);
  assert(!stderr.includes("one by one"), stderr);
  await said(cluster, "disable", ...both);
  await said(cluster, "enable", ...both);
  await push(nodes[0]!, "events", 1, { n: 1 });
  for (const id of both) {
    assertEquals(linesOf(`${folder}/${id}.jsonl`), ['{"n":1}']);
  }
});

testOrSkip(
  await releaseMissing(belowFloor),
  `routers of ${belowFloor} are refused, and go on with the new version`,
  (t) =>
    withVersions(belowFloor, async (versions) => {
      const released = { ...versions.released, deno: onLoopback };
      const present = { ...versions.present, deno: onLoopback };
      await using cluster = await RouterCluster.start(3, released);
      const { folder, nodes: [one, two, three] } = cluster;
      const arrived = () => linesOf(`${folder}/a.jsonl`);
      await cluster.apply(reader("a", folder));
      await push(one, "events", 1, { n: 1 });

      await t.step("one new router stops no old one", async () => {
        assertEquals(await one.stop(), 0);
        assertStringIncludes(
          await one.start(present).line("too old"),
          steps,
        );
        for (const { process } of [two, three]) {
          assertStringIncludes(await process.line("too old"), steps);
        }
        await said(cluster, "disable", "a");
        await said(cluster, "enable", "a");
        await push(two, "events", 2, { n: 2 });
        assertEquals(arrived(), ['{"n":1}', '{"n":2}']);
      });

      await t.step("a new majority stops the last old router", async () => {
        assertEquals(await two.stop(), 0);
        two.start(present);
        await Promise.all([one.ready(), two.ready()]);
        assert(await three.process.ended() !== 0);
        assertStringIncludes(three.process.lines.at(-1), steps);
      });

      await t.step("an old router cannot join", async () => {
        const newcomer = cluster.newcomer(4);
        const refusal = await newcomer.start(released).line("too old");
        assertStringIncludes(refusal, steps);
        await newcomer.kill();
      });

      await t.step("the new version goes on in its directory", async () => {
        await cluster.restart([three], present);
        await push(three, "events", 2, { n: 2 }, { n: 3 });
        assertEquals(arrived(), ['{"n":1}', '{"n":2}', '{"n":3}']);
      });
    }),
);
