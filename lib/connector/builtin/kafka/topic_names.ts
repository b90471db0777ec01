/** The names of topics, the patterns of a source, and the template of a sink. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import {
  fieldNamed,
  fieldText,
  type RecordField,
} from "../../../data/field.ts";
import { textPattern } from "../../../records/pipeline/text_pattern.ts";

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

const placeholder = /\{\{([^{}]*)\}\}/g;

/** True if the text is a name, with or without placeholders. */
export function isTemplate(text: string): boolean {
  return isTopic(text.replace(placeholder, "_"));
}

export function placeholdersIn(template: string): string[] {
  return Array.from(template.matchAll(placeholder), ([, name]) => name!);
}

/**
 * Gives the topic of a record, or throws InvalidArgument. Undefined unless the template has placeholders,
 * and all of them are parts of a record.
 */
export function topicField(template: string): RecordField | undefined {
  const names = placeholdersIn(template), fields = names.map(fieldNamed);
  if (fields.length === 0 || fields.includes(undefined)) return undefined;
  const texts = template.split(placeholder).filter((_, n) => n % 2 === 0);
  return (batch, i) => {
    let topic = texts[0]!;
    for (let n = 0; n < fields.length; n++) {
      const value = fieldText(fields[n]!(batch, i));
      if (!value) throw refusal(`needs "${names[n]}", which the record lacks`);
      topic += value + texts[n + 1];
    }
    if (isTopic(topic)) return topic;
    throw refusal(`${topicRule}, found ${quote(topic)}`);
  };
}

function refusal(words: string): Error {
  return new ConveyorError(Code.InvalidArgument, `The topic ${words}`);
}
