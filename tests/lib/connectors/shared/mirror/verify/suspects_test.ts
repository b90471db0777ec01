import { assertEquals } from "@std/assert";
import {
  isAtLastLook,
  judge,
  type Sighting,
  suspectOf,
} from "../../../../../../lib/connectors/shared/mirror/verify/suspects.ts";

const first: Sighting = {
  kind: "different",
  columns: ["a"],
  source: "1",
  version: "1",
  expected: 1,
};

/** The verdict at each later look. A star marks a look that waits for writers. */
function verdicts(
  ...looks: readonly (Partial<Sighting> | undefined)[]
): string {
  let suspect = suspectOf(first);
  return looks.map((look) => {
    const star = isAtLastLook(suspect) ? "*" : "";
    const verdict = judge(suspect, look && { ...first, ...look });
    if (verdict.kind === "open") suspect = verdict.suspect;
    return verdict.kind + star;
  }).join(" ");
}

Deno.test("judge() calls a row wrong after three equal looks in a row", () => {
  assertEquals(verdicts({}, {}), "open wrong*");
  assertEquals(verdicts({}, undefined), "open sound*");
  const later = { source: "2", expected: 2 };
  assertEquals(verdicts({}, later, later, later), "open open* open wrong*");
});

Deno.test("judge() calls a row busy if either side keeps changing", () => {
  for (const side of ["source", "version"]) {
    const looks = ["2", "3", "4"].map((text) => ({ [side]: text }));
    assertEquals(verdicts(...looks), "open open busy");
  }
});

Deno.test("judge() notices functions that make two rows of one", () => {
  assertEquals(verdicts({ expected: 2 }), "unrepeatable");
});
