/**
 * Goal: the manual's steps move a cluster to new addresses, with all its data. Method: three routers as processes, which
 * are stopped or killed, and get the commands of the page with other ports.
 */
import { assertEquals } from "@std/assert";
import { cp } from "node:fs/promises";
import { SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { blockUnder, root } from "../../fixtures/manual/manual_blocks.ts";
import { sectionsOf } from "../../fixtures/manual/recipe.ts";
import { ctlProcess } from "../../fixtures/process/ctl.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { Pods } from "../../fixtures/routers/pods.ts";
import { assertKnows, test } from "../../fixtures/routers/recovery.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const steps = sectionsOf(
  await Deno.readTextFile(`${root}docs/tasks/cluster.md`),
)
  .get("If all addresses have changed")! +
  await blockUnder("docs/reference/cluster.md", "New addresses");

/** The flags of a command on the page, with the test's values in place of the examples. */
function flagsOf(command: string, values: Record<string, string>): string[] {
  const [, flags] = new RegExp(`^ *conveyor ${command} (.*)`, "m").exec(steps)!;
  return flags!.split(" ").map((word) => values[word] ?? word);
}

async function pushText(
  url: string,
  name: string,
  text: string,
): Promise<void> {
  await using source = await SourceClient.connect(url, name);
  await source.push([{ text }]);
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

async function move(by: "--founders" | "--peers"): Promise<void> {
  const stored: number[] = [], refused = new Set([5, 15, 25]);
  await using store = await serveSink((record) => {
    if (refused.has(numberOf(record))) {
      throw new ConveyorError(Code.InvalidArgument, "not yet");
    }
    stored.push(numberOf(record));
  }, { address: "127.0.0.1:0", signals: false });
  await using before = new Pods(3, [], by), after = new Pods(3);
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
    chainOf("pinned", [
      { source: "pinned" },
      { function: "export default (it) => it", routers: [id] },
      sink,
    ]);
  await before.apply(1, pinnedTo(2));
  await before.apply(1, chainOf("orders", [{ source: "numbers" }, sink]));
  for (const pod of before.all) await assertKnows(pod, "orders");
  await pushAtEach(before, 1);
  const writers = { kept: 2, lost: 2, restored: 3 };
  for (const [name, id] of Object.entries(writers)) {
    await before.apply(
      id,
      chainOf(name, [
        { source: name },
        on("file", { path: `${name}/rows.log`, format: "text" }),
      ]),
    );
    await pushText(before.pod(id).url, name, "before");
  }
  for (const name of ["whole", "partial"]) {
    await before.apply(
      2,
      chainOf(name, [
        { source: name },
        on("file", { folder: name, format: "text" }),
      ]),
    );
    await pushText(before.pod(2).url, name, "before");
  }
  const older = `${cwdOf(2)}/partial/older.txt`;
  await Deno.writeTextFile(older, "older\n");

  // The third router stores the offset of its file, and the first one learns it.
  await before.pod(3).stop();
  await assertKnows(before.pod(1), "orders");
  await before.pod(2).stop();
  await before.pod(1).kill();
  // One file is missing, one arrives empty, and the third host comes from a copy.
  await Deno.remove(older);
  await Deno.truncate(`${cwdOf(2)}/lost/rows.log`);
  const { dataDir } = before.pod(3);
  await Deno.rename(dataDir, `${dataDir}-old`);
  await cp(`${dataDir}-old`, dataDir, { recursive: true });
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
  const serve = (id: number, flags: string[]) =>
    running.use(
      new ServerProcess([
        ...flags,
        ...["--listen-addr", new URL(after.pod(id).url).host],
        ...["--raft-addr", after.pod(id).raft, "--http-addr", "off"],
      ], { cwd: cwdOf(id) }),
    );
  const withoutFiles = [
    /add `(\S+) "\$\(mktemp -d\)"`/.exec(steps)![1]!,
    await Deno.makeTempDir({ dir: before.folder }),
  ];
  const routers = after.all.map(({ id }) =>
    serve(id, [
      ...flagsOf("serve", valuesOf(id)),
      ...id === 1 ? withoutFiles : [],
    ])
  );
  const early = pushText(await routers[0]!.url(), "kept", "alone");
  // The cluster first waits for the old addresses, and only then can the other routers start.
  for (const router of routers.slice(1)) {
    await router.line("Joined the cluster");
  }
  // The first router was alone until now. It must not begin a file of its own.
  await early;
  await pushText(await routers[0]!.url(), "kept", "joined");
  for (const router of routers) await router.url();
  await until(async () =>
    (await after.nodes(1)).filter(({ healthy, role }) =>
      healthy && !/learner/i.test(role)
    ).length === 3
  );
  const restart = async (id: number) => {
    routers[id - 1]!.signal("SIGTERM");
    await routers[id - 1]!.ended();
    routers[id - 1] = serve(id, flagsOf("serve", valuesOf(id)));
    await routers[id - 1]!.url();
  };
  await restart(1);
  await until(async () => {
    const status = await after.ctl(1, "status", "kept");
    return status.includes("its files are on another router") &&
      !status.includes("cannot run it");
  });
  const letters = await after.ctl(1, "letters", "list", "-o", "json");
  assertEquals(JSON.parse(letters).length, 3);
  // Fixed members do not note their files.
  const doubted = by === "--founders" ? ["lost", "partial", "restored"] : [];
  const gaps = async () =>
    JSON.parse(await after.ctl(1, "gaps", "-o", "json")).map((
      gap: { pipeline_id: string },
    ) => gap.pipeline_id).sort();
  await until(async () => !(await gaps()).includes("orders"));
  assertEquals(await gaps(), doubted);
  for (const orders of doubted) {
    await after.ctl(1, "gaps", ...flagsOf("gaps", { orders }));
  }
  assertEquals(await gaps(), []);
  const nodes = await after.nodes(1);
  const newId = (id: number) =>
    nodes.find(({ address }) => address.endsWith(after.pod(id).raft))!.node_id;
  if (by === "--peers") {
    for (const { id } of after.all) {
      routers[id - 1]!.signal("SIGTERM");
      await routers[id - 1]!.ended();
      await serve(id, [
        "--node-id",
        ...flagsOf("serve --node-id", { ...valuesOf(id), 1: newId(id) }),
      ]).url();
    }
  }
  await after.apply(1, pinnedTo(Number(newId(2))));
  await pushText(after.pod(1).url, "pinned", "63");
  await pushText(after.pod(1).url, "kept", "after");
  assertEquals(
    await Deno.readTextFile(`${cwdOf(2)}/kept/rows.log`),
    "before\nalone\njoined\nafter\n",
  );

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
}

for (const by of ["--founders", "--peers"] as const) {
  test(`a cluster with ${by} keeps its pipelines, offsets, files and dead letters at new addresses`, () =>
    move(by));
}
