/** Receives OTLP over gRPC. A request is one record, and is answered when that record is settled. */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { RpcServer } from "../../../net/rpc/server.ts";
import type { Deliver, SourceDriver } from "../../contract.ts";
import { otlpDrainMs } from "../../limits.ts";
import { hasToken } from "../../parts/http_credentials.ts";
import {
  countItems,
  exportMethod,
  recordTypeOf,
  serviceNames,
  writeAnswer,
} from "./protocol.ts";
import { type OtlpSourceOptions, type Signal, signals } from "./definition.ts";

interface Methods {
  readonly export: { request: Uint8Array; response: Uint8Array; kind: "unary" };
}

export const driver: SourceDriver<OtlpSourceOptions> = {
  open({ listen, token, tls, max_bytes: messageBytesMax }, { log }) {
    let server: RpcServer | undefined;
    return {
      async listen(deliver) {
        // The port may have been in use at the last attempt.
        await server?.close();
        server = new RpcServer(
          { messageBytesMax, ...tls && { tls } },
          (path, error) =>
            log.error("Request failed", { path, error: messageOf(error) }),
        );
        for (const signal of signals) {
          const methods = { export: exportMethod(signal) };
          server.add<Methods>({ name: serviceNames[signal], methods }, {
            export: (request, { metadata }) => {
              if (hasToken(metadata["authorization"]?.[0], token)) {
                return accept(signal, request, deliver);
              }
              throw new ConveyorError(
                Code.Unauthenticated,
                "The bearer token is missing or wrong",
              );
            },
          });
        }
        await server.listen(listen, "listen");
      },
      close: () => server?.close(otlpDrainMs),
    };
  },
};

async function accept(
  signal: Signal,
  payload: Uint8Array,
  deliver: Deliver,
): Promise<Uint8Array> {
  const success = new Uint8Array(0);
  if (payload.length === 0) return success;
  const items = countItems(signal, payload);
  const [message] = await deliver([
    {
      recordType: recordTypeOf(signal),
      payload,
      metadata: { items: `${items}` },
    },
  ]).catch((error) => {
    // Every exporter retries after Unavailable. After ResourceExhausted, many drop their data.
    throw new ConveyorError(Code.Unavailable, messageOf(error));
  });
  return message === undefined
    ? success
    : writeAnswer({ rejected: items, message });
}
