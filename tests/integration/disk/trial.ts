/** The drivers of the buffer on disk, without a router. */
import { BufferFile } from "../../../lib/connectors/disk/buffer_file.ts";
import { diskWriter } from "../../../lib/connectors/disk/definition.ts";
import type { BufferPaths } from "../../../lib/connectors/disk/paths.ts";
import { driver as writerDriver } from "../../../lib/connectors/disk/sink.ts";
import { driver as readerDriver } from "../../../lib/connectors/disk/source.ts";
import { BatchView } from "../../../lib/core/records/batch_view.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../fixtures/drivers/open_reader.ts";
import { bufferFiles } from "./files.ts";
import { payloadOf } from "./shop.ts";

export interface Read {
  readonly numbers: number[];
  /** The texts of the gaps. */
  readonly gaps: string[];
  cursor: string | undefined;
}

export class DiskTrial implements Disposable {
  readonly dataDir: string = Deno.makeTempDirSync();
  readonly paths: BufferPaths = bufferFiles(this.dataDir, "test");
  readonly #stage = { ...stageOf(), dataDir: this.dataDir, stageId: "in.x" };
  /** The highest number that was written. */
  written = 0;

  constructor(readonly options: object = {}) {}

  writer(): ReturnType<typeof openSink> {
    const options = optionsOf(diskWriter, this.options);
    return openSink(writerDriver, options, this.#stage);
  }

  reader(): ReturnType<typeof openReader> {
    const options = optionsOf(diskWriter, this.options);
    return openReader(readerDriver, options, this.#stage);
  }

  /** Runs a step on the file that the stages share. */
  withFile<T>(work: (file: BufferFile) => T): Promise<T> {
    const options = optionsOf(diskWriter, this.options);
    return BufferFile.lend(options, this.#stage, work);
  }

  /** Writes batches of this many records. */
  async write(counts: readonly number[], bytes?: number): Promise<void> {
    await using writer = await this.writer();
    for (const length of counts) {
      await writer.write(Array.from({ length }, () => ({
        id: { idempotencyKey: bytesOf(`${++this.written}`) },
        payload: payloadOf(this.written, bytes),
      })));
    }
  }

  /** Reads to the end. As a router does, it starts again if a read ends early. */
  async read(cursor?: string): Promise<Read> {
    await using reader = await this.reader();
    const { signal } = new AbortController();
    const read: Read = { numbers: [], gaps: [], cursor };
    for (let attempt = 0; attempt < 3; attempt++) {
      const start = { partition: 0, cursor: read.cursor, signal, until: "now" };
      for await (const event of reader.read(start)) {
        if (event.kind === "end") return read;
        if (event.kind === "gap") read.gaps.push(event.what);
        if (event.kind === "progress") read.cursor = event.cursor;
        if (event.kind !== "records") continue;
        const id = { sourceId: "in", partition: 0, sequenceNumber: 1n };
        const batch = new BatchView(event.batch.serialize(id));
        for (let i = 0; i < batch.count; i++) {
          read.numbers.push(numberIn(textOf(batch.payload(i))));
        }
      }
    }
    throw new Error("no read has reached the end");
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.dataDir, { recursive: true });
  }
}

function numberIn(payload: string): number {
  if (/^\d+ +x+$/.test(payload)) return parseInt(payload);
  throw new Error(`A changed payload has arrived: ${payload.slice(0, 50)}`);
}
