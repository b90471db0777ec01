/** Sends OTLP requests over HTTP, as protobuf or JSON. */
import { Code } from "../../base/errors.ts";
import type { WriteCall } from "../shared/contract/contract.ts";
import {
  type Answer,
  answerError,
  blamelessCode,
  codeOfAnswer,
  isAboutTransport,
  isWebPage,
  refuseWebPage,
} from "../shared/http/http_answer.ts";
import { HttpClient, urlBelow } from "../shared/http/http_client.ts";
import { type OtlpSinkOptions, type Signal, signals } from "./definition.ts";
import { encodingOf, json, protobuf } from "./http_bodies.ts";
import { answers, type Message, requests, status } from "./messages.ts";
import { type Exporter, readAnswer, readAs } from "./protocol.ts";
import { decode } from "./transcoding.ts";

/** A request without items. Unlike an empty body, it is compressed. */
const emptyResource = Uint8Array.of(0x0a, 0);

/** OTLP forbids a retry after these statuses, and they concern neither the login, nor the address, nor the method. */
const finalStatuses = [412, 417, 424, 428, 500];

export function httpExporter(options: OtlpSinkOptions): Exporter {
  const client = new HttpClient(options, options.compression);
  const encoding = options.protocol === "http/json" ? json : protobuf;
  // Vendors often give the URL of one signal.
  const base = options.url.replace(/\/v1\/(traces|metrics|logs)(?=\?|$)/, "");
  const post = async (signal: Signal, request: Uint8Array, call?: WriteCall) =>
    refuseWebPage(
      await client.send(urlBelow(base, `v1/${signal}`), {
        method: "POST",
        headers: { "content-type": encoding.type },
        body: readAs(signal, () => encoding.write(requests[signal], request)),
        needsOnlyStatus: true,
        ...call,
      }),
      "url",
    );
  return {
    async check() {
      let answer!: Answer;
      // A server may have only some signals, or allow only some to this login.
      for (const signal of options.signal ? [options.signal] : signals) {
        answer = await post(signal, emptyResource);
        if (isAboutTransport(answer)) break;
        if (answer.ok || [400, 422].includes(answer.status)) return;
      }
      throw answerError(answer, blamelessCode(answer.status), wordsOf(answer));
    },
    async send(signal, request, call) {
      const answer = await post(signal, request, call);
      if (!answer.ok) {
        throw answerError(answer, writeCode(answer), wordsOf(answer));
      }
      return bodyOf(answer, answers[signal], readAnswer) ??
        { rejected: 0, message: "" };
    },
    close: () => client.close(),
  };
}

/** A web page comes from a proxy, which does not know the records. */
function writeCode(answer: Answer): Code {
  const isFinal = finalStatuses.includes(answer.status) && !isWebPage(answer);
  return isFinal ? Code.InvalidArgument : codeOfAnswer(answer);
}

function wordsOf(answer: Answer): string | undefined {
  return bodyOf(
    answer,
    status,
    (bytes) => decode(status, bytes).message as string | undefined,
  );
}

/** Undefined for another body, such as the "OK" of some servers, or the error of a proxy. */
function bodyOf<T>(
  { headers, body }: Answer,
  message: Message,
  read: (protobuf: Uint8Array) => T,
): T | undefined {
  try {
    return read((encodingOf(headers) ?? protobuf).read(message, body));
  } catch {
    return undefined;
  }
}
