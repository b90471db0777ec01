/**
 * Decides what a browser may do. A browser logs in with a token or a link, and gets a cookie. The cookie is a random id and not
 * the token, as browsers send cookies to all ports of a host.
 *
 * A browser has one login. A typed token and a link set the same cookie, for the folder of the page. A browser can still
 * send several cookies of that name, such as those of other paths. So a login or a logout ends each id of its request.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { shellWord } from "../../base/option_words.ts";
import type { Access } from "../../core/net/access/access.ts";
import { readerRoles } from "../../core/net/access/roles.ts";
import type { Caller } from "../../core/net/access/tokens_file.ts";
import { isLoopback } from "../../base/address_forms.ts";
import type { Session } from "./types.ts";

/** Logins. The oldest is ended first. */
export const loginsMax = 1_000;
/** Time after which a login ends. */
export const loginMs = 7 * 24 * 3_600_000;
/** Time in which a link of `conveyor dashboard` must be opened. */
export const linkMs = 5 * 60_000;

export interface LoginsParts {
  readonly access: Pick<
    Access,
    | "callerOfToken"
    | "hasTokens"
    | "isRequired"
    | "metricsRefusal"
  >;
  /** The address on which the dashboard listens: `host:port`. */
  readonly httpAddr: string;
  /** The options of the gRPC port. */
  readonly grpc: { readonly tls?: { readonly clientCa?: string } | undefined };
  /** The URL of the gRPC port, for a machine that reaches the router at `origin`. Empty: for the router's own. */
  readonly grpcUrl: (origin: string) => string;
  readonly clock: Clock;
}

/** The one caller that a router without tokens knows. */
const owner: Caller = { name: "owner", role: "operator" };

/** Gives random ids to tokens, for a limited time. The oldest ends first if there are too many. */
class Tickets {
  readonly #tickets = new Map<string, { token: string; endsMs: number }>();
  readonly #clock: Clock;
  readonly #lastsMs: number;

  constructor(clock: Clock, lastsMs: number) {
    this.#clock = clock;
    this.#lastsMs = lastsMs;
  }

  add(token: string): string {
    const id = crypto.randomUUID();
    const endsMs = this.#clock.monotonicMs() + this.#lastsMs;
    this.#tickets.set(id, { token, endsMs });
    const [oldest] = this.#tickets.keys();
    if (this.#tickets.size > loginsMax) this.#tickets.delete(oldest!);
    return id;
  }

  tokenOf(id: string): string | undefined {
    const { token, endsMs = -Infinity } = this.#tickets.get(id) ?? {};
    return endsMs > this.#clock.monotonicMs() ? token : undefined;
  }

  delete(id: string): void {
    this.#tickets.delete(id);
  }

  keepOnly(isKept: (token: string) => boolean): void {
    for (const [id, { token }] of this.#tickets) {
      if (!isKept(token)) this.#tickets.delete(id);
    }
  }
}

export class Logins {
  readonly #parts: LoginsParts;
  readonly #logins: Tickets;
  /** The codes of the links that have not been used. */
  readonly #codes: Tickets;

  constructor(parts: LoginsParts) {
    this.#parts = parts;
    this.#logins = new Tickets(parts.clock, loginMs);
    this.#codes = new Tickets(parts.clock, linkMs);
  }

