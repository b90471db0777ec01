/**
 * Compiles conditions to tests of the current record of a reader. A test reads only the fields that
 * it needs: `and` and `or` stop at the first condition that decides. Conditions that always or
 * never hold are recognized, so that whole batches can pass without being read.
 */
import { type FieldViolation, quote } from "../../../base/errors.ts";
import { patternCharsMax } from "../../limits.ts";
import type {
  Condition as ConditionMessage,
  MetadataMatch,
} from "../../../../proto/messages/router.ts";
import { compileExpression, type ExpressionFailure } from "./expression.ts";
import type { RecordField } from "./expression_record.ts";
import type { Faults } from "../faults.ts";
import type { RecordReader } from "../record_reader.ts";
import { compileRegex } from "./regex.ts";
import { cachedTextTest, textPattern, type TextTest } from "../text_pattern.ts";

/** Conditions of a pipeline, nested ones included. More are refused. */
export const pipelineConditionsMax = 10_000;
/** Depth of nested conditions. Deeper ones are refused. */
export const conditionDepthMax = 32;

/** A compiled condition. */
export interface Condition {
  /** The fields of a record that it may read. */
  readonly reads: ReadonlySet<RecordField>;
  /**
   * True if the condition holds for the current record. An expression is false if it needs a field that is missing or
   * null. If the result depends on an expression that fails on a value, it is that failure.
   */
  readonly holds: (record: RecordReader) => boolean | ExpressionFailure;
  /** The rules that a stored condition breaks. No record may reach such a condition. */
  readonly refusals?: readonly FieldViolation[];
}

const nothing: ReadonlySet<RecordField> = new Set();

/** Holds for every record. */
export const always: Condition = { reads: nothing, holds: () => true };
/** Holds for no record. */
export const never: Condition = { reads: nothing, holds: () => false };

/** Compiles the conditions of one pipeline. */
export class ConditionCompiler {
  readonly #slots: Map<string, number> = new Map();
  readonly #faults: Faults;
  /** For the condition that is being compiled. */
  #refusals: FieldViolation[] = [];
  #count = 0;

  constructor(faults: Faults) {
    this.#faults = faults;
  }

  /**
   * The metadata keys that the compiled conditions read. They are needed to create a RecordReader.
   */
  get metadataKeys(): readonly string[] {
    return [...this.#slots.keys()];
  }

  /**
   * Compiles `condition`, which has this path in the pipeline. A missing condition always holds.
   * Errors are added to the list of faults.
   */
  compile(condition: ConditionMessage | undefined, path: string): Condition {
    if (condition === undefined) return always;
    const refusals = this.#refusals = [];
    const compiled = this.#any(condition, path, 1);
    return refusals.length > 0 ? { ...compiled, refusals } : compiled;
  }

  /** A stored pipeline can break this rule. It stays valid, so that its ports and its buffer work. */
  #refuse(field: string, rule: string, found: unknown): void {
    this.#faults.addIfNew(field, rule, found);
    const description = `${rule}, found ${quote(found)}`;
    this.#refusals.push({ field, description });
  }

