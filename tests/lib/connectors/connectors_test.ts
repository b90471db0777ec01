import { assertEquals, assertMatch } from "@std/assert";
import {
  builtins,
  connectorNamed,
} from "../../../lib/connectors/connectors.ts";
import { Faults } from "../../../lib/core/topology/faults.ts";

const url = "http://127.0.0.1:1";
const validSinks: Readonly<Record<string, object>> = {
  clickhouse: { url, table: "a" },
  elasticsearch: { url, index: "a" },
  http: { url },
  nats: { servers: ["127.0.0.1:1"], subject: "a" },
  otlp: { url },
  postgres: { url: "postgres://127.0.0.1", table: "a" },
  redis: { url: "redis://127.0.0.1", stream: "a" },
  s3: {
    endpoint: url,
    bucket: "shop",
    access_key_id: "a",
    secret_access_key: "b",
  },
};

function assertRefused(
  sinks: readonly string[],
  given: object,
  says: RegExp,
): void {
  for (const name of sinks) {
    const faults = new Faults();
    connectorNamed(name)!.sink!.options.read(
      { ...validSinks[name], ...given },
      name,
      faults,
    );
    assertMatch(JSON.stringify(faults.list()), says);
  }
}

Deno.test("connectors refuse tls with a URL that has no TLS", () => {
  assertRefused(["clickhouse", "elasticsearch", "http", "otlp", "s3"], {
    tls: {},
  }, /begins with https/);
});

Deno.test("connectors refuse a password without a user", () => {
  assertRefused(["clickhouse", "elasticsearch", "http", "nats"], {
    password: "a",
  }, /needs .*username/);
});

Deno.test("connectors refuse an empty mapping of fields", () => {
  assertRefused(
    ["clickhouse", "postgres"],
    { columns: {} },
    /at least one name/,
  );
  assertRefused(["redis"], { fields: {} }, /at least one name/);
});

Deno.test("Each source without a port has on_gap, and so has the buffer in both roles", () => {
  const faultsOf = (name: string, role: "source" | "sink", on_gap: string) => {
    const faults = new Faults();
    connectorNamed(name)![role]!.options.read({ on_gap }, name, faults);
    return faults.list().filter(({ field }) => field.endsWith("on_gap")).length;
  };
  for (const { name, source } of builtins) {
    if (!source) continue;
    const listens = "listen" in source.options.type.fields;
    assertEquals(faultsOf(name, "source", "stop"), Number(listens), name);
    assertEquals(faultsOf(name, "source", "skip"), 1, name);
  }
  assertEquals(faultsOf("jetstream", "sink", "stop"), 0);
  assertEquals(faultsOf("kafka", "sink", "stop"), 1);
});

Deno.test("otlp refuses a URL with a path for gRPC", () => {
  assertRefused(["otlp"], { url: `${url}/v1/logs` }, /http\/protobuf/);
});
