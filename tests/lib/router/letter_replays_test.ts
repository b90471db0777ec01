import { assertEquals, assertStringIncludes } from "@std/assert";
import { systemScheduler } from "../../../lib/base/scheduler.ts";
import { LetterReplay } from "../../../lib/records/dead_letters/letter_replay.ts";
import { LetterReplays } from "../../../lib/router/letter_replays.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { letter, openLetters, unbounded } from "../../fixtures/flow/letters.ts";
import { served } from "../../fixtures/net/served.ts";
import { stateOf } from "../../fixtures/routers/placed_state.ts";

const place = { pipelineId: "line", stageId: "a" };

/** Replays the dead letter "whole" at a sidecar, which returns two parts. */
async function replayInParts(lettersMax: number) {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await using letters = await openLetters(folder, { lettersMax });
  const record = recordCodec.encode({ recordType: "whole" });
  await letters.put([letter(0, { ...place, record })], unbounded);
  const deadLetters = ["first", "second"]
    .map((recordType) => ({ ...place, record: { recordType }, lineage: 1 }));
  const { receiveRecords } = sidecarDataService.methods;
  await using sidecar = await served(
    { ...sidecarDataService, methods: { receiveRecords } },
    { receiveRecords: () => ({ success: true, deadLetters }) },
  );
  await using flow = new LetterReplays({
    nodeId: 1,
    state: stateOf([], ["a", "b"], sidecar.url),
    flow: { replayFirst: () => [] },
    letters,
    dial: {},
  });
  const replay = new LetterReplay(
    { letters, flow, scheduler: systemScheduler },
    false,
    new AbortController().signal,
  );
  const [result] = await Array.fromAsync(replay.run({}));
  const stored = await Array.fromAsync(
    letters.list(),
    ({ record }) => recordCodec.decode(record).recordType,
  );
  return { result, stored };
}

Deno.test("the parts that fail at a sidecar take the place of their dead letter", async () => {
  assertEquals((await replayInParts(100)).stored, ["first", "second"]);
});

Deno.test("a dead letter stays whole if the store has no room for its parts", async () => {
  const { result, stored } = await replayInParts(1);
  assertEquals(stored, ["whole"]);
  assertStringIncludes(JSON.stringify(result), "which is the limit");
});