  /** The present rights of a request. A login ends when its token is revoked. */
  sessionOf(headers: Headers): Session {
    const { access, httpAddr, grpc } = this.#parts;
    const { hasTokens, isRequired } = access;
    const token = idsIn(headers).map((id) => this.#logins.tokenOf(id))
      .find((each) => each !== undefined);
    const loginCommand = this.#command(headers);
    const caller = token !== undefined &&
      (hasTokens ? access.callerOfToken(token) : owner);
    if (caller) {
      const { name, role, only } = caller;
      return {
        name,
        ...only && { only: `${only}` },
        hasTokens,
        loginCommand,
        mayRead: readerRoles.includes(role),
        mayReadFiles: readerRoles.includes(role),
        mayOperate: role === "operator",
      };
    }
    const isLocal = isLoopbackAddress(httpAddr);
    // Any web site can point its own name at 127.0.0.1. The Host header then has that name.
    const isRebound = isLocal && !isLoopbackAddress(headers.get("host") ?? "");
    // If status needs a token or a certificate elsewhere, the dashboard needs a login.
    const isGuarded = access.metricsRefusal(undefined) !== undefined ||
      !isLocal && grpc.tls?.clientCa !== undefined;
    const mayRead = !isRequired && !isRebound && !isGuarded;
    // A proxy and another user look like the owner's browser, so loopback gives no further right.
    return {
      name: undefined,
      hasTokens,
      loginCommand,
      mayRead,
      mayReadFiles: false,
      mayOperate: false,
    };
  }

  /** Logs in with the bearer token of the request. `page` is the path of the page in the browser. Returns the value of Set-Cookie. */
  logIn(headers: Headers, page: string): string {
    const token = headers.get("authorization")?.replace(/^Bearer /i, "") ?? "";
    this.#requireReader(token);
    this.#end(headers);
    const id = this.#logins.add(token);
    return this.#cookie(headers, id, loginMs, folderOf(page));
  }

  /** The code of a link, for a caller of the gRPC port. Without tokens, that port has checked the caller. */
  newCode(token: string): string {
    const { hasTokens } = this.#parts.access;
    if (hasTokens && token === "") {
      throw new ConveyorError(
        Code.Unauthenticated,
        "Cannot log in: the command has no token. Give that of a viewer or an operator with --bearer-token",
      );
    }
    if (hasTokens) this.#requireReader(token);
    return this.#codes.add(token);
  }

  hasCode(code: string): boolean {
    return this.#codes.tokenOf(code) !== undefined;
  }

  /** Uses up the code of a link. Returns the value of Set-Cookie. */
  logInOnce(headers: Headers, code: string): string {
    const token = this.#codes.tokenOf(code);
    this.#codes.delete(code);
    if (token === undefined) {
      throw new ConveyorError(
        Code.Unauthenticated,
        `Cannot log in: this link was used, or is too old. Run "${
          this.#command(headers)
        }" again`,
      );
    }
    this.#end(headers);
    // Without a path, the browser takes the folder of the link, which is that of the page.
    return this.#cookie(headers, this.#logins.add(token), loginMs);
  }

  /** Ends the login of the request. Returns the value of Set-Cookie. */
  logOut(headers: Headers, page: string): string {
    this.#end(headers);
    return this.#cookie(headers, "", 0, folderOf(page));
  }

  /** Ends the logins and links of revoked tokens for good, so that a line that is put back revives none. */
  endRevoked(): void {
    const isReader = (token: string): boolean => {
      const caller = this.#parts.access.callerOfToken(token);
      return caller !== undefined && readerRoles.includes(caller.role);
    };
    this.#logins.keepOnly(isReader);
    this.#codes.keepOnly(isReader);
  }

  #requireReader(token: string): void {
    const role = this.#parts.access.callerOfToken(token)?.role;
    if (role === undefined) {
      throw new ConveyorError(
        Code.Unauthenticated,
        "Cannot log in: the router does not know this token",
      );
    }
    if (readerRoles.includes(role)) return;
    throw new ConveyorError(
      Code.PermissionDenied,
      `Cannot log in: the token needs the role viewer or operator, found ${role}`,
    );
  }

  /** With tokens, the command can run on the browser's machine. Without them, it must run on the router's. */
  #command(headers: Headers): string {
    const { access, grpcUrl } = this.#parts;
    const page = URL.parse(`http://${headers.get("host") ?? ""}`);
    const origin = access.hasTokens && page ? page.origin : "";
    return `conveyor dashboard --router ${shellWord(grpcUrl(origin))}`;
  }

  #end(headers: Headers): void {
    for (const id of idsIn(headers)) this.#logins.delete(id);
  }

  #cookie(
    headers: Headers,
    id: string,
    lastsMs: number,
    path?: string,
  ): string {
    const { httpAddr, grpc } = this.#parts;
    const hasTls = grpc.tls !== undefined && !isLoopbackAddress(httpAddr);
    // A proxy can add TLS to a plain port.
    const isSecure = hasTls || headers.get("origin")?.startsWith("https:") ||
      headers.get("x-forwarded-proto") === "https";
    return [
      `${cookieNameOf(headers)}=${id}`,
      `Max-Age=${lastsMs / 1_000}`,
      ...path === undefined ? [] : [`Path=${path}`],
      "HttpOnly",
      "SameSite=Strict",
      ...isSecure ? ["Secure"] : [],
    ].join("; ");
  }
}

/** Throws PermissionDenied unless the request comes from a page of the host that it is sent to. */
export function requireOwnOrigin(headers: Headers): void {
  const [origin, host] = [headers.get("origin"), headers.get("host")];
  if (host && URL.parse(origin ?? "")?.host === host) return;
  throw new ConveyorError(
    Code.PermissionDenied,
    `The Origin header must match the Host ${quote(host)}, found ${
      quote(origin)
    }. A proxy must pass on the Host header, with its port`,
  );
}

function idsIn(headers: Headers): string[] {
  const start = `${cookieNameOf(headers)}=`;
  return (headers.get("cookie") ?? "").split(/;\s*/)
    .filter((cookie) => cookie.startsWith(start))
    .map((cookie) => cookie.slice(start.length));
}

/** "/east" for the page "/east/". Only the browser knows the prefix of a proxy. The path of a cookie can have no ";". */
function folderOf(page: string): string {
  return /^(\/[!-:<-~]*)\//.exec(page)?.[1] ?? "/";
}

/** The name has the port, so that routers or tunnels on one host do not replace each other's cookie. */
function cookieNameOf(headers: Headers): string {
  return `conveyor_${/:(\d+)$/.exec(headers.get("host") ?? "")?.[1] ?? ""}`;
}

function isLoopbackAddress(address: string): boolean {
  return isLoopback(URL.parse(`http://${address}`)?.hostname ?? "");
}
