import { assertEquals } from "@std/assert";
import { Arrivals } from "../../../../../lib/router/hosting/worker/arrivals.ts";

/** A number is the time of a request. */
function cameTogether(...events: readonly (number | "answer")[]): boolean {
  const arrivals = new Arrivals();
  for (const event of events) {
    if (event === "answer") arrivals.answered();
    else arrivals.arrived(event);
  }
  const found = arrivals.take();
  assertEquals(arrivals.take(), true);
  return found;
}

Deno.test("Arrivals knows senders that come back after each answer", () => {
  assertEquals(cameTogether("answer", 20, 21, 23), true);
  assertEquals(cameTogether("answer", 1, 2, "answer", 25, 26), true);
});

Deno.test("Arrivals knows requests that no answer has caused", () => {
  assertEquals(cameTogether("answer", 5, 10, 15, 20, "answer", 25), false);
});
