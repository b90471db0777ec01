// Pure
/**
 * Reads a URL as providers print it for the clients of MySQL: its own, mysql2, Prisma, JDBC, Go and
 * Python. A parameter that is not known is refused, because it may ask for TLS or change values.
 */
import { quote } from "../../base/errors.ts";
import { decoded, UrlFault } from "../shared/login/url_fault.ts";

/** Time for the server to accept a login, unless the URL has `connect_timeout`. Then it counts as unavailable. */
const mysqlConnectTimeoutMs = 5_000;

export interface LoginPlan {
  readonly host: string;
  readonly port: number;
  /** Set for a Unix socket. */
  readonly path: string | undefined;
  readonly user: string;
  readonly password: string;
  readonly database: string | undefined;
  readonly mode: Mode;
  /** The mode if the host has a public address. It differs only if nothing states a mode. */
  readonly publicMode: Mode;
  /** The files of the URL. */
  readonly files: Pick<Parameters, "ca" | "cert" | "key">;
  /** Without TLS, the first login of a user needs the server's public key. */
  readonly asksForKey: boolean;
  readonly timeoutMs: number;
  readonly poolSize: number | undefined;
}

/** The values of MySQL's `--ssl-mode`, from the weakest. */
const modes = [
  ...["disabled", "preferred", "required"],
  ...["verify_ca", "verify_identity"],
] as const;
type Mode = typeof modes[number];

/** `tls` is the option of that name. Throws `UrlFault`. */
export function loginPlanOf(url: string, tls?: object): LoginPlan {
  const [, rest] = /^(?:jdbc:)?(?:mysql2?|mariadb)(?:\+\w+)?:\/\/(.*)$/s
    .exec(url.trim()) ?? [];
  if (rest === undefined) {
    throw new UrlFault(
      'must be a URL such as "mysql://user:password@host:3306/database"',
    );
  }
  // An "@" in the query of a URL without a path belongs to a value.
  const login = /^(?:[^/?]*@)?(?=[^@:/?]*(?::\d+)?\?[\w-]+=)|^[^/]*@/
    .exec(rest)?.[0] ?? "";
  const [, user = "", password = ""] = /^([^:]*):?(.*)@$/s.exec(login) ?? [];
  const [, inBrackets, name, port, database, query = ""] =
    /^(?:\[([\da-f:.]+)\]|([\p{L}\d_.-]+))(?::(\d+))?(?:\/([^?@]*))?(?:\?(.*))?$/isu
      .exec(rest.slice(login.length)) ?? [];
  const host = inBrackets ?? name;
  if (host === undefined || +port! < 1 || +port! > 65_535) {
    throw new UrlFault(
      'must have one host, as "host" or "host:port". In a password, write "/" as %2F',
    );
  }
  const pairs = query.split("&").filter(Boolean).map(parameterOf);
  const given: Parameters = Object.assign({}, ...pairs);
  // For Prisma, a certificate without a key is the authority of the server.
  const { ca, cert, key }: Parameters = given.key || given.ca || !given.cert
    ? given
    : { ca: given.cert };
  if (!cert !== !key) {
    throw new UrlFault('must have both "ssl-cert" and "ssl-key", or neither');
  }
  const mode = modeOf(pairs, tls !== undefined, ca !== undefined);
  return {
    host,
    port: Number(port ?? 3306),
    path: given.path,
    user: given.user ?? (decoded(user) || "root"),
    password: given.password ?? decoded(password),
    database: decoded(database ?? "") || undefined,
    mode: mode === "preferred" && given.path ? "disabled" : mode,
    publicMode: mode === "preferred" && !given.mode ? "verify_identity" : mode,
    files: { ...ca && { ca }, ...cert && key && { cert, key } },
    asksForKey: given.asksForKey ?? true,
    timeoutMs: given.timeoutMs || mysqlConnectTimeoutMs,
    poolSize: given.poolSize || undefined,
  };
}

