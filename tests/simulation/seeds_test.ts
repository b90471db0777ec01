/**
 * Replays seeds that reach rare states. A change of Raft or of the simulation can lead a seed elsewhere.
 * `sim mutants` then misses a bug, and this command prints a new seed for it:
 *
 *     deno task sim mutants --by simulation --events 3000 --only NAME
 */
import { assertEquals } from "@std/assert";
import { configureLog } from "../../lib/base/log.ts";
import { simulate } from "./simulation.ts";

// Simulated nodes stop all the time, so their errors are not logged.
configureLog({ level: "CRITICAL" });

const seeds = {
  "a leader sends heartbeats while its disk is slow": 17,
  "a node votes once in a term, also after a crash": 11,
  "a compacted log keeps the membership": 23,
  "an installed snapshot replaces the state": 1,
};

for (const [name, seed] of Object.entries(seeds)) {
  Deno.test(name, async () => {
    const { violation } = await simulate({ seed, events: 3_000 });
    assertEquals(violation, undefined);
  });
}
