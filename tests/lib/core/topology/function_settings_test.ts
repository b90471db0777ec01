import { assertEquals } from "@std/assert";
import { referencesIn } from "../../../../lib/connectors/shared/secrets/secret_references.ts";
import { Faults } from "../../../../lib/core/topology/faults.ts";
import {
  functionSettings,
  pollSettings,
} from "../../../../lib/core/topology/function_settings.ts";
import type { FunctionConfig } from "../../../../proto/messages/router.ts";
import { decodedConfig } from "../../../fixtures/flow/pipelines.ts";

function read(given: Partial<FunctionConfig>) {
  const faults = new Faults();
  const config = { code: "x", memoryMib: 0, ...given };
  const { network } = functionSettings(config, "f", faults);
  return { network, fields: faults.list().map(({ field }) => field) };
}

Deno.test("functionSettings() gives each host one port", () => {
  assertEquals(read({ hosts: ["API.example.com", "a:80", "[::1]:8080"] }), {
    network: {
      hosts: ["api.example.com:443", "a:80", "[::1]:8080"],
      concurrency: 1,
      rate: 0,
    },
    fields: [],
  });
});

Deno.test("functionSettings() refuses hosts that are no single address, and limits without hosts", () => {
  const hosts = ["", "*", "*.a", "a,b", "a\uff0cb", "a:0", "a/8", "https://a"];
  assertEquals(
    read({ hosts, concurrency: 1001, rate: -1 }).fields,
    [...hosts.map((_, at) => `f.hosts[${at}]`), "f.concurrency", "f.rate"],
  );
  assertEquals(read({ concurrency: 2, rate: 1 }).fields, [
    "f.concurrency",
    "f.rate",
  ]);
});

Deno.test("pollSettings() has the references of config but not of the code, and checks the interval", () => {
  const faults = new Faults();
  const [stage] = decodedConfig({
    stages: [{
      function: { code: '"${env:A}"', every: {}, concurrency: 2 },
      config: { token: "${env:B}" },
    }],
  }).stages;
  const { options } = pollSettings(stage!, "f", faults);
  assertEquals(referencesIn(options).map(({ name }) => name), ["B"]);
  assertEquals(faults.list().map(({ field }) => field), [
    "f.concurrency",
    "f.every",
  ]);
});
