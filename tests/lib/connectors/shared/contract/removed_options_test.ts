import { assertEquals } from "@std/assert";
import { kafka } from "../../../../../lib/connectors/kafka/definition.ts";
import { redis } from "../../../../../lib/connectors/redis/definition.ts";
import { readDefined } from "../../../../../lib/connectors/shared/contract/defined_options.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";

Deno.test("a removed option is refused", () => {
  for (
    const [connector, given] of [
      [kafka, { brokers: ["127.0.0.1:1"], topic: "a" }],
      [redis, { url: "redis://127.0.0.1:1", stream: "a" }],
    ]
  ) {
    const faultsOf = (more) => {
      const faults = new Faults(), { name } = connector;
      const options = JSON.stringify({ ...given, ...more });
      readDefined(connector, { name, role: "source", options }, "in", faults);
      return faults.withoutValues().map(({ field, description }) =>
        `${field} ${description.split(":")[0]}`
      );
    };
    const removed = { repeated_names: "last" };
    assertEquals(faultsOf(removed), [
      `in.${connector.name}.repeated_names must be removed`,
    ]);
    assertEquals(faultsOf({}), []);
  }
});
