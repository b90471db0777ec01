import { assert, assertEquals } from "@std/assert";
import { checkpointBytesMax } from "../../../../lib/core/cluster/limits.ts";
import { settled } from "../../../../lib/core/flow/dues/passage.ts";
import {
  decodePassed,
  encodePassed,
  passedRecordsMax,
} from "../../../../lib/core/pull/passed_form.ts";

const receipt = "mail 0123456789ab part 0";
const passed = {
  prints: [2 ** 48 - 1, 2 ** 32, 7],
  passages: [new Set([receipt]), undefined, settled],
};

Deno.test("the stored form of passed records opens, but only for its cursor", () => {
  const stored = Deno.readFileSync(
    new URL("../../../fixtures/passed_records.bin", import.meta.url),
  );
  assertEquals(decodePassed(stored, "0 0 5"), passed);
  assertEquals(decodePassed(encodePassed("0 0 5", passed), "0 0 5"), passed);
  assertEquals(decodePassed(stored, "0 0 6"), undefined);
});

Deno.test("encodePassed() keeps the first records that fit into a checkpoint", () => {
  const prints = Array.from({ length: 2 * passedRecordsMax }, (_, at) => at);
  for (const kinds of [2_000, Infinity]) {
    const passages = prints.map((at) =>
      new Set([`mail 0123456789ab part ${at % kinds}`])
    );
    const bytes = encodePassed("", { prints, passages });
    assert(bytes.length <= checkpointBytesMax);
    const kept = decodePassed(bytes, "")!, { length } = kept.prints;
    assert(length > 2_000);
    assertEquals(kept.prints.at(-1), length - 1);
    assertEquals(kept.passages.at(-1), passages[length - 1]);
  }
});

Deno.test("encodePassed() stores no note of a passage that does not fit", () => {
  for (const text of ["way 0123456789ab", "part all"]) {
    const passages = [new Set([`${"a".repeat(200_000)} 0123456789ab ${text}`])];
    assert(encodePassed("", { prints: [1], passages }).length < 100);
  }
});
