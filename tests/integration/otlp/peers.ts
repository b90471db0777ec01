/** OpenTelemetry's Python SDK as a sender. */
import { assert } from "@std/assert";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { python } from "../../fixtures/servers/python_server.ts";

/** Sends a span, a log record and four data points to each target, such as "proto_http=4318". */
export async function sdkExport(...targets: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(python, {
    args: [`${import.meta.dirname}/signals.py`, ...targets],
  }).output();
  assert(success, textOf(stderr));
}
