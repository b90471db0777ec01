/** The records of the bench, and the check of what has arrived. */
import { assertEquals } from "@std/assert";

const encoder = new TextEncoder(), decoder = new TextDecoder();
/** All ids have ten digits, so all records of a size are equally long. */
let lastId = 1_000_000_000;
const idAt = '{"id":'.length, idEnd = idAt + 10;

export interface Order {
  readonly id: number;
  readonly kind: string;
  readonly note: string;
}

/** Makes orders as JSON of one size, and compares count, bytes and the sum of ids with those that arrive. */
export class Orders {
  readonly #note: string;
  readonly #template: Uint8Array;
  readonly #made = { count: 0, bytes: 0, ids: 0 };
  readonly #arrived = { count: 0, bytes: 0, ids: 0 };
  #complete: (() => void) | undefined;

  constructor(readonly bytes: number) {
    const bare: Order = { id: lastId, kind: "order", note: "" };
    this.#note = "".padEnd(bytes - JSON.stringify(bare).length, "some words ");
    this.#template = encoder.encode(
      JSON.stringify({ ...bare, note: this.#note }),
    );
  }

  json(): Order {
    this.#made.count++;
    this.#made.bytes += this.bytes;
    this.#made.ids += ++lastId;
    return { id: lastId, kind: "order", note: this.#note };
  }

  records(count: number): { payload: Uint8Array }[] {
    return Array.from({ length: count }, () => {
      const payload = this.#template.slice();
      encoder.encodeInto(`${this.json().id}`, payload.subarray(idAt));
      return { payload };
    });
  }

  arrive(id: number, bytes: number): void {
    this.#arrived.bytes += bytes;
    this.#arrived.ids += id;
    if (++this.#arrived.count === this.#made.count) this.#complete?.();
  }

  arriveAs(payload: Uint8Array): void {
    const id = Number(decoder.decode(payload.subarray(idAt, idEnd)));
    this.arrive(id, payload.length);
  }

  /** Resolves when the open orders have arrived. */
  arrival(): Promise<void> {
    return new Promise((resolve) => this.#complete = resolve);
  }

  check(): void {
    assertEquals(this.#arrived, this.#made);
  }
}
