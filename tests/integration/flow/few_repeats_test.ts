/**
 * Goal: a fault repeats only what was in flight, and raises no gap. A rolling restart repeats nothing.
 * Method: three routers send numbers at a steady rate to two HTTP servers. One appends, and the other replaces by key.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { ReplacingApi } from "../../fixtures/mocks/replacing_api.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { readersOf } from "../../fixtures/routers/readers.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const rate = 20, timeoutSeconds = 3, options = { deno: onLoopback };

Deno.test("a fault repeats at most 2 s of records", async ({ step }) => {
  await using appends = new ReplacingApi(), replaces = new ReplacingApi();
  await using cluster = await RouterCluster.start(3, options, [
    "--connector-hosts=*",
  ]);
  const sink = (id: string, { url }: ReplacingApi, by: string) =>
    `{ id: ${id}, connector: { http: { url: "${url}" } }, replaces_by: ${by}, retry: { attempt_timeout: ${timeoutSeconds}s } }`;
  await cluster.apply(`
    id: steady
    enabled: true
    stages:
      - { id: read, connector: { generate: { rate: ${rate}, key: same, template: "{{n}}" } } }
      - ${sink("appends", appends, "nothing")}
      - ${sink("replaces", replaces, "key")}
    edges: [read -> appends, read -> replaces]`);
  const apis = [appends, replaces];
  const distinct = ({ applied }: ReplacingApi) => new Set(applied).size;
  const repeats = () => apis.map((api) => api.applied.length - distinct(api));
  const flows = async (seconds: number): Promise<void> => {
    const goal = Math.max(...apis.map(distinct)) + seconds * rate;
    await until(() => apis.every((api) => distinct(api) >= goal), {
      progress: () => distinct(appends),
    });
  };
  const reader = async () => (await readersOf(cluster))[0]!;
  const fault = (name: string, most: number, make: () => Promise<unknown>) =>
    step(name, async () => {
      const before = repeats();
      await make();
      // A repair is due one timeout after the first write.
      await flows(timeoutSeconds + 2);
      const added = repeats().map((count, at) => count - before[at]!);
      assert(Math.max(...added) <= most, `${added} records were repeated`);
      for (const { applied } of apis) {
        assertEquals(new Set(applied).size, Math.max(...applied.map(Number)));
      }
      const { stdout } = await cluster.ctl("gaps", "-o", "json");
      assertEquals(JSON.parse(stdout), []);
    });
  await flows(1);

  await fault("a rolling restart", 0, async () => {
    for (const node of cluster.nodes) {
      assertEquals(await node.stop(), 0);
      node.start(options);
      await node.ready();
      await flows(1);
    }
  });

  await fault("a 502", 2 * rate, async () => {
    for (const api of apis) api.refusal = () => api.hasLate ? undefined : 502;
    await until(() => apis.every(({ hasLate }) => hasLate));
  });
  assertMatch((await cluster.ctl("status")).stdout, /REPEATED/);

  await fault("a stall of the other routers", 2 * rate, async () => {
    const own = await reader();
    const others = cluster.nodes.filter((node) => node !== own);
    for (const { process } of others) process.signal("SIGSTOP");
    await own.process.line("Lease ended").finally(() =>
      others.forEach(({ process }) => process.signal("SIGCONT"))
    );
  });
  assertMatch((await cluster.ctl("status")).stdout, /leases lost: \d/);

  await fault(
    "a kill, with a new start at once",
    2 * rate,
    async () => await cluster.restart([await reader()], options),
  );

  await fault("a kill", 2 * rate, async () => await (await reader()).kill());
  assertMatch((await cluster.ctl("status")).stdout, /partitions taken over/);
});
