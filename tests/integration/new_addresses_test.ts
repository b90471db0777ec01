/**
 * Goal: the manual's steps move a cluster to new addresses, with all its data. Method: three routers as processes, which
 * are killed, and get the commands of the page with other ports.
 */
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { root } from "../fixtures/manual/manual_blocks.ts";
import { sectionsOf } from "../fixtures/manual/recipe.ts";
import { ctlProcess } from "../fixtures/process/ctl.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import { chainOf, on } from "../fixtures/routers/chains.ts";
import { Pods } from "../fixtures/routers/pods.ts";
import { assertKnows, test } from "../fixtures/routers/recovery.ts";
import { numberOf, numbers } from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";

const steps = sectionsOf(
  await Deno.readTextFile(`${root}docs/tasks/cluster.md`),
)
  .get("If all addresses have changed")!;

/** The flags of a command on the page, with the test's values in place of the examples. */
function flagsOf(command: string, values: Record<string, string>): string[] {
  const [, flags] = new RegExp(`^ +conveyor ${command} (.*)`, "m").exec(steps)!;
  return flags!.split(" ").map((word) => values[word] ?? word);
}

/** Pushes the next ten numbers at each router. */
async function pushAtEach({ all }: Pods, first: number): Promise<void> {
  for (const [at, { url }] of all.entries()) {
    await using source = await SourceClient.connect(url, "numbers", {
      replays: true,
    });
    await source.push(numbers(10, first + 10 * at));
  }
}

test("a cluster whose addresses have all changed keeps its pipelines, offsets, files and dead letters", async () => {
  const stored: number[] = [], refused = new Set([5, 15, 25]);
  await using store = await serveSink((record) => {
    if (refused.has(numberOf(record))) {
      throw new ConveyorError(Code.InvalidArgument, "not yet");
    }
    stored.push(numberOf(record));
  }, { address: "127.0.0.1:0", signals: false });
  await using before = new Pods(3), after = new Pods(3);
  // Each host has its own folder, and only the third has the file.
  const cwdOf = (id: number) => `${before.folder}/host-${id}`;
  for (const pod of before.all) {
    await Deno.mkdir(cwdOf(pod.id));
    pod.start({ cwd: cwdOf(pod.id) });
  }
  for (const pod of before.all) await pod.ready();
  const file = `${cwdOf(3)}/in/rows.log`;
  await Deno.mkdir(`${cwdOf(3)}/in`);
  await Deno.writeTextFile(file, "61\n");
  const sink = { sink: { url: `http://${store.address}` } };
  await before.apply(
    3,
    chainOf("log", [
      on("file", { path: "in/rows.log", format: "text", follow: true }),
      sink,
    ]),
  );
  await until(() => stored.includes(61));
  const pinnedTo = (id: number) =>
    chainOf("pinned", [{ source: "pinned" }, {
      function: "export default (it) => it",
      routers: [id],
    }, sink]);
  await before.apply(1, pinnedTo(2));
  await before.apply(1, chainOf("orders", [{ source: "numbers" }, sink]));
  for (const pod of before.all) await assertKnows(pod, "orders");
  await pushAtEach(before, 1);

  // The third router stores the offset of its file, and the first one learns it.
  await before.pod(3).stop();
  await assertKnows(before.pod(1), "orders");
  await Promise.all(before.all.map((pod) => pod.kill()));
  const valuesOf = (id: number) => ({
    "/var/lib/conveyor": before.pod(id).dataDir,
    "$founders": after.all.map(({ raft }) => raft).join(),
    "10.1.0.1:50052": after.pod(id).raft,
  });
  const { code, stderr } = await ctlProcess([
    "recover",
    ...flagsOf("recover", valuesOf(1)),
  ]);
  assertEquals(code, 0, stderr);
  await using running = new AsyncDisposableStack();
  const routers = after.all.map(({ id, url, raft }) =>
    running.use(
      new ServerProcess([
        ...flagsOf("serve", valuesOf(id)),
        ...[
          "--listen-addr",
          new URL(url).host,
          "--raft-addr",
          raft,
          "--http-addr",
          "off",
        ],
      ], { cwd: cwdOf(id) }),
    )
  );
  for (const router of routers) await router.url();
  await until(async () =>
    (await after.nodes(1)).filter(({ healthy, role }) =>
      healthy && !/learner/i.test(role)
    ).length === 3
  );
  const letters = await after.ctl(1, "letters", "list", "-o", "json");
  assertEquals(JSON.parse(letters).length, 3);
  await until(async () =>
    JSON.parse(await after.ctl(1, "gaps", "-o", "json")).length === 0
  );
  const second = (await after.nodes(1)).find(({ address }) =>
    address.endsWith(after.pod(2).raft)
  )!;
  await after.apply(1, pinnedTo(Number(second.node_id)));
  await using pinned = await SourceClient.connect(after.pod(1).url, "pinned");
  await pinned.push([{ text: "63" }]);

  // The offset has stayed, so the routers drop the first thirty numbers.
  await pushAtEach(after, 1);
  await pushAtEach(after, 31);
  refused.clear();
  await after.ctl(1, "letters", "replay", "--pipeline", "orders");
  await Deno.writeTextFile(file, "62\n", { append: true });
  await until(() => stored.length >= 63);
  assertEquals(
    stored.toSorted((a, b) => a - b),
    Array.from({ length: 63 }, (_, at) => at + 1),
  );
});
