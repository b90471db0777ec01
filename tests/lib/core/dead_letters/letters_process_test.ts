/** Dead letters in processes that are killed at any moment. */
import { assert, assertEquals } from "@std/assert";
import { marks, openLetters } from "../../../fixtures/flow/letters.ts";
import { Child } from "../../../fixtures/process/child.ts";

const writer = new URL(
  "../../../fixtures/flow/letter_writer.ts",
  import.meta.url,
);

Deno.test("KvDeadLetters keeps each acknowledged dead letter once when its process is killed at any moment", async () => {
  const directory = await Deno.makeTempDir();
  const told = new Map<number, string>();
  let next = 0;
  for (let kill = 1; kill <= 8; kill++) {
    await using child = new Child(writer, directory, `${next}`);
    for (const line of await child.killAfter(kill * 11)) {
      const [what, mark] = line.split(" ") as [string, string];
      told.set(Number(mark), what);
    }
    await using letters = await openLetters(directory);
    const found = await marks(letters);
    assertEquals(found.length, letters.count);
    assertEquals(found, [...new Set(found)]);
    for (const [mark, what] of told) {
      if (what === "kept") assert(found.includes(mark), `${mark} is lost`);
      if (what === "gone") assert(!found.includes(mark), `${mark} is back`);
    }
    assertEquals(await partsOfNobody(directory), 0);
    next = 4 + Math.max(...told.keys(), ...found);
  }
  assert([...told.values()].includes("gone"));
  await Deno.remove(directory, { recursive: true });
});

/** Large records without a dead letter, which would fill the disk. */
async function partsOfNobody(directory: string): Promise<number> {
  using kv = await Deno.openKv(`${directory}/letters.kv`);
  const owners = new Set<unknown>();
  for await (const { key } of kv.list({ prefix: ["d"] })) owners.add(key[1]);
  let orphans = 0;
  for await (const { key } of kv.list({ prefix: ["p"] })) {
    if (!owners.has(key[1])) orphans++;
  }
  return orphans;
}
