/** An open sink that takes serialized requests. */
import { sinkHandlers, sinkService } from "../kit/sink_service.ts";
import type { OpenSink } from "../record_contract.ts";

const { request, response } = sinkService.methods.writeBatch;

export class ServedSink {
  readonly #sink: OpenSink;
  readonly #hide: (message: string) => string;
  readonly #handlers: ReturnType<typeof sinkHandlers>;

  /** `hide` takes secrets out of the errors of records, because dead letters keep them. */
  constructor(sink: OpenSink, hide: (message: string) => string) {
    this.#sink = sink;
    this.#hide = hide;
    this.#handlers = sinkHandlers(
      { writeBatch: (...batch) => sink.writeBatch(...batch) },
      // These settings are for single records and flushes, which a driver does not have.
      { id: "", concurrency: 1, order: "key", report: () => {} },
      true,
    );
  }

  async write(bytes: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const answer = await this.#handlers.writeBatch!(request.decode(bytes), {
      signal,
      metadata: {},
      peer: "",
    });
    const results = answer.results!.map((result) =>
      result.error ? { ...result, error: this.#hide(result.error) } : result
    );
    return response.encode({ ...answer, results });
  }

  async close(): Promise<void> {
    await this.#sink.close?.();
  }
}
