import { assert, assertEquals, assertRejects } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { checkpointBytesMax } from "../../../../../lib/core/cluster/limits.ts";
import { offsetsPerTurn } from "../../../../../lib/router/handlers/checkpoint/source_offsets_answer.ts";
import { Loopback } from "../../../../../lib/core/net/rpc/loopback.ts";
import { CheckpointHandler } from "../../../../../lib/router/handlers/checkpoint/checkpoint_handler.ts";
import { watermarkIdleMs } from "../../../../../lib/router/handlers/checkpoint/global_watermark.ts";
import { replicatedCursors } from "../../../../../lib/router/hosting/stages/replicated_cursors.ts";
import { rewindCheckpoint } from "../../../../../lib/router/hosting/stages/rewind_requests.ts";
import { startCheckpoint } from "../../../../../lib/router/hosting/stages/start_cursors.ts";
import {
  checkpointOf,
  cursorIn,
} from "../../../../../lib/sdk/cursors/cursor_store.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import { schema } from "../../../../../proto/schema.ts";
import {
  adminService,
  checkpointService,
  registryService,
} from "../../../../../proto/services.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";
import { register } from "../../../../fixtures/state/services.ts";
import {
  committedFlow,
  StateCluster,
  type StateNode,
} from "../../../../fixtures/state/state_cluster.ts";
import { clusterKinds } from "../../../../../lib/core/net/access/checkpoint_kinds.ts";
import { InvariantViolation } from "../../../../../lib/base/invariant.ts";

const { methods } = checkpointService;

async function commit(
  node: StateNode,
  offset: bigint,
  partition = 0,
  sourceId = "s",
): Promise<boolean> {
  const { message } = await node.calls.unary(methods.commitOffset, {
    sourceId,
    partition,
    offset,
  });
  return message.success;
}

async function next(
  node: StateNode,
  partition?: number,
  sourceId = "s",
): Promise<{ [partition: number]: bigint }> {
  const { message } = await node.calls.unary(methods.getSourceOffset, {
    sourceId,
    partition,
  });
  return message.offsets;
}

Deno.test("commitOffset() raises an offset, and returns success: false for a lower one", async () => {
  await using cluster = await StateCluster.start(3);
  const [a, b, c] = cluster.ids.map((id) => cluster.node(id));
  assertEquals(await commit(a!, 7n), true);
  assertEquals(await commit(b!, 7n), true);
  assertEquals(await commit(c!, 6n), false);
  assertEquals(await next(b!), { 0: 8n });
});

Deno.test("commitOffset() of many simultaneous callers returns each outcome, with few log entries", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const sources = ["a", "b", "c"];
  for (const sourceId of sources) await commit(node, 10n, 1, sourceId);
  const { metadata } = node.replicated;
  const before = metadata.status().commit;
  const offsets = Array.from({ length: 60 }, (_, at) => at);
  const outcomes = await Promise.all(
    // Sources and partitions in turn. Offsets of partition 1 are too low.
    offsets.map((at) => commit(node, 5n, at % 4, sources[at % 3]!)),
  );
  assertEquals(outcomes, offsets.map((at) => at % 4 !== 1));
  const entries = metadata.status().commit - before;
  assert(entries <= 2, `${entries} entries for ${offsets.length} commits`);
});

Deno.test("getSourceOffset() on any node returns the position after the last confirmed commit", async () => {
  await using cluster = await StateCluster.start(3);
  for (let offset = 1n; offset <= 12n; offset++) {
    const writer = cluster.node(1 + Number(offset % 3n));
    const reader = cluster.node(1 + Number((offset + 1n) % 3n));
    await commit(writer, offset, 4);
    assertEquals(await next(reader, 4), { 4: offset + 1n });
  }
});

