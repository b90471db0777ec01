/** The policies of a stage for queues, batches, retries and lookups, with defaults filled in. */
import {
  attemptTimeoutMs,
  attemptTimeoutMsMax,
  batchBytes,
  batchBytesMax,
  batchLingerMs,
  batchLingerMsMax,
  batchRecords,
  batchRecordsMax,
  batchRecordsWaiting,
  retryAttemptsMax,
  retryMultiplierMax,
  stageQueueRecords,
  stageQueueRecordsMax,
} from "../limits.ts";
import {
  retryAttempts,
  retryBackoffMs,
  retryBackoffMsMax,
  retryMultiplier,
  timeoutMsMax,
} from "../../base/limits.ts";
import {
  type LookupConfig,
  LookupMissPolicy,
  type RetryPolicy,
  type ServiceSelector,
  type Stage,
} from "../../../proto/messages/router.ts";
import type { Faults } from "./faults.ts";
import type { SettingReader } from "./setting_reader.ts";
import type {
  BatchSettings,
  LookupSettings,
  RetrySettings,
  ServiceSelection,
  StageSettings,
} from "./types.ts";

/** Key fields of a lookup stage, and cached answers. More are refused. */
const lookupKeyFieldsMax = 32;
const lookupCacheEntriesMax = 1_000_000;

const missPolicies = ["pass_through", "drop", "error"] as const;

const balances = [
  "round_robin",
  "least_connections",
  "weighted_random",
  "consistent_hash",
  "partition",
] as const;

/** With `isAuto`, each lane should find the replica that no other lane calls. */
export function loadBalanceOf(
  given: Pick<ServiceSelector, "loadBalance"> | undefined,
  isAuto: boolean,
  path: string,
  read: SettingReader,
): ServiceSelection["loadBalance"] {
  const choices = [balances[isAuto ? 1 : 0], ...balances] as const;
  return read.choice(`${path}.load_balance`, given?.loadBalance ?? 0, choices);
}

/** The size of the queue and of batches. */
export function queueSettings(
  stage: Stage,
  path: string,
  read: SettingReader,
  faults: Faults,
): Pick<StageSettings, "queueRecords" | "batch"> {
  const policy = stage.batch;
  const recordsDue = read.count(
    `${path}.batch.max_records`,
    policy?.maxRecords ?? 0,
    batchRecords,
    batchRecordsMax,
  );
  const batch: BatchSettings = {
    recordsDue,
    // Under load, larger calls cost less for each record: 1,000 records cost a fifth less than 500,
    // and 2,000 a fifth less again. But with 2,000 the process needs 300 MB instead of 255 MB, and
    // its memory varies by more than a tenth.
    recordsMax: policy?.maxRecords
      ? recordsDue
      : pausesForMisses(stage)
      ? stageQueueRecords
      : batchRecordsWaiting,
    bytesMax: read.count(
      `${path}.batch.max_bytes`,
      policy?.maxBytes ?? 0,
      batchBytes,
      batchBytesMax,
    ),
    lingerMs: read.timeMs(
      `${path}.batch.linger`,
      policy?.linger,
      batchLingerMs,
      0,
      batchLingerMsMax,
    ),
  };
  // The queue must have room for a whole batch.
  const least = Math.max(stageQueueRecords, recordsDue);
  const queueRecords = read.count(
    `${path}.queue_records`,
    stage.queueRecords,
    least,
    stageQueueRecordsMax,
  );
  if (queueRecords < recordsDue) {
    faults.add(
      `${path}.queue_records`,
      `must be at least the ${recordsDue} records of a batch`,
      queueRecords,
    );
  }
  const isGiven = Boolean(policy?.maxRecords) || batch.lingerMs > 0;
  return { queueRecords, batch: isGiven ? { ...batch, isGiven } : batch };
}

/** Each batch with a miss waits for the retries, so the size of a batch decides the rate. A service may have its own limit. */
function pausesForMisses({ connector, lookup }: Stage): boolean {
  return connector !== undefined && lookup?.onMiss === LookupMissPolicy.Error;
}

/** The number and timing of retries for failed records. */
export function retrySettings(
  policy: RetryPolicy | undefined,
  path: string,
  read: SettingReader,
  faults: Faults,
): RetrySettings {
  const initialBackoffMs = read.timeMs(
    `${path}.initial_backoff`,
    policy?.initialBackoff,
    retryBackoffMs,
    1,
    timeoutMsMax,
  );
  const maxBackoffMs = read.timeMs(
    `${path}.max_backoff`,
    policy?.maxBackoff,
    Math.max(retryBackoffMsMax, initialBackoffMs),
    1,
    timeoutMsMax,
  );
  if (maxBackoffMs < initialBackoffMs) {
    faults.add(
      `${path}.max_backoff`,
      `must be at least the initial_backoff of ${initialBackoffMs} ms`,
      maxBackoffMs,
    );
  }
  return {
    maxAttempts: read.count(
      `${path}.max_attempts`,
      policy?.maxAttempts ?? 0,
      retryAttempts,
      retryAttemptsMax,
    ),
    initialBackoffMs,
    maxBackoffMs,
    multiplier: read.number(
      `${path}.multiplier`,
      policy?.multiplier ?? 0,
      retryMultiplier,
      1,
      retryMultiplierMax,
    ),
    attemptTimeoutMs: read.timeMs(
      `${path}.attempt_timeout`,
      policy?.attemptTimeout,
      attemptTimeoutMs,
      1,
      attemptTimeoutMsMax,
    ),
  };
}

/** The settings of a lookup. */
export function lookupSettings(
  config: LookupConfig | undefined,
  path: string,
  read: SettingReader,
  faults: Faults,
): LookupSettings {
  const keyFields = config?.keyFields ?? [];
  if (keyFields.length > lookupKeyFieldsMax) {
    faults.add(
      `${path}.key_fields`,
      `must be at most ${lookupKeyFieldsMax}`,
      keyFields.length,
    );
  }
  keyFields.forEach((field, i) => {
    read.name(`${path}.key_fields[${i}]`, field, true);
    if (keyFields.indexOf(field) < i) {
      faults.add(`${path}.key_fields[${i}]`, "must be named once", field);
    }
  });
  const entriesMax = config?.cacheEntries ?? 0;
  if (entriesMax > lookupCacheEntriesMax) {
    faults.add(
      `${path}.cache_entries`,
      `must be at most ${lookupCacheEntriesMax}`,
      entriesMax,
    );
  }
  const ttlMs = read.timeMs(
    `${path}.cache_ttl`,
    config?.cacheTtl,
    0,
    0,
    timeoutMsMax,
  );
  if (entriesMax > 0 && ttlMs > 0 && keyFields.length === 0) {
    faults.addDescription(
      `${path}.key_fields`,
      "must name the fields that identify a cached answer, found none",
    );
  }
  return {
    keyFields: [...keyFields],
    outputPrefix: read.name(
      `${path}.output_prefix`,
      config?.outputPrefix ?? "",
      false,
    ),
    onMiss: read.choice(`${path}.on_miss`, config?.onMiss ?? 0, missPolicies),
    cache: entriesMax > 0 && ttlMs > 0 ? { entriesMax, ttlMs } : undefined,
  };
}
