/** Decodes the keys or the values of messages, and remembers the schemas that they have named. */
import { systemClock } from "../../../base/clock.ts";
import { quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import { withKeptBase64 } from "../formats/base64_fields.ts";
import type { ByteReader, NoteSkipped } from "../formats/byte_reader.ts";
import {
  type CodecOptions,
  type Decode,
  messageFormat,
  type Schema,
} from "../formats/message_codec.ts";
import { InvalidSchema, Misfit } from "../formats/misfit.ts";
import type { PipelineTypes, StageContext } from "../contract/contract.ts";
import { readSchemaId } from "./framing.ts";
import { registryLagMs } from "./limits.ts";
import { localSchema, usable } from "./local_schema.ts";
import { isLocal, mappingOf, type SchemaChoice } from "./options.ts";
import {
  type Contract,
  type Registry,
  type SchemaId,
  UnknownSchema,
} from "./registry.ts";
import { changesData, readRules, refuseRules, type Rule } from "./rules.ts";
import { refuseSkipped, skippedFieldWarning } from "./skipped_fields.ts";
import type { SubjectOf } from "./subjects.ts";

/** Schemas that a source remembers for its keys, and for its values, counted for each topic. Then it forgets the oldest. */
const schemasCachedMax = 4_000;
/** Time that a source remembers that an id has no usable schema. Then it asks the registry again. */
const schemaFaultAgeMs = 1_000;
/** After a message has waited in vain for the registry, no message waits for this time. */
const registryLagPauseMs = 30_000;

export interface DecoderParts {
  readonly choice: SchemaChoice;
  readonly registry: Registry | undefined;
  readonly subjectOf: SubjectOf;
  readonly stage: StageContext;
  /** Set for values, whose types the sinks can use. */
  readonly types?: PipelineTypes | undefined;
  /** @default registryLagMs */
  readonly lagMs?: number | undefined;
}

export class PartDecoder {
  readonly #parts: DecoderParts;
  /** The schema whose form all records get. */
  #wanted: Contract | undefined;
  /** Set if messages have no framing. */
  #only: Decode | undefined;
  /** By id and topic, because the subject of a topic decides in which context an id counts. */
  readonly #known = new Map<string, Decode>();
  #latest: { id: SchemaId; topic: string; decode: Decode } | undefined;
  /** The ids without a usable schema. The registry can get them later. */
  readonly #faultTimesMs = new Map<string, number>();
  readonly #loading = new Map<string, Promise<void>>();
  /** Before this time, no message waits for an id that the registry lacks. */
  #patientAtMs = 0;
  readonly #noteSkipped: NoteSkipped;

  private constructor(parts: DecoderParts) {
    this.#parts = parts;
    const isChosen = isLocal(parts.choice) ||
      parts.choice.subject !== undefined;
    this.#noteSkipped = isChosen
      ? skippedFieldWarning(parts.stage.log)
      : refuseSkipped;
  }

  static open(parts: DecoderParts): Promise<PartDecoder> {
    const { choice, registry, stage } = parts;
    const { subject, version, message } = choice;
    const decoder = new PartDecoder(parts);
    return usable(choice, async () => {
      if (!isLocal(choice) && subject === undefined) {
        if (version === undefined) return decoder;
        throw new Error('in a source, "version" needs "subject"');
      }
      const given = isLocal(choice)
        ? { schema: await localSchema(choice, stage), rules: [] }
        : await registry!.bySubject(subject!, version);
      const options = { isFramed: !!registry, message };
      const schema = await decoder.#announced(given.schema, options);
      const format = await messageFormat(schema.type);
      const decode = await format.decoder(schema, {
        isFramed: false,
        message,
        noteSkipped: decoder.#noteSkipped,
      });
      decoder.#wanted = { schema, rules: given.rules };
      if (!registry) decoder.#only = decode;
      return decoder;
    });
  }

  get isFramed(): boolean {
    return !this.#only;
  }

  /** For `apply`. Throws FailedPrecondition if the latest schema of this topic has a rule for readers. */
  async check(topic: string): Promise<void> {
    const { registry, subjectOf } = this.#parts;
    const subject = await subjectOf(topic);
    const latest = subject && await registry?.latestRules(subject) || [];
    const rules = this.#rulesFor(latest, this.#wanted !== undefined);
    refuseRules(`The subject ${quote(subject)}`, rules);
  }

  /**
   * Appends the JSON of all of `input`, and returns the name of its type. Returns a promise if it must
   * first get a schema, which rejects only if the registry, a rule or the cluster is at fault. Throws a Misfit.
   */
  decode(
    input: ByteReader,
    out: ByteWriter,
    topic: string,
    noteBranches?: (text: string) => void,
  ): string | Promise<void> {
    if (this.#only) return this.#only(input, out, noteBranches);
    const id = readSchemaId(input);
    if (this.#latest?.id !== id || this.#latest.topic !== topic) {
      const key = `${id} ${topic}`, decode = this.#known.get(key);
      if (!decode) return this.#sharedLoad(key, id, topic);
      this.#latest = { id, topic, decode };
    }
    return this.#latest.decode(input, out, noteBranches);
  }

  forgetOldFaults(): void {
    for (const [key, ms] of this.#faultTimesMs) {
      if (ms > systemClock.monotonicMs() - schemaFaultAgeMs) return;
      this.#forget(key);
    }
  }

  /** Partitions that need the same id share one request. */
  #sharedLoad(key: string, id: SchemaId, topic: string): Promise<void> {
    const loading = this.#loading.get(key) ??
      this.#load(key, id, topic).finally(() => this.#loading.delete(key));
    this.#loading.set(key, loading);
    return loading;
  }

  async #load(key: string, id: SchemaId, topic: string): Promise<void> {
    const decode = await this.#decoderOf(id, topic).catch((error): Decode => {
      if (!(error instanceof InvalidSchema)) throw error;
      this.#faultTimesMs.set(key, systemClock.monotonicMs());
      const name = typeof id === "string" ? `with the GUID ${id}` : id;
      return () => {
        throw new Misfit(`needs the schema ${name}, but ${error.message}`);
      };
    });
    if (this.#known.size >= schemasCachedMax) {
      const [oldest] = this.#faultTimesMs.size > 0
        ? this.#faultTimesMs.keys()
        : this.#known.keys();
      this.#forget(oldest!);
    }
    this.#known.set(key, decode);
  }

  async #decoderOf(id: SchemaId, topic: string): Promise<Decode> {
    if (Number(id) < 0) throw new InvalidSchema("no id is negative");
    const subject = await this.#parts.subjectOf(topic);
    const written = await this.#awaited(id, subject);
    const { type } = written.schema, wanted = this.#wanted?.schema;
    if (wanted && wanted.type !== type) {
      throw new InvalidSchema(`it is ${type}, and not ${wanted.type}`);
    }
    const migrates = !!wanted && wanted.text !== written.schema.text;
    // The messages wait, because a replay would not decode them again.
    refuseRules(
      `The schema ${id}`,
      this.#rulesFor(written.rules, migrates).filter(changesData),
    );
    const schema = wanted
      ? { ...written.schema, mapping: wanted.mapping }
      : await this.#announced(written.schema, { isFramed: true });
    const format = await messageFormat(type);
    const options = { isFramed: true, noteSkipped: this.#noteSkipped };
    return format.decoder(schema, options, wanted);
  }

  #rulesFor(written: readonly Rule[], migrates: boolean): readonly Rule[] {
    const wanted = this.#wanted?.rules
      .filter(({ phase }) => phase !== "encoding");
    return readRules([...written, ...wanted ?? []], migrates);
  }

  /** A node of the registry can learn a new id after its first message. Wrong ids must not stall the source. */
  async #awaited(id: SchemaId, subject: string): Promise<Contract> {
    const { registry, lagMs = registryLagMs } = this.#parts;
    const startMs = systemClock.monotonicMs();
    for (;;) {
      try {
        return await registry!.byId(id, subject);
      } catch (error) {
        if (!(error instanceof UnknownSchema)) throw error;
        const nowMs = systemClock.monotonicMs();
        if (startMs < this.#patientAtMs) throw error;
        if (nowMs - startMs >= lagMs) {
          this.#patientAtMs = nowMs + registryLagPauseMs;
          throw error;
        }
        await pause(lagMs / 20, registry!.signal);
      }
    }
  }

  /** Gives the schema its mapping, and tells the sinks the type of its records. */
  async #announced(given: Schema, options: CodecOptions): Promise<Schema> {
    const { choice, types } = this.#parts;
    const { dataType } = await messageFormat(given.type);
    const mapped = { ...given, mapping: mappingOf(choice) };
    if (!dataType) return mapped;
    const schema = await withKeptBase64(
      mapped,
      (each) => dataType(each, options),
      () => types?.load().then(({ atSource }) => atSource),
    );
    await types?.announce(dataType(schema, options));
    return schema;
  }

  #forget(key: string): void {
    this.#known.delete(key);
    this.#faultTimesMs.delete(key);
    this.#latest = undefined;
  }
}
