/** The bytes of a stream: from a pipe, unpacked, and in the forms that the readers of formats need. */
import { Buffer } from "node:buffer";
import { nextTurn, pause } from "../../base/pause.ts";
import type { BinaryInput } from "../shared/formats/binary_format.ts";
import {
  compressionOf,
  decompressed,
  magicBytes,
} from "../shared/formats/compression.ts";
import { DamagedFile } from "../shared/formats/format.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import { readAt, writeAll } from "./disk.ts";
import type { PageFact } from "./page_facts.ts";
import type { Labels } from "./stream_format.ts";
import { isStandardInput } from "./stream_path.ts";

/** Layers of gzip and zstd that are taken off a stream before its format is found. */
const streamPackingsMax = 2;
/** The pause before an empty, non-blocking pipe is read again. */
const emptyPipePauseMs = 2;

export interface Stream extends Labels {
  /** The bytes that `read` will give, if a server has said so. */
  readonly size?: number;
  /** Resolves with undefined at the end. */
  read(): Promise<Uint8Array | undefined>;
  /** For a download. `next` is as its header `Link` has it, and `get` requests another page. */
  readonly page?: {
    readonly url: URL;
    readonly next: string | undefined;
    readonly facts: readonly PageFact[];
    get(url: URL): Promise<Stream>;
  };
}

/** Waits for the writer of a named pipe. `signal` closes it. */
export async function openPipe(
  path: string,
  signal: AbortSignal,
): Promise<Stream> {
  const file = isStandardInput(path) ? undefined : await Deno.open(path);
  if (signal.aborted) file?.close();
  else signal.addEventListener("abort", () => file?.close());
  const buffer = new Uint8Array(readChunkBytes);
  const read: Stream["read"] = async () => {
    for (;; await pause(emptyPipePauseMs)) {
      signal.throwIfAborted();
      try {
        const length = await (file ?? Deno.stdin).read(buffer);
        return length === null ? undefined : buffer.slice(0, length);
      } catch (error) {
        // The parent process can have made the pipe non-blocking.
        if (!(error instanceof Deno.errors.WouldBlock)) throw error;
      }
    }
  };
  return { names: [path], mediaType: "", read };
}

export class StreamBytes {
  /** Sees each chunk that `readAt` returns. */
  onRead: ((chunk: Uint8Array) => void) | undefined;
  /** The bytes that have arrived for each byte of this stream. */
  readonly ratio: () => number;
  readonly #read: Stream["read"];
  /** What `start` has read ahead. */
  #held: Uint8Array = new Uint8Array(0);
  #position = 0;
  #hasEnded = false;

  constructor(read: Stream["read"], ratio = () => 1) {
    this.ratio = ratio;
    this.#read = read;
  }

  /** A server can compress a compressed file again. */
  async unpacked(packingsMax = streamPackingsMax): Promise<StreamBytes> {
    const compression = compressionOf(await this.start(magicBytes));
    if (!compression || packingsMax === 0) return this;
    const packing = { ratio: 0 };
    const chunks = decompressed(this.#chunks(), compression, packing);
    const ratio = () => this.ratio() * packing.ratio;
    return new StreamBytes(async () => (await chunks.next()).value, ratio)
      .unpacked(packingsMax - 1);
  }

  /** At least so many of the first bytes, or all. They stay unread. */
  async start(bytesMin: number): Promise<Uint8Array> {
    const chunks = [this.#held];
    for (let size = this.#held.length; size < bytesMin;) {
      const chunk = await this.#next();
      if (chunk.length === 0) break;
      chunks.push(chunk);
      size += chunk.length;
    }
    return this.#held = Buffer.concat(chunks);
  }

  /** As `ReadAt`, but it cannot go back. */
  readonly readAt = async (byte: number): Promise<Uint8Array> => {
    if (byte !== this.#position) {
      throw new DamagedFile(
        "a quote is never closed, and a stream cannot go back to it. Save the input as a file, and read that",
      );
    }
    const bytes = this.#held.length > 0 ? this.#held : await this.#next();
    this.#held = new Uint8Array(0);
    this.#position += bytes.length;
    this.onRead?.(bytes);
    return bytes;
  };

  /** Copies all bytes into a temporary file. It loses its name at once, so even a kill leaves nothing. */
  async seekable(stack: DisposableStack): Promise<BinaryInput> {
    const path = Deno.makeTempFileSync({ prefix: "conveyor-stream-" });
    const file = stack.use(Deno.openSync(path, { read: true, write: true }));
    Deno.removeSync(path);
    for await (const chunk of this.#chunks()) {
      await writeAll(file, chunk).catch(({ message }) => {
        throw new Error(`its copy in TMPDIR has failed: ${message}`);
      });
    }
    return {
      size: this.#position,
      readAt: (byte, length) =>
        nextTurn().then(() => readAt(file, byte, length)),
    };
  }

  async *#chunks(): AsyncGenerator<Uint8Array> {
    for (let chunk; (chunk = await this.readAt(this.#position)).length > 0;) {
      yield chunk;
    }
  }

  /** Empty only at the end. A terminal would wait for a second end. */
  async #next(): Promise<Uint8Array> {
    while (!this.#hasEnded) {
      const chunk = await this.#read();
      if (chunk?.length) return chunk;
      this.#hasEnded = chunk === undefined;
    }
    return new Uint8Array(0);
  }
}
