/** Behind the buffer of a webhook, only a rewound record matches the owner of its key. */
import { assertEquals } from "@std/assert";
import { KeyTable } from "../../../../../lib/core/dedupe/key_table.ts";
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
  const owners = new KeyOwners({ pipeline: { sources } }, limits);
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

Deno.test("after each reset of a buffered producer, a key passes once, whichever version has it", () => {
  const shop = { id: "in", selector: { serviceName: "shop" } };
  const limits = { withinMs: 1_000, keysMax: 10 };
  const memory = { table: new KeyTable(limits) };
  let epoch = 0;
  const keys = { latestEpoch: () => epoch, memoryOf: () => memory };
  const pipeline = { id: "p", sources: [shop, sources[1]] };
  const digest = { a: 1, b: 2, c: 3, d: 4 };
  const passes = (number: number) => {
    const run = { pipeline, context: { ports: { keys } } };
    const owners = new KeyOwners(run, limits, "new");
    const owner = owners.lastingOf(origin(1, 7));
    owners.lookForReset();
    const isOwner = owners.identityOf(origin(number, 7), digest, 0) === owner;
    if (isOwner) owners.noteArrived(digest, 0);
    return isOwner;
  };
  assertEquals(passes(2), false);
  for (epoch of [71, 72]) assertEquals([passes(3), passes(4)], [true, false]);
});
