import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  type Health,
  healthAfter,
  missedChecksMax,
  usable,
  type Verdict,
} from "../../../../../lib/router/hosting/addresses/replica_health.ts";

const down = new ConveyorError(Code.Unavailable, "down");
const hangs = Array<"busy">(missedChecksMax + 1).fill("busy");

/** The replicas that get calls after these checks. */
function after(checks: Record<string, (Verdict | "busy")[]>): string {
  const replicas = Object.entries(checks).map(([url, all]) => ({
    url,
    health: all.reduce<Health | undefined>(healthAfter, undefined)!,
  }));
  return usable(replicas).map(({ url }) => url).join();
}

Deno.test("usable() takes a doubtful replica only if no other one passes", () => {
  assertEquals(after({ a: ["doubtful"], b: ["healthy"] }), "b");
  assertEquals(after({ a: ["doubtful"], b: ["healthy", "busy"] }), "b");
  assertEquals(after({ a: ["doubtful"], b: ["doubtful"], c: [down] }), "a,b");
  assertEquals(after({ a: ["doubtful"], b: ["healthy", ...hangs] }), "a,b");
  assertEquals(after({ a: ["doubtful"], b: ["busy"] }), "a,b");
});

Deno.test("usable() keeps the verdict of a busy replica", () => {
  assertEquals(after({ a: hangs, b: ["healthy"], c: [down, "busy"] }), "a,b");
});

Deno.test("usable() takes IPv6 only without IPv4", () => {
  assertEquals(after({ a: ["healthy"], "[b]": ["healthy"] }), "a");
  assertEquals(after({ a: [down], "[b]": ["healthy"] }), "[b]");
});
