import { assertEquals } from "@std/assert";
import { kafkaSource } from "../../../../lib/connectors/kafka/definition.ts";
import {
  cursorOf,
  originOf,
} from "../../../../lib/connectors/kafka/position.ts";
import { cursorsText } from "../../../../lib/connectors/kafka/topic_cursors.ts";

Deno.test("keys need their cursor only if it has an id that was made of the topic's name", () => {
  const nameId = "3fa85f64", id = "6ba7b810-9dad-11d1-80b4-00c04fd430c8";
  const cursorWith = (id: string) =>
    cursorOf(originOf({ id, nameId }, 0, undefined), { epoch: -1, offset: 7 });
  const cursors = [id, nameId].map(cursorWith)
    .flatMap((it) => [it, cursorsText([["a", cursorWith(id)], ["b", it]])]);
  assertEquals(
    cursors.map((it) => kafkaSource.keysNeed!(it) !== undefined),
    [false, false, true, true],
  );
});
