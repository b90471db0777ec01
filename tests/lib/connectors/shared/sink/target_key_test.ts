import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import {
  notedParts,
  TargetKeyNote,
} from "../../../../../lib/connectors/shared/sink/target_key.ts";
import { stageOf } from "../../../../fixtures/drivers/direct_stage.ts";

function noteWith(reach: () => Promise<void> = () => Promise.resolve()) {
  const saved: string[] = [];
  const memory = {
    load: () => reach().then(() => saved.at(-1)),
    save: (_: string, text: string) => Promise.resolve(void saved.push(text)),
  };
  const keys = new TargetKeyNote(memory, stageOf().log, "{}");
  return { keys, saved, parts: () => notedParts(saved.at(-1), "{}") };
}

Deno.test("the key of a stage joins those of its targets, and ends with its options", async () => {
  const { keys, saved, parts } = noteWith();
  await keys.note([], "log");
  await keys.note([], "other log");
  assertEquals([saved.length, parts()], [1, []]);
  await keys.note(["json.id"], "orders");
  await keys.note(["json.a", "json.id"], "items");
  await keys.note([], "log");
  assertEquals(parts(), ["json.a", "json.id"]);
  assertEquals(notedParts(saved.at(-1), '{"table":"b"}'), undefined);
  await keys.note(undefined, "log");
  assertEquals(parts(), undefined);
});

Deno.test("writes go on while the cluster cannot store a key, and a later write stores it", async () => {
  const outage = Promise.withResolvers<void>();
  let answer = outage.promise;
  const { keys, parts } = noteWith(() => answer);
  await keys.note(["key"]);
  const second = keys.note(["key"]).then(() => "did not wait");
  assertEquals(await Promise.race([second, nextTurn()]), "did not wait");
  outage.reject(new Error("no majority"));
  await nextTurn();
  assertEquals(parts(), undefined);
  answer = Promise.resolve();
  await keys.note(["key"]);
  await nextTurn();
  assertEquals(parts(), ["key"]);
});
