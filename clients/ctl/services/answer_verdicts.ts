// Pure: no I/O, no clock, no randomness.
/**
 * Judges the answer to a batch. The contract allows any order, ids with only source, partition and number,
 * and refused records. None of these is a fault here.
 */
import { isUtf8 } from "node:buffer";
import { Code, ConveyorError, quote } from "../../../lib/base/errors.ts";
import type { Record, RecordId } from "../../../proto/messages/common.ts";
import {
  type LookupResponse,
  LookupStatus,
} from "../../../proto/messages/lookup.ts";
import {
  type WriteBatchResponse,
  WriteStatus,
} from "../../../proto/messages/sink.ts";
import {
  type TransformResult,
  TransformStatus,
} from "../../../proto/messages/transform.ts";
import {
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
  readonly fault?: string | undefined;
  readonly outputs?: readonly Record[];
}

export const sampleAdvice = "Give records that it takes with --file.";
const heldBack = "not tried";

export function transformResult(result: TransformResult): Result {
  const { originalId: id, status, outputRecords: outputs } = result;
  if (result.notTried) return { id, refusal: heldBack };
  const faulty = (fault: string): Result => ({ id, outputs, fault });
  switch (status) {
    case TransformStatus.Error:
      return { id, refusal: result.errorMessage };
    case TransformStatus.Success:
      if (outputs.length === 1) return { id, outputs };
      return faulty(
        outputs.length === 0
          ? "A result has the status SUCCESS and no output record, so the record fails. To drop a record, use FILTERED."
          : "A result has the status SUCCESS and several output records. Use SPLIT.",
      );
    case TransformStatus.Filtered:
      return outputs.length === 0 ? { id } : faulty(
        "A result has the status FILTERED, so the router drops its output records. Use SUCCESS.",
      );
    case TransformStatus.Split:
      return { id, outputs };
    default:
      return faulty(noStatus("SUCCESS, FILTERED, SPLIT or ERROR"));
  }
}

export function lookupResult(result: LookupResponse): Result {
  const { originalId: id, status } = result;
  const data = Object.values(result.lookupData);
  if (result.notTried) return { id, refusal: heldBack };
  switch (status) {
    case LookupStatus.Error:
    case LookupStatus.Timeout:
      return { id, refusal: result.errorMessage };
    case LookupStatus.Found:
      return data.every(isUtf8) ? { id } : {
        id,
        fault:
          "A value of lookup_data is not UTF-8. It becomes metadata, so the record fails.",
      };
    case LookupStatus.NotFound:
      return data.length === 0 ? { id } : {
        id,
        fault:
          "A result has the status NOT_FOUND, so the router drops its lookup_data. Use FOUND.",
      };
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
  if (results.length === 0) {
    if (status === WriteStatus.Unspecified || status === WriteStatus.Partial) {
      return [];
    }
    const refusal = status === WriteStatus.Failed ? "FAILED" : undefined;
    return sent.map(({ id }) => ({ id, refusal }));
  }
  return results.map(
    ({ recordId: id, success, error, retryable, notTried }) => {
      if (notTried) return { id, refusal: heldBack };
      if (!success && error === "" && !retryable) {
        const fault =
          "A result has neither success nor an error, so its record becomes a dead letter. Set success.";
        return { id, fault };
      }
      if (status === (success ? WriteStatus.Failed : WriteStatus.Success)) {
        const fault =
          "The status of the batch contradicts the result of a record. If only some records are written, use PARTIAL.";
        return { id, fault };
      }
      return { id, refusal: success ? undefined : error };
    },
  );
}

/** All findings about the answer to the first batch. */
export function judgeAnswer(
  sent: readonly Record[],
  results: readonly Result[],
): Finding[] {
  const found = verdicts(
    "ids",
    idFaults(sent, results),
    "Each record has one result with its id.",
  );
  if (results.length === 0) return found;
  if (results.every(({ refusal }) => refusal !== undefined)) {
    const { refusal } = results.find((it) => it.refusal !== heldBack) ?? {};
    const reason = quote(refusal ?? heldBack);
    const text = `It refused each sample: ${reason}. ${sampleAdvice}`;
    return [...found, unchecked("results", text)];
  }
  const faults = results.map(({ fault }) => fault);
  found.push(...verdicts("results", faults, "Each result has a valid status."));
  const outputs = results.flatMap(({ outputs = [] }) => outputs);
  if (outputs.length === 0) return found;
  return found.concat(verdicts(
    "outputs",
    outputs.flatMap(outputFaults),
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
    const isBusy = answer.code === Code.DeadlineExceeded ||
      answer.retryDelayMs !== undefined;
    return isBusy
      ? unchecked(check, failureText(answer))
      : refused(check, `${failed} ${failureText(answer)}`);
  }
  const [fault] = idFaults(sent, answer);
  if (fault) return wrong(check, `${failed} ${fault}`);
  const isRefused = ({ refusal }: Result): boolean => refusal !== undefined;
  return answer.every(isRefused) && !first.some(isRefused)
    ? refused(check, `${failed} It says ${quote(answer[0]!.refusal)}.`)
    : ok(check, passed);
}

/** Each sample has an idempotency key and cells. */
function outputFaults({ id, cells }: Record): (string | undefined)[] {
  if (!id?.sourceId) {
    return [
      "An output record has no id.source_id, so the record fails. Copy the id of the original.",
    ];
  }
  return [
    id.idempotencyKey.length > 0
      ? undefined
      : "An output record has lost its idempotency key, so a sink cannot drop repeats. Copy id.idempotency_key.",
    cells !== undefined
      ? undefined
      : "An output record has lost the field cells, so numbers and NULLs from CSV stay text at a sink. Copy cells.",
  ];
}

function idFaults(
  sent: readonly Record[],
  results: readonly Result[],
): string[] {
  const ids = sent.map(({ id }) => id!);
  const known = new Set(ids.map(idText)), open = new Set(known);
  // One stray result explains the others, and the records that it leaves without a result.
  for (const result of results) {
    const text = result.id && idText(result.id);
    if (!text || !known.has(text)) return [strayFault(result, ids)];
    if (!open.delete(text)) {
      return [`The record ${text} has several results. It must have one.`];
    }
  }
  if (open.size === 0) return [];
  const [first] = open;
  return [
    `Results are missing for ${open.size} of ${ids.length} records, such as ${first}. ` +
    "The router sends such a record again. Even a dropped or failed record needs a result.",
  ];
}

function strayFault(
  { id, outputs = [] }: Result,
  sent: readonly RecordId[],
): string {
  const cure = "Copy the whole id of the record that it answers.";
  if (!id || idText(id) === '"":0:0') return `A result has no id. ${cure}`;
  const has = `A result has the id ${idText(id)}`;
  const uncut = sent.find(({ sequenceNumber: whole }) =>
    cutsOf(whole).includes(id.sequenceNumber)
  );
  if (uncut) {
    return `${has}: the 64-bit sequence number ${uncut.sequenceNumber} was cut or rounded. ${cure}`;
  }
  if (outputs.some((each) => each.id && idText(each.id) === idText(id))) {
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

function idText({ sourceId, partition, sequenceNumber }: RecordId): string {
  return `${quote(sourceId)}:${partition}:${sequenceNumber}`;
}
