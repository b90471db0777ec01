/** The stored forms of `offsets reset --only`, as a router has written them. */
import { assertEquals } from "@std/assert";
import { storedCursor } from "../../../../../lib/router/hosting/stages/start_cursors.ts";
import { splitRecords } from "../../../../../lib/core/dead_letters/letter_source.ts";

const stored = {
  "shop/in.from-buffer": [
    "conveyor/cursor",
    '{"cursor":"disk a 20 5","reserved":"1000000001","epoch":0,"rewind":{"id":1,"until":"disk a 30 7","legs":[{"from":"disk a 10 0","sinks":["store"]}]}}',
  ],
  "shop/in.from-buffer/rewind/": [
    "conveyor/rewind/2",
    '[{"id":2,"call":"8f","sinks":["copy"],"starts":{"0":{"epoch":0,"from":"disk a 0 0"}}}]',
  ],
  "mail/in.from-buffer": [
    "conveyor/cursor",
    '{"cursor":"disk a 20 5","reserved":"1000000001","epoch":0,"rewind":{"id":1,"until":"disk a 30 7","legs":[{"from":"disk a 0 0"}],"end":"disk a 40 0"}}',
  ],
  "mail/in.from-buffer/rewind/": [
    "conveyor/rewind/2",
    '[{"id":2,"call":"8f","starts":{"0":{"epoch":0,"from":"disk a 0 0","end":"disk a 50 0"}}}]',
  ],
};
const get = (key) =>
  stored[key] &&
  {
    checkpointId: stored[key][0],
    data: new TextEncoder().encode(stored[key][1]),
  };
const state = { checkpoints: { get }, position: () => undefined };

Deno.test("a stored request brings the end of its buffer", () => {
  const { rewind } = storedCursor(state, "mail/in.from-buffer", 0);
  assertEquals([rewind.until, rewind.end], ["disk a 30 7", "disk a 50 0"]);
});

Deno.test("a cursor in a rewind takes a stored request", () => {
  const { cursor, rewind } = storedCursor(state, "shop/in.from-buffer", 0);
  assertEquals(
    [cursor, rewind],
    ["disk a 0 0", {
      id: 2,
      until: "disk a 30 7",
      legs: [
        { from: "disk a 20 5", sinks: ["store"] },
        { from: "disk a 0 0", sinks: ["copy"] },
      ],
    }],
  );
});

Deno.test("a dead letter of a rewind has its sinks", () => {
  assertEquals(splitRecords(Uint8Array.fromHex("220131b2e1090573746f7265")), {
    record: Uint8Array.fromHex("220131"),
    onlySinks: ["store"],
  });
});
