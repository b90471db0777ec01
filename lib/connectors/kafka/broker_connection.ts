/** A connection to one broker. It has logged in, and knows the versions of requests that the broker takes. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { inTime, pause } from "../../base/pause.ts";
import { onBeat } from "../../base/scheduler.ts";
import { Misfit } from "../shared/formats/misfit.ts";
import type { TopicOptions } from "./definition.ts";
import {
  kafkaKeepAliveMs,
  kafkaRequestTimeoutMs,
  kafkaSpareBytesMax,
} from "./limits.ts";
import { type Throttle, throttleMsOf } from "./throttle.ts";
import { Answers, ForeignAnswer, nextNumber } from "./wire/answers.ts";
import { ProtocolError, Silence, WrongSetup } from "./wire/errors.ts";
import {
  type Api,
  type FieldReader,
  FieldWriter,
  type Versions,
} from "./wire/fields.ts";
import { int16, structs, type ValueOf } from "./wire/layout.ts";
import { logIn, loginOf } from "./wire/login.ts";
import { openSocket, type Write } from "./wire/socket.ts";

/** Time for a Kafka broker to accept a connection. Then the next broker is tried. */
const kafkaConnectTimeoutMs = 5_000;
/** The part of a login's session after which a new connection takes the requests. */
const kafkaSessionShare = 0.8;

interface Pending {
  readonly request: FieldWriter;
  readonly waitMs: number;
  read(input: FieldReader): object;
  resolve(answer: object): void;
  reject(error: unknown): void;
}

const clientId = "conveyor";
/** The positions of the fields before each request. A buffer keeps the client's id for its next request. */
const headAt = { size: 0, key: 4, version: 6, number: 8, clientId: 12 };
const headBytes = headAt.clientId + 2 + clientId.length;
const apiVersions: Api = { key: 18, version: 3, isCompact: true };
const firstApiVersions: Api = { key: 18, version: 0, isCompact: false };
const ranges = structs({ key: int16, min: int16, max: int16 });

export class BrokerConnection {
  readonly #address: string;
  readonly #closing = new AbortController();
  /** Set while the socket is open. */
  #write: Write | undefined;
  #ranges: ValueOf<typeof ranges> = [];
  readonly #chosen = new Map<Versions, Api>();
  /** A broker answers in the order of the requests. */
  readonly #pending: Pending[] = [];
  #number = 0;
  /** The memory of an answered request. */
  #spare: FieldWriter | undefined;
  /** Since this time, the broker has owed the next answer, or the connection has been unused. */
  #silentSinceMs = 0;
  #silentMsMax = Infinity;
  /** One timer serves many requests, because a timer takes a third of the CPU time of a request. */
  #cancelWatch: (() => void) | undefined;
  #renewAtMs = Infinity;
  #throttle: Throttle | undefined;
  /** The broker reads no request before this time. */
  #mutedUntilMs = 0;

  constructor(address: string) {
    this.#address = address;
  }

  get isOpen(): boolean {
    return this.#write !== undefined;
  }

  /**
   * True if the session of the login ends soon, or if a firewall may have forgotten the connection. Then a
   * new connection must take the next request.
   */
  get isDue(): boolean {
    const nowMs = systemClock.monotonicMs();
    return nowMs > this.#renewAtMs ||
      nowMs > this.#silentSinceMs + this.#silentMsMax;
  }

  get isBusy(): boolean {
    return this.#pending.length > 0;
  }

  get isMuted(): boolean {
    return this.#mutedUntilMs > 0 &&
      this.#mutedUntilMs > systemClock.monotonicMs();
  }

  /** If it rejects, the connection must be closed. */
  async open(options: TopicOptions): Promise<void> {
    const login = await loginOf(options);
    const address = this.#address, closing = this.#closing.signal;
    const failed = (cause: unknown): never => {
      throw new Error(`Connection to ${address} failed.`, { cause });
    };
    this.#throttle = options.throttle;
    // The runtime's own socket cannot send probes that early.
    if (!options.tls) this.#silentMsMax = kafkaKeepAliveMs;
    const opening = openSocket({
      address,
      tls: options.tls,
      verifiesName: options.verify_hostname,
      receiver: new Answers((input) => this.#answered(input)),
      closing,
      ended: (error) => this.#end("closed", error),
    });
    const write = await inTime(kafkaConnectTimeoutMs, opening).catch(failed);
    if (!write) throw new Error(`Connection to ${address} timed out.`);
    if (!closing.aborted) this.#write = write;
    this.#ranges = await this.send(
      this.begin(apiVersions).text(clientId).text("1").tags(),
      readRanges,
    ).catch((error) => {
      // A broker before Kafka 2.4 keeps the connection open.
      if (error.apiId !== "UNSUPPORTED_VERSION") throw error;
      return this.send(this.begin(firstApiVersions), readRanges);
    });
    if (!login) return;
    const sessionMs = await logIn(this, login).catch(failed);
    this.#renewAtMs = systemClock.monotonicMs() + kafkaSessionShare * sessionMs;
  }

