import { assertEquals } from "@std/assert";
import { relatedNames, relatedStep } from "../../../../../lib/base/related.ts";
import {
  sentenceFor,
  shownSentence,
  withheldSentence,
} from "../../../../../lib/core/net/access/shown_sentences.ts";
import { reachOf } from "../../../../fixtures/net/team_tokens.ts";

const reach = reachOf("shop*");

Deno.test("sentenceFor() adds the names in reach, and advises only a whole command", () => {
  const sidecars = [relatedNames("sidecar", ["shop-1", "hr-1"])];
  assertEquals(
    sentenceFor("down", sidecars),
    'down (sidecar "shop-1", sidecar "hr-1")',
  );
  assertEquals(sentenceFor("down", sidecars, reach), 'down (sidecar "shop-1")');

  const step = relatedStep("disable --leave");
  const told = (...names) =>
    sentenceFor(
      step,
      [relatedNames("pipeline", names, "disable --leave")],
      reach,
    );
  assertEquals(
    told("shop", "shop $&"),
    `run "conveyor disable shop 'shop $&' --leave"`,
  );
  assertEquals(told("shop", "hr"), "ask an operator whose token reaches them");
});

Deno.test("shownSentence() never changes the text of a service", () => {
  const texts = [
    'unknown pipeline "nightly"',
    'sidecar hr-1 and service "hr" are away: run "conveyor enable hr"',
    "it stays, because only it has 2 keys",
  ];
  assertEquals(texts.map((text) => shownSentence(text, reach)), texts);
});

Deno.test("shownSentence() withholds what a stored text says about others", () => {
  const ofOne = [
    'UNAVAILABLE: In the pod of sidecar "NAME": no answer',
    'Cannot pass the call through sidecar "NAME": no answer',
    'Service "shop" at "http://a" of sidecar "NAME" is not in this pod',
    'source "shop" is not a service of sidecar "NAME": add "shop=source" to LOCAL_SERVICES',
    'UNAVAILABLE: the sink "shop" of sidecar "NAME" lacks the labels',
    'the sink "shop" is behind sidecar "NAME", which passes no calls',
    'partition 1 of group "shop" belongs to "NAME", which is unhealthy',
    'partition 1 of group "shop" waits for "NAME" to release it',
    'partition 1 of group "shop" waits for the last call to "NAME"',
    'Cannot call service "shop" at "http://a": service "NAME" has that address now',
    'The stage cannot work (UNAVAILABLE, service "shop", service "NAME")',
    'Cannot use replication slot "a": it belongs to Conveyor pipeline "NAME". Only for',
    'it belongs to pipeline "NAME"; choose a new name, and the router creates the stream',
    'Cannot mirror table "a" to "b": stage NAME/out keeps the copy of "c" there',
  ];
  const ofSeveral = [
    "no working replica has all partitions of: shop, NAME",
    'Start it. If its work is done, run "conveyor disable shop NAME". If a',
  ];
  for (const form of [...ofOne, ...ofSeveral]) {
    const text = form.replace("NAME", "hr");
    assertEquals(shownSentence(text, reach), withheldSentence, text);
    assertEquals(shownSentence(text, undefined), text);
  }
  const own = ofOne.map((form) => form.replace("NAME", "shop-1"));
  assertEquals(own.map((text) => shownSentence(text, reach)), own);
});
