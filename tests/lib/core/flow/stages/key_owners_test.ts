/** Behind the buffer of a webhook, only a rewound record matches the owner of its key. */
import { assertEquals } from "@std/assert";
import { KeyOwners } from "../../../../../lib/core/flow/stages/key_owners.ts";

const source = (id, keysByContent) => ({
  id,
  keysByContent,
  selector: { hosted: { kind: "connector" }, serviceName: `p/${id}` },
});
const sources = [source("in", true), source("in.from-buffer", false)];
const origin = (number, key, rewound?) => ({
  place: 0,
  window: {},
  batch: {
    rewound,
    view: {
      idempotencyKey: () => Uint8Array.of(key),
      ids: {
        sourceIds: ["p/in.from-buffer"],
        partitions: [0],
        sequenceHighs: [0],
        sequenceLows: [number],
      },
    },
  },
});

Deno.test("a new record with an equal idempotency key is another record", () => {
  const limits = { withinMs: 1_000, keysMax: 10 }, rewound = { id: 1 };
  const owners = new KeyOwners({ sources }, limits);
  const owner = owners.lastingOf(origin(1, 7));
  const later = [origin(2, 7), origin(3, 7, rewound), origin(4, 8, rewound)];
  assertEquals(later.map((each) => owners.identityOf(each) === owner), [
    false,
    true,
    false,
  ]);

  const digest = { a: 1, b: 2, c: 3, d: 4 };
  owners.notePassed(digest, rewound, 0);
  assertEquals([1, 2].map((id) => owners.hasPassed(digest, { id }, 0)), [
    true,
    false,
  ]);
});
