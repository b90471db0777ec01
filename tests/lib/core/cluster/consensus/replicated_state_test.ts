import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { until } from "../../../../fixtures/consensus/metadata_cluster.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";
import { configOf } from "../../../../fixtures/state/machine.ts";

function commit(offset: bigint): {
  commitOffsets: {
    sources: { sourceId: string; partitions: number[]; offsets: bigint[] }[];
  };
} {
  return {
    commitOffsets: {
      sources: [{ sourceId: "s", partitions: [0], offsets: [offset] }],
    },
  };
}

Deno.test("change() is visible on its node at once, and on the others soon", async () => {
  await using cluster = await StateCluster.start(3);
  for (const [at, id] of cluster.ids.entries()) {
    const { replicated } = cluster.node(id);
    await replicated.change("commit", commit(BigInt(at + 1)));
    assertEquals(replicated.state.offsets.get("s", 0)?.offset, BigInt(at + 1));
  }
  await until(() =>
    cluster.ids.every((id) =>
      cluster.node(id).replicated.state.offsets.get("s", 0)?.offset === 3n
    )
  );
});

Deno.test("upToDate() makes every change visible that another node has answered", async () => {
  await using cluster = await StateCluster.start(3);
  for (let offset = 1n; offset <= 20n; offset++) {
    const [writer, reader] = [1 + Number(offset % 3n), 1 + Number(offset % 2n)];
    await cluster.node(writer).replicated.change("commit", commit(offset));
    const state = await cluster.node(reader).replicated.upToDate();
    assertEquals(state.offsets.get("s", 0)?.offset, offset);
  }
});

Deno.test("change() turns a refusal into an error with the action and the reason", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const error = await rejection(
    replicated.change('enable pipeline "p"', {
      setPipelineEnabled: { pipelineId: "p", enabled: true },
    }),
    Code.NotFound,
  );
  assert(
    error.message.startsWith('Cannot enable pipeline "p": '),
    error.message,
  );
  assert(error.message.includes('"p"'), error.message);
  assertEquals(error.details[0]?.field, "pipeline_id");
});

Deno.test("change() with a request id is applied once, whichever node gets the repetition", async () => {
  await using cluster = await StateCluster.start(3);
  const requestId = crypto.getRandomValues(new Uint8Array(16));
  const create = {
    createPipeline: { pipelineId: "p", config: new Uint8Array([1]) },
  };
  for (const id of [1, 2, 3, 1]) {
    const { replicated } = cluster.node(id);
    const { pipeline } = await replicated.change(
      "a",
      create,
      undefined,
      requestId,
    );
    assertEquals(pipeline?.version, 1);
  }
  const { replicated } = cluster.node(1);
  await rejection(replicated.change("a", create), Code.AlreadyExists);
});

Deno.test("change() with a used request id but another command is a new request", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const requestId = new Uint8Array(16);
  for (const offset of [5n, 6n]) {
    await replicated.change("commit", commit(offset), undefined, requestId);
  }
  assertEquals(replicated.state.offsets.get("s", 0)?.offset, 6n);
});

Deno.test("change() answers an edit of a pipeline once a majority has stored that it is committed", async () => {
  await using cluster = await StateCluster.start(3);
  const { raft } = cluster;
  const leader = await raft.leader();
  const { replicated } = cluster.node(leader);
  const pipelineId = "orders";
  const config = configOf([{ id: "alone", service: "enrich" }]);
  const edits = [
    { createPipeline: { pipelineId, config, enabled: true } },
    { updatePipeline: { pipelineId, config, enabled: true } },
    { setPipelineEnabled: { pipelineId, enabled: false } },
    { deletePipeline: { pipelineId } },
  ];
  await replicated.upToDate();
  for (const edit of edits) {
    const index = raft.store(leader).view.lastIndex() + 1;
    await replicated.change("edit", edit);
    const knowing = cluster.ids.filter((id) =>
      raft.store(id).view.initialState().hardState.commit >= index
    );
    assert(knowing.length >= 2, `${Object.keys(edit)}: nodes [${knowing}]`);
  }
});
