/** Receives webhooks. A request is answered when its records are settled. */
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, Code, quote } from "../../base/errors.ts";
import type {
  SourceDriver,
  StageContext,
} from "../shared/contract/contract.ts";
import type {
  Deliver,
  Listener,
} from "../shared/contract/listener_contract.ts";
import { PortCredentials } from "../shared/http/http_credentials.ts";
import { HttpPort } from "../shared/http/http_port.ts";
import { RefusedRequest } from "../shared/http/refused_request.ts";
import { onSenderLeft } from "../shared/http/request_signal.ts";
import { RequestTally, type Sender } from "../shared/http/request_tally.ts";
import type { HttpSourceOptions } from "./definition.ts";
import { identityOf, recordsOfRequest } from "./request_records.ts";
import { RequestTyping } from "./request_typing.ts";
import { Signatures } from "./signatures.ts";

export const driver: SourceDriver<HttpSourceOptions> = {
  open: webhook,
};

const headersByStatus: Readonly<Record<number, HeadersInit>> = {
  405: { allow: "POST, PUT" },
  429: { "retry-after": "1" },
  503: { "retry-after": "1" },
};

/** The checks of a request that can have secrets, and so can be renewed. */
interface Checks {
  readonly path: string | undefined;
  readonly credentials: PortCredentials;
  readonly signatures: Signatures | undefined;
}

function checksOf(options: HttpSourceOptions): Checks {
  return {
    path: options.path,
    credentials: new PortCredentials(options),
    signatures: options.signature && new Signatures(options.signature),
  };
}

function webhook(
  options: HttpSourceOptions,
  stage: StageContext,
): Listener<HttpPort> {
  let port = new HttpPort(options, stage.log);
  let isHandedOver = false;
  let checks = checksOf(options);
  const typing = options.types && new RequestTyping(options.types, stage);
  const tally = new RequestTally(stage);
  // The body and its records end with this function, because the answer can take long.
  const take = async (request: Request, deliver: Deliver) => {
    let body: Uint8Array | undefined;
    try {
      const { headers, url } = request;
      const path = pathOf(url);
      const { signatures } = checks;
      requireAllowed(request, path, checks);
      body = await port.bodies.read(request);
      const coding = headers.get("content-encoding")?.toLowerCase();
      const plain = coding === undefined
        ? body
        : await port.bodies.decompress(body, coding);
      const signed = signatures?.check(
        headers,
        plain,
        systemClock.nowMs(),
        body,
      );
      if (signed?.kind === "challenge") return new Response(signed.challenge);
      if (signed?.kind === "refused") {
        const reason = signed.isOld ? "signature_age" : "signature";
        throw new RefusedRequest(401, signed.reason, reason);
      }
      const { records: read, isJsonLines } = recordsOfRequest(
        headers,
        path,
        queryOf(url),
        plain,
        options,
        signed?.id,
      );
      const records = typing ? await typing.typed(read, path) : read;
      tally.accepted(headers);
      const count = records.length;
      const identity = identityOf(read, headers, plain);
      const keyed = identity === undefined
        ? undefined
        : { identity, onLeft: onSenderLeft(request) };
      const settled = count > 0
        ? deliver(records, keyed, isJsonLines && records === read)
        : [];
      return { count, settled };
    } finally {
      if (body) port.bodies.release(body);
    }
  };
  const answer = async (request: Request, deliver: Deliver) => {
    try {
      const taken = await take(request, deliver);
      if (taken instanceof Response) return taken;
      const reasons = await taken.settled;
      // Slack would show the body of the answer to its user.
      if (options.signature?.scheme === "slack" && reasons.length === 0) {
        return new Response();
      }
      const accepted = taken.count - reasons.length;
      return reasons.length === 0
        ? Response.json({ accepted })
        : Response.json({ accepted, error: reasons[0] }, { status: 422 });
    } catch (error) {
      if (error instanceof RefusedRequest) {
        const sender = senderTo(request, checks);
        tally.refused(error.reason, sender, request.headers);
      } else tally.refused("busy", "unknown");
      return refusalOf(error, checks);
    } finally {
      port.finish();
    }
  };
  return {
    collects: options.collect,
    async listen(deliver, backlog, open) {
      const answerOne = (request: Request) => answer(request, deliver);
      if (!open) return port.listen(answerOne, backlog);
      port = open;
      await port.edit(answerOne, options);
    },
    handOver() {
      isHandedOver = true;
      return port;
    },
    renew(renewed: HttpSourceOptions) {
      checks = checksOf(renewed);
      return port.renew(renewed.tls);
    },
    dismissSenders: () => port.dismissSenders(),
    async close() {
      if (isHandedOver) return tally.close();
      await port.close().finally(() => tally.close());
    },
  };
}

/** A URL whose path the parser would not change: it has no folder "." and nothing to escape. */
const plainUrl = /^https?:\/\/[\w.:[\]-]+((?:\/(?!\.)[\w.~-]*)+)(?:\?|$)/;

function pathOf(url: string): string {
  return plainUrl.exec(url)?.[1] ?? new URL(url).pathname;
}

function queryOf(url: string): string {
  const at = url.indexOf("?");
  return at < 0 ? "" : url.slice(at + 1);
}

function requireAllowed(
  { method, headers }: Request,
  pathname: string,
  { path, credentials, signatures }: Checks,
): void {
  credentials.require(headers, signatures !== undefined);
  if (path !== undefined && pathname !== path) {
    throw new RefusedRequest(404, `The path ${quote(pathname)} is unknown`);
  }
  if (method !== "POST" && method !== "PUT") {
    throw new RefusedRequest(
      405,
      `The method must be POST or PUT, found ${quote(method)}`,
    );
  }
}

function senderTo(
  request: Request,
  { path, credentials, signatures }: Checks,
): Sender {
  const hasPath = path === undefined || pathOf(request.url) === path;
  const isSigned = signatures?.isClaimed(request.headers);
  return credentials.senderOf(request, hasPath, isSigned);
}

function refusalOf(error: unknown, { credentials }: Checks): Response {
  const { code, message } = asConveyorError(error);
  const temporary = code === Code.ResourceExhausted ? 429 : 503;
  const status = error instanceof RefusedRequest ? error.status : temporary;
  const headers = status === 401
    ? { "www-authenticate": credentials.challenge }
    : headersByStatus[status] ?? {};
  return Response.json({ error: message }, { status, headers });
}
