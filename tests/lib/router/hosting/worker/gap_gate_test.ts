import { assertEquals } from "@std/assert";
import type {
  Reader,
  ReadGap,
} from "../../../../../lib/connectors/shared/contract/contract.ts";
import { gatedEvents } from "../../../../../lib/router/hosting/worker/gap_gate.ts";

const gap: ReadGap = { kind: "gap", id: "1", what: "lost" };

/** The events of the read, and each question whether it may go on. */
async function stepsOf(read: Reader["read"]): Promise<string> {
  const steps: string[] = [];
  let hadGap = false;
  const start = {
    partition: 0,
    cursor: undefined,
    signal: new AbortController().signal,
  };
  const events = gatedEvents({ read }, start, {
    keep: () => Promise.resolve(void (hadGap = true)),
    pass: () => {
      steps.push("pass?");
      return Promise.resolve(hadGap);
    },
  });
  for await (const { kind } of events) steps.push(kind);
  return steps.join(" ");
}

Deno.test("gatedEvents() asks before each event behind a gap, which a restore can open again", async () => {
  assertEquals(
    await stepsOf(async function* ({ keepGap }) {
      yield { kind: "idle" };
      yield gap;
      yield { kind: "idle" };
      await keepGap!(gap);
      yield { kind: "progress", cursor: "before the stored gap" };
      yield gap;
    }),
    "pass? idle gap pass? pass? idle progress gap pass?",
  );
});
