/** Sends batches to a transform, a lookup or a sink. Each trial resolves with no finding if the role is absent. */
import { ConveyorError } from "../../../base/errors.ts";
import { batchRecords } from "../../../core/limits.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { WriteStatus } from "../../../../proto/messages/sink.ts";
import {
  lookupService,
  sinkService,
  transformService,
} from "../../../../proto/services.ts";
import {
  judgeAnswer,
  judgeBadRecord,
  judgeVariant,
  lookupResult,
  type Result,
  sampleAdvice,
  sinkResults,
  transformResult,
  type Variant,
} from "./answer_verdicts.ts";
import {
  failedCall,
  type Finding,
  isWrong,
  ok,
  unchecked,
  wrong,
} from "./finding.ts";
import {
  ask,
  checkerName,
  isMissing,
  knock,
  numbered,
  stated,
  streamFault,
  type Trial,
} from "./trial.ts";

/** `check-service` tries a stated batch size up to this one. A larger batch needs `--full-batch`. */
const checkSmallBatchRecords = 32;
/** The largest batch of `check-service`, if a service states a larger one. */
const checkBatchRecordsMax = 10_000;
const checkBatchBytesMax = 1024 * 1024;

/** Above 32 bits, above the integers of a double, and above a signed 64-bit integer. */
const largeNumbers = [2n ** 32n + 11n, 2n ** 53n + 13n, 2n ** 63n + 15n];

const notJson = new TextEncoder().encode(`${checkerName}: no JSON`);

/** More than the id and the other fields of a sample take. */
const envelopeBytes = 200;

interface Batches {
  readonly send: (records: Record[]) => Promise<Result[] | ConveyorError>;
  /** The stated size of a batch, or 0. Absent for a service that takes single records. */
  readonly limit?: number;
  readonly isSink?: boolean;
  readonly recordType?: string | undefined;
}

export async function tryTransform(trial: Trial): Promise<Finding[]> {
  const { getCapabilities, processBatch } = transformService.methods;
  const can = await stated(trial, getCapabilities);
  const found = await tryBatches(trial, {
    limit: can?.maxBatchSize ?? 0,
    recordType: can?.supportedRecordTypes[0],
    async send(records) {
      const answer = await ask(trial, processBatch, {
        transformId: nameOf(trial, can?.transformId),
        inputBatch: { batchId: checkerName, records },
        acceptsNotTried: true,
      });
      if (answer instanceof ConveyorError) return answer;
      return answer.results.map(transformResult);
    },
  });
  if (found.length > 0 || !can) return found;
  const fault = await streamFault(trial, "transform") ??
    "It has GetCapabilities, but no ProcessBatch.";
  return [wrong("methods", fault)];
}

export async function tryLookup(trial: Trial): Promise<Finding[]> {
  const { batchLookup, getCapabilities, lookup } = lookupService.methods;
  const can = await stated(trial, getCapabilities);
  const request = {
    lookupId: nameOf(trial, can?.lookupId),
    keyFields: Object.keys(trial.samples[0]!.metadata),
  };
  const inBatches: Batches = {
    limit: can?.maxBatchSize ?? 0,
    async send(records) {
      const all = { ...request, records, acceptsNotTried: true };
      const answer = await ask(trial, batchLookup, all);
      if (answer instanceof ConveyorError) return answer;
      return answer.results.map(lookupResult);
    },
  };
  const singly: Batches = {
    async send(records) {
      const results: Result[] = [];
      for (const inputRecord of records) {
        const answer = await ask(trial, lookup, { ...request, inputRecord });
        if (answer instanceof ConveyorError) return answer;
        results.push(lookupResult(answer));
      }
      return results;
    },
  };
  // As the router does, it tries the other method if the stated one is missing.
  const isSingle = can?.supportsBatch === false;
  const found = await tryBatches(trial, isSingle ? singly : inBatches);
  if (found.length > 0) return found;
  return can?.supportsBatch
    ? [wrong("methods", "It states supports_batch, but has no BatchLookup.")]
    : await tryBatches(trial, isSingle ? inBatches : singly);
}