Deno.test("getSourceOffset() returns one partition or all, and no unknown ones", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await commit(node, 0n, 0);
  await commit(node, 2n ** 53n + 1n, 3);
  await commit(node, 2n ** 64n - 1n, 2 ** 32 - 1);
  assertEquals(await next(node), {
    0: 1n,
    3: 2n ** 53n + 2n,
    // Nothing can follow the highest sequence number.
    [2 ** 32 - 1]: 2n ** 64n - 1n,
  });
  assertEquals(await next(node, 3), { 3: 2n ** 53n + 2n });
  assertEquals(await next(node, 1), {});
  assertEquals(await next(node, undefined, "another"), {});
});

Deno.test("commitOffset() and getSourceOffset() name a missing field", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  for (const call of [() => commit(node, 1n, 0, ""), () => next(node, 0, "")]) {
    const error = await rejection(call(), Code.InvalidArgument);
    assertEquals(error.details[0]?.field, "source_id");
  }
});

function timestamp(seconds: bigint): { seconds: bigint; nanos: number } {
  return { seconds, nanos: 0 };
}

async function report(
  node: StateNode,
  sourceId: string,
  partition: number,
  seconds: bigint,
): Promise<{ accepted: boolean; global: bigint | undefined }> {
  const { message } = await node.calls.unary(methods.reportWatermark, {
    watermark: { sourceId, partition, timestamp: timestamp(seconds) },
  });
  return {
    accepted: message.accepted,
    global: message.currentGlobalWatermark?.timestamp?.seconds,
  };
}

Deno.test("reportWatermark() raises a watermark, and returns the lowest of all active partitions", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  assertEquals(await report(node, "a", 0, 100n), {
    accepted: true,
    global: 100n,
  });
  assertEquals(await report(node, "a", 1, 50n), {
    accepted: true,
    global: 50n,
  });
  assertEquals(await report(node, "a", 1, 40n), {
    accepted: false,
    global: 50n,
  });
  assertEquals(await report(node, "b", 0, 70n), {
    accepted: true,
    global: 50n,
  });
  const watermarks = async (sourceId: string, partition?: number) => {
    const { message } = await node.calls.unary(methods.getWatermark, {
      sourceId,
      partition,
    });
    assertEquals(message.globalWatermark?.timestamp?.seconds, 50n);
    return message.watermarks.map((each) =>
      `${each.sourceId}/${each.partition} ${each.timestamp?.seconds}`
    );
  };
  assertEquals(await watermarks("a"), ["a/0 100", "a/1 50"]);
  assertEquals(await watermarks("a", 1), ["a/1 50"]);
  assertEquals(await watermarks(""), ["a/0 100", "a/1 50", "b/0 70"]);
});

Deno.test("getSourceOffset() waits until the node has committed all offsets that the source got acks for", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const flow = {
    resumesAt: () => {},
    commitOffsets: async (sourceId: string) => {
      assertEquals(await commit(node, 41n, 0, sourceId), true);
    },
  };
  const calls = new Loopback().add(
    checkpointService,
    new CheckpointHandler(node.replicated, flow),
  );
  const { message } = await calls.unary(methods.getSourceOffset, {
    sourceId: "orders",
  });
  assertEquals(message.offsets, { 0: 42n });
  await calls.close();
});

Deno.test("reportWatermark() ignores partitions that have been silent for long", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  // The clock of the answering node, some time after the reports.
  const later = { nowMs: Date.now(), monotonicMs: 0 };
  const pass = (ms: number): void => {
    later.nowMs += ms;
    later.monotonicMs += ms;
  };
  const calls = new Loopback().add(
    checkpointService,
    new CheckpointHandler(replicated, committedFlow, {
      nowMs: () => later.nowMs,
      monotonicMs: () => later.monotonicMs,
    }),
  );
  const global = async () => {
    const { message } = await calls.unary(methods.getWatermark, {});
    return message.globalWatermark?.timestamp?.seconds;
  };
  await report(cluster.node(1), "a", 0, 50n);
  assertEquals(await global(), 50n);
  pass(2 * watermarkIdleMs);
  assertEquals(await global(), undefined);
  await calls.close();
});

