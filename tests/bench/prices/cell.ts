/** One cell of the table: a row's feature with one size of batches and records. It owns what the feature opens. */
import {
  AdminClient,
  type Pipeline,
  type PipelineStage,
  SourceClient,
} from "@conveyor/grpc";
import { type ConnectorOptions, serveSink } from "@conveyor/grpc/connector";
import type { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import type { Work } from "./measure.ts";
import { Orders } from "./orders.ts";

export interface Shape {
  readonly batch: number;
  readonly bytes: number;
}

let cells = 0;

export class Cell extends AsyncDisposableStack {
  /** Names the cell's pipeline and its source. */
  readonly id: string = `cell-${++cells}`;
  readonly batch: number;
  readonly orders: Orders;
  /** While this is set, the sinks refuse each record with it. */
  refusal: Error | undefined;

  constructor(readonly router: HostedRouter, { batch, bytes }: Shape) {
    super();
    this.batch = batch;
    this.orders = new Orders(bytes);
  }

  /** Serves a sink for the orders, and resolves with its URL. */
  async sink(options: ConnectorOptions = {}): Promise<string> {
    const sink = await serveSink(
      {
        writeBatch: (records) => {
          if (this.refusal) return records.map(() => this.refusal);
          for (const { payload } of records) this.orders.arriveAs(payload);
        },
      },
      { address: "127.0.0.1:0", signals: false, ...options },
    );
    return this.use(sink).url;
  }

  /** The direct path, with further fields for its stages "in" and "out", and with stages between them. */
  async line(
    { from, between = [], to }: {
      from?: Partial<PipelineStage>;
      between?: readonly PipelineStage[];
      to?: Partial<PipelineStage>;
    } = {},
  ): Promise<Pipeline> {
    const isServed = !to?.sink && !to?.service_selector;
    const stages = [
      { id: "in", source: this.id, ...from },
      ...between,
      { id: "out", ...isServed && { sink: { url: await this.sink() } }, ...to },
    ];
    const edges = [stages.map(({ id }) => id).join(" -> ")];
    return { id: this.id, enabled: true, stages, edges };
  }

  async apply(pipeline: Pipeline): Promise<void> {
    const admin = this.use(await AdminClient.connect(this.router.url));
    await admin.apply(pipeline);
    this.defer(() => admin.deletePipeline(pipeline.id!, true));
  }

  /** Applies the pipeline. Each step pushes one batch, and waits for its ack. */
  async pushed(pipeline: Pipeline): Promise<Work> {
    await this.apply(pipeline);
    return this.pushes(await SourceClient.connect(this.router.url, this.id));
  }

  pushes(source: SourceClient): Work {
    this.use(source);
    return this.steps(() => source.push(this.orders.records(this.batch)));
  }

  /** Work of the router that moves one batch in each step. */
  steps(step: () => Promise<unknown>): Work {
    return {
      pids: [this.router.process.pid],
      records: this.batch,
      async run(steps) {
        for (let done = 0; done < steps; done++) await step();
      },
      check: () => this.orders.check(),
    };
  }
}
