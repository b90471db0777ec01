/** Runs the changelog's steps for shared sources and renames, in a cluster that still has routers of the last release. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  chain,
  file,
  linesOf,
  push,
} from "../../fixtures/releases/pipelines.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import { said } from "../../fixtures/releases/watching.ts";
import { ClusterRouter } from "../../fixtures/routers/cluster_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

testOrSkip(
  await releaseMissing(lastRelease),
  "one updated router refuses a lone pause and a rename",
  ({ step }) =>
    withVersions(lastRelease, async ({ released, present }) => {
      await using cluster = await RouterCluster.start(3, released);
      const { folder, nodes: [one, two] } = cluster;
      const out = (id: string) => `${folder}/${id}.jsonl`;
      for (const id of ["archive", "billing", "audit"]) {
        const stages = {
          in: { source: "orders" },
          out: file({ path: out(id) }),
        };
        await cluster.apply(JSON.stringify(chain(id, stages)));
      }
      await said(cluster, "disable", "audit");
      assertEquals(await one.stop(), 0);
      await cluster.restart([one], present);
      const [updated, old] = [one, two]
        .map(({ url }) => new ClusterRouter(cluster, [url]));
      const hasGap = async (id: string) =>
        /has left source "orders"/.test(await said(old, "gaps", id));

      await step("a reader that was paused alone gets a gap", async () => {
        await until(() => hasGap("audit"));
        await said(updated, "gaps", "accept", "audit");
        assertEquals(await hasGap("audit"), false);
      });

      await step("the readers pause together, or one leaves", async () => {
        const { stderr } = await updated.ctl("disable", "billing");
        assertMatch(stderr, /"conveyor disable archive billing"/);
        await said(updated, "disable", "archive", "billing");
        await said(updated, "enable", "archive", "billing");
        await push(one, "orders", 1, { n: 1 });
        await said(updated, "disable", "billing", "--leave");
        await push(one, "orders", 2, { n: 2 });
        const counts = ["archive", "billing"].map((id) =>
          linesOf(out(id)).length
        );
        assertEquals([counts, await hasGap("billing")], [[2, 1], true]);
      });

      await step(
        "was renames a source, and a reset reads all again",
        async () => {
          Deno.writeTextFileSync(out("customers"), '{"n":1}\n');
          const read = file({ path: out("customers"), follow: true });
          const mails = (sources: object) =>
            JSON.stringify(
              chain("p", { ...sources, mail: file({ path: out("mails") }) }),
            );
          await updated.apply(mails({ read }));
          await until(async () =>
            /"cursor"/.test(
              await said(updated, "offsets", "p/read", "-o", "json"),
            )
          );
          const { stderr } = await updated.tryApply(mails({ customers: read }));
          await updated.apply(mails({ customers: { ...read, was: "read" } }));
          await said(
            updated,
            .../offsets reset .* --yes/.exec(stderr)![0].split(" "),
          );
          await until(() => linesOf(out("mails")).length === 2);
        },
      );

      assertMatch(
        (await updated.ctl("nodes")).stderr,
        /Going back .* is possible/,
      );
    }),
);
