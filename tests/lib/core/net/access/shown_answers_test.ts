import { assertEquals, assertThrows } from "@std/assert";
import * as shown from "../../../../../lib/core/net/access/shown_answers.ts";
import { reachOf } from "../../../../fixtures/net/team_tokens.ts";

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

Deno.test("watermarks() leaves out a global watermark of another team", () => {
  const [own, other] = ["shop", "hr"].map((sourceId) =>
    ({ sourceId, partition: 1 }) as never
  );
  assertEquals<unknown>(
    shown.watermarks(
      { watermarks: [own!, other!], globalWatermark: other },
      reach,
    ),
    { watermarks: [own], globalWatermark: undefined },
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

Deno.test("cluster() and disabled() name no pipeline and no sidecar of another team", () => {
  const nodes = [{
    nodeId: 2n,
    note: "stays, because only it has 1 dead letter of zebra",
  }];
  const wayBack = {
    reason: 'that release lacks a setting of pipeline "zebra"',
  };
  const status = shown.cluster({ nodes, wayBack });
  assertEquals(Deno.inspect(status).match(/zebra/), null);

  const places = [
    "router 1 at a:1",
    "sidecar shop at b:1",
    "sidecar hr at c:1",
  ];
  const answer = { pending: places.map((place) => ({ place })) };
  assertEquals(
    shown.disabled(answer, reach).pending.map(({ place }) => place),
    ["router 1 at a:1", "sidecar shop at b:1", "sidecar (hidden)"],
  );
});
