/** An `otlp` source without a router, and OpenTelemetry's Python SDK as its sender. */
import { assert } from "@std/assert";
import { otlpSource } from "../../../lib/connector/builtin/otlp/definition.ts";
import { driver } from "../../../lib/connector/builtin/otlp/source.ts";
import type { Deliver, Listener } from "../../../lib/connector/contract.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { python } from "../servers/python_server.ts";

export async function listening(given: object, deliver: Deliver) {
  const port = freePort();
  const options = optionsOf(otlpSource, {
    listen: `127.0.0.1:${port}`,
    ...given,
  });
  const source = await driver.open(options, stageOf()) as Listener;
  await source.listen(deliver);
  return {
    port,
    url: `http://127.0.0.1:${port}`,
    [Symbol.asyncDispose]: async () => await source.close(),
  };
}

/** Sends a span, a log record and four data points to each target, such as "proto_http=4318". */
export async function sdkExport(...targets: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(python, {
    args: [`${import.meta.dirname}/otlp_signals.py`, ...targets],
  }).output();
  assert(success, textOf(stderr));
}
