/**
 * Goal: each write that may have arrived late is followed by a reread, a gap or a warning, and no other move is.
 * Method: two tenures of one share over a replicated state. The test ends the first lease, and moves the cursor.
 */
import { assert, assertEquals } from "@std/assert";
import { onWarning } from "../../../../lib/base/log.ts";
import { runnable } from "../../../../lib/plan/compile.ts";
import type { ReplicatedState } from "../../../../lib/metadata/consensus/replicated_state.ts";
import {
  pullBeginMs,
  rereadCursorBytesMax,
} from "../../../../lib/records/limits.ts";
import {
  type LateWrites,
  Tenure,
} from "../../../../lib/records/pull/tenure.ts";
import { ReplicatedLateWrites } from "../../../../lib/router/hosted/late_writes.ts";
import { openGaps } from "../../../../lib/router/hosted/open_gaps.ts";
import { replicatedCursors } from "../../../../lib/router/hosted/replicated_cursors.ts";
import { ReplicatedGaps } from "../../../../lib/router/hosted/replicated_gaps.ts";
import type { OnLateWrite } from "../../../../lib/router/on_late_write.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { steadyLead } from "../../../fixtures/consensus/metadata_cluster.ts";
import {
  buffer,
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../fixtures/flow/plans.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";
import { ManualTime } from "../../../fixtures/time/manual_time.ts";

const topic = 'connector: { kafka: { brokers: ["127.0.0.1:1"], topic: out } }';
const index =
  'connector: { opensearch: { url: "http://127.0.0.1:1", index: a, id: json.id } }';
const lake = "connector: { file: { folder: lake, format: parquet } }";
const upsert = postgres("table: b, on_conflict: update");
const slot = postgres("tables: [a], existing_rows: true");
const drop =
  'connector: { file: { path: "in/*.json", when_done: { move_to: done } } }';

interface Move {
  readonly source?: string;
  readonly sink: string;
  /** More fields of the pipeline, and the stage that moves. */
  readonly more?: string;
  readonly stageId?: string;
  /**
   * How the last write of the old owner ends. With `vanished`, that router says nothing more. With `retried`, the write
   * times out, and its retry passes just before the move. With `retried later`, that happens to the next owner.
   */
  readonly write:
    | "in time"
    | "answered"
    | "unanswered"
    | "vanished"
    | "retried"
    | "retried later";
  /** The cursor at the takeover. */
  readonly cursor?: string | null;
  readonly onLateWrite?: OnLateWrite;
}

const moves: readonly [Move, string][] = [
  [{ sink: topic, write: "in time" }, "nothing"],
  [{ sink: topic, write: "answered" }, "reread after 0 s"],
  [{ sink: logged, write: "unanswered" }, "reread after 3 s"],
  [{ sink: topic, write: "vanished" }, "reread after 30 s"],
  [{ sink: topic, write: "retried" }, "reread after 3 s"],
  [{ sink: topic, write: "retried later" }, "reread after 30 s"],
  [{ sink: logged, write: "retried later" }, "nothing"],
  [{ source: slot, sink: index, write: "retried later" }, "gap after 30 s"],
  [{ source: slot, sink: topic, write: "retried later" }, "warning after 30 s"],
  [{ sink: "sink: store", write: "vanished" }, "reread after 30 s"],
  [{ sink: logged, write: "vanished" }, "nothing"],
  [{ sink: upsert, write: "vanished" }, "nothing"],
  [{ sink: topic, write: "vanished", more: buffer }, "nothing"],
  [{ source: slot, sink: lake, write: "answered" }, "warning after 0 s"],
  [{ source: slot, sink: lake, write: "unanswered" }, "warning after 0 s"],
  [
    { source: slot, sink: topic, write: "answered", more: buffer },
    "gap after 0 s",
  ],
  [
    { sink: topic, write: "answered", more: buffer, stageId: "in.from-buffer" },
    "gap after 0 s",
  ],
  [{ source: slot, sink: topic, write: "answered" }, "gap after 0 s"],
  [{ source: slot, sink: topic, write: "vanished" }, "warning after 30 s"],
  [{ source: drop, sink: index, write: "vanished" }, "gap after 30 s"],
  [{ sink: topic, write: "answered", cursor: null }, "gap after 0 s"],
  [
    {
      sink: topic,
      write: "answered",
      cursor: "x".repeat(rereadCursorBytesMax),
    },
    "gap after 0 s",
  ],
  [{ sink: index, write: "answered", onLateWrite: "log" }, "warning after 0 s"],
  [
    { sink: index, write: "vanished", onLateWrite: "log" },
    "warning after 30 s",
  ],
];

Deno.test("a late write is followed by a reread, a gap or a warning, as its source and its sinks allow", () =>
  assertOutcomes(2, moves));

Deno.test("a router without other members reads again only for a sink that is known to overwrite", () =>
  assertOutcomes(1, [
    [{ sink: index, write: "retried later" }, "reread after 30 s"],
    [{ sink: topic, write: "retried later" }, "nothing"],
  ]));

async function assertOutcomes(
  members: number,
  expected: typeof moves,
): Promise<void> {
  await using cluster = await StateCluster.start(members, steadyLead);
  const { replicated } = cluster.node(await cluster.raft.leader());
  const found = [];
  for (const [at, [move]] of expected.entries()) {
    found.push([at, await outcomeOf(move, `p/${at}`, replicated)]);
  }
  assertEquals(found, expected.map(([, outcome], at) => [at, outcome]));
}

async function outcomeOf(
  move: Move,
  pipelineId: string,
  replicated: ReplicatedState,
): Promise<string> {
  const { source = generated, sink, more, write, cursor = "before" } = move;
  const plan = planFrom({ in: source, out: sink }, undefined, more);
  const { config } = plan, compiled = runnable(plan);
  assert(compiled.kind === "valid");
  await replicated.change("create", {
    createPipeline: {
      pipelineId,
      config: configCodec.encode({ ...config, id: pipelineId }),
    },
  });
  const sourceId = `${pipelineId}/${move.stageId ?? "in"}`;
  const time = new ManualTime(), cursors = replicatedCursors(replicated);
  const save = (cursor: string | undefined) =>
    cursors.save(sourceId, 0, { cursor, reserved: 1n, epoch: 0 });
  const lateWrites = new WatchedLateWrites({
    replicated,
    cursors,
    gaps: new ReplicatedGaps(replicated),
    flow: { pipelineIds: [], entriesOf: () => [] },
    onLateWrite: move.onLateWrite ?? "reread",
  });
  const { signal } = new AbortController();
  const tenureOf = async (id: string, leftMs: () => number) => {
    const tenure = new Tenure({ sourceId, partition: 0 }, { id, leftMs }, {
      replicated,
      clock: time,
      scheduler: time,
      intake: { withdraw: () => {} },
      lateWrites,
      owns: () => true,
      changed: () => {},
      stopping: signal,
      stopped: signal,
    });
    await time.advance(0);
    await time.advance(pullBeginMs);
    await tenure.ready;
    return tenure;
  };

  let leftMs = 1;
  const old = await tenureOf("old", () => leftMs);
  const writer = compiled.pipeline.stages.find(({ id }) => id === "out");
  const call = { writer, cancel: undefined };
  const retry = ({ fence }: Tenure): void => {
    fence.callEnded(call, "unanswered");
    fence.callEnded(call, "answered");
  };
  await save(cursor ?? undefined);
  old.fence.callBegan(call);
  if (write === "in time" || write === "retried later") {
    old.fence.callEnded(call, "answered");
  }
  if (write === "retried") retry(old);
  leftMs = -Infinity;
  const next = await tenureOf("next", () => 1);
  // A tenure without records or pulls would end.
  next.fence.records++;
  if (write === "retried later") retry(next);
  await save("after");

  const warnings: string[] = [];
  const stopListening = onWarning((text) => warnings.push(text));
  if (write !== "vanished") {
    if (write === "answered" || write === "unanswered") {
      old.fence.callEnded(call, write);
    }
    old.look();
    await old.ended;
  }
  if (write === "retried later") {
    next.look();
    // These requests queue behind those with which the tenure stores its doubt.
    await cursors.load(sourceId, 0);
    await save("after");
    await time.advance(0);
  }
  let seconds = 0;
  for (; seconds < 60; seconds++) {
    next.look();
    await time.advance(0);
    if (lateWrites.mending) break;
    await time.advance(1_000);
  }
  await lateWrites.mending;
  stopListening();
  const outcome = (await cursors.load(sourceId, 0))!.cursor === cursor
    ? "reread"
    : openGaps(replicated.state, pipelineId).length > 0
    ? "gap"
    : warnings.some((text) => text.includes("A write may have")) && "warning";
  return outcome ? `${outcome} after ${seconds} s` : "nothing";
}

/** Lets the test stop its clock while the cluster stores the outcome. */
class WatchedLateWrites extends ReplicatedLateWrites {
  mending: Promise<void> | undefined;

  override rewind: LateWrites["rewind"] = (...parts) =>
    this.mending = super.rewind(...parts);

  override report: LateWrites["report"] = (...parts) =>
    this.mending = super.report(...parts);
}
