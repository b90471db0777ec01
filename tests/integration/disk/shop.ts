/** A producer of numbered records and their sink, around a pipeline with a buffer on disk. */
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { WriteStatus } from "../../../proto/messages/sink.ts";
import { sinkService } from "../../../proto/services.ts";
import { bytesOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { PlainServer } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

const digits = 12;

/** A payload that begins with its number. */
export function payloadOf(
  number: number,
  bytes = 100,
): Uint8Array<ArrayBuffer> {
  const payload = new Uint8Array(bytes).fill(0x78);
  payload.set(bytesOf(`${number}`.padEnd(digits)));
  return payload;
}

/** The sink is down until `start`. */
export class Shop implements AsyncDisposable {
  /** The numbers that the sink has got, without repeats. */
  readonly arrived: Set<number> = new Set();
  /** The highest number that the producer has used. */
  sent = 0;
  readonly #id: string;
  readonly #address = `127.0.0.1:${freePort()}`;
  #sink: PlainServer | undefined;

  /** `id` names the pipeline and its producer. */
  constructor(id = "orders") {
    this.#id = id;
  }

  /** A pipeline file with the stages `in` and `out`. */
  file(
    buffer: unknown = "disk",
    source: object = { source: this.#id },
  ): string {
    const out = {
      id: "out",
      sink: { url: `http://${this.#address}` },
      retry: { max_backoff: "200ms" },
    };
    const stages = [{ id: "in", ...source }, out], edges = ["in -> out"];
    return JSON.stringify({
      id: this.#id,
      enabled: true,
      buffer,
      stages,
      edges,
    });
  }

  async start(): Promise<this> {
    this.#sink ??= await new PlainServer().add(sinkService, {
      writeBatch: ({ batch }) => {
        for (const { payload } of batch!.records) {
          this.arrived.add(Number(textOf(payload.subarray(0, digits))));
        }
        return { status: WriteStatus.Success };
      },
    }).listen(this.#address);
    return this;
  }

  async stop(): Promise<void> {
    await this.#sink?.[Symbol.asyncDispose]();
    this.#sink = undefined;
  }

  /** Resolves when all records are acked. */
  async push(url: string, count: number, bytes?: number): Promise<void> {
    await using source = await SourceClient.connect(url, this.#id);
    const records = Array(count).keys().map(() => this.record(bytes));
    assertEquals((await source.pushAll(records)).accepted, count);
  }

  record(bytes?: number) {
    const payload = payloadOf(++this.sent, bytes);
    return { id: { sequenceNumber: BigInt(this.sent) }, payload };
  }

  /** Waits for the last record. Then all but `lost` records must have arrived, in order. */
  async delivered(lost = 0): Promise<void> {
    const { arrived } = this;
    await until(() => arrived.has(this.sent), { progress: () => arrived.size });
    this.assertOrder();
    assertEquals(arrived.size, this.sent - lost);
  }

  assertOrder(): void {
    let last = 0;
    for (const number of this.arrived) {
      assert(number > last, `${number} has arrived after ${last}`);
      last = number;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
