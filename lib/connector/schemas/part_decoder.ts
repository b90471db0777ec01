/** Decodes the keys or the values of messages, and remembers the schemas that they have named. */
import { systemClock } from "../../base/clock.ts";
import type { ByteWriter } from "../../data/byte_writer.ts";
import type { ByteReader } from "../../formats/byte_reader.ts";
import {
  type Decode,
  messageFormat,
  type Schema,
} from "../../formats/message_codec.ts";
import { InvalidSchema, Misfit } from "../../formats/misfit.ts";
import type { PipelineTypes, StageContext } from "../contract.ts";
import { schemaFaultAgeMs, schemasCachedMax } from "./limits.ts";
import { localSchema, usable } from "./local_schema.ts";
import { isLocal, type SchemaChoice } from "./options.ts";
import type { Registry } from "./registry.ts";

/** A zero, and the id of the schema in four bytes. */
export const frameBytes = 5;

export class PartDecoder {
  readonly #registry: Registry | undefined;
  /** The schema whose form all records get. */
  readonly #wanted: Schema | undefined;
  /** Set if messages have no framing. */
  readonly #only: Decode | undefined;
  readonly #known = new Map<number, Decode>();
  /** The ids without a usable schema. The registry can get them later. */
  readonly #faultTimesMs = new Map<number, number>();
  readonly #loading = new Map<number, Promise<void>>();
  /** Set for values, whose types the sinks can use. */
  readonly #types: PipelineTypes | undefined;

  private constructor(
    types: PipelineTypes | undefined,
    registry?: Registry,
    wanted?: Schema,
    only?: Decode,
  ) {
    this.#types = types;
    this.#registry = registry;
    this.#wanted = wanted;
    this.#only = only;
  }

  static open(
    choice: SchemaChoice,
    registry: Registry | undefined,
    stage: StageContext,
    types?: PipelineTypes,
  ): Promise<PartDecoder> {
    const { subject, version, message } = choice;
    return usable(choice, async () => {
      if (!isLocal(choice) && subject === undefined) {
        if (version === undefined) return new PartDecoder(types, registry);
        throw new Error('in a source, "version" needs "subject"');
      }
      const schema = isLocal(choice)
        ? await localSchema(choice, stage)
        : (await registry!.bySubject(subject!, version)).schema;
      const format = await messageFormat(schema.type);
      const decode = format.decoder(schema, { isFramed: false, message });
      const type = format.dataType?.(schema, { isFramed: !!registry, message });
      if (type) await types?.announce(type);
      const only = registry ? undefined : decode;
      return new PartDecoder(types, registry, schema, only);
    });
  }

  /**
   * Appends the JSON of all of `input`, and returns the name of its type. Returns a number if `load`
   * must first get the schema with that id. Throws a Misfit.
   */
  decode(input: ByteReader, out: ByteWriter): string | number {
    if (this.#only) return this.#only(input, out);
    const { at, end, view } = input;
    if (end - at < frameBytes || view.getUint8(at) !== 0) {
      throw new Misfit("does not begin with a zero and the id of a schema");
    }
    const id = view.getInt32(at + 1), decode = this.#known.get(id);
    input.at = at + frameBytes;
    return decode ? decode(input, out) : id;
  }

  /** Rejects only if the registry or the cluster is at fault. Partitions that need the same id share one request. */
  load(id: number): Promise<void> {
    const loading = this.#loading.get(id) ??
      this.#load(id).finally(() => this.#loading.delete(id));
    this.#loading.set(id, loading);
    return loading;
  }

  forgetOldFaults(): void {
    for (const [id, ms] of this.#faultTimesMs) {
      if (ms > systemClock.monotonicMs() - schemaFaultAgeMs) return;
      this.#forget(id);
    }
  }

  async #load(id: number): Promise<void> {
    const decode = await this.#decoderOf(id).catch((error): Decode => {
      if (!(error instanceof InvalidSchema)) throw error;
      this.#faultTimesMs.set(id, systemClock.monotonicMs());
      return () => {
        throw new Misfit(`needs the schema ${id}, but ${error.message}`);
      };
    });
    if (this.#known.size >= schemasCachedMax) {
      const [oldest] = this.#faultTimesMs.size > 0
        ? this.#faultTimesMs.keys()
        : this.#known.keys();
      this.#forget(oldest!);
    }
    this.#known.set(id, decode);
  }

  async #decoderOf(id: number): Promise<Decode> {
    if (id < 0) throw new InvalidSchema("no id is negative");
    const schema = await this.#registry!.byId(id), wanted = this.#wanted;
    if (wanted && wanted.type !== schema.type) {
      throw new InvalidSchema(`it is ${schema.type}, and not ${wanted.type}`);
    }
    const format = await messageFormat(schema.type);
    const decode = format.decoder(schema, { isFramed: true }, wanted);
    const type = !wanted && format.dataType?.(schema, { isFramed: true });
    if (type) await this.#types?.announce(type);
    return decode;
  }

  #forget(id: number): void {
    this.#known.delete(id);
    this.#faultTimesMs.delete(id);
  }
}
