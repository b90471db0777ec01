import { assertEquals } from "@std/assert";
import {
  classKeyOf,
  isFilteredAt,
  responseAt,
  textFieldsIn,
} from "../../../../../lib/core/net/access/answer_words.ts";
import { ownerNeeds } from "../../../../../lib/core/net/access/owner_methods.ts";
import { isShownWhole } from "../../../../../lib/core/net/access/service_words.ts";
import { textClasses } from "../../../../../lib/core/net/access/text_classes.ts";
import { servedPaths } from "../../../../fixtures/net/role_tokens.ts";

/** Their callers act as routers or sidecars, which get records and pipelines. Only tokens keep others from that. */
const ofProcesses =
  /\.(Founding|RaftTransport|SidecarCoordinator|PodServices)\/|\/(ReceiveRecords|GetGroupCalls|GetSourceNeeds)$/;

/** The methods that a router without tokens serves to a stranger. */
const ofStrangers = servedPaths().filter((path) =>
  !["always", "for routers"].includes(ownerNeeds.get(path)!) &&
  !ofProcesses.test(path)
);

function keysAt(paths: readonly string[]): Set<string> {
  return new Set(
    paths.flatMap((path) => textFieldsIn(responseAt(path))).map(classKeyOf),
  );
}

Deno.test("each text that a viewer, a source, a service or a stranger can get has a class", () => {
  const keys = keysAt([...servedPaths().filter(isFilteredAt), ...ofStrangers]);
  assertEquals(
    [...keys.difference(textClasses)],
    [],
    "Give these fields a class in lib/core/net/access/text_classes.ts",
  );
  assertEquals([...textClasses.keys()].filter((key) => !keys.has(key)), []);
});

Deno.test("a router without tokens filters each answer that has a foreign text", () => {
  const unfiltered = ofStrangers.filter((path) =>
    !["for secrets", "for errors"].includes(ownerNeeds.get(path)!)
  );
  const foreign = [...keysAt(unfiltered)]
    .filter((key) => !isShownWhole(textClasses.get(key)));
  assertEquals(foreign, []);
});