  #any(condition: ConditionMessage, path: string, depth: number): Condition {
    if (++this.#count > pipelineConditionsMax) {
      if (this.#count === pipelineConditionsMax + 1) {
        this.#faults.addDescription(
          path,
          `must be one of at most ${pipelineConditionsMax} conditions of a pipeline`,
        );
      }
      return never;
    }
    if (depth > conditionDepthMax) {
      this.#faults.addDescription(
        path,
        `must be at most ${conditionDepthMax} deep`,
      );
      return never;
    }
    const kinds = conditionKinds.filter((kind) =>
      condition[kind] !== undefined
    );
    const [kind] = kinds;
    if (kind === undefined || kinds.length > 1) {
      this.#faults.addDescription(
        path,
        `must be one of ${namesOf(conditionKinds)}, found ${namesOf(kinds)}`,
      );
      return never;
    }
    return this.#one(kind, condition, `${path}.${nameOf(kind)}`, depth);
  }

  #one(
    kind: ConditionKind,
    condition: ConditionMessage,
    path: string,
    depth: number,
  ): Condition {
    switch (kind) {
      case "always":
        return always;
      case "recordType":
        if (condition.recordType!.startsWith("re:")) {
          this.#refuse(
            path,
            'must be a record type, where "*" matches any characters: "re:" works in metadata_match only',
            condition.recordType,
          );
        }
        return this.#recordType(condition.recordType!, path);
      case "metadataMatch":
        return this.#metadataMatch(condition.metadataMatch!, path);
      case "expression":
        return this.#expression(condition.expression!, path);
      case "and":
        return allOf(this.#each(condition.and!.conditions, path, depth));
      case "or":
        return joined(this.#each(condition.or!.conditions, path, depth), true);
      case "not": {
        const inner = condition.not!.condition;
        if (inner !== undefined) {
          return negated(this.#any(inner, `${path}.condition`, depth + 1));
        }
        this.#faults.addDescription(
          `${path}.condition`,
          "must be set, found nothing",
        );
        return never;
      }
      default:
        return kind satisfies never;
    }
  }

  #each(
    conditions: readonly ConditionMessage[],
    path: string,
    depth: number,
  ): Condition[] {
    return conditions.map((condition, i) =>
      this.#any(condition, `${path}.conditions[${i}]`, depth + 1)
    );
  }

  #recordType(pattern: string, path: string): Condition {
    const test = this.#textTest(pattern, path);
    return {
      reads: new Set(["type"]),
      holds: (record) => test(record.recordType),
    };
  }

  #metadataMatch({ key, pattern }: MetadataMatch, path: string): Condition {
    if (key === "") {
      this.#faults.add(`${path}.key`, "must be the name of an entry", key);
    }
    const test = pattern.startsWith("re:")
      ? this.#regexTest(pattern, `${path}.pattern`)
      : this.#textTest(pattern, `${path}.pattern`);
    const slot = this.#slot(key);
    return {
      reads: new Set(["metadata"]),
      holds: (record) => {
        const value = record.metadataValue(slot);
        return value !== undefined && test(value);
      },
    };
  }

  #textTest(pattern: string, path: string): TextTest {
    if (pattern.length > patternCharsMax) {
      this.#faults.add(
        path,
        `must have at most ${patternCharsMax} characters`,
        pattern,
      );
    }
    return textPattern(pattern);
  }

  #regexTest(pattern: string, path: string): TextTest {
    const result = compileRegex(pattern.slice("re:".length));
    if (result.kind === "compiled") {
      return cachedTextTest((text) => result.regex.test(text));
    }
    this.#faults.add(
      path,
      `must be an RE2 expression after "re:": ${result.reason}`,
      pattern,
    );
    return () => false;
  }

  #expression(source: string, path: string): Condition {
    const result = compileExpression(source);
    if (result.kind === "refused") {
      this.#faults.add(
        path,
        `must be a CEL expression over record: ${result.reason}`,
        source,
      );
      return never;
    }
    const { reads, metadataKeys, test, hugeInteger, timeFault } =
      result.expression;
    if (hugeInteger !== undefined) {
      this.#refuse(
        path,
        `must use 64-bit integers, not ${hugeInteger}`,
        source,
      );
    }
    if (timeFault !== undefined) {
      const rule = `must be a CEL expression over record: ${timeFault}`;
      this.#refuse(path, rule, source);
    }
    for (const key of metadataKeys) this.#slot(key);
    return {
      reads,
      holds: ({ expressionRecord }) => test(expressionRecord) ?? false,
    };
  }

  #slot(key: string): number {
    const slot = this.#slots.get(key) ?? this.#slots.size;
    this.#slots.set(key, slot);
    return slot;
  }
}

const conditionKinds = [
  "always",
  "recordType",
  "metadataMatch",
  "expression",
  "and",
  "or",
  "not",
] as const satisfies readonly (keyof ConditionMessage)[];
type ConditionKind = typeof conditionKinds[number];

/** The name of a field in a pipeline file, such as record_type for recordType. */
function nameOf(kind: ConditionKind): string {
  return kind.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function namesOf(kinds: readonly ConditionKind[]): string {
  return kinds.length === 0 ? "nothing" : kinds.map(nameOf).join(", ");
}

export function allOf(conditions: readonly Condition[]): Condition {
  return joined(conditions, false);
}

/** The first test whose result equals `isAny` decides, even if another one fails. */
function joined(conditions: readonly Condition[], isAny: boolean): Condition {
  const [decisive, neutral] = isAny ? [always, never] : [never, always];
  if (conditions.includes(decisive)) return decisive;
  const remaining = conditions.filter((condition) => condition !== neutral);
  if (remaining.length < 2) return remaining[0] ?? neutral;
  const tests = remaining.map(({ holds }) => holds);
  return {
    reads: union(remaining),
    holds: (record) => {
      let result: boolean | ExpressionFailure = !isAny;
      for (let i = 0; i < tests.length; i++) {
        const holds = tests[i]!(record);
        if (holds === isAny) return isAny;
        if (typeof result === "boolean") result = holds;
      }
      return result;
    },
  };
}

/** A failure stays a failure. */
function negated(condition: Condition): Condition {
  if (condition === always) return never;
  if (condition === never) return always;
  const { reads, holds } = condition;
  return {
    reads,
    holds: (record) => {
      const result = holds(record);
      return typeof result === "boolean" ? !result : result;
    },
  };
}

function union(conditions: readonly Condition[]): ReadonlySet<RecordField> {
  return new Set(conditions.flatMap(({ reads }) => [...reads]));
}
