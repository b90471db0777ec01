import { assertEquals, assertLess } from "@std/assert";
import type { RecordOutcome } from "../../clients/push_ledger.ts";
import { nextTurn } from "../../lib/base/pause.ts";
import {
  Rejection,
  rejectionMessage,
} from "../../lib/records/flow/acks/rejection.ts";
import { AckStatus } from "../../proto/messages/source.ts";
import { accepted, freshEvents } from "../fixtures/clients/fresh_pushes.ts";
import { Child } from "../fixtures/process/child.ts";

Deno.test("pushes move to the fresh partition in order, however the earlier ones end", async () => {
  const answers: PromiseWithResolvers<RecordOutcome[]>[] = [];
  const moved: unknown[] = [];
  const events = freshEvents(() => {
    answers.push(Promise.withResolvers());
    return answers.at(-1)!.promise;
  }, moved);
  const push = (recordType: string) => events.push([{ recordType }]);
  const error = rejectionMessage(Rejection.OtherProducer);
  const collided = { id: {}, status: AckStatus.Rejected, error };
  const first = Promise.allSettled(["a", "b", "c", "d"].map(push));
  await nextTurn();
  answers[3]!.resolve([collided]);
  await nextTurn();
  const later = push("e");
  answers[2]!.resolve([accepted]);
  answers[1]!.resolve([collided]);
  await nextTurn();
  assertEquals(moved, []);
  answers[0]!.reject(new Error("refused"));
  await Promise.all([first, later]);
  assertEquals(moved, ["b", "d", "e"]);
});

Deno.test("settled pushes leave nothing behind an open one", async () => {
  await using child = new Child(
    new URL("../fixtures/clients/fresh_pushes.ts", import.meta.url),
  );
  assertLess(Number(await child.line()), 16);
});