Deno.test("reportWatermark() counts every partition after a start, and while the clock is wrong", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  await report(cluster.node(1), "a", 0, 50n);
  const dayMs = 24 * 60 * 60_000;
  const later = { nowMs: Date.now() + dayMs, monotonicMs: 0 };
  const clock = {
    nowMs: () => later.nowMs,
    monotonicMs: () => later.monotonicMs,
  };
  const globalOf = async (handler: CheckpointHandler) => {
    const calls = new Loopback().add(checkpointService, handler);
    const { message } = await calls.unary(methods.getWatermark, {});
    await calls.close();
    return message.globalWatermark?.timestamp?.seconds;
  };
  const restarted = new CheckpointHandler(replicated, committedFlow, clock);
  assertEquals(await globalOf(restarted), 50n);
  later.nowMs = Date.now() - watermarkIdleMs;
  const running = new CheckpointHandler(replicated, committedFlow, clock);
  later.nowMs += watermarkIdleMs;
  later.monotonicMs += watermarkIdleMs;
  assertEquals(await globalOf(running), 50n);
  later.nowMs += 31 * dayMs;
  assertEquals(await globalOf(running), 50n);
});

Deno.test("reportWatermark() names a missing field", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls } = cluster.node(1);
  for (
    const [watermark, field] of [
      [undefined, "watermark"],
      [{ timestamp: timestamp(1n) }, "watermark.source_id"],
      [{ sourceId: "a" }, "watermark.timestamp"],
    ] as const
  ) {
    const error = await rejection(
      calls.unary(methods.reportWatermark, { watermark }),
      Code.InvalidArgument,
    );
    assertEquals(error.details[0]?.field, field);
  }
});

Deno.test("saveCheckpoint() stores the latest checkpoint of a service for every node", async () => {
  await using cluster = await StateCluster.start(3);
  const [a, b] = cluster.ids.map((id) => cluster.node(id));
  const get = async (node: StateNode, serviceId = "svc") =>
    (await node.calls.unary(methods.getCheckpoint, { serviceId })).message;
  assertEquals((await get(a!)).found, false);
  const sourceOffsets = { s: { offsets: { 0: 2n ** 64n - 1n } } };
  const saved = await a!.calls.unary(methods.saveCheckpoint, {
    serviceId: "svc",
    checkpointId: "one",
    data: new Uint8Array(checkpointBytesMax).fill(7),
    sourceOffsets,
  });
  assertEquals(saved.message.checkpointId, "one");
  const found = await get(b!);
  assertEquals(found.checkpointId, "one");
  assertEquals(found.data.length, checkpointBytesMax);
  assertEquals(found.sourceOffsets, sourceOffsets);
  assertEquals(found.createdAt, saved.message.createdAt);
  const { message } = await b!.calls.unary(methods.saveCheckpoint, {
    serviceId: "svc",
    data: new Uint8Array([1]),
  });
  assert(message.checkpointId.length > 0);
  assertEquals((await get(a!)).checkpointId, message.checkpointId);
});

Deno.test("getCheckpoint() refuses a source the cursor of a connector, also after its stage is gone", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const handler = new CheckpointHandler(replicated, committedFlow);
  const { signal } = new AbortController();
  const get = async (serviceId: string, role = "source") =>
    await handler.getCheckpoint({ serviceId }, { signal, role });
  const keys = ["orders/in", "orders/in/1/", "orders/in/0/start/"];
  for (const serviceId of [...keys, "orders/own"]) {
    const kind = serviceId.endsWith("start/") ? "start" : "cursor";
    await replicated.change("save", {
      saveCheckpoint: { serviceId, checkpointId: `conveyor/${kind}` },
    });
  }
  const configCodec = codecOf(
    schema.lookupType("conveyor.router.PipelineConfig"),
  );
  const ofServices = pipelineConfig();
  const hosted = pipelineConfig({
    stages: ofServices.stages.with(0, {
      ...ofServices.stages[0],
      serviceSelector: undefined,
      connector: { name: "generate", options: "{}" },
    }),
  });
  const change = { pipelineId: "orders", author: "ada" };
  for (
    const command of [
      { createPipeline: { ...change, config: configCodec.encode(hosted) } },
      { updatePipeline: { ...change, config: configCodec.encode(ofServices) } },
      { deletePipeline: { ...change, force: true } },
    ]
  ) {
    await replicated.change("change the pipeline", command);
    for (const key of keys) {
      await rejection(get(key), Code.PermissionDenied);
      assert((await get(key, "operator")).found);
    }
    assert((await get("orders/own")).found);
  }
});

