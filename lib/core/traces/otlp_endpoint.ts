/** Sends serialized exports to an OTLP receiver, over HTTP or gRPC. */
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
} from "../../base/errors.ts";
import { throughOwnProxy } from "../../base/own_proxy.ts";
import { secretHider } from "../../base/secret_hider.ts";
import type { Channel } from "../net/channel.ts";
import { openChannel } from "../net/late_channel.ts";
import { rawCodec } from "../../../proto/service.ts";
import type { ExportSettings } from "./export_settings.ts";

export interface OtlpEndpoint {
  /** Rejects with a transient code if another attempt may pass. */
  send(request: Uint8Array, signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

const exportMethod = {
  path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
  kind: "unary",
  request: rawCodec,
  response: rawCodec,
} as const;

/** The statuses after which OTLP allows a retry. */
const busyStatuses = [429, 502, 503, 504];

export function endpointOf(settings: ExportSettings): OtlpEndpoint {
  return settings.isGrpc ? overGrpc(settings) : overHttp(settings);
}

function overGrpc({ url, headers: metadata }: ExportSettings): OtlpEndpoint {
  const hide = secretHider(
    Object.entries(metadata).map(([name, value]) => [`(${name})`, value]),
  );
  let opened: Channel | undefined;
  return {
    send: async (request, signal) => {
      opened ??= await openChannel(url);
      await opened.unary(exportMethod, request, { metadata, signal })
        .catch((error) => {
          const { code, message } = asConveyorError(error);
          throw new ConveyorError(code, hide(message));
        });
    },
    close: async () => await opened?.close(),
  };
}

function overHttp({ url, headers }: ExportSettings): OtlpEndpoint {
  return {
    send: async (request, signal) => {
      const { ok, status, body } = await fetch(url, {
        method: "POST",
        headers: { ...headers, "content-type": "application/x-protobuf" },
        body: request as Uint8Array<ArrayBuffer>,
        // The headers may have a secret, which no other host must get.
        redirect: "manual",
        signal,
      }).catch((error) => {
        throw new ConveyorError(
          Code.Unavailable,
          messageOf(error.cause ?? error) + throughOwnProxy(url),
        );
      });
      await body?.cancel();
      if (ok) return;
      throw new ConveyorError(
        busyStatuses.includes(status) ? Code.Unavailable : Code.Unknown,
        `the receiver answered with HTTP status ${status}` +
          throughOwnProxy(url, status),
      );
    },
    close: () => Promise.resolve(),
  };
}
