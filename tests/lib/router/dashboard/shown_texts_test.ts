import { assertEquals, assertStrictEquals } from "@std/assert";
import { shownTexts } from "../../../../lib/router/dashboard/shown_texts.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

const reach = reachOf("shop*");

Deno.test("shownTexts() hides foreign names in each text, but not in a user's data", () => {
  const text = 'service "zebra"', hidden = 'service "*****"';
  const data = {
    payload: text,
    fields: [["key", text]],
    count: 1,
    p50Ms: null,
  };
  const answer = { rows: [{ newField: text, ...data }], warnings: [text] };
  assertEquals(shownTexts(answer, reach), {
    rows: [{ newField: hidden, ...data }],
    warnings: [hidden],
  });
  assertStrictEquals(shownTexts(answer, undefined), answer);
});

Deno.test("shownTexts() hides a foreign sidecar that has left", () => {
  const places = ["router 1", "sidecar shop-1", "sidecar gone"];
  assertEquals(shownTexts({ places, place: places[2] }, reach), {
    places: ["router 1", "sidecar shop-1", "sidecar (hidden)"],
    place: "sidecar (hidden)",
  });
});

Deno.test("shownTexts() hides the foreign readers in an advised command", () => {
  assertEquals(
    shownTexts(
      "together: conveyor enable shop zebra 'a zebra'\\''s' shop-2",
      reach,
    ),
    "together: conveyor enable shop ***** ************** shop-2",
  );
});
