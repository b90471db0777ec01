/**
 * A hosted connector as a source that the router pulls from. Its Worker reports a change of its partitions.
 *
 * The source's Worker reports new partitions, skipped files, a failed server, and a lag that rises above zero. A
 * blocked Worker cannot report, so the router pings each Worker once for all its sources.
 *
 * Some facts can only be polled. A network file system reports no changes, so a Worker checks the times of all its
 * followed files with one timer. The lag of a database, or of a source that has ended, is measured at its server.
 */
import { systemClock } from "../../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
} from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { inTime, pause } from "../../../base/pause.ts";
import { Rounds } from "../../../base/rounds.ts";
import { onBeat } from "../../../base/scheduler.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";
import type { LocalSource, OpenPull } from "../../../core/pull/local_source.ts";
import {
  hostedPartitionsMax,
  lagTimeoutMs,
  listenerLookMs,
  partitionsLookMs,
} from "../limits.ts";
import type { PortState, SourceState } from "../worker/worker_calls.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";
import { HostedConnector } from "./hosted_connector.ts";
import { canReadOn } from "./source_edits.ts";
import { referencesIn } from "../../../connectors/shared/secrets/secret_references.ts";

/** Time for a port to take new secrets, which includes the wait for slow uploads. Then the looks go on. */
const listenerRenewalMs = 60_000;
/** Time between log lines for the failed partitions of a hosted source. The status shows the others. */
const failedPullLogMs = 1_000;

export interface SourceHost extends ConnectorHost {
  readonly messageBytesMax: number;
  /** The partitions of a source have changed. */
  readonly pullsChanged: () => void;
}

const renewals = new Rounds(listenerLookMs);

export class HostedSource implements LocalSource {
  stage: ConnectorStage;
  readonly sourceId: string;
  readonly url: string;
  readonly messageBytesMax: number;
  readonly read: LocalSource["read"];
  readonly key: string = crypto.randomUUID();
  partitions: LocalSource["partitions"] = 0;
  usefulBytes: number = Infinity;
  usefulRecords = 0;
  sendsWholeRows = false;
  /** True while the source stays only for the records in flight of a paused pipeline. */
  isPaused = false;
  /** Why the source fails, or skips input. */
  #failure: ConveyorError | undefined;
  /** Why a listener keeps old secrets. */
  #oldSecrets: ConveyorError | undefined;
  #followsSecrets = false;
  /** Edits and renewals of a listener run one after the other. */
  #changes: Promise<unknown> = Promise.resolve();
  readonly #connector: HostedConnector;
  readonly #closing = new AbortController();
  readonly #pulls: Set<OpenPull> = new Set();
  #loggedMs = -Infinity;
  /** The latest looks in a row that could not renew the secrets. */
  #failedRenewals = 0;

  constructor(stage: ConnectorStage, host: SourceHost) {
    const connector = this.#connector = new HostedConnector(stage, host);
    this.stage = stage;
    this.sourceId = hostedName(stage.pipelineId, stage.stageId);
    this.url = `connector:${stage.name}`;
    this.messageBytesMax = host.messageBytesMax;
    this.read = connector.read;
    void this.#followState(host);
  }

  get trouble(): ConveyorError | undefined {
    return this.#failure ?? this.#oldSecrets;
  }

  get readsAhead(): boolean {
    return canReadOn(this.stage, this.stage);
  }

  mayLog(): boolean {
    const nowMs = systemClock.monotonicMs();
    if (this.#pulls.size > 1 && nowMs - this.#loggedMs < failedPullLogMs) {
      return false;
    }
    this.#loggedMs = nowMs;
    return true;
  }

  /** True if a cursor waits for records in flight. */
  get awaitsAcks(): boolean {
    return this.partitions !== "local" &&
      this.#pulls.values().some(({ hasRecords }) => hasRecords);
  }

