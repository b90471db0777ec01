import { assertEquals } from "@std/assert";
import { messageOf } from "../../../../lib/base/errors.ts";
import { LetterReplays } from "../../../../lib/router/dead_letters/letter_replays.ts";
import type { ReplayState } from "../../../../lib/router/dead_letters/replay_checks.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { letter } from "../../../fixtures/flow/letters.ts";
import { line } from "../../../fixtures/routers/router_setup.ts";

const config = configCodec.encode(line("a", "b"));

/** A pipeline through "a" and "b", with these services registered. */
function stateOf(registered: readonly string[]): ReplayState {
  return {
    pipelines: { get: () => ({ pipelineId: "line", enabled: true, config }) },
    services: {
      list: ({ name }: { name: string }) =>
        registered.filter((each) => each === name).map(() => ({
          identity: { name, capabilities: [] },
          endpoint: { host: name },
          metadata: {},
          health: {},
        })),
    },
    groups: { groupsOf: () => [] },
    sidecars: { list: () => [] },
  } as unknown as ReplayState;
}

/** Replays a dead letter at each of the stages. Returns the outcomes of one call. */
function outcomesOf(
  registered: readonly string[],
  ...stageIds: readonly (string | undefined)[]
): Promise<string[]> {
  const replays = new LetterReplays(stateOf(registered), {
    replayFirst: (all) => all.map(() => Promise.resolve({ kind: "settled" })),
  });
  const outcomes = replays.replayFirst(stageIds.map((stageId) => ({
    ...letter(0, { pipelineId: "line", lineage: 0 }),
    letterId: "1",
    stageId,
  })));
  return Promise.all(outcomes.map((it) => it.then((it) => it.kind, messageOf)));
}

Deno.test("LetterReplays needs all services from a stage on, and names the missing ones", async () => {
  const refusal = "Cannot replay dead letter: no router and no pod reaches";
  assertEquals(await outcomesOf(["a", "b"], "a"), ["settled"]);
  assertEquals(await outcomesOf(["b"], "b"), ["settled"]);
  assertEquals(await outcomesOf(["a"], "a"), [`${refusal} service "b"`]);
  assertEquals(await outcomesOf([], undefined), [
    `${refusal} service "a" and service "b"`,
  ]);
  // The flow refuses unknown stages.
  assertEquals(await outcomesOf([], "c"), ["settled"]);
});

Deno.test("LetterReplays ends a batch before the first dead letter that it refuses", async () => {
  assertEquals(await outcomesOf(["b"], "b", "b", "a", "b"), [
    "settled",
    "settled",
  ]);
});
