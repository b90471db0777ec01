/** Reads the bodies of requests within their limits. All requests share one timer. */
import { type Clock, systemClock } from "../../../base/clock.ts";
import { type Scheduler, systemScheduler } from "../../../base/scheduler.ts";
import { releaseBytes } from "../../../core/net/runtime/release_bytes.ts";
import { Backlog } from "../contract/backlog.ts";
import { joined } from "../connection/node_buffer.ts";
import { openRequestBytesMax, requestBodyMs } from "./limits.ts";
import { decompressor, RefusedRequest, tooLarge } from "./refused_request.ts";

/** Declared bytes of a body that is read in one piece. A larger body is counted as it arrives. */
export const smallBodyBytesMax = 32 * 1024;

/** A body that has not arrived yet. */
interface Upload {
  readonly deadlineMs: number;
  readonly reject: (refusal: RefusedRequest) => void;
  reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  reservedBytes: number;
}

export class RequestBodies {
  /** Counts the open bodies. */
  backlog: Backlog = new Backlog();
  bytesMax: number;
  readonly #time: Clock & Scheduler;
  /** In the order of their deadlines. */
  readonly #uploads: Set<Upload> = new Set();
  /** The decompressed form of each open body that was compressed. */
  readonly #plain = new Map<Uint8Array, Uint8Array>();
  #cancelTimer: (() => void) | undefined;
  #isClosed = false;

  constructor(
    bytesMax: number,
    time: Clock & Scheduler = { ...systemClock, ...systemScheduler },
  ) {
    this.bytesMax = bytesMax;
    this.#time = time;
  }

  get areArriving(): boolean {
    return this.#uploads.size > 0;
  }

  /** Rejects with a RefusedRequest. The body counts as open until `release`. */
  read(request: Request): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw stopping();
      const deadlineMs = this.#time.monotonicMs() + requestBodyMs;
      const upload = {
        deadlineMs,
        reject,
        reader: undefined,
        reservedBytes: 0,
      };
      this.#bytesOf(request, upload).then((body) => {
        if (!this.#uploads.delete(upload)) return;
        this.backlog.add(body.length - upload.reservedBytes);
        resolve(body);
      }, (error) => {
        this.#refuse(upload, error instanceof RefusedRequest ? error : late());
      });
      this.#uploads.add(upload);
      if (!this.#cancelTimer) this.#expire();
    });
  }

  /** Rejects with a RefusedRequest. The result also counts as open, until the `release` of `body`. */
  async decompress(body: Uint8Array, coding: string): Promise<Uint8Array> {
    const expand = await decompressor(coding, this.bytesMax);
    this.#requireRoom(body.length, 0);
    const plain = expand(body);
    if (plain === body) return body;
    this.#requireRoom(body.length, plain.length);
    this.backlog.add(plain.length);
    this.#plain.set(body, plain);
    return plain;
  }

  /** Frees the body and its decompressed form. Nobody may read them afterwards. */
  release(body: Uint8Array): void {
    const plain = this.#plain.get(body);
    if (plain && this.#plain.delete(body)) this.release(plain);
    this.backlog.add(-body.length);
    releaseBytes(body);
  }

  /** Refuses the bodies that have not arrived, and all later ones. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    for (const upload of this.#uploads) this.#refuse(upload, stopping());
  }

  #bytesOf(request: Request, upload: Upload): Promise<Uint8Array> {
    const { headers } = request;
    const length = Number(headers.get("content-length"));
    const isSmall = length > 0 && length <= smallBodyBytesMax &&
      length <= this.bytesMax && headers.get("transfer-encoding") === null;
    // A sender cannot take room by announcing a length, but it is refused before its body is read.
    if (!isSmall && length <= this.bytesMax) this.#requireRoom(0, length);
    if (!isSmall) return this.#stream(request, upload);
    this.#reserve(upload, length);
    return request.bytes();
  }

  async #stream({ body }: Request, upload: Upload): Promise<Uint8Array> {
    if (body === null) return new Uint8Array(0);
    const reader = upload.reader = body.getReader();
    const chunks: Uint8Array[] = [];
    try {
      for (;;) {
        const { done, value } = await reader.read();
        if (done || !this.#uploads.has(upload)) break;
        this.#reserve(upload, value.length);
        // A small piece would keep the whole buffer into which it was read.
        const isSmall = 2 * value.length < value.buffer.byteLength;
        chunks.push(isSmall ? value.slice() : value);
      }
      return chunks.length === 1 ? chunks.pop()! : joined(chunks);
    } finally {
      chunks.forEach(releaseBytes);
    }
  }

  #reserve(upload: Upload, bytes: number): void {
    const bytesMax = this.bytesMax;
    if (upload.reservedBytes + bytes > bytesMax) throw tooLarge(bytesMax);
    this.#requireRoom(upload.reservedBytes, bytes);
    this.backlog.add(bytes);
    upload.reservedBytes += bytes;
  }

  /** `own` is what the request holds already. */
  #requireRoom(own: number, more: number): void {
    const { backlog } = this;
    if (
      backlog.bytes + more > openRequestBytesMax ||
      !backlog.fits(backlog.bytes - own, own + more)
    ) throw new RefusedRequest(429, "Too many requests are open");
  }

  #refuse(upload: Upload, refusal: RefusedRequest): void {
    if (!this.#uploads.delete(upload)) return;
    this.backlog.add(-upload.reservedBytes);
    // Releasing the lock rejects the open read.
    upload.reader?.releaseLock();
    upload.reject(refusal);
  }

  /** Refuses the late bodies, and sets the timer for the next deadline, if there is one. */
  #expire(): void {
    this.#cancelTimer = undefined;
    for (const upload of this.#uploads) {
      const leftMs = upload.deadlineMs - this.#time.monotonicMs();
      if (leftMs > 0) {
        this.#cancelTimer = this.#time.after(leftMs, () => this.#expire());
        return;
      }
      this.#refuse(upload, late());
    }
  }
}

function late(): RefusedRequest {
  return new RefusedRequest(408, "The body did not arrive in time");
}

function stopping(): RefusedRequest {
  return new RefusedRequest(503, "The source is stopping");
}
