import { assertEquals, assertRejects } from "@std/assert";
import { Fence } from "../../../../lib/core/flow/acks/fence.ts";
import { Watch } from "../../../../lib/core/flow/acks/watch.ts";
import { PullAttempt } from "../../../../lib/core/pull/pull_attempt.ts";
import type { PullPorts } from "../../../../lib/core/pull/source_pull.ts";
import type { Ownership } from "../../../../lib/core/pull/ownership.ts";
import { codecOf } from "../../../../proto/codec.ts";
import {
  type AckRequest,
  AckStatus,
  type PullRequest,
} from "../../../../proto/messages/source.ts";
import { schema } from "../../../../proto/schema.ts";
import { straight } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { edge, stage } from "../../../fixtures/flow/pipelines.ts";
import { writesAll } from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { until } from "../../../fixtures/time/until.ts";
import { inLatin1 } from "../../../fixtures/wire/latin1.ts";
import {
  type Fields,
  recordBatchMessage,
} from "../../../fixtures/wire/record_messages.ts";

const ackRequest = codecOf<AckRequest>(
  schema.lookupType("conveyor.source.AckRequest"),
);
const pullRequest = codecOf<PullRequest>(
  schema.lookupType("conveyor.source.PullRequest"),
);

/**
 * Pulls these batches in one attempt. Returns the acks that the source gets, by sequence number.
 * With `onRequest`, the source has cursors.
 */
async function pull(
  world: FlowWorld,
  batches: readonly (readonly Fields[])[],
  onRequest?: (request: PullRequest) => void,
  fenceOf?: (acks: ReadonlyMap<number, string>) => Fence,
): Promise<Map<number, string>> {
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const acks = new Map<number, string>();
  const channels = {
    messageBytesMax: 1_000_000,
    stream: async function* (
      _url: string,
      _method: unknown,
      request: Uint8Array,
    ) {
      onRequest?.(pullRequest.decode(request));
      for (const records of batches) {
        yield await Promise.resolve(
          inLatin1(recordBatchMessage.encode({ records })),
        );
      }
    },
    call: (_url: string, _method: unknown, request: Uint8Array) => {
      const { recordAcks } = ackRequest.decode(request);
      for (const { recordId, status } of recordAcks) {
        acks.set(Number(recordId!.sequenceNumber), AckStatus[status]);
      }
      return Promise.resolve(new Uint8Array());
    },
  };
  const attempt = new PullAttempt(
    {
      sourceId: "orders",
      partition: undefined,
      url: "",
      consumerId: "router",
      inFlightMax: 100,
      ...fenceOf && { ownership: { fence: fenceOf(acks) } as Ownership },
      renumbers: onRequest !== undefined,
      waitsAtLargeRecord: onRequest !== undefined,
    },
    {
      intake: world.flow,
      channels: channels as unknown as PullPorts["channels"],
      progress: {
        positions: () => Promise.resolve(new Map()),
      } as unknown as PullPorts["progress"],
      scheduler: world.time,
    },
    {
      draining: new AbortController().signal,
      closing: new AbortController().signal,
    },
  );
  let hasEnded = false;
  const run = attempt.run().finally(() => hasEnded = true);
  await Promise.allSettled([
    run,
    until(() => {
      world.time.pass(1_000);
      return hasEnded;
    }),
  ]);
  attempt.close();
  await run;
  return acks;
}

/** Pulls the records 1 to 4. The second one can never be accepted. */
async function assertSkipsSecond(
  batches: readonly (readonly Fields[])[],
): Promise<void> {
  const world = new FlowWorld({ bufferBytesMax: 100_000 });
  const acks = await pull(world, batches);
  assertEquals([...acks].sort(), [
    [1, "Accepted"],
    [2, "Rejected"],
    [3, "Accepted"],
    [4, "Accepted"],
  ]);
  assertEquals(world.sequencesOf("archive").flat(), [1, 3, 4]);
  assertEquals([...world.committed], [["orders/0", 4n]]);
  assertEquals(world.flow.counters.neverTaken, 1);
  await world.flow.close();
}

for (
  const [name, fields] of [
    ["with a text that is not UTF-8", { recordType: "Zxxe" }],
    ["with the id of another source", { sourceId: "others" }],
    ["without a source id", { sourceId: "" }],
  ] as const
) {
  Deno.test(`PullAttempt rejects a record ${name}, and continues after it`, () =>
    assertSkipsSecond([[order(1), order(2, fields), order(3), order(4)]]));
}

Deno.test("PullAttempt rejects a record that is too large, and continues after it", () => {
  const large = order(2, { payload: new Uint8Array(200_000) });
  return assertSkipsSecond([[order(1)], [large], [order(3), order(4)]]);
});

Deno.test("PullAttempt stops a source with cursors at a record that is too large, and settles earlier records", async () => {
  const world = new FlowWorld({ bufferBytesMax: 100_000 });
  const large = order(2, { payload: new Uint8Array(200_000) });
  await assertRejects(
    () => pull(world, [[order(1)], [large], [order(3)]], () => {}),
    Error,
    "raise --buffer-total-bytes",
  );
  await until(() => {
    world.time.pass(1_000);
    return world.committed.size > 0;
  });
  assertEquals(world.sequencesOf("archive").flat(), [1]);
  assertEquals([...world.committed], [["orders/0", 1n]]);
  await world.flow.close();
});

Deno.test("PullAttempt starts a source with cursors above all known numbers, even if a restore has lowered the offset", async () => {
  const world = new FlowWorld();
  const starts: PullRequest["start"][] = [];
  for (const batches of [[[order(7)]], []]) {
    await pull(world, batches, ({ start }) => starts.push(start));
  }
  assertEquals(starts, [[], [{ partition: 0, nextSequence: 8n }]]);
  await world.flow.close();
});

Deno.test("PullAttempt acks a record only when the cluster has the doubt under which it has settled", async () => {
  const world = new FlowWorld(), watch = new Watch("a/1", { bytes: 0 });
  watch.giveUp();
  let early: number | undefined;
  const acks = await pull(world, [[order(1)]], undefined, (acks) => {
    const store = () => {
      early = acks.size;
      watch.storedRevision = watch.revision;
      fence.watchesChanged();
    };
    const fence = new Fence(
      { id: "a", leftMs: () => Infinity },
      { watchFor: () => watch, acksWait: () => world.time.after(5_000, store) },
    );
    fence.watches.add(watch);
    return fence;
  });
  assertEquals([early, [...acks]], [0, [[1, "Accepted"]]]);
  await world.flow.close();
});

Deno.test("PullAttempt keeps a batch that arrives while the readers change", async () => {
  const world = new FlowWorld();
  await using flow = world.flow;
  world.serve("billing", writesAll);
  const second = straight(
    {},
    {
      id: "second",
      stages: [stage("orders", "source"), stage("billing", "sink")],
      edges: [edge("orders", "billing")],
    },
  );
  const acks = await pull(world, [[order(1)]], () => {
    const release = flow.holdSources();
    world.time.after(1, () => {
      flow.setPipeline(second);
      release();
    });
  });
  assertEquals([...acks], [[1, "Accepted"]]);
  assertEquals(world.sequencesOf("archive"), [[1]]);
  assertEquals(world.sequencesOf("billing"), [[1]]);
});
