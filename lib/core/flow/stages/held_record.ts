/**
 * Finds the record at which a batch stands, and gives it a name for operators.
 *
 *   Record 2 has failed once, with a lost connection. That happens in each outage, so the batch holds nothing yet.
 *   It has failed three times. The batch holds it, and its name is "3fa1c09e77b2".
 *   The router restarts, and the source sends record 2 again. It has the same name.
 *   An operator sets it aside. No other record of the stage gets that name, not even a second copy of record 2.
 */
import { createHash } from "node:crypto";
import { recordNameChars } from "../../limits.ts";
import type { CompiledStage } from "../../topology/types.ts";
import type { Failure } from "../failure.ts";
import type { CallingBatch } from "./next_call.ts";
import { labelOf } from "./record_reports.ts";
import type { RecordRetries } from "./record_retries.ts";

/** Failed attempts after which a record counts as blocked. An outage can cost a good record one or two. */
const heldAfterAttempts = 3;

/** A record that holds up its lane. It describes one moment, so do not keep it. */
export interface HeldRecord extends HeldFacts {
  /** Resolves with false if the record has ended in another way. Rejects if its dead letter cannot be stored. */
  setAside(): Promise<boolean>;
  /** Ends the pause before its next attempt. */
  retryNow(): void;
}

export interface HeldFacts {
  readonly position: number;
  /** It shows nothing of the record's content. */
  readonly name: string;
  /** `record 2 in partition 0 of "shop"`. */
  readonly label: string;
  readonly failure: Failure;
  /** False if its error mostly concerns all records, as that of a quota or of a missing table does. */
  readonly isSuspect: boolean;
  readonly attempts: number;
  /** The time since its first failed attempt. */
  readonly failingMs: number;
  /** When it was queued, by the monotonic clock. */
  readonly sinceMs: number | undefined;
  /** The serialized record, as the stage got it. */
  read(): Uint8Array;
}

/** A mirror holds no record in this sense, because it may not skip one. */
export function heldIn(
  calling: CallingBatch,
  { blocked, refusal }: Pick<RecordRetries, "blocked" | "refusal">,
): HeldFacts | undefined {
  const { stage: { settings, run }, batch, calls } = calling;
  if (settings.stopsAtFailure || batch.count === 0 || calls.isEmpty) return;
  const position = calls.next.positions[0]!;
  const attempts = batch.attempts[position]!;
  const keepsFailing = blocked !== undefined && attempts >= heldAfterAttempts;
  const failure = keepsFailing
    ? batch.failures.get(position)
    : isAlone(calling)
    ? refusal
    : undefined;
  if (failure === undefined) return;
  const nowMs = run.context.ports.clock.nowMs();
  const buffer = batch.buffer(position);
  return {
    position,
    name: nameOf(calling, position),
    label: labelOf(batch, position),
    failure,
    isSuspect: keepsFailing && !isOfSetup(failure, settings),
    attempts,
    failingMs: nowMs - (batch.firstFailureMs.get(position) ?? nowMs),
    sinceMs: buffer.queuedMs,
    read: () => buffer.view.record(batch.indexes[position]!),
  };
}

/** One record can need more than a whole quota, or more time than a gateway allows. Only a request for that record alone can show this. */
function isAlone({ stage, calls }: CallingBatch): boolean {
  return stage.hasTimeout &&
    (calls.next.positions.length === 1 ||
      stage.settings.requestsPer === "record");
}

/** A connector gives these codes to a target that needs a repair. A service can use them for one record. */
function isOfSetup({ code }: Failure, { selector }: CompiledStage): boolean {
  return code === "UNIMPLEMENTED" || selector.hosted?.kind === "connector" &&
      (code === "FAILED_PRECONDITION" || code === "PERMISSION_DENIED");
}

/** A transform can give its outputs any id. So the name comes from the source's record, and from the lineage. */
function nameOf({ stage, batch }: CallingBatch, position: number): string {
  const { run: { context, pipeline }, settings, counters } = stage;
  const origin = context.tracker.originOf(batch.slots[position]!);
  const { batch: { ids, view }, place } = origin;
  let name = digestOf(JSON.stringify([
    pipeline.id,
    settings.id,
    ids.sourceIds[place],
    ids.partitions[place],
    `${ids.sequence(place)}`,
    view.serialized().idempotencyKey(place).toHex(),
    batch.buffer(position).lineageOf(batch.indexes[position]!),
  ]));
  while (counters.namesSetAside?.includes(name)) name = digestOf(name);
  return name;
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex")
    .slice(0, recordNameChars);
}
