// Pure
/**
 * The rules of a data contract in Confluent's registry. Its clients run them, and the broker does not.
 * Conveyor runs none, so `apply` refuses each rule that the user has not named.
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";

export interface Rule {
  readonly name: string;
  readonly type: string;
  /** A `domain` rule works on fields, an `encoding` rule on bytes, and a `migration` rule between versions. */
  readonly phase: typeof phases[number];
  readonly isCondition: boolean;
  readonly mode: string;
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

export function writeRules(rules: readonly Rule[]): readonly Rule[] {
  return rules.filter(({ mode }) => mode.startsWith("WRITE"));
}

/** `migrates` is true if the source gives messages the form of another version. */
export function readRules(
  rules: readonly Rule[],
  migrates: boolean,
): readonly Rule[] {
  return rules.filter(({ phase, mode }) =>
    phase === "migration" ? migrates : mode.endsWith("READ")
  );
}

/** Only such a rule stops a stage that runs. Without a condition, each value is still right. */
export function changesData({ isCondition }: Rule): boolean {
  return !isCondition;
}

/** Throws FailedPrecondition if there is a rule. `owner` names its subject or its schema. */
export function refuseRules(owner: string, [rule]: readonly Rule[]): void {
  if (!rule) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `${owner} has the rule ${quote(rule.name)} of the type ${
      quote(rule.type)
    }, which Conveyor cannot run: ${
      resultWithout(rule)
    }. To accept that, add the rule to "registry.ignore_rules"`,
  );
}

function resultWithout({ isCondition, phase }: Rule): string {
  if (isCondition) return "no record would be checked by it";
  return phase === "migration"
    ? "the fields of other versions could get defaults"
    : "values would pass unchanged, neither encrypted nor decrypted";
}