Deno.test("getCheckpoint() refuses a source the cursors of a connector that no history has", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const handler = new CheckpointHandler(replicated, committedFlow);
  const { signal } = new AbortController();
  const get = async (serviceId: string, role = "source") =>
    await handler.getCheckpoint({ serviceId }, { signal, role });
  const saved = { cursor: "ada@example.com", reserved: 1n, epoch: 0 };
  await replicatedCursors(replicated).save("gone/in", 0, saved);
  const { state } = replicated, reset = { call: "", starts: {} };
  for (
    const saveCheckpoint of [
      startCheckpoint(state, "gone/in", 0, saved.cursor),
      rewindCheckpoint(state, "gone/in", reset, () => saved),
      { serviceId: "gone/in/0/passed/", checkpointId: "conveyor/passed" },
      checkpointOf("gone/service", 0, saved),
    ]
  ) await replicated.change("save", { saveCheckpoint });
  for (
    const key of ["", "/0/start/", "/rewind/", "/0/passed/"].map((it) =>
      `gone/in${it}`
    )
  ) {
    await rejection(get(key), Code.PermissionDenied);
    assert((await get(key, "operator")).found);
  }
  assertEquals(cursorIn(await get("gone/service")), saved);
});

Deno.test("saveCheckpoint() refuses each kind of the routers, also before they have saved it", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls, replicated } = cluster.node(1);
  for (
    const serviceId of [
      ...Object.values(clusterKinds).map(({ prefix }) => `${prefix}1`),
      "conveyor/restored",
      "p/in/0/start/",
      "p/in/rewind/",
      "events/7/passed/",
    ]
  ) {
    const saving = calls.unary(methods.saveCheckpoint, { serviceId });
    const error = await rejection(saving, Code.InvalidArgument);
    assertEquals(error.details[0]?.field, "service_id");
  }
  assertEquals(replicated.state.checkpoints.size, 0);
});

Deno.test("a router cannot save a kind of checkpoint that the table lacks", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  for (
    const [serviceId, checkpointId] of [
      ["conveyor/tallies/1", "conveyor/tallies"],
      ["p/in/0/tally/", "conveyor/tally"],
      ["p/in/0/start/", "conveyor/cursor"],
    ]
  ) {
    const saveCheckpoint = { serviceId, checkpointId };
    const deletePipeline = { pipelineId: "p", gaps: [saveCheckpoint] };
    for (
      const command of [
        { saveCheckpoint },
        { deletePipeline },
        { changePipelines: { steps: [{ deletePipeline }] } },
      ]
    ) {
      await assertRejects(
        () => replicated.change("save", command),
        InvariantViolation,
        serviceId,
      );
    }
  }
  assertEquals(replicated.state.checkpoints.size, 0);
});

Deno.test("saveCheckpoint() refuses an oversized checkpoint, and keeps the previous one", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls } = cluster.node(1);
  const save = (bytes: number) =>
    calls.unary(methods.saveCheckpoint, {
      serviceId: "svc",
      checkpointId: `${bytes}`,
      data: new Uint8Array(bytes),
    });
  await save(1);
  for (const bytes of [checkpointBytesMax + 1, 4 * checkpointBytesMax]) {
    const error = await rejection(save(bytes), Code.InvalidArgument);
    assertEquals(error.details[0]?.field, "data");
  }
  const { message } = await calls.unary(methods.getCheckpoint, {
    serviceId: "svc",
  });
  assertEquals(message.checkpointId, "1");
});

