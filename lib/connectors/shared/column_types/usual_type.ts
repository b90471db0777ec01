/**
 * The rule for the type of a column whose rows a run replaces. The column keeps its usual type while that holds
 * the values, and only the option `types` gives it another. A run that needs a wider type notes the usual one
 * at the target, so a later run can go back without a data directory.
 */
import { type DataType, isSameType } from "./data_type.ts";

/** The type of a column, and what a run has noted for the next one. A stored column can lack the notes. */
export interface NotedType {
  readonly type: DataType;
  /** Set while the column is wider than its usual type. */
  readonly usual?: DataType | undefined;
  /** Set if the usual type is text: the `id` of the rule under which the column got it. */
  readonly rule?: string | undefined;
}

/** What `types` says about one column. */
export interface TypeRule {
  /** Changes with each edit of the rule. */
  readonly id: string;
  /** False for `auto` and `infer`. */
  readonly namesType: boolean;
  /** False for the rule of all other columns. */
  readonly namesColumn: boolean;
}

export const noRule: TypeRule = {
  id: "none",
  namesType: false,
  namesColumn: false,
};

/**
 * Undefined if the column gets the type of a first run. `isAsAnnounced` is false if a function has changed
 * the kind of its values. Text and JSON hold all values, so any edit of its rule frees such a column.
 */
export function usualType(
  former: NotedType | undefined,
  rule: TypeRule,
  isAsAnnounced: boolean,
): DataType | undefined {
  const usual = former?.usual ?? former?.type;
  if (!usual || usual.kind === "null") return undefined;
  const isEdited = former!.rule ? former!.rule !== rule.id : rule.namesColumn;
  const holdsAll = usual.kind === "string" || usual.kind === "json";
  return rule.namesType && isAsAnnounced || holdsAll && isEdited
    ? undefined
    : usual;
}

export function notedType(
  type: DataType,
  usual: DataType | undefined,
  rule: TypeRule,
): NotedType {
  if (usual && !isSameType(usual, type)) return { type, usual };
  return type.kind === "string" ? { type, rule: rule.id } : { type };
}

/**
 * For a column that stays text although its values suggest another type. Texts of digits can be codes. But a
 * source can have real numbers, for which `types` announces nothing, and a stored column can lack the note
 * of why it is text.
 */
export function isDoubtfulText(
  former: NotedType,
  rule: TypeRule,
  hasTexts: boolean,
  announced: DataType,
): boolean {
  const wereCells = rule.id !== noRule.id && announced.kind !== "null";
  return !former.rule || !wereCells && !hasTexts;
}

export const staysText =
  'Column stays text, although a first run would give it another type. To change it, name that type in "types", or remove the target';

/** The warning for a column whose type differs from that of the last run. */
export function changeWarning(former: NotedType, now: NotedType): string {
  return former.usual && (!now.usual || former.type.kind === "string")
    ? "Column is no longer widened as in the last run, because all values fit"
    : now.usual
    ? 'Column was widened, because a value did not fit. A later run whose values fit takes that back, unless "types" names the new type'
    : 'Column got another type, because of "types"';
}

/** The note as a table stores it, so its form never changes. */
export function noteOf(
  { usual, rule }: NotedType,
  nameOf: (type: DataType) => string,
): string | undefined {
  return usual ? `usually ${nameOf(usual)}` : rule && `with types ${rule}`;
}

export function noteIn(
  text: string | undefined,
  typeNamed: (name: string) => DataType | undefined,
): Omit<NotedType, "type"> {
  const [, name, rule] = /^(?:usually (.+)|with types (\w+))$/
    .exec(text ?? "") ?? [];
  return name ? { usual: typeNamed(name) } : rule ? { rule } : {};
}
