// Pure: no I/O, no clock, no randomness.
/**
 * Judges the answer to a batch. The contract allows any order, ids with only source, partition and number,
 * and refused records. None of these is a fault here.
 */
import { isUtf8 } from "node:buffer";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { blameByStatus } from "../../../core/flow/stages/error_policy.ts";
import type { Record, RecordId } from "../../../../proto/messages/common.ts";
import {
  type LookupResponse,
  LookupStatus,
} from "../../../../proto/messages/lookup.ts";
import {
  type WriteBatchResponse,
  WriteStatus,
} from "../../../../proto/messages/sink.ts";
import {
  type TransformResult,
  TransformStatus,
} from "../../../../proto/messages/transform.ts";
import {
  failedCall,
  failureText,
  type Finding,
  ok,
  unchecked,
  verdicts,
  wrong,
} from "./finding.ts";

/** The result of one record, of any role. */
export interface Result {
  readonly id: RecordId | undefined;
  /** Why the service did not take the record. */
  readonly refusal?: string | undefined;
  /** True if the refusal says that the record is bad. */
  readonly isBad?: boolean | undefined;
  readonly hasTimedOut?: boolean;
  readonly fault?: string | undefined;
  readonly outputs?: readonly Record[];
}

export const sampleAdvice = "Give records that it takes with --file.";
const heldBack = "not tried";

export function transformResult(result: TransformResult): Result {
  const { originalId: id, status, outputRecords: outputs } = result;
  if (result.notTried) return { id, refusal: heldBack };
  switch (status) {
    case TransformStatus.Error:
      return { id, refusal: result.errorMessage, isBad: result.recordAtFault };
    case TransformStatus.Filtered:
      return { id };
    case TransformStatus.Split:
      return { id, outputs };
    case TransformStatus.Success:
      return outputs.length > 0 ? { id, outputs } : {
        id,
        fault:
          "A result has the status SUCCESS and no output record, so the record fails. To drop a record, use FILTERED.",
      };
    default:
      return {
        id,
        outputs,
        fault: noStatus("SUCCESS, FILTERED, SPLIT or ERROR"),
      };
  }
}

export function lookupResult(result: LookupResponse): Result {
  const { originalId: id, status } = result;
  if (result.notTried) return { id, refusal: heldBack };
  switch (status) {
    case LookupStatus.Error:
      return { id, refusal: result.errorMessage, isBad: result.recordAtFault };
    case LookupStatus.Timeout:
      return { id, refusal: result.errorMessage, hasTimedOut: true };
    case LookupStatus.Found:
      return Object.values(result.lookupData).every(isUtf8) ? { id } : {
        id,
        fault:
          "A value of lookup_data is not UTF-8. It becomes metadata, so the record fails.",
      };
    case LookupStatus.NotFound:
      return { id };
    default:
      return { id, fault: noStatus("FOUND, NOT_FOUND or ERROR") };
  }
}

function noStatus(choices: string): string {
  return `The status of a result is unspecified, which counts as an error. Set ${choices}.`;
}

/** Without results, the status of the batch applies to each record. */
export function sinkResults(
  sent: readonly Record[],
  { status, results }: WriteBatchResponse,
): Result[] {
  const refusal = status === WriteStatus.Failed ? "FAILED" : undefined;
  if (results.length === 0) {
    const isSilent = [WriteStatus.Unspecified, WriteStatus.Partial].includes(
      status,
    );
    return isSilent ? [] : sent.map(({ id }) => ({ id, refusal }));
  }
  return results.map((result) => {
    const { recordId: id, error } = result;
    if (result.notTried) return { id, refusal: heldBack };
    if (result.success) return { id, refusal };
    const refused = { id, refusal: error, isBad: !result.retryable };
    return error || result.retryable || refusal ? refused : {
      id,
      fault:
        "A result has neither success nor an error, so its record becomes a dead letter. Set success.",
    };
  });
}

/** All findings about the answer to the first batch. */
export function judgeAnswer(
  sent: readonly Record[],
  results: readonly Result[],
): Finding[] {
  const found = verdicts(
    "ids",
    [idFault(sent, results)],
    "Each record has one result with its id.",
  );
  if (results.length === 0) return found;
  if (results.every(({ refusal }) => refusal !== undefined)) {
    const { refusal } = results.find((it) => it.refusal !== heldBack) ?? {};
    const reason = quote(refusal ?? heldBack);
    if (results.some(({ hasTimedOut }) => hasTimedOut)) {
      const text = `It answers TIMEOUT, and took no sample: ${reason}.`;
      return [...found, wrong("results", text)];
    }
    const text = `It refused each sample: ${reason}. ${sampleAdvice}`;
    return [...found, unchecked("results", text)];
  }
  const faults = results.map(({ fault }) => fault);
  found.push(...verdicts("results", faults, "Each result has a valid status."));
  const outputs = results.flatMap(({ id, outputs = [] }) =>
    outputs.flatMap((output) => outputFaults(output, id))
  );
  if (outputs.length === 0) return found;
  return found.concat(verdicts(
    "outputs",
    outputs,
    "The output records keep their idempotency key and their cells.",
  ));
}

/** A batch that has the samples of the first one, and differs from it in one way. */
export interface Variant {
  readonly check: string;
  readonly sent: Record[];
  readonly passed: string;
  readonly failed: string;
  /** A sink can refuse a sample that it has stored already. */
  readonly mayRefuse: boolean;
}

