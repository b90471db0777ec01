/**
 * A client of Confluent's interface for schema registries. It throws Unavailable or FailedPrecondition,
 * so no fault of the registry is blamed on a record.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { type Schema, schemaTypes } from "../../formats/message_codec.ts";
import { InvalidSchema } from "../../formats/misfit.ts";
import {
  type Answer,
  answerError,
  isTemporary,
  membersOf,
} from "../http/http_answer.ts";
import { HttpClient, urlBelow } from "../http/http_client.ts";
import {
  registryRequestMs,
  schemaBytesMax,
  schemaReferencesMax,
} from "./limits.ts";
import type { RegistryOptions } from "./options.ts";

export interface Registered {
  readonly id: number;
  readonly schema: Schema;
}

/** The parts of the registry's answers. */
interface Entry {
  readonly id?: number;
  readonly version?: number;
  readonly schema?: string;
  readonly schemaType?: string;
  readonly references?: readonly Reference[] | null;
  readonly is_compatible?: boolean;
  readonly messages?: readonly string[];
  readonly error_code?: number;
  readonly message?: string;
}

interface Reference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

const mediaType = "application/vnd.schemaregistry.v1+json";

export class Registry implements Disposable {
  readonly #url: string;
  readonly #client: HttpClient;
  readonly #closing = new AbortController();

  constructor(options: RegistryOptions) {
    this.#url = options.url;
    this.#client = new HttpClient(options);
  }

  /** Throws unless a registry answers and accepts the login. It may refuse to list its subjects. */
  async check(): Promise<void> {
    const answer = await this.#send("subjects", undefined, 1);
    if (!answer.ok && answer.status !== 403) throw refusal(answer);
  }

  /** Throws InvalidSchema if the registry does not have the id, or a reference of its schema. */
  async byId(id: number): Promise<Schema> {
    const entry = await this.#ask(`schemas/ids/${id}`, "schema");
    if (entry) return await this.#withReferences(entry, new Map());
    throw new InvalidSchema("the registry does not have it");
  }

  async bySubject(subject: string, version?: number): Promise<Registered> {
    const entry = await this.#ask(pathOf(subject, version ?? "latest"), "id");
    if (entry) {
      const schema = await this.#withReferences(entry, new Map());
      return { id: entry.id!, schema };
    }
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The schema registry has no ${
        version ? `version ${version} of the ` : ""
      }subject ${quote(subject)}: register it, or give the schema as "file"`,
    );
  }

  /** Returns the id. Each reference gets a subject with its own name, as Confluent's clients do it. */
  async register(subject: string, schema: Schema): Promise<number> {
    return (await this.#register(subject, schema, new Map())).id;
  }

  /** Throws if `register` would be refused for the subject's earlier versions. It changes nothing. */
  async requireCompatible(subject: string, schema: Schema): Promise<void> {
    if (schema.references.size > 0) return;
    const body = bodyOf(schema, []);
    const answer = await this.#send(
      `compatibility/${pathOf(subject, "latest")}?verbose=true`,
      body,
    );
    if (answer.status === 401) throw refusal(answer);
    const { is_compatible, messages = [] } = entryOf(answer);
    if (is_compatible !== false || await this.#find(subject, body)) return;
    throw incompatible(subject, messages.join(" ").slice(0, 500));
  }

  close(): void {
    this.#closing.abort();
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #withReferences(
    { schema: text, schemaType, references: all }: Entry,
    known: Map<string, Schema | undefined>,
  ): Promise<Schema> {
    const name = schemaType?.toLowerCase() ?? "avro";
    const type = schemaTypes.find((each) => each === name);
    if (!type || typeof text !== "string") {
      throw new InvalidSchema(`it has the type ${quote(schemaType)}`);
    }
    const references = new Map<string, Schema>();
    for (const { name, subject, version } of all ?? []) {
      // A version that was deleted softly still serves the schemas that refer to it.
      const path = `${pathOf(subject, version)}?deleted=true`;
      if (!known.has(path)) {
        if (known.set(path, undefined).size > schemaReferencesMax) {
          throw new InvalidSchema(
            `it has over ${schemaReferencesMax} references`,
          );
        }
        const entry = await this.#ask(path, "schema");
        known.set(path, entry && await this.#withReferences(entry, known));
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
  ): Promise<{ readonly id: number; readonly body: object }> {
    const references: Reference[] = [];
    for (const [name, each] of schema.references) {
      if (!done.has(name)) {
        const { body } = await this.#register(name, each, done);
        const version = (await this.#find(name, body))?.version ?? -1;
        done.set(name, { name, subject: name, version });
      }
      references.push(done.get(name)!);
    }
    const body = bodyOf(schema, references);
    const answer = await this.#send(`${pathOf(subject)}/versions`, body);
    // A login that may only read, or a registry that is read-only, can still have the schema.
    const { id } = answer.ok
      ? entryOf(answer)
      : await this.#find(subject, body) ?? {};
    if (Number.isInteger(id)) return { id: id!, body };
    throw answer.status === 409
      ? incompatible(subject, refusal(answer).message)
      : refusal(answer);
  }

  async #find(subject: string, body: object): Promise<Entry | undefined> {
    const answer = await this.#send(pathOf(subject), body);
    return answer.ok ? entryOf(answer) : undefined;
  }

  /** Undefined if the registry itself says that it has no such entry. Another 404 means a wrong URL. */
  async #ask(path: string, needed: keyof Entry): Promise<Entry | undefined> {
    const answer = await this.#send(path), entry = entryOf(answer);
    if (answer.ok && entry[needed] !== undefined) return entry;
    if (answer.status === 404 && /^404\d\d$/.test(`${entry.error_code}`)) {
      return undefined;
    }
    throw refusal(answer);
  }

  async #send(
    pathAndQuery: string,
    body?: object,
    answerBytesMax = 2 * schemaBytesMax,
  ): Promise<Answer> {
    const [path = "", query] = pathAndQuery.split("?");
    const url = urlBelow(this.#url, path);
    if (query) url.search += `${url.search && "&"}${query}`;
    try {
      const answer = await this.#client.send(url, {
        ...body && {
          method: "POST",
          body: new TextEncoder().encode(JSON.stringify(body)),
        },
        headers: {
          accept: `${mediaType}, application/json`,
          ...body && { "content-type": mediaType },
        },
        answerBytesMax,
        signal: this.#closing.signal,
        deadlineMs: systemClock.monotonicMs() + registryRequestMs,
      });
      if (!isTemporary(answer.status)) return answer;
      throw answerError(answer, Code.Unavailable, entryOf(answer).message);
    } catch (error) {
      if (!(error instanceof ConveyorError)) throw error;
      const { code, message } = error;
      throw new ConveyorError(
        code === Code.FailedPrecondition ? code : Code.Unavailable,
        `Cannot use the schema registry: ${message}`,
      );
    }
  }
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

const entryOf: (answer: Answer) => Entry = membersOf;

function refusal(answer: Answer): ConveyorError {
  const { message } = answerError(answer, undefined, entryOf(answer).message);
  const wayOut = answer.status === 401 || answer.status === 403
    ? '. Check the login in "registry"'
    : answer.ok || answer.status === 404
    ? '. Check "registry.url"; for Apicurio it ends with /apis/ccompat/v6 or v7'
    : "";
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use the schema registry: ${message}${wayOut}`,
  );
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
