import { assertEquals } from "@std/assert";
import {
  limitFor,
  mayUseReserve,
  reserveOf,
  shouldShrink,
} from "../../../../lib/connectors/disk/room.ts";

const mib = 1024 * 1024;

/** A buffer of at most 1,000 MiB, on a disk with a reserve of 512 MiB. */
function roomOf(used: number, unused: number, free: number) {
  return {
    usedBytes: used * mib,
    unusedBytes: unused * mib,
    bytesMax: 1_000 * mib,
    disk: { totalBytes: 10_000 * mib, freeBytes: free * mib },
  };
}

Deno.test("buffers leave a quarter of a disk free, within bounds", () => {
  assertEquals(
    [32, 400, 10_000].map((size) =>
      reserveOf({ totalBytes: size * mib, freeBytes: 0 }) / mib
    ),
    [16, 100, 512],
  );
});

Deno.test("a buffer grows to max_bytes or to the reserve, and may always use its own pages", () => {
  const rooms = [
    roomOf(999, 0, 5_000),
    roomOf(1_000, 50, 5_000),
    roomOf(10, 0, 513),
    roomOf(10, 0, 512),
    roomOf(10, 1, 100),
  ];
  assertEquals(rooms.map((room) => limitFor(room, mib)), [
    undefined,
    "max_bytes",
    undefined,
    "disk",
    undefined,
  ]);
});

Deno.test("only a buffer with a small backlog may use half of the reserve", () => {
  assertEquals(
    [
      mayUseReserve(roomOf(1, 0, 257), mib, mib),
      mayUseReserve(roomOf(1, 0, 256), mib, mib),
      mayUseReserve(roomOf(16, 0, 500), mib, 16 * mib),
      mayUseReserve(roomOf(1_000, 0, 500), mib, mib),
    ],
    [true, false, false, false],
  );
});

Deno.test("a file shrinks after its backlog, or at once on a full disk", () => {
  assertEquals(
    [
      shouldShrink(roomOf(1, 800, 5_000), mib),
      shouldShrink(roomOf(400, 400, 5_000), 400 * mib),
      shouldShrink(roomOf(400, 400, 500), 400 * mib),
      shouldShrink(roomOf(1, 1, 500), 0),
    ],
    [true, false, true, false],
  );
});