export function judgeVariant(
  { check, sent, passed, failed, mayRefuse }: Variant,
  answer: readonly Result[] | ConveyorError,
  first: readonly Result[],
): Finding {
  const refused = mayRefuse ? unchecked : wrong;
  if (answer instanceof ConveyorError) {
    if (answer.code === Code.DeadlineExceeded) return failedCall(check, answer);
    return answer.retryDelayMs !== undefined
      ? unchecked(check, failureText(answer))
      : refused(check, `${failed} ${failureText(answer)}`);
  }
  const fault = idFault(sent, answer);
  if (fault) return wrong(check, `${failed} ${fault}`);
  const isRefused = ({ refusal }: Result): boolean => refusal !== undefined;
  return answer.every(isRefused) && !first.some(isRefused)
    ? refused(check, `${failed} It says ${quote(answer[0]!.refusal)}.`)
    : ok(check, passed);
}

/** Judges the answer to one record whose payload is no JSON. A service that does not parse it may take it. */
export function judgeBadRecord(
  answer: readonly Result[] | ConveyorError,
  isSink: boolean,
): Finding {
  const check = "bad record";
  const refuses = ok(
    check,
    "It says that a record without JSON is bad, which makes a dead letter.",
  );
  const mark = isSink
    ? "an error and without retryable"
    : "the status ERROR and record_at_fault";
  const blocks = (how: string): Finding =>
    wrong(
      check,
      `A record without JSON would stop its lane. ${how} To say that a record is bad, give it a result with ${mark}. ` +
        "With the kit, throw an error with permanent: true.",
    );
  if (answer instanceof ConveyorError) {
    if (blameByStatus(answer) === "record") return refuses;
    return answer.code === Code.ResourceExhausted
      ? failedCall(check, answer)
      : blocks(failureText(answer));
  }
  const [result] = answer;
  if (!result) return blocks("It gets no result.");
  if (result.refusal === undefined) {
    return ok(check, "It takes a record without JSON.");
  }
  return result.isBad
    ? refuses
    : blocks(`It asks for a retry: ${quote(result.refusal)}.`);
}

/** Each sample has an idempotency key and cells. An output with a new id needs no key. */
function outputFaults(
  { id, cells }: Record,
  original: RecordId | undefined,
): (string | undefined)[] {
  if (!id?.sourceId) {
    return [
      "An output record has no id.source_id, so the record fails. Copy the id of the original.",
    ];
  }
  return [
    id.idempotencyKey.length > 0 || idText(id) !== idText(original)
      ? undefined
      : "An output record has lost its idempotency key, so a sink cannot drop repeats. Copy id.idempotency_key.",
    cells !== undefined
      ? undefined
      : "An output record has lost the field cells, so numbers and NULLs from CSV stay text at a sink. Copy cells.",
  ];
}

/** The router ignores a result that it cannot match, so that is a fault only if a record has none. */
function idFault(
  sent: readonly Record[],
  results: readonly Result[],
): string | undefined {
  const ids = sent.map(({ id }) => id!), known = new Set(ids.map(idText));
  const answered = new Set(results.map(({ id }) => idText(id)));
  const open = [...known].filter((id) => !answered.has(id));
  if (open.length === 0) return undefined;
  const stray = results.find(({ id }) => !known.has(idText(id)));
  if (stray) return strayFault(stray, ids);
  const missing =
    `Results are missing for ${open.length} of ${ids.length} records, such as ${
      open[0]
    }.`;
  return results.length + open.length > ids.length
    ? `${missing} Another record has several results.`
    : `${missing} Even a dropped or failed record needs one, or the router sends it again.`;
}

function strayFault(
  { id, outputs = [] }: Result,
  sent: readonly RecordId[],
): string {
  const cure = "Copy the whole id of the record that it answers.";
  if (!id || idText(id) === idText(undefined)) {
    return `A result has no id. ${cure}`;
  }
  const has = `A result has the id ${idText(id)}`;
  const uncut = sent.find(({ sequenceNumber: whole }) =>
    cutsOf(whole).includes(id.sequenceNumber)
  );
  if (uncut) {
    return `${has}: the 64-bit sequence number ${uncut.sequenceNumber} was cut or rounded. ${cure}`;
  }
  if (outputs.some((each) => idText(each.id) === idText(id))) {
    return `${has} of its output record in place of the original's. ${cure}`;
  }
  return `${has}, but the records had ids such as ${idText(sent[0]!)}. ${cure}`;
}

/** What a number becomes in a double, or in a smaller or signed integer. */
function cutsOf(whole: bigint): bigint[] {
  const double = Number(whole);
  const rounded = [BigInt(double), BigInt(String(double))];
  const cut = [31, 32, 53, 63].flatMap((bits) => [
    BigInt.asUintN(bits, whole),
    ...whole >> BigInt(bits) > 0n ? [2n ** BigInt(bits) - 1n] : [],
  ]);
  return [...rounded, ...cut].filter((each) => each !== whole);
}

function idText(id: RecordId | undefined): string {
  const { sourceId = "", partition = 0, sequenceNumber = 0n } = id ?? {};
  return `${quote(sourceId)}:${partition}:${sequenceNumber}`;
}
