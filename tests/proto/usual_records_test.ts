import { assert, assertEquals } from "@std/assert";
import { RecordView } from "../../proto/record_view.ts";
import { readUsualFields, readUsualIds } from "../../proto/usual_records.ts";
import { WireError } from "../../proto/wire.ts";
import {
  type Fields,
  recordMessage,
} from "../fixtures/wire/record_messages.ts";

/** Reads `record` after `first` with the loops alone. Undefined if they stop at it. */
function readUsually(
  first: Uint8Array,
  record: Uint8Array,
): string | undefined {
  const bytes = Uint8Array.of(...first, ...record, ...Array(24).fill(0x10));
  const view = new DataView(bytes.buffer);
  const columns = new RecordView().reset(bytes);
  columns.noteRecord(0, first.length);
  columns.noteRecord(first.length, first.length + record.length);
  const isRead = readUsualIds(columns, view, 0, 2) === 2 &&
    readUsualFields(columns, view, 0, 2, () => -1) === 2;
  return isRead ? summaryOf(columns, 1) : undefined;
}

/** A view reads the last record of a buffer field by field. */
function readByFields(record: Uint8Array): string {
  try {
    return summaryOf(new RecordView().reset(record).addRecord(), 0);
  } catch (error) {
    assert(error instanceof WireError);
    return error.kind;
  }
}

function summaryOf({ ids, recordTypes }: RecordView, i: number): string {
  return [ids.sourceIds[i], ids.partitions[i], ids.sequence(i), recordTypes[i]]
    .join("|");
}

function recordWith(id: Fields, recordType = "order.created"): Uint8Array {
  return recordMessage.encode({
    id: { sourceId: "orders", partition: 3, sequenceNumber: 9, ...id },
    recordType,
    key: Uint8Array.of(200),
    payload: new Uint8Array(130),
    metadata: { region: "eu" },
    eventTime: { seconds: 1_800_000_000, nanos: 999_000_000 },
  });
}

Deno.test("the loops read numbers and names of every usual length", () => {
  const ids: Fields[] = [
    { idempotencyKey: Uint8Array.of(255, 1) },
    { sourceId: "größe" },
  ];
  for (let bits = 1n; bits < 64n; bits++) {
    ids.push(
      { sequenceNumber: 2n ** bits - 1n },
      { sequenceNumber: 2n ** (bits - 1n) },
    );
    ids.push({ sourceId: "s".repeat(Number(bits)) });
  }
  for (let bits = 0; bits < 32; bits++) {
    ids.push({ partition: 2 ** bits - 1 }, { partition: 2 ** bits });
  }
  ids.push({ partition: 2 ** 32 - 1 });
  for (const id of ids) {
    const record = recordWith(id);
    for (const first of [record, recordWith({}, "other")]) {
      assertEquals(readUsually(first, record), readByFields(record));
    }
  }
});

Deno.test("the loops read a damaged record as a FieldReader does, or stop at it", () => {
  let read = 0;
  for (
    const [length, bits] of [[1, 1n], [6, 30n], [22, 62n], [23, 55n]] as const
  ) {
    const name = "n".repeat(length);
    const first = recordWith(
      {
        sourceId: name,
        partition: 2 ** Number(bits / 2n),
        sequenceNumber: 2n ** bits,
      },
      name,
    );
    for (const [at, byte] of first.entries()) {
      const bytes = [0, byte - 1, byte + 1, byte ^ 8, byte ^ 128, 255];
      for (
        const record of [
          first.slice(0, at),
          ...bytes.map((other) => first.with(at, other)),
        ]
      ) {
        const found = readUsually(first, record);
        if (found === undefined) continue;
        read++;
        assertEquals(found, readByFields(record), record.toHex());
      }
    }
  }
  assert(read > 1_000, `${read}`);
});
