/**
 * A thread for the statements of a query source. A sort or a sum can block SQLite's caller for minutes, and
 * the stages of a Worker share their thread. It takes one call at a time.
 */
import { MessageChannel, Worker } from "node:worker_threads";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { threadUrl } from "../../../base/thread_url.ts";
import type { Answer, Call, Result, ThreadData } from "./result.ts";

/** The young generation of a query's thread. With more garbage, it is collected. */
const sqliteThreadYoungMib = 3;

export class ResultThread {
  /** True if the thread takes no further call. */
  hasEnded = false;
  /** Deno would hold the first message on the thread's own port for 0.5 s, because its parent is a Worker. */
  readonly #channel = new MessageChannel();
  /** The thread reads this flag while a statement runs. */
  readonly #stop = new Int32Array(new SharedArrayBuffer(4));
  #answer: PromiseWithResolvers<unknown> | undefined;

  constructor() {
    const entry = new URL("./result.ts", import.meta.url);
    const { port1, port2: port } = this.#channel;
    const worker = new Worker(threadUrl(entry), {
      env: {},
      workerData: { port, stop: this.#stop } satisfies ThreadData,
      transferList: [port],
      resourceLimits: { maxYoungGenerationSizeMb: sqliteThreadYoungMib },
    }).on("error", (error) => this.end(messageOf(error)))
      .on("exit", () => this.end());
    worker.on("message", () => void worker.terminate());
    port1.on("message", (answer: Answer) => {
      if ("value" in answer) this.#answer?.resolve(answer.value);
      else {
        this.#answer?.reject(
          new ConveyorError(answer.code, answer.message),
        );
      }
      this.#answer = undefined;
    });
  }

  get isBusy(): boolean {
    return this.#answer !== undefined;
  }

  call<Name extends Call["name"]>(
    name: Name,
    ...values: Parameters<Result[Name]>
  ): Promise<Awaited<ReturnType<Result[Name]>>> {
    const answer = this.#answer = Promise.withResolvers();
    if (this.hasEnded) this.end();
    else this.#channel.port1.postMessage({ name, values });
    return answer.promise as Promise<Awaited<ReturnType<Result[Name]>>>;
  }

  /** The runtime cannot interrupt SQLite, so the thread ends after its statement. Idempotent. */
  end(reason = "the read has ended"): void {
    this.#answer?.reject(
      new ConveyorError(Code.Unavailable, `Cannot run the query: ${reason}`),
    );
    if (this.hasEnded) return;
    this.hasEnded = true;
    Atomics.store(this.#stop, 0, 1);
    this.#channel.port1.postMessage(null);
    this.#channel.port1.close();
  }
}
