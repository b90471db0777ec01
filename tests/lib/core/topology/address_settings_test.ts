import { assertEquals, assertThrows } from "@std/assert";
import { generated, logged, planFrom } from "../../../fixtures/flow/plans.ts";

const planWith = (stage: string) =>
  planFrom({ in: generated, work: stage, out: logged });

Deno.test("an address follows its replicas by default, and a name only with parallelism auto", () => {
  for (
    const [stage, ...expected] of [
      [
        'transform: { url: "http://a" }',
        "p/work",
        true,
        "least_connections",
      ],
      [
        'transform: { url: "http://a", name: b, load_balance: round_robin }, parallelism: 1',
        "b",
        undefined,
        "round_robin",
      ],
      [
        'lookup: { url: "http://a", key_fields: [id] }',
        "p/work",
        true,
        "least_connections",
      ],
      [
        'lookup_service: { url: "${env:A}" }, lookup: { key_fields: [id] }',
        "p/work",
        true,
        "least_connections",
      ],
      ["transform: a, parallelism: auto", "a", true, "least_connections"],
      ["transform: a", "a", undefined, "round_robin"],
    ] as const
  ) {
    const { faults, pipeline } = planWith(stage);
    assertEquals(faults, []);
    const { selector, followsReplicas } = pipeline!.stages[1]!;
    assertEquals([
      selector.serviceName,
      followsReplicas,
      selector.loadBalance,
    ], expected);
  }
});

Deno.test("parallelism auto needs replicas, and an address takes no selector", () => {
  for (
    const [stage, field] of [
      ['function: "export default (r) => r", parallelism: auto', "parallelism"],
      ["transform: a, parallelism: 2, auto_parallelism: true", "parallelism"],
      [
        'transform: { url: "http://a" }, service_selector: { group_id: b }',
        "service_selector",
      ],
    ] as const
  ) {
    assertEquals(planWith(stage).faults.map((each) => each.field), [
      `stages[1].${field}`,
    ]);
  }
});

Deno.test("the short form of an address takes no long form beside it", () => {
  for (const twin of ['address: { url: "http://b" }', "stage_type: sink"]) {
    assertThrows(
      () => planWith(`transform: { url: "http://a" }, ${twin}`),
      Error,
      "cannot read",
    );
  }
});
