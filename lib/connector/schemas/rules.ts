// Pure
/**
 * The rules of a data contract in Confluent's registry. Its clients run them, and the broker does not.
 * Conveyor runs none, so it must refuse a rule or report it.
 */
import { quote } from "../../base/errors.ts";

export interface Rule {
  readonly name: string;
  readonly type: string;
  /** A `domain` rule works on fields, an `encoding` rule on bytes, and a `migration` rule between versions. */
  readonly phase: typeof phases[number];
  readonly isCondition: boolean;
  readonly mode: string;
}

export interface RuleVerdict {
  /** Follows the name of the schema. */
  readonly refusal: string | undefined;
  readonly warnings: readonly string[];
}

const phases = ["domain", "encoding", "migration"] as const;

/** The rules of a `ruleSet` that a client must run, unless the user has named them. */
export function rulesIn(
  ruleSet: unknown,
  ignored: readonly string[] = [],
): readonly Rule[] {
  const set = Object(ruleSet);
  if (!["ALL", "CLIENT"].includes(set.enableAt ?? "ALL")) return [];
  return phases.flatMap((phase) =>
    [set[`${phase}Rules`] ?? []].flat().map(Object)
      .filter(({ name, disabled }) => !disabled && !ignored.includes(name))
      .map(({ name, type, kind, mode }) => ({
        name: `${name}`,
        type: `${type}`,
        phase,
        isCondition: kind === "CONDITION",
        mode: mode ?? (phase === "migration" ? "UPDOWN" : "WRITEREAD"),
      }))
  );
}

/** Readers expect that a writer has run each transformation, such as the encryption of a field. */
export function writeVerdict(rules: readonly Rule[]): RuleVerdict {
  const own = rules.filter(({ mode }) => mode.startsWith("WRITE"));
  const refused = own.find(({ isCondition }) => !isCondition);
  return {
    refusal: refused &&
      sentence(refused, "a sink would write the values unchanged"),
    warnings: own.filter(({ isCondition }) => isCondition)
      .map((rule) => sentence(rule, "the sink does not check records by it")),
  };
}

/** `hasReaderSchema` is true if the source gives all records the form of one version. */
export function readVerdict(
  rules: readonly Rule[],
  hasReaderSchema: boolean,
): RuleVerdict {
  const own = rules.filter(({ phase, mode }) =>
    phase === "migration" ? hasReaderSchema : mode.endsWith("READ")
  );
  const refused = own.find(({ phase, isCondition }) =>
    phase === "encoding" && !isCondition
  );
  return {
    refusal: refused && sentence(refused, "a source cannot decode the bytes"),
    warnings: own.filter((rule) => rule !== refused).map((rule) =>
      sentence(
        rule,
        rule.isCondition
          ? "the source does not check messages by it"
          : rule.phase === "migration"
          ? "messages of other versions are not migrated, and their fields can get defaults"
          : "values arrive as they are stored, which can be encrypted",
      )
    ),
  };
}

function sentence({ name, type }: Rule, result: string): string {
  return `has the rule ${quote(name)} of the type ${
    quote(type)
  }, which Conveyor cannot run: ${result}. To accept that, add the rule to "registry.ignore_rules"`;
}
