/**
 * Goal: the commands for readers of one source work beside a release that cannot change them together. Method: the
 * release is the router, one router of a cluster, or the command.
 */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { ctl } from "../fixtures/process/ctl.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { said } from "../fixtures/releases/watching.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import {
  reader,
  readers,
  SharedLoad,
} from "../fixtures/routers/shared_load.ts";

const missing = await releaseMissing("dbc4ea43");
const abc = ["a", "b", "c"];

/** A command, the readers in its file, and the readers that run after it. */
interface Step {
  readonly line: string;
  readonly file?: readonly string[];
  readonly running: readonly string[];
  readonly isJoint?: boolean;
}

const releasedSteps: readonly Step[] = [
  { line: "apply", file: abc, running: abc, isJoint: true },
  { line: "disable a", running: ["b", "c"] },
  { line: "pause b --drain", running: ["c"] },
  { line: "enable a", running: ["a", "c"] },
  { line: "delete b", running: ["a", "c"] },
  { line: "delete c --force", running: ["a"] },
  { line: "apply --prune --yes", file: ["b"], running: ["b"], isJoint: true },
  { line: "apply", file: abc, running: abc, isJoint: true },
  { line: "rollback b", running: abc },
];
const laterSteps: readonly Step[] = [
  { line: "disable a b c", running: [], isJoint: true },
  { line: "enable a b c", running: abc, isJoint: true },
  { line: "delete a b c --force", running: [], isJoint: true },
];

/** The commands go to router 1. */
const mixes = [
  { name: "a released router", size: 1, oldId: 1 },
  { name: "a cluster with a released router", size: 3, oldId: 3 },
  { name: "the released command", size: 1, isCommandOld: true },
];

for (const { name, size, oldId, isCommandOld } of mixes) {
  testOrSkip(missing, `readers change one by one with ${name}`, async () => {
    const old = { package: await packageOf("dbc4ea43") };
    await using cluster = await RouterCluster.start(
      size,
      (id) => id === oldId ? old : {},
    );
    const [first, last] = [cluster.urls[0]!, cluster.urls.at(-1)!];
    await using admin = await AdminClient.connect(last);
    await using load = new SharedLoad([first], 20);
    for (const id of abc) await load.sink(id);
    await load.servePulled();
    load.keepPushing(
      await SourceClient.connect(last, "pushed", { logsRejections: false }),
    );
    const steps = [...releasedSteps, ...isCommandOld ? [] : laterSteps];
    for (const { line, file, running, isJoint } of steps) {
      const words = line.split(" ");
      if (file) {
        const named = readers(file).map((it) => ({ ...it, name: line }));
        words.push("-f", load.file(named));
      }
      const { code, stderr } = isCommandOld
        ? await ctl([...words, "--router", first], old)
        : await load.attempt(...words);
      assertEquals(code, 0, `${line}: ${stderr}`);
      if (isJoint && !isCommandOld) assertMatch(stderr, /change one by one/);
      const ids = (await admin.listPipelines()).map(({ id }) => id);
      assertEquals(ids.sort(), running, line);
      if (running.length > 0) await load.flowsTo(running);
    }
  });
}

testOrSkip(
  missing,
  "only a joint change keeps the release from the log, and it restores a fresh backup",
  async () => {
    const old = { package: await packageOf("dbc4ea43") };
    await using cluster = await RouterCluster.start(1, {});
    const node = cluster.nodes[0]!;
    const apply = (pipelines: object[]) =>
      cluster.apply(pipelines.map((it) => JSON.stringify(it)).join("\n---\n"));
    await apply([reader("a", ["pulled"]), reader("b", ["pushed"])]);
    const lines = ["disable a", "disable a b", "enable b", "enable a b"];
    for (const line of [...lines, "delete a b --force"]) {
      await said(cluster, ...line.split(" "));
    }
    for (const version of [old, {}]) {
      assertEquals(await node.stop(), 0);
      await cluster.restart([node], version);
    }

    await apply(readers(abc));
    const file = `${cluster.folder}/fresh.snapshot`;
    await said(cluster, "backup", "create", "fresh");
    await said(cluster, "backup", "download", "fresh", file);
    assertEquals(await node.stop(), 0);
    node.start(old);
    assertNotEquals(await node.process.ended(), 0);
    assertMatch(node.process.lines.join("\n"), /a later version/);

    await using restored = await RouterCluster.start(1, old);
    await said(restored, "backup", "restore", "--file", file);
    await using admin = await AdminClient.connect(restored.urls[0]!);
    assertEquals((await admin.listPipelines()).map(({ id }) => id), abc);
  },
);
