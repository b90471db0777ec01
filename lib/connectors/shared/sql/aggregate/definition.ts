/** The meaning of a table's totals. Its columns are sorted by name here, so their order in the options may change. */
import type { RecordField } from "../../../../core/records/field.ts";
import type { Aggregate, Value, WindowOptions } from "./options.ts";

export interface Definition {
  readonly window: WindowOptions | undefined;
  readonly by: readonly { name: string; field: RecordField }[];
  readonly values: readonly (Value & { name: string })[];
  /** Undefined if the idempotency key alone identifies an event. */
  readonly id: readonly RecordField[] | undefined;
  /** The stored form: all that may not change while the table has rows. */
  readonly text: string;
}

export function definitionOf(aggregate: Aggregate): Definition {
  const { window, id } = aggregate;
  const by = sorted(aggregate.by).map(([name, field]) => ({ name, field }));
  const values = sorted(aggregate.values)
    .map(([name, value]) => ({ name, ...value }));
  const idParts = id?.map(({ part }) => part) ?? ["idempotency_key"];
  const text = JSON.stringify({
    window: window && {
      size: typeof window.size === "number" ? `${window.size}s` : window.size,
      time: window.time.part,
      unit: window.unit,
      zone: window.zone.toLowerCase(),
    },
    by: Object.fromEntries(by.map(({ name, field }) => [name, field.part])),
    values: Object.fromEntries(values.map((it) => [it.name, valueText(it)])),
    id: idParts,
  });
  const isKey = idParts.join() === "idempotency_key";
  return { window, by, values, id: isKey ? undefined : id, text };
}

function valueText({ kind, field }: Value): string {
  return field ? `${kind}(${field.part})` : kind;
}

function sorted<T>(named: Iterable<[string, T]> = []): [string, T][] {
  return [...named].sort(([a], [b]) => a < b ? -1 : 1);
}
