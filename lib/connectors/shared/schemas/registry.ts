/**
 * A client of Confluent's interface for schema registries. It throws Unavailable or FailedPrecondition,
 * so no fault of the registry is blamed on a record.
 *
 * A subject such as `:.prod:orders-value` is in a context. Each context has its own ids and references.
 */
import { Code, ConveyorError, hasCode, quote } from "../../../base/errors.ts";
import { type Schema, schemaTypes } from "../formats/message_codec.ts";
import { InvalidSchema } from "../formats/misfit.ts";
import { schemaReferencesMax } from "./limits.ts";
import type { RegistryOptions } from "./options.ts";
import {
  type Entry,
  entryOf,
  type Reference,
  refusal,
  RegistryRequests,
} from "./registry_requests.ts";
import { type Rule, rulesIn } from "./rules.ts";

export interface Contract {
  readonly schema: Schema;
  readonly rules: readonly Rule[];
}

export interface Registered extends Contract {
  readonly id: number;
}

/** The id of a schema in its context, or its GUID. */
export type SchemaId = number | string;

export class UnknownSchema extends InvalidSchema {}

export class Registry implements Disposable {
  readonly #requests: RegistryRequests;
  readonly #ignoredRules: readonly string[] | undefined;

  constructor(options: RegistryOptions) {
    this.#requests = new RegistryRequests(options);
    this.#ignoredRules = options.ignore_rules;
  }

  /** Aborts when the registry is closed. */
  get signal(): AbortSignal {
    return this.#requests.signal;
  }

  /** Throws unless a registry answers and accepts the login. It may refuse to list its subjects. */
  async check(): Promise<void> {
    const answer = await this.#requests.send("subjects", { answerBytesMax: 1 });
    if (!answer.ok && answer.status !== 403) throw refusal(answer);
  }

  /** `subject` leads to the context. Throws UnknownSchema, or InvalidSchema if a reference is missing. */
  async byId(id: SchemaId, subject = ""): Promise<Contract> {
    const entry = await this.#entryById(id, subject);
    if (entry) return await this.#contractOf(entry, subject);
    throw new UnknownSchema("the registry does not have it");
  }

