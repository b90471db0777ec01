import { assertEquals, assertStrictEquals } from "@std/assert";
import { RateWindow } from "../../../../lib/router/dashboard/rate.ts";
import type { Pipeline, Sidecar } from "../../../../proto/messages/state.ts";
import {
  shownPipelines,
  shownSidecars,
  shownSurvey,
} from "../../../../lib/router/dashboard/shown_parts.ts";
import {
  PipelineTraffic,
  Traffic,
} from "../../../../lib/router/dashboard/traffic.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

const reach = reachOf("shop*");

Deno.test("shownPipelines() decides by the present id of a renamed pipeline", () => {
  const renamed: Record<string, string[]> = {
    old: ["shop"],
    "shop-sold": ["zebra"],
  };
  const list = ["old", "shop-sold", "zebra-2"].map((pipelineId) =>
    ({ pipelineId }) as Pipeline
  );
  const all = {
    list: () => list,
    get: (id: string) => list.find(({ pipelineId }) => pipelineId === id),
  };
  const shown = shownPipelines(
    all,
    reachOf("shop*", { presentIds: (id) => renamed[id] ?? [] }),
  );
  assertEquals(shown.list(), [list[0]]);
  assertEquals(
    [shown.get("old"), shown.get("shop-sold")],
    [list[0], undefined],
  );
  assertStrictEquals(shownPipelines(all, undefined), all);
});

Deno.test("shownSidecars() leaves out foreign sidecars, and the foreign services of the others", () => {
  const sidecar = (sidecarId: string, ...unhealthy: string[]) =>
    ({
      sidecarId,
      services: unhealthy.map((serviceName) => ({ serviceName })),
      unhealthy,
    }) as unknown as Sidecar;
  assertEquals(
    shownSidecars([
      sidecar("shop-1", "shop", "zebra"),
      sidecar("zebra-1", "shop"),
    ], reach),
    [sidecar("shop-1", "shop")],
  );
});

Deno.test("shownSurvey() has only the team's letters and warnings, and the sum of its pipelines", () => {
  const traffic = new Traffic(() => undefined);
  for (const [id, n] of Object.entries({ shop: 1, "shop-2": 2, zebra: 40 })) {
    const series = new PipelineTraffic(true);
    series.addFinished(n, []);
    const window = new RateWindow();
    window.add(1);
    series.endSurvey(window);
    series.addWaiting(n, n);
    series.addLag({ amount: n, unit: "bytes" }, 0);
    series.addPoint(5, 1);
    traffic.pipelines.set(id, series);
  }
  const group = (pipeline: string) => ({
    pipeline,
    stage: "",
    code: "",
    count: 1,
  });
  const survey = {
    traffic,
    routers: new Map(),
    hasAllLetters: false,
    trend: traffic.cluster.trend,
    letters: [group("shop"), group("zebra")],
    missing: ["router 2", "sidecar shop-1", "sidecar zebra-1"],
    warnings: [],
    notices: [
      { text: "a", process: "router 2" },
      { text: "b", process: "sidecar zebra-1", source: "shop" },
      { text: "c", process: "sidecar shop-1", source: "zebra" },
      { text: "d", process: "sidecar shop-1", source: "shop" },
    ],
  };
  const now = { rate: 3, waiting: 3, oldestMs: 2, p50Ms: null, p99Ms: null };
  assertEquals(
    { ...shownSurvey(survey, reach) },
    {
      traffic,
      routers: new Map(),
      hasAllLetters: false,
      trend: {
        now,
        lags: [{ amount: 3, unit: "bytes" }],
        points: [{ atMs: 5, ...now }],
      },
      letters: [group("shop")],
      missing: ["router 2", "sidecar shop-1"],
      warnings: ["a", "d"],
    },
  );
  assertStrictEquals(shownSurvey(survey, undefined), survey);
});
