import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { ClusterLetters } from "../../../lib/sidecar/cluster_letters.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import { letter } from "../../fixtures/flow/letters.ts";

Deno.test("ClusterLetters gives a dead letter the same id each time, and different ones different ids", async () => {
  const asked: (string | undefined)[][] = [];
  let fails = true;
  const port = new ClusterLetters(
    {
      keep: (letters: readonly MessageInit<DeadLetter>[]) => {
        asked.push(letters.map(({ deadLetterId }) => deadLetterId));
        return fails
          ? Promise.reject(new ConveyorError(Code.Unavailable, "nobody hears"))
          : Promise.resolve();
      },
    },
    { nowMs: () => 0x18f0000_0000, monotonicMs: () => 0 },
    () => 0.5,
  );
  const record = new Uint8Array(0);
  const [one, two] = [letter(1, { record }), letter(2, { record })];
  await assertRejects(() => port.put([one]), ConveyorError);
  fails = false;
  await port.put([one, two]);
  await port.put([letter(1, { record })]);
  const [[first], [again, second], [third]] = asked as [
    [string],
    [string, string],
    [string],
  ];
  assertEquals(first, again);
  assertEquals(new Set([first, second, third]).size, 3);
  for (const id of [first, second, third]) {
    assertMatch(id, /^[0-9a-f]{12}-[0-9a-f]{6}-\d{16}$/);
  }
});

Deno.test("ClusterLetters counts the dead letters that a full router has stored", async () => {
  const stored = new Set<string | undefined>();
  const full = new ConveyorError(
    Code.ResourceExhausted,
    'Cannot store another dead letter of pipeline "orders"',
  );
  const port = new ClusterLetters(
    {
      keep: (letters: readonly MessageInit<DeadLetter>[]) => {
        for (const { deadLetterId: id } of letters) {
          if (stored.size === 2 && !stored.has(id)) return Promise.reject(full);
          stored.add(id);
        }
        return Promise.resolve();
      },
    },
    { nowMs: () => 0, monotonicMs: () => 0 },
    () => 0.5,
  );
  const letters = [1, 2, 3, 4].map((n) =>
    letter(n, { record: new Uint8Array(0) })
  );
  assertEquals(await port.put(letters), 2);
  const { problem } = await assertRejects(
    () => port.put(letters.slice(2)),
    ConveyorError,
  );
  assertEquals(problem?.kind, "dead_letters_full");
});
