import { assertEquals, assertThrows } from "@std/assert";
import * as shown from "../../../../lib/net/access/shown_answers.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

const reach = reachOf("shop*");

Deno.test("showsSeries() shows a team's own series and the health of the router, and hides unknown labels", () => {
  const own = [
    "up",
    'a{pipeline="shop",stage="x"}',
    'a{service="shop",url="x"}',
    'a{kind="no_leader",pipeline="",stage=""}',
  ];
  const others = [
    'a{pipeline="hr",stage="shop"}',
    'a{pipeline="hr\\",pipeline=\\"shop"}',
    'a{service="hr"}',
    'a{source="shop"}',
  ];
  const all = [...own, ...others];
  assertEquals(all.filter((each) => shown.showsSeries(each, reach)), own);
});

Deno.test("watermarks() keeps the time of the global watermark, but not its source", () => {
  const [own, other] = ["shop", "hr"].map((sourceId) =>
    ({ sourceId, partition: 1 }) as never
  );
  assertEquals<unknown>(
    shown.watermarks(
      { watermarks: [own!, other!], globalWatermark: other },
      reach,
    ),
    { watermarks: [own], globalWatermark: { sourceId: "", partition: 1 } },
  );
});

Deno.test("services() leaves out the services of others, and hides their sidecars", () => {
  const services = [["shop", "hr-1"], ["hr", "shop-1"]].map((
    [name, sidecarId],
  ) => ({ identity: { name }, pod: { sidecarId } }));
  assertEquals<unknown>(shown.services({ services } as never, reach), {
    services: [{ identity: { name: "shop" }, pod: { sidecarId: "(hidden)" } }],
  });
});

Deno.test("deadLetter() does not find a letter of another team", () => {
  const letter = { deadLetterId: "7", pipelineId: "hr" } as never;
  assertThrows(() => shown.deadLetter(letter, reach), Error, "Cannot find");
});
