/** A pipeline of split `otlp` records, and its requests. */
import { assertEquals } from "@std/assert";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import type { Signal } from "../../../lib/connectors/otlp/definition.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { otlpRequest } from "../../fixtures/formats/otlp_samples.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

export const logs = (...logRecords: object[]) =>
  otlpRequest("Logs", { logRecords });

/** A router that passes split records through a function. `post` resolves when they are settled. */
export async function through(code: string, url: string) {
  const router = await HostedRouter.start();
  const port = freePort();
  const post = async (signal: Signal, request: object) => {
    const answer = await fetch(`http://127.0.0.1:${port}/v1/${signal}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(request),
    });
    return `${answer.status} ${await answer.text()}`;
  };
  return Object.assign(router, {
    post: async (signal: Signal, request: object) =>
      assertEquals(await post(signal, request), "200 {}"),
    async begin() {
      const warnings = await router.apply(`id: telemetry
enabled: true
stages:
  - { id: in, connector: { otlp: { listen: "127.0.0.1:${port}", protocol: http, split: true } } }
  - { id: change, function: ${JSON.stringify(code)} }
  - id: out
    connector: { otlp: { url: "${url}", protocol: http/protobuf } }
    on_error: dead_letter
    retry: { initial_backoff: 1ms, max_backoff: 5ms }
edges: [in -> change -> out]`);
      assertEquals(warnings, "");
      await until(() => post("logs", {}).then(() => true, () => false));
    },
    async letters() {
      await using client = await DeadLetterClient.connect(router.url);
      const all = await Array.fromAsync(
        client.list({ pipelineId: "telemetry" }),
      );
      return all.map(({ record, errorMessage }) =>
        `${/line\D*(\d+)/.exec(textOf(record!.payload))?.[1]}: ${errorMessage}`
      ).sort();
    },
  });
}