  keepFor(pull: OpenPull): void {
    this.#pulls.add(pull);
    void pull.ended.then(() => this.#pulls.delete(pull));
  }

  /** Resolves when the present pulls have ended. */
  async pullsEnded(): Promise<void> {
    await Promise.all(this.#pulls.values().map(({ ended }) => ended));
  }

  /** Undefined if the connector has no lag. */
  measureLag(partitions: readonly number[]): Promise<Lag | undefined> {
    const steady = this.#connector.steadyLag;
    if (steady?.partitions.join() === partitions.join()) {
      return Promise.resolve(steady.lag);
    }
    const call = { signal: this.#closing.signal, timeoutMs: lagTimeoutMs };
    const { sourceId } = this;
    return this.#connector.call("lag", { sourceId, partitions }, call);
  }

  /** Takes the edited stage of a source whose port can stay open. */
  edit(stage: ConnectorStage): void {
    this.stage = stage;
    void this.#inTurn(() => this.#connector.edit(stage));
    void this.#followSecrets();
  }

  /** Takes the edited stage of a source whose reads go on. Resolves with false if they cannot. */
  readOn(stage: ConnectorStage): Promise<boolean> {
    this.stage = stage;
    return this.#inTurn(() => this.#connector.readOn(stage));
  }

  /** The state of the port after the edits so far. */
  async portState(): Promise<PortState> {
    await this.#changes;
    const call = { signal: this.#closing.signal, timeoutMs: undefined };
    return await this.#connector.call("portState", undefined, call)
      .catch(() => "failed" as const);
  }

  /** Asks the senders to a port to connect again. */
  dismissSenders(): void {
    this.#tellPort("dismissSenders");
  }

  /** Lets a port refuse its senders until the next ack. */
  refuseSenders(): void {
    this.#tellPort("refuseSenders");
  }

  /** Lets a port deliver the requests that it would take for retries. */
  forgetRetries(): void {
    this.#tellPort("forgetRetries");
  }

  /** As `forgetRetries`, only for the requests that are settled. */
  forgetSettled(): void {
    this.#tellPort("forgetSettled");
  }

  /** Waits for the last acks of the pulls, then stops the connector. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.pullsEnded();
    await this.#connector.close();
  }

  /** A driver that fails has no senders. */
  #tellPort(
    name:
      | "dismissSenders"
      | "refuseSenders"
      | "forgetRetries"
      | "forgetSettled",
  ): void {
    if (this.partitions !== "local") return;
    const call = { signal: this.#closing.signal, timeoutMs: undefined };
    this.#connector.call(name, undefined, call).catch(() => {});
  }

  /** The router asks only at the start of a driver, and after a failure. */
  async #followState(host: SourceHost): Promise<void> {
    const { signal } = this.#closing;
    const call = { signal, timeoutMs: callTimeoutMs };
    while (!signal.aborted) {
      try {
        let state: SourceState | undefined = await this.#connector
          .call("sourceState", undefined, call);
        while (state) {
          this.#take(state, host);
          state = await this.#connector.changedState(state, signal);
        }
      } catch (error) {
        if (!signal.aborted) this.#failed(asConveyorError(error));
      }
      await pause(partitionsLookMs, signal, onBeat());
    }
  }

  #take({ sharing, skipped }: SourceState, host: SourceHost): void {
    if (sharing !== "local" && sharing > hostedPartitionsMax) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `A source can have ${hostedPartitionsMax} partitions, found ${sharing}`,
      );
    }
    this.#failure = troubleOf(skipped);
    if (sharing === this.partitions) return;
    this.partitions = sharing;
    host.pullsChanged();
    void this.#followSecrets();
  }

  #inTurn<Result>(change: () => Promise<Result>): Promise<Result> {
    const result = this.#changes.then(change);
    this.#changes = result.catch(() => {});
    return result;
  }

  /** No call of a listener fails for an old secret, so the router reads the secrets again and again. */
  async #followSecrets(): Promise<void> {
    if (this.#followsSecrets || this.partitions !== "local") return;
    if (referencesIn(this.stage.options).length === 0) return;
    this.#followsSecrets = true;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      this.#oldSecrets = troubleOf(await this.#renew());
      if (this.#failedRenewals === 0) await renewals.next(signal);
      else await pause(partitionsLookMs, signal, onBeat());
    }
  }

  /** Returns why old secrets stay. */
  async #renew(): Promise<string | undefined> {
    const { signal } = this.#closing;
    const stage = this.sourceId;
    try {
      const renewed = this.#inTurn(() => this.#connector.renew(signal));
      if (await inTime(listenerRenewalMs, renewed)) {
        log.info("Secrets renewed", { stage });
      }
      this.#failedRenewals = 0;
      return undefined;
    } catch (error) {
      if (signal.aborted) return undefined;
      // One look can fall between the writes of a certificate and its key.
      if (++this.#failedRenewals === 1) return undefined;
      const text = `The port keeps an old secret or certificate: ${
        messageOf(error)
      }`;
      if (text !== this.#oldSecrets?.message) log.warn(text, { stage });
      return text;
    }
  }

  #failed(error: ConveyorError): void {
    // Each reason is logged once, because a server can be down for days.
    if (error.message !== this.trouble?.message) {
      log.warn("Source waits", { stage: this.sourceId, reason: error.message });
    }
    this.#failure = error;
  }
}

function troubleOf(text: string | undefined): ConveyorError | undefined {
  return text ? new ConveyorError(Code.FailedPrecondition, text) : undefined;
}
