import { assert, assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { exportSettingsOf } from "../../../../lib/core/traces/export_settings.ts";

/** The names are without "OTEL_". */
function settingsOf(more: Readonly<Record<string, string>>) {
  const set: typeof more = {
    EXPORTER_OTLP_ENDPOINT: "https://127.0.0.1/otlp/",
    ...more,
  };
  return exportSettingsOf((name) => set[name.slice("OTEL_".length)]);
}

Deno.test("exportSettingsOf() leaves tracing off without an endpoint, or if a variable says so", () => {
  assertEquals(settingsOf({ EXPORTER_OTLP_ENDPOINT: " " }), undefined);
  assertEquals(settingsOf({ SDK_DISABLED: "TRUE" }), undefined);
  assertEquals(settingsOf({ TRACES_EXPORTER: "none" }), undefined);
});

Deno.test("exportSettingsOf() reads the standard variables", () => {
  assertEquals(
    settingsOf({
      EXPORTER_OTLP_HEADERS: "Authorization = Basic%20YQ==, team=a",
      RESOURCE_ATTRIBUTES: "service.name=x,zone=b",
      SERVICE_NAME: "edge",
      TRACES_SAMPLER: "traceidratio",
      TRACES_SAMPLER_ARG: "0.25",
    }),
    {
      url: "https://127.0.0.1/otlp/v1/traces",
      isGrpc: false,
      headers: { authorization: "Basic YQ==", team: "a" },
      resource: { "service.name": "edge", zone: "b" },
      sampling: { followsParent: false, ratio: 0.25 },
    },
  );
  assertEquals(settingsOf({})?.sampling, { followsParent: true, ratio: 1 });
  assertEquals(
    settingsOf({ EXPORTER_OTLP_PROTOCOL: "grpc" })?.url,
    "https://127.0.0.1:443",
  );
  const url = "http://127.0.0.1:1/spans";
  assertEquals(settingsOf({ EXPORTER_OTLP_TRACES_ENDPOINT: url })?.url, url);
});

Deno.test("exportSettingsOf() names a wrong variable, and shows no secret", () => {
  const wrong = [
    ["EXPORTER_OTLP_ENDPOINT", "localhost:4318"],
    ["EXPORTER_OTLP_ENDPOINT", "http://me:secret@localhost"],
    ["EXPORTER_OTLP_PROTOCOL", "http/json"],
    ["EXPORTER_OTLP_HEADERS", "secret"],
    ["EXPORTER_OTLP_HEADERS", "key=secret%"],
    ["EXPORTER_OTLP_HEADERS", "key=secret%0Amore"],
    ["TRACES_SAMPLER", "some"],
    ["TRACES_SAMPLER_ARG", "half"],
  ] as const;
  for (const [name, value] of wrong) {
    const { message } = assertThrows(
      () => settingsOf({ TRACES_SAMPLER: "traceidratio", [name]: value }),
      ConveyorError,
      `"OTEL_${name}"`,
    );
    assert(!message.includes("secret"));
  }
});
