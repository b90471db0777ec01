/** Pushes the records of a pulled source to a router, as a producer that reads a log. The source gets the router's acks. */
import { ackWaitsOf } from "../../clients/ack_waits.ts";
import { outcomesIn } from "../../clients/push_error.ts";
import { SourceClient } from "../../clients/source_client.ts";
import { RecordView } from "../../proto/record_view.ts";
import { recordCodec } from "../../proto/shared_codecs.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import { log } from "../base/log.ts";
import type { Transport } from "../core/net/transport.ts";
import { Outcome } from "../core/flow/acks/inbound_batch.ts";
import {
  notText,
  Rejection,
  rejectionMessage,
} from "../core/flow/acks/rejection.ts";
import {
  awaitedAcksIn,
  SenderWindow,
} from "../core/flow/admission/sender_window.ts";
import { readBatch } from "../core/flow/admission/waiting_batches.ts";
import type { PullListener, PullSession } from "../core/pull/pull_attempt.ts";
import { isWaitingReason } from "../router/handlers/source/waiting_source.ts";
import type { Flow } from "../core/flow/front/flow.ts";

/** Bytes of a pulled source that wait for the acks of a router. Then the sidecar stops reading. */
const passedPullBytesMax = 16 * 1024 * 1024;

type Rejections = Pick<Flow["counters"], "rejected" | "neverTaken">;

export class PassedPull implements PullSession {
  inFlight = 0;
  readonly #client: SourceClient;
  readonly #listener: PullListener;
  readonly #counters: Rejections;
  readonly #sender: SenderWindow;
  #bytes = 0;

  /** `routers` stays open. */
  constructor(
    routers: Transport,
    sourceId: string,
    listener: PullListener,
    counters: Rejections,
  ) {
    const shared: Transport = {
      unary: (...call) => routers.unary(...call),
      stream: (...call) => routers.stream(...call),
      close: () => Promise.resolve(),
    };
    this.#client = new SourceClient(shared, sourceId, {}, { replays: true });
    this.#listener = listener;
    this.#counters = counters;
    this.#sender = new SenderWindow(listener.inFlightMax);
  }

  get mayRead(): boolean {
    return this.#bytes < passedPullBytesMax;
  }

  accept(bytes: Uint8Array): void {
    const view = new RecordView();
    const badTexts = readBatch(view, bytes, 0, bytes.length);
    const reasons = Uint8Array.from({ length: view.count }, (_, place) => {
      const badText = badTexts.get(place), own = view.ids.sourceIds[place];
      if (badText !== undefined) return notText(badText);
      if (own === this.#client.sourceId) return Rejection.None;
      return own === "" ? Rejection.NoIdentity : Rejection.ForeignSource;
    });
    this.inFlight += view.count;
    this.#bytes += bytes.length;
    if (view.count > 0) this.#sender.sent(view.count);
    else this.#sender.awaits(awaitedAcksIn(bytes));
    this.#noteWait();
    this.#push(view, reasons).catch((error) => this.#listener.failed(error));
  }

  /** Ends the attempt if the router refuses its records for now. The source still has them. */
  endIfRefused(): void {
    const { refusal } = this.#client;
    if (refusal === undefined || isWaitingReason(refusal)) return;
    this.#listener.failed(new ConveyorError(Code.Unavailable, refusal));
  }

  /** Resolves when the router has stored the offset. Idempotent. */
  close(): Promise<void> {
    return this.#client.close();
  }

  awaitsAcks(records: number | undefined): void {
    this.#sender.awaits(records);
    this.#noteWait();
  }

  #noteWait(): void {
    const waits = !this.mayRead || this.#sender.isFull(this.inFlight);
    ackWaitsOf(this.#client).set(this, waits);
  }

  async #push(view: RecordView, reasons: Uint8Array): Promise<void> {
    const { ids, count } = view;
    const fresh = Uint32Array.from(reasons.keys());
    const sent = [...fresh].filter((at) => reasons[at] === Rejection.None);
    const outcomes = new Uint8Array(count).fill(Outcome.Rejected);
    const results = await this.#client.push(
      sent.map((at) => recordCodec.decode(view.record(at))),
    ).catch(outcomesIn);
    for (const [n, at] of sent.entries()) {
      outcomes[at] = results[n]!.status;
      // The client sends all other refused records again.
      if (outcomes[at] === Outcome.Rejected) {
        reasons[at] = Rejection.RecordTooLarge;
      }
    }
    // The router counts the records that it rejects itself.
    this.#counters.rejected += count - sent.length;
    this.#counters.neverTaken += count - sent.length;
    const rejected = reasons.filter((reason) => reason !== Rejection.None);
    if (rejected.length > 0) {
      log.warn("Records of a pulled source rejected", {
        source: this.#client.sourceId,
        records: rejected.length,
        reason: rejectionMessage(rejected[0]!),
      });
    }
    this.inFlight -= count;
    this.#bytes -= view.bytes.length;
    this.#noteWait();
    this.#listener.acked({
      ids,
      fresh,
      freshCount: count,
      outcomes,
      reasons,
      recordAt: (place) => view.record(place),
    });
  }
}
