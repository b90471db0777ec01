import { assert, assertEquals } from "@std/assert";
import type { ListedObject } from "../../../../lib/connectors/s3/bucket.ts";
import {
  ObjectCursor,
  objectsRememberedMax,
  versionOf,
} from "../../../../lib/connectors/s3/object_cursor.ts";

const object = (key: unknown, modifiedMs: number) => ({
  key: `${key}`,
  etag: "e",
  size: 1,
  modifiedMs,
});
const objects = Array.from(
  { length: objectsRememberedMax + 100 },
  (_, at) => object(at, 1_000 + at),
);

/** Lists twice, as the source does after a restart. */
function restart(text: string, listed: readonly ListedObject[], scope = "a") {
  const cursor = new ObjectCursor([scope], text);
  for (const each of listed) cursor.see(each);
  const { lost, warnings: { unproven } } = cursor.endListing();
  return { unread: listed.filter((each) => cursor.see(each)), lost, unproven };
}

Deno.test("ObjectCursor stays small, and finds objects with old times", () => {
  const cursor = new ObjectCursor(["a"]);
  for (const each of objects) cursor.markRead(each);
  assert(cursor.text.split(",").length <= objectsRememberedMax);
  const late = [object("a", 5), object("b", 1_005), object("c", 3_000)];
  assertEquals(restart(cursor.text, [...objects, ...late]), {
    unread: late,
    lost: [],
    unproven: 0,
  });
  assertEquals(restart(cursor.text, objects, "b").unread, objects);
});

Deno.test("ObjectCursor keeps skipped and begun objects unread, and notices their loss", () => {
  const cursor = new ObjectCursor(["a"]);
  const skipped = object("skipped", 1_001), begun = object("begun", 1_002);
  assert(cursor.skip(skipped));
  for (const each of objects) cursor.markRead(each);
  const text = cursor.textsIn(versionOf(begun))({ byte: 2, line: 1 });
  assertEquals(restart(text, [skipped, begun, ...objects]).unread, [
    skipped,
    begun,
  ]);
  assertEquals(restart(text, objects).lost, [skipped, begun].map(versionOf));
});

Deno.test("ObjectCursor continues from a cursor without spans, and finds no gap", () => {
  const [scope] = new ObjectCursor(["a"]).text.split(" ");
  const text = `${scope} 1002 ${versionOf(objects[3]!)}`;
  assertEquals(restart(text, objects.slice(0, 5)), {
    unread: [objects[4]!],
    lost: [],
    unproven: 0,
  });
});
