/** The names of topics, the patterns of a source, and the template of a sink. */
import { textPattern } from "../../core/topology/text_pattern.ts";
import type { Naming } from "../shared/placeholders/record_names.ts";
import { interleaved } from "../shared/placeholders/template.ts";

export const topicRule = 'must have 1 to 249 letters, digits, ".", "_" and "-"';

export function isTopic(text: string): boolean {
  return /^[\w.-]{1,249}$/.test(text);
}

interface TopicChoice {
  readonly topic: string;
  readonly topics?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
}

/** True if a source with these options reads the topic. */
export function readsTopic(
  { topic, topics, exclude = [] }: TopicChoice,
  name: string,
): boolean {
  const isMatch = (pattern: string) => textPattern(pattern)(name);
  return topics
    ? topics.some(isMatch) && !exclude.some(isMatch)
    : name === topic;
}

export const topicNaming: Naming = {
  noun: "topic",
  compose: interleaved,
  brokenRule: (name) => isTopic(name) ? undefined : topicRule,
};
