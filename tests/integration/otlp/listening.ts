/** An `otlp` source without a router. */
import { Backlog } from "../../../lib/connectors/shared/contract/backlog.ts";
import { otlpSource } from "../../../lib/connectors/otlp/definition.ts";
import { driver } from "../../../lib/connectors/otlp/source.ts";
import type {
  Deliver,
  Listener,
} from "../../../lib/connectors/shared/contract/listener_contract.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";

export async function listening(given: object, deliver: Deliver) {
  const port = freePort();
  const options = optionsOf(otlpSource, {
    listen: `127.0.0.1:${port}`,
    ...given,
  });
  const stage = stageOf();
  const source = await driver.open(options, stage) as Listener;
  // The source frees the bytes after the call, and tests keep their records.
  await source.listen(
    (given, request) => deliver(structuredClone(given), request),
    new Backlog(),
  );
  return {
    port,
    logged: stage.logged,
    renew: (more: object) => source.renew!({ ...options, ...more }),
    url: `http://127.0.0.1:${port}`,
    [Symbol.asyncDispose]: async () => await source.close(),
  };
}
