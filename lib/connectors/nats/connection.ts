/** Connects to NATS, and translates the errors of its library. */
import {
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamClient,
  type JetStreamManager,
  jetstreamManager,
} from "@nats-io/jetstream";
import {
  connect,
  credsAuthenticator,
  errors,
  type NatsConnection,
  type TlsOptions,
} from "@nats-io/transport-node";
import {
  certificateCheckMissing,
  verifiesCertificates,
} from "../../base/certificate_check.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import { systemRandom } from "../../base/random.ts";
import { brokerConnectionsMax } from "../shared/connection/limits.ts";
import {
  type Connections,
  joinPool,
  type Pool,
} from "../shared/connection/pool.ts";
import { Redialer } from "../shared/connection/redialer.ts";
import { Shared } from "../shared/connection/shared.ts";
import { connectionFields, type ConnectionOptions } from "./definition.ts";
import { closedBeforeGreeting, offersTls } from "./greeting.ts";
import { natsConnectMs, natsRequestMs } from "./limits.ts";
import { foreignAnswer, noStreamAnswers, Publisher } from "./publisher.ts";
import { avoidCopies } from "./transport.ts";

export interface Nats {
  readonly core: NatsConnection;
  readonly client: JetStreamClient;
  readonly manager: JetStreamManager;
  readonly publisher: Publisher;
  /** The setting `max_payload` of the server. */
  readonly payloadBytesMax: number;
}

/** The error codes of JetStream for a full account, a full server, and a stream that would not fit. */
export const noStorage = [10002, 10023, 10047];

/** The words of the library for a socket that the server has closed. */
const closedWithoutWords = "node provided an undefined error";

export function natsConnection(options: ConnectionOptions): Redialer<Nats> {
  return new Redialer({
    dial: () => dialAny(options),
    isOpen: ({ core }) => !core.isClosed(),
    // The library first sends what is queued, which a silent server never takes.
    close: ({ core }) => inTime(natsConnectMs, core.close()),
    isUseless: (error) => error instanceof errors.TimeoutError,
    explain: (error) => explain(error, options),
  });
}

const pools = new Shared<Pool<Redialer<Nats>>>();

/** Each call has its connection alone, so a timeout of one stage cuts no messages of another. */
export function joinNats(
  options: ConnectionOptions,
): Connections<Redialer<Nats>> {
  const login = Object.entries(options).filter(([name]) =>
    name in connectionFields
  );
  return joinPool(pools, login, {
    server: `NATS at ${options.servers.join(", ")}`,
    open: () => natsConnection(options),
    max: brokerConnectionsMax,
  });
}

/** Does `work` on a connection of its own. */
export async function withNats<T>(
  options: ConnectionOptions,
  work: (nats: Nats) => Promise<T>,
): Promise<T> {
  await using connection = natsConnection(options);
  return await connection.use(work);
}

/** Tries each server once. A random start spreads the connections. */
async function dialAny(options: ConnectionOptions): Promise<Nats> {
  const { servers } = options;
  const start = Math.floor(systemRandom() * servers.length);
  const failures: unknown[] = [];
  for (const server of [...servers.slice(start), ...servers.slice(0, start)]) {
    try {
      return await dialEitherWay(server, options);
    } catch (error) {
      failures.push(error);
    }
  }
  throw failures.find(needsOperator) ?? failures[0];
}

/** The servers that have not greeted. With `handshake_first`, a server waits for TLS before it does. */
const tlsFirst = new Set<string>();

/** Nothing shows which way a server expects. So the other way follows a failure before the greeting. */
async function dialEitherWay(
  server: string,
  options: ConnectionOptions,
): Promise<Nats> {
  const isFirst = tlsFirst.has(server);
  try {
    return await dial(server, isFirst, options);
  } catch (error) {
    if (needsOperator(error)) throw error;
    const isClosed = messageOf(error).includes(closedWithoutWords);
    const isSilent = error instanceof errors.TimeoutError;
    if (isFirst) tlsFirst.delete(server);
    else if (isClosed || isSilent && options.tls) tlsFirst.add(server);
    if (isFirst ? isSilent : !isClosed) throw error;
    return await dial(server, !isFirst, options).catch((second) => {
      tlsFirst.delete(server);
      throw needsOperator(second) ? second : error;
    });
  }
}

