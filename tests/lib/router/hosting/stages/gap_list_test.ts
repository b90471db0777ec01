import { assertEquals } from "@std/assert";
import type { OnGap } from "../../../../../lib/connectors/shared/contract/contract.ts";
import {
  gapIdsMax,
  type GapList,
  gapTextCharsMax,
  gapTextsMax,
  noGaps,
  openPart,
  withGap,
} from "../../../../../lib/router/hosting/stages/gap_list.ts";

const add = (list: GapList, what: string, onGap: OnGap = "continue") =>
  withGap(list, what, { what, wayOut: "", onGap, foundAtMs: 1 });

Deno.test("withGap() knows a gap again by its id", () => {
  assertEquals(add(add(add(noGaps, "a")!, "b")!, "a"), undefined);
});

Deno.test("withGap() bounds the list, and still counts each gap and each stop", () => {
  let list = add(noGaps, "first", "stop")!;
  for (let n = 1; n < 1_000; n++) list = add(list, `${n}`.padEnd(900))!;
  assertEquals(list.ids.length, gapIdsMax);
  const { count, waits, latest } = openPart(list, 0, undefined);
  assertEquals([count, waits, latest.length], [1_000, true, gapTextsMax]);
  assertEquals(latest.at(-1)!.what, `${"999".padEnd(gapTextCharsMax - 1)}…`);
});

Deno.test("openPart() leaves out accepted gaps, and lets on_gap win over the gap's default", () => {
  const list = add(add(noGaps, "a", "stop")!, "b")!;
  const open = (accepted: number, chosen?: OnGap) => {
    const { waits, latest } = openPart(list, accepted, chosen);
    return [waits, latest.map(({ what }) => what).join()];
  };
  assertEquals(open(0), [true, "a,b"]);
  assertEquals(open(0, "continue"), [false, "a,b"]);
  assertEquals(open(1), [false, "b"]);
  assertEquals(open(1, "stop"), [true, "b"]);
  assertEquals(open(2, "stop"), [false, ""]);
});
