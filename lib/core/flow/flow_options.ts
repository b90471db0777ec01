/** The limits of the flow that a user can set. */
import {
  bufferBytesMax,
  bufferRecordsMax,
  creditTtlMs,
  creditWindowRecords,
  partitionsTrackedMax,
  sourceBytesMax,
  sourceRecordsMax,
} from "../limits.ts";
import type { BudgetLimits } from "./acks/budget.ts";
import { invalidArgument } from "../../base/errors.ts";
import { memoryBounds } from "../../base/memory_limit.ts";
import type { MemoryBounds } from "../../base/memory_bounds.ts";
import { integerOption, timeOption } from "../../base/options.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../../base/unknown_options.ts";

/** Time, and number of settled records, after which offsets are committed. */
const offsetCommitMs = 200;
const offsetCommitRecords = 10_000;
/** Bytes of records that wait before a stage. Above this, earlier stages wait. */
export const stageQueueBytesMax = 64 * 1024 * 1024;
/** The same as a share of the bytes of all sources, if that is less. */
const stageQueueShare = 0.25;
/** The memory that a fresh partition counts for under a memory limit. */
const freshPartitionBytes = 2 * 1024;

/** Limits of records in flight, credit and offsets. */
export interface FlowOptions {
  /** Unsettled records of all sources. @default 1000000, or less under a memory limit */
  readonly bufferRecordsMax?: number;
  /**
   * Bytes of these records, and of the records made of them. If stuck sources hold both totals, the others share a
   * reserve of at most the same size. @default 536870912, or less under a memory limit
   */
  readonly bufferBytesMax?: number;
  /**
   * Unsettled records of one source. At most bufferRecordsMax. @default 100000, or bufferRecordsMax if that is lower
   */
  readonly sourceRecordsMax?: number;
  /** Bytes of these records. At most bufferBytesMax. @default 134217728, or bufferBytesMax if that is lower */
  readonly sourceBytesMax?: number;
  /** Records that one push stream can have in flight, including unused credit. @default 20000 */
  readonly creditWindowRecords?: number;
  /** Time after which unused credit reserves no room and the router grants it again, in ms. @default 60000 */
  readonly creditTtlMs?: number;
  /** Partitions with duplicate detection at the same time. @default 200000, or less under a memory limit */
  readonly partitionsTrackedMax?: number;
  /** Time between commits of offsets, in ms. @default 200 */
  readonly offsetCommitMs?: number;
  /** Number of settled records after which offsets are committed earlier. @default 10000 */
  readonly offsetCommitRecords?: number;
}

const flowNames = optionNames<FlowOptions>({
  bufferRecordsMax: true,
  bufferBytesMax: true,
  sourceRecordsMax: true,
  sourceBytesMax: true,
  creditWindowRecords: true,
  creditTtlMs: true,
  partitionsTrackedMax: true,
  offsetCommitMs: true,
  offsetCommitRecords: true,
});

/** All options, with defaults filled in. */
export interface ResolvedFlowOptions {
  readonly bounds: BudgetLimits;
  /** Infinity without a memory limit. */
  readonly waitingBytesMax: number;
  readonly batchBytesMax: number;
  /** Bytes of the records that wait before one stage. */
  readonly queueBytesMax: number;
  /** Fresh partitions that are kept after their producers have left. Infinity without a memory limit. */
  readonly leftProducersMax: number;
  readonly creditWindowRecords: number;
  readonly creditTtlMs: number;
  readonly partitionsTrackedMax: number;
  readonly offsetCommitMs: number;
  readonly offsetCommitRecords: number;
}

/**
 * Fills in the defaults. Throws InvalidArgument for a value out of range. The limit of one source cannot exceed the
 * limit for all. Its default is lowered if necessary. The defaults follow `memory`, but leave room for a given option.
 */
export function resolveFlowOptions(
  options: FlowOptions = {},
  memory: MemoryBounds = memoryBounds(),
): ResolvedFlowOptions {
  refuseUnknownOptions("flow", options, flowNames);
  const count = (
    name: keyof FlowOptions,
    fallback: number,
    max?: number,
  ): number => integerOption(name, options[name], fallback, 1, max);
  const within = (
    name: keyof FlowOptions,
    fallback: number,
    total: keyof FlowOptions,
    max: number,
  ): number => {
    const value = count(name, Math.min(fallback, max));
    if (value <= max) return value;
    const rule = `must be at most "${total}", which is ${max}`;
    throw invalidArgument(name, rule, value);
  };
  // One source gets at most half of the total.
  const bytes = Math.max(memory.bufferBytes, 2 * count("sourceBytesMax", 1));
  const bytesMax = count("bufferBytesMax", Math.min(bufferBytesMax, bytes));
  const isShort = memory.bufferBytes < bufferBytesMax;
  const records = Math.max(
    isShort
      ? Math.ceil(bufferRecordsMax * bytesMax / bufferBytesMax)
      : Infinity,
    2 * count("sourceRecordsMax", sourceRecordsMax),
  );
  const recordsMax = count(
    "bufferRecordsMax",
    Math.min(bufferRecordsMax, records),
    2 ** 30,
  );
  const partitions = Math.ceil(memory.bufferBytes / freshPartitionBytes);
  const followsMemory = bytesMax === memory.bufferBytes &&
    options.bufferBytesMax === undefined;
  return {
    waitingBytesMax: memory.waitingBytes,
    leftProducersMax: partitions,
    // A batch that the bytes of a source cannot fill would wait for its linger each time.
    batchBytesMax: isShort && bytesMax < sourceBytesMax
      ? Math.ceil(bytesMax / 8)
      : Infinity,
    queueBytesMax: Math.min(
      stageQueueBytesMax,
      Math.ceil(bytesMax * stageQueueShare),
    ),
    bounds: {
      recordsMax,
      bytesMax,
      recordBytesMax: followsMemory ? memory.recordBytes : bytesMax,
      reserveRecords: Math.min(recordsMax, bufferRecordsMax),
      reserveBytes: Math.min(bytesMax, bufferBytesMax, memory.reserveBytes),
      sourceRecordsMax: within(
        "sourceRecordsMax",
        sourceRecordsMax,
        "bufferRecordsMax",
        recordsMax,
      ),
      sourceBytesMax: within(
        "sourceBytesMax",
        sourceBytesMax,
        "bufferBytesMax",
        bytesMax,
      ),
    },
    creditWindowRecords: count("creditWindowRecords", creditWindowRecords),
    creditTtlMs: timeOption("creditTtlMs", options.creditTtlMs, creditTtlMs),
    partitionsTrackedMax: count(
      "partitionsTrackedMax",
      Math.min(partitionsTrackedMax, partitions),
    ),
    offsetCommitMs: timeOption(
      "offsetCommitMs",
      options.offsetCommitMs,
      offsetCommitMs,
    ),
    offsetCommitRecords: count("offsetCommitRecords", offsetCommitRecords),
  };
}