  async bySubject(subject: string, version?: number): Promise<Registered> {
    const path = pathOf(subject, version ?? "latest");
    const entry = await this.#requests.ask(path, "id");
    if (entry) {
      return { id: entry.id!, ...await this.#contractOf(entry, subject) };
    }
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The schema registry has no ${
        version ? `version ${version} of the ` : ""
      }subject ${quote(subject)}: register it, or give the schema as "file"`,
    );
  }

  /** The rules of the latest version, if the login may read it. */
  async latestRules(subject: string): Promise<readonly Rule[]> {
    const entry = await this.#requests.tryAsk(pathOf(subject, "latest"));
    return this.#rulesIn(entry?.ruleSet);
  }

  /** The subjects that the registry has associated with a topic, each with the id of its Kafka cluster. */
  async associations(
    topic: string,
    part: string,
  ): Promise<readonly { subject: string; resourceNamespace?: string }[]> {
    const found = await this.#requests.tryAsk(
      `associations/resources/-/${
        encodeURIComponent(topic)
      }?resourceType=topic&associationType=${part}`,
    );
    return Array.isArray(found)
      ? found.filter((each) => typeof each?.subject === "string")
      : [];
  }

  /** Each reference gets a subject with its own name, as Confluent's clients do it. */
  async register(subject: string, schema: Schema): Promise<Registered> {
    const { entry } = await this.#register(subject, schema, new Map());
    // The registry adds the rules of the previous version and of its settings.
    const stored = entry.schema === undefined
      ? await this.#requests.tryAsk(idPath(entry.id!, subject))
      : entry;
    const ruleSet = stored?.ruleSet ?? entry.ruleSet;
    return { id: entry.id!, schema, rules: this.#rulesIn(ruleSet) };
  }

  /** Throws if `register` would be refused, and returns the rules that it would find. It changes nothing. */
  async tryRegister(subject: string, schema: Schema): Promise<readonly Rule[]> {
    const body = await this.#knownBody(subject, schema);
    const known = body && await this.#find(subject, body);
    if (known) return this.#rulesIn(known.ruleSet);
    if (body) await this.#requireCompatible(subject, body);
    await this.#requireWritable(subject);
    const config = await this.#setting("config", subject);
    return [
      ...await this.latestRules(subject),
      ...this.#rulesIn(config?.defaultRuleSet),
      ...this.#rulesIn(config?.overrideRuleSet),
    ];
  }

  /** The mode of the subject, or of the whole registry, if it takes no new schemas. */
  async closedMode(subject?: string): Promise<string | undefined> {
    const { mode = "" } = await this.#setting("mode", subject) ?? {};
    return /^(READONLY|IMPORT)/.test(mode) ? mode : undefined;
  }

  close(): void {
    this.#requests.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** With a subject, the registry also searches its other contexts. But the id can be of another subject. */
  async #entryById(id: SchemaId, subject: string): Promise<Entry | undefined> {
    const ask = (path: string) => this.#requests.ask(path, "schema");
    if (typeof id === "string") return await ask(`schemas/guids/${id}`);
    const context = contextOf(subject);
    const own = subject !== context &&
      await ask(idPath(id, subject)).catch((error) => {
        if (!hasCode(error, Code.FailedPrecondition)) throw error;
      });
    return own || await ask(idPath(id, context));
  }

  async #contractOf(entry: Entry, subject: string): Promise<Contract> {
    const schema = await this.#withReferences(entry, subject, new Map());
    return { schema, rules: this.#rulesIn(entry.ruleSet) };
  }

  #rulesIn(ruleSet: unknown): readonly Rule[] {
    return rulesIn(ruleSet, this.#ignoredRules);
  }

  async #withReferences(
    { schema: text, schemaType, references: all, subject: own }: Entry,
    asked: string,
    known: Map<string, Schema | undefined>,
  ): Promise<Schema> {
    const name = schemaType?.toLowerCase() ?? "avro";
    const type = schemaTypes.find((each) => each === name);
    if (!type || typeof text !== "string") {
      throw new InvalidSchema(`it has the type ${quote(schemaType)}`);
    }
    const references = new Map<string, Schema>();
    for (const { name, subject: given, version } of all ?? []) {
      const subject = beside(beside(asked, own ?? ""), given);
      // A version that was deleted softly still serves the schemas that refer to it.
      const path = `${pathOf(subject, version)}?deleted=true`;
      if (!known.has(path)) {
        if (known.set(path, undefined).size > schemaReferencesMax) {
          throw new InvalidSchema(
            `it has over ${schemaReferencesMax} references`,
          );
        }
        const entry = await this.#requests.ask(path, "schema");
        known.set(
          path,
          entry && await this.#withReferences(entry, subject, known),
        );
      }
      const found = known.get(path);
      if (!found) {
        throw new InvalidSchema(
          `its reference to version ${version} of ${
            quote(subject)
          } is missing or circular`,
        );
      }
      references.set(name, found);
    }
    return { type, text, references };
  }

  async #register(
    subject: string,
    schema: Schema,
    done: Map<string, Reference>,
  ): Promise<{ readonly entry: Entry; readonly body: object }> {
    const references: Reference[] = [];
    for (const [name, each] of schema.references) {
      if (!done.has(name)) {
        const own = beside(subject, name);
        const { body } = await this.#register(own, each, done);
        const version = (await this.#find(own, body))?.version ?? -1;
        done.set(name, { name, subject: own, version });
      }
      references.push(done.get(name)!);
    }
    const body = bodyOf(schema, references);
    const answer = await this.#requests.send(`${pathOf(subject)}/versions`, {
      body,
    });
    // A login that may only read, or a registry that is read-only, can still have the schema.
    const entry = answer.ok ? entryOf(answer) : await this.#find(subject, body);
    if (Number.isInteger(entry?.id)) return { entry: entry!, body };
    throw answer.status === 409
      ? incompatible(subject, refusal(answer).message)
      : refusal(answer);
  }

  /** The body that `register` would send. Undefined if a reference is not registered yet. */
  async #knownBody(
    subject: string,
    schema: Schema,
    versions = new Map<string, number>(),
  ): Promise<object | undefined> {
    const references: Reference[] = [];
    for (const [name, each] of schema.references) {
      const own = beside(subject, name);
      if (!versions.has(name)) {
        const body = await this.#knownBody(own, each, versions);
        const found = body && await this.#find(own, body);
        if (!found) {
          if (body) await this.#requireCompatible(own, body);
          return undefined;
        }
        versions.set(name, found.version ?? -1);
      }
      references.push({ name, subject: own, version: versions.get(name)! });
    }
    return bodyOf(schema, references);
  }

  /** Older registries compare with one version only. */
  async #requireCompatible(subject: string, body: object): Promise<void> {
    for (const versions of ["versions", "versions/latest"]) {
      const answer = await this.#requests.send(
        `compatibility/${pathOf(subject)}/${versions}?verbose=true`,
        { body, isOptional: true },
      );
      const { is_compatible, messages = [], error_code } = entryOf(answer);
      if (answer.status === 401 || error_code === invalidSchema) {
        throw refusal(answer);
      }
      if (is_compatible) return;
      if (is_compatible === false) {
        throw incompatible(subject, messages.join(" ").slice(0, 500));
      }
    }
  }

  /** The registry checks the right before the body, so an empty request is a safe test. */
  async #requireWritable(subject: string): Promise<void> {
    const mode = await this.closedMode(subject);
    const { status } = await this.#requests.send(
      `${pathOf(subject)}/versions`,
      { body: null, isOptional: true },
    );
    if (!mode && ![401, 403, 405].includes(status)) return;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot register the schema under the subject ${quote(subject)}: ${
        mode
          ? `the registry has the mode ${mode}`
          : `the registry refuses the login in "registry" with ${status}`
      }. Allow it, or register the schema in another way`,
    );
  }

