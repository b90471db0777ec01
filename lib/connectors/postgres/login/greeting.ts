/**
 * Connects to one server, up to its request for a password. The library does the rest. It could not try
 * again with or without TLS, and it would not say which kind of password the server wants.
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { connect as connectPlain } from "node:net";
import type { Duplex } from "node:stream";
import { connect as connectTls } from "node:tls";
import postgres from "postgres";
import { requireCertificateCheck } from "../../../base/certificate_check.ts";
import { abortable } from "../../../base/abortable.ts";
import { ConveyorError } from "../../../base/errors.ts";
import type { Dialled } from "../../shared/connection/paced_socket.ts";
import type { Pulse } from "../../shared/connection/pulse.ts";
import {
  isPublicAddress,
  tlsAdvice,
} from "../../shared/login/public_address.ts";
import type { ServerOptions } from "../definition.ts";
import { errorOf } from "../wire/frames.ts";
import {
  type LoginPlan,
  planAtPublicAddress,
  type Server,
} from "./login_plan.ts";
import { tlsSettings } from "./tls_settings.ts";

/** Bytes of the server's first message. A longer one is not from PostgreSQL. */
const postgresGreetingBytesMax = 30_000;

export interface Transport {
  open(server: Server, plan: LoginPlan, signal: AbortSignal): Promise<Dialled>;
  /** TLS has started on the stream that `open` has returned last. */
  secured?(stream: Duplex): void;
}

export interface Login {
  readonly plan: LoginPlan;
  readonly tls: ServerOptions["tls"];
  readonly transport: Transport;
  /** True while the connection would hold up a fast shutdown of the server. */
  readonly isStuck?: (() => boolean) | undefined;
  /** Gets a note at each answer of the server. */
  readonly pulse?: Pulse | undefined;
}

export interface Greeting {
  readonly socket: Duplex & postgres.SocketLike;
  readonly wantsScram: boolean;
}

export const nodeTransport: Transport = {
  async open({ host, port, path }, { keepAliveMs }, signal) {
    const socket = connectPlain(path ? { path } : { host, port })
      .on("error", () => {});
    await once(socket, "connect", { signal }).catch((error) => {
      socket.destroy();
      throw error;
    });
    return path
      ? socket
      : socket.setNoDelay().setKeepAlive(keepAliveMs > 0, keepAliveMs);
  },
};

const tlsRequest = Uint8Array.of(0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f);
const protocol = 3 << 16;
const scramRequest = 10;
/** `pg_hba.conf` has no line for the connection, or the line rejects it. */
const notAdmitted = "28000";

export async function greet(
  login: Login,
  server: Server,
  signal: AbortSignal,
): Promise<Greeting> {
  // As in libpq, a Unix socket needs no TLS.
  const [first, second] = server.path ? [false] : login.plan.attempts;
  const attempt = new Attempt(login, server, signal);
  try {
    return await attempt.run(first!, second === false);
  } catch (error) {
    const mayDiffer = error instanceof postgres.PostgresError
      ? error.code === notAdmitted
      : attempt.hasTls && !(error instanceof ConveyorError);
    if (
      attempt.isStrict || !mayDiffer ||
      (second ?? attempt.hasTls) === attempt.hasTls
    ) {
      throw error;
    }
    return await new Attempt(login, server, signal).run(second!, false)
      .catch(() => Promise.reject(error));
  }
}

class Attempt {
  hasTls = false;
  /** True if the address needs verified TLS, although the URL does not ask for it. */
  isStrict = false;
  #plain: Duplex | undefined;
  #stream: Duplex | undefined;

  constructor(
    readonly login: Login,
    readonly server: Server,
    readonly signal: AbortSignal,
  ) {}

