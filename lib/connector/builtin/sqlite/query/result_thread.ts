/**
 * A thread for the statements of a query source. A sort or a sum can block SQLite's caller for minutes, and
 * the stages of a Worker share their thread. It takes one call at a time.
 */
import { Worker } from "node:worker_threads";
import { Code, ConveyorError, messageOf } from "../../../../base/errors.ts";
import { sqliteThreadYoungMib } from "../limits.ts";
import type { Answer, Call, Result } from "./result.ts";

export class ResultThread {
  /** True if the thread takes no further call. */
  hasEnded = false;
  readonly #worker: Worker;
  /** The thread reads this flag while a statement runs. */
  readonly #stop = new Int32Array(new SharedArrayBuffer(4));
  #answer: PromiseWithResolvers<unknown> | undefined;

  constructor() {
    const entry = new URL("./result.ts", import.meta.url);
    // Such a thread cannot start from a remote URL, but it can import one.
    const program = encodeURIComponent(`import ${JSON.stringify(entry)};`);
    this.#worker = new Worker(new URL(`data:text/javascript,${program}`), {
      env: {},
      workerData: this.#stop,
      resourceLimits: { maxYoungGenerationSizeMb: sqliteThreadYoungMib },
    }).on("error", (error) => this.end(messageOf(error)))
      .on("exit", () => this.end())
      .on("message", (answer: Answer | null) => {
        if (answer === null) return void this.#worker.terminate();
        if ("value" in answer) this.#answer?.resolve(answer.value);
        else {this.#answer?.reject(
            new ConveyorError(answer.code, answer.message),
          );}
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
    else this.#worker.postMessage({ name, values });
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
    this.#worker.postMessage(null);
  }
}
