import { assertEquals } from "@std/assert";
import { oldValuesOf } from "../../../../../lib/connectors/shared/sink/key_updates.ts";

Deno.test("a row moves only if names and values show its old key", () => {
  const update = {
    oldKey: '{"order":1,"line":2}',
    newKey: '{"order":1,"line":1}',
  };
  const cases = [
    [{ line: 1, Order: "1" }, [2, 1]],
    [{ key: update.newKey }, [update.oldKey]],
    [{ order: 1 }, undefined],
    [{ order: 1, line: 2 }, undefined],
    [{ order: 1, line: 1, at: "10:00" }, undefined],
    [{ mail: "ada@example.com" }, undefined],
    [{ a: 1, b: 1 }, "unknown"],
    [{ line: 1 }, "unknown"],
    [{ order: 1, line: "L1" }, "unknown"],
  ] as const;
  for (const [key, expected] of cases) {
    const parts = Object.entries(key).map(([name, value]) => ({
      names: [name],
      value,
    }));
    assertEquals(oldValuesOf(update, parts), expected, JSON.stringify(key));
  }
  const noJson = { oldKey: "{", newKey: "1" };
  assertEquals(oldValuesOf(noJson, [{ names: [], value: 1 }]), undefined);
});
