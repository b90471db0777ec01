/** Asks the dues of records at an edge, and notes what the next stage gets. */
import type { RecordView } from "../../../../proto/record_view.ts";
import { printOf } from "../acks/record_print.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { StageScope } from "../stages/stage_scope.ts";
import { keyReader, writerOf } from "../stages/target_keys.ts";
import { isAmong, type Offered, skipsEdge } from "../dues/dues.ts";
import type { RecordDues } from "./record_dues.ts";

type IsSkipped = (index: number) => boolean;
type KeyOf = (
  view: RecordView,
  i: number,
  mayBePartition: boolean,
) => string | undefined;

/** Returns the test whether a record skips the edge. Call it once for each record, in their order. */
export function skipTest(
  all: RecordDues,
  fromId: string,
  to: StageScope,
  buffer: RecordBuffer,
): IsSkipped {
  const { giver, settings, counters } = to, { view, slots } = buffer;
  const keys = settings.kind === "sink" ? keysAt(to) : undefined;
  return (i) => {
    const dues = all.of(slots[i]!);
    if (dues.length === 0) return false;
    const isRepair = dues.some(({ needsKey }) => needsKey);
    const key = keys?.(view, i, !isRepair);
    const record = { ...offered(buffer, i), sink: keys && { key } };
    if (dues.some((it) => skipsEdge(it, fromId, giver, record))) return true;
    const parts = all.movedOf(slots[i]!)?.takenParts.get(settings.id);
    // Only a record since the edit can have landed behind the part.
    if (hasContent(parts, buffer, i) && !all.resent.has(giver, key)) {
      return true;
    }
    if (isRepair) counters.repeated++;
    if (key !== undefined) {
      for (const it of dues) it.resent?.add(giver, key);
    }
    return false;
  };
}

/** Returns the test whether a record is a dead letter already, because the routes of the stage with this id did not take it. */
export function letterTest(
  all: RecordDues,
  id: string,
  buffer: RecordBuffer,
): IsSkipped {
  return (i) => {
    const slot = buffer.slots[i]!, record = offered(buffer, i);
    return all.of(slot).some((it) => isAmong(record, it.unrouted?.get(id))) ||
      hasContent(all.movedOf(slot)?.unroutedParts.get(id), buffer, i);
  };
}

function offered(buffer: RecordBuffer, i: number): Offered {
  return { isPart: buffer.isPart(i), lineage: buffer.lineageOf(i) };
}

/**
 * Reads the key by which a sink can replace a record. A service or a PUT may also replace a record without a key, so
 * the partition of such a record can count as its key.
 */
function keysAt(sink: StageScope): KeyOf {
  const writer = writerOf(sink);
  if (writer === undefined) return () => undefined;
  const keyOf = keyReader(writer);
  const isUnknown = !writer.isKnown &&
    (!sink.settings.selector.hosted || writer.effect() === "replaces");
  return (view, i, mayBePartition) =>
    keyOf(view, i) ??
      (isUnknown && mayBePartition
        ? `\0${view.ids.sourceIds[i]} ${view.ids.partitions[i]}`
        : undefined);
}

/** True if a stage has a part with the content of record `i`. Each part counts once, because two can be equal. */
function hasContent(
  counts: Map<number, number> | undefined,
  { view }: RecordBuffer,
  i: number,
): boolean {
  if (counts === undefined) return false;
  const print = printOf(view.serialized(), i), count = counts.get(print) ?? 0;
  if (count > 0) counts.set(print, count - 1);
  return count > 0;
}