  async run(wantsTls: boolean, mayLackTls: boolean): Promise<Greeting> {
    const { plan, transport } = this.login, { server, signal } = this;
    try {
      signal.throwIfAborted();
      const plain = await transport.open(server, plan, signal);
      this.#stream = this.#plain = plain;
      this.login.pulse?.note();
      this.isStrict = plan.isModeOpen && isPublicAddress(plain.remoteAddress);
      if (this.isStrict) {
        await this.#startTls(planAtPublicAddress(plan), false).catch(
          (error) => {
            throw withModes(error);
          },
        );
      } else if (wantsTls) await this.#startTls(plan, mayLackTls);
      return await this.#startUp();
    } catch (error) {
      this.#stream?.destroy();
      this.#plain?.destroy();
      throw error;
    }
  }

  async #startTls(plan: LoginPlan, isOptional: boolean): Promise<void> {
    const { tls, transport } = this.login, plain = this.#plain!;
    const settings = await tlsSettings(plan, tls, this.server);
    if (settings.rejectUnauthorized) requireCertificateCheck();
    if (plan.known.sslnegotiation !== "direct") {
      const answer = `${await this.#ask(tlsRequest, () => true)}`;
      if (answer === "N" && isOptional) return;
      if (answer === "N") {
        throw coded("SSL_NOT_SUPPORTED", "the server does not support TLS");
      }
      if (answer !== "S") throw foreignAnswer();
      plain.resume();
    }
    this.hasTls = true;
    const secure = this.#stream = connectTls({ socket: plain, ...settings })
      .on("error", () => plain.destroy());
    transport.secured?.(secure);
    await once(secure, "secureConnect", { signal: this.signal });
  }

  async #startUp(): Promise<Greeting> {
    const { user, database, settings } = this.login.plan;
    const fields = Object.entries({ user, database, ...settings }).flat();
    const startup = Buffer.from(`${"\0".repeat(8)}${fields.join("\0")}\0\0`);
    startup.writeUint32BE(startup.length);
    startup.writeUint32BE(protocol, 4);
    const sizeOf = (bytes: Buffer): number =>
      bytes.length < 5 ? 5 : 1 + bytes.readUint32BE(1);
    const answer = await this.#ask(
      startup,
      (bytes) =>
        bytes.length >= sizeOf(bytes) ||
        sizeOf(bytes) > postgresGreetingBytesMax,
    );
    const type = answer.length >= sizeOf(answer) &&
      answer.toString("latin1", 0, 1);
    if (type === "E") throw errorOf(answer.subarray(5, sizeOf(answer)));
    if (type !== "R" || answer.length < 9) throw foreignAnswer();
    return {
      socket: replaying(this.#stream!, answer, this.login.pulse),
      wantsScram: answer.readUint32BE(5) === scramRequest,
    };
  }

  /** Resolves with the answer, and leaves the stream paused. */
  async #ask(
    request: Uint8Array,
    isWhole: (answer: Buffer) => boolean,
  ): Promise<Buffer> {
    const stream = this.#stream!;
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    let answer = Buffer.alloc(0);
    const take = (bytes: Uint8Array): void => {
      this.login.pulse?.note();
      answer = Buffer.concat([answer, bytes]);
      if (!isWhole(answer)) return;
      stream.pause();
      resolve(answer);
    };
    const closed = (): void =>
      reject(coded("CONNECTION_CLOSED", "the server closed the connection"));
    if (stream.destroyed) closed();
    stream.on("data", take).on("error", reject).on("close", closed).resume();
    stream.write(request);
    try {
      return await abortable(promise, this.signal);
    } finally {
      stream.off("data", take).off("error", reject).off("close", closed);
    }
  }
}

/** The library begins with its own startup message. The stream drops that, and gives it the answer to ours. */
function replaying(
  stream: Duplex,
  answer: Buffer,
  pulse?: Pulse,
): Greeting["socket"] {
  const { write } = stream;
  return Object.assign(stream, {
    negotiated: true,
    write(): boolean {
      stream.write = write;
      stream.unshift(answer);
      if (pulse) stream.on("data", pulse.note);
      stream.resume();
      return true;
    },
  });
}

/** Other errors, such as a cut connection, need no other mode. */
function withModes(error: Error & { code?: string }): Error {
  if (!/CERT|SIGNATURE|^SSL_/.test(error.code ?? "")) return error;
  const advice = tlsAdvice("sslrootcert", "sslmode=require", "sslmode=disable");
  return coded(error.code!, `${error.message}. ${advice}`);
}

function foreignAnswer(): Error {
  return new Error("its answer is not that of PostgreSQL. Check the port");
}

function coded(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
