import { assertEquals, assertNotEquals } from "@std/assert";
import {
  hasOneWay,
  makersOf,
  runningId,
} from "../../../../lib/pipelines/plan/replay_start.ts";
import { noRoute } from "../../../../lib/core/flow/failure.ts";
import { childLineage } from "../../../../lib/core/flow/lineage.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import {
  buffer,
  generated,
  logged,
  planFrom,
} from "../../../fixtures/flow/plans.ts";

const same = 'function: "(r) => r"', other = 'function: "(r) => [r]"';
const chain = { in: generated, a: same, b: same, out: logged };
const withKey = (key: number) =>
  recordCodec.encode({ id: { idempotencyKey: Uint8Array.of(key) } });
const at = (stageId: string, errorMessage = "", lineage = 7) => ({
  stageId,
  errorMessage,
  lineage,
  record: withKey(1),
  sourceRecord: withKey(1),
});

Deno.test("the makers of a dead letter are the stages that its record has passed", () => {
  const old = planFrom(chain), changed = planFrom({ ...chain, b: other });
  assertEquals(makersOf(old, at("b")), makersOf(changed, at("b")));
  for (const letter of [at("out"), at("b", noRoute.message)]) {
    assertNotEquals(makersOf(old, letter), makersOf(changed, letter));
  }
});

Deno.test("a record has one way to its stage unless it was split, or branches join there", () => {
  const edges = "in -> a -> b -> out, a -> out, a -> copy";
  const plan = planFrom({ ...chain, copy: logged }, edges);
  const part = at("a", "", childLineage(0, 1, 0, true));
  const ownPart = { ...at("a"), record: withKey(2) };
  assertEquals(
    [at("a"), at("copy"), at("out"), at("removed"), part, ownPart]
      .map((letter) => hasOneWay(plan, letter)),
    [true, true, false, false, false, false],
  );
  assertEquals(hasOneWay(planFrom(chain), at("removed")), true);
});

Deno.test("a replay starts behind a buffer, and at the source once the buffer is gone", () => {
  const buffered = planFrom(chain, undefined, buffer);
  assertEquals(runningId(buffered, "in"), "in.from-buffer");
  assertEquals(runningId(planFrom(chain), "in.from-buffer"), "in");
});
