/** Asks the source for the keys of a target, which may have lost their spelling, as a UUID does. */
import type {
  InspectedTable,
  KeyPage,
  LackedKeys,
  SourceInspector,
} from "../../contract/inspection.ts";

/** A key is lacked only if the source has none of its spellings. */
export async function lackedKeys(
  source: Pick<SourceInspector, "lacks">,
  table: InspectedTable,
  { keys, spellings }: Pick<KeyPage, "keys" | "spellings">,
): Promise<LackedKeys> {
  const first = await source.lacks({ table, keys });
  const others = first.absent.flatMap((i) =>
    spellings?.[i]?.map((key) => ({ i, key })) ?? []
  );
  if (others.length === 0) return first;
  const { absent, impossible } = await source.lacks({
    table,
    keys: others.map(({ key }) => key),
  });
  const lacked = new Set([...absent, ...impossible]);
  const found = new Set(others.flatMap(({ i }, n) => lacked.has(n) ? [] : i));
  return { ...first, absent: first.absent.filter((i) => !found.has(i)) };
}