  takes({ key, version }: Api): boolean {
    const { min, max } = this.#rangeOf(key);
    return version >= min && version <= max;
  }

  /** The newest version that the broker takes. Throws FailedPrecondition if there is none. */
  choose(versions: Versions): Api {
    return this.#chosen.get(versions) ?? this.#chooseFirst(versions);
  }

  /** Starts a request. The caller adds its fields, and gives it to `send`. */
  begin(api: Api): FieldWriter {
    const request = this.#spare ?? newRequest(), { out } = request;
    this.#spare = undefined;
    request.api = api;
    out.length = headBytes;
    out.view.setInt16(headAt.key, api.key);
    out.view.setInt16(headAt.version, api.version);
    return request.tags();
  }

  /** `read` must copy the bytes that it keeps. `waitMs` is the time for which the request lets the broker wait. */
  send<Answer extends object>(
    request: FieldWriter,
    read: (input: FieldReader) => Answer,
    waitMs = 0,
  ): Promise<Answer> {
    const { out } = request, write = this.#write;
    if (!write) return Promise.reject(new Silence("closed", out.length));
    if (this.isMuted) {
      return this.unmuted().then(() => this.send(request, read, waitMs));
    }
    out.view.setInt32(headAt.size, out.length - 4);
    out.view.setInt32(headAt.number, this.#number);
    this.#number = nextNumber(this.#number);
    return new Promise((resolve: (answer: Answer) => void, reject) => {
      if (
        this.#pending.push({ request, waitMs, read, resolve, reject }) === 1
      ) {
        this.#silentSinceMs = systemClock.monotonicMs();
      }
      if (!this.#cancelWatch) this.#watch();
      write(out.written);
    });
  }

  /** Resolves when the broker's time of throttling has passed, or the connection is closed. */
  async unmuted(): Promise<void> {
    while (this.isOpen && this.isMuted) {
      const leftMs = this.#mutedUntilMs - systemClock.monotonicMs();
      await pause(Math.ceil(leftMs), this.#closing.signal);
    }
  }

  /** Open requests fail. Idempotent. */
  close(how: Silence["how"] = "closed"): void {
    this.#end(how);
  }

  #end(how: Silence["how"], error?: unknown): void {
    const isTelling = error instanceof WrongSetup ||
      error instanceof ForeignAnswer;
    this.#write = this.#spare = undefined;
    this.#cancelWatch?.();
    this.#closing.abort();
    for (const { request, reject } of this.#pending.splice(0)) {
      reject(isTelling ? error : new Silence(how, request.out.length));
    }
  }

  #answered(input: FieldReader): void {
    const pending = this.#pending.shift();
    if (!pending) throw new ForeignAnswer("the answer has no request");
    const { request } = pending, nowMs = systemClock.monotonicMs();
    if (request.out.length <= kafkaSpareBytesMax) this.#spare = request;
    this.#silentSinceMs = nowMs;
    input.api = request.api;
    try {
      // A client must be able to read this answer before it knows the versions.
      if (request.api !== apiVersions) input.tags();
      const answer = pending.read(input), waitMs = throttleMsOf(answer);
      if (waitMs > 0) {
        this.#silentSinceMs = this.#mutedUntilMs = nowMs + waitMs;
        this.#throttle?.note(this.#address, waitMs);
      }
      pending.resolve(answer);
    } catch (error) {
      pending.reject(
        error instanceof Misfit
          ? new Error(`the answer of ${this.#address} is damaged`)
          : error,
      );
    }
  }

  readonly #watch = (): void => {
    this.#cancelWatch = undefined;
    const [next] = this.#pending;
    if (!next) return;
    const leftMs = this.#silentSinceMs + next.waitMs + kafkaRequestTimeoutMs -
      systemClock.monotonicMs();
    if (leftMs <= 0) return this.#end("late");
    // A later request can allow a shorter wait.
    const afterMs = Math.min(Math.ceil(leftMs), kafkaRequestTimeoutMs);
    this.#cancelWatch = onBeat().after(afterMs, this.#watch);
  };

  #chooseFirst(versions: Versions): Api {
    const { name, apis } = versions;
    const api = apis.find((each) => this.takes(each));
    if (api) {
      this.#chosen.set(versions, api);
      return api;
    }
    const { min, max } = this.#rangeOf(apis[0]!.key);
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot use the broker at ${this.#address}: it must take the request ${name} in version ${
        apis.map(({ version }) => version).join(" or ")
      }, found ${
        max < 0 ? "none" : `${min} to ${max}`
      }. Use a broker with the protocol of Kafka 2.4 or later`,
    );
  }

  #rangeOf(key: number): { min: number; max: number } {
    return this.#ranges.find((each) => each.key === key) ?? { min: 0, max: -1 };
  }
}

function newRequest(): FieldWriter {
  const request = new FieldWriter();
  request.skip(headAt.clientId);
  request.int16(clientId.length).out.text(clientId);
  return request;
}

function readRanges(input: FieldReader): ValueOf<typeof ranges> {
  const errorCode = input.int16();
  if (errorCode !== 0) throw new ProtocolError(errorCode);
  return ranges.read(input);
}
