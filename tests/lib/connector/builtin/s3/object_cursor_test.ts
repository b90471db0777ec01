import { assert, assertEquals } from "@std/assert";
import { ObjectCursor } from "../../../../../lib/connector/builtin/s3/object_cursor.ts";
import {
  objectsRemembered,
  objectsRememberedMax,
} from "../../../../../lib/connector/limits.ts";

Deno.test("ObjectCursor stays small, and finds late objects and those of the same time", () => {
  const object = (key: unknown, modifiedMs: number) => ({
    key: `${key}`,
    etag: "e",
    size: 1,
    modifiedMs,
  });
  const objects = Array.from(
    { length: objectsRememberedMax + 100 },
    (_, at) => object(at, 1_000),
  );
  objects.push(object("new", 3_000));
  const cursor = new ObjectCursor(["a"]);
  for (const each of objects) {
    assert(cursor.isUnread(each));
    cursor.markRead(each);
  }
  assertEquals(cursor.text.split(",").length, objectsRemembered);
  const restored = new ObjectCursor(["a"], cursor.text);
  assertEquals(objects.filter((each) => restored.isUnread(each)), []);
  assert(restored.isUnread(object("late", 2_000)));
  assert(new ObjectCursor(["b"], cursor.text).isUnread(objects[0]!));
});