/** `host:port`, or the path of the socket. */
export function addressOf({ host, port, path }: LoginPlan): string {
  return path ?? `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** If parameters disagree, the strictest wins. An authority is always used. */
function modeOf(
  pairs: readonly Parameters[],
  hasOption: boolean,
  hasAuthority: boolean,
): Mode {
  const asked = modes.findLast((mode) =>
    pairs.some((pair) => pair.mode === mode)
  );
  if (hasOption) return asked === "verify_ca" ? asked : "verify_identity";
  if (asked === "disabled" || asked === "verify_identity") return asked;
  const isWaived = pairs.some((pair) => pair.acceptsAny);
  return hasAuthority && !isWaived ? "verify_ca" : asked ?? "preferred";
}

interface Parameters {
  readonly user?: string;
  readonly password?: string;
  readonly path?: string;
  readonly mode?: Mode;
  readonly acceptsAny?: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly asksForKey?: boolean;
  readonly timeoutMs?: number;
  readonly poolSize?: number;
}

const unverified = { mode: "required", acceptsAny: true } as const;
const verified = { mode: "verify_identity" } as const;
const disabled = { mode: "disabled" } as const;

/**
 * Each row has the names of a parameter, and the meaning of its values. Names and values are in lower
 * case, without "-" and "_".
 */
const meanings: readonly (readonly [
  names: RegExp,
  values: RegExp,
  meaning: (value: string, name: string) => Parameters,
])[] = [
  [/^user(name)?$/, /^/, (user) => ({ user })],
  [/^password$/, /^/, (password) => ({ password })],
  [/^(unix)?socket(path)?$/, /./, (path) => ({ path })],
  [/^(sslca|sslrootcert|serversslcert)$/, /./, (ca) => ({ ca })],
  [/^sslcert$/, /./, (cert) => ({ cert })],
  [/^sslkey$/, /./, (key) => ({ key })],
  [/^sslmode$/, /^(disabled?|none)$/, () => disabled],
  [/^(sslmode|tls)$/, /^prefer(red)?$/, () => ({ mode: "preferred" })],
  [/^sslmode$/, /^(required?|trust)$/, () => ({ mode: "required" })],
  [/^sslmode$/, /^verifyca$/, () => ({ mode: "verify_ca" })],
  [/^sslmode$/, /^verify(identity|full)$/, () => verified],
  [/^sslaccept$/, /^strict$/, () => verified],
  [/^(sslaccept|tls)$/, /^(acceptinvalidcerts|skipverify)$/, () => unverified],
  [/^(ssl|tls|usessl)$/, /^(false|0)$/, () => disabled],
  [/^(ssl|tls)$/, /^(true|1)$/, () => verified],
  [/^ssl$/, /^\{("?rejectunauthorized"?:true)?\}$/, () => verified],
  [/^ssl$/, /^\{"?rejectunauthorized"?:false\}$/, () => unverified],
  [/^(usessl|requiressl)$/, /^true$/, () => ({ mode: "required" })],
  [/^(sslverify(identity|servercert))$/, /^(true|1)$/, () => verified],
  [/^(sslverifycert|verifyservercertificate)$/, /^(true|1)$/, () => ({
    mode: "verify_ca",
  })],
  [/^(requiressl|sslverify\w+|verifyservercertificate)$/, /^(false|0)$/, none],
  [/^allowpublickeyretrieval$/, /^(true|false)$/, (value) => ({
    asksForKey: /true/i.test(value),
  })],
  // Only JDBC and mysql2 count milliseconds.
  [/^connecttimeout$/, /^\d{1,6}$/, (value, name) => ({
    timeoutMs: +value * (name === "connectTimeout" ? 1 : 1_000),
  })],
  [/^connectionlimit$/, /^\d{1,3}$/, (value) => ({ poolSize: +value })],
  // The connector always does what these ask for, or they concern only another client.
  [/^(charset|(character)?encoding)$/, /^utf8(mb4)?$/, none],
  [/^((server|connection)?timezone|loc)$/, /^(utc|z|\+?00:00)$/, none],
  [/^((auto)?reconnect|parsetime|useunicode|pool(timeout)?)$/, /^/, none],
];

function none(): Parameters {
  return {};
}

function plain(text: string): string {
  return text.toLowerCase().replace(/[-_\s]/g, "");
}

/** No other row of `meanings` has a secret, and a parameter without a row is refused. */
export function isSecretParameter(name: string): boolean {
  return plain(name) === "password";
}

function parameterOf(pair: string): Parameters {
  const [name, value] = /^([^=]*)=?(.*)$/s.exec(pair)!.slice(1).map(decoded);
  const rows = meanings.filter(([names]) => names.test(plain(name!)));
  const row = rows.find(([, values]) => values.test(plain(value!)));
  if (row) return row[2](value!, name!);
  // The name may be the end of a password with "?" or "&".
  throw new UrlFault(
    rows.length > 0
      ? `has a value of ${quote(name!)} that is not supported`
      : `has ${
        pair.includes("@") ? "a parameter" : `the parameter ${quote(name!)}`
      }, which is not supported`,
  );
}