  #setting(name: string, subject?: string): Promise<Entry | undefined> {
    return this.#requests.tryAsk(
      subject === undefined
        ? name
        : `${name}/${encodeURIComponent(subject)}?defaultToGlobal=true`,
    );
  }

  async #find(subject: string, body: object): Promise<Entry | undefined> {
    const answer = await this.#requests.send(pathOf(subject), { body });
    return answer.ok ? entryOf(answer) : undefined;
  }
}

const invalidSchema = 42201;

/** Such as `:.prod:`. Empty if the subject names none. */
function contextOf(subject: string): string {
  return /^:\.[^:]*:/.exec(subject)?.[0] ?? "";
}

/** Puts a subject that names no context into the context of `parent`. */
function beside(parent: string, subject: string): string {
  return contextOf(subject) ? subject : contextOf(parent) + subject;
}

function idPath(id: number, subject: string): string {
  return `schemas/ids/${id}${
    subject && `?subject=${encodeURIComponent(subject)}`
  }`;
}

function pathOf(subject: string, version?: number | "latest"): string {
  const path = `subjects/${encodeURIComponent(subject)}`;
  return version === undefined
    ? path
    : `${path}/versions/${encodeURIComponent(version)}`;
}

function bodyOf(
  { type, text }: Schema,
  references: readonly Reference[],
): object {
  return {
    schema: text,
    ...type !== "avro" && { schemaType: type.toUpperCase() },
    ...references.length > 0 && { references },
  };
}

function incompatible(subject: string, words: string): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `The schema is not compatible with the subject ${
      quote(subject)
    }: change the schema, or the subject's compatibility in the registry${
      words && `. ${words}`
    }`,
  );
}
