/** Finds the schema for the keys or the values of a sink, and keeps up with the latest version. */
import { systemClock } from "../../../base/clock.ts";
import { SchemaCells } from "../formats/cells/schema_cells.ts";
import {
  type Encode,
  messageFormat,
  type Schema,
} from "../formats/message_codec.ts";
import type { StageContext } from "../contract/contract.ts";
import { framed } from "./framing.ts";
import { localSchema, usable } from "./local_schema.ts";
import { isLocal, mappingOf, type SchemaChoice } from "./options.ts";
import type { Registry } from "./registry.ts";
import { changesData, type Rule } from "./rules.ts";
import { checkWriteRules } from "./subjects.ts";

/** Age of the latest version of a subject in a sink. Then the next write asks for it again. */
const latestSchemaAgeMs = 60_000;

export class PartEncoder {
  readonly #choice: SchemaChoice;
  readonly #subject: () => Promise<string>;
  readonly #registry: Registry | undefined;
  readonly #stage: StageContext;
  #current: { readonly id: number; readonly encode: Encode } | undefined;
  #expiresMs = 0;

  constructor(
    choice: SchemaChoice,
    subject: () => Promise<string>,
    registry: Registry | undefined,
    stage: StageContext,
  ) {
    this.#choice = choice;
    this.#subject = subject;
    this.#registry = registry;
    this.#stage = stage;
  }

  /** Throws if the sink could not write with this schema. It registers nothing. */
  async check(): Promise<void> {
    const choice = this.#choice, registry = this.#registry;
    const local = isLocal(choice) && await localSchema(choice, this.#stage);
    if (local) await usable(choice, () => this.#encoderOf(local));
    if (!registry) return;
    const subject = await this.#subject();
    if (local) {
      return checkWriteRules(
        subject,
        await registry.tryRegister(subject, local),
      );
    }
    return await usable({ subject }, async () => {
      const { schema, rules } = await registry.bySubject(
        subject,
        choice.version,
      );
      await this.#encoderOf(schema);
      return checkWriteRules(subject, rules);
    });
  }

  /** If the registry is down, the schema that was found last stays in use. */
  async current(): Promise<Encode> {
    if (!this.#current) await this.#load();
    else if (
      this.#followsLatest && systemClock.monotonicMs() > this.#expiresMs
    ) {
      this.#expiresMs = systemClock.monotonicMs() + latestSchemaAgeMs;
      await this.#load().catch((error) => {
        if (!this.#current) throw error;
        this.#stage.log.warn("Latest schema not loaded", { error });
      });
    }
    return this.#current!.encode;
  }

  /** Asks the registry before a record is refused. Returns true if the schema has changed. */
  async renew(used: Encode): Promise<boolean> {
    if (this.#followsLatest) await this.#load();
    return this.#current?.encode !== used;
  }

  get #followsLatest(): boolean {
    return !isLocal(this.#choice) && this.#choice.version === undefined;
  }

  async #load(): Promise<void> {
    const choice = this.#choice, registry = this.#registry;
    const subject = await this.#subject();
    await usable({ ...choice, subject }, async () => {
      if (isLocal(choice)) {
        const schema = await localSchema(choice, this.#stage);
        const encode = await this.#encoderOf(schema);
        const { id = -1, rules = [] } =
          await registry?.register(subject, schema) ?? {};
        this.#obey(subject, rules);
        this.#current = { id, encode: registry ? framed(id, encode) : encode };
        return;
      }
      const { id, schema, rules } = await registry!.bySubject(
        subject,
        choice.version,
      );
      this.#expiresMs = systemClock.monotonicMs() + latestSchemaAgeMs;
      if (id === this.#current?.id) return;
      this.#obey(subject, rules);
      this.#current = { id, encode: framed(id, await this.#encoderOf(schema)) };
    });
  }

  /** If a new version encrypts a field, the sink must not go on with the old one. */
  #obey(subject: string, rules: readonly Rule[]): void {
    try {
      checkWriteRules(subject, rules.filter(changesData));
    } catch (error) {
      this.#current = undefined;
      throw error;
    }
  }

  async #encoderOf(given: Schema): Promise<Encode> {
    const schema = { ...given, mapping: mappingOf(this.#choice) };
    const format = await messageFormat(schema.type);
    const options = {
      isFramed: this.#registry !== undefined,
      message: this.#choice.message,
    };
    const encode = await format.encoder(schema, options);
    const columns = new SchemaCells(format.columns(schema, options));
    return (json, out, cells, names) =>
      encode(cells ? columns.read(json, cells) : json, out, undefined, names);
  }
}
