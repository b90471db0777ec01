import { assertEquals } from "@std/assert";
import { httpSource } from "../../../../../lib/connectors/http/definition.ts";
import { Signatures } from "../../../../../lib/connectors/http/signatures.ts";
import { driver as http } from "../../../../../lib/connectors/http/source.ts";
import { otlpSource } from "../../../../../lib/connectors/otlp/definition.ts";
import { driver as otlp } from "../../../../../lib/connectors/otlp/source.ts";
import { Backlog } from "../../../../../lib/connectors/shared/contract/backlog.ts";
import type { SourceDriver } from "../../../../../lib/connectors/shared/contract/contract.ts";
import type { Listener } from "../../../../../lib/connectors/shared/contract/listener_contract.ts";
import {
  optionsOf,
  stageOf,
} from "../../../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../../../fixtures/process/free_ports.ts";

const authorization = "Bearer the-token";

/** Sends each request, and checks that the source has counted its key as the reason. */
async function assertReasons<Options extends { listen: string }>(
  driver: SourceDriver<Options>,
  options: Options,
  requests: Record<string, RequestInit & { path?: string }>,
): Promise<void> {
  const counts: [string, number][] = [];
  const source = await driver.open(options, {
    ...stageOf(),
    reportRequests: ({ refused }) => counts.push(...Object.entries(refused)),
  }) as Listener;
  await source.listen(() => Promise.reject(new Error("full")), new Backlog());
  for (const { path = "/v1/logs", ...init } of Object.values(requests)) {
    const usual = { method: "POST", body: "{}", headers: { authorization } };
    const url = `http://${options.listen}${path}`;
    await (await fetch(url, { ...usual, ...init })).text();
  }
  await source.close();
  assertEquals(counts, Object.keys(requests).map((reason) => [reason, 1]));
}

function portOptions() {
  return { listen: `127.0.0.1:${freePort()}`, token: "the-token" };
}

const atEachPort = {
  token: { headers: {} },
  path: { path: "/other" },
  method: { method: "DELETE" },
};

Deno.test("an http source counts refused requests by reason", async () => {
  const options = optionsOf(httpSource, {
    ...portOptions(),
    path: "/v1/logs",
    format: "json",
    signature: { scheme: "stripe", secret: "whsec_the-secret" },
  });
  const signed = (text: string, atMs = Date.now()) => {
    const body = new TextEncoder().encode(text);
    const headers = new Signatures(options.signature!).sign("", body, atMs);
    return { body, headers: { ...headers, authorization } };
  };
  await assertReasons(http, options, {
    ...atEachPort,
    signature: {},
    signature_age: signed("{}", 0),
    body: signed("{"),
    busy: signed("{}"),
    too_large: signed(`[${"1,".repeat(10_000)}1]`),
  });
});

Deno.test("an otlp source counts refused requests by reason", async () => {
  const options = optionsOf(otlpSource, { ...portOptions(), protocol: "http" });
  await assertReasons(otlp, options, { ...atEachPort, body: {} });
});
