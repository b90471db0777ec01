import { assert, assertEquals } from "@std/assert";
import {
  Backlog,
  sharedCounts,
} from "../../../../../lib/connectors/shared/contract/backlog.ts";

const mib = 2 ** 20;

Deno.test("Backlog lets each stuck source take half of what the others leave, then one request from the reserve, and small requests pass", () => {
  const shared = { all: sharedCounts(), bytesMax: 16 * mib };
  const taken = Array.from({ length: 11 }, () => {
    const backlog = new Backlog(shared);
    while (backlog.fits(backlog.bytes, mib)) backlog.add(mib);
    return backlog.bytes / mib;
  });
  assertEquals(taken, [8, 4, 2, ...Array(7).fill(1), 0]);
  assert(new Backlog(shared).fits(1_000, 1_000));
  assert(new Backlog({ bytesMax: mib }).fits(0, 20 * mib), "a large request");
});

Deno.test("Backlog frees the room of a closed source, whatever its thread does later", () => {
  const all = sharedCounts();
  new Backlog({ all }).add(5, 1);
  const router = new Backlog({ all }), worker = new Backlog(router.counts);
  worker.add(100, 2);
  assertEquals([...all], [105n, 3n]);
  router.close();
  worker.add(-100, -2);
  worker.add(7, 1);
  router.close();
  assertEquals([...all], [5n, 1n]);
});
