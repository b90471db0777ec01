/**
 * Goal: a node never mistakes a stray for a node of its cluster. A joining node knows the disks of the
 * others. A node that met a stray first names the line to remove, and then accepts the right node. Method:
 * `server.ts` in processes. The note of a stray is put into a data directory between two runs. No leak
 * checks: grpc-js may still be dialling a node that is gone.
 */
import { assert, assertEquals } from "@std/assert";
import { ClusterClient } from "@conveyor/grpc";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

test("a joining node learns from the others which disk belongs to a node that is down", async () => {
  await using cluster = await RouterCluster.start();
  const [absent, ...others] = cluster.nodes as [RouterNode, ...RouterNode[]];
  const noteAt = async ({ id }: RouterNode): Promise<string | undefined> => {
    const notes = await Deno.readTextFile(`${cluster.folder}/${id}/met`);
    return notes.split("\n").find((line) => line.startsWith(`${absent.id} `));
  };
  for (const node of others) {
    await until(async () => await noteAt(node) !== undefined);
  }
  await absent.stop();
  const fourth = cluster.newcomer(4);
  fourth.start();
  await fourth.ready();
  assertEquals(await noteAt(fourth), await noteAt(others[0]!));
});

test(
  "a node that met a stray first names the line of its file to remove, and then accepts the right node",
  async () => {
    await using cluster = await RouterCluster.start();
    await using members = await ClusterClient.connect(cluster.urls);
    const { leader } = await members.listNodes();
    const [wrong, right] = cluster.nodes.filter(({ id }) =>
      BigInt(id) !== leader?.nodeId
    );
    const met = `${cluster.folder}/${wrong!.id}/met`;
    await wrong!.stop();
    const notes = await Deno.readTextFile(met);
    const line = new RegExp(`^${right!.id} \\S+\n`, "m");
    assert(line.test(notes), notes);
    await Deno.writeTextFile(met, notes.replace(line, `${right!.id} stray\n`));
    wrong!.start();
    await wrong!.ready();
    const refused = await right!.process.line("Peer refused this node");
    for (
      const words of [
        `stop node ${wrong!.id}`,
        `remove the line of node ${
          right!.id
        } from the file "met" in its data directory`,
      ]
    ) assert(refused.includes(words), refused);
    await wrong!.stop();
    await Deno.writeTextFile(met, notes.replace(line, ""));
    await wrong!.start().line(`Connected to peer node=${right!.id}`);
    await wrong!.ready();
    assert(line.test(await Deno.readTextFile(met)));
  },
);
