/** Usual records skip the copies and the trial of the codec. A stated default sends the same record the long way. */
import { assert, assertEquals } from "@std/assert";
import { checkedRecords } from "../../clients/push_checks.ts";
import { withPayloads } from "../../clients/records.ts";
import { ConveyorError } from "../../lib/base/errors.ts";
import { recordCodec } from "../../proto/shared_codecs.ts";

const bytes = Uint8Array.of(1, 2);
const randomKeyBytes = 16;
const keys = [undefined, null, "", "é", "\ud800", bytes, new Uint8Array(), 7];
const values = {
  json: [{ total: 2n ** 60n }, null],
  key: keys,
  id: [
    undefined,
    null,
    ...keys.map((idempotencyKey) => ({ idempotencyKey })),
    ...[
      { partition: 3 },
      { partition: -1 },
      { sequenceNumber: 4n },
      { sequenceNumber: null },
      { sourceId: "other" },
      { tag: 5 },
    ].map((more) => ({ idempotencyKey: bytes, ...more })),
  ],
  metadata: [
    undefined,
    null,
    "text",
    ["a"],
    { a: "b", constructor: "" },
    { a: undefined },
    { a: 1 },
    { "\ud800": "\udc00" },
    JSON.parse('{"__proto__":"a"}'),
    Object.create({ inherited: "a" }),
    new Map([["a", "b"]]),
    new Headers({ a: "b" }),
  ],
};

/** The record as a router reads it, or the reason for its refusal. */
function sent(given: object): object | string {
  let records;
  try {
    ({ records } = checkedRecords(withPayloads([given]), "shop"));
  } catch (error) {
    assert(error instanceof ConveyorError);
    return error.message;
  }
  const record = recordCodec.decode(recordCodec.encode(records[0]!));
  const { idempotencyKey } = record.id!;
  if (idempotencyKey.length === randomKeyBytes) idempotencyKey.fill(0);
  return record;
}

Deno.test("the short way and the long way give the same records and errors", () => {
  let records: object[] = [{}];
  for (const [name, choices] of Object.entries(values)) {
    records = records.flatMap((record) =>
      choices.map((value) =>
        value === undefined ? record : { ...record, [name]: value }
      )
    );
  }
  const kinds = new Set<string>();
  for (const record of records) {
    const long = sent({ ...record, recordType: "" });
    assertEquals(sent(record), long, Deno.inspect(record));
    kinds.add(typeof long);
  }
  assertEquals(kinds, new Set(["object", "string"]));
});

Deno.test("a caller can reuse its id and its metadata after a push", () => {
  const given = {
    id: { idempotencyKey: bytes },
    metadata: { a: "b" },
    json: 1,
  };
  const [record] = checkedRecords(withPayloads([given]), "shop").records;
  given.id.idempotencyKey = Uint8Array.of(9);
  given.metadata.a = "c";
  assertEquals(record!.id!.idempotencyKey, bytes);
  assertEquals(record!.metadata, { a: "b" });
});
