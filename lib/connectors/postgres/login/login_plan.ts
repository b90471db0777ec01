// Pure
/** Decides from the options of a stage which servers it dials, and how it secures each connection. */
import { quote } from "../../../base/errors.ts";
import { thisSystem } from "../../../base/platform.ts";
import type { System } from "../../../base/systems.ts";
import { connectionIdleMs } from "../../shared/connection/limits.ts";
import { UrlFault } from "../../shared/login/url_fault.ts";
import { type Parameters, sorted } from "./parameters.ts";
import { parametersOf, withSpacedLogin } from "./url.ts";

/** Time for a host to accept a connection, unless the URL has `connect_timeout`. Then it counts as unavailable. */
const postgresConnectTimeoutMs = 5_000;
/** Silence after which TCP probes the server, unless the URL has `keepalives_idle`. */
const postgresKeepAliveMs = 60_000;

export interface LoginPlan {
  readonly known: Parameters["known"];
  readonly servers: readonly Server[];
  readonly user: string;
  readonly database: string;
  /** The other meaning of a login with "+". It counts if the server refuses the first. */
  readonly spaced: Pick<LoginPlan, "known" | "user" | "database"> | undefined;
  /** What the server gets at the login, beside the user and the database. */
  readonly settings: Parameters["settings"];
  /** For each attempt at a server, whether it asks for TLS. */
  readonly attempts: readonly boolean[];
  /** What the client checks in the certificate of the server. */
  readonly verifies: "nothing" | "authority" | "name";
  /** True if nothing states a mode of TLS. See `planAtPublicAddress`. */
  readonly isModeOpen: boolean;
  /** The files that the URL names. */
  readonly files: readonly string[];
  /** For one server. */
  readonly timeoutMs: number;
  /** 0 if TCP sends no keepalives. */
  readonly keepAliveMs: number;
  /** 0 if idle connections stay open. */
  readonly idleMs: number;
}

export interface Server {
  /** The name that its certificate must have. */
  readonly name: string;
  /** The name or IP address to dial. */
  readonly host: string;
  readonly port: number;
  /** Set for a Unix socket. */
  readonly path: string | undefined;
}

const defaultPort = 5432;
/** For a URL without a host: where the usual build of the server listens. */
const localHosts: Readonly<Record<System, string>> = {
  unix: "/var/run/postgresql",
  macos: "/tmp",
  windows: "localhost",
};

/** `tls` is the option of that name. Throws `UrlFault`. */
export function loginPlanOf(
  url: string,
  tls?: { readonly ca?: string | undefined },
  system: System = thisSystem,
): LoginPlan {
  const parameters = sorted(parametersOf(url)), { known } = parameters;
  const spacedUrl = withSpacedLogin(url);
  const { sslrootcert, sslcert, sslkey, passfile } = known;
  if (!sslcert !== !sslkey) {
    throw new UrlFault(
      'must have both "sslcert" and "sslkey", or neither. The authority of the server belongs in "sslrootcert"',
    );
  }
  const root = sslrootcert === "system" ? undefined : sslrootcert;
  const timeoutMs = Number(known.connect_timeout) * 1_000;
  return {
    ...loginOf(known),
    spaced: spacedUrl === url
      ? undefined
      : loginOf(sorted(parametersOf(spacedUrl)).known),
    servers: serversOf(known, system),
    settings: settingsOf(parameters),
    ...securityOf(known, tls !== undefined, Boolean(root ?? tls?.ca)),
    isModeOpen: !tls && !known.sslmode && !known.sslaccept &&
      sslrootcert !== "system",
    files: [root, sslcert, sslkey, passfile].filter((each) =>
      each !== undefined
    ),
    timeoutMs: timeoutMs > 0 ? timeoutMs : postgresConnectTimeoutMs,
    idleMs: known.idle_timeout
      ? Number(known.idle_timeout) * 1_000
      : connectionIdleMs,
    keepAliveMs: Number(known.keepalives) === 0
      ? 0
      : Math.max(0, Number(known.keepalives_idle)) * 1_000 ||
        postgresKeepAliveMs,
  };
}

