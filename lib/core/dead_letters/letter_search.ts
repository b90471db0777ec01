/**
 * Finds the dead letters of one record. The index has a hash of each record's number, so only a few dead letters are
 * read. A large record is not read when the store opens, and gets its hash in the first search.
 */
import { RecordView } from "../../../proto/record_view.ts";
import { WireError } from "../../../proto/wire.ts";
import { idTestOf, type RecordName } from "../flow/traces/sighting.ts";
import { recordPlacesMax } from "../limits.ts";
import type { KvDeadLetters } from "./kv_dead_letters.ts";
import type { LetterHead } from "./letter.ts";
import type { RecordFacts } from "./letter_index.ts";

const view = new RecordView();

/** The dead letters whose record has this id, oldest first. */
export async function lettersOf(
  name: RecordName,
  store: Pick<KvDeadLetters, "slices" | "get">,
  signal: AbortSignal,
): Promise<readonly LetterHead[]> {
  const hash = hashOf(
    name.partition,
    Number(name.sequenceNumber & 0xffff_ffffn),
  );
  const isIt = idTestOf(name);
  const found: LetterHead[] = [];
  for await (const slice of store.slices()) {
    for (const indexed of slice) {
      if ((indexed.numberHash ?? hash) !== hash) continue;
      signal.throwIfAborted();
      const letter = await store.get(indexed.id);
      if (letter === undefined) continue;
      const {
        record,
        sourceRecord: _,
        sentTo: _sentTo,
        onlySinks: _onlySinks,
        checksum: _checksum,
        firstError: _firstError,
        ...head
      } = letter;
      Object.assign(indexed, recordFactsOf(record));
      const ids = viewOf(record)?.ids;
      if (ids && isIt(ids, 0)) found.push(head);
      if (found.length === recordPlacesMax) return found;
    }
  }
  return found;
}

/** Undefined if the serialized record is empty or malformed. */
export function recordFactsOf(record: Uint8Array): RecordFacts | undefined {
  const view = viewOf(record);
  return view && {
    numberHash: hashOf(view.ids.partitions[0]!, view.ids.sequenceLows[0]!),
    hasKey: view.key(0).length > 0,
  };
}

function hashOf(partition: number, sequenceLow: number): number {
  return Math.imul(partition, 0x9e3779b1) ^ sequenceLow;
}

/** Valid until the next call. */
function viewOf(record: Uint8Array): RecordView | undefined {
  try {
    return record.length > 0 ? view.reset(record).addRecord() : undefined;
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
