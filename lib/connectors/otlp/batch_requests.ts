/** Turns the records of a batch into requests. A whole request stays one, and split records share requests. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { requireValue } from "../../core/records/tombstone.ts";
import { Misfit } from "../shared/formats/misfit.ts";
import { exactJson } from "../shared/formats/typed_values.ts";
import type { Failure } from "../shared/contract/contract.ts";
import { failureAt } from "../shared/sink/write_encoded.ts";
import type { NoteBroken } from "./broken_text.ts";
import { type Signal, signals } from "./definition.ts";
import { itemTypes } from "./items.ts";
import { type Item, itemOf, joined } from "./joining.ts";
import { requests } from "./messages.ts";
import { faultOf, readAs, recordTypeOf } from "./protocol.ts";
import { encode } from "./transcoding.ts";

/** Bytes of the split records in one request of the sink. Further records get another request. */
const otlpJoinedBytesMax = 1024 * 1024;

export interface BatchRequest {
  /** Its records in the batch. */
  readonly indexes: readonly number[];
  /** Throws InvalidArgument. `bytes` is protobuf. */
  make(): { readonly signal: Signal; readonly bytes: Uint8Array };
}

interface Joined {
  readonly indexes: number[];
  readonly items: Item[];
  bytes: number;
}

/** The split records of each signal keep their order. */
export function requestsOf(
  batch: BatchView,
  fallback: Signal | undefined,
  note: NoteBroken,
): { readonly list: readonly BatchRequest[]; readonly refusals: Failure[] } {
  const list: BatchRequest[] = [], refusals: Failure[] = [];
  const open = new Map<Signal, Joined>();
  for (let i = 0; i < batch.count; i++) {
    const type = batch.recordType(i), payload = batch.payload(i);
    const signal = signals.find((each) => itemTypes[each] === type);
    if (signal === undefined) {
      open.clear();
      list.push({ indexes: [i], make: () => whole(batch, i, fallback, note) });
      continue;
    }
    let item: Item;
    try {
      requireValue(batch, i);
      item = itemOf(signal, payload, note);
    } catch (error) {
      const reason = `Cannot send the record as ${type}: ${faultOf(error)}`;
      refusals.push(
        failureAt(i, new ConveyorError(Code.InvalidArgument, reason)),
      );
      continue;
    }
    let last = open.get(signal);
    if (!last || last.bytes + payload.length > otlpJoinedBytesMax) {
      const { indexes, items } = last = { indexes: [], items: [], bytes: 0 };
      open.set(signal, last);
      list.push({ indexes, make: () => ({ signal, bytes: joined(items) }) });
    }
    last.indexes.push(i);
    last.items.push(item);
    last.bytes += payload.length;
  }
  return { list, refusals };
}

/** A payload is a request as protobuf or as JSON. No field of a request has the tag "{". */
function whole(
  batch: BatchView,
  i: number,
  fallback: Signal | undefined,
  note: NoteBroken,
): ReturnType<BatchRequest["make"]> {
  requireValue(batch, i);
  const signal = signalOf(batch.recordType(i), fallback);
  const payload = batch.payload(i);
  if (payload[0] !== 0x7b) return { signal, bytes: payload };
  return readAs(signal, () => {
    const bytes = encode(requests[signal], exactJson(payload), note);
    if (bytes.length > 0) return { signal, bytes };
    // A server would ignore all fields of other JSON, and answer with success.
    throw new Misfit(
      `has no "${
        requests[signal].fields[0]!.jsonName
      }". A split record needs the type ${itemTypes[signal]}`,
    );
  });
}

function signalOf(
  recordType: string,
  fallback: Signal | undefined,
): Signal {
  const signal = signals.find((each) => recordTypeOf(each) === recordType) ??
    fallback;
  if (signal !== undefined) return signal;
  const types = [...signals.map(recordTypeOf), ...Object.values(itemTypes)];
  throw new ConveyorError(
    Code.InvalidArgument,
    `Without "signal", the record type must be one of ${
      types.join(", ")
    }, found ${quote(recordType)}`,
  );
}
