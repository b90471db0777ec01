/** Sends requests to a schema registry. It throws Unavailable or FailedPrecondition, and never blames a record. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import {
  type Answer,
  answerError,
  isTemporary,
  membersOf,
} from "../http/http_answer.ts";
import { HttpClient, urlBelow } from "../http/http_client.ts";
import { schemaBytesMax } from "./limits.ts";
import type { RegistryOptions } from "./options.ts";

/** Time for an answer of a schema registry. Then it counts as down. */
const registryRequestMs = 10_000;

/** The parts of the registry's answers. */
export interface Entry {
  readonly id?: number;
  readonly subject?: string | null;
  readonly version?: number;
  readonly schema?: string;
  readonly schemaType?: string;
  readonly references?: readonly Reference[] | null;
  readonly ruleSet?: unknown;
  readonly defaultRuleSet?: unknown;
  readonly overrideRuleSet?: unknown;
  readonly mode?: string;
  readonly is_compatible?: boolean;
  readonly messages?: readonly string[];
  readonly error_code?: number;
  readonly message?: string;
}

export interface Reference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

interface Sending {
  /** Makes it a POST. With null, the body is empty. */
  readonly body?: object | null;
  readonly answerBytesMax?: number;
  /** True for a request that only some registries know. The others can answer with 500 or 501. */
  readonly isOptional?: boolean;
}

const mediaType = "application/vnd.schemaregistry.v1+json";

export class RegistryRequests {
  readonly #url: string;
  readonly #client: HttpClient;
  readonly #closing = new AbortController();

  constructor(options: RegistryOptions) {
    this.#url = options.url;
    this.#client = new HttpClient(options);
  }

  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  /** Undefined if the registry itself says that it has no such entry. Another 404 means a wrong URL. */
  async ask(path: string, needed: keyof Entry): Promise<Entry | undefined> {
    const answer = await this.send(path), entry = entryOf(answer);
    if (answer.ok && entry[needed] !== undefined) return entry;
    if (answer.status === 404 && /^404\d\d$/.test(`${entry.error_code}`)) {
      return undefined;
    }
    throw refusal(answer);
  }

  /** Undefined also if the registry does not know the request, or the login may not send it. */
  async tryAsk(path: string): Promise<Entry | undefined> {
    const answer = await this.send(path, { isOptional: true });
    return answer.ok ? entryOf(answer) : undefined;
  }

  async send(
    pathAndQuery: string,
    { body, answerBytesMax = 2 * schemaBytesMax, isOptional }: Sending = {},
  ): Promise<Answer> {
    const [path = "", query] = pathAndQuery.split("?");
    const url = urlBelow(this.#url, path), isPost = body !== undefined;
    if (query) url.search += `${url.search && "&"}${query}`;
    try {
      const answer = await this.#client.send(url, {
        ...isPost && {
          method: "POST",
          body: new TextEncoder().encode(body ? JSON.stringify(body) : ""),
        },
        headers: {
          accept: `${mediaType}, application/json`,
          ...isPost && { "content-type": mediaType },
        },
        answerBytesMax,
        signal: this.#closing.signal,
        deadlineMs: systemClock.monotonicMs() + registryRequestMs,
      });
      const isUnknown = isOptional && [500, 501].includes(answer.status);
      if (isUnknown || !isTemporary(answer.status)) return answer;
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

  close(): void {
    this.#closing.abort();
    this.#client.close();
  }
}

export const entryOf: (answer: Answer) => Entry = membersOf;

export function refusal(answer: Answer): ConveyorError {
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
