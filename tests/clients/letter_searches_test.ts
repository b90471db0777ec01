import { assertEquals, assertRejects } from "@std/assert";
import { exactAnswers } from "../../clients/letter_searches.ts";

const groups = [{ deadLetterIds: ["a"] }];

function read(query: object, ...answers: object[]) {
  return Array.fromAsync(exactAnswers(query, ReadableStream.from(answers)));
}

Deno.test("exactAnswers() passes on only answers that repeat the condition", async () => {
  const where = "record.json.id == 7";
  assertEquals(await read({ where }, { groups, where }), [{ groups, where }]);
  assertEquals(await read({}, { groups }), [{ groups }]);
  // The router has ignored it, or the router in between has dropped it.
  for (const answers of [[], [{ groups }], [{ groups, where: "" }]]) {
    await assertRejects(() => read({ where }, ...answers), Error, "Upgrade");
  }
  await assertRejects(() => read({ text: "a" }, { groups }), Error, "Upgrade");
});
