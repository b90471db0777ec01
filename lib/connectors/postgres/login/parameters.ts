// Pure
/** The parameters that a URL can have: libpq's own, and the additions of providers and other clients. */
import { quote } from "../../../base/errors.ts";
import { UrlFault } from "../../shared/login/url_fault.ts";

const any = /^/;
const number = /^\s*-?\d{1,9}\s*$/;
const seconds = /^\d{1,6}(\.\d+)?$/;
const version = /^TLSv1(\.[123])?$/i;
const methods = "(password|md5|gss|sspi|scram-sha-256|none)";

/** The parameters that the connector reads, each with the values that it can follow. */
const read = {
  host: /^(?!@)(?!.*,@)/,
  hostaddr: /^[\da-f:.,]*$/i,
  port: /^[\d,]*$/,
  dbname: any,
  user: any,
  password: any,
  passfile: any,
  options: any,
  application_name: any,
  fallback_application_name: any,
  client_encoding: any,
  connect_timeout: /^\s*-?\d{1,6}(\.\d+)?\s*$/,
  keepalives: number,
  keepalives_idle: number,
  target_session_attrs: [
    ...["any", "read-write", "read-only"],
    ...["primary", "standby", "prefer-standby"],
  ],
  load_balance_hosts: ["disable", "random"],
  channel_binding: ["disable", "prefer", "require"],
  require_auth: new RegExp(`^(!?)${methods}(, *\\1${methods})*$`),
  sslmode: [
    "disable",
    "allow",
    "prefer",
    "require",
    "verify-ca",
    "verify-full",
  ],
  sslnegotiation: ["postgres", "direct"],
  sslrootcert: any,
  sslcert: any,
  sslkey: any,
  sslpassword: any,
  sslcertmode: ["disable", "allow"],
  sslsni: ["0", "1"],
  ssl_min_protocol_version: version,
  ssl_max_protocol_version: ["TLSv1.2", "TLSv1.3"],
  // These values ask for what the connector does anyway.
  gssencmode: ["disable", "prefer"],
  replication: ["0", "false", "off", "no"],
  min_protocol_version: ["3.0"],
  // Prisma, and the library `postgres`.
  schema: any,
  pgbouncer: any,
  sslaccept: ["strict", "accept_invalid_certs"],
  connection_limit: /^[1-9]\d{0,3}$/,
  idle_timeout: seconds,
  query_timeout: seconds,
} satisfies Record<string, RegExp | readonly string[]>;

/** These tune another client, or a feature that is off. They change neither the server, the login nor the data. */
const withoutEffect = new Set([
  ...["keepalives_interval", "keepalives_count", "tcp_user_timeout"],
  ...["sslcompression", "max_protocol_version"],
  ...["krbsrvname", "gsslib", "gssdelegation"],
  ...["pool_timeout", "socket_timeout", "statement_cache_size"],
  ...["max_connection_lifetime", "supa", "workaround", "uselibpqcompat"],
  ...["max", "min", "max_lifetime", "max_pipeline", "queue_timeout"],
  ...["cancel_timeout", "backoff", "scheduler", "prepare", "debug"],
  ...["fetch_types", "infer", "publications", "slot"],
  ...["loginTimeout", "socketTimeout", "tcpKeepAlive", "stringtype"],
  ...["prepareThreshold", "reWriteBatchedInserts", "defaultRowFetchSize"],
]);

const unsupported =
  /^(service|requirepeer|sslcrl|sslcrldir|sslkeylogfile|sslidentity|scram_\w+_key|oauth_\w+)$/;

/** The parameters that libpq treats as secrets. */
const secrets = /^(password|sslpassword|scram_\w+_key|oauth_client_secret)$/;

/** Other clients' spellings, by `name=value` or by name. */
const spellings = new Map([
  ["requiressl=1", "sslmode=require"],
  ["requiressl=0", "sslmode=prefer"],
  ["ssl", "sslmode"],
  ["sslmode=false", "sslmode=disable"],
  ["sslmode=true", "sslmode=verify-full"],
  ["sslmode=1", "sslmode=verify-full"],
  ["sslmode=no-verify", "sslmode=require"],
  ["keep_alive", "keepalives_idle"],
  ["max_idle_connection_lifetime", "idle_timeout"],
  ["currentSchema", "search_path"],
  ["ApplicationName", "application_name"],
  ["connectTimeout", "connect_timeout"],
]);

/** True for a password, and for a setting of the session, in which an application can keep a key. */
export function isSecretParameter(given: string, value: string): boolean {
  const [name] = inLibpqWords(given, value);
  if (secrets.test(name)) return true;
  // The settings of an application have a dot: "-c app.key=s3cret".
  if (name === "options") return /\w\.\w+=/.test(value);
  return !Object.hasOwn(read, name) && !withoutEffect.has(name) &&
    !unsupported.test(name) && name !== "search_path";
}

export interface Parameters {
  readonly known: { readonly [Name in keyof typeof read]?: string };
  /** All other parameters are settings of the session. The server refuses a name that it does not know. */
  readonly settings: { readonly [name: string]: string };
}

/** Throws `UrlFault` for a parameter that the connector cannot follow. */
export function sorted(given: ReadonlyMap<string, string>): Parameters {
  const known: Record<string, string> = {}, settings: [string, string][] = [];
  for (const entry of given) {
    const [name, value] = inLibpqWords(...entry);
    if (value === "" || withoutEffect.has(name)) continue;
    if (entry[0] === "ssl" && given.has("sslmode")) continue;
    if (unsupported.test(name)) {
      throw new UrlFault(`has the parameter "${name}", which is not supported`);
    }
    if (!Object.hasOwn(read, name)) settings.push([name, value]);
    else known[name] = checked(name as keyof typeof read, value);
  }
  return { known, settings: Object.fromEntries(settings) };
}

export function inLibpqWords(name: string, value: string): [string, string] {
  const other = spellings.get(`${name}=${value}`) ?? spellings.get(name);
  const [otherName, otherValue = value] = other?.split("=") ?? [];
  return otherName ? inLibpqWords(otherName, otherValue) : [name, value];
}

function checked(name: keyof typeof read, value: string): string {
  const rule: RegExp | readonly string[] = read[name];
  if (rule instanceof RegExp ? rule.test(value) : rule.includes(value)) {
    return value;
  }
  throw new UrlFault(
    `has ${name}=${quote(value)}, which is not supported` +
      (rule instanceof RegExp ? "" : `: use one of ${rule.join(", ")}`),
  );
}
