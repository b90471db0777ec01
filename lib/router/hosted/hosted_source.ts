/** A hosted connector as a source that the router pulls from. It follows the number of partitions. */
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { sourceService } from "../../connector/kit/source_service.ts";
import { pullPartitionsMax } from "../../metadata/limits.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import { callTimeoutMs } from "../../net/limits.ts";
import { readerSuffix } from "../../records/pipeline/buffer_stages.ts";
import type { LocalSource } from "../../records/pull/local_source.ts";
import { partitionsLookMs } from "../limits.ts";
import type { ConnectorHost, ConnectorStage } from "./connector_worker.ts";
import { HostedConnector } from "./hosted_connector.ts";

export interface SourceHost extends ConnectorHost {
  readonly messageBytesMax: number;
  /** The partitions of a source have changed. */
  readonly pullsChanged: () => void;
}

export class HostedSource implements LocalSource {
  readonly sourceId: string;
  readonly url: string;
  readonly channels: LocalSource["channels"];
  readonly key: string = crypto.randomUUID();
  partitions: LocalSource["partitions"] = 0;
  trouble: ConveyorError | undefined;
  readonly #connector: HostedConnector;
  readonly #closing = new AbortController();
  readonly #pulls: Set<Promise<void>> = new Set();

  constructor(stage: ConnectorStage, host: SourceHost) {
    const connector = this.#connector = new HostedConnector(stage, host);
    this.sourceId = hostedName(stage.pipelineId, stage.stageId);
    this.url = `connector:${stage.name}`;
    this.channels = {
      // A buffer must deliver each acked record, though its new id makes it larger. 0 is no limit.
      messageBytesMax: stage.stageId.endsWith(readerSuffix)
        ? 0
        : host.messageBytesMax,
      stream: (_url, _method, request, signal) =>
        connector.pull(request, signal),
      call: (_url, { path }, request, limits) =>
        path === sourceService.methods.acknowledge.path
          ? connector.call("acknowledge", request, limits)
          : Promise.reject(
            new ConveyorError(
              Code.Unimplemented,
              `A connector does not have ${path}`,
            ),
          ),
    };
    void this.#followPartitions(host);
  }

  keepUntil(ended: Promise<void>): void {
    this.#pulls.add(ended);
    void ended.then(() => this.#pulls.delete(ended));
  }

  /** Waits for the last acks of the pulls, then stops the connector. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all(this.#pulls);
    await this.#connector.close();
  }

  async #followPartitions({ pullsChanged }: SourceHost): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        const found = await this.#connector.call("sharing", undefined, {
          signal,
          timeoutMs: callTimeoutMs,
        });
        if (found !== "local" && found > pullPartitionsMax) {
          throw new ConveyorError(
            Code.FailedPrecondition,
            `A source can have ${pullPartitionsMax} partitions, found ${found}`,
          );
        }
        const isChanged = found !== this.partitions;
        this.partitions = found;
        this.trouble = undefined;
        if (isChanged) pullsChanged();
      } catch (error) {
        if (!signal.aborted) this.#failed(asConveyorError(error));
      }
      await pause(partitionsLookMs, signal);
    }
  }

  #failed(error: ConveyorError): void {
    // Each reason is logged once, because a server can be down for days.
    if (error.message !== this.trouble?.message) {
      log.warn("Source waits", { stage: this.sourceId, reason: error.message });
    }
    this.trouble = error;
  }
}
