/** Receives OTLP. A request is answered when all its records are settled. */
import { Buffer } from "node:buffer";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { withIpv6 } from "../../base/dual_stack.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import { portBounds } from "../../core/net/rpc/port_bounds.ts";
import { RpcServer } from "../../core/net/rpc/server.ts";
import { decompressing } from "../../core/net/runtime/compressed_calls.ts";
import { releaseBytes } from "../../core/net/runtime/release_bytes.ts";
import type {
  SourceDriver,
  StageContext,
} from "../shared/contract/contract.ts";
import type {
  Deliver,
  KeyedRequest,
  Listener,
} from "../shared/contract/listener_contract.ts";
import { digest } from "../shared/contract/digest.ts";
import { PortCredentials } from "../shared/http/http_credentials.ts";
import { RequestTally } from "../shared/http/request_tally.ts";
import { brokenTextWarning } from "./broken_text.ts";
import { type OtlpSourceOptions, type Signal, signals } from "./definition.ts";
import { grpcCoding } from "./grpc_coding.ts";
import { httpReceiver, refusalReason } from "./http_receiver.ts";
import { itemRecords } from "./items.ts";
import {
  type Accept,
  countItems,
  exportMethod,
  type Receiver,
  recordTypeOf,
  serviceNames,
  writeAnswer,
} from "./protocol.ts";
import { OpenKeys } from "./request_keys.ts";

/**
 * Time for the requests of a gRPC source that closes. Then it cuts its connections, before the
 * router stops waiting.
 */
const otlpDrainMs = 1_000;

export const driver: SourceDriver<OtlpSourceOptions> = {
  open(options, stage): Listener<Port> {
    let port = portOf(options, stage);
    let isHandedOver = false;
    return {
      collects: options.collect,
      async listen(deliver, backlog, open) {
        const own = open ?? port;
        own.accept = acceptor(deliver, options.split, own.tally);
        if (!open) {
          return own.receiver.listen(
            (...call) => own.accept!(...call),
            backlog,
          );
        }
        port = open;
        await open.receiver.renew(options);
      },
      handOver() {
        isHandedOver = true;
        return port;
      },
      renew: (renewed: OtlpSourceOptions) => port.receiver.renew(renewed),
      dismissSenders: () => port.receiver.dismissSenders(),
      close: async () => {
        if (isHandedOver) return;
        await port.receiver.close();
        port.tally.close();
      },
    };
  },
};

/** What outlasts an edit of the stage. */
interface Port {
  readonly receiver: Receiver;
  readonly tally: RequestTally;
  accept?: Accept;
}

function portOf(options: OtlpSourceOptions, stage: StageContext): Port {
  const { log } = stage;
  const tally = new RequestTally(stage);
  const receiver = options.protocol === "grpc"
    ? grpcReceiver(options, log, tally)
    : httpReceiver(options, brokenTextWarning(log), tally, log);
  return { receiver, tally };
}

function acceptor(
  deliver: Deliver,
  split: boolean,
  tally: RequestTally,
): Accept {
  const openKeys = new OpenKeys();
  // The records end with this function, because the answer can take long.
  const take = (
    signal: Signal,
    payload: Uint8Array,
    onLeft: KeyedRequest["onLeft"],
  ) => {
    const itemsEach = split ? 1 : countItems(signal, payload);
    const { records, key, release } = split
      ? keyedItems(signal, payload, openKeys)
      : wholeRequest(signal, payload, itemsEach, openKeys);
    const request = { identity: key, onLeft };
    return { itemsEach, release, settled: deliver(records, request) };
  };
  return async (signal, payload, onLeft) => {
    const success = new Uint8Array(0);
    if (payload.length === 0) return success;
    const { itemsEach, release, settled } = take(signal, payload, onLeft);
    tally.accepted();
    let isAnswered = false;
    if (release) onLeft(() => isAnswered || release());
    const reasons = await settled.catch((error) => {
      release?.();
      // Every exporter retries after Unavailable. After ResourceExhausted, many drop their data.
      throw new ConveyorError(Code.Unavailable, messageOf(error));
    });
    isAnswered = true;
    const [message] = reasons;
    return message === undefined
      ? success
      : writeAnswer({ rejected: reasons.length * itemsEach, message });
  };
}

interface Taken {
  readonly records: MessageInit<Record>[];
  /** A retry gets the same key. */
  readonly key: string;
  /** Keeps the key for a retry. It is absent if the content gives the key. */
  readonly release?: (() => void) | undefined;
}

/** The times of its items are not read, so only a failure makes an equal request a retry. */
function wholeRequest(
  signal: Signal,
  payload: Uint8Array,
  items: number,
  openKeys: OpenKeys,
): Taken {
  const metadata = { items: `${items}` };
  return {
    records: [{ recordType: recordTypeOf(signal), payload, metadata }],
    ...openKeys.take(digest([signal, payload])),
  };
}

function keyedItems(
  signal: Signal,
  request: Uint8Array,
  openKeys: OpenKeys,
): Taken {
  const { records, isUnique } = itemRecords(signal, request);
  const content = digest([signal, request]);
  const taken = isUnique ? undefined : openKeys.take(content);
  const key = taken?.key ?? content;
  return {
    records: records.map((record, at) => ({
      ...record,
      id: { idempotencyKey: Buffer.from(`${key}:${at}`) },
    })),
    key,
    release: taken?.release,
  };
}

interface Methods {
  readonly export: { request: Uint8Array; response: Uint8Array; kind: "unary" };
}

function grpcReceiver(
  { listen, token, tls, max_bytes: messageBytesMax }: OtlpSourceOptions,
  log: Log,
  tally: RequestTally,
): Receiver {
  let credentials = new PortCredentials({ token });
  let server: RpcServer | undefined;
  const refuse = (error: unknown): never => {
    tally.refused(refusalReason(error), "familiar");
    throw error;
  };
  return {
    async listen(accept) {
      // The port may have been in use at the last attempt.
      await server?.close();
      server = new RpcServer(
        { messageBytesMax, ...tls && { tls } },
        (path, error) =>
          log.error("Request failed", { path, error: messageOf(error) }),
        decompressing(grpcCoding("zstd", messageBytesMax)),
        portBounds(log),
        log,
      );
      for (const signal of signals) {
        const methods = { export: exportMethod(signal) };
        server.add<Methods>(
          { name: serviceNames[signal], methods },
          {
            export: (request, call) => {
              if (credentials.admits(call.metadata["authorization"]?.[0])) {
                const accepted = accept(
                  signal,
                  request,
                  (listener) => call.signal.addEventListener("abort", listener),
                );
                releaseBytes(request);
                return accepted.catch(refuse);
              }
              tally.refused("token", "familiar");
              throw new ConveyorError(
                Code.Unauthenticated,
                "The bearer token is missing or wrong",
              );
            },
          },
        );
      }
      await server.listen(listen, "listen", [withIpv6(listen)]);
    },
    renew(renewed) {
      credentials = new PortCredentials(renewed);
      if (renewed.tls) server?.renewTls(renewed.tls);
      tls = renewed.tls;
    },
    dismissSenders: () => server?.dismissClients(),
    close: () => server?.close(otlpDrainMs),
  };
}