async function dial(
  server: string,
  handshakeFirst: boolean,
  { username, password = "", token, credentials, tls }: ConnectionOptions,
): Promise<Nats> {
  const requiresTls = tls !== undefined || handshakeFirst;
  // The library starts TLS by itself if the server offers it.
  if (!verifiesCertificates && (requiresTls || await offersTls(server))) {
    throw certificateCheckMissing();
  }
  const core = await connect({
    name: "conveyor",
    servers: server,
    // The operator has allowed the servers by these names, and no others.
    ignoreClusterUpdates: true,
    resolve: false,
    reconnect: false,
    timeout: natsConnectMs,
    noAsyncTraces: true,
    ...username && { user: username, pass: password },
    ...token && { token },
    ...credentials && {
      authenticator: credsAuthenticator(
        new TextEncoder().encode(`${credentials}\n`),
      ),
    },
    ...requiresTls && { tls: { ...tls, handshakeFirst } as TlsOptions },
    ...!verifiesCertificates && { tls: null },
  });
  avoidCopies(core);
  const payloadBytesMax = core.info!.max_payload;
  const manager = await jetstreamManager(core, {
    checkAPI: false,
    timeout: natsRequestMs,
  });
  const publisher = new Publisher(core);
  return {
    core,
    manager,
    client: manager.jetstream(),
    publisher,
    payloadBytesMax,
  };
}

function explain(
  error: unknown,
  { servers }: ConnectionOptions,
): ConveyorError {
  const denied = deniedSubject(error);
  if (denied) return missingRight(denied);
  return new ConveyorError(
    needsOperator(error) ? Code.FailedPrecondition : Code.Unavailable,
    `Cannot use NATS at ${servers.join(", ")}: ${reasonOf(error)}`,
    { cause: error },
  );
}

function reasonOf(error: unknown): string {
  if (error instanceof Error && error.name === "JetStreamNotEnabled") {
    return noStreamAnswers;
  }
  if (error instanceof errors.TimeoutError) {
    return "the server did not answer in time";
  }
  if (error instanceof SyntaxError) return foreignAnswer;
  const words = messageOf(error);
  if (error instanceof errors.AuthorizationError) {
    return `the server refuses the login (${words}): check "username" and "password", "token" or "credentials"`;
  }
  if (/Subscription to "_INBOX/.test(words)) {
    return 'the login may not receive answers: add "_INBOX.>" to its subscribe permissions';
  }
  if (words.includes(closedWithoutWords)) return closedBeforeGreeting;
  if (words.includes("'tls'")) {
    return 'the option "tls" is set, but the server does not offer TLS';
  }
  return hasNatsCode(error, ...noStorage)
    ? `the server has no room (${words}): raise its "max_file_store", or the limit of the account`
    : words;
}

/** The subject to which the login may not publish, if that caused the error. */
export function deniedSubject(error: unknown): string | undefined {
  if (error instanceof errors.PermissionViolationError) {
    return error.operation === "publish" ? error.subject : undefined;
  }
  return error instanceof Error ? deniedSubject(error.cause) : undefined;
}

export function missingRight(subject: string): ConveyorError {
  const filter = subject.replace(/conveyor-[\da-f-]{36}/, "*");
  return new ConveyorError(
    Code.FailedPrecondition,
    `The NATS login may not publish to "${filter}": add that subject to its publish permissions`,
  );
}

function needsOperator(error: unknown): boolean {
  if (error instanceof JetStreamApiError) return error.status < 500;
  return error instanceof errors.AuthorizationError ||
    error instanceof errors.PermissionViolationError ||
    error instanceof Error &&
      (/certificate|credentials|'tls'/i.test(error.message) ||
        needsOperator(error.cause));
}

/** True if JetStream answered with one of these error codes. */
export function hasNatsCode(
  error: unknown,
  ...codes: readonly number[]
): boolean {
  return error instanceof JetStreamApiError && codes.includes(error.code);
}

/** The answer to a request, or undefined if the stream does not exist. */
export async function unlessMissing<T>(
  request: Promise<T>,
): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (hasNatsCode(error, JetStreamApiCodes.StreamNotFound)) return undefined;
    throw error;
  }
}

/** Throws FailedPrecondition if the server runs without JetStream. */
export function requireJetStream({ core }: Nats): void {
  // In a cluster, other servers can have JetStream.
  if (!core.info || core.info.jetstream || core.info.cluster) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use NATS at ${core.getServer()}: JetStream is off; start the server with --jetstream`,
  );
}
