/** Checks the records of a push before they join those of other callers. A bad record would end the stream of all. */
import {
  asConveyorError,
  invalidArgument,
  notAccepted,
  quote,
} from "../lib/base/errors.ts";
import { requiredObject } from "../lib/base/options.ts";
import { permanent } from "../lib/base/thrown_errors.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";
import { recordCodec } from "../proto/shared_codecs.ts";
import type { PushedRecords } from "./push_queue.ts";
import { randomKey } from "./fresh_events.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../lib/base/unknown_options.ts";

type Given = MessageInit<Record>;
type GivenId = MessageInit<RecordId>;

const idNames = optionNames<RecordId>({
  sourceId: true,
  partition: true,
  sequenceNumber: true,
  idempotencyKey: true,
  tag: true,
});

/** Copies of the records, with the name of the source in each id, and a key for each fresh event. Throws InvalidArgument. */
export function checkedRecords(
  given: readonly Given[],
  sourceId: string,
): PushedRecords {
  const areFresh = given.every((it) => it?.id?.sequenceNumber === undefined);
  const records: Given[] = [];
  for (const record of given) {
    records.push(
      checked(record, sourceId, areFresh, `records[${records.length}]`),
    );
  }
  return { records, areFresh };
}

/** The same for the ids of `giveUp`. */
export function checkedIds(
  ids: readonly GivenId[],
  sourceId: string,
): GivenId[] {
  if (!Array.isArray(ids)) {
    throw invalidArgument("ids", "must be an array", ids);
  }
  return Array.from(
    ids,
    (id, at) => checked({ id }, sourceId, false, `ids[${at}]`).id!,
  );
}

function checked(
  given: Given,
  sourceId: string,
  isFresh: boolean,
  field: string,
): Given {
  const { id } = requiredObject(field, given);
  // Bytes, a list or a promise would be sent as an empty record.
  if (isFresh && Object.prototype.toString.call(given) !== "[object Object]") {
    throw permanent(
      invalidArgument(field, "must be a record, such as { json }", given),
    );
  }
  if (id?.sourceId && id.sourceId !== sourceId) {
    throw invalidArgument(
      `${field}.id.sourceId`,
      `must be ${quote(sourceId)}, the source of this client, or be left out`,
      id.sourceId,
    );
  }
  if (!isFresh && typeof id?.sequenceNumber !== "bigint") {
    throw invalidArgument(
      `${field}.id.sequenceNumber`,
      "must be a bigint, unless no record of the push has a number",
      id?.sequenceNumber,
    );
  }
  if (isFresh && id?.partition !== undefined) {
    throw invalidArgument(
      `${field}.id.partition`,
      'must be left out if a record has no sequence number. A "key" keeps records in order',
      id.partition,
    );
  }
  // With "idempotency_key", each retry would get a new key.
  refuseUnknownOptions("the id of a record", id, idNames);
  if (isUsual(given)) {
    const { key, payload, metadata } = given;
    // A later copy is much faster if it adds no field.
    const own = {
      sourceId,
      idempotencyKey: id?.idempotencyKey ?? randomKey(),
      sequenceNumber: undefined,
    };
    return { id: own, key, payload, metadata: metadata && { ...metadata } };
  }
  const record = { ...given, id: { ...id, sourceId } };
  if (record.metadata) record.metadata = definedEntries(record.metadata);
  requireEncodable(record, field);
  if (isFresh && !id?.idempotencyKey?.length) {
    record.id.idempotencyKey = randomKey();
  }
  return record;
}

/** The types allow `undefined`, as for a header that a request lacks. */
function definedEntries(metadata: Given["metadata"]): Given["metadata"] {
  if (typeof metadata !== "object") return metadata;
  // The entries of these classes are no fields.
  const entries = metadata instanceof Map || metadata instanceof Headers
    ? [...metadata]
    : Object.entries(metadata);
  return Object.fromEntries(
    entries.filter(([, value]) => value !== undefined),
  );
}

/** True for a fresh event that the codec is sure to accept, so that it needs no trial. */
function isUsual(record: Given): boolean {
  const { id, key, payload, metadata } = record;
  const { recordType, eventTime, ingestionTime, cells } = record;
  return payload instanceof Uint8Array &&
    (id === undefined || isOnlyKey(id)) &&
    (key === undefined || key instanceof Uint8Array) &&
    (metadata === undefined || isPlainTexts(metadata)) &&
    (recordType ?? eventTime ?? ingestionTime ?? cells) === undefined;
}

function isOnlyKey(id: GivenId | null): boolean {
  if (!(id?.idempotencyKey instanceof Uint8Array)) return false;
  return id.idempotencyKey.length > 0 &&
    id.sequenceNumber === undefined && id.tag === undefined;
}

function isPlainTexts(metadata: object | null): boolean {
  return metadata !== null &&
    Object.getPrototypeOf(metadata) === Object.prototype &&
    Object.values(metadata).every((value) => typeof value === "string");
}

/** The codec has the rules of the fields. It does not get the payload's bytes, so those are copied only once. */
function requireEncodable(record: Given, field: string): void {
  const payload = record.payload instanceof Uint8Array
    ? undefined
    : record.payload;
  try {
    recordCodec.encode({ ...record, payload });
  } catch (error) {
    const [bad] = asConveyorError(error).details;
    throw bad
      ? permanent(notAccepted(`${field}.${bad.field}`, bad.description))
      : error;
  }
}
