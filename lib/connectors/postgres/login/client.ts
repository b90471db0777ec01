/** Makes the library's client, and chooses its server among the hosts of the URL as libpq does. */
import type { Duplex } from "node:stream";
import postgres from "postgres";
import { abortable } from "../../../base/abortable.ts";
import { ConveyorError } from "../../../base/errors.ts";
import { systemRandom } from "../../../base/random.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { greet, type Greeting, type Login, nodeTransport } from "./greeting.ts";
import { addressOf, type LoginPlan, type Server } from "./login_plan.ts";
import { saslprep } from "./saslprep.ts";
import { cannotConnectNow, leaveAtShutdown } from "./shutdown.ts";

type Extras = Pick<
  postgres.Options<Record<string, postgres.PostgresType>>,
  "types" | "idle_timeout"
>;

const endings = new WeakMap<postgres.Sql, AbortController>();
/** The socket of each client, by the options that all its queries know. */
const sockets = new WeakMap<object, Duplex>();

/** A client with one connection, which it opens at the first query. */
export function clientOf(login: Login, extras: Extras = {}): postgres.Sql {
  const { known, servers, database, timeoutMs } = login.plan;
  const { name, port, path } = servers[0]!;
  const ending = new AbortController();
  let { plan } = login, wantsScram = false;
  const pass = (): string =>
    wantsScram ? saslprep(plan.known.password!) : plan.known.password!;
  const sql: postgres.Sql = postgres({
    // The library needs these for its messages, and to find the line of a password file.
    host: path ? "localhost" : name.includes(":") ? `[${name}]` : name,
    port,
    user: () => plan.user,
    database,
    ...known.password && { pass },
    channel_binding: known.channel_binding as "prefer" ?? "prefer",
    ...known.require_auth && { require_auth: known.require_auth },
    ssl: false,
    socket: async () => {
      plan = await planToUse(login, ending.signal);
      const greeting = await dial({ ...login, plan }, ending.signal);
      wantsScram = greeting.wantsScram;
      sockets.set(sql.options, greeting.socket);
      return greeting.socket;
    },
    max: 1,
    max_lifetime: null,
    keep_alive: null,
    connect_timeout: kindsOf(login.plan).length * servers.length * timeoutMs /
      1_000,
    // Poolers do not keep prepared statements.
    prepare: false,
    // Some poolers take the server away at the answer to a Sync, although more was sent. `sql.batch` has one Sync.
    max_pipeline: 1,
    fetch_types: false,
    onnotice: () => {},
    ...extras,
  });
  if (known.passfile) Object.assign(sql.options, { passfile: known.passfile });
  endings.set(sql, ending);
  return sql;
}

/** The socket through which an open client sends this query. */
export function socketOf(query: object): Duplex {
  return sockets.get(Reflect.get(query, "handler").options)!;
}

/** Closes the connection without waiting for queries. */
export function disconnect(sql: postgres.Sql): Promise<void> {
  const ended = sql.end({ timeout: 0 });
  endings.get(sql)?.abort(new Error("the connection was closed"));
  return ended;
}

/** The kinds of server to look for, in this order. */
function kindsOf({ known }: LoginPlan): readonly string[] {
  const { target_session_attrs: kind = "any" } = known;
  return kind === "prefer-standby" ? ["standby", "any"] : [kind];
}

/** SQLSTATEs for a wrong user, password or database. PgBouncer has the last one. */
const wrongLogin = /^(28|3D|08P01)/;

/** Only the server can tell what "+" means in a login. */
async function planToUse(
  { plan, tls }: Login,
  signal: AbortSignal,
): Promise<LoginPlan> {
  if (!plan.spaced) return plan;
  try {
    await rowOf({ ...plan, spaced: undefined }, tls, "select", signal);
    return { ...plan, spaced: undefined };
  } catch (error) {
    if (!wrongLogin.test(Object(error).code)) throw error;
    return { ...plan, ...plan.spaced, spaced: undefined };
  }
}

async function dial(login: Login, ended: AbortSignal): Promise<Greeting> {
  const { known, servers, timeoutMs } = login.plan;
  const order = known.load_balance_hosts === "random"
    ? servers.map((server) => ({ server, rank: systemRandom() }))
      .sort((a, b) => a.rank - b.rank).map(({ server }) => server)
    : servers;
  const failures = new Map<Server, Error>();
  for (const kind of kindsOf(login.plan)) {
    for (const server of order) {
      const late = new AbortController();
      const cancel = systemScheduler.after(
        timeoutMs,
        () => late.abort(new Error(`it did not answer within ${timeoutMs} ms`)),
      );
      const signal = AbortSignal.any([ended, late.signal]);
      try {
        if (kind !== "any") await requireKind(login, server, kind, signal);
        const greeting = await greet(login, server, signal);
        leaveAtShutdown(greeting.socket, login, server);
        return greeting;
      } catch (thrown) {
        const error = signal.aborted ? signal.reason : thrown;
        const isFinal = error instanceof postgres.PostgresError
          ? error.code !== cannotConnectNow
          : error instanceof ConveyorError || ended.aborted;
        if (isFinal || servers.length === 1 && kind !== "standby") throw error;
        failures.set(server, error);
      } finally {
        cancel();
      }
    }
  }
  const reasons = Array.from(
    failures,
    ([server, { message }]) => `${addressOf(server)}: ${message}`,
  );
  throw new Error(reasons.join("; "));
}

/** Asks on a connection of its own, because the library takes a standby for "read-write". */
async function requireKind(
  { plan, tls }: Login,
  server: Server,
  kind: string,
  signal: AbortSignal,
): Promise<void> {
  const known = { ...plan.known, target_session_attrs: "any" };
  const { role, access } = await rowOf(
    { ...plan, known, servers: [server] },
    tls,
    `select case when pg_catalog.pg_is_in_recovery() then 'standby' else 'primary' end as role,
      case pg_catalog.current_setting('transaction_read_only')
        when 'on' then 'read-only' else 'read-write' end as access`,
    signal,
  );
  if (kind === role || kind === access) return;
  throw new Error(
    `it is a ${access} ${role}, and target_session_attrs asks for ${kind}`,
  );
}

async function rowOf(
  plan: LoginPlan,
  tls: Login["tls"],
  query: string,
  signal: AbortSignal,
): Promise<postgres.Row> {
  const sql = clientOf({ plan, tls, transport: nodeTransport });
  try {
    return (await abortable(sql.unsafe(query), signal))[0]!;
  } finally {
    await disconnect(sql);
  }
}
