/** Reuses views, as their columns would be the largest allocation for a batch. Very large views are dropped. */
import { viewRecordsKept } from "../limits.ts";
import { LookupResultView } from "../records/lookup_result_view.ts";
import { RelayAckView } from "../../../proto/relay_ack_view.ts";
import { RecordView } from "../../../proto/record_view.ts";
import { TransformResultView } from "../../../proto/transform_result_view.ts";
import { WriteResultView } from "../../../proto/write_result_view.ts";
import { BlockView } from "./block_view.ts";

/** Views of each kind that are kept for reuse. */
const viewsKeptMax = 64;

const empty: Uint8Array = new Uint8Array(0);

interface Reusable {
  readonly count: number;
  reset(bytes: Uint8Array): unknown;
}

class Pool<View extends Reusable> {
  readonly #make: () => View;
  readonly #kept: View[] = [];

  constructor(make: () => View) {
    this.#make = make;
  }

  take(): View {
    return this.#kept.pop() ?? this.#make();
  }

  /** Keeps a view for reuse. `records` is the largest number of records that it held. */
  give(view: View, records: number = view.count): void {
    if (this.#kept.length >= viewsKeptMax || records > viewRecordsKept) return;
    view.reset(empty);
    this.#kept.push(view);
  }
}

/** The pools of one flow. */
export class Views {
  readonly records: Pool<RecordView> = new Pool(() => new RecordView());
  readonly transforms: Pool<TransformResultView> = new Pool(() =>
    new TransformResultView()
  );
  readonly lookups: Pool<LookupResultView> = new Pool(() =>
    new LookupResultView()
  );
  readonly relays: Pool<RelayAckView> = new Pool(() => new RelayAckView());
  readonly writes: Pool<WriteResultView> = new Pool(() =>
    new WriteResultView()
  );

  /** Frees the bytes of a batch, and keeps its view for the next one. */
  release(view: RecordView, ports: { release(bytes: Uint8Array): void }): void {
    if (view instanceof BlockView) return ports.release(view.message);
    ports.release(view.bytes);
    this.records.give(view);
  }
}
