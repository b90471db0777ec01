/** One download of a `file` source. No message has the login or the query of a URL. */
import { Buffer } from "node:buffer";
import { STATUS_CODES } from "node:http";
import { unescape } from "node:querystring";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import { optionText } from "../../base/option_words.ts";
import { throughOwnProxy } from "../../base/own_proxy.ts";
import { inTime } from "../../base/pause.ts";
import { forbiddenAddress } from "../../base/permissions.ts";
import { retryAfterMs } from "../../base/retry_after.ts";
import { isTemporary } from "../shared/http/http_answer.ts";
import { hostOf } from "../shared/contract/option.ts";
import { CookieJar } from "./cookie_jar.ts";
import type { FileSourceOptions } from "./definition.ts";
import { nextLink } from "./download_pages.ts";
import { downloadRedirectsMax, downloadSilenceMs } from "./limits.ts";
import { headerFacts } from "./page_facts.ts";
import type { Stream } from "./stream_bytes.ts";
import { isUrl, streamName } from "./stream_path.ts";

const redirects = new Set([301, 302, 303, 307, 308]);
/** Servers answer so to a page behind their last one. */
const outOfRange = new Set([400, 404, 416, 422]);

/** The server asks to come back later. `afterMs` is 0 if it names no time. */
export class Busy extends ConveyorError {
  afterMs = 0;
}

/** The connection has failed, was closed too early, or stays silent. */
export class LostConnection extends Error {}

/** The server has nothing at the address. */
export class NoPage extends ConveyorError {}

/** Rejects with Busy if the server asks to come back later. `signal` closes the connections. */
export function download(
  { path, headers: given }: Pick<FileSourceOptions, "path" | "headers">,
  signal: AbortSignal,
  silenceMs = downloadSilenceMs,
): Promise<Stream> {
  const answered = async <T>(
    work: Promise<T>,
    failure: string,
    route = "",
  ): Promise<T> => {
    const result = await inTime(silenceMs, work).catch((error) => {
      const reason = messageOf(Object(error).cause ?? error);
      throw new LostConnection(`${failure}${route}: ${withoutRequest(reason)}`);
    });
    if (result) return result;
    throw new LostConnection(
      `the server has sent nothing for ${silenceMs / 1000} s${route}`,
    );
  };
  const first = URL.parse(path), cookies = new CookieJar();
  if (!first) {
    throw new Error(
      'it is no valid URL. In a password, write "/", "?" and "#" as %2F, %3F and %23',
    );
  }
  const own = new Headers(loginOf(first));
  for (const [name, value] of given) own.set(name, value);
  const get = async (url: URL, isLater = true, hops = 0): Promise<Stream> => {
    if (!isUrl(url.href)) throw new Error(`it redirects to ${url.protocol}`);
    const forbidden = forbiddenAddress(hostOf(url.href));
    if (forbidden) throw new Error(forbidden);
    const name = streamName(url.href), isOwn = url.origin === first.origin;
    const sent = new Headers(isOwn ? own : []);
    // Otherwise the runtime unpacks gzip, and silently ends after its first member.
    sent.set("accept-encoding", "identity");
    const pairs = [sent.get("cookie") ?? [], cookies.pairsFor(url)].flat();
    if (pairs.length > 0) sent.set("cookie", pairs.join("; "));
    const { status, headers, body } = await answered(
      fetch(name + url.search, { headers: sent, redirect: "manual", signal }),
      `no connection to ${url.origin}`,
      throughOwnProxy(url.origin),
    );
    cookies.keep(url, headers.getSetCookie());
    if (status === 200 || status === 204 && isLater) {
      const reader = body && decoded(body, headers).getReader();
      const attached = /filename\*?=(?:[\w-]+'')?"?([^";]+)/i
        .exec(headers.get("content-disposition") ?? "")?.[1];
      return {
        names: [attached ?? "", url.pathname, first.pathname],
        mediaType: headers.get("content-type") ?? "",
        page: {
          url,
          next: nextLink(headers.get("link") ?? ""),
          facts: headerFacts(headers),
          get,
        },
        ...!headers.has("content-encoding") &&
          { size: Number(headers.get("content-length")) },
        read: async () =>
          reader
            ? (await answered(reader.read(), "the download was cut")).value
            : undefined,
      };
    }
    await body?.cancel().catch(() => {});
    const next = redirects.has(status) && headers.has("location") &&
      URL.parse(headers.get("location")!, url);
    if (!next) {
      const who = hops || !isOwn ? quote(name) : "the server";
      const route = throughOwnProxy(url.origin, status);
      throw refusal(status, headers, who, isOwn, route);
    }
    if (hops < downloadRedirectsMax) return await get(next, isLater, hops + 1);
    throw new Error(`it redirects more than ${downloadRedirectsMax} times`);
  };
  return get(first, false);
}

function loginOf({ username, password }: URL): Record<string, string> {
  if (username + password === "") return {};
  const login = Buffer.from(unescape(`${username}:${password}`));
  return { authorization: `Basic ${login.toString("base64")}` };
}

function refusal(
  status: number,
  headers: Headers,
  who: string,
  isOwn: boolean,
  route: string,
): ConveyorError {
  const text = `${who} answered ${status} ${
    STATUS_CODES[status] ?? ""
  }${route}`;
  const after = askedPause(headers);
  const isLimited = status === 403 && after !== null;
  if (isLimited || isTemporary(status)) {
    const busy = new Busy(
      Code.Unavailable,
      isLimited ? `${text}, because of its rate limit` : text,
    );
    busy.afterMs = retryAfterMs(after, systemClock.nowMs());
    return busy;
  }
  if (outOfRange.has(status)) return new NoPage(Code.FailedPrecondition, text);
  const advice = status !== 401 && status !== 403
    ? ""
    : isOwn
    ? `. Check the user and the password in the URL, its signature, or the token in ${
      optionText("source", "headers")
    }`
    : ". It is another origin, which gets no login and no headers";
  return new ConveyorError(Code.FailedPrecondition, text + advice);
}

/** In the form of `Retry-After`. GitHub names the end of a used quota in other headers, as a Unix time. */
function askedPause(headers: Headers): string | null {
  const isUsedUp = headers.get("x-ratelimit-remaining") === "0";
  const reset = new Date(Number(headers.get("x-ratelimit-reset")) * 1_000);
  return headers.get("retry-after") ?? (isUsedUp ? reset.toUTCString() : null);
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
