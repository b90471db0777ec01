// Pure: no I/O, no clock, no randomness.
/** Finds the keys by which the target of a stage replaces records. Only a doubt about a write needs them. */
import { RecordJoin } from "../../../../proto/record_join.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { ConveyorError } from "../../../base/errors.ts";
import { BatchView } from "../../records/batch_view.ts";
import { fieldNamed, fieldText } from "../../records/field.ts";
import type { Fence, Writes } from "../acks/fence.ts";
import type { KeyedRecord, Writer } from "../acks/watch.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { StageScope } from "./stage_scope.ts";

/** Least time that a target gets to apply a write without an answer, if the stage's `attempt_timeout` is shorter. */
const lateWriteMsMin = 3_000;

/** A record in its buffer. */
export type Held = readonly [buffer: RecordBuffer, index: number];

const join = new RecordJoin();

/** Undefined if a late write can replace nothing at the target of this stage. */
export function writerOf(
  { run: { context, pipeline }, settings }: Pick<
    StageScope,
    "run" | "settings"
  >,
): Writer | undefined {
  const { id: stageId, kind, selector, targetKey, retry } = settings;
  if (targetKey === undefined) return undefined;
  const dropsRepeats = targetKey.from === "guess" && kind === "sink" &&
    context.ports.services.replicas?.(
      { kind, pipelineId: pipeline.id, stageId, selector, pulled: false },
    )?.dropsRepeats;
  if (dropsRepeats) return undefined;
  const found = targetKey.from === "stage"
    ? undefined
    : context.ports.targetKeyOf?.(pipeline.id, settings);
  const keyParts = found ?? targetKey.parts;
  const isKnown = found !== undefined || targetKey.from !== "guess";
  const assumed = !isKnown && targetKey.needsKey ? "replaces" : "writes";
  const isObserved = !isKnown && kind === "transform";
  return keyParts.length === 0 ? undefined : {
    name: `${pipeline.id}/${stageId}`,
    pipelineId: pipeline.id,
    stageId,
    keyParts,
    isKnown,
    effect: () =>
      isObserved && context.ports.effectOf?.(pipeline.id, stageId) || assumed,
    waitMs: Math.max(retry.attemptTimeoutMs, lateWriteMsMin),
  };
}

/** The records of one fence that have a key. Without a fence, those of no fence. */
export function writesOf(
  stage: StageScope,
  held: Iterable<Held>,
  fence: Fence | undefined,
): Writes | undefined {
  const writer = writerOf(stage), records: KeyedRecord[] = [];
  if (writer === undefined) return undefined;
  const { tracker } = stage.run.context, keyOf = keyReader(writer);
  for (const [buffer, index] of held) {
    if (tracker.senderOf(buffer.slots[index]!).fence !== fence) continue;
    const key = keyOf(buffer.view, index);
    if (key !== undefined) records.push({ key, buffer, index });
  }
  return records.length > 0 ? { writer, records } : undefined;
}

/** The key is undefined if the record has none of its parts. */
export function keyReader(
  { keyParts }: Writer,
): (view: RecordView, i: number) => string | undefined {
  const fields = keyParts.filter((part) => part !== "key").map(fieldNamed);
  const hasKey = fields.length < keyParts.length;
  return (view, i) => {
    // A key need not be text.
    const texts = [hasKey ? view.key(i).toBase64() : ""];
    if (fields.length > 0) {
      join.clear();
      const batch = new BatchView(join.add(view, i).batch(""));
      try {
        for (const field of fields) {
          texts.push(fieldText(field?.(batch, 0)) ?? "");
        }
      } catch (error) {
        // The target cannot take such a payload either.
        if (!(error instanceof ConveyorError)) throw error;
      }
    }
    return texts.some(Boolean) ? texts.join("\n") : undefined;
  };
}
