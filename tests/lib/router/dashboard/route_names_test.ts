import { assertEquals } from "@std/assert";
import { Query } from "../../../../lib/router/dashboard/query.ts";
import {
  isRoute,
  refusalOf,
  type Route,
} from "../../../../lib/router/dashboard/route_names.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

Deno.test("refusalOf() checks the names of a route or a view, and refuses an unknown view", () => {
  const presentIds = (id: string) => id === "shop-sold" ? ["zebra"] : [];
  const reach = reachOf("shop*", { presentIds });
  const cases: readonly (readonly [Route, string, string?])[] = [
    ["POST /api/pause", "pipeline=shop"],
    ["POST /api/pause", "pipeline=zebra&pipeline=shop", 'names "zebra"'],
    ["POST /api/pause", "pipeline=shop-sold", 'names "shop-sold"'],
    ["POST /api/discard", "", 'leaves "pipeline" empty'],
    ["GET /api/letters", ""],
    ["GET /api/letters", "pipeline=zebra", 'names "zebra"'],
    ["GET /api/live", ""],
    ["GET /api/live", "view=source&source=shop/in"],
    ["GET /api/live", "view=source&source=zebra/in", 'names "zebra/in"'],
    ["GET /api/live", "view=constructor", "is not open to it"],
  ];
  for (const [route, search, why] of cases) {
    const refusal = refusalOf(route, new Query(search), reach);
    assertEquals(refusal, why && `the call ${why}`, `${route}?${search}`);
  }
});

Deno.test("isRoute() knows only the routes with a row", () => {
  const texts = ["GET /api/live", "POST /api/live", "constructor"];
  assertEquals(texts.map(isRoute), [true, false, false]);
});
