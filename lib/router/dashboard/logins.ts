/**
 * Decides what a browser may do. A browser logs in with a token and gets a cookie. The cookie is a random id and not
 * the token, as browsers send cookies to all ports of a host.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { Access } from "../../net/access/access.ts";
import { readerRoles } from "../../net/access/roles.ts";
import { isLoopback } from "../../base/address_forms.ts";
import { loginMs, loginsMax } from "./limits.ts";
import type { Session } from "./types.ts";

export interface LoginsParts {
  readonly access: Pick<
    Access,
    "callerOfToken" | "hasTokens" | "isRequired" | "metricsRefusal"
  >;
  /** The address on which the dashboard listens: `host:port`. */
  readonly httpAddr: string;
  /** The options of the gRPC port. */
  readonly grpc: { readonly tls?: { readonly clientCa?: string } | undefined };
  readonly clock: Clock;
}

export class Logins {
  readonly #parts: LoginsParts;
  readonly #logins = new Map<string, { token: string; endsMs: number }>();

  constructor(parts: LoginsParts) {
    this.#parts = parts;
  }

  /** The present rights of a request. A login ends when its token is revoked. */
  sessionOf(headers: Headers): Session {
    const { access, clock, httpAddr, grpc } = this.#parts;
    const { hasTokens, isRequired } = access;
    const login = this.#logins.get(this.#idIn(headers));
    const caller = login && login.endsMs > clock.monotonicMs() &&
      access.callerOfToken(login.token);
    if (caller) {
      const { name, role, only } = caller;
      return {
        name,
        ...only && { only: `${only}` },
        hasTokens,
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
    return {
      name: undefined,
      hasTokens,
      mayRead,
      mayReadFiles: mayRead && isLocal && grpc.tls?.clientCa === undefined,
      mayOperate: mayRead && isLocal,
    };
  }

  /** Logs in with the bearer token of the request. Returns the value of Set-Cookie. */
  logIn(headers: Headers): string {
    const { access, clock } = this.#parts;
    const token = headers.get("authorization")?.replace(/^Bearer /i, "") ?? "";
    const role = access.callerOfToken(token)?.role;
    if (role === undefined) {
      throw new ConveyorError(
        Code.Unauthenticated,
        "Cannot log in: the router does not know this token",
      );
    }
    if (!readerRoles.includes(role)) {
      throw new ConveyorError(
        Code.PermissionDenied,
        `Cannot log in: the token needs the role viewer or operator, found ${role}`,
      );
    }
    const id = crypto.randomUUID();
    this.#logins.set(id, { token, endsMs: clock.monotonicMs() + loginMs });
    const [oldest] = this.#logins.keys();
    if (this.#logins.size > loginsMax) this.#logins.delete(oldest!);
    return this.#cookie(headers, id, loginMs);
  }

  /** Ends the login of the request. Returns the value of Set-Cookie. */
  logOut(headers: Headers): string {
    this.#logins.delete(this.#idIn(headers));
    return this.#cookie(headers, "", 0);
  }

  #idIn(headers: Headers): string {
    const start = `${cookieNameOf(headers)}=`;
    return headers.get("cookie")?.split(/;\s*/).find((cookie) =>
      cookie.startsWith(start)
    )?.slice(start.length) ?? "";
  }

  #cookie(headers: Headers, id: string, lastsMs: number): string {
    return [
      `${cookieNameOf(headers)}=${id}`,
      `Max-Age=${lastsMs / 1_000}`,
      "HttpOnly",
      "SameSite=Strict",
      ...headers.get("origin")?.startsWith("https:") ? ["Secure"] : [],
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
    }`,
  );
}

/** The name has the port, so that routers or tunnels on one host do not replace each other's cookie. */
function cookieNameOf(headers: Headers): string {
  return `conveyor_${/:(\d+)$/.exec(headers.get("host") ?? "")?.[1] ?? ""}`;
}

function isLoopbackAddress(address: string): boolean {
  return isLoopback(URL.parse(`http://${address}`)?.hostname ?? "");
}
