/** One download of a `file` source. No message has the login or the query of a URL. */
import { Buffer } from "node:buffer";
import { STATUS_CODES } from "node:http";
import { unescape } from "node:querystring";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import { forbiddenAddress } from "../../base/permissions.ts";
import { codeOfStatus } from "../../connector/http/http_answer.ts";
import { hostOf } from "../../connector/option.ts";
import { downloadRedirectsMax, downloadSilenceMs } from "./limits.ts";
import type { Stream } from "./stream_bytes.ts";
import { isUrl, streamName } from "./stream_path.ts";

const redirects = new Set([301, 302, 303, 307, 308]);

/** Rejects with Unavailable if the server asks to come back later. `signal` closes the connection. */
export async function download(
  address: string,
  signal: AbortSignal,
  silenceMs = downloadSilenceMs,
): Promise<Stream> {
  const answered = async <T>(work: Promise<T>, failure: string): Promise<T> => {
    const result = await inTime(silenceMs, work).catch((error) => {
      const reason = messageOf(Object(error).cause ?? error);
      throw new Error(`${failure}: ${withoutRequest(reason)}`);
    });
    if (result) return result;
    throw new Error(`the server has sent nothing for ${silenceMs / 1000} s`);
  };
  const first = URL.parse(address);
  if (!first) {
    throw new Error(
      'it is no valid URL. In a password, write "/", "?" and "#" as %2F, %3F and %23',
    );
  }
  let url = first;
  for (let hops = 0; hops <= downloadRedirectsMax; hops++) {
    const forbidden = forbiddenAddress(hostOf(url.href));
    if (forbidden) throw new Error(forbidden);
    const name = streamName(url.href);
    const login = url.origin === first.origin ? loginOf(first) : undefined;
    const { status, headers, body } = await answered(
      fetch(name + url.search, {
        // Otherwise the runtime unpacks gzip, and silently ends after its first member.
        headers: { "accept-encoding": "identity", ...login },
        redirect: "manual",
        signal,
      }),
      `no connection to ${url.origin}`,
    );
    if (status === 200) {
      const reader = decoded(body!, headers).getReader();
      const attached = /filename\*?=(?:[\w-]+'')?"?([^";]+)/i
        .exec(headers.get("content-disposition") ?? "")?.[1];
      return {
        names: [attached ?? "", url.pathname, first.pathname],
        mediaType: headers.get("content-type") ?? "",
        read: async () =>
          (await answered(reader.read(), "the download was cut")).value,
      };
    }
    await body?.cancel().catch(() => {});
    const next = redirects.has(status) && headers.has("location") &&
      URL.parse(headers.get("location")!, url);
    if (!next) throw refusal(status, hops > 0 ? quote(name) : "the server");
    if (!isUrl(next.href)) throw new Error(`it redirects to ${next.protocol}`);
    url = next;
  }
  throw new Error(`it redirects more than ${downloadRedirectsMax} times`);
}

function loginOf({ username, password }: URL): object | undefined {
  if (username + password === "") return undefined;
  const login = Buffer.from(unescape(`${username}:${password}`));
  return { authorization: `Basic ${login.toString("base64")}` };
}

function refusal(status: number, who: string): ConveyorError {
  const isLater = codeOfStatus(status) === Code.Unavailable;
  const advice = status === 401 || status === 403
    ? ". Check the user and the password in the URL, or its signature"
    : "";
  return new ConveyorError(
    isLater ? Code.Unavailable : Code.FailedPrecondition,
    `${who} answered ${status} ${STATUS_CODES[status] ?? ""}${advice}`,
  );
}

/** The first bytes show gzip and zstd, also where the header is wrong. */
function decoded(
  body: NonNullable<Response["body"]>,
  headers: Headers,
): ReadableStream<Uint8Array> {
  const coding = headers.get("content-encoding")?.toLowerCase();
  const format = coding === "br" ? "brotli" : coding === "deflate" && coding;
  return format ? body.pipeThrough(new DecompressionStream(format)) : body;
}

/** The runtime begins its message with the whole URL. */
function withoutRequest(reason: string): string {
  return reason.replace(/^.*https?:\/\/\S+( \(\S+\):)? /s, "");
}
