// Pure: no I/O, no clock, no randomness.
/**
 * Decides which record each result means. Results come in any order, and several records can have one id, such as the
 * parts of a split. A result then counts only if it repeats its record's tag, or if all results for the id say the same.
 */

/** A record or a result. */
export interface Named {
  /** Source, partition and sequence number. */
  readonly id: string;
  /** RecordId.tag. 0 if there is none. */
  readonly tag: number;
}

/** Records and results are given by their index. */
export interface Pairs {
  /** The record of each result, or -1. */
  readonly recordOf: Int32Array;
  /** Records that share their id, and whose results cannot be told apart. */
  readonly unclear: number[];
  /** Records with an id of their own, and with several results that differ. */
  readonly contradicted: number[];
}

/** The records and results with one id. */
interface Group {
  readonly records: readonly number[];
  readonly results: readonly number[];
}

/** `outcomeOf` returns the same text for results that say the same. */
export function pairResults(
  records: readonly Named[],
  results: readonly Named[],
  outcomeOf: (result: number) => string,
): Pairs {
  const recordOf = new Int32Array(results.length).fill(-1);
  const pairs: Pairs = { recordOf, unclear: [], contradicted: [] };
  const groups = new Map<string, { records: number[]; results: number[] }>();
  records.forEach(({ id }, record) => {
    const group = groups.get(id);
    if (group) group.records.push(record);
    else groups.set(id, { records: [record], results: [] });
  });
  results.forEach(({ id }, result) => groups.get(id)?.results.push(result));
  for (const group of groups.values()) {
    const isShared = group.records.length > 1;
    const rest = isShared
      ? pairByTag(group, records, results, recordOf)
      : group;
    if (rest === undefined || !pairAlike(rest, outcomeOf, pairs)) {
      const open = isShared ? pairs.unclear : pairs.contradicted;
      for (const record of (rest ?? group).records) open.push(record);
    }
  }
  return pairs;
}

/** Returns the rest of the group. Undefined if a tag comes twice, because the service then mixes tags up. */
function pairByTag(
  group: Group,
  records: readonly Named[],
  results: readonly Named[],
  recordOf: Int32Array,
): Group | undefined {
  const byTag = new Map(group.records.map((at) => [records[at]!.tag, at]));
  byTag.delete(0);
  const tagged = group.results.filter((at) => byTag.has(results[at]!.tag));
  const tags = new Set(tagged.map((at) => results[at]!.tag));
  if (tags.size < tagged.length) return undefined;
  for (const at of tagged) recordOf[at] = byTag.get(results[at]!.tag)!;
  return {
    records: group.records.filter((at) => !tags.has(records[at]!.tag)),
    results: group.results.filter((at) => recordOf[at] === -1),
  };
}

/** Returns false if it matters which record gets which result. */
function pairAlike(
  { records, results }: Group,
  outcomeOf: (result: number) => string,
  pairs: Pairs,
): boolean {
  if (results.length === 0) return true;
  if (results.length < records.length) return false;
  if (results.length > 1 && new Set(results.map(outcomeOf)).size > 1) {
    return false;
  }
  records.forEach((record, n) => pairs.recordOf[results[n]!] = record);
  return true;
}
