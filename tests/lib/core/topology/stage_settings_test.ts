import { assertEquals } from "@std/assert";
import { Faults } from "../../../../lib/core/topology/faults.ts";
import { stageSettings } from "../../../../lib/core/topology/stage_settings.ts";
import type {
  LoadBalanceStrategy,
  Stage,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import { stage } from "../../../fixtures/flow/pipelines.ts";

function faultsOf(of: Stage): string[] {
  const faults = new Faults();
  stageSettings(of, 0, "stages[0]", faults);
  return faults.list().map(({ field, description }) =>
    `${field}: ${description}`
  );
}

function settings(of: Stage): ReturnType<typeof stageSettings> {
  const faults = new Faults();
  const found = stageSettings(of, 3, "stages[3]", faults);
  assertEquals(faults.list(), []);
  return found;
}

const selector = {
  serviceName: "svc",
  groupId: "g",
  labels: { zone: "a" },
  loadBalance: 4,
};

Deno.test("stageSettings() uses the defaults for unset fields", () => {
  assertEquals(settings(stage("t", "transform")), {
    kind: "transform",
    index: 3,
    id: "t",
    selector: {
      serviceName: "t",
      groupId: "",
      labels: new Map(),
      loadBalance: "round_robin",
    },
    parallelism: 1,
    queueRecords: 10_000,
    batch: {
      recordsDue: 500,
      recordsMax: 2_000,
      bytesMax: 1_048_576,
      lingerMs: 0,
    },
    retry: {
      maxAttempts: 4,
      initialBackoffMs: 100,
      maxBackoffMs: 5_000,
      multiplier: 2,
      attemptTimeoutMs: 30_000,
    },
    onUnavailable: "block",
    config: {},
  });
});

Deno.test("stageSettings() returns the fields that are set", () => {
  const found = settings(stage("t", "transform", {
    serviceSelector: selector,
    parallelism: 8,
    onUnavailable: 2,
    config: { a: "b" },
  }));
  assertEquals(found?.selector, {
    serviceName: "svc",
    groupId: "g",
    labels: new Map([["zone", "a"]]),
    loadBalance: "consistent_hash",
  });
  assertEquals([found?.parallelism, found?.onUnavailable], [8, "drop"]);
  assertEquals(found?.kind === "transform" && found.config, { a: "b" });
});

Deno.test("stageSettings() accepts a sink without a service if consumers pull from it", () => {
  const labels = { "conveyor/delivery": "pull" };
  const pulled = settings(stage("s", "sink", {
    serviceSelector: { ...selector, serviceName: "", labels },
  }));
  assertEquals(pulled?.kind === "sink" && pulled.delivery, "pull");
  const pushed = settings(stage("s", "sink"));
  assertEquals(pushed?.kind === "sink" && pushed.delivery, "push");
});

Deno.test("stageSettings() refuses an unknown delivery, and one on a stage that is not a sink", () => {
  const on = (kind: "sink" | "source", value: string): string[] =>
    faultsOf(stage("s", kind, {
      serviceSelector: { ...selector, labels: { "conveyor/delivery": value } },
    }));
  assertEquals(on("sink", "push"), [
    'stages[0].service_selector.labels["conveyor/delivery"]: must be "pull" or not set, found "push"',
  ]);
  assertEquals(on("source", "pull"), [
    'stages[0].service_selector.labels["conveyor/delivery"]: must not be set on a source stage: only the records of a sink stage can be pulled',
  ]);
});

Deno.test("stageSettings() refuses a selector with more labels than a service can have", () => {
  const labels = Object.fromEntries(
    Array.from({ length: 257 }, (_, at) => [`label-${at}`, "x"]),
  );
  assertEquals(
    faultsOf(stage("s", "sink", { serviceSelector: { ...selector, labels } })),
    [
      'stages[0].service_selector.labels: must have at most 256 labels, found "257 labels"',
    ],
  );
});

Deno.test("stageSettings() refuses an unknown stage type, policy or load balancing", () => {
  for (const stageType of [0, 5, -1]) {
    assertEquals(faultsOf({ ...stage("s", "sink"), stageType }), [
      `stages[0].stage_type: must be source, transform, sink or lookup (1 to 4), found ${stageType}`,
    ]);
  }
  assertEquals(
    faultsOf(stage("s", "sink", {
      onUnavailable: 3 as UnavailablePolicy,
      serviceSelector: { ...selector, loadBalance: 9 as LoadBalanceStrategy },
    })),
    [
      "stages[0].service_selector.load_balance: must be a value of its enum, 0 to 5, found 9",
      "stages[0].on_unavailable: must be a value of its enum, 0 to 2, found 3",
    ],
  );
});

Deno.test("stageSettings() refuses settings without an effect on the stage", () => {
  assertEquals(
    faultsOf(stage("s", "sink", {
      config: { a: "b" },
      lookup: {
        keyFields: ["k"],
        outputPrefix: "",
        onMiss: 0,
        cacheEntries: 0,
      },
    })),
    [
      "stages[0].lookup: must not be set on a sink stage",
      "stages[0].config: must be empty on a sink stage: only transforms receive it, found an object",
    ],
  );
});

Deno.test("stageSettings() requires a service", () => {
  for (const serviceSelector of [undefined, { ...selector, serviceName: "" }]) {
    assertEquals(faultsOf(stage("s", "sink", { serviceSelector })), [
      'stages[0].service_selector.service_name: must not be empty, found ""',
    ]);
  }
});

Deno.test("stageSettings() refuses a rate out of range, and on a source", () => {
  assertEquals(
    settings(stage("t", "sink", { rate: Math.fround(0.001) }))!.rate,
    0.001,
  );
  for (const rate of [-1, NaN, Infinity, 0.0001]) {
    assertEquals(faultsOf(stage("t", "sink", { rate })), [
      `stages[0].rate: must be from 0.001 to 10000000 records a second, or 0 for no limit, found ${rate}`,
    ]);
  }
  assertEquals(faultsOf(stage("t", "source", { rate: 1 })).length, 1);
});
