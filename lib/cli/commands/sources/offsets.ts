/** The commands for offsets: show, reset, and skip refused records. */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import { readTimestamp, writeTimestamp } from "../../../../proto/time_text.ts";
import type {
  RefusedRange,
  ResetOptions,
} from "../../../../clients/checkpoint_client.ts";
import type { Call } from "../../command.ts";
import { type Column, rowsOf } from "../../output.ts";

const columns: readonly Column[] = [
  ["PARTITION", "partition"],
  ["NEXT", "next"],
  ["HELD BACK BY", "held_back_by"],
  ["WATERMARK", "watermark"],
];
/** The words come last, so scripts that count columns keep working. */
const cursorColumns: readonly Column[] = [...columns, ["RESUMES", "cursor"]];

/**
 * Shows for each partition where the source resumes, what holds the offset back, and the event time
 * reached.
 */
export async function offsets({ session, show, words }: Call): Promise<void> {
  const sourceId = words[0]!;
  await using checkpoints = await session.checkpoints();
  const positions = await checkpoints.committedPositions(sourceId);
  const { watermarks } = await checkpoints.watermarks(sourceId);
  const cursors = await checkpoints.cursorsInWords(sourceId);
  const times = new Map(
    watermarks.map(({ partition, timestamp }) => [partition, timestamp]),
  );
  const partitions = [
    ...new Set([...positions.keys(), ...times.keys(), ...cursors.keys()]),
  ];
  const forms = partitions.sort((a, b) => a - b).map((partition) => {
    const watermark = times.get(partition);
    const { offset, hold } = positions.get(partition) ?? {};
    return {
      partition,
      next: offset === undefined ? 0n : offset + 1n,
      ...cursors.has(partition) && { cursor: cursors.get(partition)! },
      ...hold && { held_back_by: textOf(hold) },
      ...watermark && { watermark: writeTimestamp(watermark) },
    };
  });
  show({
    forms,
    table: () => rowsOf(cursors.size > 0 ? cursorColumns : columns, forms),
  });
}

/** Resets a source, so that its records are processed again. */
export async function reset(call: Call): Promise<void> {
  const to = call.flags.text("to")!;
  if (readTimestamp(to)) await resetToTime(call, to);
  else await resetToNumber(call, to === "earliest" ? 0n : sequenceOf(to));
}

async function resetToTime(call: Call, time: string): Promise<void> {
  const { session, say, note, words, flags } = call;
  const sourceId = words[0]!, options = resetOptions(flags);
  const rest = options.only
    ? ` to ${options.only.join(", ")}`
    : ", and unread earlier ones will be skipped, except in a buffer";
  requireYes(
    flags,
    `records of "${sourceId}" from ${time} on will be delivered again${rest}`,
  );
  await using checkpoints = await session.checkpoints();
  const { cursors, warnings } = await checkpoints
    .resetToTime(sourceId, time, options);
  for (const [each, place] of cursors) {
    say(`partition ${each} of ${sourceId} resumes ${place}`);
  }
  sayOnly(call, options);
  for (const warning of warnings) note(`Warning: ${warning}`);
}

async function resetToNumber(call: Call, next: bigint): Promise<void> {
  const { session, say, note, words, flags } = call;
  const sourceId = words[0]!, options = resetOptions(flags);
  if (options.only && next > 0n) {
    const rule = 'must be "earliest" or a time, because --only is set';
    throw invalidArgument("--to", rule, `${next}`);
  }
  const sinks = options.only ? ` to ${options.only.join(", ")}` : "";
  requireYes(
    flags,
    `delivered records of "${sourceId}" will be delivered again${sinks}`,
  );
  await using checkpoints = await session.checkpoints();
  const { partitions, since, warnings = [] } = next === 0n
    ? await checkpoints.resetToStart(sourceId, options)
    : await checkpoints.resetToNumber(sourceId, next, options);
  const start = since ? `${since}, the time in "since"` : "its beginning";
  const place = next === 0n ? start : `record ${next}`;
  for (const each of partitions) {
    say(`partition ${each} of ${sourceId} resumes at ${place}`);
  }
  sayOnly(call, options);
  for (const warning of warnings) note(`Warning: ${warning}`);
}

function resetOptions(flags: Flags): ResetOptions {
  const partition = partitionOf(flags), only = flags.texts("only");
  return {
    ...partition !== undefined && { partition },
    ...only.length > 0 && { only },
  };
}

function sayOnly({ say }: Call, { only }: ResetOptions): void {
  if (!only) return;
  say(`settled records go to ${only.join(", ")}, and new ones to all sinks`);
}

function requireYes(flags: Flags, effect: string): void {
  if (flags.isSet("yes")) return;
  const description = `${effect}; confirm with --yes`;
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot reset offsets: ${description}`,
    { details: [{ field: "--yes", description }] },
  );
}

/** Lets offsets pass refused records that nobody sends again. */
export async function skip(
  { session, say, words, flags }: Call,
): Promise<void> {
  const sourceId = words[0]!;
  const partition = partitionOf(flags);
  await using checkpoints = await session.checkpoints();
  const skipped = await checkpoints.skipRefused(sourceId, {
    ...partition !== undefined && { partition },
  });
  for (const [each, hold] of skipped) {
    say(
      `partition ${each} of ${sourceId} is no longer held back by ${
        textOf(hold)
      }`,
    );
  }
  if (skipped.size === 0) say(`no refused record holds ${sourceId} back`);
}

function textOf({ first, last }: RefusedRange): string {
  return first === last
    ? `refused record ${first}`
    : `refused records in ${first}-${last}`;
}

function sequenceOf(text: string): bigint {
  const number = /^\d{1,20}$/.test(text) ? BigInt(text) : -1n;
  if (number >= 0n && number < 2n ** 64n) return number;
  throw invalidArgument(
    "--to",
    'must be "earliest", a time such as "2026-01-31T08:00:00Z", or the sequence number of the next record, from 0 to 2^64 - 1',
    text,
  );
}

/** The value of `--partition`, if it is set. */
export function partitionOf(flags: Flags): number | undefined {
  const text = flags.text("partition");
  if (text === undefined) return undefined;
  const number = /^\d{1,10}$/.test(text) ? Number(text) : -1;
  if (number >= 0 && number < 2 ** 32) return number;
  throw invalidArgument(
    "--partition",
    "must be a partition number, from 0 to 4294967295",
    text,
  );
}
