/**
 * The sources of disabled pipelines whose servers keep all that is not read, such as a replication slot or a buffer.
 * No router reads them, so the leader measures their lag. Otherwise a disk could fill without an alert.
 */
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { Code, hasCode } from "../../../base/errors.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import {
  bufferReaders,
  logHolders,
} from "../../../pipelines/plan/hosted_stages.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { lagTimeoutMs } from "../limits.ts";
import { HostedConnector } from "./hosted_connector.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";
import type { MeasuredSource } from "./source_lags.ts";
import {
  type CursorState,
  presentCursor,
  storedCursor,
} from "./start_cursors.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";

interface Measured {
  readonly stage: ConnectorStage;
  /** Defined for the reader of a buffer. */
  readonly bufferPartitions?: number;
}

export class DisabledSources {
  readonly #host: ConnectorHost;
  readonly #state: CursorState;
  readonly #pipelines: () => readonly Readonly<Pipeline>[];
  #sources = new Map<string, DisabledSource>();
  #stopping: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `pipelines` returns none if another router leads. */
  constructor(
    host: ConnectorHost,
    state: CursorState,
    pipelines: () => readonly Readonly<Pipeline>[],
  ) {
    this.#host = host;
    this.#state = state;
    this.#pipelines = pipelines;
  }

  /** Also stops the drivers of sources that are no longer among them. */
  present(): Iterable<MeasuredSource> {
    const pipelines = this.#isClosed ? [] : this.#pipelines();
    const stages = hostedPlans(pipelines.filter(({ enabled }) => !enabled))
      .flatMap((plan) => this.#measuredIn(plan));
    const before = this.#sources;
    this.#sources = new Map(stages.map((measured) => {
      const key = JSON.stringify(measured);
      const source = before.get(key) ??
        new DisabledSource(measured, this.#host, this.#state);
      return [key, source];
    }));
    for (const [key, source] of before) {
      if (this.#sources.has(key)) continue;
      this.#stopping = Promise.all([this.#stopping, source.close()])
        .then(() => {});
    }
    return this.#sources.values();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.present();
    await this.#stopping;
  }

  /** A buffer without a cursor has never run, so its server is left alone. */
  #measuredIn(plan: Plan): Measured[] {
    const bufferPartitions = plan.reading.buffer?.partitions ?? 1;
    const readers = bufferReaders(plan).filter(({ pipelineId, stageId }) =>
      storedCursor(this.#state, hostedName(pipelineId, stageId), 0)
    );
    return [
      ...logHolders(plan).map((stage) => ({ stage })),
      ...readers.map((stage) => ({ stage, bufferPartitions })),
    ];
  }
}

class DisabledSource implements MeasuredSource {
  readonly stage: ConnectorStage;
  readonly sourceId: string;
  readonly #connector: HostedConnector;
  readonly #state: CursorState;
  readonly #bufferPartitions: number | undefined;

  constructor(
    { stage, bufferPartitions }: Measured,
    host: ConnectorHost,
    state: CursorState,
  ) {
    this.#state = state;
    this.#bufferPartitions = bufferPartitions;
    this.stage = stage;
    this.sourceId = hostedName(stage.pipelineId, stage.stageId);
    this.#connector = new HostedConnector(stage, host);
  }

  /** Undefined if the source has never run, so that its server keeps nothing. */
  measureLag(partitions: readonly number[]): Promise<Lag | undefined> {
    if (this.#bufferPartitions) return this.#bufferLag(this.#bufferPartitions);
    const request = { sourceId: this.sourceId, partitions };
    return this.#connector.call("lag", request, { timeoutMs: lagTimeoutMs })
      .catch((error) =>
        hasCode(error, Code.NotFound) ? undefined : Promise.reject(error)
      );
  }

  close(): Promise<void> {
    return this.#connector.close();
  }

  /** The reader is not opened, as it would create its buffer and delete from it. */
  #bufferLag(length: number): Promise<Lag | undefined> {
    const cursors = Array.from(
      { length },
      (_, partition) =>
        presentCursor(this.#state, this.sourceId, partition)?.cursor ?? "",
    );
    return this.#connector.call("pausedLag", cursors, {
      timeoutMs: lagTimeoutMs,
    });
  }
}
