/**
 * Remembers the fields that functions have added to the messages of each topic. An earlier message cannot tell them
 * from columns that were dropped or excluded, and those must not come back.
 */
import type { StageMemory } from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";

/** The names of a topic's computed fields that a mirror remembers. Further fields are written, but not remembered. */
const kafkaMirrorFieldsBytesMax = 16 * 1024;

export class FunctionFields {
  readonly #memory: StageMemory | undefined;
  readonly #byTopic = new Map<string, readonly string[]>();

  constructor(memory: StageMemory | undefined) {
    this.#memory = memory;
  }

  /** Another router may have written. */
  forget(): void {
    this.#byTopic.clear();
  }

  async of(topic: string): Promise<readonly string[]> {
    return this.#byTopic.get(topic) ?? await this.#load(topic);
  }

  async add(topic: string, field: string): Promise<void> {
    const known = await this.of(topic);
    if (known.includes(field)) return;
    const fields = [...known, field];
    const text = JSON.stringify(fields);
    if (new TextEncoder().encode(text).length > kafkaMirrorFieldsBytesMax) {
      return;
    }
    await this.#memory?.save(storedName(topic), text);
    this.#byTopic.set(topic, fields);
  }

  async #load(topic: string): Promise<readonly string[]> {
    const fields = JSON.parse(
      await this.#memory?.load(storedName(topic)) || "[]",
    );
    this.#byTopic.set(topic, fields);
    return fields;
  }
}

/** The stored form is a JSON list of names. Later versions must read it. */
function storedName(topic: string): string {
  return `fields-${digest([topic]).slice(0, 16)}`;
}