export async function trySink(trial: Trial): Promise<Finding[]> {
  const { getCapacity, writeBatch } = sinkService.methods;
  if (!trial.flags.isSet("allow-writes")) {
    const answer = await knock(trial, writeBatch);
    if (isMissing(answer)) return [];
    const advice =
      "Nothing was written, so its results and ids are not checked. --allow-writes writes samples.";
    const found = answer instanceof ConveyorError &&
      failedCall("results", answer, advice);
    return [found && isWrong(found) ? found : unchecked("results", advice)];
  }
  const can = await stated(trial, getCapacity),
    sinkId = nameOf(trial, can?.sinkId);
  let calls = 0, isPending = false;
  const found = await tryBatches(trial, {
    isSink: true,
    limit: Number(can?.availableCapacity ?? 0),
    async send(records) {
      const answer = await ask(trial, writeBatch, {
        sinkId,
        batch: { batchId: `${checkerName}-${++calls}`, records },
        options: { requireAck: true, acceptsNotTried: true },
      });
      if (answer instanceof ConveyorError) return answer;
      isPending ||= answer.status === WriteStatus.Pending;
      return sinkResults(records, answer);
    },
  });
  if (!isPending) return found;
  const fault =
    "It answers PENDING although require_ack is set, so its records are never acked. Store them before the answer.";
  return [...found, wrong("status", fault)];
}

async function tryBatches(
  trial: Trial,
  { send, limit, recordType, isSink = false }: Batches,
): Promise<Finding[]> {
  const batchOf = (numbers: readonly bigint[]): Record[] =>
    fitting(numbered(trial, numbers.slice(0, limit || undefined), recordType));
  const count = Math.max(trial.samples.length, largeNumbers.length);
  const first = batchOf(numbersFrom(1, count));
  const results = await send(first);
  if (isMissing(results)) return [];
  if (results instanceof ConveyorError) {
    return [failedCall("results", results, sampleAdvice)];
  }
  const found = judgeAnswer(first, results);
  if (found.some((each) => each.check === "ids" && isWrong(each))) return found;
  const tryVariant = async (variant: Variant): Promise<Finding> =>
    judgeVariant(variant, await send(variant.sent), results);
  found.push(
    await tryVariant({
      check: "64-bit numbers",
      sent: batchOf(largeNumbers.slice(-first.length)),
      passed: "It keeps all 64 bits of a sequence number.",
      failed: "It fails with large sequence numbers.",
      mayRefuse: isSink,
    }),
  );
  // A service that takes no sample would fail any record.
  if (results.some(({ refusal }) => refusal === undefined)) {
    const [sample] = batchOf([BigInt(count + 1)]);
    const answer = await send([{ ...sample!, payload: notJson }]);
    found.push(judgeBadRecord(answer, isSink));
  }
  if (limit === undefined || isSink) return found;
  const size = Math.min(limit || batchRecords, checkBatchRecordsMax);
  const sent = batchOf(numbersFrom(count + 2, size));
  const claim = `It states ${
    limit ? `a max_batch_size of ${limit}` : "no max_batch_size"
  }`;
  // Each record can cost the user money.
  if (
    sent.length > checkSmallBatchRecords && !trial.flags.isSet("full-batch")
  ) {
    const text =
      `${claim}, and takes ${first.length} records. --full-batch tries ${sent.length}.`;
    return found.concat(ok("batch size", text));
  }
  return found.concat(
    await tryVariant({
      check: "batch size",
      sent,
      passed: `${claim}, and takes ${sent.length} records.`,
      failed: `${claim}, but does not take ${sent.length} records.`,
      mayRefuse: false,
    }),
  );
}

function numbersFrom(first: number, count: number): bigint[] {
  return Array.from({ length: count }, (_, at) => BigInt(first + at));
}

/** The router limits the bytes of a batch too. */
function fitting(records: readonly Record[]): Record[] {
  let bytes = 0;
  return records.filter(({ payload }, at) =>
    (bytes += payload.length + envelopeBytes) <= checkBatchBytesMax || at === 0
  );
}

function nameOf({ flags }: Trial, own: string | undefined): string {
  return flags.text("name") ?? (own || checkerName);
}
