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

Deno.test("ObjectCursor keeps a skipped object unread behind any number of newer ones", () => {
  const object = (ms: number) => ({
    key: `${ms}`,
    etag: "e",
    size: 1,
    modifiedMs: ms,
  });
  const cursor = new ObjectCursor(["a"]);
  assert(cursor.skip(object(1)) && cursor.skip(object(2)));
  for (let ms = 3; ms < objectsRememberedMax + 100; ms++) {
    cursor.markRead(object(ms));
  }
  const unread = ({ text }: ObjectCursor) =>
    [1, 2, 3].filter((ms) =>
      new ObjectCursor(["a"], text).isUnread(object(ms))
    );
  assertEquals(unread(cursor), [1, 2]);
  cursor.markRead(object(1));
  assertEquals(unread(cursor), [2]);
  cursor.keepSkipped([]);
  assertEquals(unread(cursor), []);
});
