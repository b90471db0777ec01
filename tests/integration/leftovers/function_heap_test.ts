/** No inspector reaches the process of a function. So the function itself returns the snapshots of its heap. */
import { assertEquals } from "@std/assert";
import { hosted, resultsOf } from "../../fixtures/drivers/function_calls.ts";
import { growthOf, heapCensus } from "./census.ts";

const n = 30;

const code = `
import { text } from "node:stream/consumers";
import { getHeapSnapshot } from "node:v8";
const planted = [];
export default async (record) => {
  const { step } = record.json;
  if (step === "heap") return { text: await text(getHeapSnapshot()) };
  if (step === "fail") throw new Error("refused");
  if (step === "drop") return null;
  planted.push({});
  return { json: "passed" };
};`;

const kinds = {
  "a function": {},
  "a function with hosts": { network: { hosts: [], concurrency: 2, rate: 0 } },
};

for (const [kind, settings] of Object.entries(kinds)) {
  Deno.test(`the calls of ${kind} leave nothing in its process`, async () => {
    const it = hosted(code, { ...settings, memoryMib: 1024 }, 600_000);
    let count = 0;
    const call = (...steps: string[]) =>
      resultsOf(it, steps.map((step) => JSON.stringify({ step, count })));
    async function censusAfter(repeats: number) {
      for (; count < repeats; count++) {
        assertEquals((await call("pass", "drop", "fail"))[0], '"passed"');
      }
      const [snapshot] = await call("heap");
      return heapCensus(snapshot!, new Set());
    }
    try {
      // The first snapshot loads modules at its end.
      await call("heap");
      const growth = growthOf(await censusAfter(n), await censusAfter(10 * n));
      assertEquals([...growth].filter(([, by]) => by >= 8 * n), [
        ["Object in variable planted", 9 * n],
      ]);
    } finally {
      await it.close();
    }
  });
}
