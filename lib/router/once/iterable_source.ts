/** An iterable of the calling program as a source. Each item becomes the JSON payload of one record. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { abortable } from "../../base/abortable.ts";
import { Code, ConveyorError, messageOf, quote } from "../../base/errors.ts";
import type { StageName } from "../../connectors/shared/contract/contract.ts";
import { sourceKey } from "../../connectors/shared/source/source_key.ts";
import { BatchBuilder } from "../../core/records/batch_builder.ts";
import { UnwritableValue } from "../../core/records/json/json_digits.ts";
import { writeJson } from "../../core/records/json/json_writer.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import type {
  LocalRead,
  LocalSource,
  ReadRequest,
  SentBatch,
} from "../../core/pull/local_source.ts";

export type Items = Iterable<unknown> | AsyncIterable<unknown>;

type Admit = (batch: SentBatch) => Promise<void>;

export class IterableSource implements LocalSource {
  readonly sourceId: string;
  /** An iterable has no cursor, so the records of each run get other idempotency keys. */
  readonly key: string = crypto.randomUUID();
  readonly url = "iterable";
  readonly partitions = 1;
  readonly trouble = undefined;
  readonly usefulBytes = Infinity;
  readonly messageBytesMax = Infinity;
  usefulRecords = 0;
  readonly #stage: StageName;
  #items: Items | undefined;
  #failure: string | undefined;

  constructor(stage: StageName, items: Items) {
    this.sourceId = hostedName(stage.pipelineId, stage.stageId);
    this.#stage = stage;
    this.#items = items;
  }

  /** A failure ends the read like the last item, so the earlier items arrive. `requireWhole` reports it. */
  read(
    request: ReadRequest,
    admit: Admit,
    signal: AbortSignal,
  ): Promise<LocalRead> {
    const items = this.#items;
    this.#items = undefined;
    if (!items) {
      this.#failure ??=
        "a record was not accepted, and an iterable cannot be read again";
    }
    const sent = this.#send(items ?? [], request, admit, signal);
    return Promise.resolve({
      ended: abortable(sent, signal),
      settle: () => {},
      close: () => Promise.resolve(),
    });
  }

  /** Throws if the read has ended before the last item. */
  requireWhole(): void {
    if (this.#failure === undefined) return;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Stopped at stage ${quote(this.#stage.stageId)}: ${this.#failure}`,
    );
  }

  mayLog(): boolean {
    return true;
  }

  keepFor(): void {}

  async #send(
    items: Items,
    request: ReadRequest,
    admit: Admit,
    signal: AbortSignal,
  ): Promise<void> {
    const keyStart = sourceKey(this.#stage, `0/iterable:${this.key}:`);
    const batches = new Batches(request, admit);
    // The caller of `read` must have its answer before the first ack.
    await nextTurn();
    let count = 0;
    try {
      for await (const item of items) {
        if (signal.aborted) return;
        this.#failure = add(batches.open, item, keyStart, ++count, request);
        if (this.#failure) break;
        const room = batches.added();
        if (room) await room;
        if (signal.aborted) return;
      }
    } catch (error) {
      this.#failure ??= `the iterable threw at item ${count + 1}: ${
        messageOf(error)
      }`;
    }
    await batches.flush();
    await admit({ bytes: new Uint8Array(0), count: 0, isEnd: true });
  }
}

/** Returns the reason if the item cannot be a record. */
function add(
  batch: BatchBuilder,
  item: unknown,
  keyStart: Uint8Array,
  number: number,
  { recordBytesMax }: ReadRequest,
): string | undefined {
  const start = batch.payload.length;
  try {
    writeJson(batch.payload, item);
  } catch (error) {
    const path = error instanceof UnwritableValue ? error.path : undefined;
    const field = path?.length ? `${quote(path.join("."))} of ` : "";
    const verb = path ? "" : "cannot be written as JSON: ";
    return `${field}item ${number} ${verb}${messageOf(error)}`;
  }
  const bytes = batch.payload.length - start;
  if (bytes > recordBytesMax) {
    return `item ${number} must have at most ${recordBytesMax} bytes, found ${bytes}`;
  }
  batch.idempotencyKey.raw(keyStart).decimal(number);
  batch.end();
}

/** Sends a batch when it is full, or when the iterable waits and the flow has room. */
class Batches {
  open = new BatchBuilder();
  readonly #request: ReadRequest;
  readonly #admit: Admit;
  #position: bigint;
  /** Resolves when the open batch is in the flow. Undefined if it is not yet on its way. */
  #due: Promise<void> | undefined;
  #last: Promise<void> = Promise.resolve();

  constructor(request: ReadRequest, admit: Admit) {
    this.#request = request;
    this.#admit = admit;
    this.#position = request.position;
  }

  /** Call it after each record. If it returns a promise, the next record must wait for that. */
  added(): Promise<void> | undefined {
    const { batchRecords, batchBytes } = this.#request, { open } = this;
    const sent = this.flush();
    const isFull = open.count >= batchRecords ||
      open.payload.length >= batchBytes;
    return isFull ? sent : undefined;
  }

  /** Sends the open batch in a later turn of the event loop, which also lets timers and signals run. */
  flush(): Promise<void> {
    return this.#due ??= this.#last = this.#last.then(() => nextTurn())
      .then(() => this.#sendOpen());
  }

  #sendOpen(): Promise<void> {
    const { sourceId, partition } = this.#request, { open } = this;
    const { count } = open, sequenceNumber = this.#position;
    const bytes = open.serialize({ sourceId, partition, sequenceNumber });
    open.release();
    this.open = new BatchBuilder();
    this.#due = undefined;
    this.#position += BigInt(count);
    return this.#admit({ bytes, count });
  }
}
