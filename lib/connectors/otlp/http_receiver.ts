/** Receives OTLP over HTTP. An answer has the encoding of its request. */
import { asConveyorError, Code, quote } from "../../base/errors.ts";
import { PortCredentials } from "../shared/http/http_credentials.ts";
import type { Log } from "../../base/log.ts";
import { HttpPort } from "../shared/http/http_port.ts";
import { reasonOf, RefusedRequest } from "../shared/http/refused_request.ts";
import { onSenderLeft } from "../shared/http/request_signal.ts";
import type { RequestTally } from "../shared/http/request_tally.ts";
import type { RefusalReason } from "../shared/contract/listener_contract.ts";
import type { NoteBroken } from "./broken_text.ts";
import { type OtlpSourceOptions, type Signal, signals } from "./definition.ts";
import { type Encoding, encodingOf, json, protobuf } from "./http_bodies.ts";
import { TooManyItems } from "./items.ts";
import { answers, type Message, requests, status } from "./messages.ts";
import { type Accept, readAs, type Receiver } from "./protocol.ts";
import { encode } from "./transcoding.ts";

export function httpReceiver(
  options: OtlpSourceOptions,
  note: NoteBroken,
  tally: RequestTally,
  log: Log,
): Receiver {
  const port = new HttpPort(options, log);
  let credentials = new PortCredentials(options);
  const answer = async (request: Request, accept: Accept) => {
    const { headers } = request;
    const encoding = encodingOf(headers);
    let body: Uint8Array | undefined;
    const release = (): void => body &&= void port.bodies.release(body);
    try {
      const signal = signalOf(request, credentials);
      if (encoding === undefined) throw unknownType(headers);
      body = await port.bodies.read(request);
      const coding = headers.get("content-encoding")?.toLowerCase();
      const plain = coding && body.length > 0
        ? await port.bodies.decompress(body, coding)
        : body;
      const read = readAs(
        signal,
        () => encoding.read(requests[signal], plain, note),
      );
      const accepted = accept(signal, read, onSenderLeft(request));
      release();
      return response(encoding, answers[signal], await accepted);
    } catch (error) {
      tally.refused(
        refusalReason(error),
        credentials.senderOf(request, signalAt(request.url) !== undefined),
      );
      const { message } = asConveyorError(error);
      const words = encode(status, { message });
      return response(encoding ?? json, status, words, statusOf(error));
    } finally {
      release();
      port.finish();
    }
  };
  return {
    listen: (accept, backlog) =>
      port.listen((request) => answer(request, accept), backlog),
    renew(renewed) {
      credentials = new PortCredentials(renewed);
      return port.renew(renewed.tls);
    },
    dismissSenders: () => port.dismissSenders(),
    close: () => port.close(),
  };
}

/** Throws a RefusedRequest if the request is no allowed export. */
function signalOf(
  { headers, method, url }: Request,
  credentials: PortCredentials,
): Signal {
  credentials.require(headers);
  const signal = signalAt(url);
  if (signal === undefined) {
    throw new RefusedRequest(
      404,
      `The path must be /v1/traces, /v1/metrics or /v1/logs, found ${
        quote(new URL(url).pathname)
      }`,
    );
  }
  if (method === "POST") return signal;
  throw new RefusedRequest(
    405,
    `The method must be POST, found ${quote(method)}`,
  );
}

function signalAt(url: string): Signal | undefined {
  const pathname = URL.parse(url)?.pathname;
  return signals.find((each) => pathname === `/v1/${each}`);
}

function unknownType(headers: Headers): RefusedRequest {
  return new RefusedRequest(
    415,
    `Content-Type must be ${protobuf.type} or ${json.type}, found ${
      quote(headers.get("content-type") ?? "")
    }`,
  );
}

export function refusalReason(error: unknown): RefusalReason {
  return error instanceof RefusedRequest
    ? error.reason
    : reasonOf(statusOf(error));
}

/** Every exporter retries after 503. OTLP forbids a retry after 408, and some SDKs give up at 429. */
function statusOf(error: unknown): number {
  if (error instanceof TooManyItems) return 413;
  if (error instanceof RefusedRequest) {
    return error.status === 408 || error.status === 429 ? 503 : error.status;
  }
  return asConveyorError(error).code === Code.InvalidArgument ? 400 : 503;
}

const headersByStatus: Readonly<Record<number, Record<string, string>>> = {
  401: { "www-authenticate": "Bearer" },
  405: { allow: "POST" },
};

/** 503 has no `Retry-After`, because a fixed pause would replace the sender's growing ones. */
function response(
  encoding: Encoding,
  message: Message,
  bytes: Uint8Array,
  code = 200,
): Response {
  return new Response(encoding.write(message, bytes) as BodyInit, {
    status: code,
    headers: { "content-type": encoding.type, ...headersByStatus[code] },
  });
}
