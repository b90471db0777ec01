import { assertEquals } from "@std/assert";
import {
  differ,
  emptyTimeline,
  extended,
  forkOf,
  type Timeline,
} from "../../../../../lib/core/cluster/consensus/timeline.ts";
import { timelineTermsMax } from "../../../../../lib/core/cluster/limits.ts";

/** Entry `n` has the time `10 * n`. */
function timelineOf(...terms: number[]): Timeline {
  return terms.reduce(
    (timeline, term, at) =>
      extended(timeline, { index: at + 1, term }, 10 * at),
    emptyTimeline,
  );
}

Deno.test("a timeline does not differ from its own beginning", () => {
  const whole = timelineOf(1, 1, 2, 2, 5);
  for (
    const part of [emptyTimeline, timelineOf(1), timelineOf(1, 1, 2), whole]
  ) {
    assertEquals(
      [differ(whole, part), differ(part, whole), forkOf(part, whole)],
      [false, false, undefined],
    );
  }
});

Deno.test("forkOf() finds the first different entry, and the time of the last shared one", () => {
  const one = timelineOf(1, 1, 1, 4, 4), other = timelineOf(1, 1, 7, 7);
  for (const [a, b] of [[one, other], [other, one]] as const) {
    assertEquals(
      [differ(a, b), forkOf(a, b)],
      [true, {
        index: 3,
        term: 7,
        atMs: 20,
      }],
    );
  }
});

Deno.test("a timeline drops its oldest terms, and claims nothing about them", () => {
  const long = timelineOf(
    ...Array.from({ length: timelineTermsMax + 2 }, (_, at) => at + 1),
  );
  assertEquals(long.starts.length, timelineTermsMax);
  assertEquals(
    [differ(long, timelineOf(1, 1)), differ(long, timelineOf(1, 1, 1))],
    [false, true],
  );
});
