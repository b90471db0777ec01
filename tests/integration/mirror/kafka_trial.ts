/** Calls the driver of a Kafka mirror without a router. */
import { kafkaSink } from "../../../lib/connectors/kafka/definition.ts";
import { driver } from "../../../lib/connectors/kafka/mirror/sink.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";
import { Changes } from "./changes.ts";
import { compacted, messagesOf } from "./kafka.ts";

export const compact = { "cleanup.policy": "compact" };
export const ids = (count: number) =>
  Array.from({ length: count }, (_, id) => id);

export type Situations = Record<string, (server: KafkaServer) => Promise<void>>;

/** The mirror of one table. Each write is that of a router that has just started. */
export class Trial {
  readonly changes: Changes;
  readonly stage = stageOf();
  readonly topic: string;
  hasRun = false;

  constructor(
    readonly server: KafkaServer,
    name: string,
    public given: object = {},
  ) {
    this.changes = new Changes(name);
    this.topic = `public.${name}`;
  }

  get options() {
    return optionsOf(kafkaSink, {
      brokers: [this.server.address],
      mirror: true,
      ...this.given,
    });
  }

  async write(
    records: Parameters<Awaited<ReturnType<typeof openSink>>["write"]>[0],
  ): Promise<void> {
    await using sink = await openSink(driver, this.options, this.stage);
    await sink.write(records);
  }

  check(
    ...tables: { name: string; mayOmit?: boolean }[]
  ): Promise<readonly string[]> {
    return driver.check!(this.options, this.stage, {
      database: "",
      tables: tables.map((table) => ({ schema: "public", ...table })),
      patterns: [],
      excluded: [],
      hasRun: this.hasRun,
    });
  }

  messages() {
    return messagesOf(this.server, this.topic);
  }

  /** The values of each row, in the order of the ids. */
  async rows(): Promise<unknown[][]> {
    return compacted(await this.messages()).map(({ value }) => {
      const json = JSON.parse(value!);
      return Object.values((json.payload ?? json).after ?? json);
    }).sort(([a], [b]) => Number(a) - Number(b));
  }
}
