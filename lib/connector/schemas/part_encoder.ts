/** Finds the schema for the keys or the values of a sink, and keeps up with the latest version. */
import { systemClock } from "../../base/clock.ts";
import { viewOf } from "../../data/byte_writer.ts";
import { SchemaCells } from "../../formats/cells/schema_cells.ts";
import {
  type Encode,
  messageFormat,
  type Schema,
} from "../../formats/message_codec.ts";
import type { StageContext } from "../contract.ts";
import { latestSchemaAgeMs } from "./limits.ts";
import { localSchema, usable } from "./local_schema.ts";
import { isLocal, type SchemaChoice } from "./options.ts";
import { frameBytes } from "./part_decoder.ts";
import type { Registry } from "./registry.ts";

export class PartEncoder {
  readonly #choice: SchemaChoice & { readonly subject: string };
  readonly #registry: Registry | undefined;
  readonly #stage: StageContext;
  #current: { readonly id: number; readonly encode: Encode } | undefined;
  #expiresMs = 0;

  constructor(
    choice: SchemaChoice & { readonly subject: string },
    registry: Registry | undefined,
    stage: StageContext,
  ) {
    this.#choice = choice;
    this.#registry = registry;
    this.#stage = stage;
  }

  /** Throws if the sink could not write with this schema. It registers nothing. */
  check(): Promise<void> {
    const choice = this.#choice;
    return usable(choice, async () => {
      if (!isLocal(choice)) return await this.#load();
      const schema = await localSchema(choice, this.#stage);
      await this.#encoderOf(schema);
      await this.#registry?.requireCompatible(choice.subject, schema);
    });
  }

  /** If the registry is down, the schema that was found last stays in use. */
  async current(): Promise<Encode> {
    if (!this.#current) await this.#load();
    else if (
      this.#followsLatest && systemClock.monotonicMs() > this.#expiresMs
    ) {
      this.#expiresMs = systemClock.monotonicMs() + latestSchemaAgeMs;
      await this.#load().catch((error) =>
        this.#stage.log.warn("Latest schema not loaded", { error })
      );
    }
    return this.#current!.encode;
  }

  /** Asks the registry before a record is refused. Returns true if the schema has changed. */
  async renew(used: Encode): Promise<boolean> {
    if (this.#followsLatest) await this.#load();
    return this.#current!.encode !== used;
  }

  get #followsLatest(): boolean {
    return !isLocal(this.#choice) && this.#choice.version === undefined;
  }

  #load(): Promise<void> {
    const choice = this.#choice, registry = this.#registry;
    const { subject, version } = choice;
    return usable(choice, async () => {
      if (isLocal(choice)) {
        const schema = await localSchema(choice, this.#stage);
        const encode = await this.#encoderOf(schema);
        const id = await registry?.register(subject, schema) ?? -1;
        this.#current = { id, encode: registry ? framed(id, encode) : encode };
        return;
      }
      const { id, schema } = await registry!.bySubject(subject, version);
      this.#expiresMs = systemClock.monotonicMs() + latestSchemaAgeMs;
      if (id === this.#current?.id) return;
      this.#current = { id, encode: framed(id, await this.#encoderOf(schema)) };
    });
  }

  async #encoderOf(schema: Schema): Promise<Encode> {
    const format = await messageFormat(schema.type);
    const options = {
      isFramed: this.#registry !== undefined,
      message: this.#choice.message,
    };
    const encode = await format.encoder(schema, options);
    const columns = new SchemaCells(format.columns(schema, options));
    return (json, out, cells) =>
      encode(cells ? columns.read(json, cells) : json, out);
  }
}

/** Puts Confluent's framing before each message. */
export function framed(id: number, encode: Encode): Encode {
  const frame = new Uint8Array(frameBytes);
  viewOf(frame).setInt32(1, id);
  return (json, out, cells) => encode(json, out.raw(frame), cells);
}
