import { assertEquals, assertRejects } from "@std/assert";
import type { Reader } from "../../../../lib/connector/contract.ts";
import {
  gatedEvents,
  type SourceGaps,
} from "../../../../lib/connector/host/gap_gate.ts";

async function read(steps: string[], keep: SourceGaps["keep"]): Promise<void> {
  const reader: Reader = {
    async *read() {
      steps.push("read");
      yield { kind: "gap", id: "1", what: "Two messages" };
      steps.push("read on");
      yield { kind: "progress", cursor: "3" };
    },
  };
  const { signal } = new AbortController();
  const pass = () => Promise.resolve(void steps.push("pass"));
  const start = { partition: 0, cursor: "0", signal };
  for await (const { kind } of gatedEvents(reader, start, { keep, pass })) {
    steps.push(kind);
  }
}

Deno.test("gatedEvents() asks the driver only when its gaps are stored and passed", async () => {
  const steps: string[] = [];
  await read(steps, () => Promise.resolve(void steps.push("keep")));
  assertEquals(steps.join(), "pass,read,keep,gap,pass,read on,progress");
});

Deno.test("gatedEvents() ends at a gap that cannot be stored", async () => {
  const steps: string[] = [];
  await assertRejects(() => read(steps, () => Promise.reject(new Error())));
  assertEquals(steps.join(), "pass,read");
});
