import { assert, assertEquals } from "@std/assert";
import {
  allPairs,
  drawSeasons,
  pairsOfLine,
  seasonsToMeetAll,
} from "./pairs.ts";

Deno.test("the first seasons of a strict run meet each pair of a feature and a step", () => {
  assert(allPairs.has("dedupe + reset-only"));
  assert(!allPairs.has("three routers + edit-buffer"));
  let missed = allPairs;
  for (const { place, lines } of drawSeasons(1).take(seasonsToMeetAll)) {
    for (const it of lines) missed = missed.difference(pairsOfLine(place, it));
  }
  assertEquals([...missed], []);
});
