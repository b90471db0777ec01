/**
 * Goal: a stage without `on_error` keeps its behaviour. Method: simulated failures give the recorded calls, dead
 * letters and times. Replace a digest only for an intended change of the scheduling or of the simulation.
 */
import { assertEquals } from "@std/assert";
import { liveThrough } from "../../../fixtures/flow/ordinary_days.ts";
import {
  drawTrouble,
  runTrouble,
} from "../../../fixtures/flow/troubled_model.ts";

/** A digest for each seed, from 1 on. */
const ofDays = `
  eb6d2322 52cf5c14 4d0ea7e7 2c5793cc 8e5304f7 f0a7828a 99f4a35a c19ba501
  cd411c8a 0ec33197 841f9a42 b296d61e e54d25e5 3f5c65ab 381bd61d c922a250
  171322db 94ed632f 53b8c3b7 b5d0832d e40065ea 8d8404c6 fcbf6896 8b38f75d
`;
const ofTroubles = `
  6e2eb1fd 1f061f80 bf962574 a8bca32f 282ca9c0 ac5a52f7 4cbc7981 da15da40
  f7dd2a31 88b434f0 5d39d4f7 cbf6515e ef19d03b 824b8a15 975c6109 be920140
  bccb8203 41e80d15 59a64620 8e15f9ae 446a2ffa 869351d8 d4dbadf9 0a452f44
  e18b7f82 ed2372bd 38d7dcc7 002680a5 6d8285b1 b2db7eb9 a3d575e5 b644feb1
  84a00b1e 5abb477a fe63e8d3 1ef39d58 a2c7a45e a2d3a2fc 5c9075a3 b9e48476
  f5c96f89 eb6f88db f038b485 054014a3 faa765d5 2faa3ad3 a9fb5ae6 7d7ea781
`;

function assertTraces(
  recorded: string,
  traceAt: (seed: number) => string,
): void {
  const digests = recorded.trim().split(/\s+/);
  assertEquals(digests.map((_, at) => traceAt(at + 1)), digests);
}

Deno.test("Bad records and outages give their recorded traces", () => {
  assertTraces(ofDays, (seed) => liveThrough(seed).trace);
});

Deno.test("Quotas and crashes give their recorded traces", () => {
  assertTraces(ofTroubles, (seed) => runTrouble(drawTrouble(seed), seed).trace);
});
