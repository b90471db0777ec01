/** Turns the JSON of a mirror's messages into Avro with Confluent's framing, and back. */
import { messageOf } from "../../../base/errors.ts";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";
import { avroReader, type Read } from "../../shared/formats/avro/decoder.ts";
import { writeAvro } from "../../shared/formats/avro/encoder.ts";
import { ByteReader } from "../../shared/formats/byte_reader.ts";
import type { Encode } from "../../shared/formats/message_codec.ts";
import { InvalidSchema, Misfit } from "../../shared/formats/misfit.ts";
import { exactJson } from "../../shared/formats/typed_values.ts";
import { MalformedChange } from "../../shared/mirror/changes/rows.ts";
import { mirrorStop, startOver } from "../../shared/mirror/stops.ts";
import { frameBytes, framed } from "../../shared/schemas/framing.ts";
import { Registry } from "../../shared/schemas/registry.ts";
import { changesData } from "../../shared/schemas/rules.ts";
import { checkWriteRules } from "../../shared/schemas/subjects.ts";
import type { SinkOptions } from "../definition.ts";
import {
  keySchema,
  plainConvert,
  typeOfText,
  valueSchema,
} from "./avro_schemas.ts";

/** Topics whose schemas a mirror registers at the same time. Further topics take the next step. */
const kafkaMirrorSchemasAtOnce = 16;

/** Each function replaces the JSON in its writer. It throws MalformedChange. */
export interface TableEncoders {
  readonly key: ((json: ByteWriter) => void) | undefined;
  readonly value: (json: ByteWriter) => void;
}

/** Lives as long as a session of the mirror. */
export class AvroMessages {
  readonly convertOf: typeof plainConvert = plainConvert;
  readonly hasKeys: boolean;
  readonly #hasEnvelope: boolean;
  readonly #registry: Registry;
  /** By subject, the schemas that the table has had. */
  readonly #encoders = new Map<string, Map<string, Encode>>();
  /** The topics for which a registration has begun. */
  readonly #begun = new Set<string>();
  readonly #readers = new Map<number, Read>();

  constructor({ registry, key_schema, envelope }: SinkOptions) {
    this.#registry = new Registry(registry!);
    this.hasKeys = key_schema !== undefined;
    this.#hasEnvelope = envelope !== "none";
  }

  /**
   * Registers the schemas that are new. A registry takes one subject a request, so the first schemas of the next
   * topics are registered at the same time. If that fails, it is tried again at the turn of their table.
   */
  async encodersOf(
    topic: string,
    table: SourceTable,
    ahead: Iterable<readonly [topic: string, SourceTable]> = [],
  ): Promise<TableEncoders> {
    const isNew = !this.#begun.has(topic);
    const all = [this.#encodersOf(topic, table)];
    for (const [other, its] of isNew ? ahead : []) {
      if (all.length >= kafkaMirrorSchemasAtOnce) break;
      if (!this.#begun.has(other)) all.push(this.#encodersOf(other, its));
    }
    await Promise.allSettled(all);
    return await all[0]!;
  }

  async #encodersOf(topic: string, table: SourceTable): Promise<TableEncoders> {
    this.#begun.add(topic);
    const value = valueSchema(topic, table, this.#hasEnvelope);
    return {
      key: this.hasKeys
        ? await this.#encoder(`${topic}-key`, keySchema(topic, table))
        : undefined,
      value: await this.#encoder(`${topic}-value`, value),
    };
  }

  /** The JSON of an earlier value. Undefined if it has no framing, so that no mirror wrote it. */
  async decoded(value: Uint8Array): Promise<Uint8Array | undefined> {
    if (value.length < frameBytes || value[0] !== 0) return undefined;
    const id = viewOf(value).getInt32(1), out = new ByteWriter();
    try {
      const read = this.#readers.get(id) ??
        avroReader(typeOfText((await this.#registry.byId(id)).schema.text));
      this.#readers.set(id, read);
      const input = new ByteReader(value.subarray(frameBytes));
      // A row can be larger than other messages may be, and the mirror has written this one.
      input.outMax = 8 * value.length + 2 ** 24;
      read(input, out, 0);
      return out.written;
    } catch (error) {
      if (!(error instanceof InvalidSchema || error instanceof Misfit)) {
        throw error;
      }
      throw mirrorStop(
        `The mirror needs an earlier message with the schema ${id}, but ${
          messageOf(error)
        }. Restore the registry. ${startOver}`,
      );
    }
  }

  close(): void {
    this.#registry.close();
  }

  async #encoder(
    subject: string,
    text: string,
  ): Promise<TableEncoders["value"]> {
    const known = this.#encoders.get(subject) ?? new Map<string, Encode>();
    this.#encoders.set(subject, known);
    if (!known.has(text)) {
      const schema = { type: "avro", text, references: new Map() } as const;
      const type = typeOfText(text);
      const { id, rules } = await this.#registry.register(subject, schema);
      checkWriteRules(subject, rules.filter(changesData));
      known.set(
        text,
        framed(id, (json, out) => writeAvro(type, exactJson(json), out)),
      );
    }
    const encode = known.get(text)!;
    return (out) => {
      const json = out.written.slice();
      out.length = 0;
      try {
        encode(json, out);
      } catch (error) {
        throw new MalformedChange(
          `it does not fit the schema of "${subject}": ${
            error instanceof Misfit ? error.sentence : messageOf(error)
          }`,
        );
      }
    };
  }
}
