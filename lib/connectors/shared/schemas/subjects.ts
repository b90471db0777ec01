/** Finds the subject of keys or values as Confluent's clients do, and acts on the rules of its schemas. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Registry } from "./registry.ts";
import { refuseRules, type Rule, writeRules } from "./rules.ts";

export type PartName = "key" | "value";

/** Resolves with the subject for the messages of a topic, or of what a connector has in its place. */
export type SubjectOf = (topic: string) => Promise<string>;

/** Only topics have associations, so only their connector has a `clusterId`. */
export function subjectFinder(
  part: PartName,
  given: string | undefined,
  registry: Registry | undefined,
  clusterId: (() => Promise<string>) | undefined,
): SubjectOf {
  return async (topic) => {
    if (given !== undefined || topic === "") return given ?? "";
    const all = clusterId && await registry?.associations(topic, part) || [];
    const cluster = all.length > 0 && await clusterId!();
    const own = all.filter(({ resourceNamespace = "-" }) =>
      resourceNamespace === cluster || resourceNamespace === "-"
    ).map(({ subject }) => subject);
    if (own.length <= 1) return own[0] ?? `${topic}-${part}`;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The schema registry has the subjects ${
        own.map((each) => quote(each)).join(" and ")
      } for the topic ${
        quote(topic)
      }: choose one with "${part}_schema.subject"`,
    );
  };
}

/** Throws FailedPrecondition if one of these rules is for writers. */
export function checkWriteRules(subject: string, rules: readonly Rule[]): void {
  refuseRules(`The subject ${quote(subject)}`, writeRules(rules));
}
