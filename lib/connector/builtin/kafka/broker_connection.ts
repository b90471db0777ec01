/** A connection to one broker. It has logged in, and knows the versions of requests that the broker takes. */
import {
  type API,
  apiVersionsV3,
  Connection,
  ConnectionStatuses,
  type SASLOptions,
} from "@platformatic/kafka";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type { TopicOptions } from "./definition.ts";
import {
  kafkaConnectTimeoutMs,
  kafkaKeepAliveMs,
  kafkaRequestTimeoutMs,
  kafkaSessionShare,
} from "./limits.ts";
import { type Throttle, throttleMsOf } from "./throttle.ts";
import { tokenLogin } from "./token_login.ts";

/** The forms of one request, the newest first. */
export interface Versions<Args extends unknown[], Answer> {
  readonly name: string;
  readonly apis: readonly API<Args, Answer>[];
}

export class BrokerConnection {
  readonly #address: string;
  #connection: Connection | undefined;
  #ranges: apiVersionsV3.ApiVersionsResponse["apiKeys"] = [];
  #renewAtMs = Infinity;
  readonly #closing = new AbortController();
  #throttle: Throttle | undefined;
  /** The broker reads no request before this time. */
  #mutedUntilMs = 0;

  constructor(address: string) {
    this.#address = address;
  }

  get isOpen(): boolean {
    return this.#connection?.isConnected() ||
      this.#connection?.status === ConnectionStatuses.REAUTHENTICATING;
  }

  /** True if the session of the token ends soon. Then a new connection must take the next request. */
  get isDue(): boolean {
    return systemClock.monotonicMs() > this.#renewAtMs;
  }

  async open(options: TopicOptions): Promise<void> {
    const { tls } = options, sasl = await this.#login(options);
    if (this.#closing.signal.aborted) throw new Error("the client is closed");
    this.#throttle = options.throttle;
    const connection = this.#connection = new Connection("conveyor", {
      connectTimeout: kafkaConnectTimeoutMs,
      requestTimeout: kafkaRequestTimeoutMs,
      keepAlive: { initialDelay: kafkaKeepAliveMs },
      ...tls && { tls },
      ...sasl && { sasl },
    });
    // Requests report the errors. An event without a listener would end the Worker.
    connection.on("error", () => {});
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(this.#address)!;
    await connection.connect(host!, Number(port));
    const answer = await apiVersionsV3.api.async(connection, "conveyor", "1");
    this.#ranges = answer.apiKeys;
  }

  takes({ key, version }: { key: number; version: number }): boolean {
    const { minVersion, maxVersion } = this.#rangeOf(key);
    return version >= minVersion && version <= maxVersion;
  }

  /** The newest version that the broker takes. Throws FailedPrecondition if there is none. */
  choose<Args extends unknown[], Answer>(
    { name, apis }: Versions<Args, Answer>,
  ): API<Args, Answer> {
    const api = apis.find((each) => this.takes(each));
    if (api) return api;
    const { minVersion, maxVersion } = this.#rangeOf(apis[0]!.key);
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot use the broker at ${this.#address}: it must take the request ${name} in version ${
        apis.map(({ version }) => version).join(" or ")
      }, found ${
        maxVersion < 0 ? "none" : `${minVersion} to ${maxVersion}`
      }. Use a broker with the protocol of Kafka 2.4 or later`,
    );
  }

  async send<Args extends unknown[], Answer>(
    api: API<Args, Answer>,
    ...args: Args
  ): Promise<Answer> {
    if (this.#mutedUntilMs > 0) await this.unmuted();
    try {
      return this.#noted(await api.async(this.#connection!, ...args));
    } catch (error) {
      // An answer with error codes can have a time too.
      this.#noted(Object(error).response);
      throw error;
    }
  }

  /** Resolves when the broker's time of throttling has passed, or the connection is closed. */
  async unmuted(): Promise<void> {
    const leftMs = this.#mutedUntilMs - systemClock.monotonicMs();
    if (leftMs > 0) await pause(leftMs, this.#closing.signal);
  }

  #noted<Answer>(answer: Answer): Answer {
    const waitMs = throttleMsOf(answer);
    if (waitMs > 0) {
      this.#mutedUntilMs = systemClock.monotonicMs() + waitMs;
      this.#throttle?.note(this.#address, waitMs);
    }
    return answer;
  }

  /** The library's `close` alone waits for a silent broker, and for a socket that is already closed. */
  close(): void {
    this.#closing.abort();
    if (!this.#connection?.socket) return;
    this.#connection.close(() => {});
    this.#connection.socket.destroy();
  }

  #rangeOf(key: number): { minVersion: number; maxVersion: number } {
    return this.#ranges.find(({ apiKey }) => apiKey === key) ??
      { minVersion: 0, maxVersion: -1 };
  }

  async #login(
    { sasl, tokens, oauth_extensions }: TopicOptions,
  ): Promise<SASLOptions | undefined> {
    if (!tokens) return sasl && { ...sasl, lazyReauthentication: true };
    return await tokenLogin(tokens, oauth_extensions, (sessionMs) => {
      this.#renewAtMs = systemClock.monotonicMs() +
        kafkaSessionShare * sessionMs;
    });
  }
}