/** Without a stated mode, a public address needs TLS, and a certificate from the named authority or for its name. */
export function planAtPublicAddress(plan: LoginPlan): LoginPlan {
  if (!plan.isModeOpen) return plan;
  const verifies = plan.verifies === "nothing" ? "name" : plan.verifies;
  return { ...plan, attempts: [true], verifies, isModeOpen: false };
}

/** `host:port`, or the path of the socket. */
export function addressOf({ host, port, path }: Server): string {
  return path ?? `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

function loginOf(known: Parameters["known"]): NonNullable<LoginPlan["spaced"]> {
  const { user = "postgres", dbname: database = user } = known;
  return { known, user, database };
}

function serversOf(
  { host, hostaddr, port }: Parameters["known"],
  system: System,
): Server[] {
  const names = host?.split(","), addresses = hostaddr?.split(",");
  const ports = port?.split(",") ?? [""];
  const { length } = addresses ?? names ?? [""];
  if (names && names.length !== length || ![1, length].includes(ports.length)) {
    throw new UrlFault(
      'must have one "port" and one "hostaddr" for each host, or one port for all',
    );
  }
  return Array.from({ length }, (_, n) => {
    const host = addresses?.[n] || names?.[n] || localHosts[system];
    const port = Number((ports[n] ?? ports[0]) || defaultPort);
    if (port < 1 || port > 65_535) {
      throw new UrlFault(`must have a port from 1 to 65535, found ${port}`);
    }
    const path = host.startsWith("/") ? `${host}/.s.PGSQL.${port}` : undefined;
    if (
      !path && !/^([\p{L}\d_.-]+|[\da-f.]*:[\da-f.]*:[\da-f:.]*)$/iu.test(host)
    ) {
      throw new UrlFault(
        'has a host that is no name, IP address or folder. In a password, write "/" as %2F',
      );
    }
    return { name: names?.[n] || host, host, port, path };
  });
}

function securityOf(
  { sslmode, sslrootcert, sslaccept, sslnegotiation }: Parameters["known"],
  hasOption: boolean,
  hasAuthority: boolean,
): Pick<LoginPlan, "attempts" | "verifies"> {
  const isSystem = sslrootcert === "system";
  const mode = sslmode ?? (isSystem ? "verify-full" : "prefer");
  if (isSystem && mode !== "verify-full") {
    throw new UrlFault(
      `has sslrootcert=system, which needs sslmode=verify-full, found ${
        quote(mode)
      }`,
    );
  }
  const attempts = hasOption ? [true] : {
    disable: [false],
    allow: [false, true],
    prefer: sslaccept === "strict" ? [true] : [true, false],
  }[mode] ?? [true];
  if (sslnegotiation === "direct" && attempts.length > 1) {
    // Such a server gets a handshake first, so there is no way back to a connection without TLS.
    attempts.splice(0, 2, true);
  }
  // Anybody can get a certificate of a public authority, so only its name says something.
  const needsName = mode === "verify-ca"
    ? !hasAuthority
    : mode === "verify-full" || hasOption || sslaccept === "strict";
  return {
    attempts,
    verifies: needsName ? "name" : hasAuthority ? "authority" : "nothing",
  };
}

function settingsOf({ known, settings }: Parameters): Parameters["settings"] {
  const { options, schema, pgbouncer, client_encoding, query_timeout } = known;
  // PgBouncer refuses the setting, and "public" is its default.
  const needsPath = schema && !(schema === "public" && pgbouncer === "true");
  return {
    application_name: known.application_name ??
      known.fallback_application_name ?? "conveyor",
    // Records are UTF-8, so the server converts to that, unless the URL turns the conversion off.
    client_encoding: /^sql_?ascii$/i.test(client_encoding ?? "")
      ? "SQL_ASCII"
      : "UTF8",
    ...options && { options },
    ...needsPath && { search_path: `"${schema.replaceAll('"', '""')}"` },
    ...query_timeout && { statement_timeout: `${query_timeout}s` },
    ...settings,
  };
}
