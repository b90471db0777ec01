import { assertEquals } from "@std/assert";
import {
  historiesMax,
  type Report,
  Traffic,
} from "../../../../lib/router/dashboard/traffic.ts";
import { idleStatus } from "../../../../lib/router/handlers/stage_status.ts";

const stages = new Map([["in", "orders"], ["constructor", ""]]);

function report(records: number, id = "p"): Report {
  const status = { ...idleStatus, recordsProcessed: BigInt(records) };
  return {
    [id]: {
      stages: { in: status, constructor: { ...status, recordsBuffered: 3n } },
      counts: { in: { latencies: [records], sent: { constructor: records } } },
    },
  };
}

Deno.test("Traffic sums processes, and has no spike when one joins, leaves or restarts", () => {
  const traffic = new Traffic(() => stages);
  const surveys: [reports: Record<string, Report>, rate: number][] = [
    [{ a: {} }, 0],
    [{ a: report(20), b: report(9_000) }, 2],
    [{ a: report(40), b: report(9_040) }, 6],
    [{ a: report(60) }, 2],
    [{ a: report(4), b: report(20_000) }, 0.4],
  ];
  for (const [at, [reports, rate]] of surveys.entries()) {
    // Each survey fills the window of a rate.
    traffic.add(new Map(Object.entries(reports)), at, 10);
    const source = traffic.pipelines.get("p")?.stages.get("in");
    assertEquals(traffic.cluster.figures.rate, rate);
    assertEquals(source?.edgeRates.get("constructor")?.perSecond ?? 0, rate);
  }
  assertEquals(traffic.cluster.figures.waiting, 6);
});

Deno.test("Traffic plots no rate of zero for its first survey", () => {
  const traffic = new Traffic(() => stages);
  for (const n of [1, 2]) traffic.add(new Map([["a", report(100 * n)]]), n, 10);
  assertEquals(traffic.cluster.trend.points.map(({ rate }) => rate), [10]);
});

Deno.test("Traffic bounds its histories, and forgets deleted pipelines", () => {
  let exists = true;
  const traffic = new Traffic(() => exists ? stages : undefined);
  const reports = new Map(
    Array.from({ length: historiesMax }, (_, n) => [`${n}`, report(1, `${n}`)]),
  );
  traffic.add(reports, 1, 2);
  const all = [...traffic.pipelines.values()].flatMap((
    each,
  ) => [each, ...each.stages.values()]);
  assertEquals(
    [traffic.cluster, ...all].filter((each) => each.hasHistory).length,
    historiesMax,
  );
  exists = false;
  traffic.add(reports, 2, 2);
  assertEquals(traffic.pipelines.size, 0);
});
