/**
 * The sources of disabled pipelines whose servers keep all that is not read, such as a replication slot.
 * No router reads them, so the leader measures their lag. Otherwise a disk could fill without an alert.
 */
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { Code, hasCode } from "../../../base/errors.ts";
import type { Lag } from "../../../connectors/shared/contract/lag.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { logHolders } from "../../../pipelines/plan/hosted_stages.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { lagTimeoutMs } from "../limits.ts";
import { HostedConnector } from "./hosted_connector.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";
import type { MeasuredSource } from "./source_lags.ts";

export class DisabledSources {
  readonly #host: ConnectorHost;
  readonly #pipelines: () => readonly Readonly<Pipeline>[];
  #sources = new Map<string, DisabledSource>();
  #stopping: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `pipelines` returns none if another router leads. */
  constructor(
    host: ConnectorHost,
    pipelines: () => readonly Readonly<Pipeline>[],
  ) {
    this.#host = host;
    this.#pipelines = pipelines;
  }

  /** Also stops the drivers of sources that are no longer among them. */
  present(): Iterable<MeasuredSource> {
    const pipelines = this.#isClosed ? [] : this.#pipelines();
    const stages = hostedPlans(pipelines.filter(({ enabled }) => !enabled))
      .flatMap(logHolders);
    const before = this.#sources;
    this.#sources = new Map(stages.map((stage) => {
      const key = JSON.stringify(stage);
      return [key, before.get(key) ?? new DisabledSource(stage, this.#host)];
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
}

class DisabledSource implements MeasuredSource {
  readonly stage: ConnectorStage;
  readonly sourceId: string;
  readonly #connector: HostedConnector;

  constructor(stage: ConnectorStage, host: ConnectorHost) {
    this.stage = stage;
    this.sourceId = hostedName(stage.pipelineId, stage.stageId);
    this.#connector = new HostedConnector(stage, host);
  }

  /** Undefined if the source has never run, so that its server keeps nothing. */
  measureLag(partitions: readonly number[]): Promise<Lag | undefined> {
    const request = { sourceId: this.sourceId, partitions };
    return this.#connector.call("lag", request, { timeoutMs: lagTimeoutMs })
      .catch((error) =>
        hasCode(error, Code.NotFound) ? undefined : Promise.reject(error)
      );
  }

  close(): Promise<void> {
    return this.#connector.close();
  }
}
