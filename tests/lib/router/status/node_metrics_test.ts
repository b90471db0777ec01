import { assertEquals } from "@std/assert";
import { numbers } from "../../../../lib/core/monitoring/exposition.ts";
import { nodeMetrics } from "../../../../lib/router/status/node_metrics.ts";

function metricsOf(lead: number): Record<string, number> {
  const members = [false, true, false, false].map((removed) => ({ removed }));
  const cluster = { role: { lead }, members, appliedIndex: 70 };
  return Object.fromEntries(
    numbers([() => nodeMetrics(2, cluster, { count: 4, bytes: 900 })]),
  );
}

Deno.test("nodeMetrics() includes the leader, and the sizes of the stored state", () => {
  assertEquals(metricsOf(2), {
    conveyor_leader_known: 1,
    conveyor_leads: 1,
    conveyor_members: 3,
    conveyor_applied_index: 70,
    conveyor_dead_letters: 4,
    conveyor_dead_letter_bytes: 900,
  });
  assertEquals(metricsOf(1).conveyor_leads, 0);
  assertEquals(metricsOf(0).conveyor_leader_known, 0);
});
