/**
 * One port for the links of all stages in a Worker. To post a message and to wake a thread costs more than the
 * work for a record, so messages that are sent together cross together. None waits for a timer or another event.
 *
 *   one commit stores the cursors of stages 1, 2 and 3    one post with three answers, in a microtask
 *   stage 3 is busy, and sends the next messages too      a post for each, at once
 *   stage 1 moves a large batch                           the waiting messages, then the batch, at once
 */
import { closePort, type LinkMessage, type LinkPort } from "./link.ts";

/** The number of a link, and its message. A parcel without a message opens the link. */
type Parcel = readonly [link: number, message?: LinkMessage];

export class SharedPort {
  readonly #port: MessagePort;
  readonly #links: Map<number, LinkPort> = new Map();
  readonly #waiting: Parcel[] = [];
  #opened = 0;
  #lastSender = 0;

  /** Only one side opens links. The other side gets each of them through `accept`. */
  constructor(port: MessagePort, accept?: (port: LinkPort) => void) {
    this.#port = port;
    port.onmessage = (event: MessageEvent<readonly Parcel[]>) => {
      for (const [link, data] of event.data) {
        if (data) this.#links.get(link)?.onmessage?.({ data });
        else accept?.(this.#add(link));
      }
    };
  }

  open(): LinkPort {
    const link = ++this.#opened;
    this.#send([link]);
    return this.#add(link);
  }

  /** Idempotent. */
  close(): void {
    this.#flush();
    closePort(this.#port);
  }

  #add(link: number): LinkPort {
    const port: LinkPort = {
      postMessage: (message, moved) => this.#send([link, message], moved),
      close: () => void this.#links.delete(link),
      onmessage: null,
    };
    this.#links.set(link, port);
    return port;
  }

  #send(parcel: Parcel, moved?: Transferable[]): void {
    const [link] = parcel;
    const isAlone = link === this.#lastSender && this.#waiting.length === 0;
    this.#lastSender = link;
    if (moved) {
      this.#flush();
      this.#port.postMessage([parcel], moved);
    } else if (isAlone) this.#port.postMessage([parcel]);
    else if (this.#waiting.push(parcel) === 1) queueMicrotask(this.#flush);
  }

  readonly #flush = (): void => {
    if (this.#waiting.length > 0) this.#post(this.#waiting.splice(0));
  };

  /** A value that cannot be copied fails only its own message. */
  #post(parcels: readonly Parcel[]): void {
    try {
      this.#port.postMessage(parcels);
    } catch (error) {
      if (parcels.length > 1) return parcels.forEach((it) => this.#post([it]));
      const [link, message] = parcels[0]!;
      this.#links.get(link)?.onunsent?.(message!, error);
    }
  }
}
