import { assertEquals } from "@std/assert";
import { shownConfig } from "../../../../lib/pipelines/plan/shown_config.ts";
import { ErrorPolicy } from "../../../../proto/messages/router.ts";
import { linePlan } from "../../../fixtures/state/stored_plans.ts";

Deno.test("shownConfig() shows old options in the form that apply takes", () => {
  const kafka = { brokers: ["127.0.0.1:1"], topic: "a" };
  const sqlite = { path: "a.db", table: "t", unknown_fields: "ignore" };
  const { config } = linePlan("p", [
    { connector: { kafka } },
    { transform: "t" },
    { connector: { sqlite } },
  ]);
  const stored = structuredClone(config);
  const [source, work, sink] = stored.stages;
  source.connector.options = JSON.stringify({
    ...kafka,
    repeated_names: "last",
  });
  work.onError = ErrorPolicy.Test;
  sink.connector.options = JSON.stringify({
    ...sqlite,
    unknown_fields: "warn",
  });
  assertEquals(shownConfig(stored), config);
});
