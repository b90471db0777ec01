/** The columns of a file that a run replaces. The new files keep their types by `lib/connectors/shared/column_types/usual_type.ts`. */
import type { Log } from "../../../../base/log.ts";
import {
  type DataType,
  isSameType,
  typeAt,
} from "../../column_types/data_type.ts";
import {
  changeWarning,
  isDoubtfulText,
  noRule,
  type NotedType,
  notedType,
  staysText,
  type TypeRule,
  usualType,
} from "../../column_types/usual_type.ts";
import { otherColumns } from "../cells/given_types.ts";
import { changedColumns, columnFor, wordsFor } from "./column_choice.ts";
import { type FileFacts, notedColumns, usualNote } from "./file_facts.ts";

/** A Parquet file remembers the types of so many columns that only the files before it had. */
const goneColumnsMax = 100;

type Fields = readonly (readonly [string, DataType])[];

const fieldsOf = (type: DataType): Fields =>
  "fields" in type ? type.fields : [];
const takesAll = ({ kind }: DataType) => kind === "string" || kind === "json";

export class FormerColumns {
  readonly #former: ReadonlyMap<string, NotedType>;
  /** The usual type of each column that the new files have. */
  readonly #usual = new Map<string, DataType | undefined>();

  constructor(
    file: FileFacts | undefined,
    readonly rules: ReadonlyMap<string, TypeRule>,
    readonly log: Log,
  ) {
    this.#former = notedColumns(file);
  }

  get hasText(): boolean {
    return this.#former.values().some(({ type }) => type.kind === "string");
  }

  has(column: string): boolean {
    return this.#former.has(column);
  }

  /** The columns that a batch needs. `shown` finds them if the files have the given columns already. */
  needed(
    present: DataType,
    atSource: DataType,
    shown: (columns: DataType) => DataType,
    hasCells = true,
  ): DataType {
    const fresh = shown(present), known = new Map(fieldsOf(present));
    const kept = new Map<string, DataType>();
    for (const [name, type] of fieldsOf(fresh)) {
      if (known.has(name)) continue;
      const announced = columnFor(typeAt(atSource, [name]));
      const former = this.#former.get(name), rule = this.#rule(name);
      const usual = usualType(former, rule, isSameType(type, announced));
      this.#usual.set(name, usual);
      if (usual) kept.set(name, usual);
      if (usual?.kind !== "string" || /^(string|null)$/.test(type.kind)) {
        continue;
      }
      const hasTexts = hasCells || type.kind === "time";
      if (isDoubtfulText(former!, rule, hasTexts, typeAt(atSource, [name]))) {
        this.log.warn(staysText, { column: name, wanted: wordsFor(type) });
      }
    }
    if (kept.size === 0) return fresh;
    const held = shown({ kind: "object", fields: [...known, ...kept] });
    const fields = fieldsOf(fresh).map(([name, first]) => {
      const usual = kept.get(name), type = typeAt(held, [name]);
      // No earlier row stays, so values of another kind need no text.
      const isKept = usual && (takesAll(usual) || !takesAll(type));
      return [name, isKept ? type : first] as const;
    });
    return { kind: "object", fields };
  }

  /** The note for a file with these columns. It also lists removed columns, because they can come back. */
  notes(columns: DataType): Record<string, string> {
    const noted = fieldsOf(columns).flatMap(([name, type]) => {
      const own = this.#usual.get(name);
      const from = own && (isRetyped(own, type) ? own : type);
      const noted = notedType(type, from, this.#rule(name));
      return noted.usual || noted.rule ? [[name, noted]] : [];
    });
    const names = new Map(fieldsOf(columns));
    const gone = [...this.#former].filter(([name]) => !names.has(name))
      .slice(-goneColumnsMax);
    return { [usualNote]: JSON.stringify([...gone, ...noted]) };
  }

  #rule(name: string): TypeRule {
    return this.rules.get(name) ?? this.rules.get(otherColumns) ?? noRule;
  }
}

/** A struct that only gains or loses fields keeps its type. */
function isRetyped(earlier: DataType, later: DataType): boolean {
  return changedColumns(earlier, later).some(({ from }) => from);
}

/** Says each change of a type between the file that goes and a file that replaces it. */
export function reportRetyped(
  old: FileFacts,
  fresh: FileFacts,
  target: string,
  log: Log,
): void {
  const before = notedColumns(old);
  for (const [name, now] of notedColumns(fresh)) {
    const former = before.get(name);
    if (!former) continue;
    for (const each of changedColumns(former.type, now.type, name)) {
      const { column, from: was, to: type } = each;
      if (!was || type === "null") continue;
      log.warn(changeWarning(former, now), { target, column, type, was });
    }
  }
}
