/**
 * The outlets of all stages whose records are pulled. Consumers know each as the source
 * "<pipeline_id>/<stage_id>". If a pipeline is replaced or disabled, its outlets serve until their
 * records are settled.
 */
import { type Clock, systemClock } from "../../base/clock.ts";
import { hostedName } from "../cluster/state/pipeline_outline.ts";
import { PulledIdentity } from "./pulled_identity.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { CompiledPipeline } from "../topology/types.ts";
import { type Scheduler, systemScheduler } from "../../base/scheduler.ts";
import { NumberStarts } from "./number_starts.ts";
import type { AckRequestView } from "../../../proto/ack_request_view.ts";
import type { PullRequest } from "../../../proto/messages/source.ts";
import { StageOutlet } from "./stage_outlet.ts";

export class PulledStages {
  readonly #nodeId: number;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #starts: NumberStarts;
  /** By source id. */
  readonly #outlets: Map<string, StageOutlet> = new Map();
  /** Outlets that take no new records but may still have some. */
  readonly #closing: Set<string> = new Set();
  /** The sources of each running pipeline. */
  readonly #running: Map<string, readonly string[]> = new Map();

  constructor(
    nodeId: number,
    clock: Clock,
    scheduler: Scheduler,
    starts: NumberStarts = new NumberStarts(),
  ) {
    this.#nodeId = nodeId;
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#starts = starts;
  }

  /** Opens the outlets of a node. A file in its data directory lets sequence numbers increase over restarts. */
  static async open(nodeId: number, directory: string): Promise<PulledStages> {
    const starts = await NumberStarts.open(directory);
    return new PulledStages(nodeId, systemClock, systemScheduler, starts);
  }

  /** Opens the outlets of a pipeline's new version. */
  set(pipeline: CompiledPipeline): void {
    const sources = pipeline.stages
      .filter((stage) => stage.kind === "sink" && stage.delivery === "pull")
      .map(({ id }) => hostedName(pipeline.id, id));
    this.remove(pipeline.id);
    this.#running.set(pipeline.id, sources);
    for (const source of sources) {
      this.#closing.delete(source);
      this.#outlet(source).open();
    }
  }

  /** Closes the outlets of a pipeline. */
  remove(pipelineId: string): void {
    for (const source of this.#running.get(pipelineId) ?? []) {
      this.#outlets.get(source)?.close();
      this.#closing.add(source);
    }
    this.#running.delete(pipelineId);
    for (const source of this.#closing) {
      if (this.has(source)) continue;
      this.#outlets.delete(source);
      this.#closing.delete(source);
    }
  }

  /** The outlet of a stage. */
  of(pipelineId: string, stageId: string): StageOutlet {
    const source = hostedName(pipelineId, stageId);
    const outlet = this.#outlet(source);
    if (!this.#running.get(pipelineId)?.includes(source)) {
      // For records of a replaced version that were at an earlier stage when it ended.
      outlet.close();
      this.#closing.add(source);
    }
    return outlet;
  }

  /** True if records for this source wait here or may arrive. */
  has(source: string): boolean {
    return this.#outlets.get(source)?.isOver === false;
  }

  /** Serialized batches for a consumer. NotFound if there is no such source. */
  pull(
    request: PullRequest,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    return this.#known(request.sourceId).pull(request, signal);
  }

  /**
   * Applies acks and returns the number of settled records. NotFound if there is no such source.
   */
  acknowledge(acks: AckRequestView): number {
    return this.#known(acks.sourceId).acknowledge(acks);
  }

  #outlet(source: string): StageOutlet {
    let outlet = this.#outlets.get(source);
    if (outlet === undefined) {
      const identity = new PulledIdentity(
        source,
        this.#nodeId - 1,
        this.#starts.next(source, this.#clock.nowMs()),
      );
      outlet = new StageOutlet(identity, this.#scheduler, this.#starts);
      this.#outlets.set(source, outlet);
    }
    return outlet;
  }

  #known(source: string): StageOutlet {
    const outlet = this.#outlets.get(source);
    if (outlet && !outlet.isOver) return outlet;
    const rule =
      'must be "<pipeline_id>/<stage_id>" of an enabled pipeline, whose sink stage has ' +
      'the label "conveyor/delivery" = "pull"';
    throw new ConveyorError(
      Code.NotFound,
      `Cannot pull from ${quote(source)}: source_id ${rule}`,
      { details: [{ field: "source_id", description: rule }] },
    );
  }
}
