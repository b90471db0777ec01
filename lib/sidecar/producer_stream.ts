/** The requests of one push stream at a sidecar. The sidecar can end them early, and the producer then connects again. */
import { Code, ConveyorError, hasCode, messageOf } from "../base/errors.ts";
import { beyondLimitsKey } from "../base/metadata_keys.ts";
import type { CallContext } from "../core/net/rpc/handler.ts";
import type {
  AnswerAge,
  Place,
  PlaceUser,
  SourcePlaces,
} from "./source_places.ts";

/** Sources of one push stream in the flow of a sidecar. With more, the stream ends, or goes to a router. */
const streamSourcesMax = 1_000;

type Next = IteratorResult<Uint8Array, void>;

const over: Next = { done: true, value: undefined };

export class ProducerStream
  implements PlaceUser, AsyncIterableIterator<Uint8Array, void> {
  /** The call. Its signal also aborts if the stream is abandoned. */
  readonly call: CallContext;
  /** "router" as soon as one source of the stream is there. */
  place: Place = "pod";
  readonly #requests: AsyncIterator<Uint8Array, void>;
  readonly #places: SourcePlaces;
  readonly #abandoned = new AbortController();
  /** The pipeline of each source that has been entered. */
  readonly #sources: Map<string, string> = new Map();
  #unread: Uint8Array | undefined;
  #hasLeft = false;
  #hasEnded = false;
  #resolve: (next: Next) => void = () => {};

  constructor(
    requests: AsyncIterable<Uint8Array>,
    { signal, metadata, peer, answersPing }: CallContext,
    places: SourcePlaces,
  ) {
    this.#requests = requests[Symbol.asyncIterator]();
    this.#places = places;
    this.call = {
      signal: AbortSignal.any([signal, this.#abandoned.signal]),
      metadata,
      peer,
      ...answersPing && { answersPing },
    };
  }

  /** Finds the place of a source. Resolves with false if the stream has entered a pipeline here for it already. */
  async enter(
    sourceId: string,
    pipelineId = "",
    age?: AnswerAge,
  ): Promise<boolean> {
    const isKnown = this.#sources.has(sourceId);
    if (isKnown && this.#places.hasPipeline(sourceId)) return false;
    this.#sources.set(sourceId, pipelineId);
    const place = await this.#places.find(sourceId, pipelineId, this, age);
    if (place === "router" || this.#sources.size > streamSourcesMax) {
      this.place = "router";
    }
    if (this.#abandoned.signal.aborted) this.close();
    return true;
  }

  /** Makes `message` the next request again. */
  unread(message: Uint8Array): void {
    this.#unread = message;
  }

  next(): Promise<Next> {
    if (this.#hasLeft) return Promise.resolve(over);
    const value = this.#unread;
    this.#unread = undefined;
    if (value) return Promise.resolve({ value });
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#requests.next().then((next) => {
        if (next.done) this.#hasEnded = true;
        resolve(next);
      }, reject);
    });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  leave(): void {
    if (this.#hasEnded) return;
    this.#hasLeft = true;
    this.#resolve(over);
  }

  abandon(): void {
    this.leave();
    this.#abandoned.abort(connectAgain());
  }

  /** Throws Unavailable if the producer may have records without an ack. */
  requireWhole(): void {
    if (this.#hasLeft || this.#abandoned.signal.aborted) throw connectAgain();
  }

  /** A producer needs no token of routers for a pipeline in pods, so it must outlast the wait for an assignment. */
  errorFor(thrown: unknown): unknown {
    const isEarly = this.place === "router" &&
      hasCode(thrown, Code.PermissionDenied, Code.Unauthenticated) &&
      !thrown.metadata[beyondLimitsKey] &&
      this.#sources.entries().every((it) => this.#places.liesInPods(...it));
    if (!isEarly) return thrown;
    return new ConveyorError(
      Code.Unavailable,
      `The source's pipelines are not assigned to this sidecar yet, and a router refuses the producer: ${
        messageOf(thrown)
      }`,
    );
  }

  close(): void {
    this.abandon();
    for (const source of this.#sources) this.#places.release(...source, this);
  }
}

function connectAgain(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Stream ended: the source has moved, or the sidecar is stopping. Open another stream",
  );
}