Deno.test("commitGroupOffset() raises the offset of a group, and refuses members of another generation", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  await register(node, "m1");
  await register(node, "m2");
  const join = async (serviceId: string) => {
    const { message } = await node.calls.unary(
      registryService.methods.joinGroup,
      {
        serviceId,
        groupId: "g",
      },
    );
    return message.generation;
  };
  const commit = async (offset: bigint, serviceId = "", generation = 0n) => {
    const { message } = await node.calls.unary(methods.commitGroupOffset, {
      groupId: "g",
      sourceId: "s",
      partition: 3,
      offset,
      serviceId,
      generation,
    });
    return message.success;
  };
  const error = await rejection(commit(5n, "m1", 1n), Code.NotFound);
  assert(error.message.includes('"g"'), error.message);
  const first = await join("m1");
  assertEquals(await commit(5n, "m1", first), true);
  assertEquals(await commit(4n, "m1", first), false);
  const second = await join("m2");
  assert(second > first);
  assertEquals(await commit(6n, "m1", first), false);
  assertEquals(await commit(6n, "m3", second), false);
  assertEquals(await commit(6n, "m1", second), true);
  assertEquals(await commit(7n), true);
  const offsets = async (sourceId?: string) => {
    const { message } = await node.calls.unary(methods.getGroupOffsets, {
      groupId: "g",
      sourceId,
    });
    return message.sourceOffsets;
  };
  assertEquals(await offsets(), { s: { offsets: { 3: 7n } } });
  assertEquals(await offsets("s"), { s: { offsets: { 3: 7n } } });
  assertEquals(await offsets("other"), {});
  // Offsets of a group do not change those of the source.
  assertEquals(await next(node), {});
});

Deno.test("getPipelineCheckpoints() returns the progress of one pipeline", async () => {
  await using cluster = await StateCluster.start(1);
  const node = cluster.node(1);
  const get = async () =>
    (await node.calls.unary(methods.getPipelineCheckpoints, {
      pipelineId: "orders",
    })).message;
  const error = await rejection(get(), Code.NotFound);
  assert(error.message.includes('"orders"'), error.message);
  await node.calls.unary(adminService.methods.createPipeline, {
    config: pipelineConfig(),
  });
  await register(node, "out-1");
  for (const serviceId of ["out-1", "other"]) {
    await node.calls.unary(methods.saveCheckpoint, {
      serviceId,
      checkpointId: `of ${serviceId}`,
      data: new Uint8Array([1]),
    });
  }
  await commit(node, 9n, 2, "in");
  await commit(node, 9n, 2, "other");
  await report(node, "in", 2, 50n);
  await report(node, "other", 2, 10n);
  const { serviceCheckpoints, sourceOffsets, watermarks } = await get();
  assertEquals(serviceCheckpoints.map(({ checkpointId }) => checkpointId), [
    "of out-1",
  ]);
  assertEquals(sourceOffsets, { in: { offsets: { 2: 9n } } });
  assertEquals(watermarks.map(({ sourceId }) => sourceId), ["in"]);
});

Deno.test("getSourceOffset() lets other work run between the pages of many partitions", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const partitions = [...Array(2 * offsetsPerTurn + 1).keys()];
  await replicated.change("commit", {
    commitOffsets: {
      sources: [{ sourceId: "s", partitions, offsets: partitions.map(BigInt) }],
    },
  });
  let read = 0;
  let readInFirstTurn = 0;
  const resumesAt = (): void => {
    if (read++ === 0) setImmediate(() => readInFirstTurn = read);
  };
  const calls = new Loopback().add(
    checkpointService,
    new CheckpointHandler(replicated, { ...committedFlow, resumesAt }),
  );
  const { message } = await calls.unary(methods.getSourceOffset, {
    sourceId: "s",
  });
  assertEquals(
    Object.values(message.offsets),
    partitions.map((each) => BigInt(each + 1)),
  );
  assertEquals(Object.keys(message.timestamps).map(Number), partitions);
  assertEquals(readInFirstTurn, offsetsPerTurn);
});
